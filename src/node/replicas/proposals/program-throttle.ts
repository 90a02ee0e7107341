/** The work budget per turn for programs, in units of about 1 µs. Once it is spent, no further program starts. */
const TURN_WORK_MAX = 30_000
/** A turn whose programs do more work than this (in units of about 1 µs) is followed by a pause of the same length. */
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
    // Twice the duration, for the work itself and an equal pause: `nowMs` was read before the work.
    if (this.#spent > LONG_WORK) this.pausedUntilMs = nowMs + (2 * this.#spent) / 1000
  }

  /** @returns whether programs may be waiting for another turn */
  endTurn(): boolean {
    const wasFull = this.left <= 0
    this.#spent = 0
    return wasFull
  }
}
