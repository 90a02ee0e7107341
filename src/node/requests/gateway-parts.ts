import type { Generation, PartitionId, PeerId } from '../../base/index.js'
import type { TransportReader } from '../../ports/index.js'
import type { ClusterView } from '../cluster/cluster-view.js'
import type { Outbox } from '../connections/outbox.js'
import type { ReplicaSet } from '../replicas/replica-set.js'

/** Tells which nodes have a partition's replicas. `ReplicaDirectory` implements this interface. */
export interface ReplicaLocations {
  /** The peers that may have a replica, preferred master first, without this node. */
  peersOf(partition: PartitionId): readonly PeerId[]
  /** Names of the members that have a replica of the partition, and that cannot be reached. */
  absentNamesOf(partition: PartitionId): readonly string[]
  /** The number by which users know a partition. After a split or a merge, it differs from the id. */
  positionOf(partition: PartitionId): number
}

/** The parts of the node that are needed to route requests. */
export interface GatewayParts {
  readonly cluster: Pick<ClusterView, 'map' | 'epoch' | 'peerOf' | 'isAccepted'>
  /** The replicas on this node. */
  readonly replicas: Pick<ReplicaSet, 'queueAt'>
  /** The replicas on other nodes. */
  readonly locations: ReplicaLocations
  readonly transport: Pick<TransportReader, 'isConnected' | 'arrivedValueBytes'>
  readonly outbox: Outbox
}

/** The identity of this process, and how many requests of its clients may wait at once. */
export interface GatewayOptions {
  readonly self: PeerId
  readonly generation: Generation
  readonly requestsMax: number
  readonly unroutedBytesMax: number
}
