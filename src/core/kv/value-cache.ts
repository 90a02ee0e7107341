import { textHash, viewOf, type Revision } from '../../base/index.ts'
import { storedValue, STRING_TAG } from '../../../protocols/kv/index.ts'
import type { StoredValue } from './types.ts'

/** Longer values are large, and cached by reference: copying them costs more time than reading them from the disk. */
const COPIED_VALUE_BYTES_MAX = 4096
/** Large values take at most this fraction of the cache's memory. By default, that fits the largest one. */
const LARGE_SHARE = 1 / 2
/** Values of up to this size are copied in a loop, which is quicker than a call into C++. */
const LOOPED_BYTES_MAX = 32
/**
 * The maximum size of a slab: a block of memory to which cache entries are appended, and which is evicted as a whole. A
 * small cache has smaller slabs.
 */
const SLAB_BYTES_MAX = 64 * 1024
const SLAB_COUNT_MIN = 4

/**
 * The byte offsets of the fields in a cache entry. Its layout, with sizes in bytes, is key length(2) ‖ value length(2)
 * ‖ revision(8) ‖ expiry(8) ‖ type tag(1) ‖ key ‖ value.
 */
const [VALUE_LENGTH, REVISION, EXPIRY, TYPE_TAG, KEY] = [2, 4, 12, 20, 21]
/**
 * Special values in a cache entry. `MISSING` as the value length means that the key does not exist. `NO_EXPIRY` as the
 * expiry means that the key never expires.
 */
const MISSING = 0xffff
const NO_EXPIRY = -1
/**
 * A special type tag that marks a cache entry as replaced by a newer entry for the same key. The old entry is never
 * decoded again.
 */
const REPLACED = 0xff

/**
 * The associativity of the hash index: a key's hash selects a set of `WAYS` slots, and the key may be in any of them. A
 * slot is two numbers: the key's hash, and the address of its cache entry.
 */
const WAYS = 4
const SET_LENGTH = 2 * WAYS
const SET_BYTES = SET_LENGTH * Float64Array.BYTES_PER_ELEMENT
/** The hash index takes at most this fraction of the cache's memory. */
const INDEX_SHARE = 1 / 3
const RENEWAL_COUNT_MAX = 1024
/**
 * The oldest slab (block of cache entries) is compacted early while overwritten entries exceed this share of the cache.
 * A lower share saves memory, but copies more.
 */
const REPLACED_SHARE_MAX = 2 / 3

/** A cached key; an undefined `value` means that there is no such key. */
export interface CachedValue {
  readonly value: StoredValue | undefined
}

const NO_SUCH_KEY: CachedValue = { value: undefined }

interface Slab {
  readonly memory: ArrayBufferLike
  readonly bytes: Buffer
  readonly view: DataView
  usedBytes: number
  /** Bytes of entries that a newer entry for the same key has superseded. */
  replacedBytes: number
}

/**
 * Caches recently used values, within a memory limit, because a LevelDB read takes 5 to 10 µs and every write needs the
 * previous value.
 *
 * The entries are bytes, not objects: objects would take several times the memory of a small value, and the garbage
 * collector would have to copy and mark each one. They form a log, whose oldest slab is dropped when it is full. An
 * entry's address is its position in that log, so it is never used again. A hit in the oldest quarter may append the
 * entry anew. A value's bytes never change, so one that was handed out stays as it is. Keys that are written again and
 * again do not fill the memory: see `REPLACED_SHARE_MAX`.
 *
 * A hash has at most one slot in the index, and `put` always replaces or empties it. So an older value of a key cannot
 * be found.
 */
export class ValueCache {
  readonly #bytesMax: number
  readonly #slabBytes: number
  readonly #setCountMax: number
  #slabs: Slab[] = []
  /**
   * Addresses in the cache's append-only log of entries: `#start` is where the oldest slab (block of entries) begins,
   * and `#end` is where the next entry goes. An index slot with an address below `#start` refers to an evicted entry,
   * and so is free.
   */
  #start: number
  #end: number
  #index = new Float64Array(SET_LENGTH)
  /** The number of keys added to the hash index since it last grew. */
  #addedCount = 0
  /**
   * How many cache entries may still be renewed, that is, appended again after a hit so that they are evicted later.
   * Each `put` into a full cache allows one renewal, so reads alone never evict anything.
   */
  #renewalCount = 0
  /**
   * The total bytes of outdated cache entries that still take up memory although a newer entry for the same key has
   * replaced them.
   */
  #replacedBytes = 0
  /** The large values, least recently used first. None of their keys is in the index. */
  readonly #large = new Map<string, { readonly value: StoredValue }>()
  #largeBytes = 0

  /** @param sizeBytesMax the memory limit; 0 disables the cache */
  constructor(sizeBytesMax: number) {
    this.#bytesMax = sizeBytesMax
    this.#slabBytes = Math.max(
      1,
      Math.min(SLAB_BYTES_MAX, Math.floor((sizeBytesMax * (1 - INDEX_SHARE)) / SLAB_COUNT_MIN))
    )
    this.#setCountMax = (sizeBytesMax * INDEX_SHARE) / SET_BYTES
    this.#start = this.#end = this.#slabBytes
  }

  get sizeBytes(): number {
    return this.#slabs.length * this.#slabBytes + this.#index.byteLength + this.#largeBytes
  }

  /** Returns undefined if nothing is cached for the key. @param text the key, with one character for each byte */
  get(text: string): CachedValue | undefined {
    const slot = this.#slotOf(textHash(text))
    if (slot < 0) return this.#getLarge(text)
    const offset = this.#index[slot + 1]! - this.#start
    const number = Math.floor(offset / this.#slabBytes)
    const slab = this.#slabs[number]!
    const start = offset - number * this.#slabBytes
    if (!hasKey(slab, start, text)) return this.#getLarge(text)
    const value = decode(slab, start)
    if (4 * number < this.#slabs.length && this.#renewalCount > 0) {
      this.#renewalCount--
      this.#index[slot + 1] = this.#append(text, value)
    }
    return value === undefined ? NO_SUCH_KEY : { value }
  }

  /**
   * Caches a key's current value. `text` is the key as a string. An undefined `value` records that there is no such
   * key.
   * @param admitsLarge without it, a large value is cached only in place of another one of its key, so that a stream of
   * large sets or gets evicts nothing
   */
  put(text: string, value: StoredValue | undefined, admitsLarge = false): void {
    const wasLarge = this.#dropLarge(text)
    const hash = textHash(text)
    const known = this.#slotOf(hash)
    if (known >= 0) this.#markReplaced(this.#index[known + 1]!)
    const valueBytes = value?.value.length ?? 0
    if (valueBytes > COPIED_VALUE_BYTES_MAX || KEY + text.length + valueBytes > this.#slabBytes) {
      if (known >= 0) this.#index[known + 1] = 0
      if (valueBytes > COPIED_VALUE_BYTES_MAX && (admitsLarge || wasLarge)) this.#putLarge(text, value!)
      return
    }
    const slot = known >= 0 ? known : this.#newSlot(hash)
    this.#index[slot] = hash
    this.#index[slot + 1] = this.#append(text, value)
    if (this.#renewalCount < RENEWAL_COUNT_MAX && this.sizeBytes + this.#slabBytes > this.#bytesMax)
      this.#renewalCount++
    if (this.#slabs.length > SLAB_COUNT_MIN && this.#replacedBytes > REPLACED_SHARE_MAX * (this.#end - this.#start))
      this.#emptyOldest()
  }

  drop(text: string): void {
    this.#dropLarge(text)
    const slot = this.#slotOf(textHash(text))
    if (slot < 0) return
    this.#markReplaced(this.#index[slot + 1]!)
    this.#index[slot + 1] = 0
  }

  clear(): void {
    this.#slabs = []
    this.#start = this.#end = this.#slabBytes
    this.#index = new Float64Array(SET_LENGTH)
    this.#addedCount = 0
    this.#replacedBytes = this.#largeBytes = 0
    this.#large.clear()
  }

  #getLarge(text: string): CachedValue | undefined {
    const cached = this.#large.size === 0 ? undefined : this.#large.get(text)
    if (cached !== undefined && this.#large.delete(text)) this.#large.set(text, cached)
    return cached
  }

  #putLarge(text: string, value: StoredValue): void {
    const bytesLeft = LARGE_SHARE * this.#bytesMax - largeBytesOf(text, value)
    if (bytesLeft < 0) return
    while (this.#largeBytes > bytesLeft) this.#dropLarge(this.#large.keys().next().value!)
    this.#large.set(text, { value })
    this.#largeBytes += largeBytesOf(text, value)
    this.#trim()
  }

  #dropLarge(text: string): boolean {
    const cached = this.#large.size === 0 ? undefined : this.#large.get(text)
    if (cached !== undefined) this.#largeBytes -= largeBytesOf(text, cached.value)
    return cached !== undefined && this.#large.delete(text)
  }

  #markReplaced(address: number): void {
    const offset = address - this.#start
    const slab = this.#slabs[Math.floor(offset / this.#slabBytes)]!
    const start = offset % this.#slabBytes
    const bytes = entryBytesAt(slab, start)
    slab.bytes[start + TYPE_TAG] = REPLACED
    slab.replacedBytes += bytes
    this.#replacedBytes += bytes
  }

  /** Drops the oldest slab (block of cache entries), and re-appends its live entries (those still in the index). */
  #emptyOldest(): void {
    const slab = this.#slabs[0]!
    const address = this.#start
    this.#dropOldest()
    for (let start = 0; start < slab.usedBytes; start += entryBytesAt(slab, start)) {
      if (slab.bytes[start + TYPE_TAG] === REPLACED) continue
      const text = slab.bytes.toString('latin1', start + KEY, start + KEY + slab.view.getUint16(start, true))
      for (let slot = this.#setOf(textHash(text)), end = slot + SET_LENGTH; slot < end; slot += 2) {
        if (this.#index[slot + 1] === address + start) this.#index[slot + 1] = this.#append(text, decode(slab, start))
      }
    }
  }

  #dropOldest(): void {
    this.#replacedBytes -= this.#slabs.shift()!.replacedBytes
    this.#start += this.#slabBytes
  }

  #setOf(hash: number): number {
    return (hash & (this.#index.length / SET_LENGTH - 1)) * SET_LENGTH
  }

  /** The position of the index slot that holds this hash, or -1 if there is none. */
  #slotOf(hash: number): number {
    const index = this.#index
    for (let slot = this.#setOf(hash), end = slot + SET_LENGTH; slot < end; slot += 2)
      if (index[slot] === hash && index[slot + 1]! >= this.#start) return slot
    return -1
  }

  /**
   * Picks the slot for a new key in the set-associative hash index: the slot with the oldest entry in the set for
   * `hash`. If that would evict a live entry and the index is a quarter full, the index grows first.
   */
  #newSlot(hash: number): number {
    const index = this.#index
    let oldest = this.#setOf(hash)
    for (let slot = oldest + 2, end = oldest + SET_LENGTH; slot < end; slot += 2)
      if (index[slot + 1]! < index[oldest + 1]!) oldest = slot
    const setCount = index.length / SET_LENGTH
    if (++this.#addedCount <= setCount || index[oldest + 1]! < this.#start || 2 * setCount > this.#setCountMax)
      return oldest
    this.#resize(setCount)
    return this.#newSlot(hash)
  }

  /** Doubles the size of the hash index, unless most of its slots point to entries that have been evicted. */
  #resize(setCount: number): void {
    const old = this.#index
    let liveCount = 0
    for (let slot = 0; slot < old.length; slot += 2) if (old[slot + 1]! >= this.#start) liveCount++
    this.#addedCount = liveCount < setCount ? 0 : liveCount
    if (liveCount < setCount) return
    const index = (this.#index = new Float64Array(2 * old.length))
    for (let slot = 0; slot < old.length; slot += 2) {
      if (old[slot + 1]! < this.#start) continue
      const to = this.#setOf(old[slot]!) + (slot % SET_LENGTH) // free: only one old set maps to each new set
      index[to] = old[slot]!
      index[to + 1] = old[slot + 1]!
    }
    this.#trim()
  }

  /** Returns the entry's address. */
  #append(text: string, stored: StoredValue | undefined): number {
    const entryBytes = KEY + text.length + (stored?.value.length ?? 0)
    if (this.#end + entryBytes > this.#start + this.#slabs.length * this.#slabBytes) this.#addSlab()
    const address = this.#end
    this.#end += entryBytes
    const slab = this.#slabs.at(-1)!
    encode(slab, slab.usedBytes, text, stored)
    slab.usedBytes += entryBytes
    return address
  }

  #addSlab(): void {
    this.#end = this.#start + this.#slabs.length * this.#slabBytes
    const bytes = Buffer.allocUnsafeSlow(this.#slabBytes)
    this.#slabs.push({ memory: bytes.buffer, bytes, view: new DataView(bytes.buffer), usedBytes: 0, replacedBytes: 0 })
    this.#trim()
  }

  #trim(): void {
    while (this.sizeBytes > this.#bytesMax && this.#slabs.length > 1) this.#dropOldest()
  }
}

/** A large value may be a view of a log entry, all of which it then keeps in memory. */
const largeBytesOf = (text: string, { value }: StoredValue): number => text.length + value.buffer.byteLength

function entryBytesAt({ view }: Slab, start: number): number {
  const valueBytes = view.getUint16(start + VALUE_LENGTH, true)
  return KEY + view.getUint16(start, true) + (valueBytes === MISSING ? 0 : valueBytes)
}

function hasKey({ view }: Slab, start: number, text: string): boolean {
  if (view.getUint16(start, true) !== text.length) return false
  for (let at = 0; at < text.length; at++) if (view.getUint8(start + KEY + at) !== text.charCodeAt(at)) return false
  return true
}

function encode({ bytes, view }: Slab, start: number, text: string, stored: StoredValue | undefined): void {
  view.setUint16(start, text.length, true)
  bytes[start + TYPE_TAG] = stored?.typeTag ?? STRING_TAG
  view.setUint16(start + VALUE_LENGTH, stored?.value.length ?? MISSING, true)
  for (let at = 0; at < text.length; at++) bytes[start + KEY + at] = text.charCodeAt(at)
  if (stored === undefined) return
  view.setFloat64(start + REVISION, stored.revision, true)
  view.setFloat64(start + EXPIRY, stored.expiresAtMs ?? NO_EXPIRY, true)
  const { value } = stored
  const valueStart = start + KEY + text.length
  if (value.length > LOOPED_BYTES_MAX) bytes.set(value, valueStart)
  else for (let at = 0; at < value.length; at++) bytes[valueStart + at] = value[at]!
}

function decode({ memory, view }: Slab, start: number): StoredValue | undefined {
  const length = view.getUint16(start + VALUE_LENGTH, true)
  if (length === MISSING) return undefined
  const valueStart = start + KEY + view.getUint16(start, true)
  const value = viewOf(memory, valueStart, length)
  const stored = view.getFloat64(start + REVISION, true)
  // Convert to a small integer if possible. V8 would otherwise keep the revision as a float, and then box the field in
  // every object of this shape.
  const revision = ((stored | 0) === stored ? stored | 0 : stored) as Revision
  const expiresAtMs = view.getFloat64(start + EXPIRY, true)
  return storedValue(
    value,
    revision,
    expiresAtMs === NO_EXPIRY ? undefined : expiresAtMs,
    view.getUint8(start + TYPE_TAG)
  )
}
