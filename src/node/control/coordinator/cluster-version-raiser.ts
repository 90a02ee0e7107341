import type { Generation, MemberId, PeerId } from '../../../base/index.ts'
import { clusterVersionOf } from '../../../core/cluster-map/index.ts'
import type { ClusterMap, ClusterMessage } from '../../../../protocols/cluster/index.ts'
import type { ClusterVersionTracker, RpcDispatcher } from '../../cluster/index.ts'
import { FROM_MEMBERS } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { Timer } from '../../timers.ts'

/** How often the coordinator checks whether the cluster version can rise, and repeats its requests, in ms. */
const CHECK_EVERY_MS = 500
/**
 * The maximum number of members that are queried at once about the cluster version. In a large cluster each request may
 * open a connection. Querying more would not help, because a single unresponsive member blocks the upgrade.
 */
const QUERIED_MAX = 16

type ClusterVersionReply = Extract<ClusterMessage, { readonly kind: 'cluster-version-reply' }>

/**
 * Raises the cluster version, if this node is the coordinator, and responds to the coordinator otherwise
 * (`src/core/cluster-map/DESIGN.md`, "Cluster versions"). There are three steps: all members run a release that knows
 * the next cluster version; all promise on their disks never to run an older one; the map gets the cluster version.
 * Nothing is sent or kept once the cluster has the highest cluster version that this node allows.
 */
export class ClusterVersionRaiser {
  readonly #node: ControlContext
  readonly #calls: RpcDispatcher
  readonly #clusterVersions: ClusterVersionTracker
  /**
   * Each member's last reply about cluster versions. A member's promise never to run a release below some version stays
   * valid, but the highest version that it supports may change when it restarts.
   */
  readonly #responses = new Map<PeerId, ClusterVersionReply & { readonly generation: Generation | undefined }>()
  /** Runs while this node is the coordinator, and knows a higher version than the cluster's. */
  readonly #timer: Timer

  constructor(node: ControlContext, calls: RpcDispatcher) {
    this.#node = node
    this.#calls = calls
    this.#clusterVersions = node.cluster.clusterVersions
    calls.on('cluster-version-request', FROM_MEMBERS, ({ promise }, from) => this.#request(from, promise))
    calls.on('cluster-version-reply', FROM_MEMBERS, (reply, from) => this.#reply(from, reply))
    this.#timer = node.timers.add('raise the cluster version', (nowMs) => {
      const map = this.#raisableMap
      if (map === undefined) return this.#responses.clear()
      this.#timer.start(nowMs + CHECK_EVERY_MS)
      this.#check(map, clusterVersionOf(map) + 1)
    })
  }

  start(): void {
    this.#node.timers.poll((nowMs) => {
      if (this.#timer.dueMs === Infinity && this.#raisableMap !== undefined) this.#timer.start(nowMs)
    })
  }

  /**
   * Responds to a request for the highest cluster version that this node supports. The request also makes this node
   * promise never to run a release that lacks version `promise`. The response is sent once that promise is durable.
   */
  #request(from: PeerId, promise: number): void {
    const { commit } = this.#node
    const respond = (): void => {
      this.#calls.send([from], {
        kind: 'cluster-version-reply',
        known: this.#clusterVersions.allowed,
        promised: this.#clusterVersions.promised
      })
    }
    if (promise <= this.#clusterVersions.allowed && this.#clusterVersions.promise(promise))
      commit.afterUrgentFlush(respond)
    else respond()
  }

  #reply(from: PeerId, reply: ClusterVersionReply): void {
    const member = this.#node.cluster.memberOf(from)
    if (member !== undefined && this.#timer.dueMs !== Infinity)
      this.#responses.set(from, { ...reply, generation: this.#node.health.generationOf(member) })
  }

  get #raisableMap(): ClusterMap | undefined {
    const { cluster, replicas } = this.#node
    return clusterVersionOf(cluster.map) < this.#clusterVersions.allowed ? replicas.system.coordinatorMap : undefined
  }

  #check(map: ClusterMap, clusterVersion: number): void {
    const { cluster, replicas, health } = this.#node
    for (const peer of this.#responses.keys()) if (cluster.memberOf(peer) === undefined) this.#responses.delete(peer)
    const lacking = map.members.flatMap(({ id, peer }) =>
      peer === undefined || id === cluster.selfMember || (this.#responses.get(peer)?.promised ?? 0) >= clusterVersion
        ? []
        : { id, peer }
    )
    const request = (members: typeof lacking, promise: number): void => {
      this.#calls.send(
        members.slice(0, QUERIED_MAX).map(({ peer }) => peer),
        { kind: 'cluster-version-request', promise }
      )
    }
    // A member's promise never to run an older release cannot be withdrawn. So request these promises only once all
    // members are known to run the new release. Until then, the upgrade may still be rolled back.
    const doubtful = lacking.filter(({ id, peer }) => (this.#allowedBy(id, peer) ?? 0) < clusterVersion)
    if (doubtful.length > 0) {
      if (doubtful.every(({ id }) => health.isRunning(id) && this.#clusterVersions.versionsOf(id) === undefined))
        request(doubtful, 0)
      return
    }
    this.#clusterVersions.promise(clusterVersion)
    if (lacking.length > 0) request(lacking, clusterVersion)
    else if (this.#clusterVersions.promised >= clusterVersion && !replicas.system.isMapChanging)
      replicas.system.proposeMap({ kind: 'raise', clusterVersion, epoch: map.epoch })
  }

  /**
   * The highest cluster version that a member's running process allows, according to its handshake or its response to
   * a query. Undefined if it has sent neither, or is not running.
   */
  #allowedBy(member: MemberId, peer: PeerId): number | undefined {
    const { health } = this.#node
    const response = this.#responses.get(peer)
    const isCurrent = health.isRunning(member) && response?.generation === health.generationOf(member)
    return this.#clusterVersions.versionsOf(member)?.allowed ?? (isCurrent ? response?.known : undefined)
  }
}
