import { compareKeys, viewOf } from '../../../../base/index.ts'
import type { BucketRange, Revision } from '../../../../base/index.ts'
import { hasExpired, PageOverlay, valueBytesOf } from '../../../../core/kv/index.ts'
import type { StoredValue } from '../../../../core/kv/index.ts'
import { LARGE_VALUE_BYTES } from '../../../../core/disk-format/index.ts'
import {
  collectionTypeOf,
  foundBytes,
  foundCollection,
  foundKeyWithSize,
  foundKey,
  VALUE_TYPES
} from '../../../../../protocols/kv/index.ts'
import type { CollectionType, FoundKey, KeySpan } from '../../../../../protocols/kv/index.ts'
import { SCANNED_KEY_OVERHEAD_BYTES } from '../../../../ports/index.ts'
import { compareEdges, endOf, isInSpan, spanAfter, spanBefore, startOf } from './key-spans.ts'
import type { PageLimits } from './page-merge.ts'

/**
 * The size of the header that precedes each key in the cache's buffer: key size(2) ‖ value size(4) ‖ `FORM` tag(1) ‖
 * revision(8) ‖ expiry(8), which is NaN if the key never expires.
 */
const HEAD_BYTES = 23
/**
 * The tag that says what is stored with a key in the packed buffer: only the `key`, its `value`, or the value's size
 * (`head`). For a collection, the tag is `collection` plus the tag of its type.
 */
const FORM = { key: 0, value: 1, head: 2, collection: 3 } as const
/** Estimated memory overheads in bytes: per cached range, per key in it, and per key that a later write adds. */
export const CACHED_RANGE_BYTES = 800
const PLACE_BYTES = 8
const WRITTEN_BYTES = SCANNED_KEY_OVERHEAD_BYTES + 200
/**
 * The maximum number of writes to a cached key range that are buffered while the range is loaded from the disk. Each
 * further write cuts the range off before the written key. Deletions hold no values, and come in thousands when keys expire.
 */
const EARLY_COUNT_MAX = { puts: 256, deletions: 65_536 } as const
/**
 * After this many writes to a cached range without a read, each further write cuts the range off at the written key.
 * That bounds the cost of keeping it up to date.
 */
const UNREAD_COUNT_MAX = 1024

/** A buffer of keys with their headers. A `DataView` reads numbers several times faster than a `Buffer` does. */
type Packed = Readonly<{ memory: ArrayBuffer; bytes: Uint8Array; view: DataView }>

function allocate(sizeBytes: number): Packed {
  const bytes = Buffer.allocUnsafeSlow(sizeBytes)
  return { memory: bytes.buffer, bytes, view: new DataView(bytes.buffer) }
}

const NOTHING_PACKED = allocate(0)

/** Which records a cached range holds, and in which form. */
export interface CacheScope {
  /** One bucket, or several that are read through the key index. */
  readonly buckets: BucketRange
  readonly database: number
  /** The database's generation in each of the buckets. */
  readonly generations: readonly number[]
  readonly reverse: boolean
  /**
   * Which values are cached with the keys. With `small`, a value of `LARGE_VALUE_BYTES` or more is represented by its
   * size.
   */
  readonly values: 'none' | 'small' | 'all'
}

/** The keys that a cached key range can supply for one read of a scan. */
export interface CachedKeys {
  readonly keys: readonly FoundKey[]
  /**
   * Why `keys` has no further keys. `limit`: the read's limit is reached. `span`: the requested key range has no more
   * keys. `cached-range`: the cached part of the range ends here, and the disk may have more.
   */
  readonly end: 'limit' | 'span' | 'cached-range'
}

/**
 * Converts a stored value to an entry of a scan result.
 * @param valueBytes the value's size, if `stored` has only its metadata
 */
export function toFoundKey(
  key: Uint8Array,
  stored: StoredValue,
  values: CacheScope['values'],
  valueBytes?: number
): FoundKey {
  const { revision, expiresAtMs } = stored
  const type = collectionTypeOf(stored.typeTag)
  if (type !== undefined) return foundCollection(key, revision, type, expiresAtMs)
  if (values === 'small' && (valueBytes !== undefined || valueBytesOf(stored) >= LARGE_VALUE_BYTES))
    return foundKeyWithSize(key, revision, valueBytes ?? valueBytesOf(stored), expiresAtMs)
  return foundKey(key, revision, values === 'none' ? undefined : stored.value, expiresAtMs)
}

const heldBytes = ({ key, value }: FoundKey): number => key.length + (value?.length ?? 0)

/**
 * Caches all keys of some buckets within a span, as they are in the applied state. An empty range records that the span
 * has no keys. Keys that have expired by the logged time may be left out. Keys from the disk are packed into one
 * buffer, because their objects would take three times the memory.
 */
export class CachedRange {
  readonly subject: CacheScope
  /** The range of keys that is cached. It can only shrink, and only at its end. */
  span: KeySpan
  /** How many keys were requested by the disk read that filled this range. */
  readCount = 0
  /** The average memory, in bytes, of the keys that were read from the disk into this range. */
  meanKeyBytes = HEAD_BYTES
  /** How many consecutive ranges, starting with this one, stay cached after a scan has moved past them. */
  keptCount = 0
  /**
   * Cache eviction flags. `isUsed`: read since the last eviction pass. `isIdle`: not read since the last periodic
   * sweep.
   */
  isUsed = false
  isIdle = false
  sizeBytes = CACHED_RANGE_BYTES
  /** The keys in scan order. A number is the offset of a key in `#packed`. */
  #keys: Array<FoundKey | number> = []
  #packed = NOTHING_PACKED
  /** The writes that were applied while the disk was being read. Undefined once the cached range is filled. */
  #early: Array<readonly [Uint8Array, StoredValue | undefined]> | undefined = []
  /**
   * By how many bytes writes may still grow this cached key range. Beyond that, its last keys are dropped from the
   * cache.
   */
  #roomBytes: number
  #unreadCount = 0

  constructor(subject: CacheScope, span: KeySpan, roomBytes: number) {
    this.subject = subject
    this.span = span
    this.#roomBytes = roomBytes
  }

  get isFilled(): boolean {
    return this.#early === undefined
  }

  /**
   * Fills this cache entry with the keys read from disk.
   * @param keys all keys that existed in the key range `span` when this entry was created, up to the key `after` if
   * that is given
   */
  fill(keys: readonly FoundKey[], after: Uint8Array | undefined): void {
    const { reverse } = this.subject
    if (after !== undefined) {
      const edge = new Uint8Array(startOf(spanAfter(this.span, after, reverse), reverse) as Uint8Array)
      if (compareEdges(edge, endOf(this.span, reverse), reverse) < 0)
        this.span = reverse ? { from: edge, to: this.span.to } : { from: this.span.from, to: edge }
    }
    const within = keys.slice(0, keys.findLastIndex(({ key }) => isInSpan(this.span, key)) + 1)
    const sizeBytes = within.reduce((sum, found) => sum + HEAD_BYTES + heldBytes(found), 0)
    if (sizeBytes > 0) this.#packed = allocate(sizeBytes)
    let at = 0
    this.#keys = within.map((found) => {
      const place = at
      at = pack(found, this.#packed, at)
      return place
    })
    this.sizeBytes += sizeBytes + PLACE_BYTES * within.length
    if (sizeBytes > 0) this.meanKeyBytes = sizeBytes / within.length + PLACE_BYTES
    const early = this.#early ?? []
    this.#early = undefined
    for (const [key, stored] of early) this.write(key, stored)
  }

  /**
   * Returns the first cached keys of `span`, up to the limits. `span` has to begin within the cached range.
   * @param loggedMs the partition's time according to its Raft log. It never decreases, so keys that have expired by
   * then are dropped permanently
   */
  read(span: KeySpan, { countMax, bytesMax }: Pick<PageLimits, 'countMax' | 'bytesMax'>, loggedMs: number): CachedKeys {
    const { reverse } = this.subject
    const isComplete = compareEdges(endOf(span, reverse), endOf(this.span, reverse), reverse) <= 0
    const endAt = isComplete ? this.#countBefore(endOf(span, reverse)) : this.#keys.length
    const keys: FoundKey[] = []
    let sizeBytes = 0
    this.#unreadCount = 0
    for (let at = this.#countBefore(startOf(span, reverse)); at < endAt; at++) {
      if (keys.length === countMax || sizeBytes > bytesMax) return { keys, end: 'limit' }
      const found = this.#at(at)
      if (hasExpired(found, loggedMs)) {
        this.#dropExpired(loggedMs)
        return this.read(span, { countMax, bytesMax }, loggedMs)
      }
      keys.push(found)
      sizeBytes += foundBytes(found)
    }
    if (isComplete) return { keys, end: 'span' }
    return { keys, end: keys.length === countMax || sizeBytes > bytesMax ? 'limit' : 'cached-range' }
  }

  countIn({ from, to }: KeySpan): number {
    return Math.abs(this.#countBefore(to) - this.#countBefore(from))
  }

  /**
   * Returns the cached keys from the start of `span` on (`keys`), and the last cached key before that start (`passed`).
   * Does not change the range.
   */
  divide(span: KeySpan): { readonly passed: Uint8Array | undefined; readonly keys: FoundKey[] } {
    const count = this.#countBefore(startOf(span, this.subject.reverse))
    return {
      passed: count === 0 ? undefined : this.#at(count - 1).key,
      keys: this.#keys.slice(count).map((_, at) => this.#at(count + at))
    }
  }

  /** Updates the range after a write of a client's key was applied. `stored` is undefined for a deletion. */
  write(key: Uint8Array, stored: StoredValue | undefined): void {
    if (!isInSpan(this.span, key)) return
    if (this.subject.values === 'all' && stored instanceof PageOverlay) {
      this.#endBefore(key) // the value is not in memory
      while (this.#keys.length > 0 && !isInSpan(this.span, this.#at(this.#keys.length - 1).key))
        this.#remove(this.#keys.length - 1)
      return
    }
    if (this.#early !== undefined) {
      if (this.#early.length < EARLY_COUNT_MAX[stored === undefined ? 'deletions' : 'puts'])
        this.#early.push([key, stored])
      else this.#endBefore(key)
      return
    }
    const { reverse, values } = this.subject
    let at = this.#countBefore(key)
    if (reverse && at > 0 && this.#compareAt(at - 1, key) === 0) at--
    const kept = at < this.#keys.length && this.#compareAt(at, key) === 0 ? this.#keys[at] : undefined
    const found = stored && toFoundKey(key, stored, values)
    // Without values, only the header changes, and no page refers to that.
    if (found && values === 'none' && typeof kept === 'number' && ++this.#unreadCount <= UNREAD_COUNT_MAX) {
      pack(found, this.#packed, kept)
      return
    }
    if (kept !== undefined) this.#remove(at)
    if (found === undefined) return
    const own = allocate(HEAD_BYTES + heldBytes(found))
    pack(found, own, 0)
    this.#keys.splice(at, 0, unpack(own, 0))
    this.sizeBytes += WRITTEN_BYTES + heldBytes(found)
    this.#roomBytes -= WRITTEN_BYTES + heldBytes(found)
    const countMax = ++this.#unreadCount > UNREAD_COUNT_MAX ? at : Infinity
    while (this.#roomBytes < 0 || this.#keys.length > countMax) this.#endBefore(this.#remove(this.#keys.length - 1).key)
  }

  #endBefore(key: Uint8Array): void {
    const { from, to } = spanBefore(this.span, key, this.subject.reverse)
    this.span = { from: new Uint8Array(from), to: to && new Uint8Array(to) }
  }

  #remove(at: number): FoundKey {
    const found = this.#at(at)
    this.#release(this.#keys.splice(at, 1)[0] === found, found)
    return found
  }

  #dropExpired(loggedMs: number): void {
    this.#keys = this.#keys.filter((kept, at) => {
      const found = this.#at(at)
      if (hasExpired(found, loggedMs)) this.#release(kept === found, found)
      return !hasExpired(found, loggedMs)
    })
  }

  /**
   * Updates the size accounting after a key was removed from this cached range. If the key is stored in the range's
   * shared buffer (`#packed`), its bytes are only freed when the whole range is dropped.
   */
  #release(isObject: boolean, found: FoundKey): void {
    this.#roomBytes += WRITTEN_BYTES + heldBytes(found)
    if (isObject) this.sizeBytes -= WRITTEN_BYTES + heldBytes(found)
  }

  #at(at: number): FoundKey {
    const kept = this.#keys[at]!
    return typeof kept === 'number' ? unpack(this.#packed, kept) : kept
  }

  /** The number of cached keys that come before `edge` in scan order. */
  #countBefore(edge: Uint8Array | undefined): number {
    const { reverse } = this.subject
    let [low, high] = [0, this.#keys.length]
    if (edge === undefined) return reverse ? 0 : high
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#compareAt(middle, edge) < 0 !== reverse) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Compares the cached key at index `at` with `key`, without allocating a buffer view. */
  #compareAt(at: number, key: Uint8Array): number {
    const kept = this.#keys[at]!
    if (typeof kept !== 'number') return compareKeys(kept.key, key)
    const { bytes, view } = this.#packed
    const keyBytes = view.getUint16(kept)
    for (let index = 0, count = Math.min(keyBytes, key.length); index < count; index++) {
      const difference = bytes[kept + HEAD_BYTES + index]! - key[index]!
      if (difference !== 0) return difference
    }
    return keyBytes - key.length
  }
}

/** Encodes a key with its metadata and value into `packed` at offset `at`. Returns the end offset. */
function pack(found: FoundKey, { bytes, view }: Packed, at: number): number {
  const { key, revision, value, valueBytes, type, expiresAtMs } = found
  view.setUint16(at, key.length)
  view.setUint32(at + 2, value?.length ?? valueBytes ?? 0)
  bytes[at + 6] = value !== undefined ? FORM.value : valueBytes !== undefined ? FORM.head : FORM.key
  if (type !== undefined) bytes[at + 6] = FORM.collection + VALUE_TYPES.indexOf(type)
  view.setFloat64(at + 7, revision)
  view.setFloat64(at + 15, expiresAtMs ?? NaN)
  bytes.set(key, at + HEAD_BYTES)
  if (value !== undefined) bytes.set(value, at + HEAD_BYTES + key.length)
  return at + HEAD_BYTES + key.length + (value?.length ?? 0)
}

function unpack({ memory, bytes, view }: Packed, at: number): FoundKey {
  const key = viewOf(memory, at + HEAD_BYTES, view.getUint16(at))
  const valueBytes = view.getUint32(at + 2)
  const form = bytes[at + 6]!
  const revision = view.getFloat64(at + 7) as Revision
  const expiry = view.getFloat64(at + 15)
  const expiresAtMs = Number.isNaN(expiry) ? undefined : expiry
  if (form > FORM.collection)
    return foundCollection(key, revision, VALUE_TYPES[form - FORM.collection] as CollectionType, expiresAtMs)
  if (form === FORM.head) return foundKeyWithSize(key, revision, valueBytes, expiresAtMs)
  const value = form === FORM.value ? viewOf(memory, at + HEAD_BYTES + key.length, valueBytes) : undefined
  return foundKey(key, revision, value, expiresAtMs)
}
