import type { RequestQueue } from '../replicas/proposals/request-queue.js'
import type { StoreContext } from './bucket-requests.js'
import { ownProgram } from './program-dispatcher.js'

/** How often a master looks for garbage while there was none, in ms, and how soon it looks again while there is. */
const CHECK_EVERY_MS = { idle: 1000, busy: 10 } as const
/** The number of tree records of deleted collections that one garbage collection program reads. */
const COLLECT_COUNT = 128
/** Maximum number of garbage collection programs that are sent in one round. */
const ROUND_COUNT_MAX = 8
const TIMEOUT_MS = 5000

/**
 * Removes the trees of deleted collections, in the partitions that this node is the master of. It sends them programs
 * that do so, round by round, in the time left over by client requests.
 */
export class GarbageCollector {
  readonly #node: StoreContext
  #checkAtMs = 0
  #isBusy = false
  #inFlightCount = 0
  /**
   * The number of rounds so far. Each round begins at another garbage stack, so that a failing stack does not hold up
   * the others.
   */
  #roundCount = 0

  constructor(node: StoreContext) {
    this.#node = node
  }

  /**
   * When the collector has to run next. An idle collector needs no timer: membership and heartbeats cause enough turns.
   */
  get nextDeadlineMs(): number {
    return this.#isBusy && this.#inFlightCount === 0 ? this.#checkAtMs : Infinity
  }

  tick(nowMs: number): void {
    if (nowMs < this.#checkAtMs || this.#inFlightCount > 0) return
    const { gateway, replicas } = this.#node
    const stacks = [...replicas.queues.all()]
      .filter(mayCollect)
      .flatMap(({ machine }) => machine.counts.trees.filter(({ garbageCount }) => garbageCount > 0))
    this.#isBusy = stacks.length > 0
    this.#checkAtMs = nowMs + CHECK_EVERY_MS[this.#isBusy ? 'busy' : 'idle']
    if (!this.#isBusy) return
    const { backgroundThrottle } = replicas.queues
    const count = Math.min(
      stacks.length,
      ROUND_COUNT_MAX,
      Math.ceil(backgroundThrottle.freeKeyCount(nowMs) / COLLECT_COUNT)
    )
    if (count === 0) return
    const first = this.#roundCount++ * ROUND_COUNT_MAX
    this.#inFlightCount = count
    backgroundThrottle.begin(count * COLLECT_COUNT, nowMs, () => this.#inFlightCount === 0)
    for (let at = first; at < first + count; at++) {
      const { bucket, database } = stacks[at % stacks.length]!
      const program = { ...ownProgram(bucket, database), collectCount: COLLECT_COUNT }
      gateway.command(
        bucket,
        { op: 'program', program },
        { timeoutMs: TIMEOUT_MS },
        ({ kind }) => {
          this.#inFlightCount--
          if (kind === 'failed') this.#checkAtMs = this.#node.turn.nowMs + CHECK_EVERY_MS.idle
        },
        nowMs
      )
    }
  }
}

const mayCollect = ({ replica, machine }: RequestQueue): boolean =>
  replica.isMaster && replica.serves && machine.sealed === undefined
