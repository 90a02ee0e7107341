import { memberPeers, runningPlan } from '../../core/cluster-map/index.ts'
import type { ClusterMap } from '../../../protocols/cluster/index.ts'
import type { ClusterState, GossipMeasurement, Measurements, MemberReport, NodeCounts } from '../../ports/index.ts'
import type { EarlyFrameBuffer } from './connections/early-frame-buffer.ts'
import { memberReports, memberStates, relayedLinks } from './member-reports.ts'
import type { MemberSources } from './member-reports.ts'
import type { DuplicateClusterDetector } from './peers/duplicate-cluster-detector.ts'
import type { FitnessMonitor } from './peers/fitness-monitor.ts'

/** What a node knows of the other nodes. */
export interface ClusterFigures extends Pick<Measurements, 'isFit' | 'isScaling' | 'gossip'> {
  /** Why this node refuses to serve because of a second cluster. Undefined if it does not. */
  readonly rejection: string | undefined
  remembered(): NodeCounts
  members(): MemberReport[]
  state(map: ClusterMap): Pick<ClusterState, 'members' | 'relayed' | 'otherClusters' | 'withoutReplicas'>
}

interface Parts extends MemberSources, Readonly<Record<'early' | 'heldFrames', EarlyFrameBuffer>> {
  readonly fitnessMonitor: FitnessMonitor
  readonly duplicateClusters: DuplicateClusterDetector
  readonly mapWatches: { readonly watcherCount: number }
}

export function clusterFigures(parts: Parts): ClusterFigures {
  const { options, cluster, duplicateClusters } = parts
  return {
    isFit: parts.fitnessMonitor.fitness === 'fit',
    isScaling: cluster.map !== undefined && runningPlan(cluster.map) !== undefined,
    rejection: duplicateClusters.rejection,
    gossip: () => gossipOf(parts),
    remembered: () => countRemembered(parts),
    members: () => memberReports(parts),
    state(map) {
      const withoutReplicas = cluster.handshakes.membersWithoutReplicas().map(({ hello }) => hello.name)
      if (options.hasNoReplicas === true) withoutReplicas.push(options.name)
      return {
        members: memberStates(parts, map),
        relayed: relayedLinks(parts),
        otherClusters: duplicateClusters.all,
        ...(withoutReplicas.length > 0 && { withoutReplicas: withoutReplicas.sort() })
      }
    }
  }
}

function countRemembered({ cluster, peerManager, mapWatches, time, early, heldFrames }: Parts): NodeCounts {
  const { handshakes } = cluster
  const peers = new Set([...peerManager.membership.knownPeers(), ...handshakes.peers, ...memberPeers(cluster.map)])
  return {
    inFlight: {
      mapWatchers: mapWatches.watcherCount,
      disksOfForgottenPeers: [...handshakes.knownDisks].filter((peer) => !peers.has(peer)).length
    },
    perPeer: {
      connected: handshakes.linkCount,
      knownDisks: handshakes.knownDisks.size,
      mapRequests: cluster.exchange.requestedCount,
      clocks: time.readingCount,
      ...peerManager.perPeer,
      framesBeforeHandshake: early.peerCount,
      framesBeforeMap: heldFrames.peerCount
    },
    peers: peers.size
  }
}

function gossipOf({ cluster, peerManager, duplicateClusters, turn: { nowMs } }: Parts): GossipMeasurement {
  const known = new Map(peerManager.membership.members().map((member) => [member.record.peer, member]))
  const members = { alive: 0, suspect: 0, dead: 0, left: 0, unknown: 0 }
  let separated = 0
  let rttMsMax = 0
  for (const { peer } of cluster.map?.members ?? []) {
    const member = peer === undefined ? undefined : known.get(peer)
    const health = peer !== undefined && cluster.entry.isRevoked(peer) ? 'dead' : (member?.record.health ?? 'unknown')
    members[health]++
    if (health === 'alive') rttMsMax = Math.max(rttMsMax, member?.rttMs ?? 0)
    if (peer !== undefined && peerManager.isSeparated(peer, nowMs)) separated++
  }
  return {
    members,
    separated,
    otherClusters: duplicateClusters.all.length,
    connectedPeers: [...cluster.handshakes.peers].length,
    localHealth: peerManager.membership.localHealth,
    rttMsMax,
    events: { ...peerManager.eventCounts }
  }
}
