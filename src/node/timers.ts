import { assert } from '../base/index.ts'

/** The length of a tick, in ms. Wake-up times are rounded up to whole ticks, so that many timers share a turn. */
export const TICK_MS = 10
/** As `wakeMs`: the timer waits for a turn that runs anyway. Even an idle node has one every second. */
export const DEFERRABLE = Infinity
/** How often a busy node polls, in ms. */
const POLL_EVERY_MS = 50
/** A node is busy if it ran this many turns between two such polls. With fewer, skipping would cost an extra turn. */
const BUSY_TURNS_MIN = 10

type Handler = (nowMs: number) => void

/** A one-shot timer. It is stopped when its handler runs, which may start it again. Times are monotonic, in ms. */
export class Timer {
  readonly name: string
  /** It fires in the first turn at or after this time. Infinity while it is stopped. */
  dueMs = Infinity
  /** The node runs a turn for it by this time. */
  wakeMs = Infinity
  firedMs = -Infinity
  readonly #onChange: () => void

  constructor(name: string, onChange: () => void) {
    this.name = name
    this.#onChange = onChange
  }

  start(dueMs: number, wakeMs = dueMs): void {
    if (dueMs === this.dueMs && wakeMs === this.wakeMs) return
    assert(dueMs <= wakeMs, this.name)
    this.dueMs = dueMs
    this.wakeMs = wakeMs
    this.#onChange()
  }

  /** Like `start`, but never postpones it. */
  startBy(dueMs: number, wakeMs = dueMs): void {
    this.start(Math.min(this.dueMs, dueMs), Math.min(this.wakeMs, wakeMs))
  }

  /** Makes it fire as soon as `intervalMs` have passed since it last did. */
  throttle(intervalMs: number): void {
    this.startBy(this.firedMs + intervalMs)
  }

  stop(): void {
    this.start(Infinity)
  }
}

/** All timers of a node's background work (`DESIGN.md`, "Timers"). */
export class Timers {
  readonly #polls: Handler[] = []
  readonly #entries: Array<{ readonly timer: Timer; readonly handler: Handler; firedTurn: number }> = []
  #turn = 0
  #dueMs = Infinity
  #wakeMs = Infinity
  /** Whether a timer has changed since the two minima were computed. */
  #isStale = false
  #periodEndsMs = -Infinity
  #turnCount = 0
  #isBusy = false
  #hasPolled = true

  /** Adds a timer, which is stopped. */
  add(name: string, handler: Handler): Timer {
    const timer = new Timer(name, () => (this.#isStale = true))
    this.#entries.push({ timer, handler, firedTurn: 0 })
    return timer
  }

  /** Adds a deferrable timer that fires in the next turn, and then periodically. */
  every(name: string, periodMs: number, handler: Handler): Timer {
    const timer = this.add(name, (nowMs) => {
      timer.start(nowMs + periodMs, DEFERRABLE)
      handler(nowMs)
    })
    timer.start(-Infinity, DEFERRABLE)
    return timer
  }

  /** Adds a handler that looks for changes in other parts. It runs in every turn, unless the node is busy. */
  poll(handler: Handler): void {
    this.#polls.push(handler)
  }

  /**
   * Runs the polls and the due timers. To be called in every turn, after its inputs.
   * @param isDataOnly whether the inputs were all requests or replication, after which a busy node skips the polls
   */
  run(nowMs: number, isDataOnly = false): void {
    if (nowMs >= this.#periodEndsMs) {
      this.#isBusy = this.#turnCount >= BUSY_TURNS_MIN && nowMs < this.#periodEndsMs + POLL_EVERY_MS
      this.#periodEndsMs = (Math.floor(nowMs / POLL_EVERY_MS) + 1) * POLL_EVERY_MS
      this.#turnCount = 0
    }
    this.#hasPolled = ++this.#turnCount === 1 || !this.#isBusy || !isDataOnly
    if (this.#hasPolled) for (const poll of this.#polls) poll(nowMs)
    this.#turn++
    while (this.#fireDue(nowMs)); // a handler may make an earlier timer due
  }

  /** Fires the due timers in the order in which they were added, each at most once per turn. */
  #fireDue(nowMs: number): boolean {
    if (this.#isStale) this.#findMinima()
    if (nowMs < this.#dueMs) return false
    let hasFired = false
    for (const entry of this.#entries) {
      const { timer } = entry
      if (nowMs < timer.dueMs || entry.firedTurn === this.#turn) continue
      entry.firedTurn = this.#turn
      timer.firedMs = nowMs
      timer.stop()
      entry.handler(nowMs)
      hasFired = true
    }
    return hasFired
  }

  /** The latest time for the next turn, or Infinity. */
  get nextDeadlineMs(): number {
    if (this.#isStale) this.#findMinima()
    return this.#hasPolled ? this.#wakeMs : Math.min(this.#wakeMs, this.#periodEndsMs)
  }

  #findMinima(): void {
    this.#isStale = false
    this.#dueMs = this.#wakeMs = Infinity
    for (const { timer } of this.#entries) {
      this.#dueMs = Math.min(this.#dueMs, timer.dueMs)
      this.#wakeMs = Math.min(this.#wakeMs, timer.wakeMs)
    }
  }
}
