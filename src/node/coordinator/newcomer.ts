import type { CoordinatorQuestion } from '../calls/coordinator-question.js'
import type { Cluster } from '../cluster/cluster.js'
import type { ReplicaSet } from '../replicas/replica-set.js'

/**
 * How often to ask the coordinator (the node that places replicas) whether any partition lacks copies of its data, in
 * ms.
 */
const ASK_EVERY_MS = 300
/** How long to wait for the coordinator's answer, in ms. It may have to wait for two polls of a second each. */
const ANSWER_MS = 4000

/**
 * Keeps a new node from reporting that it is ready until the coordinator has reported once that no partition lacks
 * copies. This protects against data loss when machines are replaced one after another, together with their disks. In
 * such a rolling replacement, the next old machine is stopped as soon as the new node is ready. By then, that machine
 * must not hold the last copy of any data.
 */
export class Newcomer {
  readonly #cluster: Cluster
  readonly #replicas: ReplicaSet
  readonly #questions: CoordinatorQuestion<'plan'>
  #askAtMs = 0
  #isAsking = false
  #missing: number | undefined

  constructor(cluster: Cluster, replicas: ReplicaSet, questions: CoordinatorQuestion<'plan'>) {
    this.#cluster = cluster
    this.#replicas = replicas
    this.#questions = questions
  }

  /**
   * Number of partitions that lacked copies, according to the coordinator's last answer. Undefined if there is no
   * answer yet.
   */
  get missing(): number | undefined {
    return this.#missing
  }

  get nextDeadlineMs(): number {
    return this.#cluster.isNewcomer && !this.#isAsking ? this.#askAtMs : Infinity
  }

  tick(nowMs: number): void {
    if (nowMs < this.#askAtMs || this.#isAsking || !this.#cluster.isNewcomer) return
    this.#askAtMs = nowMs + ASK_EVERY_MS
    this.#isAsking = true
    this.#questions.ask({ partitionCount: undefined, isNewcomer: true }, ANSWER_MS, nowMs, (found) => {
      this.#isAsking = false
      if (found === undefined) return
      this.#missing = found.underReplicatedCount ?? 0
      if (this.#missing === 0 && this.#replicas.all.every(({ serves }) => serves)) this.#cluster.endNewcomerPhase()
    })
  }
}
