import { BUCKET_COUNT, keyText } from '../../base/index.js'
import type { Bucket } from '../../base/index.js'
import { hasEnded, parseRecordKey, valueRecordRange } from '../../core/kv/index.js'
import { foundBytes } from '../../../protocols/kv/index.js'
import type { FoundKey, KeySpan, ScanQuery } from '../../../protocols/kv/index.js'
import type { BucketRead, BucketResult } from '../persistence/range-reader.js'
import type { RequestQueue } from '../replicas/request-queue.js'
import { containsSpan, endOf, spanAfter, spanOf, startOf, withStart } from './key-spans.js'
import type { ListingCache } from './listing-cache.js'
import { countOfFullPage } from './page-merge.js'
import type { PageLimits, PagePart, RunRead } from './page-merge.js'
import { foundOf, STRETCH_BYTES } from './stretch.js'
import type { Known, Stretch, Subject } from './stretch.js'

/** Each read of a bucket in a scan asks for this many times the keys of the one before, as far as memory allows. */
const GROWTH_FACTOR = 3
/**
 * A bucket in which expired keys were met is read further ahead, by this many records for each of them, but by
 * `EXPIRED_AHEAD_MAX` in a whole round.
 */
const EXPIRED_FACTOR = 3
const EXPIRED_AHEAD_MAX = 10_000
/** This many pages of a repeated listing stay in memory. Of any other scan, only the first does. */
const REPEATED_PAGES_MAX = 8

/** One read of a round, as it was planned at the round's moment. */
export interface PlannedRead {
  readonly asked: RunRead<Bucket>
  /** Undefined if memory has the whole answer. */
  readonly disk: BucketRead | undefined
  readonly known: Known
  /** The stretch that the read will fill, the one that this continues, and the keys that it takes over from that. */
  readonly next?: { readonly stretch: Stretch; readonly before: Stretch | undefined; readonly keys: FoundKey[] }
}

const NOTHING_KNOWN: Known = { keys: [], end: 'stretch' }
const ALL_KEYS = spanOf({})
const NO_KEYS: PagePart = { keys: [], after: undefined }

/** Carries out one query's reads of buckets: from the stretches in memory, and behind them from the disk. */
export class BucketReader {
  readonly #cache: ListingCache
  readonly #queue: RequestQueue
  readonly #query: ScanQuery
  /** What is left of the query's span. */
  readonly #span: KeySpan
  readonly #isOneBucket: boolean
  /** A walk in the order `any` finishes bucket after bucket, and has nothing to read ahead. */
  readonly #usesCache: boolean
  /**
   * A first page of many buckets may well be the last. So at first, only those of its reads are kept that have reached
   * the end of the span, which may lie before many deleted keys.
   */
  readonly #isFirstTime: boolean
  readonly #values: Subject['values']
  readonly #expiredCounts = new Map<Bucket, number>()
  /** The buckets that were read from the disk. */
  readonly #read = new Set<Bucket>()
  /** The limits of the query's first read: a bucket's share of the page. */
  #share: PageLimits | undefined

  constructor(cache: ListingCache, queue: RequestQueue, query: ScanQuery) {
    this.#cache = cache
    this.#queue = queue
    this.#query = query
    this.#span = spanAfter(query.span, query.after, query.reverse)
    this.#isOneBucket = query.buckets.first === query.buckets.last
    const isMerge = query.order === 'bytes' && !this.#isOneBucket
    this.#usesCache = cache.isEnabled && (isMerge || this.#isOneBucket)
    this.#isFirstTime =
      this.#usesCache &&
      isMerge &&
      query.after === undefined &&
      !cache.isRepeated(`${query.buckets.first} ${keyText(startOf(query.span, query.reverse) ?? ALL_KEYS.from)}`)
    this.#values = !query.withValues ? 'none' : isMerge ? 'small' : 'all'
  }

  get hasMetExpired(): boolean {
    return this.#expiredCounts.size > 0
  }

  /**
   * Notes that a bucket has no keys now. Its next keys then need no read, which would have to pass over all that was
   * ever deleted there.
   */
  noteEmpty(bucket: Bucket): void {
    if (!this.#usesCache || this.#aheadBytes < STRETCH_BYTES) return
    const subject = this.#subjectOf(bucket)
    const known = this.#cache.find(subject, this.#span, 'last')
    if (known === undefined || !containsSpan(known.span, this.#span))
      this.#cache.fill(this.#cache.begin(subject, ALL_KEYS, this.#aheadBytes), NO_KEYS)
  }

  /**
   * The answer from memory, if that has one. One of many buckets may answer with fewer keys than it was asked for,
   * because the merge may need no more. A page of a single bucket is from one moment.
   */
  fromMemory(asked: RunRead<Bucket>, timeMs: number): PagePart | undefined {
    this.#share ??= asked
    const { known } = this.#lookUp(asked, this.#isOneBucket ? 'farthest' : 'last')
    if (known.end === 'stretch' && (this.#isOneBucket || known.keys.length === 0)) return undefined
    return this.#withoutExpired(asked, partOf(known), timeMs)
  }

  /** To be called at the moment that the disk's reads see. @param readCount how many reads the round has */
  plan(asked: RunRead<Bucket>, readCount: number): PlannedRead {
    const { database, reverse, after } = this.#query
    const subject = this.#subjectOf(asked.run.source)
    const { bucket } = subject
    const { stretch: before, known } = this.#lookUp(asked, 'farthest')
    if (known.end !== 'stretch') return { asked, disk: undefined, known }
    const limits = this.#limitsOf(asked, known, before)
    const span = before === undefined ? limits.span : withStart(limits.span, endOf(before.span, reverse), reverse)
    const expiredCount = EXPIRED_FACTOR * (this.#expiredCounts.get(bucket) ?? 0)
    const { from, to } = valueRecordRange(database, subject.generation, span)
    const disk: BucketRead = {
      bucket,
      from,
      to,
      reverse,
      countMax: limits.countMax + Math.min(Math.ceil(EXPIRED_AHEAD_MAX / readCount), expiredCount),
      bytesMax: limits.bytesMax,
      headsSuffice: this.#values !== 'all',
      givesDamage: true
    }
    if (!this.#usesCache) return { asked, disk, known }
    // The new stretch keeps what the query has read, because the page may end before it.
    const { passed, keys = [] } = before?.divide(this.#span) ?? {}
    const whole = before === undefined ? span : withStart(span, startOf(before.span, reverse), reverse)
    const stretch = this.#cache.begin(subject, spanAfter(whole, passed, reverse), this.#aheadBytes)
    stretch.readCount = limits.countMax
    stretch.keptCount =
      before === undefined ? Number(after === undefined) : Math.max(0, before.keptCount - Number(passed !== undefined))
    return { asked, disk, known, next: { stretch, before, keys } }
  }

  /** Ends a planned read that has no use. */
  cancel({ next }: PlannedRead): void {
    if (next !== undefined) this.#cache.drop(next.stretch)
  }

  /**
   * Ends a planned read. Undefined if the disk has left it out, to limit its memory.
   * @param timeMs hides keys, as it was when the read was planned; `loggedMs` is the logged time of that moment
   */
  end(planned: PlannedRead, result: BucketResult | undefined, timeMs: number, loggedMs: number): PagePart | undefined {
    const { asked, known, next } = planned
    if (result === undefined) return this.#withoutExpired(asked, partOf(known), timeMs)
    const { records, rest, last } = result
    const isLeftOut = rest !== undefined && last === undefined
    const isWanted = !this.#isFirstTime || rest === undefined || next?.before !== undefined
    const isKept = next !== undefined && isWanted && !isLeftOut && records.every(({ damage }) => damage === undefined)
    if (!isKept) this.cancel(planned)
    if (isLeftOut) return undefined
    this.#read.add(asked.run.source)
    const read = records.map(({ key, stored, damage, valueBytes }) =>
      foundOf(clientKeyOf(key), stored, damage === undefined ? this.#values : 'none', valueBytes)
    )
    const after = rest === undefined || last === undefined ? undefined : clientKeyOf(last)
    if (isKept)
      this.#cache.fill(next.stretch, { keys: next.keys.concat(withoutExpired(read, loggedMs)), after }, next.before)
    const part = this.#withoutExpired(asked, { keys: known.keys.concat(read), after }, timeMs)
    const count = isKept ? countOfFullPage(part.keys, asked) : undefined
    if (count === undefined || count === part.keys.length) return part
    return { keys: part.keys.slice(0, count), after: part.keys[count - 1]?.key }
  }

  get #aheadBytes(): number {
    return this.#cache.aheadBytes(this.#isOneBucket ? 1 : BUCKET_COUNT)
  }

  #subjectOf(bucket: Bucket): Subject {
    const { database, reverse } = this.#query
    const generation = this.#queue.machine.counts.generation(bucket, database)
    return { bucket, database, generation, reverse, values: this.#values }
  }

  #spanOf({ span, after, reverse }: RunRead<Bucket>): KeySpan {
    return span === this.#query.span && after === this.#query.after ? this.#span : spanAfter(span, after, reverse)
  }

  #lookUp(
    asked: RunRead<Bucket>,
    choice: 'last' | 'farthest'
  ): { readonly stretch: Stretch | undefined; readonly known: Known } {
    const span = this.#spanOf(asked)
    const stretch = this.#usesCache ? this.#cache.find(this.#subjectOf(asked.run.source), span, choice) : undefined
    if (stretch === undefined) return { stretch, known: NOTHING_KNOWN }
    if (asked.after === undefined) stretch.keptCount = REPEATED_PAGES_MAX
    // Objects take three times the memory, which the stretches of 1,024 buckets do not have.
    stretch.isRepeated ||= this.#isOneBucket && stretch.keptCount > 1
    const countMax = asked.countMax + EXPIRED_FACTOR * (this.#expiredCounts.get(asked.run.source) ?? 0)
    const known = this.#cache.read(
      stretch,
      span,
      { countMax, bytesMax: asked.bytesMax },
      this.#queue.machine.counts.timeMs
    )
    this.#queue.countRead(known.keys.reduce((sum, found) => sum + foundBytes(found), 0))
    return { stretch, known }
  }

  /**
   * How much to read of the disk. A query's first read of a bucket goes by the scan's progress and the memory, and not
   * by what the merge asks for: to save rounds, that asks for more than it is likely to need.
   */
  #limitsOf(
    asked: RunRead<Bucket>,
    known: Known,
    before: Stretch | undefined
  ): Pick<PageLimits, 'span' | 'countMax' | 'bytesMax'> {
    const countMax = Math.max(1, asked.countMax - known.keys.length)
    const bytesMax = known.keys.reduce((left, found) => left - foundBytes(found), asked.bytesMax)
    if (!this.#usesCache || this.#read.has(asked.run.source)) return { span: this.#spanOf(asked), countMax, bytesMax }
    const aheadBytes = this.#aheadBytes
    const aheadCount =
      before === undefined ? 0 : Math.min(GROWTH_FACTOR * before.readCount, Math.ceil(aheadBytes / before.meanKeyBytes))
    const span = spanAfter(this.#query.span, asked.after, asked.reverse)
    if (this.#isOneBucket) return { span, countMax: Math.max(countMax, aheadCount), bytesMax }
    const share = this.#share ?? asked
    // A quarter of a bucket's share of the bytes is what it has in an average page.
    return {
      span,
      countMax: Math.max(Math.min(countMax, share.countMax), aheadCount),
      bytesMax: Math.max(aheadBytes, Math.ceil(share.bytesMax / 4))
    }
  }

  #withoutExpired({ run: { source } }: RunRead<Bucket>, part: PagePart, timeMs: number): PagePart {
    const keys = withoutExpired(part.keys, timeMs)
    if (keys === part.keys) return part
    this.#expiredCounts.set(source, (this.#expiredCounts.get(source) ?? 0) + part.keys.length - keys.length)
    return { keys, after: part.after }
  }
}

const partOf = ({ keys, end }: Known): PagePart => ({ keys, after: end === 'span' ? undefined : keys.at(-1)?.key })

/** The same array if no key has expired, which is usual. */
function withoutExpired(keys: readonly FoundKey[], timeMs: number): readonly FoundKey[] {
  for (const found of keys) if (hasEnded(found, timeMs)) return keys.filter((each) => !hasEnded(each, timeMs))
  return keys
}

/** The client's key in the key of a value's record. */
function clientKeyOf(record: Uint8Array): Uint8Array {
  const parsed = parseRecordKey(record)
  return parsed.kind === 'value' ? parsed.key : record
}
