import { FairQueue } from '../../../base/index.js'
import type { BucketRange } from '../../../base/index.js'
import { ResourceBudget, ownHolder, RESOURCES } from '../../../ports/index.js'
import type { Failed, Requester } from '../../../ports/index.js'
import type { Cluster } from '../../cluster/cluster.js'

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
 * Maximum keys that the running listings in one client's queue may request together. Their responses may all arrive in
 * one turn, which then takes some 50 ms. Each queried partition counts as `KEYS_PER_PARTITION` keys.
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

interface Listing {
  /** Names the listing's queue: its client, and whether it is small or large. */
  readonly queue: string
  /**
   * The share of its queue's capacity that the listing takes while it runs. The weights of a queue's running listings
   * add up to at most 1, unless only one is running.
   */
  readonly weight: number
  /** If the listing has not started by this time, it is rejected. */
  readonly deadlineMs: number
  start(): void
  reject(): void
}

/** Limits and fairly schedules the calls that concern many keys: pages of scans, counts and clears. */
export class ListingScheduler {
  readonly #cluster: Cluster
  readonly #waiting = new FairQueue<string, Listing>()
  readonly #running = new Set<Listing>()
  readonly #budget = new ResourceBudget(RESOURCES.listings, COUNT_MAX)
  readonly #own = ownHolder()
  #expireAtMs = 0
  #isStarting = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  get nextDeadlineMs(): number {
    return this.#waiting.size > 0 ? this.#expireAtMs : Infinity
  }

  tick(nowMs: number): void {
    if (nowMs < this.nextDeadlineMs) return
    this.#expireAtMs = nowMs + EXPIRE_EVERY_MS
    const late = this.#waiting.values().filter(({ deadlineMs }) => deadlineMs <= nowMs)
    for (const listing of late) this.#waiting.delete(listing.queue, listing)
    for (const listing of late) listing.reject()
    this.#startWaiting()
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
    const listing: Listing = {
      queue: `${weight < WEIGHT_MIN.large ? 'small' : 'large'} ${client.name}`,
      weight: requester === undefined ? 0 : weight,
      deadlineMs: atMs,
      start: () =>
        work((given) => {
          end(given)
          this.#running.delete(listing)
          this.#startWaiting()
        }),
      reject: () => end(overloaded())
    }
    this.#waiting.add(listing.queue, listing)
    this.#startWaiting()
  }

  /** Starts the listings that fit. A loop and not a recursion, because thousands may end as soon as they start. */
  #startWaiting(): void {
    if (this.#isStarting) return
    this.#isStarting = true
    while (this.#running.size < RUNNING_MAX) {
      const next = this.#waiting.take((listing) => this.#fits(listing))
      if (next === undefined) break
      this.#running.add(next)
      next.start()
    }
    this.#isStarting = false
  }

  #fits({ queue, weight }: Listing): boolean {
    let held = 0
    for (const running of this.#running) if (running.queue === queue) held += running.weight
    return held === 0 || held + weight <= 1
  }
}
