import type { Bucket, TextSlicer } from '../../../base/index.ts'
import type { ByteString, Lead } from '../../../../protocols/kv/index.ts'

/** A stored record. A large one is left on the disk until `read` is called. */
export interface SourceRecord {
  readonly revision: number
  readonly expiresAtMs: number | undefined
  readonly typeTag: number | undefined
  readonly sizeBytes: number
  /** True if no replica has the record's bytes, so `read` would throw. Known only for small records. */
  readonly isLost: boolean
  readonly read: () => ByteString
  /** Reads a part of a large record. Given only if the record is in memory, so that this is cheap and cannot fail. */
  readonly slice?: TextSlicer | undefined
  /** Given instead of `slice` if a large record is on the disk. */
  readonly unloaded?: UnloadedRecord | undefined
}

export interface UnloadedRecord {
  /** Reads the whole record, without turning it into text. */
  readonly load: () => TextSlicer
  /** Reads only a part. Given only if the replicas need no more than the changed pages to apply a change. */
  readonly readPart: TextSlicer | undefined
  /** Whether a page must be read only once: a patch is computed from it later, when a failure could not be undone. */
  readonly keepsPages: boolean
}

export type TreeRecord = Pick<SourceRecord, 'sizeBytes' | 'isLost' | 'read'>

/**
 * The applied state of one database in one partition, which does not change while programs run. Whatever its functions
 * throw ends the program, which then has changed nothing. `ProgramStateReader` of src/node implements it.
 */
export interface Source {
  readonly database: number
  /** Whether the partition has all keys of the database. Always true for a database above 0. */
  readonly isComplete: boolean
  /** A counter that increases each time the database is cleared. */
  readonly generation: number
  /** The number of keys, which may include some that have just expired. */
  readonly keyCount: number
  bucketOf(key: ByteString): Bucket
  /** Reads a key's record, even if the key has expired. */
  key(key: ByteString): SourceRecord | undefined
  treesOf(bucket: Bucket): TreeSource
  /**
   * An upper bound on the revision at which the key was last deleted, or at which its expiry last changed, depending on
   * `kind`. For `WATCH` (`Tombstones` of src/core/kv).
   */
  tombstone(kind: 'deletions' | 'expiries', key: ByteString): number
  /** Whether a key's hash tag, or the key itself if it has none, equals `tag`. */
  hasTag(key: ByteString, tag: ByteString): boolean
  /** Only if the keys lie in several partitions: the clock of a key's partition. */
  clockOf?(key: ByteString): ProgramClock | undefined
}

/** The records of one database's collections in one bucket. */
export interface TreeSource {
  /** Bytes of B+tree records, including those of deleted trees that are still on disk. */
  readonly treeBytes: number
  readonly garbageCount: number
  treeRecord(id: ByteString): TreeRecord | undefined
}

/** The partition's clock, as Unix time in ms. Its methods throw if the master does not know the time. */
export interface ProgramClock extends Lead {
  /** Whether an expiry time has passed on this clock, so that a key with that expiry has expired. */
  hasPassed(expiresAtMs: number): boolean
  /** The current time, from which TTLs are counted. */
  timeMs(): number
}
