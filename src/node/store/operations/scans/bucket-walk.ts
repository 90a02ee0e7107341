import { compareKeys, toBucket } from '../../../../base/index.ts'
import type { Bucket, BucketRange } from '../../../../base/index.ts'
import { bucketOf } from '../../../../core/placement/index.ts'
import { foundBytes } from '../../../../../protocols/kv/index.ts'
import type { FoundKey, ScanQuery, ScanResult } from '../../../../../protocols/kv/index.ts'
import { countOfFullPage } from './page-merge.ts'
import type { PageLimits, PagePart, Run, RunRead } from './page-merge.ts'

/**
 * If a round of reads has not filled the page, the next round reads more buckets ahead, based on the share of keys that
 * have matched so far. This read-ahead (the "reach") grows by at most this factor per round.
 */
const REACH_FACTOR = 4
/** The first round reads at most this many buckets. They show how densely the span's keys fill the others. */
const SAMPLE_COUNT = 4

/**
 * Collects a page of a scan with the order `any`, by reading one bucket after another instead of sorting the keys. Has
 * the same calling protocol as `PageMerge`. The resume key `limits.after` applies only to the first bucket.
 */
export class BucketWalk {
  readonly #limits: PageLimits
  readonly #keyCountOf: (bucket: Bucket) => number
  readonly #buckets: BucketRange
  /** The buckets with keys before `#nextBucket` that have not been read to their end yet, in order. */
  readonly #runs: Array<Run<BucketRange>> = []
  #nextBucket: number
  readonly #keys: FoundKey[] = []
  #sizeBytes = 0
  #reach = 1
  /**
   * An upper bound on the number of keys in the buckets that have been read completely: the sum of their `keyCountOf`.
   */
  #passedCount = 0
  #passedRunCount = 0
  /** The first bucket that was not yet completely read when `nextReads` last planned a batch of disk reads. */
  #roundBucket: Bucket | undefined

  /**
   * @param keyCountOf returns an upper bound on the number of keys in a bucket. The bound decides how many buckets are
   * read together
   */
  constructor(limits: PageLimits, buckets: BucketRange, keyCountOf: (bucket: Bucket) => number) {
    this.#limits = limits
    this.#keyCountOf = keyCountOf
    this.#buckets = buckets
    this.#nextBucket = buckets.first
    this.#roundBucket = this.bucket
  }

  /**
   * The first bucket that is not completely read. The `after` key that `page` returns belongs to this bucket. Undefined
   * if all buckets are finished.
   */
  get bucket(): Bucket | undefined {
    return this.#runAt(0)?.source.first
  }

  /** Whether a walk over several buckets has read nothing yet. */
  get isAtStart(): boolean {
    return this.#passedRunCount + this.#keys.length === 0 && this.#buckets.first < this.#buckets.last
  }

  /** Whether the buckets that were passed had fewer than `density` keys of the span each. False after too few reads. */
  isSparserThan(density: number): boolean {
    const bucketCount = (this.bucket ?? this.#nextBucket) - this.#buckets.first
    return this.#passedRunCount >= SAMPLE_COUNT && this.#keys.length < density * bucketCount
  }

  /** Runs are made on demand, because most pages need only a few of the buckets. */
  #runAt(at: number): Run<BucketRange> | undefined {
    while (at >= this.#runs.length && this.#nextBucket <= this.#buckets.last) {
      const first = toBucket(this.#nextBucket++)
      const after = first === this.#buckets.first ? this.#limits.after : undefined
      if (this.#keyCountOf(first) > 0) this.#runs.push({ source: { first, last: first }, after, isDone: false })
    }
    return this.#runs[at]
  }

  get #remaining(): Pick<PageLimits, 'countMax' | 'bytesMax'> | undefined {
    const remaining = {
      countMax: this.#limits.countMax - this.#keys.length,
      bytesMax: this.#limits.bytesMax - this.#sizeBytes
    }
    return remaining.countMax > 0 && remaining.bytesMax >= 0 ? remaining : undefined
  }

  nextReads(): Array<RunRead<BucketRange>> {
    const remaining = this.#remaining
    if (remaining === undefined) return []
    const { span, reverse } = this.#limits
    const reads: Array<RunRead<BucketRange>> = []
    const likelyReach = Math.max(1, this.#passedCount / this.#keys.length)
    // If the scan is still in the same bucket as at the previous call, do not read ahead: the results from later
    // buckets would be discarded.
    this.#reach = this.bucket === this.#roundBucket ? 1 : Math.min(likelyReach, this.#reach * REACH_FACTOR)
    this.#roundBucket = this.bucket
    let leftCount = Math.ceil(remaining.countMax * this.#reach)
    const readCountMax = Math.max(SAMPLE_COUNT, REACH_FACTOR * this.#passedRunCount)
    for (let run; leftCount > 0 && reads.length < readCountMax && (run = this.#runAt(reads.length));) {
      const countMax = Math.min(remaining.countMax, leftCount)
      reads.push({ run, span, reverse, after: run.after, countMax, bytesMax: remaining.bytesMax })
      leftCount -= this.#keyCountOf(run.source.first)
    }
    return reads
  }

  /**
   * Adds the keys that one of the `nextReads` has returned for the bucket `run`. Must be called in the order of those
   * reads. The keys are ignored if an earlier bucket is not completely read yet, or if the page is full.
   */
  add(run: Run<BucketRange>, { keys, after }: PagePart): void {
    const remaining = this.#remaining
    if (remaining === undefined || run !== this.#runs[0]) return
    const taken = keys.slice(0, countOfFullPage(keys, remaining))
    for (const found of taken) {
      this.#keys.push(found)
      this.#sizeBytes += foundBytes(found)
    }
    run.after = taken.length < keys.length ? taken.at(-1)?.key : after
    if (run.after !== undefined) return
    this.#runs.shift()
    this.#passedRunCount++
    this.#passedCount += this.#keyCountOf(run.source.first)
  }

  /**
   * The keys collected for the scan's page so far, and `after`: the key after which the scan continues in its current
   * bucket. `after` is undefined if nothing of that bucket has been read.
   */
  page(): PagePart {
    return { keys: this.#keys, after: this.#runs[0]?.after }
  }
}

/** Reused by `pageOfWalk`. Each number is a key's bucket and index, which sorts several times faster than objects. */
let places = new Uint32Array(0)

/**
 * The page that a walk over `buckets` would collect.
 * @param all all keys of the query's span in these buckets of database 0, and perhaps in others, in the query's direction
 */
export function pageOfWalk(all: readonly FoundKey[], query: ScanQuery, { first, last }: BucketRange): ScanResult {
  const { after, reverse } = query
  if (places.length < all.length) places = new Uint32Array(all.length)
  let count = 0
  for (let at = 0; at < all.length; at++) {
    const { key } = all[at]!
    const bucket = bucketOf(key)
    const isPassed = bucket === first && after !== undefined && compareKeys(key, after) * (reverse ? -1 : 1) <= 0
    if (bucket >= first && bucket <= last && !isPassed) places[count++] = bucket * all.length + at
  }
  places.subarray(0, count).sort()
  const sorted: FoundKey[] = []
  for (let at = 0; at < count; at++) sorted.push(all[places[at]! % all.length]!)
  const keys = sorted.slice(0, countOfFullPage(sorted, query))
  const end = keys.length < sorted.length ? keys.at(-1)!.key : undefined
  return { kind: 'scan', keys, last: end === undefined ? last : bucketOf(end), after: end }
}
