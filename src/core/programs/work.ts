import { LimitError } from './errors.js'

/**
 * A step may do this much work. A program runs without a pause, so this is far below the election timeout. Work is
 * counted, not timed, so that a command does not fail because its machine is busy. A unit takes about 1 µs.
 */
export const STEP_WORK_MAX = 300_000

/** The work of each action. */
export const COST = { command: 2, error: 8, read: 12, write: 4, byte: 1 / 128, item: 0.06 } as const

/** Counts what programs do. */
export class Work {
  spent = 0
  #limit = Infinity

  /** What the present step may still spend. */
  get left(): number {
    return this.#limit - this.spent
  }

  beginStep(): void {
    this.#limit = this.spent + STEP_WORK_MAX
  }

  endStep(): void {
    // Refused work is not done. If it counted, the node's programs would rest for as long as it might have taken.
    this.spent = Math.min(this.spent, this.#limit)
    this.#limit = Infinity
  }

  /** @throws {LimitError} */
  spend(amount: number): void {
    if ((this.spent += amount) > this.#limit)
      throw new LimitError(
        'the command, transaction or script reads or writes too much to run without a pause',
        'work on fewer elements at once',
        'work'
      )
  }
}
