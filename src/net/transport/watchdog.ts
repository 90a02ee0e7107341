/** Calls `onStall` once if `touch` is not called for `stallMs`. */
export class Watchdog {
  readonly #timer: NodeJS.Timeout

  constructor(stallMs: number, onStall: () => void) {
    this.#timer = setTimeout(onStall, stallMs)
    this.#timer.unref()
  }

  /** Reports progress, which restarts the timer. */
  touch(): void {
    this.#timer.refresh()
  }

  stop(): void {
    clearTimeout(this.#timer)
  }
}
