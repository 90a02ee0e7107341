/** The work budget per turn for programs, in units of about 1 µs. Once it is spent, no further program starts. */
const TURN_WORK_MAX = 30_000
/**
 * If the programs of one turn do more work than this (in units of about 1 µs), programs are then paused for as long as
 * that work took.
 */
const LONG_WORK = 60_000

/** Shares this node's event loop between the programs of all its partitions and everything else, such as heartbeats. */
export class ProgramThrottle {
  /** No program runs before this time. */
  pausedUntilMs = 0
  #spent = 0

  /** How much work programs may still begin in this turn. */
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
   * Resets the work budget for the next turn.
   * @returns whether the budget was used up, so that programs may be waiting for another turn
   */
  endTurn(): boolean {
    const wasFull = this.left <= 0
    this.#spent = 0
    return wasFull
  }
}
