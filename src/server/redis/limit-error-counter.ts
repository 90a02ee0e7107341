const MINUTE_MS = 60_000
const RECENT_MINUTES = 10

/**
 * Counts the `LIMIT` errors sent to clients. Recent errors cause a health warning, because libraries may retry the
 * failing call forever. Times are monotonic, in ms.
 */
export class LimitErrorCounter {
  total = 0
  readonly #minutes: Array<{ readonly startMs: number; count: number }> = []

  add(nowMs: number): void {
    this.total++
    const last = this.#minutes.at(-1)
    if (last !== undefined && nowMs - last.startMs < MINUTE_MS) last.count++
    else if (this.#minutes.push({ startMs: nowMs, count: 1 }) > RECENT_MINUTES) this.#minutes.shift()
  }

  countRecent(nowMs: number): number {
    const sinceMs = nowMs - RECENT_MINUTES * MINUTE_MS
    return this.#minutes.reduce((sum, { startMs, count }) => sum + (startMs > sinceMs ? count : 0), 0)
  }
}
