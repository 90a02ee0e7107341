import type { LogIndex, PeerId } from '../../../base/index.js'

/** The properties of a replica that show whether it is the master, and whether its Raft log has uncommitted entries. */
export interface WrittenLog {
  readonly isMaster: boolean
  readonly group: { readonly commitIndex: LogIndex; readonly lastIndex: LogIndex }
}

/**
 * Writes are delayed only if at least this many are waiting or uncommitted. With fewer, the wait costs more than
 * batching saves.
 */
const WRITES_MIN = 3
/**
 * Client writes are held back so that they can be logged as one batch. The wait ends once this fraction of the expected
 * number of writes has arrived. The rest may never come, because some clients pause or have finished.
 */
const EXPECTED_SHARE = 0.9
/**
 * Writes wait for a disk flush in progress to end, but only until this many ms after the flush began. A higher value
 * gives fewer and larger log entries on slow disks. With a lower value, writes reach the slaves
 * earlier when the master's disk hangs.
 */
const FLUSH_WAIT_MS_MAX = 100

/**
 * Decides when the client writes queued on this node are appended to their partitions' Raft logs.
 *
 * A batch of writes costs all replicas a few wake-ups, frames and fsyncs, whether it holds one write or hundreds. This
 * fixed cost is 1.6 ms of processor time (measured), the same as the cost of adding twenty or more writes to a batch.
 * Clients that get their responses together tend to send their next writes together. So if there are many concurrent
 * writes, the next batch begins when the previous one is committed and most of its clients have written again. The
 * first write of a batch is delayed by at most `delayMsMax`, or until the disk flush in progress ends, if that is
 * later. Postgres does something similar with `commit_delay` and `commit_siblings`.
 */
export class CommitDelay {
  readonly #delayMsMax: number
  /**
   * The replicas whose logs have uncommitted entries from the last batch of client writes, and the index of the last
   * such entry in each log.
   */
  #uncommitted: Array<{ readonly replica: WrittenLog; readonly index: LogIndex }> = []
  /** The number of client writes in the batch that was proposed last. */
  #batchSize = 0
  /**
   * Number of writes expected for the next batch: one from each client of the newest batch, and the writes that were
   * already waiting when that batch was committed. Undefined until the newest batch is committed.
   */
  #expected: number | undefined = 0
  /** The time at which the first of the waiting writes arrived, or Infinity if no write is waiting. */
  #sinceMs = Infinity
  /** Whether the waiting writes are delayed so that more can be batched with them. */
  #isDelaying = false
  /**
   * The time at which the waiting writes stop waiting for the flush in progress, or Infinity if they are not waiting
   * for one.
   */
  #flushWaitEndsMs = Infinity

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
   * The latest time at which `holds` must be called again, so that the waiting writes are released on time. Infinity if
   * no write is held back.
   */
  get nextDeadlineMs(): number {
    return this.#isDelaying ? this.#sinceMs + this.#delayMsMax : this.#flushWaitEndsMs
  }

  /**
   * Whether the waiting writes should keep waiting. Must be called in every turn of the node's main loop, even if no
   * write is waiting, so that it notices immediately when a batch is committed.
   * @param writeCount the number of waiting writes
   * @param flushingSinceMs the time at which the flush in progress began, or Infinity if there is none. Writes wait for
   * that flush to end, because they cannot become durable on this node before the next flush anyway. They stop waiting
   * after `FLUSH_WAIT_MS_MAX`, because the slaves' disks may form a quorum without this disk.
   */
  holds(writeCount: number, flushingSinceMs: number, nowMs: number): boolean {
    const waiting = this.#clientCountOf(writeCount)
    const isFlushing = flushingSinceMs !== Infinity && nowMs < flushingSinceMs + FLUSH_WAIT_MS_MAX
    this.#flushWaitEndsMs = isFlushing && waiting > 0 ? flushingSinceMs + FLUSH_WAIT_MS_MAX : Infinity
    if (this.#uncommitted.length > 0)
      this.#uncommitted = this.#uncommitted.filter(
        ({ replica, index }) => replica.isMaster && replica.group.commitIndex < index
      )
    if (this.#uncommitted.length === 0) this.#expected ??= this.#batchSize + waiting
    if (waiting > 0 && this.#sinceMs === Infinity) this.#sinceMs = nowMs
    this.#isDelaying =
      waiting > 0 && !isFlushing && nowMs < this.#sinceMs + this.#delayMsMax && this.#isWorthWaiting(waiting)
    return isFlushing || this.#isDelaying
  }

  /**
   * Counts a waiting write that the node `origin` has batched from several client calls. All such writes of one node
   * count as the write of a single client.
   */
  addBatched(origin: PeerId): void {
    this.#batchedCount++
    this.#batchOrigins.add(origin)
  }

  #clientCountOf(writeCount: number): number {
    return Math.min(writeCount, Math.max(0, writeCount - this.#batchedCount) + this.#batchOrigins.size)
  }

  #isWorthWaiting(waiting: number): boolean {
    if (this.#expected === undefined) return this.#batchSize + waiting >= WRITES_MIN
    return this.#expected >= WRITES_MIN && waiting < EXPECTED_SHARE * this.#expected
  }

  /** All waiting writes go into the logs now, as a new batch of `batchSize` writes. */
  begin(batchSize: number): void {
    this.#batchSize = this.#clientCountOf(batchSize)
    if (this.#batchedCount > 0) this.#batchOrigins.clear()
    this.#batchedCount = 0
    this.#expected = undefined
    this.#sinceMs = Infinity
    this.#isDelaying = false
  }

  /**
   * To be called right after writes of the current batch were appended to this replica's log. Records the log's last
   * index, to detect when those writes are committed.
   */
  proposed(replica: WrittenLog): void {
    this.#uncommitted.push({ replica, index: replica.group.lastIndex })
  }
}
