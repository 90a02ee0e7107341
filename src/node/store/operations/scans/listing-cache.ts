import { BUCKET_COUNT } from '../../../../base/index.ts'
import { indexShardOf } from '../../../../core/disk-format/index.ts'
import { isValueRecord, parseRecordKey } from '../../../../core/kv/index.ts'
import type { AppliedBlock, KvWrite, WriteBufferObserver } from '../../../../core/kv/index.ts'
import type { KeySpan } from '../../../../../protocols/kv/index.ts'
import type { Timer, Timers } from '../../../timers.ts'
import { compareEdges, containsSpan, endOf, startOf } from './key-spans.ts'
import type { PageLimits, PagePart } from './page-merge.ts'
import { CachedRange } from './cached-range.ts'
import type { CachedKeys, CacheScope } from './cached-range.ts'
import { SpanIndex } from './span-index.ts'

const WIDE_GROUP = -1
const GENERATION_BYTES = 8
/**
 * A cached range that is unused for one to two intervals of this many ms is evicted, so that writes no longer have to
 * update it.
 */
const SWEEP_MS = 60_000
/**
 * The fraction of the cache's memory that scans in progress may use for read-ahead, divided among their buckets. The
 * rest caches key ranges that are scanned repeatedly.
 */
const AHEAD_SHARE = 0.6
/** The read-ahead limit in bytes. At this size, a read's fixed cost is already negligible. */
const AHEAD_BYTES_MAX = 128 * 1024

/**
 * Caches the key ranges that scans have read. Every applied write updates them, so they always show the applied state
 * (`src/node/store/operations/DESIGN.md`, "Scans").
 */
export class ListingCache implements WriteBufferObserver {
  readonly #bytesMax: number
  /** All cached ranges, in eviction order (second-chance algorithm). */
  readonly #cachedRanges = new Set<CachedRange>()
  readonly #byGroup = new Map<number, SpanIndex<CachedRange>>()
  /** The cached ranges that hold the read-ahead of an unfinished scan. */
  readonly #ahead = new Set<CachedRange>()
  readonly #timer: Timer
  /** The newest scope of several buckets. Equal ones share it, because its generations take up to 8 KiB. */
  #wideScope: CacheScope | undefined
  #sizeBytes = 0

  /** @param bytesMax the memory limit of the cache; 0 disables it */
  constructor(bytesMax: number, timers: Timers) {
    this.#bytesMax = bytesMax
    this.#timer = timers.add('drop idle listings', () => this.#sweep())
  }

  get isEnabled(): boolean {
    return this.#bytesMax > 0
  }

  #sweep(): void {
    for (const cachedRange of this.#cachedRanges) {
      if (cachedRange.isIdle) this.drop(cachedRange)
      cachedRange.isIdle = true
    }
    if (this.#cachedRanges.size > 0) this.#timer.throttle(SWEEP_MS)
  }

  /** How many bytes a scan that merges `sourceCount` sources may prefetch into the cache from each. */
  aheadBytes(sourceCount: number): number {
    return Math.min(
      AHEAD_BYTES_MAX,
      Math.floor((AHEAD_SHARE * this.#bytesMax) / Math.max(sourceCount, this.#ahead.size))
    )
  }

  /** Of the cached ranges that contain the start of `span`, or end exactly there, finds the one that reaches farthest. */
  find(subject: CacheScope, span: KeySpan): CachedRange | undefined {
    const { reverse } = subject
    const start = startOf(span, reverse)
    let best: CachedRange | undefined
    for (const each of this.#byGroup.get(groupOf(subject))?.touching(start, start) ?? []) {
      const isFarther = !best || compareEdges(endOf(each.span, reverse), endOf(best.span, reverse), reverse) > 0
      if (isFarther && each.isFilled && isSameScope(each.subject, subject)) best = each
    }
    if (best === undefined) return undefined
    best.isUsed = true
    best.isIdle = false
    return best
  }

  /** Reads keys from a cached range, and updates the cache's total size, which the read may change. */
  read(
    cachedRange: CachedRange,
    span: KeySpan,
    limits: Pick<PageLimits, 'countMax' | 'bytesMax'>,
    loggedMs: number
  ): CachedKeys {
    const known = this.#change(cachedRange, () => cachedRange.read(span, limits, loggedMs))
    this.#trim()
    return known
  }

  /**
   * Creates an empty cache entry for a key range, which a disk read then fills. No write may be applied between this
   * call and the start of that read. The caller has to `fill` or `drop` the entry.
   * @param roomBytes by how many bytes later writes may grow the entry
   */
  begin(subject: CacheScope, span: KeySpan, roomBytes: number): CachedRange {
    // Copy the bounds: they may be views that keep a large frame in memory.
    const own = { from: new Uint8Array(span.from), to: span.to && new Uint8Array(span.to) }
    if (this.#wideScope !== undefined && isSameScope(this.#wideScope, subject)) subject = this.#wideScope
    const cachedRange = new CachedRange(subject, own, roomBytes)
    if (subject !== this.#wideScope) cachedRange.sizeBytes += GENERATION_BYTES * (subject.generations.length - 1)
    if (subject.generations.length > 1) this.#wideScope = subject
    this.#byGroup.getOrInsertComputed(groupOf(subject), () => new SpanIndex()).add(cachedRange, own)
    this.#cachedRanges.add(cachedRange)
    this.#timer.throttle(SWEEP_MS)
    this.#sizeBytes += cachedRange.sizeBytes
    return cachedRange
  }

  /**
   * Fills a cached range with the keys read from disk, unless the range has been dropped meanwhile. Also drops the
   * cached ranges that lie within it.
   * @param before the preceding cached range of the same scan
   */
  fill(cachedRange: CachedRange, { keys, after }: PagePart, before?: CachedRange): void {
    if (!this.#cachedRanges.has(cachedRange)) return
    this.#change(cachedRange, () => cachedRange.fill(keys, after))
    if (cachedRange.sizeBytes > this.#bytesMax) return this.drop(cachedRange)
    if (before !== undefined) {
      this.#ahead.delete(before)
      before.isUsed = false
      cachedRange.isUsed = true
      if (after !== undefined) this.#ahead.add(cachedRange)
      if (before.keptCount === 0) this.drop(before)
    }
    const { subject, span } = cachedRange
    for (const other of this.#byGroup.get(groupOf(subject))!.touching(span.from, span.to)) {
      const isWithin = other !== cachedRange && other.isFilled && containsSpan(span, other.span)
      if (isWithin && isSameScope(other.subject, subject)) this.drop(other)
    }
    this.#trim()
  }

  /** Runs `change`, which may change the size and the span of a cached range. */
  #change<Result>(cachedRange: CachedRange, change: () => Result): Result {
    const { sizeBytes, span, subject } = cachedRange
    const result = change()
    this.#sizeBytes += cachedRange.sizeBytes - sizeBytes
    if (cachedRange.span === span) return result
    const index = this.#byGroup.get(groupOf(subject))!
    index.delete(cachedRange, span)
    index.add(cachedRange, cachedRange.span)
    return result
  }

  drop(cachedRange: CachedRange): void {
    if (!this.#cachedRanges.delete(cachedRange)) return
    this.#ahead.delete(cachedRange)
    this.#sizeBytes -= cachedRange.sizeBytes
    const group = groupOf(cachedRange.subject)
    const index = this.#byGroup.get(group)!
    index.delete(cachedRange, cachedRange.span)
    if (index.size === 0) this.#byGroup.delete(group)
  }

  onWrite(write: KvWrite): void {
    if (this.#byGroup.size === 0) return
    this.#update(this.#byGroup.get(write.bucket), write)
    this.#update(this.#byGroup.get(shardGroupOf(write.bucket)), write)
    this.#update(this.#byGroup.get(WIDE_GROUP), write)
    this.#trim()
  }

  #update(index: SpanIndex<CachedRange> | undefined, write: KvWrite): void {
    if (index === undefined || !isValueRecord(write.key)) return
    const record = parseRecordKey(write.key)
    if (record.kind !== 'value') return
    for (const cachedRange of index.touching(record.key, record.key)) {
      const { buckets, database, generations } = cachedRange.subject
      // A bucket outside the range has no generation here.
      if (database !== record.database || generations[write.bucket - buckets.first] !== record.generation) continue
      this.#change(cachedRange, () => cachedRange.write(record.key, write.value))
    }
  }

  onBlockWrite(block: AppliedBlock): void {
    if ([block.bucket, shardGroupOf(block.bucket), WIDE_GROUP].some((group) => this.#byGroup.has(group)))
      block.forEachWrite((write) => {
        this.onWrite(write)
      })
  }

  forget(): void {
    for (const cachedRange of this.#cachedRanges) this.drop(cachedRange)
  }

  #trim(): void {
    if (this.#sizeBytes <= this.#bytesMax) return
    // Evict down to 98 % of the limit, so that this loop runs less often. Each new iteration over a `Set` is costly,
    // because it has to skip the entries deleted before.
    for (const cachedRange of this.#cachedRanges) {
      if (this.#sizeBytes <= 0.98 * this.#bytesMax) return
      if (!cachedRange.isUsed) this.drop(cachedRange)
      else if (this.#cachedRanges.delete(cachedRange)) this.#cachedRanges.add(cachedRange)
      cachedRange.isUsed = false
    }
  }
}

const shardGroupOf = (bucket: number): number => BUCKET_COUNT + indexShardOf(bucket)

/** Cached ranges are grouped by their bucket, or else by their shard of the key index. All wider ones form one group. */
function groupOf({ buckets: { first, last } }: CacheScope): number {
  if (first === last) return first
  return indexShardOf(first) === indexShardOf(last) ? shardGroupOf(first) : WIDE_GROUP
}

const isSameScope = (subject: CacheScope, { buckets, database, generations, reverse, values }: CacheScope): boolean =>
  subject.buckets.first === buckets.first &&
  subject.buckets.last === buckets.last &&
  subject.database === database &&
  subject.reverse === reverse &&
  subject.values === values &&
  (subject.generations === generations || subject.generations.every((generation, at) => generation === generations[at]))
