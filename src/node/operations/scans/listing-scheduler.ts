import type { BucketRange } from '../../../base/index.js'
import { ResourceBudget, ownHolder, RESOURCES } from '../../../ports/index.js'
import type { Failed, Requester } from '../../../ports/index.js'
import type { Cluster } from '../../cluster/cluster.js'
import { FairLimiter } from './fair-limiter.js'

/**
 * The concurrency limit. It is high, because a listing keeps its permit while a partition is unavailable. One client
 * gets up to three quarters of the permits.
 */
const RUNNING_MAX = 64
/**
 * The minimum weights of small and large listings. A client's small listings have their own queue, so that they do not
 * wait behind its large ones.
 */
const WEIGHT_MIN = { small: 1 / 32, large: 1 / 16 }
/** How often waiting listings are checked for their deadlines, in ms. */
const EXPIRE_EVERY_MS = 100
/** The maximum number of running and waiting listings. */
const COUNT_MAX = 4096
/**
 * The running listings of one queue request at most this many keys together. Their responses may all come in one turn,
 * and then take some 50 ms. Querying one partition costs as much as `KEYS_PER_PARTITION`.
 */
const KEYS_PER_CLIENT_MAX = 16_000
const KEYS_PER_PARTITION = 10

/** A listing's requester and deadline. */
interface Due {
  readonly requester: Requester | undefined
  readonly atMs: number
}

/** The buckets and the number of keys that a listing requests. */
export interface ListingSize {
  readonly buckets: BucketRange
  readonly keyCount: number
}

/** Limits and fairly schedules the calls that concern many keys: pages of scans, counts and clears. */
export class ListingScheduler {
  readonly #cluster: Cluster
  readonly #limiter = new FairLimiter(RUNNING_MAX)
  readonly #budget = new ResourceBudget(RESOURCES.listings, COUNT_MAX)
  readonly #own = ownHolder()
  #expireAtMs = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  get nextDeadlineMs(): number {
    return this.#limiter.waitingCount > 0 ? this.#expireAtMs : Infinity
  }

  tick(nowMs: number): void {
    if (nowMs < this.nextDeadlineMs) return
    this.#expireAtMs = nowMs + EXPIRE_EVERY_MS
    this.#limiter.expire(nowMs)
  }

  /**
   * Runs `work` once the client gets a permit, and passes on its result. Fails with `overloaded` if too many listings
   * wait, or if the deadline passes first.
   */
  run<Result>(
    { requester, atMs }: Due,
    { buckets, keyCount }: ListingSize,
    callback: (response: Result | Failed) => void,
    work: (done: (response: Result) => void) => void
  ): void {
    const client = requester?.client ?? this.#own
    const overloaded = (): Failed => ({
      kind: 'failed',
      detail: { code: 'overloaded', reason: `${this.#budget.held} scans are waiting`, retryAfterSeconds: 1 }
    })
    if (!this.#budget.take(client, 1)) return callback(overloaded())
    const end = (given: Result | Failed): void => {
      this.#budget.release(client, 1)
      callback(given)
    }
    const partitionCount = buckets.first === buckets.last ? 1 : (this.#cluster.map?.partitions.length ?? 1)
    const weight = Math.max(WEIGHT_MIN.small, (keyCount + KEYS_PER_PARTITION * partitionCount) / KEYS_PER_CLIENT_MAX)
    this.#limiter.enter(
      {
        work: (leave) => {
          work((given) => {
            end(given)
            leave()
          })
        },
        weight: requester === undefined ? 0 : weight,
        deadline: {
          atMs,
          onTimeout: () => {
            end(overloaded())
          }
        }
      },
      `${weight < WEIGHT_MIN.large ? 'small' : 'large'} ${client.name}`
    )
  }
}
