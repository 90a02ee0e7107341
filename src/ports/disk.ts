import { DecodeError } from '../base/index.ts'
import type { FreeSpace } from '../../protocols/replication/index.ts'

export type { FreeSpace }

/**
 * One change of an ordered store of keys and values. The caller must not modify `key` and `value` after passing them to
 * the store.
 */
export type DiskOperation =
  | { readonly kind: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: Uint8Array }

/**
 * A put whose value is given in parts, so that large ones need not be copied. If a part is a view of memory that was
 * written before, in a record of a Raft log, the disk may refer to those bytes instead of writing them again. So that
 * memory must never change, not even after the write.
 */
export class MultipartPut {
  readonly kind = 'put'
  readonly key: Uint8Array
  readonly parts: readonly Uint8Array[]
  #concatenated: Uint8Array | undefined

  constructor(key: Uint8Array, parts: readonly Uint8Array[]) {
    this.key = key
    this.parts = parts
  }

  /** The concatenated value. Copies the parts. */
  get value(): Uint8Array {
    return (this.#concatenated ??= Buffer.concat(this.parts))
  }
}

/**
 * A put that replaces the head and some pages of a value that `isPaged` (`ValueHead`), and keeps its other pages. It
 * may add pages, but drops none. Only a disk with `getPart` takes it.
 */
export class PagePut {
  readonly kind = 'put'
  readonly key: Uint8Array
  /** The new pages by their index. All but the value's last one have `VALUE_PAGE_BYTES`. */
  readonly pages: ReadonlyMap<number, Uint8Array>
  /** Encodes the new head, given the length and the CRC-32 of all pages. */
  readonly encodeHead: (rest: { readonly length: number; readonly crc: number }) => Uint8Array

  constructor(key: Uint8Array, pages: PagePut['pages'], encodeHead: PagePut['encodeHead']) {
    this.key = key
    this.pages = pages
    this.encodeHead = encodeHead
  }

  get value(): Uint8Array {
    throw new TypeError('only a disk with pages knows the whole value of a PagePut')
  }
}

/** The bytes of values that an operation writes. Does not concatenate the parts. */
export function valueSizeOf(operation: DiskOperation): number {
  if (operation instanceof PagePut) return operation.pages.values().reduce((sum, page) => sum + page.length, 0)
  if (operation instanceof MultipartPut) return operation.parts.reduce((sum, part) => sum + part.length, 0)
  return operation.kind === 'put' ? operation.value.length : 0
}

/** Whether clearing the range deletes this key. */
export const isCleared = ({ from, to, only }: ClearedRange, key: Uint8Array): boolean =>
  Buffer.compare(key, from) >= 0 && Buffer.compare(key, to) < 0 && only?.(key) !== false

/** Whether clearing the range deletes the key of one of the operations. */
export const touches = (operations: Iterable<Pick<DiskOperation, 'key'>>, range: ClearedRange): boolean =>
  Iterator.from(operations).some(({ key }) => isCleared(range, key))

/** Called when a change is durable, or has failed. */
export type DiskDone = (error: DiskError | undefined) => void

/** A call of `Disk.write` or `Disk.clear` that waits in a queue. */
export type DiskJob =
  | { readonly kind: 'write'; readonly operations: Iterable<DiskOperation>; readonly done: DiskDone }
  | { readonly kind: 'clear'; readonly range: ClearedRange; readonly done: DiskDone; readonly isAwaited: () => boolean }

export interface DiskEntry {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/**
 * The first part of a value that was written as a `MultipartPut`, and how many bytes follow it. The disk has verified
 * this part.
 */
export interface ValueHead {
  readonly head: Uint8Array
  readonly restBytes: number
  /** Whether `Disk.getPart` and `PagePut` work on the rest. Only `Disk.peek` tells. */
  readonly isPaged?: boolean
}

/** A record that cannot be read, on a disk that works otherwise. */
export interface Damage {
  /** The key under which the damaged record is stored on disk. It is not the key as a client sees it. */
  readonly key: Uint8Array
  readonly reason: string
  /** The value's intact first part, if only the rest is damaged. */
  readonly head?: ValueHead
  /**
   * The untrusted bytes found in place of the damaged record, if any. Only present if the record has no intact first
   * part (`head`).
   */
  readonly bytes?: Uint8Array
}

/** Keys `from` (included) to `to` (excluded), in byte order. */
export interface KeyRange {
  readonly from: Uint8Array
  readonly to: Uint8Array
}

/** The keys that `Disk.clear` deletes. */
export interface ClearedRange extends KeyRange {
  /** If given, the keys of the range for which it returns false stay, and writes of them do not wait. Must be pure. */
  readonly only?: (key: Uint8Array) => boolean
}

/** A read of the first entries of a range, or with `reverse` of the last ones, in descending order. */
export interface RangeRead extends KeyRange {
  readonly reverse: boolean
  /** If given, the range counts as having only these keys, in this order. Each is looked up on its own. */
  readonly keys?: readonly Uint8Array[]
  /** The maximum number of entries, at least 1. */
  readonly countMax: number
  /** The read ends after the entry with which its keys and values exceed this many bytes. */
  readonly bytesMax: number
  /**
   * Whether the disk may return only each value's head (its first part), as `Disk.peek` does. Only the head then counts
   * towards `bytesMax`. With `all`, that also holds for values that `peek` would load.
   */
  readonly headsSuffice?: boolean | 'all'
  /** Whether a value that cannot be read gives an entry with `damage`. Otherwise the whole call fails. */
  readonly givesDamage?: boolean
}

export interface RangeEntry extends DiskEntry {
  /** Set if `value` is only the first part of the stored value (`ValueHead.head`). */
  readonly isHead?: true
  /** If `value` is only the first part of the stored value (`isHead`): how many bytes follow that part. */
  readonly restBytes?: number
  /**
   * Set if the value cannot be read and the read has `givesDamage`; `value` is empty then. The disk checks only the
   * values that it keeps apart from their keys. The reader still has to verify the checksums of records.
   */
  readonly damage?: Damage
}

export interface RangeResult {
  readonly entries: readonly RangeEntry[]
  /** True if the range has no other entries. False if the read has ended at a limit, even if nothing follows. */
  readonly isExhausted: boolean
}

/**
 * `Disk.readRanges` begins no further read once it has found this many bytes. Without this limit, one large value in
 * each of 1,024 ranges would fill the memory. The reads that were left out have no entries and are not exhausted.
 */
export const RANGE_READS_BYTES_MAX = 8 * 1024 * 1024

/** A range of keys that contains data of one kind, such as the log of one partition. */
export interface DiskUse extends KeyRange {
  /** The approximate size of the live data in the range, in bytes, or Infinity if unknown. */
  readonly neededBytes: number
}

export type DiskErrorCode =
  /** Another process holds the directory. */
  | 'locked'
  /** The database existed before, and is missing now. */
  | 'lost'
  /** The directory's node has left its cluster. */
  | 'departed'
  | 'corrupt'
  | 'full'
  | 'read_failed'
  /** The database is closed, permanently or temporarily. This says nothing about its contents. */
  | 'closed'
  | 'write_failed'

/**
 * What an operator can do about a node that lacks some of its data. The node gives further instructions when it is
 * started again.
 */
export const START_AS_NEW_NODE =
  'If other nodes have replicas, move the data directory away and start the node again (with a new invite, if the cluster needs one): it joins as a new one, and gets its data from them'

/**
 * A failure of the disk. A missing key is not a failure. `src/node/partitions/replicas/DESIGN.md`, "Partial disk failures",
 * describes how a node reacts.
 */
export class DiskError extends Error {
  override readonly name = 'DiskError'
  readonly code: DiskErrorCode

  constructor(code: DiskErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}

/** Whether a read has thrown `error` because of the disk or a damaged record, and not because of a bug. */
export const isReadError = (error: unknown): error is DiskError | DecodeError =>
  error instanceof DiskError || error instanceof DecodeError

/** A read has failed because of one record. Any other `DiskError` may concern any number of them. */
export class DamageError extends DiskError {
  readonly damage: Damage

  constructor(damage: Damage) {
    super('corrupt', damage.reason)
    this.damage = damage
  }
}

/** The contents of the store at one moment, unaffected by later writes. A read view has to be closed. */
export interface ReadView {
  /** The value as of this read view, or undefined if the key is missing. @throws {DiskError} */
  get(key: Uint8Array): Uint8Array | undefined
  /**
   * Iterates over the entries of a range, in chunks of about `chunkBytes`.
   * @param givesDamage if true, a damaged record is returned as an entry with `damage` set, instead of failing the read
   * @throws {DiskError} while iterating
   */
  range(range: KeyRange, chunkBytes: number, givesDamage?: boolean): AsyncIterable<readonly RangeEntry[]>
  close(): void
}

/**
 * An ordered store of keys and values with atomic, durable batches. This interface contains only what a node needs. The
 * main program opens the store in `src/app/data-directory.ts`, and additionally uses these members of `NodeDisk`
 * (src/disk/level): `scan`, `scanChunks`, `close`, `reclaim`, `reopenWhenFull`, `isBehind` and `stopWaitingForSpace`.
 * A node without files has a `MemoryDisk` (src/disk/memory) instead.
 */
export interface Disk {
  /**
   * A caller that collects operations in a batch should write it once it has this many bytes. The store processes a
   * batch as a whole, so a large one takes much memory, time and free space.
   */
  readonly batchBytesMax: number
  /** Present if the data are only in memory: how many bytes they may take. */
  readonly memoryBytesMax?: number
  /**
   * Whether files were missing or too short at startup, and some of their keys have yet to be reported to the listener
   * of `reportDamageTo`. False if no key needs such a file.
   */
  readonly hasUnreportedDamage?: boolean
  /**
   * Sets the one listener for damage that the disk finds by itself, in the background. It gets a limited number of
   * records at a time, never before this call returns. A record may be reported again until it is overwritten.
   */
  reportDamageTo?(listener: (found: readonly Damage[]) => void): void
  /**
   * Verifies the parts of the store's files that record checksums do not cover, and repairs them if possible. The index
   * of the keys (LevelDB's tables) is checked in the background, even after `done`. That check stops the node if reads
   * may return wrong results.
   * @param done called once, between turns, with the reason why the node's next start would fail, if there is one
   */
  verifyFiles?(done: (error: string | undefined) => void): void
  /**
   * The value, or undefined if the key is missing.
   * @throws {DiskError} if the read fails; a `DamageError` if only this value is affected
   */
  get(key: Uint8Array): Uint8Array | undefined
  /**
   * Like `get`, but does not fill any cache. Meant for background work. Absent if this store would behave the same as
   * in `get`.
   */
  getUncached?(key: Uint8Array): Uint8Array | undefined
  /** Verifies the lookups of `lookUp` only at its end, each block once. So it must not act on them. @throws {DiskError} */
  verifyTogether?(lookUp: () => void): void
  /**
   * Like `get`, but returns only a value's first part (its head) if the rest would need another disk access. Absent if
   * this store never needs one.
   */
  peek?(key: Uint8Array): Uint8Array | ValueHead | undefined
  /**
   * Reads and verifies a part of what follows a value's head. Undefined unless the value `isPaged`.
   * @param start below `end`, which is at most `ValueHead.restBytes`
   * @param peeked what `peek` has returned for the key. It saves a lookup, if nothing has been written since
   * @throws as `get` does
   */
  getPart?(key: Uint8Array, start: number, end: number, peeked?: ValueHead): Uint8Array | undefined
  /**
   * Writes all operations or none, and calls `done` once they are durable (fsync), never before this call returns.
   * Batches are applied in the order of the calls. After an error nothing more is written: every later call fails too.
   * @param operations may be iterated several times until `done` is called
   */
  write(operations: Iterable<DiskOperation>, done: (error: DiskError | undefined) => void): void
  /**
   * Deletes all entries in a range, but not atomically. Calls `done` once the deletion is durable.
   * @param isAwaited whether something is waiting for the deletion. If not, the store may pause repeatedly, to leave
   * the disk to other requests
   */
  clear(range: ClearedRange, done: (error: DiskError | undefined) => void, isAwaited?: () => boolean): void
  readView(): ReadView
  /**
   * Reads records from several key ranges, each up to its own limits, all as they are at the moment of the call. Calls
   * `done` with one result for each read, never before this call returns. Nothing stays open afterwards. See also
   * `RANGE_READS_BYTES_MAX`.
   * @param readView a read view of this disk, to read from instead of the current contents. If it is closed, the reads
   * fail with `closed`
   */
  readRanges(
    reads: readonly RangeRead[],
    done: (outcome: readonly RangeResult[] | DiskError) => void,
    readView?: ReadView
  ): void
  /**
   * How many bytes can still be written without using the disk's reserve. The reserve is free space that is kept for
   * deletions and compactions. The measurement is at most a second old.
   * @param pendingBytes bytes that are waiting to be written. They are subtracted from the result
   */
  freeBytes(pendingBytes?: number): number
  /**
   * Classifies the free space. It is `ample` only if `freeBytes` is above 0. There is hysteresis: after a shortage, the
   * result becomes `ample` again only when `freeBytes` is above 0 by some margin.
   */
  freeSpace(pendingBytes?: number): FreeSpace
}

/** What can be found out about a data directory without opening its database. */
export type Examination =
  | { readonly unusable: string; readonly advice?: string }
  | {
      readonly exists: boolean
      /** The process id in the pid file, if that process is alive. */
      readonly holder: number | undefined
      /** Whether the directory once had a database that is now missing. */
      readonly isLost: boolean
      /**
       * The result of checking the segment log's files. Undefined unless the directory has a database that has been
       * written to.
       */
      readonly log: LogExamination | undefined
      /** Other users can read the node's private key. */
      readonly isKeyExposed: boolean
      /**
       * The names of the data directory's entries that give other users any permission. `.` is the directory itself.
       */
      readonly exposed: readonly string[]
      readonly availableBytes: number
      readonly capacityBytes: number
      /** A node rejects new values once fewer bytes than this are free. */
      readonly reserveBytes: number
      readonly fileSystem: 'memory' | 'network' | undefined
      /** The times of small durable writes in ms, the shortest first. Empty if there is too little space to try. */
      readonly syncMs: readonly number[]
    }

/**
 * The result of checking the segment files without opening the database. Only the database records which of these files
 * are needed, so that is not checked.
 */
export interface LogExamination {
  readonly fileCount: number
  /** The paths of the segment files whose first record header is damaged or belongs elsewhere. */
  readonly damaged: readonly string[]
  /**
   * Whether the log is on another file system than the data directory. That is a risk, because a node monitors only the
   * free space of the data directory's file system.
   */
  readonly isElsewhere: boolean
}
