import type { CoordinatorRpc } from '../calls/coordinator-rpc.js'
import type { Cluster } from '../cluster/cluster.js'
import { FEW_MEMBERS_MAX } from '../connections/hang-up-grace.js'
import type { ReplicaSet } from '../replicas/replica-set.js'

/** How often to poll the coordinator for the number of partitions that lack replicas, in ms. */
const REQUEST_EVERY_MS = 300
/**
 * Each request may make the coordinator poll all members. So beyond `FEW_MEMBERS_MAX` members, the interval
 * grows. It stays below the checker's `POLL_GAP_MS_MAX`.
 */
const EXTRA_MS = { perMember: 100, max: 2500 } as const
/**
 * How long to wait for the coordinator's response, in ms. Before it responds, the coordinator may have to poll the
 * members twice, which takes up to a second each time.
 */
const RESPONSE_TIMEOUT_MS = 4000

/**
 * Keeps a new node from reporting that it is ready until the coordinator has reported once that no partition lacks
 * replicas. This protects against data loss when machines are replaced one after another, together with their disks. In
 * such a rolling replacement, the next old machine is stopped as soon as the new node is ready. By then, that machine
 * must not hold the last replica of any data.
 */
export class JoinReadinessPoller {
  readonly #cluster: Cluster
  readonly #replicas: ReplicaSet
  readonly #rpc: CoordinatorRpc<'plan'>
  #requestAtMs = 0
  #isRequesting = false
  #missing: number | undefined

  constructor(cluster: Cluster, replicas: ReplicaSet, rpc: CoordinatorRpc<'plan'>) {
    this.#cluster = cluster
    this.#replicas = replicas
    this.#rpc = rpc
  }

  /**
   * Number of partitions that lacked replicas, according to the coordinator's last response. Undefined if there is no
   * response yet.
   */
  get missing(): number | undefined {
    return this.#missing
  }

  get nextDeadlineMs(): number {
    return this.#cluster.record.now.isJoining && !this.#isRequesting ? this.#requestAtMs : Infinity
  }

  tick(nowMs: number): void {
    if (nowMs < this.#requestAtMs || this.#isRequesting || !this.#cluster.record.now.isJoining) return
    const extraCount = Math.max(0, (this.#cluster.memberCount ?? 0) - FEW_MEMBERS_MAX)
    this.#requestAtMs = nowMs + REQUEST_EVERY_MS + Math.min(EXTRA_MS.max, extraCount * EXTRA_MS.perMember)
    this.#isRequesting = true
    this.#rpc.request({ partitionCount: undefined, isJoining: true }, RESPONSE_TIMEOUT_MS, nowMs, (found) => {
      this.#isRequesting = false
      if (found === undefined) return
      this.#missing = found.underReplicatedCount ?? 0
      if (this.#missing === 0 && this.#replicas.all.every(({ serves }) => serves))
        this.#cluster.record.update({ isJoining: false })
    })
  }
}
