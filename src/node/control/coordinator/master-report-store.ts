import { SYSTEM_PARTITION } from '../../../base/index.ts'
import type { MemberId, PartitionId } from '../../../base/index.ts'
import { hasSameRoles, isMergedAway, rolesOf } from '../../../core/cluster-map/index.ts'
import type { Group } from '../../../core/cluster-map/index.ts'
import type { ClusterMap, GroupPlacement, MapPartition } from '../../../../protocols/cluster/index.ts'

/**
 * Transferring a key takes work even if its value is tiny. Against the limits on moving replicas, that work counts as
 * this many bytes per key.
 */
const BYTES_PER_KEY = 1024

/** The last report of a partition's master on its group's replicas and buckets, and the master that sent it. */
export interface ReportedPlacement extends GroupPlacement {
  readonly master: MemberId
  /** When this node received the report. This time may be up to a second too early. */
  readonly receivedMs: number
}

/**
 * Whether, according to a master's report, the member has a replica of the group that has finished receiving its
 * initial data.
 */
export const hasData = ({ voters, learners, incomplete }: GroupPlacement, member: MemberId): boolean =>
  (voters.includes(member) || learners.includes(member)) && incomplete?.includes(member) !== true

export const isMajority = (voters: readonly MemberId[], counts: (voter: MemberId) => boolean): boolean =>
  2 * voters.filter(counts).length > voters.length

/**
 * The last report from the master of each partition's Raft group: which members have its replicas, and what
 * data the replicas hold.
 */
export class MasterReportStore {
  readonly #placements = new Map<PartitionId, ReportedPlacement>()
  /** A partition of at most this many bytes counts as small (`NodeTuning.smallPartitionBytes`). */
  readonly smallPartitionBytes: number

  constructor(smallPartitionBytes: number) {
    this.smallPartitionBytes = smallPartitionBytes
  }

  /** Stores a report unless a newer one (by term, then by log index) is known. @returns whether it was stored */
  take(placement: GroupPlacement, master: MemberId, receivedMs: number): boolean {
    const known = this.#placements.get(placement.partition)
    if (known !== undefined && (placement.term - known.term || placement.index - known.index) < 0) return false
    this.#placements.set(placement.partition, { ...placement, master, receivedMs })
    return true
  }

  /** Drops the reports of partitions that were merged into others: such a partition never comes back. */
  forgetMerged(map: ClusterMap): void {
    for (const partition of this.#placements.keys())
      if (partition !== SYSTEM_PARTITION && isMergedAway(map, partition)) this.#placements.delete(partition)
  }

  /** The last report of a partition's master, or undefined if none has arrived since this node started. */
  of(partition: PartitionId): ReportedPlacement | undefined {
    return this.#placements.get(partition)
  }

  /** The members whose disks are nearly full, according to any report that was received after `sinceMs`. */
  fullMembers(sinceMs: number): ReadonlySet<MemberId> {
    return new Set(this.#placements.values().flatMap(({ full = [], receivedMs }) => (receivedMs > sinceMs ? full : [])))
  }

  /** The reported voters of a partition, or the desired ones if it has had no master since this node's start. */
  votersOf({ id, replicas }: Group): readonly MemberId[] {
    return this.#placements.get(id)?.voters ?? rolesOf(replicas).voters
  }

  /** Whether a member has a replica of a partition, complete or not, according to its master's last report. */
  hasReplica(partition: PartitionId, member: MemberId): boolean {
    const placement = this.#placements.get(partition)
    return placement !== undefined && (placement.voters.includes(member) || placement.learners.includes(member))
  }

  /** Like `hasReplica`, but false if the member's replica is still being filled with data. */
  hasData(partition: PartitionId, member: MemberId): boolean {
    const placement = this.#placements.get(partition)
    return placement !== undefined && hasData(placement, member)
  }

  /**
   * How much a partition counts against the limits on moving replicas: its bytes, plus `BYTES_PER_KEY` for each key.
   * The result is 0 if the partition is small, and Infinity if its size has not been reported yet.
   */
  weightOf(partition: PartitionId): number {
    const { sizeBytes, keyCount } = this.#placements.get(partition)?.slice ?? { sizeBytes: Infinity, keyCount: 0 }
    return sizeBytes <= this.smallPartitionBytes ? 0 : sizeBytes + BYTES_PER_KEY * keyCount
  }

  /**
   * Whether a partition has its desired buckets and replicas according to its master's last report, and is not being
   * merged.
   */
  isSettled({ id, range, replicas, merge }: MapPartition): boolean {
    const slice = this.#placements.get(id)?.slice
    return (
      merge === undefined && this.isPlaced(id, replicas) && slice?.range.last === range.last && slice.seal === undefined
    )
  }

  /** Whether a group has exactly the desired voters and learners, according to its master's last report. */
  isPlaced(partition: PartitionId, desired: readonly MemberId[]): boolean {
    const placement = this.#placements.get(partition)
    return placement !== undefined && hasSameRoles(placement, rolesOf(desired))
  }
}
