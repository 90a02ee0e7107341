import type { MemberId, PartitionId, PeerId } from '../../../base/index.ts'
import {
  groupsOf,
  isInConfiguredGroup,
  memberByPeer,
  memberName,
  placedByFileText,
  rolesOf,
  stayingMembers
} from '../../../core/cluster-map/index.ts'
import type { ClusterMap, MapMember, MapPartition } from '../../../../protocols/cluster/index.ts'
import type { AvailabilityTracker } from '../../cluster/index.ts'
import { absentNames } from '../../cluster/index.ts'
import type { AvoidedMembers } from './avoided-members.ts'
import { isMajority, type MasterReportStore } from './master-report-store.ts'

/**
 * Finds partitions that have lost their quorum, and tells which changes of the cluster are blocked by such partitions
 * or by absent members.
 */
export class MapChangeValidator {
  readonly #reports: MasterReportStore
  readonly #availability: AvailabilityTracker
  readonly #avoided: AvoidedMembers

  constructor(reports: MasterReportStore, availability: AvailabilityTracker, avoided: AvoidedMembers) {
    this.#avoided = avoided
    this.#reports = reports
    this.#availability = availability
  }

  /** Whether too few of a partition's voters are present for a quorum. */
  isWithoutQuorum(partition: MapPartition): boolean {
    return !isMajority(this.#reports.votersOf(partition), this.#availability.isPresent)
  }

  /** Whether any partition has a quorum, but its master has not reported the voters since this node started. */
  awaitsReport({ partitions }: ClusterMap): boolean {
    return partitions.some((each) => this.#reports.of(each.id) === undefined && !this.isWithoutQuorum(each))
  }

  /**
   * Whether `member` votes in a partition whose quorum is in doubt: enough voters still count as present, but too few
   * are known to be running. The two counts can differ because a killed member still counts as present for some
   * seconds.
   */
  hasDoubtfulQuorum(map: ClusterMap, member: MemberId, isRunning: (voter: MemberId) => boolean): boolean {
    return map.partitions.some((partition) => {
      const voters = this.#reports.votersOf(partition)
      return voters.includes(member) && !this.isWithoutQuorum(partition) && !isMajority(voters, isRunning)
    })
  }

  #absentVoters(map: ClusterMap, partition: MapPartition): string {
    return absentNames(map, this.#reports.votersOf(partition), this.#availability.isPresent).join(', ')
  }

  /** A message for operators that names the unreachable voters of a partition that has no quorum. */
  describeLostQuorum(map: ClusterMap, partition: MapPartition): string {
    return `${this.#absentVoters(map, partition)} cannot be reached, so partition ${map.partitions.findIndex(({ id }) => id === partition.id)} has no quorum`
  }

  /**
   * Whether a partition has lost its quorum permanently: even with the absent voters that are expected back, too few
   * are left.
   */
  isBeyondRepair(map: ClusterMap, partition: MapPartition, nowMs: number): boolean {
    if (!this.isWithoutQuorum(partition)) return false
    return !isMajority(this.#reports.votersOf(partition), (member) => this.#availability.isAwaited(map, member, nowMs))
  }

  /**
   * Finds a partition that cannot move off `member` because too few of `others` can hold a usable replica of it.
   * Returns undefined if there is none.
   * @param isFull whether a member's disk has no free space for a new replica
   */
  #withoutSuccessor(
    map: ClusterMap,
    member: MemberId,
    others: readonly MapMember[],
    isFull: (member: MemberId) => boolean
  ): MapPartition | undefined {
    const neededCount = Math.min(map.replicaCount, stayingMembers(map).filter(({ id }) => id !== member).length)
    return map.partitions.find(({ id }) => {
      const unable = others.filter(
        ({ id: other }) =>
          this.#reports.of(id)?.unusable?.includes(other) === true ||
          this.#avoided.has(other, 'unusable-replica', id) ||
          (isFull(other) && !this.#reports.hasData(id, other))
      )
      return unable.length > 0 && this.#reports.hasReplica(id, member) && others.length - unable.length < neededCount
    })
  }

  /**
   * Whether a leaving member has to stay because its replicas cannot move. This is the case if:
   * - too few other members are present or expected back,
   * - too few of those members can hold a usable replica of one of its partitions,
   * - one of its partitions has lost its quorum permanently, or
   * - the configuration file places replicas on it. That placement can change after the member began to leave: a node
   *   may be started with a new file, or a plan may be cancelled.
   */
  isNeeded(map: ClusterMap, member: MemberId, nowMs: number): boolean {
    if (isInConfiguredGroup(map, member)) return true
    const others = stayingMembers(map).filter(({ id }) => id !== member)
    const awaited = others.filter(({ id }) => this.#availability.isAwaited(map, id, nowMs))
    // Members that were declared lost (leaving and absent) still count towards the cluster's size here. Otherwise a
    // loss would lower the number of members that have to remain (`neededCount`).
    const lostCount = map.members.filter(({ id, leaving }) => leaving && !this.#availability.isPresent(id)).length
    const neededCount = others.length + lostCount >= map.replicaCount ? map.replicaCount : others.length
    const isIrreplaceable =
      awaited.length < neededCount ||
      this.#withoutSuccessor(map, member, awaited, (other) => this.#avoided.staysFull(other)) !== undefined ||
      map.partitions.some(
        (partition) => partition.replicas.includes(member) && this.isBeyondRepair(map, partition, nowMs)
      )
    return this.#availability.isPresent(member) && isIrreplaceable
  }

  /**
   * Why a present member is not allowed to leave now, or why an absent member cannot be declared lost. Returns
   * undefined if there is no objection. The cluster map's own rules are checked elsewhere (`applyMapCommand`).
   */
  validateLeave(map: ClusterMap, member: MemberId): string | undefined {
    const { isPresent } = this.#availability
    const name = memberName(map, member)
    if (!isPresent(member)) {
      const stuck = map.partitions.find(
        (partition) => this.#reports.votersOf(partition).includes(member) && this.isWithoutQuorum(partition)
      )
      if (stuck === undefined) return undefined
      return `${name} cannot be declared lost: partition ${map.partitions.indexOf(stuck)} has no quorum, since ${this.#absentVoters(map, stuck)} cannot be reached. Start enough of them again for a quorum; if their disks are lost: gokeydb recover HOST:PORT --lost NAMES`
    }
    if (isInConfiguredGroup(map, member)) return placedByFileText(name)
    const immovable = map.partitions.find(
      (partition) => partition.replicas.includes(member) && this.isWithoutQuorum(partition)
    )
    if (immovable !== undefined)
      return `${name} has a replica of partition ${map.partitions.indexOf(immovable)}, which cannot be moved, since it has no quorum while ${this.#absentVoters(map, immovable)} cannot be reached: start enough of them for a quorum first`
    const others = stayingMembers(map).filter(({ id }) => id !== member)
    const gone = others.filter(({ id }) => !isPresent(id))
    const present = others.filter(({ id }) => isPresent(id))
    const unmovable = this.#withoutSuccessor(map, member, present, (other) => this.#avoided.has(other, 'full-disk'))
    if (unmovable !== undefined)
      return `${name} has a replica of partition ${map.partitions.indexOf(unmovable)}, which cannot be moved, since too few other members can use one, or have free space for it: the health checks of the others say why`
    if (present.length >= Math.min(map.replicaCount, others.length)) return undefined
    return `without ${name} only ${present.length} of ${map.replicaCount} replicas of each partition could be placed, since ${gone.map((each) => each.name).join(', ')} cannot be reached`
  }

  /**
   * Checks that every Raft group keeps its quorum if `peer` is revoked. Returns an error text with a remedy if not.
   * @param isRunning whether a voter counts towards the quorum. It must be false for a voter whose replica awaits a
   * repair, because the repair may need data from `peer`
   */
  validateRevocation(
    map: ClusterMap,
    peer: PeerId,
    isRunning: (voter: MemberId, partition: PartitionId) => boolean
  ): string | undefined {
    const member = memberByPeer(map, peer)
    if (member === undefined) return undefined
    // Check the voters that the cluster map prescribes as well as the current ones: a master may be promoting the
    // member to voter at this moment.
    const groups = groupsOf(map).flatMap(({ id, replicas }, at) => {
      const report = this.#reports.of(id)
      // Whether another voter cannot count towards the quorum: it is not running, or its master reports it as
      // unavailable.
      const isAbsent = (voter: MemberId): boolean =>
        voter !== member.id && (!isRunning(voter, id) || report?.unavailable?.includes(voter) === true)
      const present = at === 0 ? (report?.voters ?? []) : this.#reports.votersOf(map.partitions[at - 1]!)
      const configurations = [present, rolesOf(replicas).voters]
      // Between one voter and several, a group has two and needs both. Only a running member can become one of them.
      const passesTwo = configurations.some(({ length }) => length === 1) && isRunning(member.id, id)
      return configurations
        .filter((voters) => voters.includes(member.id))
        .map((voters) => ({ at, voters, absent: voters.filter(isAbsent), passesTwo }))
    })
    const nameOf = (at: number): string => (at === 0 ? 'the cluster map' : `partition ${at - 1}`)
    const stuck = groups.find(({ voters, absent }) => 2 * (voters.length - 1 - absent.length) <= voters.length)
    if (stuck === undefined) {
      const changing = groups.find(({ passesTwo }) => passesTwo)
      return (
        changing &&
        `the voters of ${nameOf(changing.at)} are changing, and its quorum may need ${member.name} meanwhile. Retry when the replicas have moved, or revoke it with --force`
      )
    }
    const absent = absentNames(map, stuck.absent, () => false)
    return (
      `without ${member.name}, ${nameOf(stuck.at)} has no quorum. First ${absent.length === 0 ? `move its replicas to other nodes: gokeydb leave HOST:PORT -node=${member.name}` : `start ${absent.join(', ')}, or wait until its replicas work again`}. ` +
      `Or revoke it with --force, and if the quorum cannot come back: gokeydb recover HOST:PORT --lost ${[member.name, ...absent].join(',')}`
    )
  }

  /**
   * Why the number of partitions cannot change now, or undefined if it can. The plan that executes such a change waits
   * for every partition. A partition without a quorum would block the plan, and even its cancellation, until absent
   * members return.
   */
  validateScale(map: ClusterMap): string | undefined {
    const stuck = map.partitions.find((partition) => this.isWithoutQuorum(partition))
    return (
      stuck &&
      `partition ${map.partitions.indexOf(stuck)} takes no writes, since ${this.#absentVoters(map, stuck)} cannot be reached: start enough of them for a quorum first`
    )
  }
}
