import type { MemberId, PartitionId } from '../../base/index.js'
import type { NodeHeartbeat, ReplicationMessage } from '../../../protocols/replication/index.js'
import type { ResultListener } from './kv-machine.js'
import type { MapListener } from './map-machine.js'
import type { QueueServices } from './queue-services.js'

/**
 * The node that owns a `ReplicaSet`: it sends the replicas' messages, and reacts to their changes. `NodeParts`
 * implements this interface.
 */
export interface ReplicaSetOwner extends QueueServices, ResultListener, MapListener {
  /**
   * Sends a message to another member, in one frame with the other messages from this pass of the main loop.
   * @param isUrgent see `AddressedMessage.isUrgent`
   */
  sendToMember(to: MemberId, message: ReplicationMessage | NodeHeartbeat, isUrgent?: boolean): void
  /**
   * Whether a majority of these members are alive or only suspect, according to the failure detector. This node counts
   * as alive.
   */
  isMajorityPresent(members: readonly MemberId[]): boolean
  /** The slave `to` needs the applied state of a partition as a snapshot stream. */
  snapshotWanted(partition: PartitionId, to: MemberId): void
  /**
   * A local replica's hash buckets have changed, or its partition was sealed (closed to requests before a merge) or
   * unsealed.
   */
  resliced(): void
  /**
   * A replica was removed, or its data was deleted from this node's disk, which frees its hash buckets.
   * `ReplicaSet.start` may now be able to create the replicas that were waiting for that.
   */
  replicasMayStart(): void
}
