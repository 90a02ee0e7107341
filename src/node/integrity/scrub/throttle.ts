import { KIB, TokenBucket } from '../../../base/index.ts'
import type { Timer, Timers } from '../../timers.ts'

/**
 * The fixed cost of a record, a range read and a log entry. Scrub work is measured in bytes, so each is given as the
 * bytes that take as long to read, check and hash.
 */
export const COST = { record: KIB, read: 16 * KIB, entry: 256 * KIB } as const
/**
 * The throttling cost of each additional bucket that one step of a scrub reads, on top of `COST.read`. Every bucket
 * needs its own LevelDB iterator, which under load has to skip many old versions of its keys.
 */
export const SMALL_BUCKET_COST = 48 * KIB
/**
 * How much work one step of a scrub does, in the units of `COST`. A step runs without interruption, so a larger value
 * blocks a turn for longer.
 */
export const STEP_COST = 256 * KIB
/**
 * The scrub's rate limit on a node without client traffic, as a multiple of `NodeTuning.scrubBytesPerSecond`.
 * `URGENT_FACTOR` is the multiple for urgent scrubs. Urgent scrubs on a node without clients have no limit.
 */
const WITHOUT_CLIENTS_FACTOR = 4
const URGENT_FACTOR = 32

/** A scan that runs in throttled steps. */
export interface SteppedScan {
  readonly isExpedited: boolean
  /** False once the scan has ended or was aborted. */
  readonly isOpen: boolean
  /**
   * Scans the next portion of the data. Calls `done` once, asynchronously, with the cost of that work for the scrub's
   * rate limit.
   */
  step(done: (cost: number) => void): void
}

/** Throttles the scrub: runs the steps of a node's scans one at a time, round-robin, urgent scans first. */
export class ScrubThrottle {
  /** Whether all scans count as urgent, and so run at the higher rate. */
  isExpedited = false
  hasClients = false
  #scans: SteppedScan[] = []
  readonly #besideClients: TokenBucket
  readonly #withoutClients: TokenBucket
  readonly #urgent: TokenBucket
  #isStepping = false
  readonly #timer: Timer

  constructor(perSecond: number, timers: Timers) {
    this.#timer = timers.add('scrub', (nowMs) => this.#step(nowMs))
    this.#besideClients = new TokenBucket({ perSecond, burst: STEP_COST })
    this.#withoutClients = new TokenBucket({ perSecond: WITHOUT_CLIENTS_FACTOR * perSecond, burst: STEP_COST })
    this.#urgent = new TokenBucket({ perSecond: URGENT_FACTOR * perSecond, burst: 2 * STEP_COST })
  }

  add(reading: SteppedScan, nowMs: number): void {
    this.#scans.push(reading)
    if (!this.#isStepping) this.#timer.start(nowMs)
  }

  #step(nowMs: number): void {
    this.#scans = this.#scans.filter(({ isOpen }) => isOpen)
    const reading = this.#scans.find(({ isExpedited }) => isExpedited) ?? this.#scans[0]
    if (reading === undefined) return
    const isExpedited = reading.isExpedited || this.isExpedited
    const [busy, quiet] = isExpedited ? [this.#urgent, undefined] : [this.#besideClients, this.#withoutClients]
    const limit = this.hasClients ? busy : quiet
    const waitMs = Math.ceil(1000 * (limit?.waitSeconds(0, nowMs) ?? 0))
    if (waitMs > 0) return this.#timer.start(nowMs + waitMs)
    this.#isStepping = true
    reading.step((cost) => {
      this.#isStepping = false
      this.#timer.start(nowMs)
      limit?.spend(cost, nowMs)
      this.#scans = [...this.#scans.filter((other) => other !== reading), reading]
    })
  }
}
