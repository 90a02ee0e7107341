import { textHash } from '../../base/index.js'
import type { Bucket } from '../../base/index.js'
import { isValueRecord, parseRecordKey } from '../../core/kv/index.js'
import type { AppliedBlock, KvWrite, OverlayObserver } from '../../core/kv/index.js'
import type { KeySpan } from '../../../protocols/kv/index.js'
import { compareEdges, containsSpan, endOf, startOf } from './key-spans.js'
import type { PageLimits, PagePart } from './page-merge.js'
import { Stretch } from './stretch.js'
import type { Known, Subject } from './stretch.js'

/** Every write to a bucket is compared with the bucket's cached ranges, so there must be few. */
const BUCKET_STRETCHES_MAX = 32
/** How many queries are remembered, to recognise one that is repeated. */
const SEEN_COUNT_MAX = 2048
/**
 * A cached range that is unused for one to two intervals of this many ms is evicted, so that writes no longer have to
 * update it.
 */
const SWEEP_MS = 60_000
/** The share of the memory that scans in progress divide among their buckets. The rest is for repeated listings. */
const AHEAD_SHARE = 0.6
/** The read-ahead limit in bytes. At this size, a read's fixed cost is already negligible. */
const AHEAD_BYTES_MAX = 128 * 1024

/**
 * Caches the key ranges that scans have read. Every applied write updates them, so they always show the applied state
 * (`DESIGN.md`, "Scans").
 */
export class ListingCache implements OverlayObserver {
  readonly #bytesMax: number
  /** All cached ranges, in eviction order (second-chance algorithm). */
  readonly #stretches = new Set<Stretch>()
  /** Each bucket's cached ranges, least recently used first. */
  readonly #byBucket = new Map<Bucket, Stretch[]>()
  /** The cached ranges that hold the read-ahead of an unfinished scan. */
  readonly #ahead = new Set<Stretch>()
  readonly #seen = new Set<number>()
  #sweepAtMs = 0
  #sizeBytes = 0

  /** @param bytesMax 0 disables the cache */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get isEnabled(): boolean {
    return this.#bytesMax > 0
  }

  get nextDeadlineMs(): number {
    return this.#stretches.size > 0 ? this.#sweepAtMs : Infinity
  }

  tick(nowMs: number): void {
    if (nowMs < this.nextDeadlineMs) return
    for (const stretch of this.#stretches) {
      if (stretch.isIdle) this.drop(stretch)
      stretch.isIdle = true
    }
    this.#sweepAtMs = nowMs + SWEEP_MS
  }

  /** Whether a query with this description was made lately. */
  isRepeated(text: string): boolean {
    const hash = textHash(text)
    if (this.#seen.has(hash)) return true
    if (this.#seen.size === SEEN_COUNT_MAX) this.#seen.clear()
    this.#seen.add(hash)
    return false
  }

  /** How many bytes a scan of this many buckets may read ahead in each. */
  aheadBytes(bucketCount: number): number {
    return Math.min(
      AHEAD_BYTES_MAX,
      Math.floor((AHEAD_SHARE * this.#bytesMax) / Math.max(bucketCount, this.#ahead.size))
    )
  }

  /**
   * Finds a cached range that contains the start of `span`, or ends exactly there.
   * @param choice `last`: the most recently used range, which is faster to find; `farthest`: the range that reaches
   * farthest
   */
  find(subject: Subject, span: KeySpan, choice: 'last' | 'farthest'): Stretch | undefined {
    const stretches = this.#byBucket.get(subject.bucket)
    if (stretches === undefined) return undefined
    const { reverse } = subject
    const start = startOf(span, reverse)
    let best: Stretch | undefined
    for (let at = stretches.length - 1; at >= 0 && (best === undefined || choice === 'farthest'); at--) {
      const stretch = stretches[at] as Stretch
      if (!isAbout(stretch, subject) || compareEdges(startOf(stretch.span, reverse), start, reverse) > 0) continue
      if (compareEdges(endOf(stretch.span, reverse), best ? endOf(best.span, reverse) : start, reverse) >= 0)
        best = stretch
    }
    if (best === undefined) return undefined
    if (stretches.at(-1) !== best) stretches.push(...stretches.splice(stretches.indexOf(best), 1))
    best.isUsed = true
    best.isIdle = false
    return best
  }

  /** `Stretch.read`, which may change the cached range's size. */
  read(stretch: Stretch, span: KeySpan, limits: Pick<PageLimits, 'countMax' | 'bytesMax'>, loggedMs: number): Known {
    this.#sizeBytes -= stretch.sizeBytes
    const known = stretch.read(span, limits, loggedMs)
    this.#sizeBytes += stretch.sizeBytes
    this.#trim()
    return known
  }

  /**
   * Creates a cached range, on the same state that its disk read will see. The caller has to `fill` or `drop` it.
   * @param roomBytes by how much writes may make it grow
   */
  begin(subject: Subject, span: KeySpan, roomBytes: number): Stretch {
    // Copy the bounds: they may be views that keep a large frame in memory.
    const own = { from: new Uint8Array(span.from), to: span.to && new Uint8Array(span.to) }
    const stretch = new Stretch(subject, own, roomBytes)
    const stretches = this.#byBucket.get(subject.bucket) ?? []
    this.#byBucket.set(subject.bucket, stretches)
    this.#stretches.add(stretch)
    this.#sizeBytes += stretch.sizeBytes
    if (stretches.push(stretch) > BUCKET_STRETCHES_MAX) this.drop(stretches[0] as Stretch)
    return stretch
  }

  /**
   * Fills a cached range, unless it has been dropped meanwhile, and drops the cached ranges that lie within it.
   * @param before the cached range that it continues
   */
  fill(stretch: Stretch, { keys, after }: PagePart, before?: Stretch): void {
    if (!this.#stretches.has(stretch)) return
    this.#sizeBytes -= stretch.sizeBytes
    stretch.fill(keys, after)
    this.#sizeBytes += stretch.sizeBytes
    if (stretch.sizeBytes > this.#bytesMax) return this.drop(stretch)
    if (before !== undefined) {
      this.#ahead.delete(before)
      before.isUsed = false
      stretch.isUsed = true
      if (after !== undefined) this.#ahead.add(stretch)
      if (before.keptCount === 0) this.drop(before)
    }
    const { subject, span } = stretch
    for (const other of this.#byBucket.get(subject.bucket)?.filter((each) => each !== stretch) ?? [])
      if (isAbout(other, subject) && containsSpan(span, other.span)) this.drop(other)
    this.#trim()
  }

  drop(stretch: Stretch): void {
    if (!this.#stretches.delete(stretch)) return
    this.#ahead.delete(stretch)
    this.#sizeBytes -= stretch.sizeBytes
    const { bucket } = stretch.subject
    const stretches = this.#byBucket.get(bucket) as Stretch[]
    stretches.splice(stretches.indexOf(stretch), 1)
    if (stretches.length === 0) this.#byBucket.delete(bucket)
  }

  written(write: KvWrite): void {
    if (this.#byBucket.size === 0) return
    const stretches = this.#byBucket.get(write.bucket)
    if (stretches === undefined || !isValueRecord(write.key)) return
    const record = parseRecordKey(write.key)
    if (record.kind !== 'value') return
    for (const stretch of stretches) {
      if (stretch.subject.database !== record.database || stretch.subject.generation !== record.generation) continue
      this.#sizeBytes -= stretch.sizeBytes
      stretch.write(record.key, write.value)
      this.#sizeBytes += stretch.sizeBytes
    }
    this.#trim()
  }

  blockWritten(block: AppliedBlock): void {
    if (this.#byBucket.has(block.bucket))
      block.forEachWrite((write) => {
        this.written(write)
      })
  }

  forget(): void {
    for (const stretch of this.#stretches) this.drop(stretch)
  }

  #trim(): void {
    if (this.#sizeBytes <= this.#bytesMax) return
    // Evict more than necessary, because each new iteration of a `Set` has to skip its deleted entries.
    for (const stretch of this.#stretches) {
      if (this.#sizeBytes <= 0.98 * this.#bytesMax) return
      if (!stretch.isUsed) this.drop(stretch)
      else if (this.#stretches.delete(stretch)) this.#stretches.add(stretch)
      stretch.isUsed = false
    }
  }
}

const isAbout = ({ subject, isFilled }: Stretch, { database, generation, reverse, values }: Subject): boolean =>
  isFilled &&
  subject.database === database &&
  subject.generation === generation &&
  subject.reverse === reverse &&
  subject.values === values
