/**
 * Adds up bad time, which good time pays off. So many short faults count as much as a long one, and something that
 * fails again soon after each recovery is noticed. All amounts are in ms.
 */
export class LeakyCounter {
  readonly #msMax: number
  readonly #goodPerBad: number
  #ms = 0

  /**
   * @param msMax the most that can be owed, however long a fault lasts
   * @param goodPerBad how many ms of good time pay off one ms of bad time
   */
  constructor(msMax: number, goodPerBad: number) {
    this.#msMax = msMax
    this.#goodPerBad = goodPerBad
  }

  /** The bad time that is not paid off yet, from 0 to `msMax`. */
  get ms(): number {
    return this.#ms
  }

  /** Counts the bad time up to `toMs`. Without `fromMs`, that is a duration. */
  add(toMs: number, fromMs = 0): void {
    this.#ms = Math.min(this.#msMax, this.#ms + toMs - fromMs)
  }

  payOff(goodMs: number): void {
    this.#ms = Math.max(0, this.#ms - goodMs / this.#goodPerBad)
  }
}
