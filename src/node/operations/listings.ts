import type { BucketRange } from '../../base/index.js'
import { Budget, ownHolder, RESOURCES } from '../../ports/index.js'
import type { Failed, Requester } from '../../ports/index.js'
import type { Cluster } from '../cluster/cluster.js'
import { Slots } from './slots.js'

/**
 * There are many slots, because a listing keeps its own while a partition is away. One client gets up to three quarters
 * of them.
 */
const RUNNING_MAX = 64
/**
 * A client's small listings have a line of their own, so that they do not wait behind its large ones. This is the
 * weight of the smallest of each.
 */
const WEIGHT_MIN = { small: 1 / 32, large: 1 / 16 }
/** How often waiting listings are checked for their deadlines, in ms. */
const EXPIRE_EVERY_MS = 100
/** Those that run or wait. */
const COUNT_MAX = 4096
/**
 * The listings of one line that are in progress ask for at most this many keys together. Their answers may all come in
 * one turn, and then take some 50 ms. Asking one partition costs as much as `KEYS_PER_PARTITION`.
 */
const KEYS_PER_CLIENT_MAX = 16_000
const KEYS_PER_PARTITION = 10

/** Whose listing it is, and when its time is over. */
interface Due {
  readonly requester: Requester | undefined
  readonly atMs: number
}

/** What a listing asks for. */
export interface Extent {
  readonly buckets: BucketRange
  readonly keyCount: number
}

/** Shares the node among the calls that concern many keys: pages of scans, counts and clears. */
export class Listings {
  readonly #cluster: Cluster
  readonly #slots = new Slots(RUNNING_MAX)
  readonly #budget = new Budget(RESOURCES.listings, COUNT_MAX)
  readonly #own = ownHolder()
  #expireAtMs = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  get nextDeadlineMs(): number {
    return this.#slots.waitingCount > 0 ? this.#expireAtMs : Infinity
  }

  tick(nowMs: number): void {
    if (nowMs < this.nextDeadlineMs) return
    this.#expireAtMs = nowMs + EXPIRE_EVERY_MS
    this.#slots.expire(nowMs)
  }

  /**
   * Calls `work` in the client's turn, and passes on its answer. The answer is a failure if too many listings wait, or
   * the turn comes too late.
   */
  run<Answer>(
    { requester, atMs }: Due,
    { buckets, keyCount }: Extent,
    answer: (answer: Answer | Failed) => void,
    work: (done: (answer: Answer) => void) => void
  ): void {
    const client = requester?.client ?? this.#own
    const overloaded = (): Failed => ({
      kind: 'failed',
      detail: { code: 'overloaded', reason: `${this.#budget.held} scans are waiting`, retryAfterSeconds: 1 }
    })
    if (!this.#budget.take(client, 1)) return answer(overloaded())
    const end = (given: Answer | Failed): void => {
      this.#budget.release(client, 1)
      answer(given)
    }
    const partitionCount = buckets.first === buckets.last ? 1 : (this.#cluster.map?.partitions.length ?? 1)
    const weight = Math.max(WEIGHT_MIN.small, (keyCount + KEYS_PER_PARTITION * partitionCount) / KEYS_PER_CLIENT_MAX)
    this.#slots.enter(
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
          giveUp: () => {
            end(overloaded())
          }
        }
      },
      `${weight < WEIGHT_MIN.large ? 'small' : 'large'} ${client.name}`
    )
  }
}
