/**
 * How much work Redis commands may do in one turn, in units of about 1 µs. Once it is spent, no further program starts
 * in that turn.
 */
const TURN_WORK_MAX = 30_000
/**
 * If Redis commands do more work than this in one event loop turn (in units of about 1 µs), their execution is then
 * paused for as long as that work took.
 */
const LONG_WORK = 2 * TURN_WORK_MAX
/**
 * After a log entry or reply larger than `bytes`, event loop lag is ignored for `excusedMs`. Lag normally triggers a
 * leadership transfer, but such a result would stall any other master too.
 */
const LARGE_RESULT = { bytes: 4 * 1024 * 1024, excusedMs: 3000 } as const

/**
 * Limits the share of this node's event loop that the programs of all its partitions may use, so that other work, such
 * as heartbeats, still runs.
 */
export class ProgramThrottle {
  /** No program is executed before this time, so that the event loop is free for other work. */
  pausedUntilMs = 0
  #spent = 0
  #largeUntilMs = 0

  /** Until this time, event loop lag is blamed on clients' commands, and does not mark this node as unfit to lead. */
  get excusedUntilMs(): number {
    return Math.max(this.pausedUntilMs, this.#largeUntilMs)
  }

  /** Records the size of a program batch's log entry, or of a read. */
  recordResult(bytes: number, nowMs: number): void {
    if (bytes > LARGE_RESULT.bytes) this.excuseLongTurns(nowMs)
  }

  excuseLongTurns(nowMs: number): void {
    this.#largeUntilMs = nowMs + LARGE_RESULT.excusedMs
  }

  /** How many units of work Redis commands may still begin in this turn. */
  get left(): number {
    return TURN_WORK_MAX - this.#spent
  }

  spend(work: number, nowMs: number): void {
    this.#spent += work
    // Pause for as long as the work took. `nowMs` was read before the work, so the pause ends twice that duration
    // later.
    if (this.#spent > LONG_WORK) this.pausedUntilMs = nowMs + (2 * this.#spent) / 1000
  }

  /**
   * Resets the limit on how much work Redis commands may do in one turn.
   * @returns whether the limit was reached, so that commands may be waiting for the next turn
   */
  endTurn(): boolean {
    const wasFull = this.left <= 0
    this.#spent = 0
    return wasFull
  }
}
