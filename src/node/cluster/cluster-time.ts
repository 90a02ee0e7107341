import { TIME_MS_MAX } from '../../../protocols/kv/index.js'
import type { TimeEstimate, WallClock } from '../../ports/index.js'

/** This node's estimate of the time. */
export class ClusterTime implements TimeEstimate {
  readonly isKnown: boolean = true
  readonly #clock: WallClock

  constructor (clock: WallClock) {
    this.#clock = clock
  }

  timeMs (nowMs: number): number {
    return Math.min(TIME_MS_MAX, Math.max(0, Math.floor(nowMs + this.#clock.offsetMs())))
  }
}
