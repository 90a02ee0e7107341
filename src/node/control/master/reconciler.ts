import { LeakyCounter, SYSTEM_PARTITION, toTerm } from '../../../base/index.ts'
import type { Epoch, MemberId, PartitionId } from '../../../base/index.ts'
import {
  desiredReplicasOf,
  hasSameRoles,
  isMergedAway,
  isMerging,
  isSameList,
  memberById,
  partitionById,
  rolesOf,
  runningPlan,
  topologyIn
} from '../../../core/cluster-map/index.ts'
import type { GroupRoles } from '../../../core/cluster-map/index.ts'
import type { ClusterMap, GroupPlacement, SealReport } from '../../../../protocols/cluster/index.ts'
import { encodeSliceCommand } from '../../../../protocols/kv/index.ts'
import type { LoggedConfiguration } from '../../../../protocols/replication/index.ts'
import type { ControlContext } from '../context.ts'
import type { AppliedPosition, Replica } from '../../partitions/index.ts'
import type { Timer } from '../../timers.ts'
import { nextStep } from './replica-steps.ts'
import { listenersOf } from './placement-reporter.ts'
import type { PlacementReporter } from './placement-reporter.ts'
import { nextSliceCommand } from './range-steps.ts'
import type { ReplicaRemovalGuard } from './replica-removal-guard.ts'
import { spareReplicaPolicyOf, withoutSpares } from './spare-replicas.ts'

/** Milliseconds between two checks while some group does not have its desired replicas or buckets. */
const STEP_EVERY_MS = 100
/**
 * Milliseconds between the splits of two neighbouring partitions, when all partitions have to split. The partitions are
 * divided into blocks of `SPLITS_IN_TURN` neighbours. Within a block, they split one after another. All blocks start at
 * the same time.
 */
const SPLIT_EVERY_MS = 100
const SPLITS_IN_TURN = 8
/**
 * Milliseconds between two checks while a partition is sealed for a merge (it serves no requests) or has an even number
 * of voters (it tolerates fewer failures).
 */
const SHORT_STEP_EVERY_MS = 10
/**
 * Milliseconds between two checks while any replica on this node is active. These checks notice when this node has
 * become the master of another partition. A change of the cluster map causes a check at once.
 */
const CHECK_EVERY_MS = 1000
/** Milliseconds between two checks while all replicas are idle. Regular reports still have to be sent. */
const CHECK_AT_REST_EVERY_MS = 10_000
/**
 * Milliseconds between two reports from a group's master in the following cases. Reports are repeated because earlier
 * ones may have been missed.
 * - The group does not have its desired replicas and buckets yet.
 * - A plan is running, or a member is leaving. Both wait until the coordinator has a report on every partition.
 * - The group has unavailable members. These reports may be the only way for such a member to learn who the master is.
 */
const REPORT_MOVING_EVERY_MS = 1000
/** Milliseconds between two placement reports on a Raft group whose replicas are not moving. */
const REPORT_SETTLED_EVERY_MS = 30_000
/**
 * Number of election timeouts without a response after which a live member is reported as `unavailable`. By then, a
 * process that was restarted is running again, or the failure detector no longer counts it as live. So a restart alone
 * is not reported.
 */
const UNHEARD_TIMEOUTS = 2

/**
 * A follower counts as responding if its last response is at most this fraction of an election timeout old. A running
 * follower meets that even when idle, because it is contacted 2.5 times per timeout.
 */
const JUST_RESPONDED_SHARE = 0.6

type Followers = Replica['group']['followers']

/** The lists of followers with a problem that a report may have. */
const PROBLEMS = ['full', 'silent', 'unavailable', 'unusable', 'incomplete'] as const
type Problems = Readonly<Record<(typeof PROBLEMS)[number], readonly MemberId[]>>

/** The state of one group whose master is this node, as of its last report. */
interface Progress extends Problems {
  readonly term: number
  readonly desired: readonly MemberId[]
  readonly configuration: LoggedConfiguration
  readonly sliceVersion: number
  /**
   * While the partition is sealed: how many of its replicas have not stored the sealed state yet. Otherwise undefined.
   */
  readonly unconfirmedCount: number | undefined
  readonly isSettled: boolean
  reportedMs: number
}

/**
 * Executes the desired placement for the groups whose master is this node: changes their replicas and buckets one step
 * at a time, and reports the groups' state to the coordinator.
 */
export class PlacementReconciler {
  readonly #node: ControlContext
  readonly #reports: PlacementReporter
  readonly #removals: ReplicaRemovalGuard
  /** Milliseconds of silence after which a member counts as absent. */
  readonly #silenceMsMax: number
  readonly #unheardMs: number
  /** Milliseconds of silence after which a member's replica should move to another member. */
  readonly #replaceAfterMs: number
  readonly #progress = new Map<PartitionId, Progress>()
  /** For each partition, the log position of the last proposed change to its buckets, which may be unapplied. */
  readonly #proposed = new Map<PartitionId, AppliedPosition>()
  /** The time at which each partition that has to split will be split. */
  readonly #splitAtMs = new Map<PartitionId, number>()
  /**
   * For each replica that the map no longer places on this node, when it will next check with its group whether it was
   * removed.
   */
  readonly #retryAtMs = new Map<PartitionId, number>()
  /** For each group that this node leads: how long each follower's replica has been useless, as of `atMs`. */
  readonly #unusableTimes = new Map<PartitionId, { atMs: number; counters: Map<MemberId, LeakyCounter> }>()
  /** The members to which partitions' masters send their reports on where the replicas are. */
  #listeners: readonly MemberId[] = []
  readonly #timer: Timer
  #map: ClusterMap | undefined
  /**
   * Whether a change of the number of partitions, or a member's leave, is in progress and needs reports from every
   * master.
   */
  #areReportsAwaited = false

  constructor(node: ControlContext, reports: PlacementReporter, removals: ReplicaRemovalGuard) {
    const { electionTimeoutMsMin, replaceAfterMs } = node.options.tuning
    this.#node = node
    this.#reports = reports
    this.#removals = removals
    this.#silenceMsMax = electionTimeoutMsMin
    this.#unheardMs = UNHEARD_TIMEOUTS * electionTimeoutMsMin
    this.#replaceAfterMs = replaceAfterMs
    const { cluster, replicas, timers } = node
    let seen = { map: cluster.map, activity: 0 }
    timers.poll(() => {
      const { map } = cluster
      const { activity } = replicas.schedule
      if (map !== seen.map) this.checkSoon()
      else if (activity !== seen.activity) this.#timer.throttle(CHECK_EVERY_MS)
      else return
      seen = { map, activity }
    })
    this.#timer = timers.add('reconcile replicas', (nowMs) => {
      const { map, selfMember } = cluster
      if (map !== undefined && selfMember !== undefined) this.check(replicas.all, map, selfMember, nowMs)
    })
    this.checkSoon()
  }

  checkSoon(): void {
    this.#timer.startBy(0)
  }

  /**
   * A member has connected. If masters report to that member, all reports are sent again, because it may have restarted
   * and lost them.
   */
  onMemberConnected(member: MemberId): void {
    if (!this.#listeners.includes(member)) return
    for (const progress of this.#progress.values()) progress.reportedMs = -Infinity
    this.#timer.startBy(0)
  }

  /** @param replicas all replicas of this node */
  check(replicas: readonly Replica[], map: ClusterMap, self: MemberId, nowMs: number): void {
    if (map !== this.#map) this.#forgetMerged(map)
    this.#map = map
    this.#areReportsAwaited = runningPlan(map) !== undefined || map.members.some(({ leaving }) => leaving)
    this.#timer.start(nowMs + CHECK_AT_REST_EVERY_MS)
    if (this.#areReportsAwaited) this.#timer.startBy(nowMs + STEP_EVERY_MS)
    const listeners = listenersOf(map)
    if (!isSameList(this.#listeners, listeners)) {
      // The set of members to which this master reports its partitions' state has changed, so send all reports again.
      this.#listeners = listeners
      for (const progress of this.#progress.values()) progress.reportedMs = -Infinity
    }
    const reports: GroupPlacement[] = []
    for (const replica of [...replicas]) {
      // The loop runs over a copy of the list, because retiring a replica removes it from the original.
      const { partition } = replica
      const isLeading = replica.isMaster && replica.group.isLeaderReady
      if (!isLeading) {
        // Drop the state that only a group's leader keeps. Do this before any `continue`, so that no stale state is
        // left if this node leads the group again much later.
        this.#progress.delete(partition)
        this.#unusableTimes.delete(partition)
      }
      const desired = desiredReplicasOf(map, partition)
      if (desired === undefined || (replica.failure !== undefined && !replica.isDamaged)) continue
      this.#removals.follow(replica, desired)
      const isDesired = desired.includes(self) || replica.isMaster
      if (!isDesired || replica.isDamaged) {
        this.#timer.startBy(nowMs + STEP_EVERY_MS)
        this.#retireIfRemoved(replica, desired, isDesired, nowMs)
        continue
      }
      if (!isLeading) {
        if (replica.isMaster) this.#timer.startBy(nowMs + STEP_EVERY_MS)
        continue
      }
      const report = this.#reconcile(replica, map, desired, self, nowMs)
      if (report !== undefined) reports.push(report)
    }
    if (reports.length > 0) this.#reports.send(reports)
  }

  /** Drops the state of partitions that were merged into others: such a partition never comes back. */
  #forgetMerged(map: ClusterMap): void {
    for (const known of [this.#progress, this.#unusableTimes, this.#proposed, this.#splitAtMs, this.#retryAtMs]) {
      for (const partition of known.keys())
        if (partition !== SYSTEM_PARTITION && isMergedAway(map, partition)) known.delete(partition)
    }
  }

  /**
   * For a partition whose master is this node, takes the next step towards the state that the cluster map prescribes.
   * Returns a report on the partition's replicas if one is due.
   */
  #reconcile(
    replica: Replica,
    map: ClusterMap,
    desired: readonly MemberId[],
    self: MemberId,
    nowMs: number
  ): GroupPlacement | undefined {
    const { partition } = replica
    const { configuration, term, fullMembers: full } = replica.group
    const { slice, sliceVersion } = replica.machine
    if (slice?.sealed !== undefined) this.#timer.startBy(nowMs + SHORT_STEP_EVERY_MS)
    const seal = slice?.sealed === undefined ? undefined : this.#sealed(replica, slice.sealed, nowMs)
    const known = this.#progress.get(partition)
    // Wait at least `#silenceMsMax` before reporting a follower as silent: in quiescent groups, followers respond
    // rarely.
    const silenceMs = Math.max(this.#replaceAfterMs, this.#silenceMsMax)
    const { followers } = replica.group
    const problems: Problems = {
      full,
      silent: followers
        .filter(({ member, silentSinceMs }) => nowMs - silentSinceMs >= silenceMs && !this.#isReached(member))
        .map(({ member }) => member),
      unusable: this.#unusable(replica, nowMs),
      unavailable: this.#unavailable(followers, nowMs),
      incomplete: this.#incomplete(replica, map, known?.incomplete ?? [], nowMs)
    }
    const isUnchanged =
      known !== undefined &&
      isSameList(known.desired, desired) &&
      known.configuration === configuration &&
      known.term === term &&
      known.sliceVersion === sliceVersion &&
      known.unconfirmedCount === seal?.unconfirmed.length &&
      PROBLEMS.every((kind) => isSameList(known[kind], problems[kind]))
    const isDue =
      !isUnchanged ||
      nowMs - known.reportedMs >=
        (known.isSettled && !this.#areReportsAwaited && problems.unavailable.length === 0
          ? REPORT_SETTLED_EVERY_MS
          : REPORT_MOVING_EVERY_MS)
    if (!isDue && known.isSettled && !replica.group.isAnyLogLost && !this.#hasOtherBuckets(replica, map))
      return undefined
    const isCommitted = replica.group.isConfigurationCommitted
    if (isCommitted && known?.desired[0] !== desired[0]) replica.executor.touch().setPreferred(desired[0])
    const committedRoles = this.#currentRoles(replica, map, desired, nowMs)
    const isSettled = isCommitted && this.#step(replica, map, desired, self, nowMs)
    // Schedule the next step of the membership change. It comes sooner while the number of voters is even, because the
    // group then tolerates failures less well.
    if (!isSettled)
      this.#timer.startBy(nowMs + (configuration.voters.length % 2 === 0 ? SHORT_STEP_EVERY_MS : STEP_EVERY_MS))
    if (!isCommitted || !isDue) return undefined
    const latestRoles = this.#currentRoles(replica, map, desired, nowMs)
    // Report a change of the voters to the coordinator only once it is committed, because the coordinator uses these
    // reports to decide when a new node is ready.
    const roles = isSameList(latestRoles.voters, committedRoles.voters) ? latestRoles : committedRoles
    // A learner that `#step` has just added has no data yet either.
    const added = roles.learners.filter(
      (member) => ![...configuration.voters, ...configuration.learners].includes(member)
    )
    const reported: Problems = { ...problems, incomplete: [...problems.incomplete, ...added] }
    const state = { term, desired, configuration, sliceVersion, unconfirmedCount: seal?.unconfirmed.length }
    this.#progress.set(partition, { ...state, ...reported, isSettled, reportedMs: nowMs })
    const [{ keyCount }, slewEndMs = 0] = [replica.machine, slice?.catalog?.slewEndMs]
    const report = slice && {
      range: slice.range,
      keyCount,
      sizeBytes: slice.sizeBytes,
      seal,
      ...(slewEndMs > 0 && { slewEndMs })
    }
    const lists = Object.fromEntries(Object.entries(reported).filter(([, members]) => members.length > 0))
    return { partition, term, index: configuration.index, ...roles, slice: report, mapEpoch: map.epoch, ...lists }
  }

  /**
   * Live members that this master has not heard from for some seconds, and voters that wait for a snapshot because they
   * lack the partition's data. While there are any, the next check follows soon.
   */
  #unavailable(followers: Followers, nowMs: number): readonly MemberId[] {
    const silentFor = (silenceMs: number): Followers =>
      followers.filter(
        ({ member, isLearner, hasState, silentSinceMs }) =>
          (!isLearner && !hasState) || (nowMs - silentSinceMs >= silenceMs && this.#isAlive(member))
      )
    if (silentFor(this.#unheardMs / 2).length > 0) this.#timer.startBy(nowMs + CHECK_EVERY_MS)
    return silentFor(this.#unheardMs).map(({ member }) => member)
  }

  /**
   * Returns the learners that do not have all data yet: their logs do not reach the group's latest Raft configuration,
   * or they have no state. A learner whose node is down is listed only if the node has never joined, or if it lacked
   * data when it went down. Waiting until its node is up would be too late: the coordinator may hear from that node
   * before this master's next report, and would assume that the learner has all data. While a running learner lacks
   * data, the next check is scheduled soon.
   * @param known the members that this master last reported as incomplete
   */
  #incomplete({ group }: Replica, map: ClusterMap, known: readonly MemberId[], nowMs: number): readonly MemberId[] {
    const { configuration, followers } = group
    const lacking = followers.filter(
      ({ isLearner, hasState, matchIndex }) => isLearner && (!hasState || matchIndex < configuration.index)
    )
    const live = lacking.filter(
      ({ member, silentSinceMs }) => nowMs - silentSinceMs < this.#unheardMs || this.#isAlive(member)
    )
    if (live.length > 0) this.#timer.startBy(nowMs + CHECK_EVERY_MS)
    const lackedBefore = ({ member, repliedMs }: Followers[number]): boolean =>
      repliedMs > -Infinity && known.includes(member) // a new master does not know what an absent learner has
    return lacking
      .filter(
        (follower) =>
          live.includes(follower) || lackedBefore(follower) || memberById(map, follower.member)?.peer === undefined
      )
      .map(({ member }) => member)
  }

  /**
   * Followers that this master reaches but whose replicas have been useless for `replaceAfterMs`. Such a replica cannot
   * be read, contradicts this master's log, does not fit on the disk, or cannot be created because another partition's
   * replica on that node still holds the same buckets.
   */
  #unusable({ partition, group: { followers, fullMembers } }: Replica, nowMs: number): readonly MemberId[] {
    const useless = followers
      .filter(({ member, hasState, mode, hasOldState, isReceivingSnapshot, silentSinceMs }) => {
        // Whether the follower's replica is new and has received no snapshot, perhaps because the snapshot does not fit
        // on its disk.
        const lacksState = !hasState || (mode === 'snapshot' && !hasOldState)
        const isSilent = nowMs - silentSinceMs >= this.#unheardMs
        return (
          !isReceivingSnapshot && !fullMembers.includes(member) && (isSilent ? this.#isReached(member) : lacksState)
        )
      })
      .map(({ member }) => member)
    const known = this.#unusableTimes.get(partition)
    if (useless.length === 0 && known === undefined) return []
    const counters = new Map(useless.map((member) => [member, new LeakyCounter(this.#replaceAfterMs, 1)]))
    const passedMs = nowMs - (known?.atMs ?? nowMs)
    for (const [member, counter] of known?.counters ?? []) {
      // Drain instead of resetting, so that a replica that fails again soon after each repair is noticed too.
      if (useless.includes(member)) counter.add(passedMs)
      else counter.drain(passedMs)
      if (counter.ms > 0) counters.set(member, counter)
    }
    if (counters.size === 0) this.#unusableTimes.delete(partition)
    else this.#unusableTimes.set(partition, { atMs: nowMs, counters })
    this.#timer.startBy(nowMs + CHECK_EVERY_MS)
    return [...counters].filter(([, { ms }]) => ms >= this.#replaceAfterMs).map(([member]) => member)
  }

  /**
   * Whether a member's process is alive and connected to this node, so that its silence in one group concerns only that
   * group.
   */
  #isReached(member: MemberId): boolean {
    return this.#node.health.isConnected(member) === true && this.#isAlive(member)
  }

  #isAlive(member: MemberId): boolean {
    const { health } = this.#node
    return health.isPresent(member) && !health.isSuspect(member)
  }

  /** Whether a partition has to split or merge, because its buckets are not those that the map assigns to it. */
  #hasOtherBuckets({ partition, machine: { slice } }: Replica, map: ClusterMap): boolean {
    const placed = slice === undefined ? undefined : partitionById(map, partition)
    return placed !== undefined && (placed.range.last !== slice?.range.last || isMerging(map, placed.position))
  }

  /**
   * Deletes a replica once its group has removed it. Called for replicas that are not desired on this node or have lost
   * their log. A replica that is not desired and has no contact with a leader checks with its group whether it was
   * removed. A desired replica need not check: it is still a member, and the leader will contact it.
   */
  #retireIfRemoved(replica: Replica, desired: readonly MemberId[], isDesired: boolean, nowMs: number): void {
    const { retiredIndex } = replica
    // Keep a replica that contradicts its master. It may have the last copy of acknowledged writes, so the operator has
    // to decide.
    if (replica.group.isContradicted) return
    const { lastLeaderContactMs, configuration, isInstalling, appliedIndex, commitIndex } = replica.group
    if (retiredIndex !== undefined) {
      if (replica.isReceiving) return // delete it only after the incoming snapshot has ended
      // Keep the replica until it has applied all committed entries. One of them may be a split, which creates the new
      // partition's replica on this node.
      if (!isInstalling && appliedIndex < commitIndex) return
      if (this.#node.replicas.quorumLossRecovery.mayHaveLastKeys(replica)) return
      if (this.#node.cluster.isBehind) return // the newer map may have a split that this replica has missed
      // The replicas get that map only once it is stored.
      if (this.#node.cluster.map?.partitionIdMax !== this.#node.replicas.map?.partitionIdMax) return
      this.#retryAtMs.delete(replica.partition)
      this.#node.replicas.retireKeepingOthers(replica, retiredIndex)
      return
    }
    if (
      isDesired ||
      nowMs - lastLeaderContactMs < this.#silenceMsMax ||
      nowMs < (this.#retryAtMs.get(replica.partition) ?? 0)
    )
      return
    this.#retryAtMs.set(replica.partition, nowMs + REPORT_MOVING_EVERY_MS)
    replica.queryRemoval([...new Set([...desired, ...configuration.voters])], nowMs)
  }

  /**
   * The Raft group's current voters and learners, for comparison with the desired ones. Learners that the group keeps
   * only as spare copies of the data are left out.
   */
  #currentRoles(
    { partition, group }: Replica,
    map: ClusterMap,
    desired: readonly MemberId[],
    nowMs: number
  ): GroupRoles {
    const lostCount = group.followers.filter(
      ({ member, hasState, repliedMs }) =>
        !hasState && nowMs - repliedMs > this.#silenceMsMax && desired.includes(member)
    ).length
    return withoutSpares(group.configuration, desired, spareReplicaPolicyOf(map, partition), lostCount)
  }

  /**
   * Takes the next step of a partition towards the buckets and replicas that the cluster map assigns to it. A partition
   * splits before its replicas move, so that new replicas get only the assigned buckets. For a merge, it is sealed, but
   * only after its replicas have moved. From then on, the set of replicas does not change until the merge is complete,
   * so that all of them reach the seal.
   * @returns whether there is nothing left to do
   */
  #step(replica: Replica, map: ClusterMap, desired: readonly MemberId[], self: MemberId, nowMs: number): boolean {
    const { partition } = replica
    const { slice } = replica.machine
    const isPlaced =
      hasSameRoles(this.#currentRoles(replica, map, desired, nowMs), rolesOf(desired)) && !replica.group.isAnyLogLost
    if (slice === undefined) {
      if (!isPlaced) this.#move(replica, map, desired, self, nowMs)
      return isPlaced
    }
    if (this.#isSliceChanging(replica)) return false
    const command = nextSliceCommand({ self, partition, slice, map })
    if (command?.kind === 'split' && !this.#isSplitDue(partition, map, nowMs)) return false
    if (command !== undefined && (isPlaced || command.kind !== 'seal')) {
      const locks = this.#node.replicas.queue(partition)?.locks
      if (locks?.lock !== undefined) {
        locks.reserveForSliceChange(nowMs)
        if (command.kind === 'split') this.#splitAtMs.set(partition, nowMs)
        return false
      }
      const proposal = replica.propose('slice', encodeSliceCommand(command))
      if (proposal.kind === 'accepted') this.#proposed.set(partition, proposal)
    } else if (!isPlaced && slice.sealed === undefined) {
      this.#move(replica, map, desired, self, nowMs)
    }
    return isPlaced && !this.#hasOtherBuckets(replica, map)
  }

  /**
   * Whether a partition may split now. All masters get the new cluster map at the same moment, and a split is costly
   * for every node with a replica. So the splits of neighbouring partitions are staggered in time.
   */
  #isSplitDue(partition: PartitionId, map: ClusterMap, nowMs: number): boolean {
    const position = partitionById(map, partition)?.position ?? 0
    if (nowMs < this.#splitAtMs.getOrInsert(partition, nowMs + (position % SPLITS_IN_TURN) * SPLIT_EVERY_MS))
      return false
    this.#splitAtMs.delete(partition)
    return true
  }

  /** Whether a change of the partition's buckets is proposed but not applied yet. */
  #isSliceChanging({ partition, group: { term, appliedIndex } }: Replica): boolean {
    const proposed = this.#proposed.get(partition)
    if (proposed === undefined) return false
    if (proposed.term === term && appliedIndex < proposed.index) return true
    this.#proposed.delete(partition)
    return false
  }

  #move(replica: Replica, map: ClusterMap, desired: readonly MemberId[], self: MemberId, nowMs: number): void {
    const { configuration } = replica.group
    const followers = replica.group.followers.map(
      ({ member, matchIndex, isCaughtUp, isUnfit, hasLostLog, hasState, repliedMs, silentSinceMs }) => ({
        member,
        isUnfit,
        hasLostLog,
        hasState,
        isPresent: nowMs - repliedMs <= this.#silenceMsMax,
        isSilent: nowMs - silentSinceMs >= this.#unheardMs,
        hasJustResponded: nowMs - repliedMs <= this.#silenceMsMax * JUST_RESPONDED_SHARE,
        // `isCaughtUp` alone is not enough: until a new master's first heartbeat, it is true for any follower that
        // responds.
        isCaughtUp: isCaughtUp && matchIndex >= configuration.index
      })
    )
    const spares = spareReplicaPolicyOf(map, replica.partition)
    const step = nextStep({
      self,
      isDraining: this.#node.turn.isDraining,
      configuration,
      followers,
      desired: rolesOf(desired),
      spares,
      mayDelete: (member) => this.#removals.allows(replica, member),
      ...topologyIn(map)
    })
    if (step === undefined) return
    if (step.kind === 'transfer-leadership') {
      if (!replica.group.isTransferringLeadership && replica.transfer(step.to, nowMs))
        this.#node.log.info('handing a mastership over to a member of the desired placement', {
          partition: replica.partition,
          to: step.to
        })
      return
    }
    const proposal = replica.changeConfiguration(step, nowMs)
    const fields = { partition: replica.partition, step: step.kind, member: step.member }
    if (proposal.kind !== 'rejected')
      this.#node.log.info('a replica set changes', { ...fields, voters: configuration.voters.length })
    else if (proposal.reason === 'invalid')
      this.#node.log.warn('a replica set did not change', { ...fields, reason: proposal.reason })
  }

  /**
   * Reports how far a group's seal is replicated. The report gives a log position at or after the seal, and lists the
   * replicas that have not stored the log up to that position. Returns undefined until this node and a majority of the
   * voters have the partition's state and have stored the log that far.
   */
  #sealed({ group, voterCount }: Replica, epoch: Epoch, nowMs: number): SealReport | undefined {
    const { appliedIndex: index, followers, durableIndex } = group
    const unconfirmed = followers.filter(
      ({ matchIndex, hasState, repliedMs }) => matchIndex < index || !hasState || nowMs - repliedMs > this.#silenceMsMax
    )
    const unconfirmedVoters = unconfirmed.filter(({ isLearner }) => !isLearner).length
    if (durableIndex < index || 2 * (voterCount - unconfirmedVoters) <= voterCount) return undefined
    return {
      epoch,
      at: { index, term: group.termAt(index) ?? toTerm(0) },
      unconfirmed: unconfirmed.map(({ member }) => member)
    }
  }
}
