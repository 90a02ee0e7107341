import { setTimeout as pause } from 'node:timers/promises'
import { exponentialDelays, MIB } from '../../base/index.ts'
import type { DiskUse, KeyRange } from '../../ports/index.ts'
import type { CompactionSpaceEstimator } from './compaction-space-estimator.ts'
import type { FreeSpaceMeter } from './free-space.ts'
import { GARBAGE_SHARE_MIN, withGaps, selectRangesToCompact } from './garbage.ts'
import type { RangeUsage } from './garbage.ts'
import { findSplitKey } from './split-key.ts'
import type { Database } from './level-entries.ts'
import type { OpenedDirectory } from './opened-directory.ts'

/**
 * The longest interval between two searches for garbage (deleted or overwritten data), in ms. The interval doubles
 * whenever compacting frees little space. That happens if an open LevelDB snapshot still needs the data, or if the live
 * data was underestimated. A lower maximum applies if disk space is short.
 */
const SEARCH_INTERVAL_MS_MAX = 600_000
const SEARCH_INTERVAL_MS_MAX_SHORT = 60_000

/**
 * The database counts as quiet if at most this many bytes were written since the last search for reclaimable disk
 * space.
 */
const QUIET_BYTES_MAX = MIB

/**
 * If the node was idle since the last search for reclaimable disk space, the next search comes after this many times
 * the usual interval. Searches continue even without writes: a search sees only data in table files (SSTables), and
 * LevelDB may have moved more data there since the previous search.
 */
const IDLE_FACTOR = 6
/**
 * A node counts as idle if it wrote at most this many bytes between two searches for garbage. The limit is not 0,
 * because even an idle node tests its disk with a small write every ten seconds.
 */
const IDLE_BYTES_MAX = 1024

/**
 * Less garbage than this is ignored. The limit is higher for a busy database, because LevelDB will soon compact most of
 * its garbage anyway, especially obsolete Raft log entries.
 */
const TOLERATED_BYTES_QUIET = 16 * MIB
const TOLERATED_BYTES_BUSY = 256 * MIB

/**
 * A range is compacted in slices of this many bytes. While it compacts a slice, LevelDB does no other background work,
 * except flushing memtables. Larger slices leave fewer small tables behind. Smaller slices block LevelDB's own
 * compactions and `close` for a shorter time.
 */
const SLICE_BYTES = 32 * MIB

/**
 * A key range is compacted in slices of `SLICE_BYTES`, with a pause after each that leaves the disk and the processor
 * to clients' requests. The pause is the time that the slice took, multiplied by this factor. It is shorter if disk
 * space is short.
 */
const PAUSE_FACTOR = 4
const REST_FACTOR_SHORT = 0.5
const PAUSE_MS_MAX = 10_000

/**
 * Frees the space of deleted and overwritten data. LevelDB compacts a range of keys when much is written to it.
 * Deletions write too few bytes to trigger that, so the database's files would keep their size even if every key were
 * deleted. Therefore this class regularly compares the space that each range takes with the size of the data that
 * should be in it. Ranges with a large difference are compacted in LevelDB's own thread, one slice at a time.
 */
export class SpaceReclaimer {
  readonly #database: Database
  readonly #free: FreeSpaceMeter
  readonly #compactionSpace: CompactionSpaceEstimator
  readonly #uses: () => readonly DiskUse[]
  readonly #writeNoop: () => Promise<void>
  #timer: NodeJS.Timeout | undefined
  #running: Promise<void> | undefined
  readonly #closing = new AbortController()
  /** The total bytes written (`FreeSpaceMeter.spentBytes`) at the time of the last search for garbage. */
  #seenBytes = 0
  /** Whether the node wrote almost nothing between the last two searches for garbage. */
  #isIdle = false
  readonly #intervalMsMin: number
  #intervalMs: number

  /**
   * @param uses returns the key ranges that should contain data; all other ranges should be empty
   * @param writeNoop makes a dummy write, and resolves once it has completed. It is called before compacting while
   * space is short. If an earlier compaction failed for lack of space, the error only shows when the next write fails.
   * The dummy write thus triggers the recovery of the database.
   */
  constructor(
    { database, free, compactionSpace, reclaimIntervalMs }: OpenedDirectory,
    uses: () => readonly DiskUse[],
    writeNoop: () => Promise<void>
  ) {
    this.#writeNoop = writeNoop
    this.#intervalMsMin = reclaimIntervalMs
    this.#intervalMs = reclaimIntervalMs
    this.#database = database
    this.#free = free
    this.#compactionSpace = compactionSpace
    this.#uses = uses
    this.#wait()
  }

  /**
   * If free disk space is low, starts the next search for reclaimable space (deleted or overwritten data) at once. To
   * be called after a key range was deleted.
   */
  searchSoon(): void {
    if (this.#running !== undefined || this.#closing.signal.aborted || !this.#free.isShort) return
    clearTimeout(this.#timer)
    this.#begin()
  }

  /** Resolves once no compaction is running. */
  async close(): Promise<void> {
    this.#closing.abort()
    clearTimeout(this.#timer)
    await this.#running
  }

  #wait(): void {
    if (this.#closing.signal.aborted) return
    this.#timer = setTimeout(
      () => {
        this.#begin()
      },
      this.#isIdle ? IDLE_FACTOR * this.#intervalMs : this.#intervalMs
    )
    this.#timer.unref()
  }

  #begin(): void {
    // If the database fails, the next write will report it.
    this.#running = this.#search()
      .catch(() => undefined)
      .then(() => {
        this.#running = undefined
        this.#wait()
      })
  }

  async #search(): Promise<void> {
    const { spentBytes } = this.#free
    const writtenBytes = spentBytes - this.#seenBytes
    this.#seenBytes = spentBytes
    this.#isIdle = writtenBytes <= IDLE_BYTES_MAX
    const toleratedBytes =
      writtenBytes <= QUIET_BYTES_MAX || this.#free.isShort ? TOLERATED_BYTES_QUIET : TOLERATED_BYTES_BUSY
    const ranges = selectRangesToCompact(await this.#measure(), toleratedBytes)
    if (ranges.length === 0) return
    if (this.#free.isShort) await this.#writeNoop()
    const beforeBytes = await this.#sizeOf(ranges)
    for (const range of ranges) if (!(await this.#compact(range))) return
    const isWorthIt = (await this.#sizeOf(ranges)) < (1 - GARBAGE_SHARE_MIN / 2) * beforeBytes
    const msMax = this.#free.isShort ? SEARCH_INTERVAL_MS_MAX_SHORT : SEARCH_INTERVAL_MS_MAX
    // If compacting freed little space, double the interval. It is derived from the last interval and not from a count
    // of failures, because the upper limit `msMax` varies.
    this.#intervalMs = isWorthIt ? this.#intervalMsMin : exponentialDelays(this.#intervalMs, msMax)(2)
  }

  async #measure(): Promise<RangeUsage[]> {
    const usages: RangeUsage[] = []
    for (const use of withGaps(this.#uses())) {
      if (this.#closing.signal.aborted) return []
      usages.push({ ...use, takenBytes: await this.#database.approximateSize(use.from, use.to) })
    }
    return usages
  }

  async #sizeOf(ranges: readonly KeyRange[]): Promise<number> {
    let sizeBytes = 0
    for (const { from, to } of ranges)
      if (!this.#closing.signal.aborted) sizeBytes += await this.#database.approximateSize(from, to)
    return sizeBytes
  }

  /**
   * Compacts a range in slices.
   * @returns false if too little space is free for a compaction. LevelDB's own compactions can still run and free some
   * space: they work on one table at a time, so they need less free space
   */
  async #compact({ from, to }: KeyRange): Promise<boolean> {
    for (let at = from; !this.#closing.signal.aborted && Buffer.compare(at, to) < 0;) {
      const end = await findSplitKey(this.#database, { from: at, to }, SLICE_BYTES)
      if (!(await this.#free.has(this.#compactionSpace.measure().compactionBytes))) return false
      const beganMs = performance.now()
      await this.#database.compactRange(at, end)
      const tookMs = performance.now() - beganMs
      const pauseMs = Math.min(tookMs * (this.#free.isShort ? REST_FACTOR_SHORT : PAUSE_FACTOR), PAUSE_MS_MAX)
      await pause(pauseMs, undefined, { signal: this.#closing.signal }).catch(() => {}) // closing cuts it short
      at = end
    }
    return true
  }
}
