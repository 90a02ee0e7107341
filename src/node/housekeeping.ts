import type { NodeInput } from '../ports/index.js'

/** Wake-ups are rounded up to a multiple of this many ms, so that the timers of many partitions come due together. */
export const TICK_MS = 10
/**
 * A node counts as busy if it ran at least this many turns in the previous tick. With fewer, skipping saves less than it costs, because a skipped
 * turn may have to be made up for by a turn of its own.
 */
const BUSY_TURNS_MIN = 4

/** A part of the node that checks its timers, and the state of other parts, whenever it is called. */
export interface PeriodicPart {
  tick (nowMs: number): void
  /** The latest time at which `tick` has to be called, or Infinity. */
  readonly nextDeadlineMs: number
}

/**
 * Runs the parts of the node that clients' requests do not pass through: membership, the cluster map and rebalancing. They normally run in every turn
 * (pass of the main loop). But a busy node runs over a thousand turns a second, and these parts would then add some 3 % to the time of each batch of
 * writes. So while the node is busy, turns that only handle requests and replication run them once per tick. This delays their work by at most
 * `TICK_MS`, which is also the precision of their timers.
 */
export class Housekeeping {
  readonly #parts: readonly PeriodicPart[]
  /** The end of the tick in which the newest turn ran, and the number of turns in that tick. */
  #tickEndsMs = -Infinity
  #turns = 0
  #isBusy = false
  #isSkipped = false

  /** @param parts in the order in which they run */
  constructor (parts: readonly PeriodicPart[]) {
    this.#parts = parts
  }

  /** To be called in every turn, after its `inputs` have been handled. */
  turn (inputs: readonly NodeInput[], nowMs: number): void {
    if (nowMs >= this.#tickEndsMs) {
      this.#isBusy = this.#turns >= BUSY_TURNS_MIN && nowMs < this.#tickEndsMs + TICK_MS
      this.#tickEndsMs = (Math.floor(nowMs / TICK_MS) + 1) * TICK_MS
      this.#turns = 0
    }
    this.#turns++
    this.#isSkipped = this.#isBusy && this.#turns > 1 && inputs.length > 0 && inputs.every(isDataTraffic)
    if (!this.#isSkipped) for (const part of this.#parts) part.tick(nowMs)
  }

  /** The latest time for the next turn, or Infinity. */
  get nextDeadlineMs (): number {
    if (this.#isSkipped) return this.#tickEndsMs
    let nextMs = Infinity
    for (const part of this.#parts) nextMs = Math.min(nextMs, part.nextDeadlineMs)
    return nextMs
  }
}

function isDataTraffic (input: NodeInput): boolean {
  if (input.kind === 'frame') return input.channel === 'replication' || input.channel === 'kv' || input.channel === 'values'
  return input.kind === 'get' || input.kind === 'write' || input.kind === 'flushed'
}
