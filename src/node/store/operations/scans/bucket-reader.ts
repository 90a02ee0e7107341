import { BUCKET_COUNT } from '../../../../base/index.ts'
import type { BucketRange } from '../../../../base/index.ts'
import { clientKeyOf, hasExpired } from '../../../../core/kv/index.ts'
import { foundBytes } from '../../../../../protocols/kv/index.ts'
import type { FoundKey, KeySpan, ScanQuery } from '../../../../../protocols/kv/index.ts'
import type { RequestQueue } from '../../../partitions/index.ts'
import type { SourceRead, SourceResult } from './index-reader.ts'
import { containsSpan, endOf, spanAfter, spanOf, startOf, withStart } from './key-spans.ts'
import type { ListingCache } from './listing-cache.ts'
import { countOfFullPage } from './page-merge.ts'
import type { PageLimits, PagePart, RunRead } from './page-merge.ts'
import { toFoundKey, CACHED_RANGE_BYTES } from './cached-range.ts'
import type { CachedKeys, CachedRange, CacheScope } from './cached-range.ts'

/**
 * Each read of a bucket in a scan requests this many times as many keys as the previous read of that bucket, as far as
 * memory allows.
 */
const GROWTH_FACTOR = 3
/**
 * A scan skips expired keys, and other partitions' keys in the key index. So it reads this many extra records for each
 * one that it has skipped in a source. The sources that are read together get at most `SKIPPED_AHEAD_MAX` extra records in total.
 */
const SKIPPED_FACTOR = 3
const SKIPPED_AHEAD_MAX = 10_000
/**
 * The number of result pages that stay cached for a key scan that clients request repeatedly. For other scans, only the
 * first page stays cached.
 */
const REPEATED_PAGES_MAX = 8

/** One bucket read, divided into the keys that were cached when it was planned and the rest to read from disk. */
export interface PlannedRead {
  readonly request: RunRead<BucketRange>
  /** The disk read. Undefined if the cache has the complete result. */
  readonly disk: SourceRead | undefined
  readonly known: CachedKeys
  /**
   * Set if the result of the disk read may be cached. `cachedRange` is the cache entry that the read will fill.
   * `before` is the entry for the preceding key range, if any, and `keys` are the keys that are copied from that entry
   * into the new one.
   */
  readonly next?: {
    readonly cachedRange: CachedRange
    readonly before: CachedRange | undefined
    readonly keys: FoundKey[]
  }
}

const NOTHING_KNOWN: CachedKeys = { keys: [], end: 'cached-range' }
const ALL_KEYS = spanOf({})
const NO_KEYS: PagePart = { keys: [], after: undefined }

/**
 * Reads the sources of one scan query: single buckets, or ranges of buckets through the key index. Keys come from the cached key ranges as far as those reach, and from the disk
 * beyond them.
 */
export class BucketReader {
  readonly #cache: ListingCache
  readonly #queue: RequestQueue
  readonly #query: ScanQuery
  /** The part of the scan's key range that has not been read yet. */
  readonly #span: KeySpan
  /** Whether several buckets are merged. Otherwise the page takes all that it can from one source, and then the next. */
  readonly #isMerge: boolean
  readonly #values: CacheScope['values']
  readonly #skippedCounts = new Map<BucketRange, number>()
  /** The sources that were read from the disk. */
  readonly #read = new Set<BucketRange>()
  /**
   * The limits of the scan query's first disk read. They show how many of a result page's keys and bytes one bucket is
   * expected to supply.
   */
  #share: PageLimits | undefined

  constructor(cache: ListingCache, queue: RequestQueue, query: ScanQuery) {
    this.#cache = cache
    this.#queue = queue
    this.#query = query
    this.#span = spanAfter(query.span, query.after, query.reverse)
    this.#isMerge = query.order === 'bytes' && query.buckets.first !== query.buckets.last
    this.#values = !query.withValues ? 'none' : this.#isMerge ? 'small' : 'all'
  }

  skippedCountIn(source: BucketRange): number {
    return this.#skippedCounts.get(source) ?? 0
  }

  get hasSkipped(): boolean {
    return this.#skippedCounts.size > 0
  }

  /** The number of the scan's keys in a source, if the cache has all of them. Otherwise Infinity. */
  cachedCountIn(source: BucketRange): number {
    const cachedRange = this.#cache.find(this.#cacheScopeOf(source), this.#span)
    return cachedRange && containsSpan(cachedRange.span, this.#span) ? cachedRange.countIn(this.#span) : Infinity
  }

  /**
   * Caches that a source is empty. Listing its future keys then needs no disk read, which would have to skip all its
   * tombstones.
   */
  noteEmpty(source: BucketRange): void {
    if (!this.#cache.isEnabled || this.#aheadBytes(source) < CACHED_RANGE_BYTES) return
    const subject = this.#cacheScopeOf(source)
    const known = this.#cache.find(subject, this.#span)
    if (known === undefined || !containsSpan(known.span, this.#span))
      this.#cache.fill(this.#cache.begin(subject, ALL_KEYS, this.#aheadBytes(source)), NO_KEYS)
  }

  /**
   * Serves a bucket read from the cache, or returns undefined if the disk is needed. In a merge, the result may have
   * fewer keys than requested, because the page may need no more from this source. Otherwise it has to be complete, so
   * that the page of a single bucket is from one point in time.
   */
  fromMemory(request: RunRead<BucketRange>, timeMs: number): PagePart | undefined {
    this.#share ??= request
    const { known } = this.#lookUp(request)
    if (known.end === 'cached-range' && (!this.#isMerge || known.keys.length === 0)) return undefined
    return this.#withoutExpired(request, partOf(known), timeMs)
  }

  /**
   * Plans the read of one bucket: which keys come from the cache, and which from the disk. No write may be applied
   * between this call and the start of the disk read.
   * @param readCount how many bucket reads are sent to the disk together, including this one
   */
  plan(request: RunRead<BucketRange>, readCount: number): PlannedRead {
    const { reverse, buckets } = this.#query
    const { source } = request.run
    const subject = this.#cacheScopeOf(source)
    const { cachedRange: before, known } = this.#lookUp(request)
    if (known.end !== 'cached-range') return { request, disk: undefined, known }
    const limits = this.#limitsOf(request, known, before)
    const span = before === undefined ? limits.span : withStart(limits.span, endOf(before.span, reverse), reverse)
    const skippedCount = SKIPPED_FACTOR * this.skippedCountIn(source)
    const disk: SourceRead = {
      buckets: source,
      generations: subject.generations,
      span,
      reverse,
      countMax: limits.countMax + Math.min(Math.ceil(SKIPPED_AHEAD_MAX / readCount), skippedCount),
      bytesMax: limits.bytesMax,
      headsSuffice: this.#values === 'none' ? 'all' : this.#values === 'small'
    }
    if (!this.#cache.isEnabled) return { request, disk, known }
    // The new cached range also gets the cached keys that this query has already read. The page may end before those
    // keys, and the scan's next page then needs them again.
    const after = this.#isMerge || source.first === buckets.first ? this.#query.after : undefined
    const { passed, keys = [] } = before?.divide(spanAfter(this.#query.span, after, reverse)) ?? {}
    const full = before === undefined ? span : withStart(span, startOf(before.span, reverse), reverse)
    const cachedRange = this.#cache.begin(subject, spanAfter(full, passed, reverse), this.#aheadBytes(source))
    cachedRange.readCount = limits.countMax
    cachedRange.keptCount =
      before === undefined ? Number(after === undefined) : Math.max(0, before.keptCount - Number(passed !== undefined))
    return { request, disk, known, next: { cachedRange, before, keys } }
  }

  /** Drops the cached range that a planned read was going to fill. Called if the read's result will not be cached. */
  cancel({ next }: PlannedRead): void {
    if (next !== undefined) this.#cache.drop(next.cachedRange)
  }

  /**
   * Completes a planned read and returns its keys, or undefined if the disk skipped the read to limit its memory.
   * @param timeMs the time when the read was planned, which decides what has expired
   * @param loggedMs the partition's time according to its Raft log, at that same moment
   */
  end(planned: PlannedRead, result: SourceResult | undefined, timeMs: number, loggedMs: number): PagePart | undefined {
    const { request, known, next } = planned
    if (result === undefined) return this.#withoutExpired(request, partOf(known), timeMs)
    const { records, isExhausted, after, skippedCount = 0 } = result
    const isLeftOut = !isExhausted && after === undefined
    const isKept = next !== undefined && !isLeftOut && records.every(({ damage }) => damage === undefined)
    if (!isKept) this.cancel(planned)
    if (isLeftOut) return undefined
    const { source } = request.run
    this.#read.add(source)
    if (skippedCount > 0) this.#noteSkipped(source, skippedCount)
    const read = records.map(({ key, stored, damage, valueBytes }) =>
      toFoundKey(clientKeyOf(key), stored, damage === undefined ? this.#values : 'none', valueBytes)
    )
    if (isKept)
      this.#cache.fill(next.cachedRange, { keys: next.keys.concat(withoutExpired(read, loggedMs)), after }, next.before)
    const { keys: knownKeys } = this.#withoutExpired(request, { keys: known.keys, after }, timeMs)
    const { keys: readKeys } = this.#withoutExpired(request, { keys: read, after }, result.timeMs ?? timeMs)
    const part = { keys: knownKeys.concat(readKeys), after }
    const count = isKept ? countOfFullPage(part.keys, request) : undefined
    if (count === undefined || count === part.keys.length) return part
    return { keys: part.keys.slice(0, count), after: part.keys[count - 1]?.key }
  }

  #aheadBytes({ first, last }: BucketRange): number {
    return this.#cache.aheadBytes(this.#isMerge ? BUCKET_COUNT / (last - first + 1) : 1)
  }

  #cacheScopeOf(buckets: BucketRange): CacheScope {
    const { database, reverse } = this.#query
    const generations = this.#queue.machine.counts.generationsOf(database, buckets)
    return { buckets, database, generations, reverse, values: this.#values }
  }

  #spanOf({ span, after, reverse }: RunRead<BucketRange>): KeySpan {
    return span === this.#query.span && after === this.#query.after ? this.#span : spanAfter(span, after, reverse)
  }

  #lookUp(request: RunRead<BucketRange>): {
    readonly cachedRange: CachedRange | undefined
    readonly known: CachedKeys
  } {
    const span = this.#spanOf(request)
    const cachedRange = this.#cache.find(this.#cacheScopeOf(request.run.source), span)
    if (cachedRange === undefined) return { cachedRange, known: NOTHING_KNOWN }
    if (request.after === undefined) cachedRange.keptCount = REPEATED_PAGES_MAX
    const countMax = request.countMax + SKIPPED_FACTOR * this.skippedCountIn(request.run.source)
    const known = this.#cache.read(
      cachedRange,
      span,
      { countMax, bytesMax: request.bytesMax },
      this.#queue.machine.counts.timeMs
    )
    this.#queue.countRead(known.keys.reduce((sum, found) => sum + foundBytes(found), 0))
    return { cachedRange, known }
  }

  /**
   * Computes the key range and the limits on keys and bytes for a scan's disk read. A query's first read of a bucket
   * may read ahead, depending on how many keys the scan has already read and on the cache's free memory. The limits in
   * `request` are not used unchanged: its creator (`PageMerge`) deliberately requests too much, to avoid further reads.
   */
  #limitsOf(
    request: RunRead<BucketRange>,
    known: CachedKeys,
    before: CachedRange | undefined
  ): Pick<PageLimits, 'span' | 'countMax' | 'bytesMax'> {
    const countMax = Math.max(1, request.countMax - known.keys.length)
    const bytesMax = known.keys.reduce((left, found) => left - foundBytes(found), request.bytesMax)
    if (!this.#cache.isEnabled || this.#read.has(request.run.source))
      return { span: this.#spanOf(request), countMax, bytesMax }
    const aheadBytes = this.#aheadBytes(request.run.source)
    const aheadCount =
      before === undefined ? 0 : Math.min(GROWTH_FACTOR * before.readCount, Math.ceil(aheadBytes / before.meanKeyBytes))
    const span = spanAfter(this.#query.span, request.after, request.reverse)
    if (!this.#isMerge) return { span, countMax: Math.max(countMax, aheadCount), bytesMax }
    const share = this.#share ?? request
    // `share.bytesMax` is this bucket's part of the page's byte limit. An average page takes about a quarter of that
    // from one bucket, so the disk read's byte limit is at least that quarter.
    return {
      span,
      countMax: Math.max(Math.min(countMax, share.countMax), aheadCount),
      bytesMax: Math.max(aheadBytes, Math.ceil(share.bytesMax / 4))
    }
  }

  #withoutExpired({ run: { source } }: RunRead<BucketRange>, part: PagePart, timeMs: number): PagePart {
    const keys = withoutExpired(part.keys, timeMs)
    if (keys === part.keys) return part
    this.#noteSkipped(source, part.keys.length - keys.length)
    return { keys, after: part.after }
  }

  #noteSkipped(source: BucketRange, count: number): void {
    this.#skippedCounts.set(source, this.skippedCountIn(source) + count)
  }
}

const partOf = ({ keys, end }: CachedKeys): PagePart => ({ keys, after: end === 'span' ? undefined : keys.at(-1)?.key })

/** Filters out expired keys. Returns the same array in the usual case that there are none. */
function withoutExpired(keys: readonly FoundKey[], timeMs: number): readonly FoundKey[] {
  for (const found of keys) if (hasExpired(found, timeMs)) return keys.filter((each) => !hasExpired(each, timeMs))
  return keys
}
