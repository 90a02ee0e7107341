import type { Term } from '../../base/index.js'
import type { ClusterMap, MapCommand, SettingRequest } from '../../../protocols/cluster/index.js'

/**
 * This node's access to the system partition. Its leader is the cluster's coordinator. `ReplicaSet` implements this
 * interface.
 */
export interface SystemPartition {
  /** The cluster map as of the last log entry applied here, or undefined if this node is not the coordinator. */
  readonly coordinatorMap: ClusterMap | undefined
  /** Whether this node's log has changes of the map that are not applied yet. */
  readonly isMapChanging: boolean
  /**
   * Whether this node has only just become the coordinator, and may not yet have applied all changes that its
   * predecessor committed.
   */
  readonly isMapOutdated: boolean
  /**
   * Proposes a change of the map. Returns false if this node is not the coordinator.
   * @param requests a new value for `ClusterMap.requests`, the list of changes to cluster settings that operators have
   * requested. Pass it only while `isMapChanging` is false
   */
  proposeMap(command: MapCommand, requests?: readonly SettingRequest[]): boolean
  /**
   * Revives the system partition on this node after the partition has permanently lost its quorum. It continues from
   * this node's replica or, if the replica has no state, from this node's copy of the cluster map.
   */
  recoverMap(term: Term, nowMs: number): void
}
