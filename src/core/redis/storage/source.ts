import type { ByteString } from '../../../../protocols/kv/index.js'

/** A stored record. A large one is left on the disk until `read` is called. */
export interface SourceRecord {
  readonly revision: number
  readonly expiresAtMs: number | undefined
  readonly typeTag: number | undefined
  readonly sizeBytes: number
  /** True if no replica has the record's bytes, so `read` would throw. Known only for small records. */
  readonly isLost: boolean
  readonly read: () => ByteString
}

export type TreeRecord = Pick<SourceRecord, 'sizeBytes' | 'isLost' | 'read'>

/**
 * The applied state of one database in one bucket, from which programs (sequences of Redis commands) read. It does not
 * change while they run. If one of its functions throws, the program ends and has changed nothing. `ProgramStateReader`
 * of src/node implements it.
 */
export interface Source {
  readonly database: number
  /** A counter that increases each time the database is cleared. */
  readonly generation: number
  /** The number of keys, which may include some that have just expired. */
  readonly keyCount: number
  /** Bytes of B+tree records, including those of deleted trees that are still on disk. */
  readonly treeBytes: number
  readonly garbageCount: number
  /** Reads a key's record, even if the key has expired. */
  key(key: ByteString): SourceRecord | undefined
  treeRecord(id: ByteString): TreeRecord | undefined
  /**
   * An upper bound on the revision at which the key was last deleted, or at which its expiry last changed, depending on
   * `kind`. For `WATCH` (`Tombstones` of src/core/kv).
   */
  tombstone(kind: 'deletions' | 'expiries', key: ByteString): number
  /** Whether a key of database 0 lies in this bucket, and either its hash tag or the whole key equals `tag`. */
  hasTag(key: ByteString, tag: ByteString): boolean
}

/** The subset of `Source` that the B+trees use. */
export type TreeSource = Pick<Source, 'treeBytes' | 'garbageCount' | 'treeRecord'>

/**
 * The clock that Redis commands and scripts see, as Unix time in ms. Its methods throw if the master does not know the
 * time.
 */
export interface ProgramClock {
  /** Whether an expiry time has passed on this clock, so that a key with that expiry has expired. */
  hasPassed(expiresAtMs: number): boolean
  /** The current time, from which TTLs are counted. */
  timeMs(): number
  /**
   * How many ms the time returned by `timeMs` is ahead of the master's estimate of the true time
   * (`CommandEntry.aheadMs`).
   */
  readonly aheadMs: number
}
