import { toBucket, toEpoch } from '../../base/index.ts'
import type { MemberId } from '../../base/index.ts'
import {
  PARTITION_REPLICA_COUNT_MAX,
  PLACED_BY_FILE,
  type ClusterMap,
  type ClusterShape,
  type MapCommand,
  type MapMember,
  type MapPartition,
  type ScalePlan
} from '../../../protocols/cluster/index.ts'
import { hasSameReplicas } from './group-roles.ts'
import { memberById, partitionById } from './lookup.ts'
import { changed, ifValid, reject, type MapStep, unchanged } from './map-step.ts'
import { leavingMember, MEMBER_ID_MAX, stayingMember, stayingMembers, withMember } from './member-steps.ts'
import { desiredShapeOf, goalOf, isInConfiguredGroup, runningPlan } from './plan-commands.ts'

/**
 * A recovery removes permanently lost members, and raises the map's epoch by `EPOCHS_AHEAD`. The removed members may in
 * fact only be isolated, still have a quorum, and keep changing their own copy of the map. But even years of changes
 * would not raise their epoch that far. So when they reach a remaining member again, that member's map is newer than
 * theirs, and no longer lists them.
 *
 * A recovery also skips Raft terms. `EPOCHS_AHEAD` must be at least the number of terms skipped, because
 * `RecoveryPlanner.nextSystemTerm` uses the epoch as a stand-in for the terms of earlier recoveries.
 */
const EPOCHS_AHEAD = 2 ** 20

/**
 * The number of recoveries from permanently lost members, derived from the map's epoch, which each recovery raises by
 * `EPOCHS_AHEAD` (about a million). An ordinary change of the map raises the epoch by 1, so a million of those also
 * count as one recovery.
 */
export const recoveryCountOf = ({ epoch }: ClusterMap): number => Math.floor(epoch / EPOCHS_AHEAD)

type Recover = MapCommand & { readonly kind: 'recover' }

/**
 * Declares a member lost. Unlike `leave`, this only requires that one other member stays in the cluster. If the
 * configuration file places replicas on the lost member, a new member id takes over its name and replicas, and a new
 * node can then join under that id. The old id is never reused, because the votes and acknowledgements made under it
 * are lost.
 */
export function applyLose(map: ClusterMap, id: MemberId): MapStep {
  const member = memberById(map, id)
  if (member === undefined) return unchanged(map)
  if (stayingMembers(map).every((each) => each === member))
    return reject(map, 'placement_impossible', `${member.name} is the last member: without it there is no cluster`)
  // A member without a node needs no successor, so it may leave while the plan that takes its replicas still runs.
  if (member.peer === undefined ? !isInConfiguredGroup(map, id) : !isPlacedByFile(map, id)) {
    return member.leaving && member.leavingProcess === undefined
      ? unchanged(map)
      : withMember(map, leavingMember(member, undefined))
  }
  if (member.peer === undefined) return unchanged(map)
  const { members, successors, memberIdMax } = assignSuccessors(map, [id])
  if (memberIdMax > MEMBER_ID_MAX) return reject(map, 'cluster_full', 'the cluster has given every member id there is')
  const replaced = replacer(successors)
  return changed(map, {
    members,
    memberIdMax,
    systemVoters: replaced(map.systemVoters),
    partitions: map.partitions.map((partition) => ({ ...partition, replicas: replaced(partition.replicas) })),
    plan: replacedPlan(map.plan, successors)
  })
}

/**
 * Returns a function that replaces each lost member in a list by its successor, or drops it if it has none.
 * @param successors for each lost member, the new member that takes over its name, or undefined if there is none
 */
const replacer =
  (successors: ReadonlyMap<MemberId, MemberId | undefined>) =>
  (ids: readonly MemberId[]): MemberId[] =>
    ids.flatMap((id) => (successors.has(id) ? (successors.get(id) ?? []) : [id]))

/**
 * The members without the lost ones. If the configuration file places replicas on a lost member, its successor is
 * created with the same name, so that a replacement node can join as that member.
 */
function assignSuccessors(
  map: ClusterMap,
  lost: readonly MemberId[]
): Pick<ClusterMap, 'members' | 'memberIdMax'> & { readonly successors: ReadonlyMap<MemberId, MemberId | undefined> } {
  const successors = new Map<MemberId, MemberId | undefined>()
  let idMax: number = map.memberIdMax
  const members = map.members.flatMap((member): MapMember[] => {
    if (!lost.includes(member.id)) return [member]
    const isPlaced = isPlacedByFile(map, member.id)
    if (isPlaced && member.peer === undefined) return [member]
    successors.set(member.id, isPlaced ? (++idMax as MemberId) : undefined)
    return isPlaced ? [{ id: idMax as MemberId, name: member.name, peer: undefined, leaving: false }] : []
  })
  return { members, successors, memberIdMax: idMax as MemberId }
}

/**
 * Returns the scaling plan with each lost member in its replica groups replaced by its successor. Lost members without
 * a successor stay in the groups, like members that have left the cluster. Otherwise a group could become empty, and no
 * cluster map may contain an empty group.
 */
export function replacedPlan(
  plan: ScalePlan | undefined,
  successors: ReadonlyMap<MemberId, MemberId | undefined>
): ScalePlan | undefined {
  const inShape = (shape: ClusterShape): ClusterShape => ({
    ...shape,
    groups: shape.groups.map((group) => group.map((id) => successors.get(id) ?? id))
  })
  return plan && { ...plan, from: inShape(plan.from), to: inShape(plan.to) }
}

/**
 * The members that can be given replicas after the loss of `lost`: all that are not leaving or, if there are none, the
 * leaving ones.
 */
export function remainingMembers(map: ClusterMap, lost: readonly MemberId[]): readonly MapMember[] {
  const remaining = map.members.filter(({ id, peer }) => peer !== undefined && !lost.includes(id))
  const staying = remaining.filter(({ leaving }) => !leaving)
  return staying.length === 0 ? remaining : staying
}

/**
 * Removes permanently lost members. Each Raft group that has no quorum without them continues from the surviving
 * replica named in `groups`, or starts empty. The lost members are ignored if they return, because the recovered groups
 * will have diverged from those members' replicas. If different parts of a partition survive on different members, the
 * partition is divided between those members, and a plan later merges the parts.
 */
export function applyRecover(map: ClusterMap, { lost, groups }: Recover): MapStep {
  const { members, successors, memberIdMax } = assignSuccessors(map, lost)
  // A `Recover` command that lists no lost members restarts Raft groups that disk damage has stopped. It is ignored as
  // a duplicate unless it has a higher term for each group than that group's last recovery.
  const isNewRecovery = ({ partition, recovery }: Recover['groups'][number]): boolean =>
    recovery.term > (partitionById(map, partition)?.recovery?.term ?? 0)
  if (lost.length > 0 ? successors.size === 0 : groups.length === 0 || !groups.every(isNewRecovery))
    return unchanged(map)
  if (memberIdMax > MEMBER_ID_MAX) return reject(map, 'cluster_full', 'the cluster has given every member id there is')
  const replaced = replacer(successors)
  const remaining = remainingMembers(map, lost)
  const [first] = remaining
  if (first === undefined)
    return reject(map, 'placement_impossible', 'no member would be left: without members there is no cluster')
  const recoveries = new Map(
    groups
      .filter(({ recovery }) => members.some(({ id }) => id === recovery.member))
      .map(({ partition, recovery }) => [partition, recovery])
  )
  const systemVoters = replaced(map.systemVoters)
  const divided = dividePartitions(map, groups)
  const partitions = divided.map((partition, index): MapPartition => {
    // A recovered Raft group continues from one surviving replica. The member with that replica is added to the
    // partition's desired replicas, if missing. But if the configuration file places the replicas (`PLACED_BY_FILE`),
    // the member is not added, and later transfers its replica to the nodes that replace the lost ones.
    const recovery = recoveries.get(partition.id)
    const desired = replaced(partition.replicas)
    const ofLeft = recoveries.get(divided[index - 1]?.id ?? partition.id)
    // The partition may be in the middle of a merge into its left neighbour. That merge is dropped if the partition is
    // recovered from a surviving replica, because the replica's log may lack the seal. The merge is also dropped if the
    // left neighbour is recovered from a replica that has not yet taken over this partition's buckets.
    const merge =
      recovery !== undefined || (ofLeft !== undefined && (ofLeft.lastBucket ?? 0) < partition.range.last)
        ? undefined
        : partition.merge
    if (recovery === undefined) return { ...partition, replicas: desired.length === 0 ? [first.id] : desired, merge }
    const replicas =
      desired.includes(recovery.member) || map.replicaCount === PLACED_BY_FILE
        ? desired
        : [recovery.member, ...desired].slice(0, PARTITION_REPLICA_COUNT_MAX)
    return { ...partition, replicas, recovery, merge }
  })
  // If the remaining members are too few to hold the replicas, the members that were leaving the cluster have to stay.
  const cancelsLeaves = first.leaving || remaining.length < map.replicaCount
  const step = changed(
    { ...map, epoch: toEpoch(map.epoch + EPOCHS_AHEAD) },
    {
      members: cancelsLeaves ? members.map((member) => (member.leaving ? stayingMember(member) : member)) : members,
      memberIdMax,
      systemVoters: systemVoters.length === 0 ? [first.id] : systemVoters,
      partitions: repairMerges(partitions),
      partitionIdMax: divided.reduce((idMax, { id }) => (id > idMax ? id : idMax), map.partitionIdMax),
      plan: replacedPlan(
        divided.length === map.partitions.length ? map.plan : (runningPlan(map) ?? mergingPlan(map)),
        successors
      )
    }
  )
  return ifValid(map, step)
}

/**
 * During a recovery, splits each partition whose bucket ranges survive on different members. `groups` lists the Raft
 * groups to recover. The entry with a partition's own id gives the last bucket that the partition keeps. The entries
 * after it have new partition ids, and get the remaining buckets.
 */
function dividePartitions({ partitions, partitionIdMax }: ClusterMap, groups: Recover['groups']): MapPartition[] {
  return partitions.flatMap((partition): MapPartition[] => {
    const { id, replicas } = partition
    const { first, last } = partition.range
    const at = groups.findIndex((group) => group.partition === id)
    const keptLast = groups[at]?.recovery.lastBucket ?? last
    if (keptLast >= last) return [partition]
    const divided = [{ ...partition, range: { first, last: keptLast } }]
    for (const { partition: newId, recovery } of groups.slice(at + 1)) {
      const { member, lastBucket = last } = recovery
      const before = divided[divided.length - 1]?.range.last ?? last
      if (newId <= partitionIdMax || before >= last) break
      divided.push({
        id: newId,
        range: { first: toBucket(before + 1), last: lastBucket },
        replicas,
        initialVoters: [member],
        merge: undefined
      })
    }
    return divided
  })
}

/**
 * A plan that merges the partitions which a recovery has divided, until the cluster has its desired number of
 * partitions again.
 */
function mergingPlan(map: ClusterMap): ScalePlan {
  const shape = desiredShapeOf(map)
  return {
    epoch: toEpoch(map.epoch + EPOCHS_AHEAD + 1),
    state: 'running',
    from: shape,
    to: shape,
    stepCount: 0,
    sizeBytes: 0,
    reason: ''
  }
}

/**
 * Two partitions that are being merged must have their replicas on the same members. If the recovery from quorum loss
 * has changed that, the merge is dropped, unless it can no longer be cancelled (`sealedAt` is set). In that case the
 * partition with the higher buckets moves to the members of the other one.
 */
function repairMerges(partitions: readonly MapPartition[]): MapPartition[] {
  return partitions.map((partition, position) => {
    const left = partitions[position - 1]
    if (partition.merge === undefined || left === undefined || hasSameReplicas(left.replicas, partition.replicas))
      return partition
    return partition.merge.sealedAt === undefined
      ? { ...partition, merge: undefined }
      : { ...partition, replicas: left.replicas }
  })
}

/**
 * Whether the configuration file places replicas on a member. The member might not have them yet: if a plan ended while
 * the member was absent, the member gets its replicas later.
 */
function isPlacedByFile(map: ClusterMap, id: MemberId): boolean {
  const { replicaCount, partitions, plan } = map
  const shapes = plan === undefined ? [] : runningPlan(map) === undefined ? [goalOf(plan)] : [plan.from, plan.to]
  return (
    replicaCount === PLACED_BY_FILE &&
    [...partitions.map(({ replicas }) => replicas), ...shapes.flatMap(({ groups }) => groups)].some((group) =>
      group.includes(id)
    )
  )
}
