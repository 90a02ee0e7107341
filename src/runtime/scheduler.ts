import type { Scheduler } from '../ports/index.ts'
import { ConnectionAcceptPrioritizer } from './accept-priority.ts'
import { nowMs } from './world.ts'

/** The longest delay in ms that `setTimeout` supports. Node.js treats a longer delay as 1 ms. */
const TIMEOUT_DELAY_MS_MAX = 2 ** 31 - 1

/**
 * If the deadline is postponed by no more than this many ms, the timer is left as it is. A busy node postpones its
 * deadline a little in every turn, so it would otherwise set a new timer each time. In exchange, the timer of an idle
 * node sometimes fires before the deadline. The timer is then simply set again. Such an early wake-up costs half as
 * much processor time as a turn.
 */
const TIMER_SLACK_MS = 50

/**
 * Runs the turns of a node. A turn runs in the check phase of the event loop (`setImmediate`), after the
 * input of the same iteration has been read. It never runs synchronously inside a method of this class. One timer
 * serves all deadlines.
 */
export class LoopScheduler implements Scheduler {
  readonly #turn: () => void
  readonly #accepts: ConnectionAcceptPrioritizer
  #immediate: NodeJS.Immediate | undefined
  #timer: NodeJS.Timeout | undefined
  /** The time at which the timer fires, or Infinity if no timer is set. */
  #timerMs = Infinity
  #deadlineMs = Infinity
  #stopped = false
  #isHeld = false
  /** Whether a turn was requested during `hold`. */
  #isTurnDue = false

  /**
   * @param turn runs whenever it is requested or due. If it throws, that is a bug, and the process exits as with any
   * uncaught error
   * @param acceptedCount how many connections have been accepted so far. A turn waits briefly while that grows
   */
  constructor(turn: () => void, acceptedCount = (): number => 0) {
    this.#turn = turn
    this.#accepts = new ConnectionAcceptPrioritizer(acceptedCount, nowMs)
  }

  /** Suspends or resumes the turns, as if the process were paused. One turn then replaces all that were requested. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld
    if (isHeld || !this.#isTurnDue) return
    this.#isTurnDue = false
    this.requestTurn()
  }

  requestTurn(): void {
    if (this.#immediate !== undefined || this.#stopped) return
    this.#immediate = setImmediate(() => {
      this.#immediate = undefined
      if (this.#isHeld) this.#isTurnDue = true
      else if (this.#accepts.postponesTurn()) this.requestTurn()
      else this.#turn()
    })
  }

  /**
   * Calls `call` once the transport has written the frames of this turn. The transport coalesces and writes frames in
   * microtasks, which may queue further microtasks. A `nextTick` callback that is queued from within a microtask runs
   * only after all of them.
   */
  whenSent(call: () => void): void {
    void Promise.resolve().then(() => {
      process.nextTick(call)
    }) // `queueMicrotask` would make an `AsyncResource`
  }

  /** Schedules one turn at `deadlineMs` (by `nowMs`), or none if that is Infinity. It replaces any earlier deadline. */
  wakeAt(deadlineMs: number): void {
    this.#deadlineMs = deadlineMs
    if (deadlineMs < this.#timerMs || deadlineMs > this.#timerMs + TIMER_SLACK_MS) this.#arm()
  }

  /** Stops the scheduler. No turn runs after this call. */
  stop(): void {
    this.#stopped = true
    clearImmediate(this.#immediate)
    clearTimeout(this.#timer)
    this.#timerMs = Infinity
  }

  /** Sets the timer to the deadline, or requests the turn if the deadline has passed. */
  #arm(): void {
    clearTimeout(this.#timer)
    this.#timerMs = Infinity
    if (this.#deadlineMs === Infinity || this.#stopped) return
    const delayMs = Math.ceil(this.#deadlineMs - nowMs())
    if (delayMs <= 0) {
      this.#deadlineMs = Infinity
      this.requestTurn()
      return
    }
    this.#timerMs = this.#deadlineMs
    this.#timer = setTimeout(
      () => {
        this.#arm()
      },
      Math.min(delayMs, TIMEOUT_DELAY_MS_MAX)
    )
  }
}
