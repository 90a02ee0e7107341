import { DiskError } from '../../ports/index.ts'
import type {
  ClearedRange,
  Disk,
  DiskDone,
  DiskEntry,
  DiskOperation,
  DiskUse,
  FreeSpace,
  KeyRange,
  RangeRead,
  RangeResult,
  ReadView
} from '../../ports/index.ts'
import { removePid } from './claim.ts'
import type { FreeSpaceMeter } from './free-space.ts'
import { LAST_KEY } from './garbage.ts'
import { readChunks, readValue } from './level-entries.ts'
import type { Database } from './level-entries.ts'
import { readRanges } from './level-ranges.ts'
import { LevelReadView } from './level-read-view.ts'
import { LevelWriteTarget } from './level-target.ts'
import type { OpenedDirectory } from './opened-directory.ts'
import { SpaceReclaimer } from './space-reclaimer.ts'
import { DatabaseReopener } from './database-reopener.ts'
import { WriteQueue } from './write-queue.ts'

const SCAN_CHUNK_BYTES = 256 * 1024
/** How often an unused database is polled for retired tables: usually, and while space is short. */
const [POLL_MS, POLL_MS_SHORT] = [1000, 20]
const UNCACHED = { keyEncoding: 'view', valueEncoding: 'view', fillCache: false } as const

/**
 * A LevelDB database as a `Disk`. Every batch is synced. A node writes to it only through its log (`NodeDisk`), many
 * batches at once.
 *
 * A batch becomes visible to `get` and `readView` at some moment between its fsync and its `done`. So all data that can
 * be read are durable, but before `done`, a read may or may not return the new data. Reads block the event loop for one
 * lookup: 5–10 µs from memory, otherwise a disk access. Damage never hides a record (`ReadVerifier`), but the caller has
 * to check the checksums of those that it gets.
 */
export class LevelDisk implements Disk {
  /**
   * Maximum bytes of a batch: half of LevelDB's write buffer. If a batch exceeded the buffer, LevelDB would write it to
   * a single table, and might then compact up to twelve such oversized tables together.
   */
  readonly batchBytesMax: number
  readonly #opened: OpenedDirectory
  readonly #database: Database
  readonly #target: LevelWriteTarget
  readonly #queue: WriteQueue
  /** Ranges whose deletion has been requested but not completed. */
  readonly #clearing = new Set<KeyRange>()
  #reclaimer: SpaceReclaimer | undefined
  #tableCheck: Promise<void> | undefined
  #suspectCheck: Promise<void> | undefined
  #pollTimer: NodeJS.Timeout | undefined
  #tablesFailed: ((error: DiskError) => void) | undefined
  #closed: Promise<void> | undefined

  constructor(opened: OpenedDirectory) {
    this.#opened = opened
    this.batchBytesMax = opened.batchBytesMax
    this.#database = opened.database
    this.#target = new LevelWriteTarget(opened)
    this.#queue = new WriteQueue(this.#target)
    opened.tables.onSuspect = () => this.#checkSuspects()
    this.#pollTables()
  }

  get(key: Uint8Array): Uint8Array | undefined {
    try {
      return readValue(this.#opened, key)
    } catch (thrown) {
      throw this.#recordError(thrown as DiskError)
    }
  }

  getUncached(key: Uint8Array): Uint8Array | undefined {
    return readValue(this.#opened, key, UNCACHED)
  }

  verifyTogether(lookUp: () => void): void {
    this.#opened.tables.reads.verifyTogether(lookUp)
  }

  write(operations: Iterable<DiskOperation>, done: DiskDone): void {
    this.#opened.tables.set.follow()
    this.#queue.write(operations, done)
  }

  /**
   * Deletes everything in the range, after all earlier writes are durable. A later write into the range waits for the
   * deletion; a later write outside the range may be completed before the deletion. After a crash or `close`, any part
   * of the range may have been deleted.
   */
  clear(range: ClearedRange, done: DiskDone, isAwaited?: () => boolean): void {
    this.#clearing.add(range)
    this.#queue.clear(
      range,
      (error) => {
        this.#clearing.delete(range)
        this.#reclaimer?.searchSoon()
        done(error)
      },
      isAwaited
    )
  }

  /**
   * Starts to free the space of deleted and overwritten data, in the background.
   * @param uses returns the key ranges that should contain data; all other ranges should be empty
   */
  reclaim(uses: () => readonly DiskUse[]): void {
    if (this.#closed !== undefined) return
    // Report ranges that are being cleared (deleted) to the space reclaimer as having no garbage. Compacting them now
    // would rewrite data that is about to be deleted.
    const all = (): DiskUse[] => [
      ...uses(),
      ...[...this.#clearing].map((range) => ({ ...range, neededBytes: Infinity }))
    ]
    this.#reclaimer ??= new SpaceReclaimer(this.#opened, all, () => this.writeNoop())
  }

  /**
   * Makes a dummy write, which reveals whether a compaction has run out of space: LevelDB reports that only on a write.
   * If so, the database is reopened, which deletes the compaction's partial output. Never rejects.
   */
  writeNoop(): Promise<void> {
    return new Promise((resolve) => this.write([{ kind: 'delete', key: LAST_KEY }], () => resolve()))
  }

  /**
   * From now on, writes do not fail if the disk is full. They wait until there is space, and the database is then
   * reopened. While they wait, the caller gets no result, as if the disk did not respond.
   * @param onUnavailable called with true before the database is closed, and with false once it is open again; nothing
   * can be read in between
   */
  reopenWhenFull(onUnavailable: (isUnavailable: boolean) => void): void {
    this.#target.reopener ??= new DatabaseReopener(this.#opened)
    this.#target.reopener.reportTo(onUnavailable)
  }

  readView(): ReadView {
    return new LevelReadView(this.#opened)
  }

  readRanges(
    reads: readonly RangeRead[],
    done: (outcome: readonly RangeResult[] | DiskError) => void,
    readView?: ReadView
  ): void {
    const reading =
      readView === undefined ? readRanges(this.#opened, reads) : (readView as LevelReadView).readRanges(reads)
    // No `catch`: only `done` can throw, which would be a bug and should stop the process.
    void reading.then((outcome) => {
      done(outcome instanceof DiskError ? this.#recordError(outcome) : outcome)
    })
  }

  #recordError(error: DiskError): DiskError {
    if (error.code === 'corrupt') this.checkTables()
    return error
  }

  /**
   * Checks the tables that were not checked at startup, in the background, and enables `checkTables`.
   * @param failed called with damage that cannot be corrected. Reads may be wrong then, so the node has to stop
   */
  watchTables(failed: (error: DiskError) => void): void {
    this.#tablesFailed = failed
    this.checkTables()
  }

  /** Flushes LevelDB's memtable to a table, which starts a new write-ahead log. Does nothing if space is short. */
  async rotateLog(): Promise<void> {
    const beyond = Buffer.concat([LAST_KEY, LAST_KEY]) // past all keys, so no table is compacted
    if (this.freeSpace() === 'ample') await this.#database.compactRange(beyond, beyond)
  }

  /** Starts a background check of all LevelDB table files for damage, unless such a check is running. */
  checkTables(): void {
    const { tables } = this.#opened
    if (this.#tablesFailed === undefined || this.#closed !== undefined) return
    this.#tableCheck ??= this.#actOn(tables.run('background')).finally(() => {
      this.#tableCheck = undefined
    })
  }

  #checkSuspects(): void {
    if (this.#closed !== undefined) return
    this.#suspectCheck ??= this.#actOn(this.#opened.tables.checkSuspects()).finally(() => {
      this.#suspectCheck = undefined
    })
  }

  async #actOn(check: Promise<void>): Promise<void> {
    try {
      await check
      // The write reopens the database. It is not awaited, because it may wait for the space of retired tables.
      if (this.#opened.tables.needsCorrection) void this.writeNoop()
    } catch (thrown) {
      // Report only a `DiskError`. Ignore other errors, such as too many open files: the next check covers the
      // remaining table files.
      if (thrown instanceof DiskError) this.#tablesFailed?.(thrown)
    }
  }

  /** Finds the tables that compactions have retired. Their space is free only after that. */
  #pollTables(): void {
    this.#opened.tables.set.follow()
    this.#checkSuspects()
    this.#pollTimer = setTimeout(() => this.#pollTables(), this.free.wasShort ? POLL_MS_SHORT : POLL_MS).unref()
  }

  freeBytes(pendingBytes = 0): number {
    return this.#opened.free.bytes(pendingBytes)
  }

  freeSpace(pendingBytes = 0): FreeSpace {
    return this.#opened.free.freeSpace(pendingBytes)
  }

  get free(): FreeSpaceMeter {
    return this.#opened.free
  }

  /** Whether LevelDB's background work is so far behind that bulk writes should wait (`CompactionBacklog`). */
  get isBehind(): boolean {
    return this.#opened.backlog.isLarge
  }

  /**
   * Reads a range in bounded chunks, and returns all its entries at once. Meant for data that has to be in memory
   * anyway.
   * @throws {DiskError}
   */
  async scan(range: KeyRange): Promise<DiskEntry[]> {
    return (await Array.fromAsync(readChunks(this.#opened, range, SCAN_CHUNK_BYTES))).flat()
  }

  /** From now on, a write that finds no space fails instead of waiting for it. */
  stopWaitingForSpace(): void {
    this.#target.reopener?.stopWaiting()
  }

  /**
   * Waits for earlier writes, then closes the database and releases the directory. Later reads and writes fail. A
   * second call has no further effect.
   */
  async close(): Promise<void> {
    await (this.#closed ??= this.#close())
  }

  async #close(): Promise<void> {
    const { directory, free, tables, release } = this.#opened
    this.stopWaitingForSpace()
    await this.#queue.close(new DiskError('write_failed', `the disk in ${directory} is closed`))
    clearTimeout(this.#pollTimer)
    tables.close()
    await this.#tableCheck
    await this.#suspectCheck
    await this.#reclaimer?.close()
    await free.stop()
    // The pid file is removed before the lock is released, because the next process then writes its own.
    await removePid(directory)
    await this.#database.close()
    await tables.correct().catch(() => {}) // the next start reports such damage
    await tables.set.close()
    release()
  }
}
