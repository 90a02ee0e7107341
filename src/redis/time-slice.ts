/** After this many ms of work, sockets, timers and the node's main loop get their turn. */
const SLICE_MS = 10

/**
 * Shares the event loop between the node and all its Redis clients. Commands differ too much in cost to be counted: a `GET` takes microseconds,
 * `COMMAND DOCS` milliseconds. So their time is added up, and when a slice is used up, the rest of the work waits in line for the next.
 */
export class TimeSlice {
  #spentMs = 0
  readonly #waiting: Array<() => void> = []

  get isOver (): boolean {
    return this.#spentMs >= SLICE_MS
  }

  /** Counts the work since `sinceMs`, by `performance.now()`. @returns the time now */
  spend (sinceMs: number): number {
    const nowMs = performance.now()
    const wasOver = this.isOver
    this.#spentMs += nowMs - sinceMs
    if (!wasOver && this.isOver) setImmediate(this.#begin)
    return nowMs
  }

  /** Calls `resume` in a later slice. Only while `isOver`. */
  wait (resume: () => void): void {
    this.#waiting.push(resume)
  }

  readonly #begin = (): void => {
    this.#spentMs = 0
    while (this.#waiting.length > 0 && !this.isOver) this.#waiting.shift()?.()
  }
}
