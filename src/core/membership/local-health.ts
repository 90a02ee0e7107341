/**
 * Lifeguard's Local Health Multiplier (section IV-A). A score of 0 means healthy. A higher score suggests that this
 * node itself is slow, so it gives others more time to respond. The score changes by the paper's rules, not
 * memberlist's (`docs/internals/measurements.md`, "Lifeguard's rules for local health").
 */
export class LocalHealth {
  readonly #max: number
  #score = 0

  /** @param max S, the greatest score; 0 turns local health off */
  constructor(max: number) {
    this.#max = max
  }

  /** The current score, 0 to S. */
  get score(): number {
    return this.#score
  }

  /** Lowers the score by 1. To be called when a probe was acked. */
  improve(): void {
    this.#score = Math.max(0, this.#score - 1)
  }

  /**
   * Raises the score by 1. To be called for each failed probe, missing nack, refuted accusation against this node, and
   * stall (a pause of this process).
   */
  worsen(): void {
    this.#score = Math.min(this.#max, this.#score + 1)
  }

  /** Returns an interval or timeout, multiplied by 1 + the current score. */
  scale(ms: number): number {
    return ms * (1 + this.#score)
  }
}
