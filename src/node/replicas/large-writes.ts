import type { MemoryGauge } from '../../ports/index.js'

/** Values of up to this many bytes are never refused for lack of memory. */
const SMALL_BYTES = 16 * 1024
/**
 * While memory is short, larger values are taken at this rate. It is not 0, because a log is only shortened after a write to its partition, and
 * because a node may be short of memory for reasons that have nothing to do with writes.
 */
const SHORT_BYTES_PER_MS = 1024

/**
 * Slows large writes down while a node is short of memory. Budgets alone do not bound what a master holds: its logs may outgrow theirs while slaves
 * catch up, and all other nodes may pass writes on to it. With fewer writes, the slaves catch up sooner, and the logs shrink again.
 */
export class LargeWrites {
  readonly #memory: MemoryGauge | undefined
  #nextAtMs = -Infinity

  /** @param memory undefined if the node has no memory limit */
  constructor (memory: MemoryGauge | undefined) {
    this.#memory = memory
  }

  /** Whether a value may go into a log now. If so, it is counted. */
  admits (valueBytes: number, nowMs: number): boolean {
    if (valueBytes <= SMALL_BYTES || this.#memory?.isShort !== true) return true
    if (nowMs < this.#nextAtMs) return false
    this.#nextAtMs = nowMs + valueBytes / SHORT_BYTES_PER_MS
    return true
  }
}
