import { assert, BUCKET_COUNT, DecodeError, toBucket } from '../../base/index.ts'
import type {
  Bucket,
  BucketCounts,
  BucketLock,
  BucketRange,
  Catalog,
  DatabaseCounts,
  PendingCommit,
  Slice,
  TreeCounts
} from '../../base/index.ts'
import { toClusterMs, type DatabaseSummary } from '../../../protocols/kv/index.ts'
import { ExpiredKeyCounter } from './expired-key-counter.ts'
import { ExpiringKeyCounter } from './expiring-key-counter.ts'
import type { Amount } from './types.ts'

type Mutable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] }

/**
 * The Map key of a database's counters. Database 0 has counters for each bucket; every other database lies in a single
 * bucket.
 */
const idOf = (bucket: Bucket, database: number): number => (database === 0 ? bucket : BUCKET_COUNT + database)

export type CountedSlice = Pick<Slice, 'range' | 'keyCounts' | 'sizeBytes' | 'catalog'>

/**
 * A partition's in-memory metadata: its buckets, how many keys and bytes each database has in them, the databases'
 * generations, and the logged time. All of it but `expired` and `expiring` is replicated state.
 */
export class PartitionCounters {
  /** The logged time, as Unix time in ms; never decreases. */
  timeMs: number
  /** When the cluster's time will have caught up with the logged time (`TIME.md`), or 0. */
  slewEndMs: number
  /**
   * Commands that began at or before this time are rejected: the sessions from that time may have been removed, so a
   * duplicate could go undetected. The value never decreases.
   */
  forgottenMs: number
  /** The state of two-phase commit (`locks.ts`). */
  lock: BucketLock | undefined
  pendingCommits: readonly PendingCommit[]
  hasCoordinatedWrites: boolean
  readonly first: Bucket
  readonly expired: ExpiredKeyCounter = new ExpiredKeyCounter(this)
  readonly expiring: ExpiringKeyCounter = new ExpiringKeyCounter(this)
  /** Number of keys in each bucket, from the first bucket on. */
  readonly #keyCounts: number[]
  #keyCount: number
  #sizeBytes: number
  readonly #databases = new Map<number, Mutable<DatabaseCounts>>()
  readonly #buckets = new Map<Bucket, Mutable<BucketCounts>>()
  readonly #trees = new Map<number, TreeCounts>()
  /** `#databases` and `#buckets`, sorted. Undefined after an entry was added or removed. */
  #sorted: Pick<Catalog, 'databases' | 'buckets'> | undefined
  /** The last result of `generationsOf` for all buckets of database 0. Undefined after they may have changed. */
  #generations: readonly number[] | undefined
  /** This field and the next two are totals over all of the partition's buckets. */
  #expiryBytes = 0
  #idempotencyBytes = 0
  #clearedCount = 0

  constructor({ range, keyCounts, sizeBytes, catalog }: CountedSlice) {
    assert(keyCounts.length === range.last - range.first + 1, 'a slice counts the keys of each of its buckets')
    this.first = range.first
    this.#keyCounts = [...keyCounts]
    this.#keyCount = keyCounts.reduce((sum, count) => sum + count, 0)
    this.#sizeBytes = sizeBytes
    this.timeMs = catalog?.timeMs ?? 0
    this.slewEndMs = catalog?.slewEndMs ?? 0
    this.forgottenMs = catalog?.forgottenMs ?? 0
    this.lock = catalog?.lock
    this.pendingCommits = catalog?.pendingCommits ?? []
    this.hasCoordinatedWrites = catalog?.hasCoordinatedWrites ?? false
    if (catalog !== undefined) this.#enter(catalog)
  }

  #enter({ databases, buckets, trees = [] }: Pick<Catalog, 'databases' | 'buckets' | 'trees'>): void {
    for (const each of trees) this.#trees.set(idOf(each.bucket, each.database), each)
    for (const each of databases) {
      this.#databases.set(idOf(each.bucket, each.database), { ...each })
      this.#clearedCount += each.clearedCount
    }
    for (const { bucket, expiryBytes, idempotencyBytes } of buckets)
      this.countOthers(bucket, expiryBytes, idempotencyBytes)
    this.#sorted = this.#generations = undefined
    this.#resetExpiryCounters()
  }

  #resetExpiryCounters(): void {
    this.expired.reset()
    this.expiring.reset()
  }

  /** Must be called for every record that enters the expiry index (`keyCount` is 1), or leaves it (-1). */
  countExpiry(bucket: Bucket, record: Uint8Array, expiresAtMs: number, keyCount: number, valueBytes: number): void {
    this.expired.count(bucket, record, expiresAtMs, keyCount, valueBytes)
    this.expiring.count(bucket, record, expiresAtMs, keyCount, valueBytes)
  }

  get last(): Bucket {
    return toBucket(this.first + this.#keyCounts.length - 1)
  }

  /** The number of keys on disk, including expired and cleared ones. */
  get keyCount(): number {
    return this.#keyCount
  }

  /** The number of keys that clients can read: all stored keys, minus cleared ones and those known to have expired. */
  get liveKeyCount(): number {
    return Math.max(0, this.#keyCount - this.#clearedCount - this.expired.keyCount)
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** The bytes of the expiry index. 0 if and only if nothing in the partition has an expiry. */
  get expiryBytes(): number {
    return this.#expiryBytes
  }

  expiryBytesIn(bucket: Bucket): number {
    return this.#buckets.get(bucket)?.expiryBytes ?? 0
  }

  get idempotencyBytes(): number {
    return this.#idempotencyBytes
  }

  /** The number of keys that are still on the disk although their database has been cleared (as by `FLUSHDB`). */
  get clearedCount(): number {
    return this.#clearedCount
  }

  /** The bucket range and its counters, in `Slice` format. The arrays are not copies, and change with this object. */
  get slice(): CountedSlice {
    const counted = {
      range: { first: this.first, last: this.last },
      keyCounts: this.#keyCounts,
      sizeBytes: this.#sizeBytes
    }
    const { forgottenMs, timeMs, slewEndMs, trees, lock, pendingCommits, hasCoordinatedWrites } = this
    const entryCount = this.#databases.size + this.#buckets.size + trees.length + pendingCommits.length
    if (forgottenMs + timeMs + entryCount === 0 && lock === undefined && !hasCoordinatedWrites) return counted
    return {
      ...counted,
      catalog: {
        ...(forgottenMs > 0 && { forgottenMs }),
        timeMs,
        ...(slewEndMs > 0 && { slewEndMs }),
        ...this.entries,
        ...(trees.length > 0 && { trees }),
        ...(lock && { lock }),
        ...(pendingCommits.length > 0 && { pendingCommits }),
        ...(hasCoordinatedWrites && { hasCoordinatedWrites })
      }
    }
  }

  /** The counters of the collections' B+trees for all buckets and databases, sorted by bucket and then by database. */
  get trees(): TreeCounts[] {
    return [...this.#trees.values()].sort((left, right) => left.bucket - right.bucket || left.database - right.database)
  }

  treesOf(bucket: Bucket, database: number): TreeCounts {
    return this.#trees.get(idOf(bucket, database)) ?? { bucket, database, treeBytes: 0, garbageCount: 0 }
  }

  /** Stores new counts for the collection trees of one bucket and database, and adjusts `sizeBytes`. */
  countTrees(after: TreeCounts): void {
    const { bucket, database, treeBytes } = after
    this.#sizeBytes = Math.max(0, this.#sizeBytes + treeBytes - this.treesOf(bucket, database).treeBytes)
    if (treeBytes + after.garbageCount === 0) this.#trees.delete(idOf(bucket, database))
    else this.#trees.set(idOf(bucket, database), after)
  }

  get entries(): Pick<Catalog, 'databases' | 'buckets'> {
    return (this.#sorted ??= {
      databases: [...this.#databases.values()].sort(
        (left, right) => left.bucket - right.bucket || left.database - right.database
      ),
      buckets: [...this.#buckets.values()].sort((left, right) => left.bucket - right.bucket)
    })
  }

  /** Whether this is the cluster's only partition. Only then may a transaction or program span buckets. */
  get hasAllBuckets(): boolean {
    return this.first === 0 && this.last === BUCKET_COUNT - 1
  }

  holds(bucket: Bucket): boolean {
    return bucket >= this.first && bucket < this.first + this.#keyCounts.length
  }

  /** The keys of all databases in a bucket, including expired and cleared ones. 0 for a bucket of another partition. */
  keyCountIn(bucket: Bucket): number {
    return this.#keyCounts[bucket - this.first] ?? 0
  }

  /**
   * The database's current generation in this bucket. Clearing a database starts a new generation, and keys of older
   * generations count as deleted.
   */
  generation(bucket: Bucket, database: number): number {
    return this.#databases.size === 0 ? 0 : (this.#databases.get(idOf(bucket, database))?.generation ?? 0)
  }

  /** `generation` for each of these buckets. */
  generationsOf(database: number, { first, last }: BucketRange): readonly number[] {
    const isWhole = database === 0 && first === this.first && last === this.last
    if (isWhole && this.#generations?.length === this.#keyCounts.length) return this.#generations
    const generations: number[] = []
    for (let bucket = first; bucket <= last; bucket++) generations.push(this.generation(bucket, database))
    if (isWhole) this.#generations = generations
    return generations
  }

  /**
   * Updates the partition's key and byte counts for a change of a client's key.
   * @param keys 1 if the key is new, -1 if it is gone
   * @param bytes the change in size
   * @throws {DecodeError} if the counts contradict the data
   */
  count(bucket: Bucket, database: number, generation: number, keys: number, bytes: number): void {
    const at = bucket - this.first
    const count = this.#keyCounts[at]! + keys
    if (count < 0)
      throw new DecodeError(
        `a key exists although the key count of bucket ${bucket} is 0: the replica state is damaged`
      )
    this.#keyCounts[at] = count
    this.#keyCount += keys
    // Clamp at 0: a split only estimates how many bytes each half gets, so more bytes may be deleted later than were
    // counted.
    this.#sizeBytes = Math.max(0, this.#sizeBytes + bytes)
    if (database !== 0 || (this.#databases.size > 0 && this.#databases.has(bucket)))
      this.#countInDatabase(this.#entry(bucket, database), generation, keys, bytes)
  }

  #countInDatabase(entry: Mutable<DatabaseCounts>, generation: number, keys: number, bytes: number): void {
    if (generation === entry.generation) {
      entry.keyCount += keys
      entry.sizeBytes += bytes
    } else {
      entry.clearedCount += keys
      entry.clearedBytes = entry.clearedCount === 0 ? 0 : Math.max(0, entry.clearedBytes + bytes)
      this.#clearedCount += keys
    }
    if (Math.min(entry.keyCount, entry.sizeBytes, entry.clearedCount) < 0)
      throw new DecodeError(`database ${entry.database} has more keys than were counted: the replica state is damaged`)
    if (entry.keyCount > 0 || entry.generation > 0) return
    this.#databases.delete(idOf(entry.bucket, entry.database))
    this.#sorted = undefined
  }

  #entry(bucket: Bucket, database: number): Mutable<DatabaseCounts> {
    let entry = this.#databases.get(idOf(bucket, database))
    if (entry === undefined) {
      entry = { bucket, database, generation: 0, keyCount: 0, sizeBytes: 0, clearedCount: 0, clearedBytes: 0 }
      this.#databases.set(idOf(bucket, database), entry)
      this.#sorted = undefined
    }
    return entry
  }

  /**
   * Adds these byte differences to the counters of a bucket's internal records: its expiry index, and its idempotency
   * records.
   * @throws {DecodeError} if the counts contradict the data
   */
  countOthers(bucket: Bucket, expiryBytes: number, idempotencyBytes: number): void {
    let entry = this.#buckets.get(bucket)
    if (entry === undefined) {
      entry = { bucket, expiryBytes: 0, idempotencyBytes: 0 }
      this.#buckets.set(bucket, entry)
      this.#sorted = undefined
    }
    entry.expiryBytes += expiryBytes
    entry.idempotencyBytes += idempotencyBytes
    this.#expiryBytes += expiryBytes
    this.#idempotencyBytes += idempotencyBytes
    if (entry.expiryBytes < 0 || entry.idempotencyBytes < 0)
      throw new DecodeError(`bucket ${bucket} has more records than were counted: the replica state is damaged`)
    if (entry.expiryBytes > 0 || entry.idempotencyBytes > 0) return
    this.#buckets.delete(bucket)
    this.#sorted = undefined
  }

  /**
   * Derives the counts of plain keys (those of database 0 in generation 0, that is, before any clear): the number in
   * each bucket, and their average size. They have no counters of their own, so that plain writes need to update none.
   * Their total bytes are exact until the partition's first split.
   */
  #plain(): { readonly keyCounts: readonly number[]; readonly bytesPerKey: number } {
    const keyCounts = [...this.#keyCounts]
    let keyCount = this.#keyCount
    let sizeBytes = this.#sizeBytes
    for (const each of this.#databases.values()) {
      keyCounts[each.bucket - this.first] = keyCounts[each.bucket - this.first]! - each.keyCount - each.clearedCount
      keyCount -= each.keyCount + each.clearedCount
      sizeBytes -= each.sizeBytes + each.clearedBytes
    }
    for (const { treeBytes } of this.#trees.values()) sizeBytes -= treeBytes
    return { keyCounts, bytesPerKey: keyCount <= 0 ? 0 : Math.max(0, sizeBytes) / keyCount }
  }

  /**
   * The number and bytes of a database's keys in the given buckets, as far as this partition holds them. Expired keys,
   * and the trees of deleted collections, count until they are removed.
   */
  amountOf(database: number, { first, last }: BucketRange): Amount {
    if (database !== 0) {
      const entry = this.#databases.get(BUCKET_COUNT + database)
      return entry === undefined || entry.bucket < first || entry.bucket > last
        ? { keyCount: 0, sizeBytes: 0 }
        : { keyCount: entry.keyCount, sizeBytes: entry.sizeBytes + this.treesOf(entry.bucket, database).treeBytes }
    }
    const { keyCounts, bytesPerKey } = this.#plain()
    let [countBefore, keyCount] = [0, 0]
    for (let at = 0; at < keyCounts.length && this.first + at <= last; at++)
      if (this.first + at < first) countBefore += keyCounts[at]!
      else keyCount += keyCounts[at]!
    // Round at the two ends of the range, so that the estimates of adjacent ranges add up to the partition's bytes.
    let sizeBytes = Math.round(bytesPerKey * (countBefore + keyCount)) - Math.round(bytesPerKey * countBefore)
    const isCounted = (each: DatabaseCounts | TreeCounts): boolean =>
      each.database === 0 && each.bucket >= first && each.bucket <= last
    for (const each of this.#databases.values()) {
      if (!isCounted(each)) continue
      keyCount += each.keyCount
      sizeBytes += each.sizeBytes
    }
    for (const each of this.#trees.values()) if (isCounted(each)) sizeBytes += each.treeBytes
    return { keyCount, sizeBytes }
  }

  /**
   * A database's keys and bytes in `buckets`, minus those known to have expired. Expired keys are not counted per
   * bucket, so they are subtracted only if `buckets` includes all of the database's buckets in this partition.
   */
  liveAmountOf(database: number, buckets: BucketRange): Amount {
    const all = this.amountOf(database, buckets)
    if (database === 0 && (buckets.first > this.first || buckets.last < this.last)) return all
    const expired = this.expired.amountOf(database)
    const keyCount = Math.max(0, all.keyCount - expired.keyCount)
    return { keyCount, sizeBytes: keyCount === 0 ? 0 : Math.max(0, all.sizeBytes - expired.sizeBytes) }
  }

  /**
   * Returns key counts and average TTLs, at the Unix time `timeMs`, for the databases with keys in `buckets`. Keys with
   * a TTL are counted only per partition. So that they are not counted twice, those of database 0 are reported only if
   * `buckets` includes the partition's first bucket.
   */
  summarizeDatabases(buckets: BucketRange, timeMs: number): DatabaseSummary[] {
    return [...new Set([0, ...this.entries.databases.map(({ database }) => database)])].flatMap((database) => {
      const { keyCount } = this.liveAmountOf(database, buckets)
      if (keyCount === 0) return []
      const { keyCount: indexedCount, averageTtlMs } = this.expiring.totalOf(database, timeMs)
      const isCounted = database !== 0 || buckets.first <= this.first
      const expiringCount = isCounted ? Math.max(0, indexedCount - this.expired.amountOf(database).keyCount) : 0
      const endMs = toClusterMs(timeMs + averageTtlMs, this.slewEndMs)
      return { database, keyCount, expiringCount, averageTtlMs: endMs - toClusterMs(timeMs, this.slewEndMs) }
    })
  }

  /**
   * Clears one database, or all, in these buckets by incrementing the database's generation number, which hides all
   * keys stored under the old one. The partition must hold all of the buckets.
   * @returns the number of cleared keys of each non-empty database
   */
  clear(which: number | 'all', { first, last }: BucketRange): ReadonlyMap<number, number> {
    if (which === 0 || which === 'all') {
      const { keyCounts, bytesPerKey } = this.#plain()
      for (let bucket: number = first; bucket <= last; bucket++) {
        const keyCount = keyCounts[bucket - this.first]!
        if (keyCount > 0)
          Object.assign(this.#entry(toBucket(bucket), 0), { keyCount, sizeBytes: Math.round(keyCount * bytesPerKey) })
      }
    }
    const cleared = new Map<number, number>()
    for (const entry of this.entries.databases as ReadonlyArray<Mutable<DatabaseCounts>>) {
      const { bucket, database, keyCount } = entry
      if (keyCount === 0 || bucket < first || bucket > last || (which !== 'all' && database !== which)) continue
      cleared.set(database, (cleared.get(database) ?? 0) + keyCount)
      this.#clearedCount += keyCount
      entry.clearedCount += keyCount
      entry.clearedBytes += entry.sizeBytes
      entry.keyCount = entry.sizeBytes = 0
      entry.generation++
      this.#generations = undefined
    }
    for (const database of cleared.keys()) {
      this.expired.onCleared(database)
      this.expiring.onCleared(database)
    }
    if (cleared.has(0) && (first > this.first || last < this.last)) this.#resetExpiryCounters()
    return cleared
  }

  /**
   * Removes bucket `at` and all higher ones, for a partition split.
   * @returns the counters of the removed buckets, with the same replicated clock reading as this partition
   */
  split(at: Bucket): CountedSlice {
    const plain = this.#plain()
    const range = { first: at, last: this.last }
    const databases = this.entries.databases.filter(({ bucket }) => bucket >= at)
    const buckets = this.entries.buckets.filter(({ bucket }) => bucket >= at).map((each) => ({ ...each }))
    const plainCount = plain.keyCounts.slice(at - this.first).reduce((sum, each) => sum + each, 0)
    // An estimate: the bytes of plain keys are not counted per bucket.
    let sizeBytes = Math.round(plainCount * plain.bytesPerKey)
    for (const each of databases) {
      sizeBytes += each.sizeBytes + each.clearedBytes
      this.#clearedCount -= each.clearedCount
      this.#databases.delete(idOf(each.bucket, each.database))
    }
    const trees = this.trees.filter(({ bucket }) => bucket >= at)
    for (const each of trees) {
      sizeBytes += each.treeBytes
      this.#trees.delete(idOf(each.bucket, each.database))
    }
    for (const { bucket, expiryBytes, idempotencyBytes } of buckets)
      this.countOthers(bucket, -expiryBytes, -idempotencyBytes)
    this.#sorted = this.#generations = undefined
    const keyCounts = this.#keyCounts.splice(at - this.first)
    this.#keyCount -= keyCounts.reduce((sum, each) => sum + each, 0)
    this.#sizeBytes = Math.max(0, this.#sizeBytes - sizeBytes)
    this.#resetExpiryCounters()
    const { timeMs, slewEndMs, forgottenMs } = this
    const catalog = { timeMs, slewEndMs, forgottenMs, databases, buckets, trees }
    const right = new PartitionCounters({ range, keyCounts, sizeBytes, catalog })
    right.hasCoordinatedWrites = this.hasCoordinatedWrites
    return right.slice
  }

  /**
   * For a merge: adds the counters of `right`, the partition whose buckets follow this one's. The later of the two
   * logs' timestamps is kept, so that no expired key reappears.
   */
  absorb(right: PartitionCounters): void {
    assert(right.first === this.last + 1, 'a partition absorbs its right neighbour')
    this.#keyCounts.push(...right.#keyCounts)
    this.#keyCount += right.#keyCount
    this.#sizeBytes += right.#sizeBytes
    if (right.timeMs > this.timeMs) this.slewEndMs = right.slewEndMs
    this.timeMs = Math.max(this.timeMs, right.timeMs)
    this.forgottenMs = Math.max(this.forgottenMs, right.forgottenMs)
    this.hasCoordinatedWrites ||= right.hasCoordinatedWrites
    this.#enter({ ...right.entries, trees: right.trees })
  }

  /** Appends zero key counts for all missing buckets below `end`. */
  padUntil(end: number): void {
    while (this.first + this.#keyCounts.length < end) this.#keyCounts.push(0)
  }
}
