import type { Epoch, MemberId, PeerId } from '../../base/index.js'
import type { ClusterMap, MapCommand, RebalancingMessage } from '../../../protocols/cluster/index.js'
import type { Hello } from '../connections/handshakes.js'
import type { Admission, Joining } from './admission.js'

/**
 * The methods that `Cluster` calls when something happens that concerns other parts of the node. `NodeParts` implements
 * it.
 */
export interface ClusterOwner {
  /** A peer of the same cluster has connected. */
  peerAccepted(peer: PeerId, hello: Hello): void
  /**
   * Called when a member reports a new mark, which this node then has to store. A mark is a random number that a node
   * adds to its disk at every start, so that a disk can be told from a copy of it.
   */
  memberMarked(peer: PeerId): void
  /** This cluster map is now durable on this node. There may be a newer map that is not durable yet. */
  mapStored(map: ClusterMap): void
  /**
   * A peer sent these changes of the map. `after` is the map's version before the first change. This node may know some
   * or all of them already.
   */
  changesHeard(after: Epoch, commands: readonly MapCommand[]): void
  /**
   * A message has arrived about replica placement, a cluster change, a plan (to change the partition count) or a survey
   * (a status query).
   */
  rebalancingMessage(from: PeerId, message: RebalancingMessage): void
  /** Whether a member has a peer that has neither died nor left, according to membership (the failure detector). */
  isPresent(member: MemberId): boolean
  /**
   * Whether most of these members are present, according to membership (the failure detector). This node counts as
   * present.
   */
  isMajorityPresent(members: readonly MemberId[]): boolean
  /** A new map has revoked this member's node. Its frames are ignored from now on. */
  memberRevoked(member: MemberId): void
  /** A new map no longer lists this node: it has left the cluster. */
  departed(): void
  /** Called on the coordinator: decides whether a peer that asks for admission becomes a member. */
  admissionOf(map: ClusterMap, joining: Joining): Admission
  /**
   * Passes a peer's request to become a member on to the coordinator. The peer's earlier requests had no effect, so it
   * probably cannot reach the coordinator itself.
   */
  passAdmission(joining: Joining): void
}
