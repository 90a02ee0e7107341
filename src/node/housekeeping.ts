import type { NodeInput } from '../ports/index.js'
import type { PeriodicPart } from './context/node-context.js'

/**
 * The length of a tick, in ms. Wake-up times are rounded up to a multiple of the tick, so that the timers of many
 * partitions come due together.
 */
export const TICK_MS = 10
/**
 * A node counts as busy if its main loop ran at least this many turns in the previous tick of `TICK_MS`. Only a busy
 * node skips housekeeping in some turns. With fewer turns, skipping costs more than it saves, because the skipped work
 * may need an extra turn at the end of the tick.
 */
const BUSY_TURNS_MIN = 4

/**
 * Runs the components of the node that clients' requests do not pass through: membership, the cluster map and
 * rebalancing. They normally run in every iteration of the main loop. But a busy node runs over a thousand iterations a
 * second, and they would then add some 3 % to the time of each batch of writes. So while the node is busy, and handles
 * only requests and replication, they run just once per `TICK_MS`. That is the most by which their work is delayed, and
 * also the precision of their timers.
 */
export class Housekeeping {
  readonly #parts: readonly PeriodicPart[]
  /**
   * The end of the tick (a period of `TICK_MS`) in which the main loop last ran. `#turns` is the number of main loop
   * iterations in that tick.
   */
  #tickEndsMs = -Infinity
  #turns = 0
  #isBusy = false
  #isSkipped = false

  /** @param parts in the order in which they run */
  constructor(parts: readonly PeriodicPart[]) {
    this.#parts = parts
  }

  /**
   * Calls `tick` on the components that have periodic work, unless the node is busy and they can wait. To be called in
   * every iteration of the main loop, after that iteration's `inputs` have been handled.
   */
  turn(inputs: readonly NodeInput[], nowMs: number): void {
    if (nowMs >= this.#tickEndsMs) {
      this.#isBusy = this.#turns >= BUSY_TURNS_MIN && nowMs < this.#tickEndsMs + TICK_MS
      this.#tickEndsMs = (Math.floor(nowMs / TICK_MS) + 1) * TICK_MS
      this.#turns = 0
    }
    this.#turns++
    this.#isSkipped = this.#isBusy && this.#turns > 1 && inputs.length > 0 && inputs.every(isDataTraffic)
    if (!this.#isSkipped) for (const part of this.#parts) part.tick(nowMs)
  }

  /**
   * The time by which the node's main loop has to run again, so that periodic tasks are on time. Infinity if none is
   * due.
   */
  get nextDeadlineMs(): number {
    if (this.#isSkipped) return this.#tickEndsMs
    let nextMs = Infinity
    for (const part of this.#parts) nextMs = Math.min(nextMs, part.nextDeadlineMs)
    return nextMs
  }
}

function isDataTraffic(input: NodeInput): boolean {
  if (input.kind === 'frame')
    return input.channel !== 'cluster' && input.channel !== 'membership' && input.channel !== 'urgent'
  return (
    input.kind === 'get' ||
    input.kind === 'multi-get' ||
    input.kind === 'write' ||
    input.kind === 'store' ||
    input.kind === 'flushed'
  )
}
