import type { StoredValue } from './types.js'

/** The memory that an entry needs besides its key and value: its JavaScript objects and its slot in the `Map`. */
const ENTRY_OVERHEAD_BYTES = 200
/** The field of an expiry, and its number, which V8 keeps on the heap. */
const EXPIRY_BYTES = 24
/** Longer values are not cached: copying them costs more time than reading them from the database. */
const CACHED_VALUE_BYTES_MAX = 4096
/** Values are copied into buffers of this size. */
const SLAB_BYTES = 64 * 1024

/** A cached key; an undefined `value` means that there is no such key. */
export interface CachedValue {
  readonly value: StoredValue | undefined
}

/** Entries that were added at about the same time. Their values share buffers, and all are dropped together, which avoids fragmentation. */
class CacheHalf {
  readonly entries = new Map<string, CachedValue>()
  sizeBytes = 0
  #slab = Buffer.alloc(0)
  #used = 0

  put (text: string, stored: StoredValue | undefined): void {
    this.entries.set(text, { value: stored && this.#copyOf(stored) })
    this.sizeBytes += ENTRY_OVERHEAD_BYTES + text.length + (stored?.value.length ?? 0) + (stored?.expiresAtMs === undefined ? 0 : EXPIRY_BYTES)
  }

  /** Does not use `withExpiry`, because V8 keeps a field that is added later in an array of its own, of 40 bytes. */
  #copyOf ({ value, revision, expiresAtMs }: StoredValue): StoredValue {
    return expiresAtMs === undefined ? { value: this.#copy(value), revision } : { value: this.#copy(value), revision, expiresAtMs }
  }

  #copy (value: Uint8Array): Buffer {
    if (this.#used + value.length > this.#slab.length) {
      this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES)
      this.#used = 0
    }
    const copy = this.#slab.subarray(this.#used, this.#used + value.length)
    copy.set(value)
    this.#used += value.length
    return copy
  }
}

/**
 * Caches the most recently used values, within a memory limit, because a LevelDB read takes 5 to 10 µs and every write needs the previous value.
 * Instead of a strict LRU order, the entries are in two halves. A hit in the old half copies the entry to the young one. When the young one exceeds
 * half of the limit, it replaces the old one, which is dropped.
 */
export class ValueCache {
  readonly #halfBytesMax: number
  #young = new CacheHalf()
  #old = new CacheHalf()

  /** @param sizeBytesMax the memory limit; 0 disables the cache */
  constructor (sizeBytesMax: number) {
    this.#halfBytesMax = sizeBytesMax / 2
  }

  get sizeBytes (): number {
    return this.#young.sizeBytes + this.#old.sizeBytes
  }

  /** Returns undefined if nothing is cached for the key. */
  get (text: string): CachedValue | undefined {
    const young = this.#young.entries.get(text)
    if (young !== undefined) return young
    const old = this.#old.entries.get(text)
    if (old !== undefined) this.put(text, old.value)
    return old
  }

  /** Caches the key's current value. An undefined `value` records that there is no such key. */
  put (text: string, value: StoredValue | undefined): void {
    if (value !== undefined && value.value.length > CACHED_VALUE_BYTES_MAX) {
      this.#young.entries.delete(text)
      this.#old.entries.delete(text)
      return
    }
    if (this.#halfBytesMax === 0) return
    this.#young.put(text, value)
    if (this.#young.sizeBytes <= this.#halfBytesMax) return
    this.#old = this.#young
    this.#young = new CacheHalf()
  }

  clear (): void {
    this.#young = new CacheHalf()
    this.#old = new CacheHalf()
  }
}
