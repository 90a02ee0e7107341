import { DecodeError } from '../../base/index.js'
import type { Bucket, BucketRange, Catalog } from '../../base/index.js'
import { expiryRecordKey, indexedValueBytes, parseRecordKey } from './record-keys.js'
import type { Amount, StoredValue } from './types.js'

/**
 * Keys with a TTL are counted by the second in which they expire, with one counter for each such second. A partition
 * keeps at most this many counters per bucket that it owns, across all databases.
 */
const SECONDS_PER_BUCKET = 64
/**
 * How far into the future the expiry index is read, in ms. The counters of keys that expire within twice this time are
 * never dropped.
 */
const AHEAD_MS = 60_000

const NOTHING: Amount = { keyCount: 0, sizeBytes: 0 }
const NO_RECORD = new Uint8Array(0)

/** What `ExpiredKeyCounter` needs to know about its partition. Implemented by `PartitionCounters`. */
interface Partition extends BucketRange {
  /** The partition's replicated clock, which log entries advance, as Unix time in ms. */
  readonly timeMs: number
  readonly entries: Pick<Catalog, 'buckets'>
  generation(bucket: Bucket, database: number): number
}

/** A position in a bucket's expiry index. */
interface IndexPosition {
  readonly expiresAtMs: number
  readonly record: Uint8Array
}

/** A change of the expiry index: a record has entered it (`keyCount` is 1) or left it (`keyCount` is -1). */
interface Change extends IndexPosition {
  readonly bucket: Bucket
  readonly keyCount: number
  readonly valueBytes: number
}

interface Sum {
  keyCount: number
  sizeBytes: number
}

interface Database {
  /** The number and bytes of the keys that expire in each second, by Unix time in seconds (rounded up). */
  readonly seconds: Map<number, Sum>
  /**
   * The number and bytes of the keys that have already expired: the sum of the entries in `seconds` up to `upToSecond`.
   */
  readonly past: Sum
  upToSecond: number
}

/** A page of one bucket's expiry index. `rest` is undefined if the index was read to its end. */
export interface ExpiryIndexPage {
  readonly bucket: Bucket
  readonly records: ReadonlyArray<{ readonly key: Uint8Array; readonly stored: StoredValue }>
  readonly rest: Uint8Array | undefined
}

/**
 * Counts a partition's keys by the second in which they expire, so that key counts can exclude expired keys that are
 * not removed yet. This state is not replicated, and decides no command's result.
 *
 * Each bucket's expiry index has a cursor: all keys before it are counted, and no others. Writes before the cursor
 * update the counts. The cursor advances when the owner reads the index, and moves back when there are too many
 * counters. So this class may undercount expired keys, but never overcounts.
 */
export class ExpiredKeyCounter {
  readonly #counts: Partition
  readonly #databases = new Map<number, Database>()
  /**
   * For each bucket, the position in the expiry index up to which its expiring keys have been counted. A bucket without
   * an entry is fully counted.
   */
  readonly #cursors = new Map<Bucket, IndexPosition>()
  #secondCount = 0
  /**
   * The number of per-second counters of expiring keys that remained after `#shorten` last dropped some to save memory.
   * `#shorten` does not drop any again until their number has more than doubled.
   */
  #keptCount = 0
  /**
   * The expiry time, as Unix time in ms, up to which this counter last requested a read of the on-disk expiry index
   * (see `unread`).
   */
  #wantedMs = 0
  /**
   * The changes of the expiry index that happened during the current read of that index, and that are not counted yet.
   * Undefined while no read is in progress.
   */
  #changesDuringRead: Change[] | undefined

  constructor(counts: Partition) {
    this.#counts = counts
  }

  /**
   * Discards all counts. To be called when the partition's buckets change, or when their keys change without a call of
   * `count`.
   */
  reset(): void {
    this.#databases.clear()
    this.#cursors.clear()
    this.#secondCount = this.#keptCount = 0
    this.#changesDuringRead = undefined
    for (const { bucket } of this.#counts.entries.buckets)
      this.#cursors.set(bucket, { expiresAtMs: 0, record: NO_RECORD })
  }

  /**
   * Forgets a database's counts. To be called when the database was cleared in all of the partition's buckets that had
   * its keys.
   */
  onCleared(database: number): void {
    this.#secondCount -= this.#databases.get(database)?.seconds.size ?? 0
    this.#databases.delete(database)
  }

  /**
   * The number and bytes of a database's expired keys. Expiry is judged by the time in the partition's Raft log,
   * rounded down to a full second.
   */
  amountOf(database: number): Amount {
    const found = this.#databases.get(database)
    if (found === undefined) return NOTHING
    const { seconds, past } = found
    const upToSecond = Math.floor(this.#counts.timeMs / 1000)
    if (upToSecond > found.upToSecond)
      for (const [second, { keyCount, sizeBytes }] of seconds)
        if (second > found.upToSecond && second <= upToSecond) add(past, keyCount, sizeBytes)
    found.upToSecond = upToSecond
    return past
  }

  /** The number of expired keys in all databases. */
  get keyCount(): number {
    let keyCount = 0
    for (const database of this.#databases.keys()) keyCount += this.amountOf(database).keyCount
    return keyCount
  }

  /**
   * Counts a record that enters the expiry index, or leaves it.
   * @param keyCount 1 or -1
   */
  count(bucket: Bucket, record: Uint8Array, expiresAtMs: number, keyCount: number, valueBytes: number): void {
    this.#count({ bucket, record, expiresAtMs, keyCount, valueBytes })
    this.#shorten()
  }

  #count(change: Change): void {
    const place = this.#cursors.get(change.bucket)
    if (place === undefined || isBefore(change, place)) this.#add(change)
    else this.#changesDuringRead?.push(change)
  }

  #add({ bucket, record, expiresAtMs, keyCount, valueBytes }: Change): void {
    const parsed = parseRecordKey(record)
    if (parsed.kind !== 'value' || parsed.generation !== this.#counts.generation(bucket, parsed.database)) return
    let database = this.#databases.get(parsed.database)
    if (database === undefined)
      this.#databases.set(parsed.database, (database = { seconds: new Map(), past: { ...NOTHING }, upToSecond: 0 }))
    const second = Math.ceil(expiresAtMs / 1000)
    let sum = database.seconds.get(second)
    if (sum === undefined) {
      database.seconds.set(second, (sum = { ...NOTHING }))
      this.#secondCount++
    }
    const sizeBytes = keyCount * (parsed.key.length + valueBytes)
    add(sum, keyCount, sizeBytes)
    if (second <= database.upToSecond) add(database.past, keyCount, sizeBytes)
    if (sum.keyCount <= 0) this.#drop(parsed.database, database, second)
  }

  #drop(number: number, { seconds, past, upToSecond }: Database, second: number): void {
    const { keyCount, sizeBytes } = seconds.get(second)!
    if (second <= upToSecond) add(past, -keyCount, -sizeBytes)
    seconds.delete(second)
    this.#secondCount--
    if (seconds.size === 0) this.#databases.delete(number)
  }

  /**
   * Limits the memory use: if there are too many per-second counters, drops the half with the latest expiry times. They
   * are rebuilt from the expiry index when their time approaches.
   */
  #shorten(): void {
    const { first, last, timeMs } = this.#counts
    if (this.#secondCount <= Math.max(SECONDS_PER_BUCKET * (last - first + 1), 2 * this.#keptCount)) return
    const all = Float64Array.from([...this.#databases.values()].flatMap(({ seconds }) => [...seconds.keys()])).sort()
    const soonSecond = Math.ceil((Math.max(timeMs + AHEAD_MS, this.#wantedMs) + AHEAD_MS) / 1000)
    const lastSecond = Math.max(all[all.length >> 1]!, soonSecond)
    for (const [number, database] of this.#databases)
      for (const second of database.seconds.keys()) if (second > lastSecond) this.#drop(number, database, second)
    this.#keptCount = this.#secondCount
    this.#changesDuringRead = undefined
    const end = { expiresAtMs: 1000 * lastSecond + 1, record: NO_RECORD }
    for (let bucket = first; bucket <= last; bucket++) {
      const place = this.#cursors.get(bucket)
      if (place === undefined || isBefore(end, place)) this.#cursors.set(bucket, end)
    }
  }

  /**
   * Lists where to continue reading the on-disk index of key expiry times. It has one entry for each bucket whose
   * soon-to-expire keys are not all counted yet. The bucket with the earliest uncounted expiry comes first.
   * @param timeMs the current wall-clock time
   */
  unread(timeMs: number): Array<{ readonly bucket: Bucket; readonly from: Uint8Array }> {
    this.#wantedMs = timeMs + AHEAD_MS
    return [...this.#cursors]
      .filter(([, { expiresAtMs }]) => expiresAtMs <= this.#wantedMs)
      .sort(([, left], [, right]) => left.expiresAtMs - right.expiresAtMs)
      .map(([bucket, { expiresAtMs, record }]) => ({ bucket, from: expiryRecordKey(expiresAtMs, record) }))
  }

  /**
   * Starts tracking the changes made during a read of the expiry index. Call it at the moment when that read takes its
   * snapshot.
   * @returns a callback for the pages read, which must be called even if there are none. It throws {DecodeError}
   */
  beginReading(): (parts: readonly ExpiryIndexPage[]) => void {
    const meanwhile: Change[] = (this.#changesDuringRead = [])
    return (parts) => {
      if (this.#changesDuringRead !== meanwhile) return
      this.#changesDuringRead = undefined
      // Parses all pages before any count is updated, so that a damaged key leaves the state unchanged.
      const parsed = parts.map(({ bucket, records, rest }) => ({
        bucket,
        found: records.map(({ key, stored }): Change => {
          const { expiresAtMs, record } = parsePosition(key)
          return { bucket, expiresAtMs, record, keyCount: 1, valueBytes: indexedValueBytes(stored.value) }
        }),
        place: rest === undefined ? undefined : parsePosition(Uint8Array.from(rest))
      }))
      for (const { bucket, found, place } of parsed) {
        for (const change of found) this.#add(change)
        if (place === undefined) this.#cursors.delete(bucket)
        else this.#cursors.set(bucket, place)
      }
      for (const change of meanwhile) this.#count(change)
      this.#shorten()
    }
  }
}

function add(sum: Sum, keyCount: number, sizeBytes: number): void {
  sum.keyCount += keyCount
  sum.sizeBytes += sizeBytes
}

const isBefore = (left: IndexPosition, right: IndexPosition): boolean =>
  (left.expiresAtMs - right.expiresAtMs || Buffer.compare(left.record, right.record)) < 0

function parsePosition(key: Uint8Array): IndexPosition {
  const parsed = parseRecordKey(key)
  if (parsed.kind !== 'expiry') throw new DecodeError('the order by expiry has a record of another kind')
  return parsed
}
