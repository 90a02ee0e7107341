import type { PeerId, Prng } from '../../base/index.js'
import type { ClusterMap, ClusterMessage, PlanView } from '../../../protocols/cluster/index.js'
import type { ClusterView } from '../cluster/cluster-view.js'
import type { MessageRelay } from './message-relay.js'

/** Milliseconds between two attempts to reach the coordinator (the master of the system partition) with a question. */
const ASK_EVERY_MS = 300
/** The most questions that may wait on this node. Operators ask one at a time. */
const WAITING_MAX = 64

/** Answers questions about a plan (a change of the number of partitions), if this node is the coordinator. `CoordinatorService` implements it. */
export interface PlanSource {
  /** The answer to `PlanQuestions.ask`, or undefined if this node is not the coordinator. */
  planAnswer (partitionCount: number | undefined, nowMs: number): PlanAnswer
}

/** The coordinator's answer, or undefined if none arrived in time. */
export type PlanAnswer = {
  readonly plan: PlanView
  /** The map whose member numbers the plan uses. */
  readonly map: ClusterMap
  /** How many partitions lack copies (`missingCopies`). */
  readonly missing: number
  /** How many nodes may fail (`failureTolerance`). Undefined if the coordinator runs a version that does not report this. */
  readonly tolerance: number | undefined
} | undefined

interface Asked {
  readonly partitionCount: number | undefined
  readonly deadlineMs: number
  readonly answer: (found: PlanAnswer) => void
}

/** Passes questions about a plan on to the coordinator, the only node that gets reports from the masters of all partitions. */
export class PlanQuestions {
  readonly #cluster: Pick<ClusterView, 'map'>
  readonly #relay: MessageRelay
  readonly #source: PlanSource
  readonly #asked = new Map<number, Asked>()
  /** Starts at a random number. Otherwise a late answer to a request of an earlier process could match a new request. */
  #nextId: number
  #askAtMs = Infinity

  constructor (cluster: Pick<ClusterView, 'map'>, relay: MessageRelay, source: PlanSource, random: Prng) {
    this.#cluster = cluster
    this.#relay = relay
    this.#source = source
    this.#nextId = random.uint32()
  }

  /** Number of unanswered questions. */
  get count (): number {
    return this.#asked.size
  }

  get nextDeadlineMs (): number {
    return this.#asked.size > 0 ? this.#askAtMs : Infinity
  }

  /**
   * Asks the coordinator.
   * @param partitionCount asks what a plan for that many partitions would do. If undefined, the question is about the current or last plan.
   * @param answer called once
   */
  ask (partitionCount: number | undefined, timeoutMs: number, nowMs: number, answer: (found: PlanAnswer) => void): void {
    if (this.#asked.size >= WAITING_MAX) {
      answer(undefined)
      return
    }
    this.#asked.set(this.#nextId++, { partitionCount, deadlineMs: nowMs + timeoutMs, answer })
    this.#askAtMs = nowMs
  }

  /** Answers a question that another node passes on, if this node is the coordinator. */
  request (from: PeerId, id: number, partitionCount: number | undefined, nowMs: number): void {
    const found = this.#source.planAnswer(partitionCount, nowMs)
    if (found !== undefined) this.#relay.send([from], { kind: 'plan-reply', id, plan: found.plan, ...(found.tolerance === undefined ? {} : { tolerance: found.tolerance }), ...(found.missing === 0 ? {} : { underReplicatedCount: found.missing }) })
  }

  reply ({ id, plan, underReplicatedCount: missing = 0, tolerance }: ClusterMessage & { readonly kind: 'plan-reply' }): void {
    const map = this.#cluster.map
    const asked = this.#asked.get(id)
    if (asked === undefined || map === undefined) return
    this.#asked.delete(id)
    asked.answer({ plan, map, missing, tolerance })
  }

  tick (nowMs: number): void {
    if (nowMs < this.#askAtMs) return
    this.#askAtMs = nowMs + ASK_EVERY_MS
    for (const [id, { partitionCount, deadlineMs, answer }] of this.#asked) {
      const found = this.#source.planAnswer(partitionCount, nowMs)
      if (found !== undefined || nowMs >= deadlineMs) {
        this.#asked.delete(id)
        answer(found)
        continue
      }
      this.#relay.sendToVoters({ kind: 'plan-request', id, partitionCount })
    }
  }
}
