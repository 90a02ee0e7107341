/**
 * A leaky bucket of fault time: unhealthy time fills it, and healthy time drains it. So many short faults count as much
 * as a long one, and flapping is detected. All amounts are in ms.
 */
export class LeakyCounter {
  readonly #msMax: number
  readonly #goodPerBad: number
  #ms = 0

  /**
   * @param msMax the counter's upper limit, however long a fault lasts
   * @param goodPerBad how many ms of healthy time drain one ms of fault time
   */
  constructor(msMax: number, goodPerBad: number) {
    this.#msMax = msMax
    this.#goodPerBad = goodPerBad
  }

  /**
   * The counter's value: the ms of faults that were added and have not been drained by fault-free time yet. From 0 to
   * `msMax`.
   */
  get ms(): number {
    return this.#ms
  }

  /** Without `fromMs`, `toMs` is itself the duration to add. */
  add(toMs: number, fromMs = 0): void {
    this.#ms = Math.min(this.#msMax, this.#ms + toMs - fromMs)
  }

  drain(goodMs: number): void {
    this.#ms = Math.max(0, this.#ms - goodMs / this.#goodPerBad)
  }
}
