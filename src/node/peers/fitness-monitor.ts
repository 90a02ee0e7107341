import { LeakyCounter } from '../../base/index.js'
import type { Fitness } from '../../core/replication/index.js'
import type { NodeTuning } from '../../ports/index.js'

/**
 * Disk flushes and turns of the main loop are allowed to be this many heartbeat intervals late: enough for busy
 * machines and spinning disks.
 */
const TOLERATED_BEATS = 1
/**
 * An unfit node becomes fit again by running without delays. Each ms of earlier delay ("lost time") takes this many ms
 * to make up for.
 */
const PROOF_FACTOR = 10
/**
 * The cap on lost time (the accumulated delays of disk flushes and of the main loop), in election timeouts. With the
 * defaults, a minute without delays makes a node fit to be a master again, even after a long failure.
 */
const REMEMBERED_TIMEOUTS = 6
/**
 * For this many election timeouts after startup, late turns do not count: the node is busy reading its disk and
 * connecting to all peers.
 */
const START_TIMEOUTS = 5

/**
 * Decides whether this node is fast enough to be a master: its disk flushes and the turns of its main loop must not be
 * late. All delays are added up as lost time. Once they amount to an election timeout, the node is unfit. Each ms
 * without a delay then deducts a tenth of a ms, and the node is fit again when no lost time is left. Thus many short
 * delays count as much as one long delay. Also, a node that is too slow once a minute does not become master again
 * between its slow periods.
 */
export class FitnessMonitor {
  readonly #toleratedMs: number
  readonly #limitMs: number
  #lateCountsFromMs: number
  #nowMs: number
  /** The latest time at which the next turn should begin. */
  #dueMs = Infinity
  readonly #lost: LeakyCounter
  /** The time at which a delay was last counted. */
  #lostAtMs = -Infinity
  #isSound = true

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

  get fitness(): Fitness {
    if (this.#isSound) return 'fit'
    return this.#nowMs - this.#lostAtMs < this.#limitMs ? 'unfit' : 'recovering'
  }

  /**
   * To be called when a turn of the main loop ends. `dueMs` is the time by which the next turn should begin.
   * @param excusedUntilMs lateness before this time is ignored: it is due to a client's long-running program, which
   * would delay any master
   */
  expect(dueMs: number, excusedUntilMs = 0): void {
    if (excusedUntilMs > this.#lateCountsFromMs) this.#lateCountsFromMs = excusedUntilMs
    this.#dueMs = dueMs
  }

  /**
   * To be called when a turn of the main loop begins. Counts by how much the turn and the disk flush are late.
   * @param flushDueMs the time by which the flush in progress should have ended, or Infinity if no flush is in progress
   */
  turn(flushDueMs: number, nowMs: number): void {
    const beforeMs = this.#nowMs
    this.#nowMs = nowMs
    const isLate = nowMs > this.#dueMs + this.#toleratedMs
    const lostSinceMs = Math.min(isLate ? this.#dueMs : Infinity, flushDueMs) + this.#toleratedMs
    // A late turn soon after startup does not count. Nor does a flush that seems late in such a turn: it may have ended
    // on time, with no turn running to notice.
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
