import { Backoff, BUCKET_COUNT, exponentialDelays } from '../../../base/index.ts'
import type { Epoch, MemberId, PartitionId, PartitionSetting } from '../../../base/index.ts'
import {
  isSameList,
  memberName,
  bucketCountOf,
  desiredShapeOf,
  goalOf,
  hasDesiredRole,
  hasSameReplicas,
  hasSameRoles,
  isMerging,
  memberById,
  mergeTarget,
  partitionById,
  partitionCountFor,
  rolesOf,
  runningPlan,
  SAFE_VOTER_COUNT,
  topologyIn
} from '../../../core/cluster-map/index.ts'
import type { PlacedPartition } from '../../../core/cluster-map/index.ts'
import { spreadOver } from '../../../core/placement/index.ts'
import { PLACED_BY_FILE, PLAN_STEP_COUNT_MAX } from '../../../../protocols/cluster/index.ts'
import type {
  ClusterMap,
  ClusterShape,
  MapCommand,
  MapPartition,
  PlanStage,
  PlanStep,
  PlanStepKind,
  PlanView,
  ScalePlan
} from '../../../../protocols/cluster/index.ts'
import type { Facts } from './facts.ts'
import type { MapChangeValidator } from './map-change-validator.ts'
import { LaggingMemberTracker } from './lagging-member-tracker.ts'
import { groupAt, planSteps } from './plan-steps.ts'
import type { PlannedPartition } from './plan-steps.ts'
import type { Place, ReplicaPlacer } from './replica-placer.ts'

/** Milliseconds that a partition may stay sealed before the attempt to merge it is abandoned. */
const SEALED_MS_MAX = 2000
/** The delays after failed attempts to merge a partition, in ms. They double, because each attempt blocks clients. */
const MERGE_DELAYS = exponentialDelays(3000, 300_000)
/** Maximum number of partitions that may be sealed at once. */
const SEALS_MAX = 4
/** A merged partition continues with the later time, so its keys expire early by as much as the slews' ends differ. */
const MERGE_SLEW_GAP_MS_MAX = 3000

/** If a plan stalls for this many ms, operators are shown what it waits for. Shorter stalls are normal. */
const REPORT_AFTER_MS = 3000
/** How often the plan's remaining steps are counted, in ms. */
const COUNT_EVERY_MS = 500

export interface ScalingParts extends Pick<Facts, 'reports' | 'availability'> {
  readonly placement: ReplicaPlacer
  readonly validator: MapChangeValidator
}

type PlanSize = Pick<ScalePlan, 'stepCount' | 'sizeBytes'>

/** What one check of a running plan works on. */
interface PlanCheck {
  readonly map: ClusterMap
  readonly plan: ScalePlan
  readonly progress: PlanProgress
  readonly nowMs: number
}

/** The coordinator's state for the plan in progress. Reset when another plan begins, or when the plan is cancelled. */
interface PlanProgress {
  readonly epoch: Epoch
  readonly state: ScalePlan['state']
  /**
   * The number of splits, moves and merges that remain in the running plan. `countAtMs` is when they are counted again.
   */
  stepsLeft: number
  countAtMs: number
  /** The time at which the plan last made progress. */
  advancedMs: number
  /** What the scaling plan waits for, as text for operators. Empty if this has not been determined yet. */
  waitingFor: string
  /** For each partition whose merge timed out: the backoff until it is tried again. */
  readonly backoffs: Map<PartitionId, Backoff>
  mergeRetryCount: number
}

/**
 * Executes a scaling plan, which changes the number of partitions. Runs on the coordinator. It splits partitions that
 * have too many buckets. If adjacent partitions have too few, it moves both to the same members and merges them.
 * Finally it moves replicas to where they belong. Every decision is recorded in the cluster map, so that the next
 * coordinator can resume the plan. If a plan is cancelled, further steps restore the old number of partitions.
 */
export class ScalePlanExecutor {
  readonly #parts: ScalingParts
  readonly #stallMsMax: number
  #progress: PlanProgress | undefined
  /**
   * The time at which the coordinator began to wait for a partition to be sealed for its merge. The key is the epoch of
   * the merge.
   */
  readonly #sealedMs = new Map<Epoch, number>()
  #lagging: LaggingMemberTracker

  /** @param stallMsMax how long a plan may go without progress before it is cancelled, in ms */
  constructor(parts: ScalingParts, stallMsMax: number) {
    this.#parts = parts
    this.#lagging = new LaggingMemberTracker(parts.reports)
    this.#stallMsMax = stallMsMax
  }

  nextCommands(map: ClusterMap, plan: ScalePlan, nowMs: number): readonly MapCommand[] {
    const progress = this.#updateProgress(map, plan, nowMs)
    progress.waitingFor = ''
    const check = { map, plan, progress, nowMs }
    const sizeGoal = BUCKET_COUNT / goalOf(plan).partitionCount
    const hasMerge = map.partitions.some(({ merge }) => merge !== undefined)
    let commands: readonly MapCommand[]
    if (!hasMerge && map.partitions.some((partition) => bucketCountOf(partition) > sizeGoal))
      commands = this.#split(check)
    else if (hasMerge || map.partitions.some((partition) => bucketCountOf(partition) < sizeGoal))
      commands = this.#merge(check)
    else commands = this.#move(check)
    if (progress.waitingFor === '') progress.waitingFor = this.#nextStep(map)
    if (mayTimeOut(plan) && nowMs - progress.advancedMs >= this.#stallMsMax) {
      return [
        ...commands.filter(({ kind }) => kind === 'commit-merge' || kind === 'merged'),
        { kind: 'cancel', epoch: plan.epoch, reason: `it waited too long: ${progress.waitingFor}` }
      ]
    }
    return commands
  }

  #updateProgress(map: ClusterMap, plan: ScalePlan, nowMs: number): PlanProgress {
    if (this.#progress?.epoch !== plan.epoch) this.#lagging = new LaggingMemberTracker(this.#parts.reports)
    if (this.#progress?.epoch !== plan.epoch || this.#progress.state !== plan.state) {
      this.#progress = {
        epoch: plan.epoch,
        state: plan.state,
        stepsLeft: Infinity,
        countAtMs: nowMs,
        advancedMs: nowMs,
        waitingFor: '',
        backoffs: new Map(),
        mergeRetryCount: 0
      }
    }
    const progress = this.#progress
    if (nowMs < progress.countAtMs) return progress
    progress.countAtMs = nowMs + COUNT_EVERY_MS
    this.#lagging.update(map, nowMs)
    const stepsLeft = this.#steps(map, goalOf(plan), nowMs).length
    const isCopying = map.partitions.some((partition) => this.#isTransferring(map, partition))
    if (stepsLeft !== progress.stepsLeft || isCopying) progress.advancedMs = nowMs
    progress.stepsLeft = stepsLeft
    return progress
  }

  /**
   * Returns the replica moves that the coordinator would also make if no scaling plan were running, except for two
   * kinds:
   * - While the plan is being cancelled, moves to a member that it no longer waits for (see `#isAwaited`). The plan
   * would undo them immediately.
   * - Moves of partitions that are being merged. The cluster map rejects them, and they could keep the command that
   * ends the merge from getting into the map's Raft log.
   */
  #placeReplicas(check: PlanCheck, how: 'repair' | 'balance'): readonly Place[] {
    const { map, plan, nowMs } = check
    return this.#parts.placement.nextCommands(map, how, nowMs).filter((command) => {
      const partition = partitionById(map, command.partition)
      if (partition === undefined) return true
      if (isMerging(map, partition.position)) return false
      return plan.state === 'running' || hasSameReplicas(this.#reachable(check, command.to, [partition]), command.to)
    })
  }

  /**
   * Whether a partition is being copied: one of its desired members is a learner that lacks data, is present, and
   * stores what it is sent. This counts as progress, because a large replica takes longer than any other step. Even a
   * settled partition (one with its desired roles and buckets) may be in this state, because a learner gets its role
   * before it has all data. Returns false if this replica alone cannot complete the step: the partition has lost its
   * quorum, or another desired member is absent and not a voter yet.
   */
  #isTransferring(map: ClusterMap, partition: MapPartition): boolean {
    const { id, replicas } = partition
    const report = this.#parts.reports.of(id)
    const { isPresent } = this.#parts.availability
    if (report === undefined || this.#parts.validator.isWithoutQuorum(partition)) return false
    const isBeingFilled = (member: MemberId): boolean =>
      report.incomplete?.includes(member) === true &&
      isPresent(member) &&
      this.#lagging.describeLag(map, partition, member) === undefined
    return (
      replicas.some(isBeingFilled) && replicas.every((member) => isPresent(member) || report.voters.includes(member))
    )
  }

  /** Splits all partitions with one command. This moves no data: every master splits its own partition. */
  #split(check: PlanCheck): readonly MapCommand[] {
    const { map, plan, progress, nowMs } = check
    const goal = goalOf(plan)
    const unsettled = this.#unsettled(map)
    // Each `split` command halves the largest partitions once. The next one waits until all partitions are settled,
    // that is, until their masters have reported the desired replicas and buckets.
    const largest = Math.max(...map.partitions.map(bucketCountOf))
    if (unsettled.length === 0)
      return [{ kind: 'split', partitionCount: Math.min(goal.partitionCount, (2 * BUCKET_COUNT) / largest) }]
    progress.waitingFor = this.#whyUnsettled(map, unsettled)
    const repairs = map.replicaCount !== PLACED_BY_FILE ? this.#placeReplicas(check, 'repair') : undefined
    if (repairs !== undefined && (repairs.length > 0 || plan.state === 'running')) return repairs
    const { placement } = this.#parts
    const candidates = placement.candidates(map, nowMs)
    const findInfeasible = placement.createFeasibilityCheck(map, nowMs)
    return unsettled.flatMap((partition): MapCommand[] => {
      const reachableOf = (members: readonly MemberId[]): readonly MemberId[] =>
        this.#reachable(check, members, [partition])
      const infeasibleMemberOf = (members: readonly MemberId[]): MemberId | undefined =>
        findInfeasible(partition, members) ?? members.find((member) => !reachableOf(members).includes(member))
      const kept = placement.padWithVoters(map, partition, reachableOf(partition.replicas), nowMs)
      // `kept` has current voters in place of unreachable members. If there were too few voters for that, choose other
      // members instead. This redirects a move in progress, so it is not throttled again.
      const choose = (): readonly MemberId[] =>
        reachableOf(this.#chooseMergeMembers(map, [partition, partition], candidates, infeasibleMemberOf))
      const isKept = repairs === undefined || kept.length === partition.replicas.length
      const to = isKept ? kept : placement.padWithVoters(map, partition, choose(), nowMs)
      return hasSameReplicas(to, partition.replicas)
        ? []
        : [{ kind: 'place', partition: partition.id, from: partition.replicas, to }]
    })
  }

  #merge(check: PlanCheck): readonly MapCommand[] {
    const { map, plan, progress, nowMs } = check
    const goal = goalOf(plan)
    const repairs = map.replicaCount !== PLACED_BY_FILE ? this.#placeReplicas(check, 'repair') : []
    const repaired = new Set(repairs.map(({ partition }) => partition))
    const commands: MapCommand[] = [...repairs]
    const smallest = Math.min(...map.partitions.map(bucketCountOf))
    const unsettled = this.#unsettled(map)
    const mayMove = this.#parts.placement.throttle(map, unsettled)
    const candidates = this.#parts.placement.candidates(map, nowMs)
    const findInfeasible = this.#parts.placement.createFeasibilityCheck(map, nowMs)
    let sealedCount = map.partitions.filter(({ merge }) => merge !== undefined).length
    for (const { id } of map.partitions) {
      const right = partitionById(map, id)
      const left = right === undefined ? undefined : mergeTarget(map, right)
      if (right === undefined || left === undefined) continue
      if (right.merge !== undefined) {
        const decision = this.#decide(check, left, right)
        if (decision !== undefined) commands.push(decision)
        continue
      }
      if (
        bucketCountOf(right) !== smallest ||
        bucketCountOf(right) >= BUCKET_COUNT / goal.partitionCount ||
        repaired.has(left.id) ||
        repaired.has(id)
      )
        continue
      const stuck = [left, right].find((partition) => this.#parts.validator.isWithoutQuorum(partition))
      if (stuck !== undefined) {
        // Postpone the merge. `stuck` has no quorum, so its replicas cannot move, and moving its neighbour to the
        // members of `stuck` could leave the neighbour with fewer replicas.
        progress.waitingFor = this.#parts.validator.describeLostQuorum(map, stuck)
        continue
      }
      const slewEndOf = (each: PartitionId): number => this.#parts.reports.of(each)?.slice?.slewEndMs ?? 0
      if (plan.state === 'running' && Math.abs(slewEndOf(left.id) - slewEndOf(id)) > MERGE_SLEW_GAP_MS_MAX) {
        progress.waitingFor =
          'two partitions have different times since clocks were set back, so keys would expire early'
        continue
      }
      const infeasibleMemberOf = (to: readonly MemberId[]): MemberId | undefined =>
        findInfeasible(left, to) ?? findInfeasible(right, to)
      const leftOutOf = (to: readonly MemberId[]): MemberId | undefined =>
        to.find((member) => !this.#reachable(check, to, [left, right]).includes(member))
      const placed =
        goal.replicaCount !== PLACED_BY_FILE
          ? this.#chooseMergeMembers(map, [left, right], candidates, (to) => infeasibleMemberOf(to) ?? leftOutOf(to))
          : (groupAt(goal, left.range.first) ?? left.replicas)
      const target = this.#reachable(check, placed, [left, right])
      // Postpone a merge that would leave fewer than three replicas, if another member is present or expected back, and
      // one that would leave a single one. A plan that is being cancelled does not wait, because it has to finish.
      const isThirdAwaited = candidates.some((member) => !target.includes(member) && this.#isAwaited(check, member))
      if (plan.state === 'running' && target.length < Math.min(placed.length, isThirdAwaited ? SAFE_VOTER_COUNT : 2)) {
        const names = placed.filter((member) => !target.includes(member)).map((member) => memberName(map, member))
        progress.waitingFor = `${names.join(', ')} cannot be reached, and no other member can take over`
        continue
      }
      const misplaced = [left, right].filter(({ replicas }) => !hasSameRoles(rolesOf(replicas), rolesOf(target)))
      // Do not assign a replica to a member that cannot take it. The start of this method would undo the assignment,
      // and the cluster map would change hundreds of times a second (simulator, --scaling 4).
      const infeasible = infeasibleMemberOf(target)
      if (infeasible !== undefined) {
        progress.waitingFor = `${memberName(map, infeasible)} can take no replica: its disk is nearly full or cannot be read, or a master does not hear from it`
        continue
      }
      if (misplaced.length > 0) {
        const moves = this.#placeOn(check, misplaced, target)
        if (moves.length > 0 && mayMove(misplaced, target)) commands.push(...moves)
        continue
      }
      if (sealedCount >= SEALS_MAX) continue
      const blocker = this.#findBlocker(check, right, target)
      if (blocker !== undefined)
        progress.waitingFor = `${blocker}, and partitions merge only while all their replicas follow`
      else if (nowMs < (progress.backoffs.get(id)?.untilMs ?? 0))
        progress.waitingFor = `partition ${map.partitions.findIndex((partition) => partition.id === id)} could not be merged in time, and is tried again later`
      else if (this.#parts.reports.isSettled(left) && this.#parts.reports.isSettled(right)) {
        commands.push({ kind: 'seal', partition: id })
        sealedCount++
      } else progress.waitingFor = this.#whyUnsettled(map, unsettled)
    }
    return commands
  }

  /**
   * Chooses the members that should hold both partitions before they are merged: the members of the left one, or of the
   * right one if that has more replicas. A member is replaced by another in any of these cases:
   * - Its new replica would be withdrawn immediately.
   * - The scaling plan has stopped waiting for it.
   * - Another member would spread the replicas over more zones.
   * The replacement is preferably a member that already holds one of the two partitions. Dropping the member without a
   * replacement would cost both partitions a replica, and with it their tolerance.
   */
  #chooseMergeMembers(
    map: ClusterMap,
    [left, right]: readonly [MapPartition, MapPartition],
    candidates: readonly MemberId[],
    infeasibleMemberOf: (to: readonly MemberId[]) => MemberId | undefined
  ): readonly MemberId[] {
    const [{ replicas: first }, { replicas: second }] =
      right.replicas.length > left.replicas.length ? [right, left] : [left, right]
    const { length: count } = first
    let able = [...new Set([...first, ...[...second, ...candidates].filter(this.#parts.availability.isPresent)])]
    for (;;) {
      const members = spreadOver(able, count, topologyIn(map))
      const infeasible = infeasibleMemberOf(members)
      if (infeasible === undefined) return members
      able = able.filter((member) => member !== infeasible)
      if (able.length < count) return first
    }
  }

  /**
   * The coordinator's next cluster map command for merging the partition `right` into its left neighbour, or undefined
   * if the partitions' masters have to act first.
   */
  #decide(check: PlanCheck, left: MapPartition, right: PlacedPartition): MapCommand | undefined {
    const { map, progress, nowMs } = check
    const { id: partition, merge, range } = right
    if (merge === undefined) return undefined
    const { epoch } = merge
    if (merge.sealedAt !== undefined) {
      // The left partition's report counts only if it is based on a cluster map that contains this merge. An older
      // report might date from before the two partitions were split apart. The left partition had the buckets of both
      // then, so the merge would wrongly seem complete.
      const report = this.#parts.reports.of(left.id)
      const taken = report !== undefined && report.mapEpoch > epoch ? report.slice?.range.last : undefined
      return taken !== undefined && taken >= range.last ? { kind: 'merged', partition, epoch } : undefined
    }
    const sinceMs = this.#sealedMs.get(epoch) ?? nowMs
    if (this.#sealedMs.size > 2 * SEALS_MAX) this.#sealedMs.clear()
    this.#sealedMs.set(epoch, sinceMs)
    const reported = this.#parts.reports.of(partition)?.slice?.seal
    const seal = reported?.epoch === epoch ? reported : undefined
    // Before a merge, the replicas must confirm that they have stored the seal. A member that the scaling plan no
    // longer waits for might have recovered. So if it is reachable, it also gets some time to confirm, unless it is
    // known to still have a problem.
    const mayConfirm = (member: MemberId): boolean =>
      right.replicas.includes(member) &&
      this.#parts.availability.isPresent(member) &&
      this.#lagging.findSealBlocker(map, right, member) === undefined &&
      nowMs - sinceMs < SEALED_MS_MAX / 2
    if (seal?.unconfirmed.every((member) => !this.#isAwaited(check, member) && !mayConfirm(member)) === true) {
      this.#lagging.recordStoredSeal(right.replicas, seal.unconfirmed)
      return { kind: 'commit-merge', partition, epoch, sealedAt: seal.at }
    }
    if (nowMs - sinceMs < SEALED_MS_MAX) return undefined
    this.#lagging.recordMissedSeal(seal?.unconfirmed.filter(this.#parts.availability.isPresent) ?? [])
    progress.backoffs.getOrInsert(partition, new Backoff(MERGE_DELAYS)).recordFailure(nowMs)
    progress.mergeRetryCount++
    return { kind: 'unseal', partition, epoch }
  }

  /**
   * Whether a plan waits for a member, because the member is present or expected back. A plan that is being cancelled
   * waits at most `stallMsMax` for a member that is absent or does not store what it is sent, because no other plan can
   * begin before the cancellation is complete.
   */
  #isAwaited({ map, plan, nowMs }: PlanCheck, member: MemberId): boolean {
    const waitMsMax = plan.state === 'cancelling' ? this.#stallMsMax : undefined
    return (
      this.#parts.availability.isAwaited(map, member, nowMs, waitMsMax) &&
      (waitMsMax === undefined || this.#lagging.laggingMs(member, nowMs) < waitMsMax)
    )
  }

  /**
   * Before a merge, a partition is sealed. Checks whether every member that the merge has to wait for is likely to
   * store that entry. Returns undefined if so, and otherwise the blocker, as text for operators.
   */
  #findBlocker(check: PlanCheck, partition: MapPartition, members: readonly MemberId[]): string | undefined {
    const { map, plan } = check
    for (const member of members) {
      if (!this.#isAwaited(check, member)) continue
      if (!this.#parts.availability.isPresent(member)) return `${memberName(map, member)} cannot be reached`
      // Wait for a replica that is still being copied only if the scaling plan is running. A plan that is being
      // cancelled does not wait, because the copy may never complete.
      if (plan.state === 'running' && this.#parts.reports.of(partition.id)?.incomplete?.includes(member) === true)
        return `${memberName(map, member)} does not have all data of partition ${map.partitions.findIndex(({ id }) => id === partition.id)} yet`
      const error = this.#lagging.findSealBlocker(map, partition, member)
      if (error !== undefined) return error
    }
    return undefined
  }

  /**
   * The members of `target` (the intended replica holders of `partitions`) that a scaling plan can count on: those that
   * are up or expected back, and those that already have their intended replicas. If none are left, returns the current
   * members of the first partition. If the configuration file dictates the placement, a running plan leaves no member
   * out: it waits for all of them until it is cancelled.
   */
  #reachable(check: PlanCheck, target: readonly MemberId[], partitions: readonly MapPartition[]): readonly MemberId[] {
    const { plan } = check
    if (plan.state === 'running' && goalOf(plan).replicaCount === PLACED_BY_FILE) return target
    const isDone = (member: MemberId): boolean =>
      partitions.every(({ id, replicas }) => {
        const desired = rolesOf(replicas)
        const roles = this.#parts.reports.of(id) ?? desired
        // A voter is done once it has its role. A learner gets its role before its data, so it is done only once the
        // whole group has the desired roles: the master removes old members only after the learners have all data.
        return hasDesiredRole(roles, desired, member) && (roles.voters.includes(member) || hasSameRoles(roles, desired))
      })
    const reachable = target.filter((member) => isDone(member) || this.#isAwaited(check, member))
    if (reachable.length > 0) return reachable
    const [first] = partitions
    return first === undefined ? target : (this.#parts.reports.of(first.id)?.voters ?? first.replicas)
  }

  #move(check: PlanCheck): readonly MapCommand[] {
    const { map, plan, progress } = check
    const goal = goalOf(plan)
    const unsettled = this.#unsettled(map).filter((partition) => !this.#mayStayUnsettled(check, partition))
    // An automatic split only repairs replicas, and leaves balancing until after its plan has ended. So a stalled
    // balancing move cannot hold up the plan.
    const commands =
      goal.replicaCount !== PLACED_BY_FILE
        ? this.#placeReplicas(check, plan.isAutomatic === true ? 'repair' : 'balance')
        : this.#placeGroups(check, unsettled)
    if (commands.length > 0) return commands
    if (unsettled.length > 0) progress.waitingFor = this.#whyUnsettled(map, unsettled)
    return unsettled.length === 0 && progress.waitingFor === '' ? [{ kind: 'finish', epoch: plan.epoch }] : []
  }

  /**
   * Whether a resharding plan that is being cancelled may end although a partition's replicas are not all in place
   * (settled). It may if the partition has the right buckets, and the plan has stopped waiting for one of the
   * partition's desired members. The coordinator then continues the move after the plan has ended. If the configuration
   * file dictates the placement, the coordinator would not do that, so the result is false.
   */
  #mayStayUnsettled(check: PlanCheck, { id, range, replicas }: MapPartition): boolean {
    const { map, plan } = check
    const slice = this.#parts.reports.of(id)?.slice
    const hasBuckets = slice?.range.last === range.last && slice.seal === undefined
    return (
      plan.state === 'cancelling' &&
      map.replicaCount !== PLACED_BY_FILE &&
      hasBuckets &&
      replicas.some((member) => !this.#isAwaited(check, member))
    )
  }

  #placeGroups(check: PlanCheck, inFlight: readonly MapPartition[]): MapCommand[] {
    const { map, plan } = check
    const commands: MapCommand[] = []
    const mayMove = this.#parts.placement.throttle(map, inFlight)
    for (const partition of map.partitions) {
      const target = this.#reachable(check, groupAt(goalOf(plan), partition.range.first) ?? partition.replicas, [
        partition
      ])
      if (isSameList(partition.replicas, target)) continue
      const moves = this.#placeOn(check, [partition], target)
      if (moves.length > 0 && mayMove([partition], target)) commands.push(...moves)
    }
    return commands
  }

  /**
   * Returns the cluster map commands that assign the replicas of `partitions` to the members in `target`. Waits until
   * all members that would get a new replica are present.
   */
  #placeOn(
    { map, progress }: PlanCheck,
    partitions: readonly MapPartition[],
    target: readonly MemberId[]
  ): MapCommand[] {
    const absent = target.find(
      (member) =>
        !this.#parts.availability.isPresent(member) && partitions.some(({ replicas }) => !replicas.includes(member))
    )
    if (absent !== undefined) {
      progress.waitingFor =
        memberById(map, absent)?.peer === undefined
          ? `${memberName(map, absent)} has not joined yet: start it with the same configuration`
          : `${memberName(map, absent)} cannot be reached`
      return []
    }
    return partitions.map(({ id, replicas }) => ({ kind: 'place', partition: id, from: replicas, to: target }))
  }

  #unsettled(map: ClusterMap): MapPartition[] {
    return map.partitions.filter((partition) => !this.#parts.reports.isSettled(partition))
  }

  /** Describes, for operators, the next step that the scaling plan is waiting for. Used when no problem is known. */
  #nextStep(map: ClusterMap): string {
    for (const [position, { id, range, replicas, merge }] of map.partitions.entries()) {
      const report = this.#parts.reports.of(id)
      if (merge !== undefined) return `partition ${position} is being merged into its left neighbour`
      if (report === undefined) return `the master of partition ${position} has not reported yet`
      if (report.slice?.range.last !== range.last) return `partition ${position} has to split first`
      const newMember = replicas.find((member) => !hasDesiredRole(report, rolesOf(replicas), member))
      if (newMember !== undefined) return `partition ${position} is being copied to ${memberName(map, newMember)}`
      if (!hasSameRoles(report, rolesOf(replicas)))
        return `partition ${position} still has a replica that it should not have`
    }
    return 'the next change of the cluster map'
  }

  /**
   * Explains, for operators, why the `unsettled` partitions have not reached their desired state yet. Empty if no
   * problem is known.
   */
  #whyUnsettled(map: ClusterMap, unsettled: readonly MapPartition[]): string {
    const stuck = unsettled.find((partition) => this.#parts.validator.isWithoutQuorum(partition))
    if (stuck !== undefined) return this.#parts.validator.describeLostQuorum(map, stuck)
    const absent = unsettled
      .flatMap(({ replicas }) => replicas)
      .find((member) => !this.#parts.availability.isPresent(member))
    if (absent !== undefined) return `${memberName(map, absent)} cannot be reached`
    const unreported = unsettled.find(({ id }) => this.#parts.reports.of(id) === undefined)
    if (unreported !== undefined)
      return `the master of partition ${map.partitions.indexOf(unreported)} has not reported yet`
    const lags = unsettled.flatMap((partition) =>
      partition.replicas.map((member) => this.#lagging.describeLag(map, partition, member))
    )
    return lags.find((lag) => lag !== undefined) ?? ''
  }

  /**
   * The steps that are still needed to scale the cluster to `goal`, computed from the replica locations that the
   * masters last reported.
   */
  #steps(map: ClusterMap, goal: ClusterShape, nowMs: number): PlanStep[] {
    const current = map.partitions.map(({ id, range, replicas }): PlannedPartition => {
      const report = this.#parts.reports.of(id)
      const isPlaced = report === undefined || hasSameRoles(report, rolesOf(replicas))
      return {
        firstBucket: range.first,
        bucketCount: bucketCountOf({ range }),
        sizeBytes: report?.slice?.sizeBytes ?? 0,
        replicas: isPlaced ? replicas : report.voters
      }
    })
    return planSteps(current, goal, this.#parts.placement.candidates(map, nowMs), topologyIn(map))
  }

  /** The number of steps and the bytes to move to reach `setting`. Both go into the plan's `scale` command. */
  estimate(map: ClusterMap, setting: PartitionSetting, nowMs: number): PlanSize {
    const partitionCount = partitionCountFor(map, setting)
    const steps = this.#steps(map, { ...desiredShapeOf(map), partitionCount }, nowMs)
    return { stepCount: steps.length, sizeBytes: bytesOf(steps) }
  }

  /** A dry run for operators: the plan that would reach `partitionCount` if it were started now. */
  preview(map: ClusterMap, partitionCount: number, nowMs: number): PlanView {
    const now = map.partitions.length
    const steps = this.#steps(map, { ...desiredShapeOf(map), partitionCount }, nowMs)
    return {
      ...idleView(now),
      state: 'proposed',
      to: partitionCount,
      stepsTotal: steps.length,
      bytesTotal: bytesOf(steps),
      left: steps.slice(0, PLAN_STEP_COUNT_MAX),
      stages: stagesOf(now, partitionCount, steps, undefined)
    }
  }

  /** A report for operators on the scaling plan that is running or ran last, with its progress. */
  view(map: ClusterMap, nowMs: number): PlanView {
    const now = map.partitions.length
    const { plan } = map
    if (plan === undefined) return idleView(now)
    const isRunning = runningPlan(map) !== undefined
    const remaining = isRunning ? this.#steps(map, goalOf(plan), nowMs) : []
    const progress =
      isRunning && this.#progress?.epoch === plan.epoch && this.#progress.state === plan.state
        ? this.#progress
        : undefined
    const [begin, end] = plan.state === 'running' || plan.state === 'done' ? [plan.from, plan.to] : [plan.to, plan.from]
    const leftMs = progress && Math.max(0, Math.round(progress.advancedMs + this.#stallMsMax - nowMs))
    const running = progress && { ...progress, deadlineMs: mayTimeOut(plan) ? leftMs : undefined }
    const stepsTotal = Math.max(plan.stepCount, remaining.length)
    const bytesTotal = Math.max(plan.sizeBytes, bytesOf(remaining))
    return {
      state: plan.state,
      from: plan.from.partitionCount,
      to: plan.to.partitionCount,
      now,
      stepsTotal,
      bytesTotal,
      stepsDone: stepsTotal - remaining.length,
      bytesDone: bytesTotal - bytesOf(remaining),
      waitingFor: progress !== undefined && nowMs - progress.advancedMs >= REPORT_AFTER_MS ? progress.waitingFor : '',
      reason: plan.reason,
      stages: stagesOf(begin.partitionCount, end.partitionCount, remaining, running),
      left: remaining.slice(0, PLAN_STEP_COUNT_MAX)
    }
  }
}

/** Whether a plan is cancelled if it stalls. An automatic plan is not, because reverting it would merge partitions. */
const mayTimeOut = (plan: ScalePlan): boolean => plan.state === 'running' && plan.isAutomatic !== true

/** The stages of a plan in order: partitions are split or merged until their number is right, then replicas move. */
function stagesOf(
  from: number,
  to: number,
  remaining: readonly PlanStep[],
  running: { readonly deadlineMs: number | undefined; readonly mergeRetryCount: number } | undefined
): PlanStage[] {
  const kinds: readonly PlanStepKind[] = from === to ? ['move'] : [from < to ? 'split' : 'merge', 'move']
  const current = kinds.find((kind) => remaining.some((step) => step.kind === kind))
  const currentState = running === undefined ? 'waiting' : 'running'
  return kinds.map((kind) => ({
    kind,
    state: kind === current ? currentState : remaining.some((step) => step.kind === kind) ? 'waiting' : 'done',
    deadlineMs: kind === current ? running?.deadlineMs : undefined,
    retries: kind === 'merge' ? (running?.mergeRetryCount ?? 0) : 0
  }))
}

const NO_STEPS = { stepsTotal: 0, stepsDone: 0, bytesTotal: 0, bytesDone: 0, left: [], stages: [] }
const idleView = (now: number): PlanView => ({
  ...NO_STEPS,
  state: 'none',
  from: now,
  to: now,
  now,
  waitingFor: '',
  reason: ''
})
/**
 * The total bytes that the steps move. Capped at a safe integer, because the sizes come from the reports of other
 * nodes.
 */
const bytesOf = (steps: readonly PlanStep[]): number =>
  Math.min(
    Number.MAX_SAFE_INTEGER,
    steps.reduce((sum, { bytes }) => sum + bytes, 0)
  )
