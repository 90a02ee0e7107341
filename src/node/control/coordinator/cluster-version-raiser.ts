import type { Generation, MemberId, PeerId } from '../../../base/index.ts'
import { clusterVersionOf } from '../../../core/cluster-map/index.ts'
import type { ClusterMap, ClusterMessage } from '../../../../protocols/cluster/index.ts'
import type { RpcDispatcher } from '../../cluster/index.ts'
import { FROM_MEMBERS } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'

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
export function raiseClusterVersion(node: ControlContext, calls: RpcDispatcher): void {
  const { cluster, commit, health, timers } = node
  const { system } = node.replicas
  const versions = cluster.clusterVersions
  /**
   * Each member's last reply about cluster versions. A member's promise never to run a release below some version stays
   * valid, but the highest version that it supports may change when it restarts.
   */
  const responses = new Map<PeerId, ClusterVersionReply & { readonly generation: Generation | undefined }>()
  const raisableMap = (): ClusterMap | undefined =>
    clusterVersionOf(cluster.map) < versions.allowed ? system.coordinatorMap : undefined

  // The request makes this node promise never to run a release that lacks version `promise`. The response is sent once
  // that promise is durable.
  calls.on('cluster-version-request', FROM_MEMBERS, ({ promise }, from) => {
    const respond = (): void => {
      calls.send([from], { kind: 'cluster-version-reply', known: versions.allowed, promised: versions.promised })
    }
    if (promise <= versions.allowed && versions.promise(promise)) commit.afterUrgentFlush(respond)
    else respond()
  })
  calls.on('cluster-version-reply', FROM_MEMBERS, (reply, from) => {
    const member = cluster.memberOf(from)
    if (member !== undefined && timer.dueMs !== Infinity)
      responses.set(from, { ...reply, generation: health.generationOf(member) })
  })
  /** Runs while this node is the coordinator, and knows a higher version than the cluster's. */
  const timer = timers.add('raise the cluster version', (nowMs) => {
    const map = raisableMap()
    if (map === undefined) return responses.clear()
    timer.start(nowMs + CHECK_EVERY_MS)
    check(map, clusterVersionOf(map) + 1)
  })
  timers.poll((nowMs) => {
    if (timer.dueMs === Infinity && raisableMap() !== undefined) timer.start(nowMs)
  })

  function check(map: ClusterMap, clusterVersion: number): void {
    for (const peer of responses.keys()) if (cluster.memberOf(peer) === undefined) responses.delete(peer)
    const lacking = map.members.flatMap(({ id, peer }) =>
      peer === undefined || id === cluster.selfMember || (responses.get(peer)?.promised ?? 0) >= clusterVersion
        ? []
        : { id, peer }
    )
    const request = (members: typeof lacking, promise: number): void => {
      const peers = members.slice(0, QUERIED_MAX).map(({ peer }) => peer)
      calls.send(peers, { kind: 'cluster-version-request', promise })
    }
    // A member's promise never to run an older release cannot be withdrawn. So request these promises only once all
    // members are known to run the new release. Until then, the upgrade may still be rolled back.
    const doubtful = lacking.filter(({ id, peer }) => (allowedBy(id, peer) ?? 0) < clusterVersion)
    if (doubtful.length > 0) {
      if (doubtful.every(({ id }) => health.isRunning(id) && versions.versionsOf(id) === undefined))
        request(doubtful, 0)
      return
    }
    versions.promise(clusterVersion)
    if (lacking.length > 0) request(lacking, clusterVersion)
    else if (versions.promised >= clusterVersion && !system.isMapChanging)
      system.proposeMap({ kind: 'raise', clusterVersion, epoch: map.epoch })
  }

  /**
   * The highest cluster version that a member's running process allows, according to its handshake or its response to
   * a query. Undefined if it has sent neither, or is not running.
   */
  function allowedBy(member: MemberId, peer: PeerId): number | undefined {
    const response = responses.get(peer)
    const isCurrent = health.isRunning(member) && response?.generation === health.generationOf(member)
    return versions.versionsOf(member)?.allowed ?? (isCurrent ? response?.known : undefined)
  }
}
