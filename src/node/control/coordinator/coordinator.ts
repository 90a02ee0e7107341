import { SYSTEM_PARTITION } from '../../../base/index.ts'
import type { Epoch, MemberId, PartitionId } from '../../../base/index.ts'
import {
  groupsOf,
  hasSameReplicas,
  holdersOf,
  isInConfiguredGroup,
  isRecorded,
  memberById,
  preferredZoneOf,
  rolesOf,
  runningPlan,
  SAFE_VOTER_COUNT,
  stayingMembers,
  topologyIn
} from '../../../core/cluster-map/index.ts'
import type { Group } from '../../../core/cluster-map/index.ts'
import { chooseVoters } from '../../../core/placement/index.ts'
import { MAP_MEMBER_COUNT_MAX, PLACED_BY_FILE, SYSTEM_VOTER_COUNT_MAX } from '../../../../protocols/cluster/index.ts'
import type { ClusterMap, GroupPlacement, MapCommand } from '../../../../protocols/cluster/index.ts'
import { AvailabilityTracker } from '../../cluster/index.ts'
import type { MemberHealth } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { Timer } from '../../timers.ts'
import { AutoSplitPlanner } from './auto-split-planner.ts'
import { AvoidedMembers } from './avoided-members.ts'
import { MapChangeValidator } from './map-change-validator.ts'
import { ReplicaPlacer } from './replica-placer.ts'
import { HandoverPolicy } from './handover-policy.ts'
import { countUnderReplicated } from './under-replication.ts'
import { MasterReportStore } from './master-report-store.ts'
import { settleReplaced } from './replacements.ts'
import { ScalePlanExecutor } from './scaling.ts'
import type { Facts } from './facts.ts'

/** Milliseconds between two checks of the placement. */
const CHECK_EVERY_MS = 500
/**
 * Milliseconds between two checks while there is nothing to do and no partition's master sends reports.
 * These checks find members that have been gone for too long.
 */
const CHECK_AT_REST_EVERY_MS = 2000
/** Milliseconds until the next check if this node's log has a change of the cluster map that is not applied yet. */
const RECHECK_MS = 20

/**
 * If the map has more members than this, those that have been gone for too long and hold no replicas are removed.
 * Without this cleanup, a cluster whose machines always get new names would eventually fill its map and admit no more
 * nodes. A higher value leaves less room for many nodes that join at once; with a lower value, a node that returns
 * after weeks is more likely to have been removed.
 */
const CLEANUP_MEMBER_COUNT = (MAP_MEMBER_COUNT_MAX * 3) / 4
/**
 * When the cluster map nears its member limit, the coordinator removes members that have long been gone. This is the
 * most that it removes at a time.
 */
const REMOVALS_MAX = 16

/**
 * No replicas move for this many ms after a member was told to leave. Otherwise its replicas could move to another
 * member that is told to leave right afterwards.
 */
const LEAVING_PAUSE_MS = 1000
/**
 * A running member needs at most this many ms to become the master of a partition that has a quorum, and to send a
 * report on it.
 */
const REPORT_WAIT_MS = 5000

/**
 * Decides which members should hold each partition's replicas: the desired placement in the cluster map (`../DESIGN.md`,
 * "How replicas move"). It replaces members that have been gone for a long time, moves all replicas off members that
 * leave, and keeps up to five voters in the system partition. It moves no data itself: each partition's master executes
 * the placement in safe steps, and reports each step. The failure detector can cause data to be moved, but it never
 * decides an election. Every node has a `Coordinator`; only the one on the system partition's master proposes changes.
 *
 * Vocabulary of this folder:
 * - A member is *awaited* if it is present or expected back (`AvailabilityTracker`).
 * - A *bucket* is one of 1,024 parts of the key space.
 * - A partition is *settled* if, according to its master's report, the partition has its desired replicas and buckets.
 * - A partition's *weight* is the cost of copying it, or 0 if it is too small for clients to notice a move.
 * - A *plan* is a change of the number of partitions.
 */
export class Coordinator implements Facts {
  readonly health: MemberHealth
  readonly validator: MapChangeValidator
  readonly scaling: ScalePlanExecutor
  readonly handovers: HandoverPolicy
  readonly autoSplits: AutoSplitPlanner
  readonly reports: MasterReportStore
  readonly availability: AvailabilityTracker
  readonly avoided: AvoidedMembers
  readonly #node: ControlContext
  readonly #placer: ReplicaPlacer
  /**
   * Maps each leaving member to which the cluster map no longer assigns any replica to the map epoch in which this was
   * first seen. Empty while another node is the coordinator, because that node may assign replicas to them again.
   */
  readonly #undesiredSince = new Map<MemberId, Epoch>()
  /**
   * How many members are leaving, and when that number last grew. `sinceMs` is -Infinity if it has never grown, or has
   * shrunk since.
   */
  #leaving: { readonly count: number; readonly sinceMs: number } = { count: 0, sinceMs: -Infinity }
  #isCoordinating = false
  /** The time at which this node, while not the coordinator, last recorded which members are absent. */
  #trackedMs = -Infinity
  #nowMs = -Infinity
  /** Runs while this node is the coordinator. */
  readonly #timer: Timer
  #checkedMs = 0
  /** The last result of `countUnderReplicated`, when it was computed, and for which map. */
  #missing: { readonly map: ClusterMap; readonly atMs: number; readonly count: number } | undefined

  constructor(node: ControlContext) {
    const { replaceAfterMs, planStallMsMax, smallPartitionBytes, splitAfterMs } = node.options.tuning
    this.#node = node
    this.health = node.health
    this.reports = new MasterReportStore(smallPartitionBytes)
    this.availability = new AvailabilityTracker(node.health, replaceAfterMs)
    this.avoided = new AvoidedMembers(this.reports, this.availability, replaceAfterMs)
    this.validator = new MapChangeValidator(this.reports, this.availability, this.avoided)
    this.handovers = new HandoverPolicy(this)
    this.autoSplits = new AutoSplitPlanner(this, splitAfterMs)
    this.#placer = new ReplicaPlacer(this)
    const { reports, availability, validator } = this
    this.scaling = new ScalePlanExecutor({ reports, availability, validator, placement: this.#placer }, planStallMsMax)
    let seenMap: ClusterMap | undefined
    node.timers.poll((nowMs) => {
      const { map } = node.cluster
      if (map !== undefined && map !== seenMap) this.reports.forgetMerged(map)
      seenMap = map
      this.#nowMs = nowMs
      if (!this.#isCoordinating) this.#check(nowMs)
    })
    this.#timer = node.timers.add('coordinate', (nowMs) => this.#check(nowMs))
  }

  /**
   * Records a master's report on which members hold the replicas of its Raft groups. All voters of the cluster map's
   * Raft group get these reports, since each may become the next coordinator.
   */
  report(placements: readonly GroupPlacement[], master: MemberId): void {
    for (const placement of placements) {
      // The report of a deposed master may arrive after its successor's first report, and is then stale.
      if (!this.reports.take(placement, master, this.#nowMs)) continue
      // Run the coordinator's next check at once: a partition that is sealed for a merge serves no requests until the
      // merge is decided.
      if (placement.slice?.seal !== undefined) this.#checkBy(0)
      this.avoided.report(placement, master, this.#isCoordinating, this.#nowMs)
    }
    this.#checkBy(this.#checkedMs + CHECK_EVERY_MS)
  }

  #checkBy(atMs: number): void {
    if (this.#isCoordinating) this.#timer.startBy(atMs)
  }

  /**
   * Brings the coordinator's next check of the cluster forward, because the cluster map or a partition has changed. The
   * check is due now if a resharding plan is running, and otherwise `CHECK_EVERY_MS` after the last one.
   */
  checkSoon(): void {
    const map = this.#node.replicas.system.coordinatorMap
    this.#checkBy(map !== undefined && runningPlan(map) !== undefined ? 0 : this.#checkedMs + CHECK_EVERY_MS)
  }

  #check(nowMs: number): void {
    this.#nowMs = nowMs
    const map = this.#node.replicas.system.coordinatorMap
    this.#isCoordinating = map !== undefined
    if (map === undefined) {
      // Test the size first, because `clear` allocates a new hash table each time, and this runs in every turn.
      if (this.#undesiredSince.size > 0) this.#undesiredSince.clear()
      this.autoSplits.reset()
      this.#placer.forgetGroups()
      this.#trackAbsences(nowMs)
      return
    }
    if (this.health.isOwnDiskHanging) this.availability.pause()
    else this.availability.watch(this.#members, nowMs)
    if (this.#node.replicas.system.isMapChanging) return this.#timer.start(nowMs + RECHECK_MS)
    const commands = this.#nextCommands(map, nowMs)
    this.#checkedMs = nowMs
    const isAtWork = commands.length > 0 || runningPlan(map) !== undefined || this.#leaving.count > 0
    this.#timer.start(nowMs + (isAtWork ? CHECK_EVERY_MS : CHECK_AT_REST_EVERY_MS))
    for (const command of commands)
      if (command.kind !== 'remove' || this.#mayRemove(map, command.member))
        this.#node.replicas.system.proposeMap(command)
  }

  /**
   * Whether a leaving member may be removed from the map now. A member that requested to leave while shutting down may
   * only be removed while the requesting process is still running. Once that process has exited, the request is void,
   * and the member stays (`cancelLeaves`).
   */
  #mayRemove(map: ClusterMap, member: MemberId): boolean {
    const generation = memberById(map, member)?.leavingProcess
    return generation === undefined || (this.health.isRunning(member) && !this.health.hasEnded(member, generation))
  }

  /** All members in this node's map, which may be older than the coordinator's map. */
  get #members(): readonly MemberId[] {
    return (this.#node.cluster.map?.members ?? []).map(({ id }) => id)
  }

  /**
   * Records absences and full disks while another node coordinates, so that this node knows how long members have been
   * gone or present when it takes over. If each new coordinator started counting from 0, frequent changes of the
   * coordinator could keep a lost member from ever being replaced.
   */
  #trackAbsences(nowMs: number): void {
    if (nowMs < this.#trackedMs + CHECK_EVERY_MS) return
    this.#trackedMs = nowMs
    this.avoided.update(this.#members, nowMs)
    if (this.health.reachesMost && !this.health.isOwnDiskHanging) this.availability.watch(this.#members, nowMs)
    else this.availability.pause()
  }

  #nextCommands(map: ClusterMap, nowMs: number): MapCommand[] {
    this.avoided.update(this.#members, nowMs)
    this.avoided.updateQuotas(map)
    this.autoSplits.update(map, nowMs)
    const plan = runningPlan(map)
    const commands: MapCommand[] = []
    const leavingCount = map.members.filter(({ leaving }) => leaving).length
    if (leavingCount !== this.#leaving.count)
      this.#leaving = { count: leavingCount, sinceMs: leavingCount > this.#leaving.count ? nowMs : -Infinity }
    if (plan === undefined && nowMs < this.#leaving.sinceMs + LEAVING_PAUSE_MS) return commands
    const isStale = this.#isTopologyStale(map)
    // A member that does not respond may be rebooting, although it does not count as absent yet.
    const mayReboot = map.members.some(
      ({ id, machine }) => machine !== undefined && this.health.isPresent(id) && !this.health.isRunning(id)
    )
    const how = isStale || mayReboot ? 'repair' : 'balance'
    if (plan !== undefined) commands.push(...this.scaling.nextCommands(map, plan, nowMs))
    else commands.push(...this.#placer.nextCommands(map, how, nowMs))
    const voters = this.#systemVoters(map, nowMs)
    if (voters !== undefined && !(isStale && map.systemVoters.every(this.handovers.keepsRunning)))
      commands.push({ kind: 'place', partition: SYSTEM_PARTITION, from: map.systemVoters, to: voters })
    commands.push(...this.#removeLongGone(map, nowMs))
    commands.push(...settleReplaced(this, map, this.#node.options.tuning.replaceAfterMs, nowMs))
    for (const member of this.#undesiredSince.keys())
      if (memberById(map, member) === undefined) this.#undesiredSince.delete(member)
    for (const member of map.members) {
      if (!member.leaving || this.#isDesired(map, member.id)) this.#undesiredSince.delete(member.id)
      else if (this.#isEmpty(map, member.id, nowMs)) commands.push({ kind: 'remove', member: member.id })
    }
    return commands.length === 0 && plan === undefined ? this.#beginAutoSplit(map, nowMs) : commands
  }

  /**
   * Whether a member is about to correct its machine in the map, as after a reboot or an upgrade. Balancing waits for
   * that, because one machine may look like several meanwhile.
   */
  #isTopologyStale(map: ClusterMap): boolean {
    const { cluster, health, options } = this.#node
    return stayingMembers(map).some((member) => {
      if (!health.isPresent(member.id)) return false // nothing is balanced while it is expected back
      const given = member.peer === options.peer ? options : cluster.handshakes.helloOf(member.peer!)
      return given !== undefined && !isRecorded(map, member, given)
    })
  }

  /** Returns the command that starts an automatic split into more partitions, or an empty list if none is due. */
  #beginAutoSplit(map: ClusterMap, nowMs: number): MapCommand[] {
    const partitionCount = this.autoSplits.dueCount(map, nowMs)
    if (partitionCount === undefined || this.validator.validateScale(map) !== undefined) return []
    this.#node.log.info('the cluster has grown, and splits into more partitions', { partitions: partitionCount })
    const estimate = this.scaling.estimate(map, partitionCount, nowMs)
    return [{ kind: 'scale', partitionCount, placement: undefined, ...estimate, isAutomatic: true }]
  }

  /**
   * If the cluster map is close to its member limit, declares absent members permanently lost, beginning with those
   * that have been gone the longest. Only members without replicas are chosen, so they can be removed right afterwards.
   */
  #removeLongGone(map: ClusterMap, nowMs: number): MapCommand[] {
    const surplus = Math.min(REMOVALS_MAX, stayingMembers(map).length - CLEANUP_MEMBER_COUNT)
    if (surplus <= 0) return []
    const holders = holdersOf(map)
    const gone = this.availability
      .missing(map, nowMs)
      .filter(
        (member) =>
          !holders.has(member) &&
          memberById(map, member)?.peer !== undefined &&
          !this.availability.isAwaited(map, member, nowMs)
      )
    return gone.slice(-surplus).map((member) => ({ kind: 'lose', member }))
  }

  /**
   * The new desired voters of the system partition, or undefined if they stay as they are or its master has not
   * reported yet. The choice starts from the current voters, not from the desired ones, so that another member is
   * chosen if a desired voter cannot join the group.
   *
   * A new voter has to be connected to this node. Otherwise a member behind a firewall would gain and lose its vote
   * over and over. A large cluster opens connections on demand, so there it is enough that the link to the member has
   * not recently been reported as broken.
   */
  #systemVoters(map: ClusterMap, nowMs: number): MemberId[] | undefined {
    const placement = this.reports.of(SYSTEM_PARTITION)
    if (placement === undefined) return undefined
    const currentVoters = placement.voters
    const desired = map.systemVoters
    const isReached = (member: MemberId): boolean =>
      !this.avoided.isUseless(placement, member) &&
      (currentVoters.includes(member) ||
        (this.health.isConnected(member) ?? !this.avoided.has(member, 'broken-link', placement.master)))
    const { keepsRunning } = this.handovers
    const handsOver = this.handovers.isDue(map, { id: SYSTEM_PARTITION, replicas: desired }, nowMs)
    const isAwaited = (member: MemberId): boolean =>
      handsOver && !keepsRunning(member) ? false : this.availability.isAwaited(map, member, nowMs)
    const { zoneOf, machineOf } = topologyIn(map)
    const preferredZone = preferredZoneOf(map)
    const voters = chooseVoters({
      currentVoters,
      desired,
      // A configured node that has not joined yet may remain a desired voter, but it does not become a new one.
      members: map.members
        .filter(({ id, peer, leaving }) => !leaving && (peer !== undefined || desired.includes(id)))
        .map(({ id }) => id),
      countMax: SYSTEM_VOTER_COUNT_MAX,
      zoneOf,
      machineOf,
      preferredZone,
      // The Raft group that stores the cluster map may have as few as three voters only if no data partition has more
      // than three: the map must survive as many failures as the data.
      mayBeThree: map.partitions.every(({ replicas }) => rolesOf(replicas).voters.length <= SAFE_VOTER_COUNT),
      isPresent: (member) => keepsRunning(member) && isAwaited(member) && isReached(member),
      isAwaited: (member) => isAwaited(member) && isReached(member),
      isIsolated: (member) => keepsRunning(member) && isAwaited(member) && this.avoided.isOutOfReach(placement, member)
    })
    const isPremature = voters.length < SAFE_VOTER_COUNT && this.#isLeaveUncertain(map, currentVoters)
    // The order of the voters matters only in that the first one is the preferred coordinator.
    const [first] = voters
    const hasNewFirst =
      preferredZone !== undefined && first !== undefined && first !== desired[0] && zoneOf(first) === preferredZone
    return voters.length === 0 || isPremature || (hasSameReplicas(voters, desired) && !hasNewFirst) ? undefined : voters
  }

  /**
   * Whether a current voter (`seated`) of the system partition is leaving, while a member that could replace it does
   * not respond. The group must not shrink meanwhile, because it will end up with three voters either way: the
   * replacement returns, or the leave is cancelled (`MapChangeValidator.isNeeded`).
   */
  #isLeaveUncertain(map: ClusterMap, seated: readonly MemberId[]): boolean {
    const { isPresent } = this.availability
    const staying = stayingMembers(map)
    return (
      Math.min(map.replicaCount, staying.length) >= SAFE_VOTER_COUNT &&
      staying.some(({ id }) => !isPresent(id) || this.health.isSuspect(id)) &&
      seated.some((member) => isPresent(member) && memberById(map, member)?.leaving === true)
    )
  }

  /** Whether any desired placement contains the member, or will contain it at the end of a plan. */
  #isDesired(map: ClusterMap, member: MemberId): boolean {
    return holdersOf(map).has(member) || isInConfiguredGroup(map, member)
  }

  /**
   * Whether a member that is in no desired placement has no replica left, according to the masters. A report counts
   * only if the master sent it after learning of a map that places no replica on the member. An older report may be
   * from before the member got its replica.
   *
   * The exception is a partition that has lost its quorum permanently. It has no master, so its last report counts,
   * however old it is. If there is no report from such a partition, an absent member may hold the vote that the
   * partition needs. That member stays in the map until the partition has a master again, which happens when members
   * return or an operator runs `gokeydb recover`.
   */
  #isEmpty(map: ClusterMap, member: MemberId, nowMs: number): boolean {
    const since = this.#undesiredSince.getOrInsert(member, map.epoch)
    // Whether the member would have sent a report by now if it were the master of a partition. Being present is not
    // enough: the member may have just failed, or may have returned so recently that its reports are still to come.
    const wouldHaveReported = this.health.isRunning(member) && this.avoided.presentMs(member) >= REPORT_WAIT_MS
    const isFree = (partition: PartitionId, mustReport: boolean): boolean => {
      const placement = this.reports.of(partition)
      if (placement === undefined) return !mustReport && wouldHaveReported
      return (!mustReport || placement.mapEpoch >= since) && !this.reports.hasReplica(partition, member)
    }
    return (
      isFree(SYSTEM_PARTITION, true) &&
      map.partitions.every((partition) => isFree(partition.id, !this.validator.isBeyondRepair(map, partition, nowMs)))
    )
  }

  /**
   * How many partitions lack replicas (`under-replication.ts`). The result is cached, because every new node polls
   * several times a second, and counting takes as long as a check of the placement.
   */
  countUnderReplicated(map: ClusterMap, nowMs: number): number {
    if (this.#missing?.map !== map || nowMs >= this.#missing.atMs + CHECK_EVERY_MS)
      this.#missing = { map, atMs: nowMs, count: this.countMissing(map, nowMs, new Set()) }
    return this.#missing.count
  }

  /** The members that have or should have a replica of any partition. */
  holders(map: ClusterMap): ReadonlySet<MemberId> {
    return new Set(groupsOf(map).flatMap((group) => this.#membersOf(group)))
  }

  #membersOf({ id, replicas }: Group): readonly MemberId[] {
    return [...replicas, ...(this.reports.of(id)?.voters ?? [])]
  }

  /**
   * Whether a Raft group has not finished moving its replicas to the desired members, and has an absent voter. It may
   * not tolerate a failure before the move ends.
   */
  #movesWithAbsentVoter({ id, replicas }: Group): boolean {
    const voters = this.reports.of(id)?.voters ?? []
    return !this.reports.isPlaced(id, replicas) && !voters.every(this.availability.isPresent)
  }

  /**
   * Whether some data partition has enough present voters to survive the loss of a node, but the cluster map's Raft
   * group does not. This can happen because only members connected to the coordinator become voters of that group.
   * While it is so, a joining node is not ready.
   */
  #isMapWeakerThanData({ replicaCount, systemVoters, partitions }: ClusterMap): boolean {
    const isSafe = (voters: readonly MemberId[] = []): boolean =>
      voters.filter(this.availability.isPresent).length >= SAFE_VOTER_COUNT
    return (
      replicaCount !== PLACED_BY_FILE &&
      !isSafe(systemVoters) &&
      partitions.some(({ id }) => isSafe(this.reports.of(id)?.voters))
    )
  }

  /**
   * Counts the partitions that lack replicas. Unlike `countUnderReplicated`, this does not cache the result.
   * @param unconfirmed members that may be about to stop permanently. Their partitions are counted too
   */
  countMissing(map: ClusterMap, nowMs: number, unconfirmed: ReadonlySet<MemberId>): number {
    const repairs = this.#placer.nextCommands(map, 'repair-all', nowMs)
    const toRepair = new Set(repairs.map(({ partition }) => partition))
    if (this.#systemVoters(map, nowMs) !== undefined || this.#isMapWeakerThanData(map)) toRepair.add(SYSTEM_PARTITION)
    for (const group of map.replicaCount === PLACED_BY_FILE ? [] : groupsOf(map))
      if (this.#movesWithAbsentVoter(group) || this.#membersOf(group).some((member) => unconfirmed.has(member)))
        toRepair.add(group.id)
    // Leave out partitions whose quorum is permanently lost: no new replicas can be created for them.
    const partitions = map.partitions.filter((partition) => !this.validator.isBeyondRepair(map, partition, nowMs))
    return countUnderReplicated({
      map: { ...map, partitions },
      toRepair,
      reportOf: (partition) => this.reports.of(partition),
      isAwaited: (member) => this.availability.isAwaited(map, member, nowMs)
    })
  }
}
