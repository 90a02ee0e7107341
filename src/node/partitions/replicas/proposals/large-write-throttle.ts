import { TokenBucket } from '../../../../base/index.ts'
import type { MemoryGauge } from '../../../../ports/index.ts'

/** Values of up to this many bytes are never rejected for lack of memory. */
export const SMALL_BYTES = 16 * 1024
/**
 * While memory is short, writes of values larger than `SMALL_BYTES` are admitted at this rate. Rejecting them all could
 * keep memory short, because a Raft log is only compacted after a write to its partition. Besides, a node may be short
 * of memory for reasons that have nothing to do with writes.
 */
const SHORT_BYTES_PER_SECOND = 1000 * 1024
/**
 * The most that one write counts. On a small node, a few large writes cause a memory shortage by themselves. Counted in
 * full, they would block each other until they time out.
 */
const CHARGED_BYTES_MAX = 1024 * 1024

/**
 * Throttles large writes while a node is short of memory. Memory budgets alone do not bound what a master
 * holds: its logs can exceed their budget while slaves catch up, and all other nodes can forward writes to
 * it. With fewer writes, the slaves catch up sooner, and the logs shrink again.
 */
export class LargeWriteThrottle {
  readonly #memory: MemoryGauge | undefined
  readonly #rate = new TokenBucket({ perSecond: SHORT_BYTES_PER_SECOND, burst: 0 })

  /** @param memory undefined if the node has no memory limit */
  constructor(memory: MemoryGauge | undefined) {
    this.#memory = memory
  }

  /**
   * Whether a value may go into a log now. A large value that is admitted while memory is short counts against the rate
   * limit.
   */
  admits(valueBytes: number, nowMs: number): boolean {
    if (valueBytes <= SMALL_BYTES || this.#memory?.isShort !== true) return true
    if (this.#rate.waitSeconds(0, nowMs) > 0) return false
    this.#rate.spend(Math.min(valueBytes, CHARGED_BYTES_MAX), nowMs)
    return true
  }
}
