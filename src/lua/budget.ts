import { LimitError, STEP_WORK_MAX } from '../core/redis/index.js'
import type { WorkMeter } from '../core/redis/index.js'

/**
 * Estimated costs in µs: a value passed between Lua and JavaScript, a byte of such a value, a copied byte, and an
 * error.
 */
export const COST = { value: 0.05, byte: 1 / 256, copiedByte: 1 / 4096, error: 2 } as const
/** Lua code is metered in slices of `steps` calls and loop iterations. Each slice is charged as `work` µs. */
export const SLICE = { steps: 16_384, work: 20 } as const
/** The stopwatch is read each time a script has done this many µs of estimated work. */
const TIMED_WORK = 100
/**
 * Caps the elapsed time charged to a script at this multiple of its estimated work, so that a process pause does not
 * abort a short script.
 */
const SLOWNESS_MAX = 40
/**
 * Once a script has done this many µs of estimated work, it no longer counts as short: its elapsed time is charged in
 * full, without the cap of `SLOWNESS_MAX`. With that cap, a script could run for seconds on a busy machine.
 */
const SHORT_WORK_MAX = 50_000

/** Charges a script's running time to a `WorkMeter`, which enforces the limit. */
export class ScriptTimeBudget {
  readonly #work: WorkMeter
  readonly #stopwatch: (() => number) | undefined
  readonly #shortUntil: number
  #timedWork: number
  #timedMs: number

  /** @param stopwatch returns the time in ms. Without it, only estimated work is charged, so runs are deterministic */
  constructor(work: WorkMeter, stopwatch: (() => number) | undefined) {
    this.#work = work
    this.#stopwatch = stopwatch
    this.#shortUntil = work.spent + SHORT_WORK_MAX
    this.#timedWork = work.spent
    this.#timedMs = stopwatch?.() ?? 0
  }

  /** Charges estimated work to the script. @throws {LimitError} if the script has run too long */
  spend(amount: number): void {
    const work = this.#work
    if ((work.spent += amount) - this.#timedWork < TIMED_WORK) return
    this.chargeTime()
    if (work.left < 0) throw new LimitError('the script runs too long', 'let it do less in one call', 'time')
  }

  /**
   * Charges the elapsed time. Also called when a script ends, because a transaction may have thousands of scripts that
   * are too short to reach a stopwatch reading.
   */
  chargeTime(): void {
    const work = this.#work
    const counted = work.spent - this.#timedWork
    const nowMs = this.#stopwatch?.() ?? 0
    const chargedMax = work.spent < this.#shortUntil ? SLOWNESS_MAX * counted : STEP_WORK_MAX
    work.spent += Math.max(0, Math.min(1000 * (nowMs - this.#timedMs), chargedMax) - counted)
    this.#timedWork = work.spent
    this.#timedMs = nowMs
  }
}
