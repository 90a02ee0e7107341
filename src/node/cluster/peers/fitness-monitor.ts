import { LeakyCounter } from '../../../base/index.ts'
import type { Fitness } from '../../../core/replication/index.ts'
import type { NodeTuning } from '../../../ports/index.ts'

/**
 * Disk flushes and turns are allowed to be this many heartbeat intervals late: enough for busy machines and spinning
 * disks.
 */
const TOLERATED_BEATS = 1
/**
 * A node whose disk or event loop has had long delays counts as unfit to be a master. To become fit again, it must run
 * without delays for this many ms per ms of accumulated delay.
 */
const PROOF_FACTOR = 10
/**
 * The cap on lost time (the accumulated delays of disk flushes and of turns), in election timeouts. With the defaults,
 * a minute without delays makes a node fit to be a master again, even after a long failure.
 */
const REMEMBERED_TIMEOUTS = 6
/**
 * For this many election timeouts after startup, delays of turns do not count against the node's fitness to be a
 * master: the node is busy reading its disk and connecting to all peers.
 */
const START_TIMEOUTS = 5
/** A node is overloaded if this many turns were late within `withinMs`. One is only a pause. */
const OVERLOAD = { lateCount: 3, withinMs: 10_000 } as const

/**
 * Decides whether this node is fast enough to be a master: its disk flushes and its turns must not be late. All delays
 * are added up as lost time. Once they amount to an election timeout, the node is unfit. Each ms without a delay then
 * deducts a tenth of a ms, and the node is fit again when no lost time is left. Thus many short delays count as much as
 * one long delay. Also, a node that is too slow once a minute does not become master again between its slow periods.
 */
export class FitnessMonitor {
  readonly #toleratedMs: number
  readonly #limitMs: number
  #lateCountsFromMs: number
  #nowMs: number
  /** The latest time at which the next turn should begin. */
  #dueMs = Infinity
  readonly #lost: LeakyCounter
  /** When a delay was last added to `#lost`. */
  #lostAtMs = -Infinity
  #isSound = true
  /** The times of the last late turns, oldest first. */
  #lateTurnsMs = Array.from({ length: OVERLOAD.lateCount }, () => -Infinity)

  constructor(
    { heartbeatMs, electionTimeoutMsMin }: Pick<NodeTuning, 'heartbeatMs' | 'electionTimeoutMsMin'>,
    nowMs: number
  ) {
    this.#toleratedMs = TOLERATED_BEATS * heartbeatMs
    this.#limitMs = electionTimeoutMsMin
    this.#lost = new LeakyCounter(REMEMBERED_TIMEOUTS * electionTimeoutMsMin, PROOF_FACTOR)
    this.#lateCountsFromMs = nowMs + START_TIMEOUTS * electionTimeoutMsMin
    this.#nowMs = nowMs
  }

  /** Whether turns keep being late, so that timeouts say little about other nodes. */
  get isOverloaded(): boolean {
    return this.#nowMs - this.#lateTurnsMs[0]! < OVERLOAD.withinMs
  }

  get fitness(): Fitness {
    if (this.#isSound) return 'fit'
    return this.#nowMs - this.#lostAtMs < this.#limitMs ? 'unfit' : 'recovering'
  }

  /**
   * To be called when a turn ends. `dueMs` is the time by which the next one should begin; any later start counts as a
   * delay.
   * @param excusedUntilMs delays before this time are ignored: they are due to a client's long-running Redis commands,
   * which would delay any master
   */
  expect(dueMs: number, excusedUntilMs = 0): void {
    if (excusedUntilMs > this.#lateCountsFromMs) this.#lateCountsFromMs = excusedUntilMs
    this.#dueMs = dueMs
  }

  /**
   * To be called at the start of each turn. Records by how much this turn and the disk flush in progress are overdue.
   * @param flushDueMs the time by which the flush in progress should have ended, or Infinity if no flush is in progress
   */
  turn(flushDueMs: number, nowMs: number): void {
    const beforeMs = this.#nowMs
    this.#nowMs = nowMs
    const isLate = nowMs > this.#dueMs + this.#toleratedMs
    if (isLate) this.#lateTurnsMs = [...this.#lateTurnsMs.slice(1), nowMs]
    const lostSinceMs = Math.min(isLate ? this.#dueMs : Infinity, flushDueMs) + this.#toleratedMs
    // Soon after startup, an event loop turn that starts late does not count as a sign of a slow node. Nor does a disk
    // flush that seems late in such a turn: it may have ended on time, with no turn running to notice.
    const isCounted = !isLate || nowMs >= this.#lateCountsFromMs
    if (nowMs > lostSinceMs && isCounted) {
      this.#lost.add(nowMs, Math.max(beforeMs, lostSinceMs))
      this.#lostAtMs = nowMs
      if (this.#lost.ms >= this.#limitMs) this.#isSound = false
    } else if (this.#lost.ms > 0) {
      this.#lost.drain(nowMs - beforeMs)
      if (this.#lost.ms === 0) this.#isSound = true
    }
  }
}
