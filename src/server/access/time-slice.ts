import { FairQueue } from '../../base/index.ts'

/**
 * The bounds of the time slice: the ms that client requests may use in one pass of the event loop, before sockets,
 * timers and the node's turns can run.
 */
const SLICE_MS = { min: 0.25, max: 10 }
/**
 * The target duration of one event loop iteration while clients are waiting, in ms. To meet it, the node adjusts how
 * long it may read client requests in each iteration (the time slice). The whole iteration is measured, because most of
 * a request's cost comes later, when the node logs, applies and responds to it. The target is low because a disk flush
 * takes several iterations, and a master that is often late by a heartbeat interval (100 ms) transfers leadership of
 * its partitions.
 */
export const PASS_MS = 20
/** The smallest and largest factor by which the time slice is resized from one iteration to the next. */
const CHANGE = { min: 0.5, max: 1.25 }
/**
 * Once this fraction of the time slice is spent, the next event loop iteration starts a fresh one. So light work that is
 * spread over many iterations never exhausts a slice.
 */
const RENEW_SHARE = 1 / 5
/** Once a connection has waited this many ms for a time slice, its requests may be rejected (load shedding). */
const WAIT_MS_MAX = 1000
/**
 * The most ms per event loop pass that are spent on rejecting requests (load shedding). Rejecting all that clients can
 * send would leave no time to serve any.
 */
const SHED_MS = 4

export type IfLate = 'shed' | 'wait'

interface Waiter {
  readonly owner: string
  readonly resume: () => void
  readonly sinceMs: number
}

/**
 * Shares the event loop between the node and all its clients, so that Raft votes, heartbeats and replication do not
 * wait behind client requests. Requests differ too much in cost to be limited by count: a `GET` takes microseconds,
 * `COMMAND DOCS` milliseconds. So their run time is added up, and once the clients' time slice is used up, the
 * remaining work waits for the next slice. If that takes too long, requests are rejected (load shedding).
 */
export class TimeSliceScheduler {
  #sliceMs = SLICE_MS.max
  #spentMs = 0
  /** The start of the work in `run` that is not charged yet. Undefined outside of `run`. */
  #runningSinceMs: number | undefined
  #isRenewing = false
  #isShedding = false
  /**
   * When the last time slice for client requests began, if it was too short to serve all waiting connections. Otherwise
   * undefined. Used to adapt the length of the next slice.
   */
  #crowdedSinceMs: number | undefined
  readonly #queue = new FairQueue<string, Waiter>()
  /** The waiters in `#queue` that may be rejected when the server is overloaded (load shedding). */
  readonly #sheddable = new FairQueue<string, Waiter>()
  readonly #waiting = new Set<() => void>()

  get isOver(): boolean {
    return this.#spentMs >= (this.#isShedding ? SHED_MS : this.#sliceMs)
  }

  /** Whether load shedding is in progress, so that the requests that are read now have to be rejected. */
  get isShedding(): boolean {
    return this.#isShedding
  }

  /**
   * Charges the time since `sinceMs` (by `performance.now()`) to the clients' time slice.
   * @returns the current time
   */
  spend(sinceMs: number): number {
    const nowMs = performance.now()
    this.charge(nowMs - sinceMs)
    return nowMs
  }

  /** Counts `ms` against the time slice, for work that `run` does not measure. */
  charge(ms: number): void {
    this.#spentMs += ms
    if (this.#spentMs >= RENEW_SHARE * this.#sliceMs) this.#renewSoon()
  }

  /** Runs `step` now, and charges its duration to the time slice. Calls may be nested. */
  run(step: () => void): void {
    const isNested = this.#runningSinceMs !== undefined
    this.#runningSinceMs ??= performance.now()
    try {
      step()
    } finally {
      const nowMs = this.spend(this.#runningSinceMs)
      this.#runningSinceMs = isNested ? nowMs : undefined
    }
  }

  #renewSoon(): void {
    if (this.#isRenewing) return
    this.#isRenewing = true
    setImmediate(this.#begin)
  }

  /**
   * Queues `resume` to be called in a later time slice of the event loop, unless it is already queued. `resume` must do
   * its work synchronously. The callbacks of different `owner`s are served round-robin.
   * @param ifLate with `shed`, a `resume` that waits too long is called with `isShedding` set, to reject its requests
   */
  wait(owner: string, resume: () => void, ifLate: IfLate): void {
    if (this.#waiting.has(resume)) return
    this.#waiting.add(resume)
    const waiter = { owner, resume, sinceMs: performance.now() }
    this.#queue.add(owner, waiter)
    if (ifLate === 'shed') this.#sheddable.add(owner, waiter)
    this.#renewSoon()
  }

  readonly #begin = (): void => {
    const nowMs = performance.now()
    const change =
      this.#crowdedSinceMs === undefined ? CHANGE.max : clamp(PASS_MS / (nowMs - this.#crowdedSinceMs), CHANGE)
    this.#sliceMs = clamp(this.#sliceMs * change, SLICE_MS)
    this.#isRenewing = false
    this.#shed(nowMs - WAIT_MS_MAX)
    const beganMs = performance.now()
    this.#spentMs = 0
    while (this.#queue.size > 0 && !this.isOver) this.#resume(this.#queue.take()!)
    this.#crowdedSinceMs = this.#queue.size > 0 ? beganMs : undefined
  }

  /**
   * Sheds load: rejects the requests of connections that have waited since `beforeMs` or longer, starting with the
   * client that has the most waiting connections.
   */
  #shed(beforeMs: number): void {
    this.#spentMs = 0
    this.#isShedding = true
    while (this.#sheddable.size > 0 && !this.isOver) {
      const waiter = this.#sheddable.oldestOfLongest()!
      if (waiter.sinceMs > beforeMs) break
      this.#queue.delete(waiter.owner, waiter)
      this.#resume(waiter)
    }
    this.#isShedding = false
  }

  #resume(waiter: Waiter): void {
    this.#sheddable.delete(waiter.owner, waiter)
    this.#waiting.delete(waiter.resume)
    waiter.resume()
  }
}

const clamp = (value: number, { min, max }: { readonly min: number; readonly max: number }): number =>
  Math.min(max, Math.max(min, value))
