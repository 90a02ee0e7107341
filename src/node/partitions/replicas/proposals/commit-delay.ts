import { BatchingRule } from '../../../../base/index.ts'
import type { LogIndex, PeerId } from '../../../../base/index.ts'

/** The properties of a replica that show whether it is the master, and whether its Raft log has uncommitted entries. */
export interface WrittenLog {
  readonly isMaster: boolean
  readonly group: { readonly commitIndex: LogIndex; readonly lastIndex: LogIndex }
}

/** Clients may be behind other nodes and return late, so only `delayMsMax` limits the wait for them. */
const BATCHING = { clientCountMin: 3, batchSizeMax: Infinity, returnMsMax: Infinity }
/**
 * Writes wait for a disk flush in progress to end, but only until this many ms after the flush began. A higher value
 * gives fewer and larger log entries on slow disks. With a lower value, writes reach the slaves
 * earlier when the master's disk hangs.
 */
export const FLUSH_WAIT_MS_MAX = 100

/**
 * Decides when the client writes queued on this node are appended to their partitions' Raft logs.
 *
 * A batch of writes costs all replicas a few wake-ups, frames and fsyncs, whether it holds one write or hundreds. This
 * fixed cost is 1.6 ms of processor time (measured), the same as the cost of adding twenty or more writes to a batch.
 * So writes wait as `BatchingRule` says: for at most `delayMsMax`, or until the disk flush in progress ends, if that is
 * later. Postgres does something similar with `commit_delay` and `commit_siblings`.
 */
export class CommitDelay {
  /** When `holds` must be called again, or Infinity if no write is held back. */
  nextDeadlineMs = Infinity
  readonly #delayMsMax: number
  readonly #rule = new BatchingRule(BATCHING)
  /**
   * The replicas whose logs have uncommitted entries from the last batch of client writes, and the index of the last
   * such entry in each log.
   */
  #uncommitted: Array<{ readonly replica: WrittenLog; readonly index: LogIndex }> = []
  /**
   * `#batchedCount`: how many of the waiting writes were already batched by the nodes that received them from clients.
   * `#batchOrigins`: those nodes.
   */
  #batchedCount = 0
  readonly #batchOrigins = new Set<PeerId>()

  constructor(delayMsMax: number) {
    this.#delayMsMax = delayMsMax
  }

  /**
   * Whether the waiting writes should keep waiting. Must be called in every turn, even if no write is waiting, so that
   * it notices immediately when a batch is committed.
   * @param writeCount the number of waiting writes
   * @param flushingSinceMs the time at which the flush in progress began, or Infinity if there is none. Writes wait for
   * that flush to end, because they cannot become durable on this node before the next flush anyway. They stop waiting
   * after `FLUSH_WAIT_MS_MAX`, because the slaves' disks may form a quorum without this disk.
   */
  holds(writeCount: number, flushingSinceMs: number, nowMs: number): boolean {
    const rule = this.#rule
    const waiting = Math.min(writeCount, Math.max(0, writeCount - this.#batchedCount) + this.#batchOrigins.size)
    rule.setWaiting(waiting, this.#delayMsMax, nowMs)
    if (this.#uncommitted.length > 0) {
      this.#uncommitted = this.#uncommitted.filter(
        ({ replica, index }) => replica.isMaster && replica.group.commitIndex < index
      )
      if (this.#uncommitted.length === 0) rule.finish(rule.inFlightCount, nowMs)
    }
    const flushWaitEndsMs = flushingSinceMs + FLUSH_WAIT_MS_MAX
    const isFlushing = flushingSinceMs !== Infinity && nowMs < flushWaitEndsMs
    const isHeld = waiting > 0 && (isFlushing || !rule.isDue(nowMs))
    this.nextDeadlineMs = !isHeld ? Infinity : isFlushing ? flushWaitEndsMs : rule.nextDeadlineMs
    return isHeld
  }

  /**
   * Counts a waiting write that the node `origin` has batched from several client calls. All such writes of one node
   * count as the write of a single client.
   */
  addBatched(origin: PeerId): void {
    this.#batchedCount++
    this.#batchOrigins.add(origin)
  }

  /** The writes that `holds` has just released go into the logs now, as a new batch. */
  begin(): void {
    this.#rule.begin()
    if (this.#batchedCount > 0) this.#batchOrigins.clear()
    this.#batchedCount = 0
  }

  /**
   * To be called right after writes of the current batch were appended to this replica's log. Records the log's last
   * index, to detect when those writes are committed.
   */
  proposed(replica: WrittenLog): void {
    this.#uncommitted.push({ replica, index: replica.group.lastIndex })
  }
}
