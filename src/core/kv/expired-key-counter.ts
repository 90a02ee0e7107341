import { ExpiryIndexCounter } from './expiry-index-counter.ts'
import type { Change, ClientKey } from './expiry-index-counter.ts'
import type { Amount } from './types.ts'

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

/**
 * Counts a partition's keys by the second in which they expire, so that key counts can exclude expired keys that are
 * not removed yet. To bound memory, counts for the far future may be dropped, and are later reread from the expiry
 * index.
 */
export class ExpiredKeyCounter extends ExpiryIndexCounter {
  readonly #databases = new Map<number, Database>()
  #secondCount = 0
  /**
   * The number of per-second counters of expiring keys that remained after `shorten` last dropped some to save memory.
   * `shorten` does not drop any again until their number has more than doubled.
   */
  #keptCount = 0
  /**
   * The expiry time, as Unix time in ms, up to which this counter last requested a read of the on-disk expiry index
   * (see `unread`).
   */
  #wantedMs = 0

  override reset(): void {
    super.reset()
    this.#databases.clear()
    this.#secondCount = this.#keptCount = 0
  }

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
    const upToSecond = Math.floor(this.partition.timeMs / 1000)
    if (upToSecond > found.upToSecond)
      for (const [second, { keyCount, sizeBytes }] of seconds)
        if (second > found.upToSecond && second <= upToSecond) add(past, keyCount, sizeBytes)
    found.upToSecond = upToSecond
    return past
  }

  get keyCount(): number {
    let keyCount = 0
    for (const database of this.#databases.keys()) keyCount += this.amountOf(database).keyCount
    return keyCount
  }

  protected add(parsed: ClientKey, { expiresAtMs, keyCount, valueBytes }: Change): void {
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
  protected override shorten(): void {
    const { first, last, timeMs } = this.partition
    if (this.#secondCount <= Math.max(SECONDS_PER_BUCKET * (last - first + 1), 2 * this.#keptCount)) return
    const all = Float64Array.from([...this.#databases.values()].flatMap(({ seconds }) => [...seconds.keys()])).sort()
    const soonSecond = Math.ceil((Math.max(timeMs + AHEAD_MS, this.#wantedMs) + AHEAD_MS) / 1000)
    const lastSecond = Math.max(all[all.length >> 1]!, soonSecond)
    for (const [number, database] of this.#databases)
      for (const second of database.seconds.keys()) if (second > lastSecond) this.#drop(number, database, second)
    this.#keptCount = this.#secondCount
    this.rewind(1000 * lastSecond + 1)
  }

  protected horizonMs(timeMs: number): number {
    return (this.#wantedMs = timeMs + AHEAD_MS)
  }
}

function add(sum: Sum, keyCount: number, sizeBytes: number): void {
  sum.keyCount += keyCount
  sum.sizeBytes += sizeBytes
}
