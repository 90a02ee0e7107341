import { assert, keyText, type BatchNumber, type Bucket, type BucketRange } from '../../base/index.ts'
import { findInBlocks, type AppliedBlock } from './applied-block.ts'
import { valueBytesOf } from './entry-write-set.ts'
import { FilteredMap } from './filtered-map.ts'
import { KeyBloomFilter } from './key-bloom-filter.ts'
import { PageOverlay } from './page-overlay.ts'
import { PatchedString } from './patched-string.ts'
import { isExpiryText, isValueRecord, isValueText, recordText } from './record-keys.ts'
import { SizeCache } from './size-cache.ts'
import type { KvPatch, KvWrite, SizeReader, StoredValue } from './types.ts'
import { UnflushedWrite } from './unflushed-write.ts'
import { type CachedValue, ValueCache } from './value-cache.ts'

/** The additional memory for the cache of value sizes, as a share of the value cache's memory. */
const SIZES_SHARE = 1 / 4
/**
 * Extra memory for the Bloom filter of keys, as a fraction of the value cache's memory. The filter is only used during
 * bulk writes into empty buckets.
 */
const FILTER_SHARE = 1 / 4
/**
 * The Bloom filter of the buffered keys is dropped after this many consecutive ordinary writes without a block, to save
 * the cost of updating it.
 */
const FILTER_IDLE_COUNT = 65_536
/**
 * Writes that are durable move from the write buffer to the read cache in steps of this many, at about 2 µs each. Once
 * a later disk batch with writes is durable too, the remaining ones move at once.
 */
const RELEASE_STEP_COUNT = 128
const NO_BLOCKS: readonly AppliedBlock[] = []

interface StoredWrites {
  readonly batch: BatchNumber
  readonly writes: UnflushedWrite[]
}

/**
 * A cache of keys and values that is separate from the write buffer. It is notified of every write to a client's key,
 * so that it stays up to date.
 */
export interface WriteBufferObserver {
  onWrite(write: KvWrite): void
  /** Reports a block. Equivalent to calling `onWrite` for each of its writes. */
  onBlockWrite(block: AppliedBlock): void
  /**
   * Invalidates the observer's cache. Called when the state has changed without a reported write, for example by a
   * snapshot.
   */
  forget(): void
}

/**
 * Values that are applied but not in the database yet (`src/node/DESIGN.md`, "Applied means readable"), and a cache of
 * values that are in the database. The state machines look here before they read the database. This class limits only
 * the size of the cache. The state machines must flush the unwritten values to the database before `sizeBytes` grows
 * too large.
 */
export class WriteBuffer {
  readonly #writes = new FilteredMap<UnflushedWrite>()
  /**
   * The writes that were handed to the disk, grouped by storage batch, oldest batch first. A key that was written again
   * later occurs in several batches.
   */
  readonly #batches: StoredWrites[] = []
  /**
   * The flushed writes that are being moved from this buffer to the value cache. `#releasedCount` of them have been
   * moved.
   */
  #releasing: StoredWrites | undefined
  #releasedCount = 0
  /**
   * The blocks that are applied but not in the database yet, by bucket, oldest first. If a record is also in `#writes`,
   * the version there is at least as new.
   */
  readonly #blocks = new Map<Bucket, AppliedBlock[]>()
  /** The blocks that were handed to the disk, grouped by storage batch, oldest batch first. */
  readonly #storedBlocks: Array<{ readonly batch: BatchNumber; readonly blocks: readonly AppliedBlock[] }> = []
  readonly #filterBytes: number
  #filter: KeyBloomFilter | undefined
  #filterIdleCount = 0
  readonly #cache: ValueCache
  readonly #sizes: SizeCache
  readonly #observers: readonly WriteBufferObserver[]
  #sizeBytes = 0
  #frozenBytes = 0
  #writtenBytes = 0

  /** @param cacheBytesMax memory for the cache of values that are in the database (0 disables the cache) */
  constructor(cacheBytesMax = 0, ...observers: WriteBufferObserver[]) {
    this.#observers = observers
    this.#cache = new ValueCache(cacheBytesMax)
    this.#sizes = new SizeCache(SIZES_SHARE * cacheBytesMax)
    this.#filterBytes = FILTER_SHARE * cacheBytesMax
  }

  /**
   * Bytes of the keys and values in this buffer: those that are not in the database yet, and flushed ones that
   * `releaseMore` has not moved to the cache yet.
   */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** The buffered bytes, excluding the frozen writes (those already being flushed). */
  get dirtyBytes(): number {
    return this.#sizeBytes - this.#frozenBytes
  }

  /** Bytes of all values that were ever `put`, except for patches that share the memory of a dirty string. */
  get writtenBytes(): number {
    return this.#writtenBytes
  }

  get count(): number {
    return this.#writes.size
  }

  /**
   * Buffers a write.
   * @returns the buffered write, which the caller must put into a storage batch. Undefined if the write only updated an
   * earlier write of the same record that is not being flushed yet, because the caller already has that object
   */
  put(given: KvWrite): UnflushedWrite | undefined {
    const { text, value } = given
    const valueBytes = value && valueBytesOf(value)
    const isShared = value instanceof PatchedString && !value.isCopied && this.patchableSizeOf(text) !== undefined
    if (value instanceof PageOverlay)
      this.#writtenBytes += value.heldBytes - (this.#writes.get(text)?.overlay?.heldBytes ?? 0)
    else if (!isShared) this.#writtenBytes += valueBytes ?? 0
    for (const observer of this.#observers) observer.onWrite(given)
    const isPlain = value?.expiresAtMs === undefined && value?.typeTag === undefined
    if (isValueText(text)) this.#sizes.put(text, isPlain ? valueBytes : undefined)
    if (this.#filter !== undefined && ++this.#filterIdleCount > FILTER_IDLE_COUNT) this.#filter = undefined
    this.#filter?.add(given.bucket, text)
    return this.#enter(given)
  }

  /**
   * Buffers a block. The caller must put it into a storage batch ahead of any pending single write. Buffered single
   * writes of the block's records are updated to the block's values.
   * @returns the new single writes that the caller must put into a batch, as `put` does
   */
  putBlock(block: AppliedBlock): UnflushedWrite[] {
    const { bucket, sizeBytes } = block
    this.#writtenBytes += sizeBytes
    this.#sizeBytes += sizeBytes
    for (const observer of this.#observers) observer.onBlockWrite(block)
    this.#blocks.set(bucket, [...this.blocksOf(bucket), block])
    if (block.wasEmpty && this.#filterBytes > 0) (this.#filter ??= new KeyBloomFilter(this.#filterBytes)).cover(bucket)
    this.#filterIdleCount = 0
    const unstored: UnflushedWrite[] = []
    block.forEachRecord((key, value) => {
      const text = recordText(bucket, key)
      if (isValueRecord(key)) {
        this.#cache.drop(text)
        this.#sizes.put(text, undefined)
        this.#filter?.add(bucket, text)
      }
      const write = this.#writes.has(text) ? this.#enter({ bucket, key, text, value }) : undefined
      if (write !== undefined) unstored.push(write)
    })
    return unstored
  }

  #enter(given: KvWrite): UnflushedWrite | undefined {
    const { text, value } = given
    const before = this.#writes.get(text)
    if (before === undefined || before.isFrozen) {
      if (before !== undefined) this.#uncount(before)
      const write = new UnflushedWrite(given)
      this.#writes.set(text, write)
      this.#sizeBytes += write.sizeBytes
      return write
    }
    this.#sizeBytes -= before.sizeBytes
    before.value = value
    before.isOverwrite &&= given.isOverwrite === true
    this.#sizeBytes += before.sizeBytes
    return undefined
  }

  /**
   * Makes these write objects immutable. A later write to one of their keys then creates a new object, instead of
   * updating the existing one.
   */
  freeze(writes: readonly UnflushedWrite[]): void {
    for (const write of writes) {
      if (!write.isFrozen && write.isCurrent) this.#frozenBytes += write.sizeBytes
      write.isFrozen = true
    }
  }

  /**
   * Records that the storage batch with number `batch` contains these writes, and makes the writes immutable. `batch`
   * must not be lower than in the previous call.
   */
  store(writes: readonly UnflushedWrite[], batch: BatchNumber): void {
    const newest = this.#batches.at(-1)?.batch
    assert(newest === undefined || newest <= batch, `batch ${batch} comes after batch ${newest}`)
    if (newest !== batch) this.#batches.push({ batch, writes: [] })
    const stored = this.#batches.at(-1)!
    this.freeze(writes)
    for (const write of writes) stored.writes.push(write)
  }

  /** Records that these blocks have been added to the disk batch with the number `batch`. */
  storeBlocks(blocks: readonly AppliedBlock[], batch: BatchNumber): void {
    this.#storedBlocks.push({ batch, blocks })
  }

  /**
   * Removes buffered writes that will never be written to disk, because their replica is being deleted. The caller has
   * to call `forget`, which empties the caches, before these keys are read again, because the caches may have older
   * values of them.
   */
  drop(writes: readonly UnflushedWrite[], blocks: readonly AppliedBlock[] = []): void {
    for (const block of blocks) this.#removeBlock(block)
    this.#filter = undefined
    for (const write of writes) this.#remove(write)
    this.#sizes.clear()
  }

  /**
   * Removes all buffered and cached values of these hash buckets, even those that are already in a disk batch. Called
   * when the buckets' data in the database has been replaced.
   */
  replaceBuckets({ first, last }: BucketRange): void {
    for (const write of this.#writes.values()) if (write.bucket >= first && write.bucket <= last) this.#remove(write)
    for (const [bucket, blocks] of this.#blocks)
      if (bucket >= first && bucket <= last) for (const block of blocks) this.#removeBlock(block)
    this.forget()
  }

  /**
   * Looks up a record in the buffered writes and in the cache. Returns undefined if the database has to be read. A
   * result whose `value` is undefined means that there is no such key.
   */
  get(bucket: Bucket, key: Uint8Array, text = keyText(key)): CachedValue | undefined {
    return this.#writes.get(text) ?? this.#inBlocks(bucket, key) ?? this.#cache.get(text)
  }

  /** A value that the database has, or had before the record's buffered writes. */
  cached(text: string): StoredValue | undefined {
    return this.#cache.get(text)?.value
  }

  #inBlocks(bucket: Bucket, key: Uint8Array): CachedValue | undefined {
    return this.#blocks.size === 0 ? undefined : findInBlocks(this.blocksOf(bucket), bucket, key)
  }

  /** True only if the record certainly does not exist, so the caller can skip reading it. */
  lacks(bucket: Bucket, key: Uint8Array, text: string): boolean {
    return this.#filter !== undefined && isValueRecord(key) && this.#filter.lacks(bucket, text)
  }

  /** Whether the record has a write that the database may not have yet. */
  isWritten(bucket: Bucket, key: Uint8Array): boolean {
    let isWritten = this.#writes.has(recordText(bucket, key))
    // Scan each block's records, because `AppliedBlock.find` does not search the expiry index.
    for (const block of this.blocksOf(bucket))
      block.forEachRecord((record) => {
        isWritten ||= Buffer.compare(record, key) === 0
      })
    return isWritten
  }

  readonly sizeOf: SizeReader = (text) => this.#sizes.get(text)

  /**
   * The size of a record's value, if `patch` can change that value in place. That requires a buffered write of the
   * record that is not being flushed yet (not frozen). Otherwise returns undefined, and the caller must use `put`.
   */
  readonly patchableSizeOf: SizeReader = (text) => {
    const write = this.#writes.get(text)
    return write?.isFrozen === false ? write.valueBytes : undefined
  }

  /**
   * Applies a partial update in place to a buffered B+tree record of a Redis collection. May only be called if
   * `patchableSizeOf` returns a size for that record.
   */
  patch(change: KvPatch): void {
    const write = this.#writes.get(change.text)
    assert(write !== undefined, 'only a dirty record is patched')
    const beforeBytes = write.sizeBytes
    write.patch(change)
    this.#sizeBytes += write.sizeBytes - beforeBytes
    this.#writtenBytes += change.patch.bytes.length
  }

  /** The record's buffered write, if any. A later write of the same record may mutate the returned object. */
  unflushedWrite(text: string): Pick<UnflushedWrite, 'valueBytes' | 'copyText' | 'isFrozen' | 'overlay'> | undefined {
    return this.#writes.get(text)
  }

  /**
   * Evicts a record's cached size, so that the record's next write must read the previous value.
   * @param text the record's id
   */
  forgetSize(text: string): void {
    this.#sizes.put(text, undefined)
  }

  /**
   * The buffered single-key writes, unordered; blocks are not included. A few may have just been flushed. A later write
   * of the same key may mutate a returned object.
   */
  get unflushed(): Iterable<KvWrite> {
    return this.#writes.values()
  }

  /**
   * The bucket's unflushed blocks, oldest first. Writes in `unflushed` override them. The returned list is immutable.
   */
  blocksOf(bucket: Bucket): readonly AppliedBlock[] {
    return this.#blocks.get(bucket) ?? NO_BLOCKS
  }

  /**
   * Caches a value that was read from the database, or undefined for a missing key. The key must not have a newer
   * write, other than a `PageOverlay`.
   * @param admitsLarge see `ValueCache.put`
   */
  cacheRead(key: Uint8Array, value: StoredValue | undefined, text = keyText(key), admitsLarge = false): void {
    this.#cache.put(text, value, admitsLarge)
  }

  /**
   * Empties the caches, because a change to the database bypassed `put`: a snapshot was installed, or a former
   * replica's data was deleted.
   */
  forget(): void {
    this.releaseMore(Infinity)
    this.#cache.clear()
    this.#sizes.clear()
    this.#filter = undefined
    for (const observer of this.#observers) observer.forget()
  }

  /**
   * To be called when every write up to `batch` is in the database. Begins to move these writes to the cache;
   * `releaseMore` continues.
   */
  release(batch: BatchNumber): void {
    while ((this.#storedBlocks[0]?.batch ?? Infinity) <= batch)
      for (const block of this.#storedBlocks.shift()?.blocks ?? []) this.#removeBlock(block)
    while (this.#batches[0] !== undefined && this.#batches[0].batch <= batch) {
      this.releaseMore(Infinity) // finish the previous batch, so that no backlog grows
      this.#releasing = this.#batches.shift()
      this.#releasedCount = 0
      this.releaseMore()
    }
  }

  /**
   * Moves up to `countMax` already flushed writes from the buffer to the value cache. To be called at the end of every
   * turn of the node (`src/node/driver.ts`).
   */
  releaseMore(countMax = RELEASE_STEP_COUNT): void {
    if (this.#releasing === undefined) return
    const { writes } = this.#releasing
    for (const end = Math.min(writes.length, this.#releasedCount + countMax); this.#releasedCount < end;) {
      const write = writes[this.#releasedCount++]!
      if (!write.isCurrent) continue
      this.#remove(write)
      const { text, overlay } = write
      if (overlay !== undefined) {
        const below = this.cached(text)
        if (below !== undefined) this.#cache.put(text, overlay.over(below.value))
      } else if (!isExpiryText(text)) this.#cache.put(text, write.value)
    }
    if (this.#releasedCount === writes.length) this.#releasing = undefined
  }

  #removeBlock(block: AppliedBlock): void {
    const blocks = this.blocksOf(block.bucket)
    if (!blocks.includes(block)) return // its bucket was replaced
    this.#sizeBytes -= block.sizeBytes
    if (blocks.length === 1) this.#blocks.delete(block.bucket)
    else
      this.#blocks.set(
        block.bucket,
        blocks.filter((each) => each !== block)
      )
  }

  #remove(write: UnflushedWrite): void {
    if (!write.isCurrent) return
    this.#writes.delete(write.text)
    this.#uncount(write)
  }

  #uncount(write: UnflushedWrite): void {
    write.isCurrent = false
    this.#sizeBytes -= write.sizeBytes
    if (write.isFrozen) this.#frozenBytes -= write.sizeBytes
  }
}
