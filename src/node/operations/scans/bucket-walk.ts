import type { Bucket } from '../../../base/index.js'
import { foundBytes } from '../../../../protocols/kv/index.js'
import type { FoundKey } from '../../../../protocols/kv/index.js'
import { countOfFullPage } from './page-merge.js'
import type { PageLimits, PagePart, Run, RunRead } from './page-merge.js'

/**
 * The most by which the read-ahead over buckets may grow from one round to the next. It grows when a round has not
 * filled the page, based on the share of keys that matched so far.
 */
const REACH_FACTOR = 4

/**
 * Fills a page bucket by bucket, for the order `any`. It is used like `PageMerge`. `limits.after` concerns the first
 * bucket only.
 */
export class BucketWalk {
  readonly #limits: PageLimits
  readonly #keyCountOf: (bucket: Bucket) => number
  /** The buckets that are not finished, in order. */
  readonly #runs: Array<Run<Bucket>>
  readonly #keys: FoundKey[] = []
  #sizeBytes = 0
  #reach = 1
  /** The sum of `keyCountOf` over the finished buckets. */
  #passedCount = 0
  /** The first bucket of the previous round. */
  #roundBucket: Bucket | undefined

  /** @param keyCountOf at most how many keys a bucket has. It decides how many buckets are read together */
  constructor(limits: PageLimits, buckets: readonly Bucket[], keyCountOf: (bucket: Bucket) => number) {
    this.#limits = limits
    this.#keyCountOf = keyCountOf
    this.#runs = buckets
      .map((source, at) => ({ source, after: at === 0 ? limits.after : undefined, isDone: false }))
      .filter(({ source }) => keyCountOf(source) > 0)
    this.#roundBucket = this.bucket
  }

  /** The bucket to which the `after` of `page` belongs. Undefined if all buckets are finished. */
  get bucket(): Bucket | undefined {
    return this.#runs[0]?.source
  }

  get #remaining(): Pick<PageLimits, 'countMax' | 'bytesMax'> | undefined {
    const remaining = {
      countMax: this.#limits.countMax - this.#keys.length,
      bytesMax: this.#limits.bytesMax - this.#sizeBytes
    }
    return remaining.countMax > 0 && remaining.bytesMax >= 0 ? remaining : undefined
  }

  nextReads(): Array<RunRead<Bucket>> {
    const remaining = this.#remaining
    if (remaining === undefined) return []
    const { span, reverse } = this.#limits
    const reads: Array<RunRead<Bucket>> = []
    const likelyReach = Math.max(1, this.#passedCount / this.#keys.length)
    // While one bucket takes several rounds, reading later buckets is wasted work.
    this.#reach = this.bucket === this.#roundBucket ? 1 : Math.min(likelyReach, this.#reach * REACH_FACTOR)
    this.#roundBucket = this.bucket
    let leftCount = Math.ceil(remaining.countMax * this.#reach)
    for (const run of this.#runs) {
      if (leftCount <= 0) break
      const countMax = Math.min(remaining.countMax, leftCount)
      reads.push({ run, span, reverse, after: run.after, countMax, bytesMax: remaining.bytesMax })
      leftCount -= this.#keyCountOf(run.source)
    }
    return reads
  }

  /** Takes the results of a round in order. Results after an unfinished bucket are dropped. */
  add(run: Run<Bucket>, { keys, after }: PagePart): void {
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
    this.#passedCount += this.#keyCountOf(run.source)
  }

  /** The keys so far. `after` is undefined if nothing of `bucket` has been read. */
  page(): PagePart {
    return { keys: this.#keys, after: this.#runs[0]?.after }
  }
}
