import type { KvErrorDetail } from '../../../base/index.ts'
import type { ClusterTime } from '../../cluster/index.ts'
import type { RequestQueues } from '../../partitions/index.ts'
import type { Timers } from '../../timers.ts'

/**
 * A node counts as paused if the cluster time advances by more than this many ms between two of its turns. An idle node
 * has one every second.
 */
const PAUSE_MS_MIN = 60_000
/** How long a node may take after a pause to accept the connections that the kernel has queued meanwhile, in ms. */
const BACKLOG_MS = 5000
const SAMPLE_EVERY_MS = 1000

/**
 * Dates the writes that have an idempotency key but no deadline (`src/core/kv/DEADLINES.md`). It measures pauses in
 * cluster time, because the monotonic clock may miss that of a virtual machine.
 */
export class ReceiptClock {
  readonly #time: Pick<ClusterTime, 'timeMs' | 'isKnown' | 'testTimeMs'>
  readonly #queues: Pick<RequestQueues, 'all'>
  /** The most by which the cluster time, or the logged time at the last pause, has been ahead of the monotonic time. */
  #offsetMsMax = -Infinity
  #sampledMs = Infinity
  /** Connections that were accepted up to this monotonic time may hold requests from before the last pause. */
  #staleUntilMs = -Infinity

  constructor(
    time: Pick<ClusterTime, 'timeMs' | 'isKnown' | 'testTimeMs'>,
    queues: Pick<RequestQueues, 'all'>,
    timers: Timers
  ) {
    this.#time = time
    this.#queues = queues
    timers.every('detect pauses', SAMPLE_EVERY_MS, (nowMs) => this.#sample(nowMs))
  }

  /** Returns the cluster time for `Transaction.receivedMs`, or an error if the request may be much older than that. */
  date(nowMs: number, connectionAgeMs = 0): number | KvErrorDetail {
    const timeMs = this.#sample(nowMs)
    if (nowMs - connectionAgeMs <= this.#staleUntilMs) return { code: 'untimely', timeMs: undefined }
    if (this.#time.isKnown) return timeMs
    return {
      code: 'not_ready',
      reason: "an idempotency key needs the time, and too few members' clocks are known and agree; see gokeydb check"
    }
  }

  #sample(nowMs: number): number {
    const timeMs = this.#time.timeMs(nowMs)
    const wasPaused = this.#hasLogJumped(timeMs, nowMs) || timeMs - this.#sampledMs > PAUSE_MS_MIN
    if (wasPaused && this.#time.testTimeMs === undefined) this.#staleUntilMs = nowMs + BACKLOG_MS
    this.#sampledMs = timeMs
    return timeMs
  }

  /**
   * Whether a replica's logged time reveals a pause that the estimate has missed. As that partition's master, this node
   * would otherwise conclude that the clocks were set back, and extend the deadlines by the pause.
   */
  #hasLogJumped(timeMs: number, nowMs: number): boolean {
    if (!this.#time.isKnown) return false
    this.#offsetMsMax = Math.max(this.#offsetMsMax, timeMs - nowMs)
    let loggedMs = 0
    for (const { machine } of this.#queues.all()) loggedMs = Math.max(loggedMs, machine.counts.timeMs)
    if (loggedMs - nowMs <= this.#offsetMsMax + PAUSE_MS_MIN) return false
    this.#offsetMsMax = loggedMs - nowMs
    return true
  }
}
