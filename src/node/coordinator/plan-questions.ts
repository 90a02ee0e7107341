import type { PeerId, Prng } from '../../base/index.js'
import type { ClusterMap, ClusterMessage, PlanView } from '../../../protocols/cluster/index.js'
import type { MessageRelay } from '../calls/message-relay.js'
import { OpenQuestions } from '../calls/open-questions.js'
import type { ClusterView } from '../context/cluster-view.js'

/**
 * Answers questions about a plan (a change of the number of partitions), if this node is the coordinator.
 * `CoordinatorService` implements it.
 */
export interface PlanSource {
  /** The answer to `PlanQuestions.ask`, or undefined if this node is not the coordinator. */
  planAnswer(partitionCount: number | undefined, nowMs: number): PlanAnswer
}

/** The coordinator's answer, or undefined if none arrived in time. */
export type PlanAnswer =
  | {
      readonly plan: PlanView
      /** The cluster map in which to look up the plan's member ids. */
      readonly map: ClusterMap
      /** How many partitions lack copies (`missingCopies`). */
      readonly missing: number
      /**
       * How many node failures the cluster can tolerate (`failureTolerance`). Undefined if the coordinator runs a
       * version that does not report this.
       */
      readonly tolerance: number | undefined
    }
  | undefined

/**
 * Passes questions about a plan on to the coordinator, the only node that gets reports from the masters of all
 * partitions.
 */
export class PlanQuestions {
  readonly #cluster: ClusterView
  readonly #relay: MessageRelay
  readonly #source: PlanSource
  readonly #open: OpenQuestions<number | undefined, PlanAnswer>

  constructor(cluster: ClusterView, relay: MessageRelay, source: PlanSource, random: Prng) {
    this.#cluster = cluster
    this.#relay = relay
    this.#source = source
    this.#open = new OpenQuestions(random, this.#attempt.bind(this))
  }

  /** Number of unanswered questions. */
  get count(): number {
    return this.#open.count
  }

  get nextDeadlineMs(): number {
    return this.#open.nextDeadlineMs
  }

  /**
   * Asks the coordinator.
   * @param partitionCount asks what a plan for that many partitions would do. If undefined, the question is about the
   * current or last plan.
   * @param answer called once
   */
  ask(partitionCount: number | undefined, timeoutMs: number, nowMs: number, answer: (found: PlanAnswer) => void): void {
    this.#open.ask(partitionCount, timeoutMs, nowMs, answer)
  }

  /** Answers a question that another node passes on, if this node is the coordinator. */
  request(from: PeerId, id: number, partitionCount: number | undefined, nowMs: number): void {
    const found = this.#source.planAnswer(partitionCount, nowMs)
    if (found !== undefined)
      this.#relay.send([from], {
        kind: 'plan-reply',
        id,
        plan: found.plan,
        ...(found.tolerance === undefined ? {} : { tolerance: found.tolerance }),
        ...(found.missing === 0 ? {} : { underReplicatedCount: found.missing })
      })
  }

  reply({
    id,
    plan,
    underReplicatedCount: missing = 0,
    tolerance
  }: ClusterMessage & { readonly kind: 'plan-reply' }): void {
    const map = this.#cluster.map
    if (map !== undefined) this.#open.settle(id, { plan, map, missing, tolerance })
  }

  tick(nowMs: number): void {
    this.#open.tick(nowMs)
  }

  #attempt(id: number, partitionCount: number | undefined, isOverdue: boolean, nowMs: number): void {
    const found = this.#source.planAnswer(partitionCount, nowMs)
    if (found !== undefined || isOverdue) this.#open.settle(id, found)
    else this.#relay.sendToVoters({ kind: 'plan-request', id, partitionCount })
  }
}
