import { keyText, toRevision } from '../../base/index.js'
import type { Bucket } from '../../base/index.js'
import { parseRecordKey } from '../../core/kv/index.js'
import type { AppliedBlock, KvWrite, OverlayObserver } from '../../core/kv/index.js'
import { foundBytes, foundKey } from '../../../protocols/kv/index.js'
import type { FoundKey } from '../../../protocols/kv/index.js'
import { SCANNED_KEY_OVERHEAD_BYTES } from '../../ports/index.js'
import type { BucketRead } from '../persistence/range-reader.js'
import { compareKeys } from './key-spans.js'
import type { PagePart } from './page-merge.js'

/** Every write to a bucket is compared with the bucket's listings, so there must be few. */
const LISTING_COUNT_MAX = 32
/** The number of reads that are remembered, to recognise one that is repeated. */
const SEEN_COUNT_MAX = 256
/**
 * A listing is dropped once the writes that it has taken are this much larger than the listing was. Replaced keys are
 * not freed before that.
 */
const CHANGED_BYTES_MIN = 256 * 1024

/** The result of one read of a bucket, with the keys that have ended. */
export class Listing {
  readonly read: BucketRead
  readonly #withValues: boolean
  #keys: FoundKey[] = []
  #after: Uint8Array | undefined
  /** The writes that were applied while the disk was being read. Undefined once the listing is filled. */
  #early: Array<{ readonly key: Uint8Array; readonly found: FoundKey | undefined }> | undefined = []
  filledBytes = 0
  changedBytes = 0

  constructor(read: BucketRead, withValues: boolean) {
    this.read = { ...read, from: Uint8Array.from(read.from), to: Uint8Array.from(read.to) }
    this.#withValues = withValues
  }

  /** Undefined until the listing is filled. The next write changes the array of keys. */
  get part(): PagePart | undefined {
    return this.#early === undefined ? { keys: this.#keys, after: this.#after } : undefined
  }

  fill({ keys, after }: PagePart): void {
    const early = this.#early ?? []
    this.#keys = copyOf(keys)
    this.#after = after === undefined ? undefined : Buffer.from(after)
    this.#early = undefined
    this.filledBytes = memoryOf(keys)
    for (const { key, found } of early) this.#change(key, found)
  }

  /** Takes a write to the listing's bucket. */
  write({ key: record, value: stored }: KvWrite): void {
    if (compareKeys(record, this.read.from) < 0 || compareKeys(record, this.read.to) >= 0) return
    const given = foundKey(
      clientKeyOf(record),
      stored?.revision ?? toRevision(0),
      this.#withValues ? stored?.value : undefined,
      stored?.expiresAtMs
    )
    if (this.#after !== undefined && this.#compare(given.key, this.#after) > 0) return
    const [copy] = copyOf([given]) as [FoundKey]
    this.changedBytes += 2 * SCANNED_KEY_OVERHEAD_BYTES + foundBytes(copy) // it has a buffer of its own
    const found = stored === undefined ? undefined : copy
    if (this.#early === undefined) this.#change(copy.key, found)
    else this.#early.push({ key: copy.key, found })
  }

  #change(key: Uint8Array, found: FoundKey | undefined): void {
    if (this.#after !== undefined && this.#compare(key, this.#after) > 0) return
    const keys = this.#keys
    let [low, high] = [0, keys.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#compare((keys[middle] as FoundKey).key, key) < 0) low = middle + 1
      else high = middle
    }
    const before = keys[low]
    keys.splice(
      low,
      before !== undefined && compareKeys(before.key, key) === 0 ? 1 : 0,
      ...(found === undefined ? [] : [found])
    )
  }

  #compare(one: Uint8Array, other: Uint8Array): number {
    return this.read.reverse ? compareKeys(other, one) : compareKeys(one, other)
  }
}

/**
 * Keeps the pages of one bucket that are read again and again, such as a list of services, and applies every write to
 * them. So they always show the applied state. A read is only kept when it is made for the second time, so a long scan
 * does not displace them.
 */
export class ListingCache implements OverlayObserver {
  readonly #bytesMax: number
  /** By the id of their reads. The one that was used longest ago comes first. */
  readonly #listings = new Map<string, Listing>()
  #byBucket = new Map<Bucket, Listing[]>()
  readonly #seen = new Set<string>()

  /** @param bytesMax 0 disables the cache */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /**
   * The applied state of a read's range, from its beginning on, if it is here. Writes may have made it longer or
   * shorter than the read's limits.
   */
  get(read: BucketRead, withValues: boolean): PagePart | undefined {
    if (!this.#byBucket.has(read.bucket)) return undefined
    const id = idOf(read, withValues)
    const listing = this.#listings.get(id)
    if (listing === undefined) return undefined
    this.#listings.delete(id)
    this.#listings.set(id, listing)
    return listing.part
  }

  /**
   * To be called at the moment that a read of the disk sees. If it returns a listing, the caller has to pass that to
   * `end`.
   */
  begin(read: BucketRead, withValues: boolean): Listing | undefined {
    if (this.#bytesMax === 0) return undefined
    const id = idOf(read, withValues)
    if (this.#listings.has(id)) return undefined
    if (!this.#seen.delete(id)) {
      if (this.#seen.size === SEEN_COUNT_MAX) this.#seen.clear()
      this.#seen.add(id)
      return undefined
    }
    const listing = new Listing(read, withValues)
    this.#listings.set(id, listing)
    this.#trim(undefined)
    return listing
  }

  /** @param part undefined if the read has failed */
  end(listing: Listing, part: PagePart | undefined): void {
    const fits = part !== undefined && memoryOf(part.keys) <= this.#bytesMax
    if (fits) listing.fill(part)
    this.#trim(fits ? undefined : listing)
  }

  written(write: KvWrite): void {
    if (this.#byBucket.size === 0) return
    for (const listing of this.#byBucket.get(write.bucket) ?? []) {
      const before = listing.changedBytes
      listing.write(write)
      if (listing.changedBytes > listing.filledBytes + CHANGED_BYTES_MIN) this.#trim(listing)
      else if (listing.changedBytes >> 16 !== before >> 16) this.#trim(undefined) // the limit of the whole cache is checked once in 64 KiB
    }
  }

  blockWritten(block: AppliedBlock): void {
    if (this.#byBucket.has(block.bucket))
      block.forEachWrite((write) => {
        this.written(write)
      })
  }

  forget(): void {
    this.#listings.clear()
    this.#byBucket.clear()
  }

  /** Drops one listing, and then the oldest until the limits are kept. */
  #trim(dropped: Listing | undefined): void {
    let [count, sizeBytes] = [0, 0]
    this.#byBucket = new Map()
    for (const [id, listing] of [...this.#listings].reverse()) {
      if (listing !== dropped) sizeBytes += listing.filledBytes + listing.changedBytes
      if (listing === dropped || ++count > LISTING_COUNT_MAX || sizeBytes > this.#bytesMax) this.#listings.delete(id)
      else this.#byBucket.set(listing.read.bucket, [...(this.#byBucket.get(listing.read.bucket) ?? []), listing])
    }
  }
}

const idOf = ({ bucket, from, to, reverse, countMax }: BucketRead, withValues: boolean): string =>
  [bucket, reverse, countMax, withValues, from.length, keyText(from), keyText(to)].join()

const memoryOf = (keys: readonly FoundKey[]): number =>
  keys.reduce((sum, found) => sum + SCANNED_KEY_OVERHEAD_BYTES + foundBytes(found), 0)

/** Copies keys and values into one buffer, so that they keep no other buffer alive. */
function copyOf(keys: readonly FoundKey[]): FoundKey[] {
  const buffer = Buffer.allocUnsafeSlow(keys.reduce((sum, found) => sum + foundBytes(found), 0))
  let used = 0
  const copy = (bytes: Uint8Array): Buffer => {
    buffer.set(bytes, used)
    return buffer.subarray(used, (used += bytes.length))
  }
  return keys.map(({ key, revision, value, expiresAtMs }) =>
    foundKey(copy(key), revision, value && copy(value), expiresAtMs)
  )
}

/** The client's key in the key of a value's record. */
export function clientKeyOf(record: Uint8Array): Uint8Array {
  const parsed = parseRecordKey(record)
  return parsed.kind === 'value' ? parsed.key : record
}
