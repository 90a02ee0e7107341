import { assert, keyText, type BatchNumber, type BucketRange } from '../../base/index.js'
import { isExpiryText } from './record-keys.js'
import { SizeCache } from './size-cache.js'
import type { KvWrite, SizeReader, StoredValue } from './types.js'
import { UnflushedWrite } from './unflushed-write.js'
import { type CachedValue, ValueCache } from './value-cache.js'

/** The cache of sizes may take this share of the memory for the cache of values, in addition. */
const SIZES_SHARE = 1 / 4
/**
 * This many writes move to the cache in one step, at about 2 µs each. Once a later batch with writes is durable too,
 * the rest moves at once.
 */
const RELEASE_STEP_COUNT = 128

interface StoredWrites {
  readonly batch: BatchNumber
  readonly writes: UnflushedWrite[]
}

/** Another cache of the applied state, which has to follow every change of it. */
export interface OverlayObserver {
  written(write: KvWrite): void
  /** The state has changed in another way than by writes. */
  forget(): void
}

/**
 * Values that are applied but not in the database yet (`src/node/DESIGN.md`, "Applied means readable"), and a cache of
 * values that are in the database. The state machines look here before they read the database. This class limits only
 * the size of the cache. The state machines must flush the unwritten values to the database before `sizeBytes` grows
 * too large.
 */
export class ValueOverlay {
  readonly #writes = new Map<string, UnflushedWrite>()
  /** The writes of each storage batch, oldest batch first. A key that was written again later occurs several times. */
  readonly #batches: StoredWrites[] = []
  /** Writes that are in the database, and how many of them have been moved to the cache. */
  #releasing: StoredWrites | undefined
  #releasedCount = 0
  readonly #cache: ValueCache
  readonly #sizes: SizeCache
  readonly #observer: OverlayObserver | undefined
  #sizeBytes = 0
  #writtenBytes = 0

  /** @param cacheBytesMax memory for the cache of values that are in the database (0 disables the cache) */
  constructor(cacheBytesMax = 0, observer?: OverlayObserver) {
    this.#observer = observer
    this.#cache = new ValueCache(cacheBytesMax)
    this.#sizes = new SizeCache(SIZES_SHARE * cacheBytesMax)
  }

  /** Bytes of the keys and values that are not in the database yet, or still wait for `releaseMore`. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Bytes of all values that were ever `put`, including overwritten ones. */
  get writtenBytes(): number {
    return this.#writtenBytes
  }

  get count(): number {
    return this.#writes.size
  }

  /**
   * Adds a write.
   * @returns the write if the caller has to put it into a batch, or undefined if it replaced an earlier write that is
   * still waiting for a batch
   */
  put(given: KvWrite): UnflushedWrite | undefined {
    const { text, value } = given
    this.#writtenBytes += value?.value.length ?? 0
    this.#observer?.written(given)
    if (!isExpiryText(text)) this.#sizes.put(text, value?.expiresAtMs === undefined ? value?.value.length : undefined)
    const before = this.#writes.get(text)
    if (before === undefined) {
      const write = new UnflushedWrite(given)
      this.#writes.set(text, write)
      this.#sizeBytes += write.sizeBytes
      return write
    }
    this.#sizeBytes -= before.sizeBytes
    before.value = value
    this.#sizeBytes += before.sizeBytes
    if (before.batch === undefined) return undefined
    before.batch = undefined
    return before
  }

  /** Records that `batch` contains the current values of these writes. Batch numbers never decrease. */
  store(writes: readonly UnflushedWrite[], batch: BatchNumber): void {
    const newest = this.#batches.at(-1)?.batch
    assert(newest === undefined || newest <= batch, `batch ${batch} comes after batch ${newest}`)
    if (newest !== batch) this.#batches.push({ batch, writes: [] })
    const stored = this.#batches.at(-1) as StoredWrites
    for (const write of writes) {
      write.batch = batch
      stored.writes.push(write)
    }
  }

  /**
   * Removes writes that no batch will ever contain, because their replica is being deleted. The caller has to call
   * `forget` before these keys are read again, because the cache may have older values of them.
   */
  drop(writes: readonly UnflushedWrite[]): void {
    for (const write of writes) this.#remove(write)
    this.#sizes.clear()
  }

  /**
   * Removes all values of these hash buckets, even those that are in a batch. Called when the buckets' data in the
   * database has been replaced.
   */
  replaceBuckets({ first, last }: BucketRange): void {
    for (const write of this.#writes.values()) if (write.bucket >= first && write.bucket <= last) this.#remove(write)
    this.forget()
  }

  /**
   * Returns undefined if the database has to be read. An entry whose `value` is undefined means that there is no such
   * key.
   */
  get(key: Uint8Array, text = keyText(key)): CachedValue | undefined {
    return this.#writes.get(text) ?? this.#cache.get(text)
  }

  /** Whether the record with this `recordText` has a write that the database may not have yet. */
  isWritten(text: string): boolean {
    return this.#writes.has(text)
  }

  readonly sizeOf: SizeReader = (text) => this.#sizes.get(text)

  /**
   * All writes that are not in the database yet, and some that just arrived there, in no order. A later write of a key
   * changes its object.
   */
  get unflushed(): Iterable<KvWrite> {
    return this.#writes.values()
  }

  /**
   * Caches a value that was read from the database, or undefined for a missing key. The key must not have a newer
   * write.
   */
  found(key: Uint8Array, value: StoredValue | undefined, text = keyText(key)): void {
    this.#cache.put(text, value)
  }

  /**
   * Empties the caches, because a change to the database bypassed `put`: a snapshot was installed, or a former
   * replica's data was deleted.
   */
  forget(): void {
    this.releaseMore(Infinity)
    this.#cache.clear()
    this.#sizes.clear()
    this.#observer?.forget()
  }

  /**
   * To be called when every write up to `batch` is in the database. Begins to move these writes to the cache;
   * `releaseMore` continues.
   */
  release(batch: BatchNumber): void {
    while (this.#batches[0] !== undefined && this.#batches[0].batch <= batch) {
      this.releaseMore(Infinity) // so that no backlog can grow
      this.#releasing = this.#batches.shift()
      this.#releasedCount = 0
      this.releaseMore()
    }
  }

  /** To be called in every turn. Moves some more of the writes that are in the database to the cache. */
  releaseMore(countMax = RELEASE_STEP_COUNT): void {
    if (this.#releasing === undefined) return
    const { batch, writes } = this.#releasing
    for (const end = Math.min(writes.length, this.#releasedCount + countMax); this.#releasedCount < end;) {
      const write = writes[this.#releasedCount++] as UnflushedWrite
      if (write.batch !== batch) continue // written again since, or stored twice in this batch and already released
      this.#remove(write)
      if (!isExpiryText(write.text)) this.#cache.put(write.text, write.value)
    }
    if (this.#releasedCount === writes.length) this.#releasing = undefined
  }

  #remove(write: UnflushedWrite): void {
    this.#writes.delete(write.text)
    this.#sizeBytes -= write.sizeBytes
    write.batch = undefined
  }
}
