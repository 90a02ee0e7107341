import { DecodeError } from '../../../../base/index.ts'
import { EXPIRY_INDEX_END } from '../../../../core/kv/index.ts'
import type { ExpiryIndexCounter, ExpiryIndexPage } from '../../../../core/kv/index.ts'
import type { StoreContext } from '../../context.ts'
import type { BucketRead, BucketResult, RequestQueue } from '../../../partitions/index.ts'
import type { Timer } from '../../../timers.ts'
import { reportDamage } from './expiry-reaper.ts'

/**
 * How often to check whether a replica needs upcoming expiry times to be loaded from the expiry index on disk, in ms.
 * `PAUSE_MS` is the pause after each such read.
 */
const CHECK_EVERY_MS = 1000
const PAUSE_MS = 10
/**
 * The maximum number of records of the expiry index that are read at a time. Under load, background work is throttled
 * to a number of keys, and the limit falls to `RECORDS_PER_KEY` times that number.
 */
const RECORD_COUNT_MAX = 4096
const RECORDS_PER_KEY = 4
/** The minimum number of records to read from a bucket, to amortize the seek. */
const BUCKET_RECORD_COUNT_MIN = 64
const JOB_BYTES_MAX = 1024 * 1024

/**
 * Reads the on-disk index of key expiry times for replicas whose `ExpiredKeyCounter` does not know the upcoming
 * expiries. That is the case after a restart, a snapshot, a split or a merge, and if keys expire in more distinct
 * seconds than the counter can track. It then reads the whole index for the `ExpiringKeyCounter`. One read runs at a
 * time.
 */
export class ExpiryIndexReader {
  readonly #node: StoreContext
  /** The replicas whose expiry index may have entries that still have to be read, in round-robin order. */
  readonly #waiting = new Set<RequestQueue>()
  readonly #timer: Timer
  #isReading = false

  constructor(node: StoreContext) {
    this.#node = node
    this.#timer = node.timers.add('read the expiry index', () => this.#readNext())
  }

  start(): void {
    const node = this.#node
    node.timers.every('check the expiry index', CHECK_EVERY_MS, (nowMs) => {
      for (const queue of node.replicas.queues.all()) if (queue.machine.counts.expiryBytes > 0) this.#waiting.add(queue)
      if (this.#waiting.size > 0 && !this.#isReading) this.#timer.startBy(nowMs)
    })
  }

  #readNext(): void {
    for (const queue of this.#waiting) {
      this.#waiting.delete(queue)
      if (this.#plan(queue).length > 0) return this.#read(queue)
    }
  }

  #plan(queue: RequestQueue): BucketRead[] {
    const { queues } = this.#node.replicas
    if (queues.get(queue.machine.partition) !== queue || !queue.replica.serves) return []
    const count = Math.min(RECORD_COUNT_MAX, RECORDS_PER_KEY * queues.backgroundThrottle.keyCountMax)
    const unread = nextCounterOf(queue)
      .unread(queue.timeMs)
      .slice(0, count / BUCKET_RECORD_COUNT_MIN)
    return unread.map(({ bucket, from }) => ({
      bucket,
      from,
      to: EXPIRY_INDEX_END,
      reverse: false,
      countMax: Math.floor(count / unread.length),
      bytesMax: JOB_BYTES_MAX / unread.length,
      givesDamage: true
    }))
  }

  #read(queue: RequestQueue): void {
    this.#isReading = true
    let reads: readonly BucketRead[] = []
    let take = (_parts: readonly ExpiryIndexPage[]): void => {}
    this.#node.ranges.read(
      () => {
        take = nextCounterOf(queue).beginReading()
        return (reads = this.#plan(queue))
      },
      (outcome) => {
        this.#isReading = false
        this.#timer.start(this.#node.turn.nowMs + PAUSE_MS)
        // Discard the result if the read failed or is no longer needed. The next periodic check tries again.
        if (outcome.kind === 'failed' || this.#plan(queue).length === 0) {
          take([])
          if (outcome.kind === 'failed' && outcome.isDamage && queue.replica.serves)
            queue.replica.readFailed(outcome.reason)
          return
        }
        reportDamage(queue.replica, reads, outcome.results)
        try {
          take(reads.flatMap(({ bucket }, at) => partOf(bucket, outcome.results[at]!)))
          this.#waiting.add(queue)
        } catch (error) {
          if (!(error instanceof DecodeError)) throw error
          queue.replica.readFailed(error.message)
        }
      }
    )
  }
}

/** The counter that the next index read updates. Expired keys go first, because `DBSIZE` depends on their count. */
const nextCounterOf = ({ machine: { counts }, timeMs }: RequestQueue): ExpiryIndexCounter =>
  counts.expired.unread(timeMs).length > 0 ? counts.expired : counts.expiring

/**
 * Converts the result of reading one bucket's expiry index from disk to a list with one page. The list is empty if the
 * disk skipped the read.
 */
const partOf = (bucket: BucketRead['bucket'], { records, rest, last }: BucketResult): ExpiryIndexPage[] =>
  rest !== undefined && last === undefined ? [] : [{ bucket, records, rest: rest?.from }]
