import { LimitError } from './errors.js'

/**
 * The maximum work units of one step (a command or `MULTI`). A unit takes about 1 µs. Steps run without yielding to the
 * event loop, so the limit is far below the election timeout. Work is counted, not timed, so that a command does not
 * fail because its machine is busy.
 */
export const STEP_WORK_MAX = 300_000

/** The cost of each action, in work units. */
export const COST = { command: 2, error: 8, read: 12, write: 4, byte: 1 / 128, item: 0.06 } as const

/** Meters the work units that programs spend, and enforces the limit per step. */
export class WorkMeter {
  spent = 0
  #limit = Infinity

  /** The work units that the current step (one command or `MULTI`) may still spend. */
  get left(): number {
    return this.#limit - this.spent
  }

  beginStep(): void {
    this.#limit = this.spent + STEP_WORK_MAX
  }

  endStep(): void {
    // Cap the spent work at the limit, because work beyond it was charged but never done. Otherwise the node would
    // throttle later programs to make up for work that never ran.
    this.spent = Math.min(this.spent, this.#limit)
    this.#limit = Infinity
  }

  /** Charges work units. @throws {LimitError} if the step exceeds its limit */
  spend(amount: number): void {
    if ((this.spent += amount) > this.#limit)
      throw new LimitError(
        'the command, transaction or script reads or writes too much to run without a pause',
        'work on fewer elements at once',
        'work'
      )
  }
}
