import type { MemberId, PartitionId } from '../../../base/index.ts'
import {
  goalOf,
  hasDesiredRole,
  hasSameReplicas,
  isSameList,
  memberById,
  preferredZoneOf,
  rolesOf,
  SAFE_VOTER_COUNT,
  stayingMembers,
  topologyIn
} from '../../../core/cluster-map/index.ts'
import type { GroupRoles } from '../../../core/cluster-map/index.ts'
import { crowding, formGroups, MoveBudget, nextMoves } from '../../../core/placement/index.ts'
import type { BalanceInput, ReplicaGroups } from '../../../core/placement/index.ts'
import { PLACED_BY_FILE } from '../../../../protocols/cluster/index.ts'
import type { ClusterMap, MapCommand, MapPartition } from '../../../../protocols/cluster/index.ts'
import type { AvailabilityTracker } from '../../cluster/index.ts'
import type { Verdict } from './avoided-members.ts'
import type { Facts } from './facts.ts'
import type { MapChangeValidator } from './map-change-validator.ts'
import type { HandoverPolicy } from './handover-policy.ts'
import { isMajority, type MasterReportStore } from './master-report-store.ts'
import { computeMoveLimits, MOVES_MAX, NO_LIMITS } from './move-limits.ts'
import { groupAt } from './plan-steps.ts'

/**
 * Some placement changes create no new replica, for example a change of the preferred master. One call of
 * `nextCommands` returns at most this many of them. Changes to small partitions are not counted.
 */
const LARGE_CHANGES_MAX = 8

/** A change of one group's desired placement. */
export type Place = MapCommand & { readonly kind: 'place' }

const NO_ROLES: GroupRoles = { voters: [], learners: [] }

/** Moves the first replica that `qualifies` to the front. */
function withFirst(replicas: readonly MemberId[], qualifies: (member: MemberId) => boolean): readonly MemberId[] {
  const first = replicas.find(qualifies)
  return first === undefined ? replicas : [first, ...replicas.filter((member) => member !== first)]
}

/** The parts of the coordinator that the placement of replicas depends on. */
export interface ReplicaPlacerParts extends Facts {
  readonly validator: MapChangeValidator
  readonly handovers: HandoverPolicy
}

/**
 * Chooses the members that should hold each partition's replicas: replaces missing replicas, and balances replicas and
 * preferred masters. It only computes changes of the desired placement. The `Coordinator` decides when to propose them.
 */
export class ReplicaPlacer {
  readonly #parts: ReplicaPlacerParts
  readonly #reports: MasterReportStore
  readonly #availability: AvailabilityTracker
  /**
   * The replica groups towards which this coordinator balances, if there are several. A placement that is still moving
   * does not determine them, and choosing them again at each step could undo moves.
   */
  #groups: ReplicaGroups<MemberId> | undefined

  constructor(parts: ReplicaPlacerParts) {
    this.#parts = parts
    this.#reports = parts.reports
    this.#availability = parts.availability
  }

  /** To be called while another node coordinates, since it may form other replica groups. */
  forgetGroups(): void {
    this.#groups = undefined
  }

  /**
   * The members that may hold replicas: those that are not leaving, and are present or expected back. If there are too
   * few such members, leaving or absent members may be added.
   */
  candidates(map: ClusterMap, nowMs: number): readonly MemberId[] {
    const staying = stayingMembers(map).map(({ id }) => id)
    const candidates = staying.filter((member) => this.#availability.isAwaited(map, member, nowMs))
    // If too few of the members that are not leaving are reachable, leaving members keep their replicas for now. If the
    // unreachable members do not return soon, the leaving members will have to stay in the cluster
    // (`MapChangeValidator.isNeeded`).
    const lackingCount =
      Math.min(map.replicaCount, staying.length) - staying.filter(this.#availability.isPresent).length
    const leaving = map.members.filter((member) => member.leaving && this.#availability.isPresent(member.id))
    if (lackingCount > 0) candidates.push(...leaving.slice(0, lackingCount).map(({ id }) => id))
    // If the candidates are too few and even in number, add an absent member. It makes the number of voters odd, so all
    // candidates vote (`rolesOf`), and its return restores the tolerance. It must already hold replicas, because waiting
    // for it to receive any would stop all balancing.
    const isUseful = (member: MemberId): boolean => map.partitions.some(({ replicas }) => replicas.includes(member))
    const absent = this.#availability.missing(map, nowMs).find((each) => !candidates.includes(each) && isUseful(each))
    if (absent !== undefined && candidates.length < map.replicaCount && candidates.length % 2 === 0)
      candidates.push(absent)
    return candidates.sort((a, b) => a - b)
  }

  /**
   * The next changes of the desired placement. In the lists and maps here, partitions are referred to by their index in
   * `partitions`.
   * @param how `repair` only replaces missing replicas, as far as the limits on concurrent moves allow. `repair-all`
   * does the same, but ignores those limits. `balance` repairs and balances.
   */
  nextCommands(map: ClusterMap, how: 'repair' | 'repair-all' | 'balance', nowMs: number): readonly Place[] {
    if (map.replicaCount === PLACED_BY_FILE) return this.#completeGroups(map)
    const members = this.candidates(map, nowMs)
    const present = members.filter(this.#parts.handovers.keepsRunning)
    if (present.length === 0) return []
    // A partition without a quorum cannot change before a voter returns. It is left out here, so that it does not delay
    // repairs of the others.
    const partitions = map.partitions.filter((partition) => !this.#parts.validator.isWithoutQuorum(partition))
    const verdicts = partitions.map(this.#parts.avoided.judge(map, present))
    const attainable = partitions.map((partition, index) => this.#attainable(map, partition, verdicts[index]!, nowMs))
    // `current` omits voters that the master cannot reach and replicas for which a disk has no free space, so that
    // `nextMoves` replaces them. If there is no replacement, the partition keeps them.
    const current = attainable.map((kept, index) => kept.filter((member) => !verdicts[index]!.evicted.includes(member)))
    // `busy` holds the partitions that are still moving, unless a desired replica would probably never be complete
    // (`#attainable`). `arriving` lists, for each member, the busy partitions that are moving to that member.
    const busy = new Set<number>()
    const arriving = new Map<MemberId, number[]>()
    partitions.forEach((partition, index) => {
      if (this.#reports.isSettled(partition) || attainable[index]?.length !== partition.replicas.length) return
      busy.add(index)
      const placement = this.#reports.of(partition.id) ?? NO_ROLES
      // This replica move is stalled because the partition lacks working voters, not because of the member that
      // receives the replica. So the move is left out of `arriving`, and that member may receive other partitions.
      if (this.#lacksAbleVoters(partition.id)) return
      for (const member of partition.replicas)
        if (!hasDesiredRole(placement, rolesOf(partition.replicas), member))
          arriving.getOrInsert(member, []).push(index)
    })
    const stalled = new Set(
      partitions.flatMap((partition, index) => (busy.has(index) && this.#isStalled(partition) ? [index] : []))
    )
    const sizesBytes = partitions.map(({ id }) => this.#reports.weightOf(id))
    // Two members cannot agree on a time, so one of them is the preferred master of everything (`ClusterTime`).
    const isPair = members.length === 2 && map.replicaCount > 1
    const avoids = (index: number, member: MemberId): boolean => verdicts[index]!.avoided.includes(member)
    const { zoneOf, machineOf } = topologyIn(map)
    const preferredZone = preferredZoneOf(map)
    const input = { partitions: current, members, replicaCount: map.replicaCount, zoneOf, machineOf }
    const movesOf = (repairsOnly: boolean): ReturnType<typeof nextMoves<MemberId>> =>
      nextMoves({
        ...input,
        ...(!repairsOnly && present.length === members.length && { groups: this.#regroup(input) }),
        receivers: present,
        busy,
        stalled,
        arriving,
        sizesBytes,
        ...(how === 'repair-all' ? NO_LIMITS : computeMoveLimits(map, this.#reports.smallPartitionBytes)),
        repairsOnly,
        spreads: how === 'balance',
        preferredZone,
        avoids
      })
    // Some members must not receive certain partitions (`avoided`). When balancing, `nextMoves` may choose such a
    // member for a missing replica and then drop that move, so the replica stays missing. In repair-only mode it never
    // chooses one. So if any member is avoided, try the repairs first.
    const repairs = verdicts.every(({ avoided }) => avoided.length === 0) ? [] : movesOf(true)
    const moves = repairs.length > 0 ? repairs : movesOf(how !== 'balance' || isPair)
    const moved = new Map(moves.map(({ partition, to }) => [partition, to]))
    // Whether a partition has an unusable member and a possible replacement for it. The unusable member stays in the
    // placement until that move starts, because a smaller placement may demote a working voter (`rolesOf`).
    const awaitsTurn = (index: number): boolean => {
      const kept = attainable[index] ?? []
      return (
        kept.length < map.replicaCount && present.some((member) => !kept.includes(member) && !avoids(index, member))
      )
    }
    // Moves that replace lost replicas do not choose a preferred master (the first in a replica list). So members in
    // the preferred zone are put first here too, not only when balancing.
    const leaders = isPair
      ? map.systemVoters.slice(0, 1)
      : present.filter(
          (member) =>
            preferredZone !== undefined && zoneOf(member) === preferredZone && !this.#parts.avoided.isUnsteady(member)
        )
    const commands = partitions.flatMap((partition, index): Place[] => {
      const { id, replicas } = partition
      const chosen = moved.get(index) ?? (awaitsTurn(index) ? replicas : (attainable[index] ?? replicas))
      const padded = this.padWithVoters(map, partition, chosen, nowMs)
      const desired = this.#preferConnectedMaster(withFirst(padded, (member) => leaders.includes(member)))
      const to = rolesOf(desired).learners.length > 0 ? this.#inOrderOfRoles(map, partition, desired, nowMs) : desired
      return to.length === 0 || isSameList(to, replicas) ? [] : [{ kind: 'place', partition: id, from: replicas, to }]
    })
    if (how === 'repair-all') return this.#limitTrials(commands)
    // Commands that only change the preferred master move no data, so the limits on moves do not apply to them. They
    // have a limit of their own, because clients wait for each new master.
    let largeCount = 0
    return this.#limitTrials(commands)
      .filter((command) => !this.#isLargeWithoutTransfer(command) || ++largeCount <= LARGE_CHANGES_MAX)
      .slice(0, MOVES_MAX)
  }

  #regroup(input: BalanceInput<MemberId>): ReplicaGroups<MemberId> {
    const groups = formGroups(input, this.#groups)
    this.#groups = groups.length > 1 ? groups : undefined
    return groups
  }

  /**
   * Returns `chosen`, filled up with the partition's current voters to at most the size of its old placement, so
   * that a passing shortage of members takes no votes. A voter that is not expected back is added only to make the count odd, or
   * to reach three: members that keep crashing must not leave the writes on one disk.
   */
  padWithVoters(
    map: ClusterMap,
    partition: MapPartition,
    chosen: readonly MemberId[],
    nowMs: number
  ): readonly MemberId[] {
    const count = Math.min(map.replicaCount, partition.replicas.length)
    if (chosen.length >= count) return chosen
    const voters = this.#reports
      .votersOf(partition)
      .filter((member) => !chosen.includes(member) && memberById(map, member)?.leaving === false)
    const awaited = voters.filter((member) => this.#availability.isAwaited(map, member, nowMs))
    const kept = [...chosen, ...awaited]
    const lackingCount = Math.max(SAFE_VOTER_COUNT - kept.length, 1 - (kept.length % 2))
    kept.push(...voters.filter((member) => !awaited.includes(member)).slice(0, lackingCount))
    const to = kept.slice(0, count)
    return hasSameReplicas(to, partition.replicas) ? partition.replicas : to
  }

  /**
   * Returns a function that checks a placement before it is proposed. The function finds a member whose new replica
   * would probably never be complete. If the placement were proposed anyway, that replica would be withdrawn
   * immediately.
   */
  createFeasibilityCheck(
    map: ClusterMap,
    nowMs: number
  ): (partition: MapPartition, to: readonly MemberId[]) => MemberId | undefined {
    if (map.replicaCount === PLACED_BY_FILE) return () => undefined
    const present = this.candidates(map, nowMs).filter(this.#availability.isPresent)
    const judge = this.#parts.avoided.judge(map, present)
    return (partition, to) => {
      const newMembers = to.filter((member) => !partition.replicas.includes(member))
      if (newMembers.length === 0) return undefined
      const { infeasible } = judge({ ...partition, replicas: to })
      return newMembers.find((member) => this.#parts.handovers.isStopping(member) || infeasible.includes(member))
    }
  }

  /**
   * Filters out replica moves that would bring too many replicas at once to a member whose disk was full earlier. Each
   * move to such a member is a trial of whether its disk has free space again.
   */
  #limitTrials(commands: readonly Place[]): readonly Place[] {
    const counts = new Map<MemberId, number>()
    return commands.filter(({ from, to }) => {
      const newMembers = to.filter((member) => !from.includes(member))
      if (newMembers.some((member) => (counts.get(member) ?? 0) >= this.#parts.avoided.newReplicasMax(member)))
        return false
      for (const member of newMembers) counts.set(member, (counts.get(member) ?? 0) + 1)
      return true
    })
  }

  /**
   * Reorders a partition's replicas, of which the first is the preferred master. If the first member cannot reach all
   * the others, a present member that can is moved to the front.
   */
  #preferConnectedMaster(replicas: readonly MemberId[]): readonly MemberId[] {
    const reachesAll = (member: MemberId): boolean =>
      !replicas.some((other) => this.#parts.avoided.has(member, 'broken-link', other))
    const [first] = replicas
    if (first === undefined || reachesAll(first)) return replicas
    return withFirst(replicas, (member) => this.#availability.isPresent(member) && reachesAll(member))
  }

  /**
   * Of four or six replicas, one does not vote. This chooses it, by putting it last in the list (`rolesOf`). In
   * order of preference, it is:
   * - a member that is down and not expected back, or down during a handover;
   * - a member that is stopping, or whose disk is nearly full, but only if all replicas are up and have their data, so
   * that another can take over its vote;
   * - a member in the zone or on the machine with the most replicas, so that the voters are spread evenly too.
   */
  #inOrderOfRoles(
    map: ClusterMap,
    partition: MapPartition,
    replicas: readonly MemberId[],
    nowMs: number
  ): readonly MemberId[] {
    const mayYield = replicas.every(
      (member) => this.#availability.isPresent(member) && this.#reports.hasData(partition.id, member)
    )
    const handsOver = this.#parts.handovers.isDue(map, partition, nowMs)
    const isFull = (member: MemberId): boolean => this.#parts.avoided.has(member, 'full-disk')
    const rank = (member: MemberId): number => {
      if (!this.#availability.isAwaited(map, member, nowMs)) return 3
      if (handsOver && !this.#availability.isPresent(member)) return 3
      return mayYield && (isFull(member) || this.#parts.handovers.isStopping(member)) ? 2 : 1
    }
    const beside = (member: MemberId): number => crowding(replicas, member, topologyIn(map))
    // Balancing moves a member without masterships to the front, but a full learner must not get a vote that way.
    const fullLearner = rolesOf(partition.replicas).learners.find(isFull)
    const last = replicas.find((member) => member === fullLearner) ?? replicas.at(-1)
    const mayVote = last !== undefined && this.#availability.isPresent(last) && !isFull(last)
    const learner = mayVote
      ? replicas.reduceRight((best, member) => (beside(member) > beside(best) ? member : best))
      : last
    return [...replicas].sort((a, b) => rank(a) - rank(b) || Number(a === learner) - Number(b === learner))
  }

  /**
   * A partition's desired replicas, without new ones that could probably never be filled with data: those on members
   * that are not expected back, whose disks are nearly full, or that the master does not reach. A voter that waits for
   * a snapshot on a full disk is left out too. Otherwise a replica move would never end, because the old replica is
   * kept until that voter has its data. In a handover, all members that do not keep running are left out.
   */
  #attainable(map: ClusterMap, partition: MapPartition, { infeasible }: Verdict, nowMs: number): readonly MemberId[] {
    const { id, replicas } = partition
    const { handovers } = this.#parts
    if (handovers.isDue(map, partition, nowMs)) return replicas.filter(handovers.keepsRunning)
    const placement = this.#reports.of(id)
    if (placement === undefined || this.#reports.isPlaced(id, replicas)) return replicas
    const { voters, full = [], unavailable = [] } = placement
    const isKeptVoter = (member: MemberId): boolean =>
      voters.includes(member) && !(full.includes(member) && unavailable.includes(member))
    return replicas.filter(
      (member) =>
        isKeptVoter(member) || (this.#availability.isAwaited(map, member, nowMs) && !infeasible.includes(member))
    )
  }

  /**
   * Returns the next `place` commands that move partitions to the members that the configuration file lists for them
   * (their replica groups). Empty unless the file determines the placement. A member that was down at the end of the
   * last resharding gets its replicas when it returns. If a partition's whole group was down, the replicas stay on
   * other members until enough of the group are back to take them all over.
   */
  #completeGroups(map: ClusterMap): Place[] {
    const goal = map.plan === undefined ? undefined : goalOf(map.plan)
    if (goal === undefined || goal.replicaCount !== PLACED_BY_FILE) return []
    const arriving = map.partitions.filter(
      (partition) => !this.#reports.isSettled(partition) && partition.replicas.every(this.#availability.isPresent)
    )
    const mayMove = this.throttle(map, arriving)
    return map.partitions.flatMap((partition): Place[] => {
      const { id, range, replicas } = partition
      const group = groupAt(goal, range.first) ?? replicas
      const to = group.filter(
        (member) =>
          replicas.includes(member) ||
          (memberById(map, member)?.leaving === false && this.#parts.handovers.keepsRunning(member))
      )
      const isUnchanged =
        to.length < replicas.length || hasSameReplicas(to, replicas) || !this.#reports.isSettled(partition)
      return isUnchanged || !mayMove([partition], to) ? [] : [{ kind: 'place', partition: id, from: replicas, to }]
    })
  }

  #isLargeWithoutTransfer({ partition, from, to }: Place): boolean {
    return this.#reports.weightOf(partition) > 0 && to.every((member) => from.includes(member))
  }

  /**
   * Whether a partition's move is waiting for something other than the transfer of data. That is so if the group has
   * too few working voters, or if no desired member both lacks the data and can accept it. Such a move may last
   * indefinitely, so it must not keep other partitions from moving.
   */
  #isStalled({ id, replicas }: MapPartition): boolean {
    const placement = this.#reports.of(id)
    if (placement === undefined) return false
    const { full = [], silent = [], unusable = [] } = placement
    const lacking = replicas.filter((member) => !this.#reports.hasData(id, member))
    return (
      this.#lacksAbleVoters(id) ||
      lacking.every(
        (member) => !this.#availability.isPresent(member) || [...full, ...silent, ...unusable].includes(member)
      )
    )
  }

  /**
   * Whether a partition lacks a majority of voters that are present and can store entries. It might then be unable to
   * commit the steps of a move.
   */
  #lacksAbleVoters(id: PartitionId): boolean {
    const placement = this.#reports.of(id)
    if (placement === undefined) return false
    const { voters, full = [], unavailable = [] } = placement
    const unable = [...full, ...unavailable]
    return !isMajority(voters, (member) => this.#availability.isPresent(member) && !unable.includes(member))
  }

  /**
   * Returns a function that tells whether all the given partitions may now begin to move to the given members. The
   * function counts the moves in progress, and those that it has allowed in earlier calls. A change that makes no new
   * replica counts like the move of a small partition.
   */
  throttle(
    map: ClusterMap,
    inFlight: readonly MapPartition[]
  ): (partitions: readonly MapPartition[], to: readonly MemberId[]) => boolean {
    const budget = new MoveBudget<MemberId>(computeMoveLimits(map, this.#reports.smallPartitionBytes))
    for (const partition of inFlight)
      if (!this.#isStalled(partition)) budget.begin(this.#reports.weightOf(partition.id))
    return (partitions, to) => {
      const weights = partitions.map(({ id, replicas }) =>
        to.every((member) => replicas.includes(member) || this.#reports.hasReplica(id, member))
          ? 0
          : this.#reports.weightOf(id)
      )
      if (!weights.every((weight) => budget.mayBegin(weight))) return false
      for (const weight of weights) budget.begin(weight)
      return true
    }
  }
}
