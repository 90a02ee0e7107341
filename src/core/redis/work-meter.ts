import { LimitError, WorkLimitError } from './errors.ts'

/**
 * The maximum work units of one step on the event loop. A unit takes about 1 µs. Steps do not yield, so the limit is
 * far below the election timeout. A step that needs more runs again in a worker thread.
 */
export const STEP_WORK_MAX = 300_000
/** The work units between two calls of a meter's `checkLimits`. They cover the copying of about 256 KiB. */
const CHECK_INTERVAL_WORK = 2000

/**
 * The estimated CPU cost of each thing that a Redis command does, in work units of about 1 µs. A program pays
 * `changedByte` for the whole of each value that it changes, because a replica may have to copy that value, as it does
 * for a watch. So a turn's programs change about 30 MiB at most.
 */
export const COST = {
  command: 2,
  error: 8,
  read: 12,
  write: 4,
  byte: 1 / 128,
  changedByte: 1 / 1024,
  item: 0.06
} as const

/** Counts the estimated CPU work of Redis commands, in the units of `COST`, and enforces the limit for one step. */
export class WorkMeter {
  spent = 0
  readonly #checkLimits: ((stepWork: number) => void) | undefined
  #stepStart = 0
  #limit = Infinity
  /** The value of `spent` above which `spend` has to check the limits. */
  #checkAt = Infinity

  /** @param checkLimits called periodically with the current step's work so far. It ends the step by throwing */
  constructor(checkLimits?: (stepWork: number) => void) {
    this.#checkLimits = checkLimits
  }

  /** The work units that the current step may still spend. */
  get left(): number {
    return this.#limit - this.spent
  }

  beginStep(workMax = STEP_WORK_MAX): void {
    this.#stepStart = this.spent
    this.#limit = this.spent + workMax
    this.#checkAt = this.#checkLimits === undefined ? this.#limit : this.spent + Math.min(workMax, CHECK_INTERVAL_WORK)
  }

  endStep(): void {
    // Cap the spent work at the limit, because work beyond it was charged but never done. Otherwise the node would
    // throttle later Redis commands to make up for work that never ran.
    this.spent = Math.min(this.spent, this.#limit)
    this.#limit = this.#checkAt = Infinity
  }

  /**
   * Adds `amount` to the CPU cost, in work units, of the current command, transaction or script.
   * @throws {LimitError} if the cost exceeds the limit, and what `checkLimits` throws
   */
  spend(amount: number): void {
    if ((this.spent += amount) > this.#checkAt) this.#check(amount)
  }

  /** Charges the work of sorting `count` elements, but at most `STEP_WORK_MAX`: `spend` rejects a larger amount. */
  spendOnSort(count: number, comparisonCost: number): void {
    this.spend(Math.min(STEP_WORK_MAX, comparisonCost * count * Math.log2(count + 1)))
  }

  #check(amount: number): void {
    // Limit each single charge, even in a worker thread: time and memory are not checked while the charged work runs.
    if (amount > STEP_WORK_MAX)
      throw new LimitError('the command needs too much continuous work', 'work on fewer elements at once', 'work')
    if (this.spent > this.#limit)
      throw new WorkLimitError(
        'the command, transaction or script reads or writes too much',
        'work on fewer elements at once',
        'work'
      )
    this.#checkAt = Math.min(this.#limit, this.spent + CHECK_INTERVAL_WORK)
    this.#checkLimits?.(this.spent - this.#stepStart)
  }
}
