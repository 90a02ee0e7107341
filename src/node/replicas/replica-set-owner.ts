import type { MemberId, PartitionId } from '../../base/index.js'
import type { NodeHeartbeat, ReplicationMessage } from '../../../protocols/replication/index.js'
import type { ResultListener } from '../state-machines/kv-machine.js'
import type { MapListener } from '../state-machines/map-machine.js'

/** The node that owns a `ReplicaSet`: it sends the replicas' messages, and reacts to their changes. `NodeParts` implements this interface. */
export interface ReplicaSetOwner extends ResultListener, MapListener {
  /** Sends a message to another member, in one frame with this turn's other messages. @param isUrgent see `AddressedMessage.isUrgent` */
  sendToMember (to: MemberId, message: ReplicationMessage | NodeHeartbeat, isUrgent?: boolean): void
  /** Whether most of these members are present, according to membership (the failure detector). This node counts as present. */
  isMajorityPresent (members: readonly MemberId[]): boolean
  /** The slave `to` needs the applied state of a partition as a snapshot stream. */
  snapshotWanted (partition: PartitionId, to: MemberId): void
  /** A local replica's hash buckets have changed, or its partition was sealed (closed to requests before a merge) or unsealed. */
  resliced (): void
  /**
   * Buckets on this node's disk are free again, or a replica was removed: `ReplicaSet.start` may now be able to create replicas that had to wait for
   * this.
   */
  replicasMayStart (): void
}
