/**
 * Lifeguard's Local Health Multiplier (section IV-A). A score of 0 means healthy. A higher score suggests that this
 * node itself is slow, so it gives others more time to respond. The score changes by the paper's rules, not
 * memberlist's (`docs/internals/measurements.md`, "Lifeguard's rules for local health").
 */
export class LocalHealth {
  readonly #max: number
  #score = 0

  /** @param max the highest possible health score (S in the Lifeguard paper). 0 turns local health off */
  constructor(max: number) {
    this.#max = max
  }

  get score(): number {
    return this.#score
  }

  /** Lowers Lifeguard's local health score by 1; a lower score is healthier. To be called when a probe was acked. */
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

  /**
   * Lengthens an interval or timeout while this node seems slow: multiplies it by 1 + the local health score
   * (Lifeguard).
   */
  scale(ms: number): number {
    return ms * (1 + this.#score)
  }
}
