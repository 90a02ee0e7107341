import { FairQueue, overloaded } from '../../../../base/index.ts'
import type { BucketRange } from '../../../../base/index.ts'
import { ResourceBudget, ownHolder, RESOURCES } from '../../../../ports/index.ts'
import type { Failed, Requester } from '../../../../ports/index.ts'
import type { Cluster } from '../../../cluster/index.ts'
import type { Timer, Timers } from '../../../timers.ts'

/**
 * The maximum number of listings (scan pages, counts and clears) that run at once. It is high, because a listing still
 * counts as running while it waits for an unavailable partition. One client may use three quarters of it.
 */
const RUNNING_MAX = 64
/**
 * The weight of a listing (a scan page, count or clear) is the number of keys it requests, as a fraction of
 * `KEYS_PER_CLIENT_MAX`. Every listing weighs at least `small`, and counts as large from `large` on. A client's small
 * listings have their own queue, so that they do not wait behind its large ones.
 */
const WEIGHT_MIN = { small: 1 / 32, large: 1 / 16 }
/** How often waiting listings are checked for their deadlines, in ms. */
const EXPIRE_EVERY_MS = 100
/** The maximum number of listings (pages of scans, counts and clears) that may be running or waiting, in total. */
const COUNT_MAX = 4096
/**
 * Maximum keys that the running listings (scan pages, counts or clears) in one client's queue may request together.
 * Their responses may all arrive in one turn, which then takes some 50 ms. Each queried partition counts as
 * `KEYS_PER_PARTITION` keys.
 */
const KEYS_PER_CLIENT_MAX = 16_000
const KEYS_PER_PARTITION = 10

/** The client and the deadline of a listing: a call that concerns many keys, such as a scan, a count or a clear. */
interface Due {
  readonly requester: Requester | undefined
  readonly atMs: number
}

/** The buckets and the number of keys that a listing (a scan page, count or clear) requests. */
export interface ListingSize {
  readonly buckets: BucketRange
  readonly keyCount: number
}

interface Listing {
  /**
   * The name of the queue in which this key listing waits. Each client has one queue for small listings and one for
   * large ones.
   */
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
  readonly #timer: Timer
  #isStarting = false

  constructor(cluster: Cluster, timers: Timers) {
    this.#cluster = cluster
    this.#timer = timers.add('expire listings', (nowMs) => this.#expire(nowMs))
  }

  #expire(nowMs: number): void {
    const late = this.#waiting.values().filter(({ deadlineMs }) => deadlineMs <= nowMs)
    for (const listing of late) this.#waiting.delete(listing.queue, listing)
    for (const listing of late) listing.reject()
    this.#startWaiting()
    if (this.#waiting.size > 0) this.#timer.throttle(EXPIRE_EVERY_MS)
  }

  /**
   * Runs `work`, a key listing, as soon as its client's concurrency limit allows, and passes its result to `callback`.
   * Fails with `overloaded` if too many listings are waiting, or if the deadline passes first.
   */
  run<Result>(
    { requester, atMs }: Due,
    { buckets, keyCount }: ListingSize,
    callback: (response: Result | Failed) => void,
    work: (done: (response: Result) => void) => void
  ): void {
    const client = requester?.client ?? this.#own
    const rejection = (): Failed => ({ kind: 'failed', detail: overloaded(`${this.#budget.held} scans are waiting`) })
    if (!this.#budget.take(client, 1)) return callback(rejection())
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
      reject: () => end(rejection())
    }
    this.#waiting.add(listing.queue, listing)
    this.#startWaiting()
    if (this.#waiting.size > 0) this.#timer.throttle(EXPIRE_EVERY_MS)
  }

  /**
   * Starts as many waiting key listings as the limits allow. Uses a loop and not recursion, because thousands may end
   * as soon as they start.
   */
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
