import { LimitError } from './errors.js'

/**
 * The maximum work units of one step (a command or `MULTI`). A unit takes about 1 µs. Steps run without yielding to the
 * event loop, so the limit is far below the election timeout. Work is counted, not timed, so that a command does not
 * fail because its machine is busy.
 */
export const STEP_WORK_MAX = 300_000

/** The estimated CPU cost of each thing that a Redis command does, in work units of about 1 µs. */
export const COST = { command: 2, error: 8, read: 12, write: 4, byte: 1 / 128, item: 0.06 } as const

/**
 * Counts the estimated CPU work of Redis commands, in the units of `COST`, and enforces the limit for one command or
 * `MULTI` (a step).
 */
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
    // throttle later Redis commands to make up for work that never ran.
    this.spent = Math.min(this.spent, this.#limit)
    this.#limit = Infinity
  }

  /**
   * Adds `amount` to the CPU cost, in work units, of the current command, transaction or script.
   * @throws {LimitError} if the cost exceeds the limit
   */
  spend(amount: number): void {
    if ((this.spent += amount) > this.#limit)
      throw new LimitError(
        'the command, transaction or script reads or writes too much to run without a pause',
        'work on fewer elements at once',
        'work'
      )
  }
}
