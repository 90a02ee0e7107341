import type { Semaphore } from '../../../base/index.js'
import { latin1 } from '../resp/reply-writer.js'
import type { Attempt } from './batch.js'
import { Lane } from './lane.js'
import type { LaneHost } from './lane.js'
import type { WholeJob } from './spread.js'

/**
 * After this many guarded writes of a key in a row, the node pauses for `PAUSE_ROUNDS` times as long as one of them
 * took.
 */
const STREAK_MAX = 16
const PAUSE_ROUNDS = 3
const PAUSE_MS_MAX = 250
/** Streaks of more keys than this are forgotten. A key that is hot begins a new one at once. */
const STREAK_COUNT_MAX = 1024

interface Streak {
  count: number
  /** When the last attempt began and ended, by `performance.now()`. */
  beganMs: number
  endedMs: number
}

/**
 * Commands that are composed from one key's value, such as `APPEND`, would undo each other's work if they ran side by
 * side. So a node has one lane for each such key, for all its connections. Nodes still compete, and the master would
 * always win, as its way is the shortest. So a node that keeps winning pauses now and then.
 */
export class HotKeys implements LaneHost {
  readonly composing: Semaphore
  readonly #lanes = new Map<Lane['id'], Lane>()
  readonly #streaks = new Map<Lane['id'], Streak>()

  constructor(composing: Semaphore) {
    this.composing = composing
  }

  /** @param jobs at least one, and all on this key alone */
  run(database: number, key: Uint8Array, jobs: readonly WholeJob[]): void {
    const id = `${database} ${latin1(key)}`
    const known = this.#lanes.get(id)
    const lane = known ?? new Lane(this, database, id, jobs[0] as WholeJob)
    for (const job of known === undefined ? jobs.slice(1) : jobs) lane.add(job)
    if (known !== undefined) return
    this.#lanes.set(id, lane)
    lane.resume()
  }

  intercepts(lane: Lane): boolean {
    const nowMs = performance.now()
    if (this.#streaks.size >= STREAK_COUNT_MAX) this.#streaks.clear()
    const streak = this.#streaks.get(lane.id) ?? { count: 0, beganMs: nowMs, endedMs: nowMs }
    this.#streaks.set(lane.id, streak)
    const pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_ROUNDS * (streak.endedMs - streak.beganMs))
    const isDue = streak.count >= STREAK_MAX
    const restMs = streak.endedMs + pauseMs - nowMs
    if (isDue || restMs <= 0) streak.count = 0
    if (isDue && restMs > 0) {
      setTimeout(() => {
        lane.resume()
      }, restMs)
      return true
    }
    streak.beganMs = nowMs
    return false
  }

  tried(lane: Lane, { outcome }: Attempt): void {
    const streak = this.#streaks.get(lane.id)
    if (streak === undefined) return
    streak.endedMs = performance.now()
    if (outcome.kind === 'conflict') streak.count = 0
    else if (outcome.kind === 'replies' && outcome.isGuarded) streak.count++
  }

  /**
   * One client that does not read must not hold up the others. Each has at most one batch here for each of its lanes.
   */
  keeps(): boolean {
    return true
  }

  emptied(lane: Lane): void {
    this.#lanes.delete(lane.id)
  }
}
