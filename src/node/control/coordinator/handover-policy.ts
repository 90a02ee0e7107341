import { SYSTEM_PARTITION } from '../../../base/index.ts'
import type { Generation, MemberId, PartitionId } from '../../../base/index.ts'
import { groupsOf, memberById, rolesOf, SAFE_VOTER_COUNT, stayingMembers } from '../../../core/cluster-map/index.ts'
import type { Group } from '../../../core/cluster-map/index.ts'
import { quorumOf } from '../../../core/replication/index.ts'
import { PLACED_BY_FILE } from '../../../../protocols/cluster/index.ts'
import type { ClusterMap } from '../../../../protocols/cluster/index.ts'
import type { AvailabilityTracker, MemberHealth, RpcReply } from '../../cluster/index.ts'
import type { AvoidedMembers } from './avoided-members.ts'
import type { Facts } from './facts.ts'
import type { MasterReportStore } from './master-report-store.ts'

/**
 * No handover begins for this many ms after a member has begun to stop. The other members may be told to stop right
 * afterwards, and then no data should move.
 */
const PAUSE_MS = 1000

/**
 * Decides which groups need a handover, and whether a stopping member has to wait for one (`../LOSSES.md`, "Graceful
 * stops"). Every voter of the system partition records the stopping members, because each may coordinate next.
 */
export class HandoverPolicy {
  readonly #health: MemberHealth
  readonly #availability: AvailabilityTracker
  readonly #reports: MasterReportStore
  readonly #avoided: AvoidedMembers
  readonly #stopping = new Map<MemberId, { readonly generation: Generation; readonly sinceMs: number }>()

  constructor({ health, availability, reports, avoided }: Facts) {
    this.#health = health
    this.#availability = availability
    this.#reports = reports
    this.#avoided = avoided
  }

  /** Records that a member's process is stopping. The record is void once the member has a newer process. */
  recordStop(map: ClusterMap, member: MemberId, generation: Generation, nowMs: number): void {
    if (generation <= (this.#stopping.get(member)?.generation ?? -1)) return
    for (const known of this.#stopping.keys()) if (memberById(map, known) === undefined) this.#stopping.delete(known)
    this.#stopping.set(member, { generation, sinceMs: nowMs })
  }

  isStopping(member: MemberId): boolean {
    const stop = this.#stopping.get(member)
    return stop !== undefined && this.#availability.isPresent(member) && !this.#health.hasEnded(member, stop.generation)
  }

  /** Whether a member is present and not stopping. */
  readonly keepsRunning = (member: MemberId): boolean =>
    this.#availability.isPresent(member) && !this.isStopping(member)

  /** Whether a group's votes should move now to members that keep running. */
  isDue(map: ClusterMap, group: Group, nowMs: number): boolean {
    const hasWaited = (member: MemberId): boolean =>
      this.isStopping(member) && nowMs - this.#stopping.get(member)!.sinceMs >= PAUSE_MS
    return (
      this.#possibleVoters(group).some(hasWaited) &&
      this.#isAtRisk(group, this.keepsRunning) &&
      this.#isPossible(map, group, nowMs)
    )
  }

  /**
   * Tells a stopping member which groups would lose their quorum if it exited now, and whether it should wait.
   * @param unconfirmed members that have not just confirmed that they keep running
   */
  assess(map: ClusterMap, member: MemberId, unconfirmed: ReadonlySet<MemberId>, nowMs: number): RpcReply<'stop'> {
    const atRisk = groupsOf(map).filter((group) => {
      if (!this.#possibleVoters(group).includes(member)) return false
      // Waiting for the failure detector's verdict is useful only if another member could take over a vote.
      const voters = this.#reports.votersOf(group)
      const hasSubstitute = this.#successors(map, group.id, nowMs).some((each) => !voters.includes(each))
      return this.#isAtRisk(group, (each) => this.keepsRunning(each) && !(hasSubstitute && unconfirmed.has(each)))
    })
    return {
      atRisk: atRisk.map(({ id }) => id),
      shouldWait: atRisk.some((group) => this.#isPossible(map, group, nowMs))
    }
  }

  /** The current voters, and those that the master may promote at any moment. */
  #possibleVoters(group: Group): readonly MemberId[] {
    const promoted = rolesOf(group.replicas).voters.filter(this.#availability.isPresent)
    return [...new Set([...this.#reports.votersOf(group), ...promoted])]
  }

  /** Whether some configuration between the group's current and desired voters may have no quorum of running members. */
  #isAtRisk(group: Group, keepsRunning: (member: MemberId) => boolean): boolean {
    const voterCount = Math.min(this.#reports.votersOf(group).length, rolesOf(group.replicas).voters.length)
    return 2 * this.#possibleVoters(group).filter((member) => !keepsRunning(member)).length >= voterCount
  }

  /** Whether the group can still change its voters, and enough members keep running for a quorum. */
  #isPossible(map: ClusterMap, group: Group, nowMs: number): boolean {
    const isSystem = group.id === SYSTEM_PARTITION
    if (!isSystem && map.replicaCount === PLACED_BY_FILE) return false
    const voters = this.#reports.votersOf(group)
    // The system partition may shrink to three voters. No group shrinks to one, which would commit on a single disk.
    const voterCount = Math.min(rolesOf(group.replicas).voters.length, isSystem ? SAFE_VOTER_COUNT : Infinity)
    return (
      voters.filter(this.#availability.isPresent).length >= quorumOf(voters.length) &&
      this.#successors(map, group.id, nowMs).length >= quorumOf(voterCount)
    )
  }

  /** The members that keep running, and have a replica of the partition or could take one. */
  #successors(map: ClusterMap, partition: PartitionId, nowMs: number): readonly MemberId[] {
    const hasSpace = (member: MemberId): boolean =>
      partition === SYSTEM_PARTITION ||
      !this.#avoided.has(member, 'full-disk') ||
      this.#reports.hasData(partition, member)
    return stayingMembers(map)
      .map(({ id }) => id)
      .filter((id) => this.keepsRunning(id) && this.#availability.isAwaited(map, id, nowMs) && hasSpace(id))
  }
}
