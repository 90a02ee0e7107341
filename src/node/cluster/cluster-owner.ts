import type { Epoch, MemberId, NodeName, PeerId } from '../../base/index.js'
import type { ClusterMap, MapCommand, RebalancingMessage } from '../../../protocols/cluster/index.js'
import type { Hello } from '../connections/handshakes.js'
import type { Admission } from './admission.js'

/** The methods that `Cluster` calls when something happens that concerns other parts of the node. `NodeParts` implements it. */
export interface ClusterOwner {
  /** A peer of the same cluster has connected. */
  peerAccepted (peer: PeerId, hello: Hello): void
  /**
   * A node adds a random number (a mark) to its disk when it starts, so copies of a disk soon have different marks. Called when a member reports a
   * new mark, which this node then has to store.
   */
  memberMarked (peer: PeerId): void
  /** This map is durable here. There may be a newer one that is not durable yet. */
  mapStored (map: ClusterMap): void
  /** A peer sent these changes of the map, which follow the map's version `after`. This node may know some or all of them already. */
  changesHeard (after: Epoch, commands: readonly MapCommand[]): void
  /** A message about placement, changes of the cluster, plans (changes of the number of partitions), or a survey has arrived. */
  rebalancingMessage (from: PeerId, message: RebalancingMessage): void
  /** Whether most of these members are present, according to membership (the failure detector). This node counts as present. */
  isMajorityPresent (members: readonly MemberId[]): boolean
  /** A new map no longer lists this node: it has left the cluster. */
  departed (): void
  /** Called on the coordinator: decides whether a peer that asks for admission becomes a member. */
  admissionOf (map: ClusterMap, joining: { readonly name: NodeName, readonly peer: PeerId }): Admission
  /**
   * Passes a peer's request to become a member on to the coordinator. The peer's earlier requests had no effect, so it probably cannot reach the
   * coordinator itself.
   */
  passAdmission (peer: PeerId, name: NodeName): void
}
