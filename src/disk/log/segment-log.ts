import type { Logger } from '../../base/index.ts'
import { DamageError, DiskError } from '../../ports/index.ts'
import type {
  ClearedRange,
  Damage,
  Disk,
  DiskDone,
  DiskEntry,
  DiskOperation,
  FreeSpace,
  KeyRange,
  RangeEntry,
  RangeRead,
  ReadView,
  SegmentFiles,
  ValueHead
} from '../../ports/index.ts'
import { SegmentCleaner } from './cleaner.ts'
import { attempt, UNREADABLE } from './errors.ts'
import { loadSync } from './loader.ts'
import { LostValueFinder } from './lost-value-finder.ts'
import type { SegmentLogOptions } from './options.ts'
import type { RangesDone } from './range-reads.ts'
import { largeHeadOf, hasPageLayout, isExtent, decodeChunks } from './reference.ts'
import type { Chunk, Extent, Position } from './reference.ts'
import { loadValue, LogReadView, getStoredValue } from './read-view.ts'
import { LogWriter } from './writer.ts'

/** The maximum number of ticks (one per second) before logged changes are written to the database in a checkpoint. */
const CHECKPOINT_TICKS = 5

/**
 * Two positions in the log. All records before `end` are durable, and all records before `checkpoint` have also been
 * written to the database.
 */
export interface LogProgress {
  readonly end: Position
  readonly checkpoint: Position
}

/** The head of a value in pages, and where those were when the log ended at `readAt`. */
interface PagedHead extends ValueHead {
  readonly stored: DiskEntry
  readonly chunks: readonly Chunk[]
  readonly readAt: Position
}

export interface SegmentLogParts {
  /** The backing database. Only the log may write to it. */
  readonly database: Disk
  readonly files: SegmentFiles
  readonly log: Logger
  /** A random 32-bit number. If the disk has no log yet, it becomes the salt that marks the log's record headers. */
  readonly freshSalt: number
}

/**
 * A `Disk` on which a batch is durable after one append to a file. The database gets the keys and small values later;
 * large values stay in the files. Keys with the prefixes `KEY_PREFIX.checkpoint` and `KEY_PREFIX.referrers` must be
 * neither written nor cleared.
 */
export class SegmentLog implements Disk {
  readonly batchBytesMax: number
  readonly #parts: SegmentLogParts
  readonly #largeValueBytes: number
  readonly #writer: LogWriter
  readonly #cleaner: SegmentCleaner
  readonly #pageBytes: number
  #listener: ((found: readonly Damage[]) => void) | undefined
  /** Reports the keys that `findLostValues` has found so far to the damage listener, and continues the search. */
  #reportLost: (() => void) | undefined
  #tickCount = 0

  /**
   * Replays the records after the last checkpoint. Nothing is written to disk until the first write or clear; only then
   * does a new database get its log.
   * @throws {DiskError} `corrupt` with the name of the damaged or missing file
   */
  constructor(parts: SegmentLogParts, options: SegmentLogOptions) {
    const { database, files, log, freshSalt } = parts
    this.#parts = parts
    this.#largeValueBytes = options.largeValueBytes
    this.#pageBytes = options.pageBytes
    this.batchBytesMax = database.batchBytesMax
    this.#writer = new LogWriter(database, files, options, freshSalt, () => {
      this.#cleaner.onCheckpoint()
    })
    this.#cleaner = new SegmentCleaner(this.#writer, database, files, options, log, (found) => {
      this.#listener?.(found)
    })
  }

  get progress(): LogProgress {
    return this.#writer.segments
  }

  get hasUnreportedDamage(): boolean {
    return this.#reportLost !== undefined
  }

  reportDamageTo(listener: (found: readonly Damage[]) => void): void {
    this.#listener = listener
    if (this.#reportLost !== undefined) this.#parts.files.readLater([], this.#reportLost)
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const { files, database } = this.#parts
    return loadValue(files, key, getStoredValue(this.#writer.memtable, database, key))
  }

  getPart(key: Uint8Array, start: number, end: number, peeked?: ValueHead): Uint8Array | undefined {
    const isCurrent = (peeked as PagedHead | undefined)?.readAt === this.#writer.segments.end
    const found = isCurrent ? peeked : this.peek(key)
    if (found === undefined || !('readAt' in found)) return undefined
    const [{ stored, chunks }, pageBytes] = [found as PagedHead, this.#pageBytes]
    const first = Math.floor(start / pageBytes)
    const pages = loadSync(this.#parts.files, stored, chunks.slice(1 + first, 1 + Math.ceil(end / pageBytes)))
    return pages.subarray(start - first * pageBytes, end - first * pageBytes)
  }

  peek(key: Uint8Array): Uint8Array | ValueHead | PagedHead | undefined {
    const value = getStoredValue(this.#writer.memtable, this.#parts.database, key)
    if (value === undefined) return undefined
    const stored = { key, value }
    const large = largeHeadOf(stored, this.#largeValueBytes)
    if (large !== undefined) {
      const { head, restBytes, chunks } = large
      if (!hasPageLayout(chunks, this.#pageBytes)) return { head, restBytes }
      return { head, restBytes, isPaged: true, stored, chunks, readAt: this.#writer.segments.end }
    }
    const found = attempt(() => loadValue(this.#parts.files, key, value))
    if (!(found instanceof DiskError)) return found
    // A value whose bytes are lost can still be replaced.
    if (found instanceof DamageError && found.damage.head !== undefined) return found.damage.head
    throw found
  }

  write(operations: Iterable<DiskOperation>, done: DiskDone): void {
    this.#writer.add({ kind: 'write', operations, done })
  }

  clear(range: ClearedRange, done: DiskDone, isAwaited = (): boolean => false): void {
    this.#writer.add({ kind: 'clear', range, done, isAwaited })
  }

  /** Opens a point-in-time view of the disk. @param ranges the only keys that will be read; default: all */
  readView(ranges?: readonly KeyRange[]): LogReadView {
    const { memtable, segments } = this.#writer
    const { database, files } = this.#parts
    return new LogReadView(database, files, memtable.freeze(ranges), segments, this.#largeValueBytes)
  }

  readRanges(reads: readonly RangeRead[], done: RangesDone, given?: ReadView): void {
    const readView = (given as LogReadView | undefined) ?? attempt(() => this.readView(reads))
    if (readView instanceof DiskError) return this.#parts.files.readLater([], () => done(readView))
    readView.readRanges(reads, (outcome) => {
      if (given === undefined) readView.close()
      done(outcome)
    })
  }

  /**
   * Loads the value of an entry from `LogReadView.storedRange`, while the node starts. Damage is logged instead of
   * thrown. If the value's bytes in a segment are damaged, the result has an empty value, and the bytes that were found
   * are in `damage`. If the reference to those bytes is itself damaged, the entry is returned unchanged. In both cases
   * the caller notices the damage, because the returned value does not decode as a valid record.
   * @throws {DiskError} for other failures than damage
   */
  loadOrReport({ key, value }: DiskEntry): RangeEntry {
    const loaded = attempt(() => loadValue(this.#parts.files, key, value)!)
    if (!(loaded instanceof DiskError)) return { key, value: loaded }
    if (loaded.code !== 'corrupt') throw loaded
    this.#parts.log.error('a record in the log is damaged', { reason: loaded.message })
    const bytes = this.readUnverified(key, value)
    return bytes === undefined
      ? { key, value }
      : { key, value: UNREADABLE, damage: { key, reason: loaded.message, bytes } }
  }

  /**
   * Returns the error with which replaying the segment log would fail at the next start, if any. In that case it also
   * begins a checkpoint, after which the damaged segments may no longer need to be replayed.
   */
  findReplayError(): string | undefined {
    const error = attempt(() => this.#writer.checkReplay())
    if (!(error instanceof DiskError) || error.code !== 'corrupt') return undefined
    this.#writer.checkpoint()
    return error.message
  }

  /**
   * Reads a large value from the log's segment files without verifying its checksum. Unreadable bytes are returned as
   * zeros. Returns undefined if the database record that says where the value is stored is missing or damaged.
   */
  readUnverified(
    key: Uint8Array,
    value = getStoredValue(this.#writer.memtable, this.#parts.database, key)
  ): Buffer | undefined {
    const chunks = value && attempt(() => decodeChunks({ key, value }))
    if (!Array.isArray(chunks)) return undefined
    const read = (extent: Extent): Buffer => {
      const into = Buffer.alloc(extent.length)
      attempt(() => this.#parts.files.read({ ...extent, into }))
      return into
    }
    return Buffer.concat(chunks.map((chunk) => (isExtent(chunk) ? read(chunk) : chunk)))
  }

  /**
   * Starts searching for keys whose values were in segment files that are now missing or truncated. To be called once,
   * at the start. If the search finds such keys, it pauses until `reportDamageTo` has set a listener. Other work may go
   * on meanwhile.
   * @param known called, perhaps at once, as soon as `hasUnreportedDamage` tells whether any values are lost
   */
  findLostValues(known = (): void => {}): void {
    const { database, files, log } = this.#parts
    const search = new LostValueFinder(this.#writer, database, files, log)
    const take = (found: readonly Damage[]): void => {
      const report = (): void => {
        this.#listener?.(found)
        search.next(take)
      }
      this.#reportLost = found.length === 0 ? undefined : report
      if (this.#listener !== undefined) this.#reportLost?.()
    }
    search.next((found) => {
      take(found)
      known()
    })
  }

  freeBytes(pendingBytes = 0): number {
    return this.#parts.database.freeBytes(pendingBytes + this.#writer.memtable.waitingBytes)
  }

  freeSpace(pendingBytes = 0): FreeSpace {
    return this.#parts.database.freeSpace(pendingBytes + this.#writer.memtable.waitingBytes)
  }

  /** Bytes of the logged changes that wait in the memtable for the next checkpoint to write them to the database. */
  get waitingBytes(): number {
    return this.#writer.memtable.waitingBytes
  }

  /**
   * Drives checkpoints and the segment cleaner. To be called once a second.
   * @param isShort whether disk space is low. The cleaner then copies more live data to free segments
   */
  tick(isShort: boolean): void {
    if (!this.#writer.isRunning) return
    this.#writer.proceed()
    if (++this.#tickCount % CHECKPOINT_TICKS === 0 || isShort) this.#writer.checkpoint()
    this.#cleaner.tick(isShort, isShort && this.freeSpace() !== 'ample')
  }

  /**
   * Rejects further writes with `rejection`. Calls `done`, perhaps at once, when all earlier writes are in the
   * database, or writing them there has failed.
   */
  finish(rejection: DiskError, done: DiskDone): void {
    this.#writer.close(rejection, done)
  }
}
