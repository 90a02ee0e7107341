import type { PeerId } from '../../base/index.ts'
import type { Timer } from '../timers.ts'
import type { ClusterContext } from './context.ts'
import { memberPeers } from '../../core/cluster-map/index.ts'

/** Milliseconds between two requests to be admitted. */
const REQUEST_EVERY_MS = 1000
/**
 * How soon this node repeats its request to be admitted to the cluster after a peer connects, in ms. The new peer may
 * be the coordinator, the only node that can admit this one.
 */
const REQUEST_SOON_MS = 20
/**
 * A node that has reached no voter of the cluster map's Raft group for this many ms sends its admission request to the
 * other members, which forward it. A node behind NAT may never reach a voter, because only members may use relays.
 */
const VOTERLESS_MS = 3000

/** Requests admission from the voters of the system partition, until the map lists this node. */
export class AdmissionRequester {
  readonly #node: ClusterContext
  readonly #timer: Timer
  /** Whether this node has left its cluster, and is not to be admitted again. */
  hasLeft = false
  #voterSeenMs = 0

  constructor(node: ClusterContext) {
    this.#node = node
    this.#timer = node.timers.add('request admission', (nowMs) => this.#request(nowMs))
  }

  /**
   * Whether this node has to request admission: it knows a cluster map that does not list it, and it has not left the
   * cluster. Always false for a member without replicas, because maps never list such members.
   */
  get isNeeded(): boolean {
    if (this.#node.options.hasNoReplicas === true) return false
    return this.#node.cluster.map !== undefined && this.#node.cluster.selfMember === undefined && !this.hasLeft
  }

  /** The voters of the system partition, whose master can admit this node. Empty if it needs no admission. */
  admitters(): PeerId[] {
    const { cluster } = this.#node
    return this.isNeeded ? cluster.map!.systemVoters.flatMap((voter) => cluster.peerOf(voter) ?? []) : []
  }

  /** Called when this node gets its first cluster map, which might not list the node yet. */
  begin(nowMs: number): void {
    this.#timer.start(nowMs)
    this.#voterSeenMs = nowMs
  }

  /** Called when a peer has connected (`REQUEST_SOON_MS`). */
  requestSoon(nowMs: number): void {
    this.#timer.startBy(nowMs + REQUEST_SOON_MS)
  }

  #request(nowMs: number): void {
    const { cluster, outbox, options } = this.#node
    if (this.isNeeded) this.#timer.start(nowMs + REQUEST_EVERY_MS)
    const voters = this.admitters()
    if (voters.some((voter) => cluster.isAccepted(voter))) this.#voterSeenMs = nowMs
    const isVoterless = this.isNeeded && nowMs - this.#voterSeenMs >= VOTERLESS_MS
    for (const peer of isVoterless ? memberPeers(cluster.map) : voters)
      if (cluster.isAccepted(peer)) outbox.cluster(peer, { kind: 'admit-request', name: options.name })
  }
}
