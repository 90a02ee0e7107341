import type { MemberId, PartitionId, PeerId } from '../../../base/index.ts'
import { partitionById } from '../../../core/cluster-map/index.ts'
import type { ClusterView, PeerManager } from '../../cluster/index.ts'
import { absentNames } from '../../cluster/index.ts'
import type { ReplicaLocations } from './forwarded-request-tracker.ts'

/** What the store needs from the subsystems above. */
export interface ReportedVoters {
  /** A partition's voters according to its master's last report, or undefined if there is none. */
  votersOf(partition: PartitionId): readonly MemberId[] | undefined
}

/**
 * Tells which nodes have a partition's replicas, according to the cluster map and to the last report of the partition's
 * master.
 */
export class ReplicaDirectory implements ReplicaLocations {
  readonly #self: PeerId
  readonly #cluster: ClusterView
  readonly #reports: ReportedVoters
  readonly #peers: PeerManager

  constructor(self: PeerId, cluster: ClusterView, reports: ReportedVoters, peers: PeerManager) {
    this.#self = self
    this.#cluster = cluster
    this.#reports = reports
    this.#peers = peers
  }

  /**
   * The other nodes that should have a replica of the partition according to the map, or that are its current voters.
   * The voters are included because the master might be a voter that is about to be replaced.
   */
  peersOf(partition: PartitionId): readonly PeerId[] {
    const members = new Set([...this.#desired(partition), ...(this.#reports.votersOf(partition) ?? [])])
    return [...members].flatMap((member) => this.#cluster.peerOf(member) ?? []).filter((peer) => peer !== this.#self)
  }

  absentNamesOf(partition: PartitionId): readonly string[] {
    const { map } = this.#cluster
    return map === undefined
      ? []
      : absentNames(map, this.#desired(partition), (member) => this.#peers.isPresent(member))
  }

  hasRunningMajority(partition: PartitionId): boolean {
    const members = this.#desired(partition)
    return 2 * members.filter((member) => this.#peers.isRunning(member)).length > members.length
  }

  positionOf(partition: PartitionId): number {
    const { map } = this.#cluster
    return (map && partitionById(map, partition)?.position) ?? partition
  }

  #desired(partition: PartitionId): readonly MemberId[] {
    const { map } = this.#cluster
    return map === undefined ? [] : (partitionById(map, partition)?.replicas ?? [])
  }
}
