/**
 * Exponential backoff: the pause doubles with each consecutive failure. Jitter is added so that peers do not all retry
 * at the same time.
 */
export class Backoff {
  readonly #msMin: number
  readonly #msMax: number
  #failures = 0
  #untilMs = 0

  constructor(msMin: number, msMax: number) {
    this.#msMin = msMin
    this.#msMax = msMax
  }

  /** The time in ms until the next attempt may start. */
  remainingMs(nowMs: number): number {
    return Math.max(0, this.#untilMs - nowMs)
  }

  failed(nowMs: number): void {
    const pauseMs = Math.min(this.#msMin * 2 ** Math.min(this.#failures, 30), this.#msMax)
    this.#failures++
    this.#untilMs = nowMs + pauseMs * (0.5 + Math.random() / 2)
  }

  reset(): void {
    this.#failures = 0
    this.#untilMs = 0
  }
}
