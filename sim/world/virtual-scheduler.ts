import type { Scheduler } from '../../src/ports/index.ts'
import type { EventQueue } from '../kernel/event-queue.ts'
import type { NodeClock } from './node-clock.ts'

/**
 * On a slow machine, each turn takes this many µs, multiplied by `Machine.slowness`.
 */
const TURN_COST_US = 50
/**
 * When a turn ends, the node's next deadline should be in the future. If more than
 * this many turns in a row leave it in the past, the node is in a busy loop. On a real machine, that would use a whole
 * core.
 */
const OVERDUE_TURNS_MAX = 200

/** The state of a node's machine, which affects all its processes. */
export interface Machine {
  readonly clock: NodeClock
  /**
   * How many times slower than normal the machine is. At 1 (normal), the turns take
   * no virtual time.
   */
  slowness: number
  /** The process does not run before this virtual time. */
  pausedUntilUs: number
}

/**
 * Schedules the turns of one process in virtual time. A turn begins a little after it was
 * requested, and also handles the inputs that arrive in the meantime. On a slow or paused machine, a turn begins later.
 */
export class VirtualScheduler implements Scheduler {
  readonly #events: EventQueue
  readonly #machine: Machine
  readonly #turnUs: number
  readonly #run: (nowMs: number) => void
  #isTurnRequested = false
  #busyUntilUs = 0
  #wakeMs = Infinity
  /** Time of the earliest scheduled wake-up. */
  #wakeEventUs = Infinity
  #overdueTurns = 0

  /**
   * @param run runs one turn, at the time that the node's clock shows. It does
   * nothing once the process has ended
   */
  constructor(events: EventQueue, machine: Machine, turnUs: number, run: (nowMs: number) => void) {
    this.#events = events
    this.#machine = machine
    this.#turnUs = turnUs
    this.#run = run
  }

  requestTurn(): void {
    if (this.#isTurnRequested) return
    this.#isTurnRequested = true
    const { nowUs } = this.#events
    this.#events.after(
      Math.max(nowUs + this.#turnUs, this.#busyUntilUs, this.#machine.pausedUntilUs) - nowUs,
      this.#turn
    )
  }

  /** Calls back immediately, because the simulated transport sends frames without delay. */
  whenSent(call: () => void): void {
    call()
  }

  wakeAt(atMs: number): void {
    this.#wakeMs = atMs
    const { nowUs } = this.#events
    const isAhead = atMs > this.#machine.clock.nowMs(nowUs)
    this.#overdueTurns = isAhead ? 0 : this.#overdueTurns + 1
    if (this.#overdueTurns > OVERDUE_TURNS_MAX)
      throw new Error(`a node is in a busy loop: each of ${OVERDUE_TURNS_MAX} turns left a deadline in the past`)
    if (atMs === Infinity) return
    // Wait at least 1 µs for a future deadline. If it is only a rounding error away, a delay of 0 would repeat the
    // wake-up for ever at one instant.
    const atUs = nowUs + Math.max(isAhead ? 1 : 0, Math.ceil(this.#machine.clock.delayUs(atMs, nowUs)))
    if (atUs >= this.#wakeEventUs) return
    this.#wakeEventUs = atUs
    this.#events.after(atUs - nowUs, () => {
      this.#wake(atUs)
    })
  }

  /** To be called when the machine's clock has changed, because deadlines may then be due. */
  onClockChanged(): void {
    this.#wakeEventUs = Infinity
    this.wakeAt(this.#wakeMs)
  }

  #wake(atUs: number): void {
    if (atUs !== this.#wakeEventUs) return
    this.#wakeEventUs = Infinity
    const { nowUs } = this.#events
    if (this.#wakeMs > this.#machine.clock.nowMs(nowUs)) this.wakeAt(this.#wakeMs)
    else this.requestTurn()
  }

  readonly #turn = (): void => {
    const { nowUs } = this.#events
    const { pausedUntilUs, slowness, clock } = this.#machine
    if (nowUs < pausedUntilUs) {
      // The machine was paused after this turn was requested, so the turn is postponed until the pause
      // ends.
      this.#events.after(pausedUntilUs - nowUs, this.#turn)
      return
    }
    this.#isTurnRequested = false
    if (slowness > 1) this.#busyUntilUs = nowUs + slowness * TURN_COST_US
    this.#run(clock.nowMs(nowUs))
  }
}
