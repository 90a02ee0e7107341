import { TIME_MS_MAX } from '../../../../protocols/kv/index.js'
import type { CommandEntry } from '../../../../protocols/kv/index.js'
import type { TimeEstimate } from '../../../ports/index.js'

/**
 * The reference point from which `PartitionClock` runs at half speed: a logged time, and the monotonic time at which
 * this node saw it.
 */
interface Anchor {
  readonly loggedMs: number
  readonly atMs: number
}

/** The fields with which a log entry carries the time. */
export type Stamp = Pick<CommandEntry, 'timeMs' | 'aheadMs'>

const slowMs = ({ loggedMs, atMs }: Anchor, nowMs: number): number => loggedMs + Math.floor((nowMs - atMs) / 2)

/**
 * The time that a partition's master logs. Normally that is the node's estimate. If the log is ahead of the estimate,
 * because clocks were set back, the time continues at half speed until the estimate has caught up. If it stood still
 * instead, no lock would expire for as long as the clocks were wrong.
 */
export class PartitionClock {
  readonly #estimate: TimeEstimate
  /**
   * The reference point from which the clock runs at half speed. Undefined unless the logged time is ahead of the
   * node's estimate.
   */
  #anchor: Anchor | undefined

  constructor(estimate: TimeEstimate) {
    this.#estimate = estimate
  }

  /** Whether the clock, when last read, was running at half speed to let the node's time catch up with the log's. */
  get isSlow(): boolean {
    return this.#anchor !== undefined
  }

  /**
   * Ends the half-speed mode that a master uses while the logged time is ahead of the node's estimate. The next master
   * starts its own half-speed clock later, so this one would be ahead of it, and would expire keys early.
   */
  mastershipLost(): void {
    this.#anchor = undefined
  }

  /**
   * The time at a slave, as Unix time in ms: the estimate, or the logged time if that is ahead or there is no estimate.
   */
  slaveTimeMs(loggedMs: number, nowMs: number): number {
    return this.#estimate.isKnown ? Math.max(loggedMs, this.#estimate.timeMs(nowMs)) : loggedMs
  }

  /**
   * The time at the master, as Unix time in ms, or undefined while the node has no estimate that can be relied on.
   * @param loggedMs the partition's logged time
   * @param nowMs the monotonic time
   */
  timeMs(loggedMs: number, nowMs: number): number | undefined {
    if (!this.#estimate.isKnown) return undefined
    const estimateMs = this.#estimate.timeMs(nowMs)
    if (estimateMs >= loggedMs) {
      this.#anchor = undefined
      return estimateMs
    }
    // Restart the half-speed clock from the logged time only if that is ahead of it. Restarting on every commit would
    // set the clock back by the commit's latency.
    if (this.#anchor === undefined || loggedMs > slowMs(this.#anchor, nowMs)) this.#anchor = { loggedMs, atMs: nowMs }
    return Math.min(TIME_MS_MAX, slowMs(this.#anchor, nowMs))
  }

  /** The timestamp fields for a new log entry, or undefined if the time is unknown (see `timeMs`). */
  stamp(loggedMs: number, nowMs: number): Stamp | undefined {
    const timeMs = this.timeMs(loggedMs, nowMs)
    if (timeMs === undefined) return undefined
    const aheadMs = timeMs - this.#estimate.timeMs(nowMs)
    return aheadMs > 0 ? { timeMs, aheadMs } : { timeMs }
  }
}
