/** Maps a number of consecutive failures (at least 1) to a delay. */
export type DelaySchedule = (failureCount: number) => number

/** Delays that begin with `first`, and double up to `max`. */
export const exponentialDelays =
  (first: number, max: number): DelaySchedule =>
  (failureCount) =>
    Math.min(max, first * 2 ** Math.min(failureCount - 1, 64)) // the exponent is capped, because 0 times Infinity is NaN

/**
 * Scales a delay to 50–100 %, so that callers that failed together do not retry together.
 * @param random a random number from 0 to 1
 */
export const withJitter = (delayMs: number, random: number): number => (delayMs * (1 + random)) / 2

/** A delay that grows with each failure in a row. Times are in ms, by any one clock. */
export class Backoff {
  readonly #delays: DelaySchedule
  #failureCount = 0
  #untilMs = -Infinity

  constructor(delays: DelaySchedule) {
    this.#delays = delays
  }

  get failureCount(): number {
    return this.#failureCount
  }

  /** The delay that the last failure has caused, without jitter. 0 if there was none. */
  get delayMs(): number {
    return this.#failureCount === 0 ? 0 : this.#delays(this.#failureCount)
  }

  /** When the next attempt may begin. -Infinity if there was no failure. */
  get untilMs(): number {
    return this.#untilMs
  }

  /**
   * Counts a failure, and starts the backoff delay.
   * @param random the random number for `withJitter`. The default gives no jitter
   */
  recordFailure(nowMs: number, random = 1): void {
    this.#failureCount++
    this.#untilMs = nowMs + withJitter(this.delayMs, random)
  }

  /**
   * Shortens the current backoff delay, so that it ends no later than `atMs`. The failure count is kept, so the next
   * failure still gets a longer delay.
   */
  endBy(atMs: number): void {
    this.#untilMs = Math.min(this.#untilMs, atMs)
  }

  /** Makes the next failure get the same delay as the last one, instead of a longer one. */
  repeat(): void {
    this.#failureCount = Math.max(0, this.#failureCount - 1)
  }

  /** Ends the present delay, and forgets all failures. */
  reset(): void {
    this.#failureCount = 0
    this.#untilMs = -Infinity
  }
}
