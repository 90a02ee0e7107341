import { DecodeError, type Reader, type Writer } from './binary.ts'
import { BUCKET_COUNT, toBucket, type Bucket, type BucketRange } from './ids.ts'
import { readBucketLock, readPendingCommit, writeBucketLock, writePendingCommit } from './locks.ts'
import type { BucketLock, PendingCommit } from './locks.ts'

export interface DatabaseCounts {
  readonly bucket: Bucket
  readonly database: number
  /** How often the database was cleared in this bucket. Each generation has its own key prefix. */
  readonly generation: number
  /**
   * The number of keys written since the database was last cleared in this bucket (its current generation), and the
   * bytes of these keys and their values.
   */
  readonly keyCount: number
  readonly sizeBytes: number
  /** The cleared keys that are still on disk. `clearedBytes` is their size. */
  readonly clearedCount: number
  readonly clearedBytes: number
}

/** The bytes of one bucket's internal records, as opposed to clients' keys and values. */
export interface BucketCounts {
  readonly bucket: Bucket
  /** Bytes of the expiry index. 0 if and only if nothing in the bucket has an expiry. */
  readonly expiryBytes: number
  readonly idempotencyBytes: number
}

/**
 * Collections (hashes, lists, sets and so on) are stored as trees of records. These are the counters of one database's
 * tree records in one bucket. The collections' root records are excluded.
 */
export interface TreeCounts {
  readonly bucket: Bucket
  readonly database: number
  /**
   * Bytes of the records in which collections are stored as trees, including those of deleted collections that are
   * still on disk. Never 0.
   */
  readonly treeBytes: number
  /** The number of deleted collections whose tree records still await garbage collection. */
  readonly garbageCount: number
}

/**
 * A partition's metadata: the latest timestamp in its log, and its counters per database, per bucket and for
 * collections' B+trees. The lists are sorted by bucket, and omit entries that are all 0. Database 0 has no entry until
 * it is first cleared (generation 0): its key count is the partition's total minus all other entries.
 */
export interface Catalog {
  /** The partition's logged time, as Unix time in ms. */
  readonly timeMs: number
  /** `CommandEntry.slewEndMs` of the entry with that time. */
  readonly slewEndMs?: number
  readonly databases: readonly DatabaseCounts[]
  readonly buckets: readonly BucketCounts[]
  /** The counters of the records in which collections are stored as trees. Absent if there are no such records. */
  readonly trees?: readonly TreeCounts[]
  /**
   * The sessions that deduplicate retried writes were dropped if they were last used at or before this time. It is the
   * highest `CommandEntry.forgetMs` so far, if any.
   */
  readonly forgottenMs?: number
  readonly lock?: BucketLock
  /** Absent if there are none. */
  readonly pendingCommits?: readonly PendingCommit[]
  /** Whether a transaction across partitions has ever changed these buckets. Only then does a backup need locks. */
  readonly hasCoordinatedWrites?: true
}

/** This out-of-range bucket number marks that `forgottenMs` follows. */
const END_OF_BUCKETS = BUCKET_COUNT
/** This one marks `TreeCounts`. */
const TREE_COUNTS = BUCKET_COUNT + 1

/** These numbers likewise mark the lock, each pending commit, `hasCoordinatedWrites` and `slewEndMs`. */
const LOCK = BUCKET_COUNT + 2
const PENDING_COMMIT = BUCKET_COUNT + 3
const COORDINATED_WRITES = BUCKET_COUNT + 4
const SLEW_END = BUCKET_COUNT + 5

/**
 * Writes a catalog (a partition's key and byte counters) as one field of untagged varints. This is more compact than a
 * message per entry, which matters because there may be 66,560 entries.
 */
export function writeCatalog(writer: Writer, field: number, catalog: Catalog): void {
  const { timeMs, slewEndMs, databases, buckets, trees = [], forgottenMs, lock, pendingCommits = [] } = catalog
  const begun = writer.begin(field)
  writer.varint(timeMs).varint(databases.length)
  for (const each of databases) {
    writer
      .varint(each.bucket)
      .varint(each.database)
      .varint(each.generation)
      .varint(each.keyCount)
      .varint(each.sizeBytes)
      .varint(each.clearedCount)
      .varint(each.clearedBytes)
  }
  for (const each of buckets) writer.varint(each.bucket).varint(each.expiryBytes).varint(each.idempotencyBytes)
  for (const each of trees)
    writer
      .varint(TREE_COUNTS)
      .varint(each.bucket)
      .varint(each.database)
      .varint(each.treeBytes)
      .varint(each.garbageCount)
  if (lock !== undefined) writeBucketLock(writer.varint(LOCK), lock)
  for (const each of pendingCommits) writePendingCommit(writer.varint(PENDING_COMMIT), each)
  if (catalog.hasCoordinatedWrites === true) writer.varint(COORDINATED_WRITES)
  if (slewEndMs !== undefined) writer.varint(SLEW_END).varint(slewEndMs)
  if (forgottenMs !== undefined) writer.varint(END_OF_BUCKETS).varint(forgottenMs)
  writer.end(begun)
}

/** @throws {DecodeError} */
export function readCatalog(reader: Reader): Catalog {
  const upTo = (max: number): number => {
    const number = reader.varint()
    if (number > max) throw new DecodeError(`${number} in a catalog, where at most ${max} is allowed`)
    return number
  }
  const timeMs = upTo(2 ** 47 - 1)
  const databases: DatabaseCounts[] = []
  for (let left = upTo(BUCKET_COUNT + 0xffff); left > 0; left--) {
    databases.push({
      bucket: toBucket(upTo(BUCKET_COUNT - 1)),
      database: upTo(0xffff),
      generation: upTo(2 ** 47),
      keyCount: reader.varint(),
      sizeBytes: reader.varint(),
      clearedCount: reader.varint(),
      clearedBytes: reader.varint()
    })
  }
  const buckets: BucketCounts[] = []
  const catalog: Catalog & {
    trees?: TreeCounts[]
    lock?: BucketLock
    pendingCommits?: PendingCommit[]
    hasCoordinatedWrites?: true
    slewEndMs?: number
  } = { timeMs, databases, buckets }
  while (reader.remaining > 0) {
    const bucket = upTo(SLEW_END)
    if (bucket === END_OF_BUCKETS) return { ...catalog, forgottenMs: upTo(2 ** 47 - 1) }
    if (bucket === COORDINATED_WRITES) {
      catalog.hasCoordinatedWrites = true
      continue
    }
    if (bucket === SLEW_END) {
      catalog.slewEndMs = upTo(2 ** 48)
      continue
    }
    if (bucket === LOCK) {
      catalog.lock = readBucketLock(reader)
      continue
    }
    if (bucket === PENDING_COMMIT) {
      if ((catalog.pendingCommits ??= []).push(readPendingCommit(reader)) > BUCKET_COUNT)
        throw new DecodeError('a catalog with more pending commits than there are buckets')
      continue
    }
    if (bucket === TREE_COUNTS) {
      const count = (catalog.trees ??= []).push({
        bucket: toBucket(upTo(BUCKET_COUNT - 1)),
        database: upTo(0xffff),
        treeBytes: reader.varint(),
        garbageCount: reader.varint()
      })
      if (count > BUCKET_COUNT + 0xffff) throw new DecodeError('a catalog with more trees than there are databases')
      continue
    }
    if (buckets.length === BUCKET_COUNT) throw new DecodeError('a catalog with more entries than there are buckets')
    buckets.push({ bucket: toBucket(bucket), expiryBytes: reader.varint(), idempotencyBytes: reader.varint() })
  }
  return catalog
}

/**
 * Checks that a catalog (a partition's counts per bucket) mentions only the buckets `first` to `last`.
 * @throws {DecodeError} if it mentions another bucket
 */
export function checkCatalog({ databases, buckets, trees = [] }: Catalog, { first, last }: BucketRange): void {
  for (const { bucket } of [...databases, ...buckets, ...trees]) {
    if (bucket < first || bucket > last)
      throw new DecodeError(`the catalog of buckets ${first} to ${last} counts bucket ${bucket}`)
  }
}
