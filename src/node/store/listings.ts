import type { BucketRange } from '../../base/index.js'
import { Budget, ownHolder, RESOURCES } from '../../ports/index.js'
import type { Failed, Requester } from '../../ports/index.js'
import type { Cluster } from '../cluster/cluster.js'
import { Slots } from './slots.js'

/** There are many slots, because a listing keeps its own while a partition is away. One client gets three quarters of them. */
const RUNNING_MAX = 64
const RUNNING_PER_CLIENT_MAX = 48
/** Those that run or wait. */
const COUNT_MAX = 4096
/**
 * The listings that one client has in progress ask for at most this many keys together. Their answers may all come in one turn, and then take some
 * 50 ms. Asking one partition costs as much as `KEYS_PER_PARTITION`.
 */
const KEYS_PER_CLIENT_MAX = 16_000
const KEYS_PER_PARTITION = 10

/** What a listing asks for. */
export interface Extent {
  readonly buckets: BucketRange
  readonly keyCount: number
}

/** Shares the node among the calls that concern many keys: pages of scans, counts and clears. */
export class Listings {
  readonly #cluster: Pick<Cluster, 'map'>
  readonly #slots = new Slots(RUNNING_MAX)
  readonly #budget = new Budget(RESOURCES.listings, COUNT_MAX)
  readonly #own = ownHolder()

  constructor (cluster: Pick<Cluster, 'map'>) {
    this.#cluster = cluster
  }

  /** Calls `work` in the client's turn, and passes on its answer. If too many listings wait, the answer is a failure at once. */
  run<Answer> (requester: Requester | undefined, { buckets, keyCount }: Extent, answer: (answer: Answer | Failed) => void, work: (done: (answer: Answer) => void) => void): void {
    const client = requester?.client ?? this.#own
    if (!this.#budget.take(client, 1)) return answer({ kind: 'failed', detail: { code: 'overloaded', reason: `${this.#budget.held} scans are waiting`, retryAfterSeconds: 1 } })
    const partitionCount = buckets.first === buckets.last ? 1 : this.#cluster.map?.partitions.length ?? 1
    const weight = Math.max(1 / RUNNING_PER_CLIENT_MAX, (keyCount + KEYS_PER_PARTITION * partitionCount) / KEYS_PER_CLIENT_MAX)
    this.#slots.enter((leave) => {
      work((given) => {
        this.#budget.release(client, 1)
        answer(given)
        leave()
      })
    }, client, requester === undefined ? 0 : weight)
  }
}
