import type { RequestQueue } from '../../../partitions/index.ts'
import type { CallContext } from '../bucket-requests.ts'
import { DEFERRABLE, type Timer } from '../../../timers.ts'
import { ownProgram } from './program-dispatcher.ts'

/**
 * The time between two checks for deleted collections whose records are still on disk, in ms: `idle` if the last check
 * found none, `busy` otherwise.
 */
const CHECK_EVERY_MS = { idle: 1000, busy: 10 } as const
/** The number of B+tree records of deleted Redis collections that one garbage collection request reads. */
const COLLECT_COUNT = 128
/** The maximum number of internal requests in flight that remove the leftover records of deleted Redis collections. */
const ROUND_COUNT_MAX = 8
const TIMEOUT_MS = 5000

/**
 * Removes the B+tree records of deleted collections, in the partitions that this node is the master of. It sends those
 * partitions internal programs that each remove some records, and throttles them in favour of client requests.
 */
export class GarbageCollector {
  readonly #node: CallContext
  readonly #timer: Timer
  /**
   * How many batches of requests to remove deleted collections' records were sent so far. Used to rotate through the
   * buckets and databases that have such records, so that a failure in one does not hold up the others.
   */
  #roundCount = 0

  constructor(node: CallContext) {
    this.#node = node
    this.#timer = node.timers.add('collect garbage', (nowMs) => this.#collect(nowMs))
  }

  start(): void {
    this.#timer.start(0, DEFERRABLE)
  }

  #collect(nowMs: number): void {
    const { gateway, replicas } = this.#node
    const stacks = [...replicas.queues.all()]
      .filter(mayCollect)
      .flatMap(({ machine }) => machine.counts.trees.filter(({ garbageCount }) => garbageCount > 0))
    if (stacks.length === 0) return this.#timer.start(nowMs + CHECK_EVERY_MS.idle, DEFERRABLE)
    let nextMs = nowMs + CHECK_EVERY_MS.busy
    const { backgroundThrottle } = replicas.queues
    const count = Math.min(
      stacks.length,
      ROUND_COUNT_MAX,
      Math.ceil(backgroundThrottle.freeKeyCount(nowMs) / COLLECT_COUNT)
    )
    if (count === 0) return this.#timer.start(nextMs)
    const first = this.#roundCount++ * ROUND_COUNT_MAX
    let inFlightCount = count
    backgroundThrottle.begin(count * COLLECT_COUNT, nowMs, () => inFlightCount === 0)
    for (let at = first; at < first + count; at++) {
      const { bucket, database } = stacks[at % stacks.length]!
      const program = { ...ownProgram(bucket, database), collectCount: COLLECT_COUNT }
      gateway.command(
        bucket,
        { op: 'program', program },
        { timeoutMs: TIMEOUT_MS },
        ({ kind }) => {
          if (kind === 'failed') nextMs = this.#node.turn.nowMs + CHECK_EVERY_MS.idle
          if (--inFlightCount === 0) this.#timer.start(nextMs)
        },
        nowMs
      )
    }
  }
}

const mayCollect = ({ replica, machine }: RequestQueue): boolean =>
  replica.isMaster && replica.serves && machine.sealed === undefined
