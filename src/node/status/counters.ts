import type { NodeCounts, StatusReport } from '../../ports/index.ts'
import { masterless } from './reports.ts'
import type { NodeView } from './reports.ts'

/**
 * Collects the node's counters and gauges. To add one, add a field to `Counters` (`src/ports/counters.ts`) and fill it
 * in here. Keep the count itself in the component where the event happens, as `RequestAdmission.counts` does.
 */
export function collectCounters(
  view: NodeView
): Pick<StatusReport, 'requests' | 'remembered' | 'storage' | 'integrity' | 'partitions'> {
  const { cluster, commit, replicas } = view
  return {
    requests: view.gateway.admission.counts,
    remembered: countRemembered(view),
    storage: {
      healthy: commit.failure === undefined,
      durableBatch: commit.durable,
      freeBytes: commit.freeBytes,
      freeSpace: commit.freeSpace,
      unstoredBytes: view.writeBuffer.sizeBytes,
      rangeReadBytes: view.ranges.readBytes,
      logBytes: replicas.logBytes
    },
    integrity: view.integrity.report(),
    partitions: {
      count: cluster.map?.partitions.length ?? 0,
      replicas: replicas.queues.size,
      masters: [...replicas.queues.all()].filter(({ replica }) => replica.isMaster).length,
      masterless: masterless(view)
    }
  }
}

/** Counts the requests and the peers for which this node keeps state in memory. */
export function countRemembered(view: NodeView): NodeCounts {
  const { cluster, peerManager } = view
  const peers = new Set([
    ...peerManager.membership.knownPeers(),
    ...cluster.handshakes.peers,
    ...(cluster.map?.members.flatMap(({ peer }) => peer ?? []) ?? [])
  ])
  return {
    inFlight: {
      ...view.gateway.inFlight,
      requestsOfOthers: view.receivedRequests.waiting,
      ...view.replicas.inFlight,
      ...view.transactions.inFlight,
      ...view.rebalancer.inFlight,
      surveyClients: view.surveys.count + view.activity.count,
      ...view.watches.inFlight,
      ...view.pubsub.inFlight,
      mapWatchers: view.mapWatches.watcherCount,
      snapshotsInstalling: view.snapshots.count,
      disksOfForgottenPeers: [...cluster.handshakes.knownDisks].filter((peer) => !peers.has(peer)).length
    },
    perPeer: {
      connected: cluster.handshakes.linkCount,
      knownDisks: cluster.handshakes.knownDisks.size,
      mapRequests: cluster.exchange.requestedCount,
      clocks: view.time.readingCount,
      ...peerManager.perPeer,
      ...view.pubsub.links.perPeer,
      framesBeforeHandshake: view.early.peerCount,
      framesBeforeMap: view.heldFrames.peerCount
    },
    peers: peers.size
  }
}
