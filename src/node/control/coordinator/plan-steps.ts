import { BUCKET_COUNT } from '../../../base/index.ts'
import type { MemberId } from '../../../base/index.ts'
import { hasSameReplicas } from '../../../core/cluster-map/index.ts'
import { placeInGroups } from '../../../core/placement/index.ts'
import type { Topology } from '../../../core/placement/index.ts'
import { PLACED_BY_FILE } from '../../../../protocols/cluster/index.ts'
import type { ClusterShape, PlanStep } from '../../../../protocols/cluster/index.ts'

/** A partition as it will be after the steps of a resharding plan that have been computed so far. */
export interface PlannedPartition {
  readonly firstBucket: number
  readonly bucketCount: number
  /** The members that hold the partition's replicas. The first is the preferred master. */
  readonly replicas: readonly MemberId[]
  /** The approximate size of the partition's keys and values, in bytes. */
  readonly sizeBytes: number
}

/**
 * The members that the configuration file assigns to the partition that begins at hash bucket `firstBucket`. Returns
 * undefined if replicas are placed automatically, by the coordinator.
 */
export function groupAt(
  { partitionCount, groups }: ClusterShape,
  firstBucket: number
): readonly MemberId[] | undefined {
  return groups[Math.floor(firstBucket / (BUCKET_COUNT / partitionCount)) % Math.max(1, groups.length)]
}

/**
 * All steps from the current partitions to the desired number and placement, in the order of execution. First,
 * partitions with too many buckets are split in place. Then those with too few buckets are merged in pairs of
 * neighbours, after each pair has been moved to the same members. All other moves come last.
 * @param members the members that may hold replicas, if the coordinator places them
 */
export function planSteps(
  partitions: readonly PlannedPartition[],
  goal: ClusterShape,
  members: readonly MemberId[],
  topology: Topology<MemberId> = {}
): PlanStep[] {
  const steps: PlanStep[] = []
  const sizeGoal = BUCKET_COUNT / goal.partitionCount
  let planned = [...partitions]
  while (planned.some(({ bucketCount }) => bucketCount > sizeGoal)) planned = split(planned, sizeGoal, steps)
  while (planned.some(({ bucketCount }) => bucketCount < sizeGoal)) planned = merge(planned, goal, steps)
  const { replicaCount } = goal
  const targets =
    replicaCount !== PLACED_BY_FILE
      ? placeInGroups({ partitions: planned.map(({ replicas }) => replicas), members, replicaCount, ...topology })
      : planned.map(({ firstBucket, replicas }) => groupAt(goal, firstBucket) ?? replicas)
  for (const [index, to] of targets.entries()) move(planned, index, to, steps)
  return steps
}

function split(planned: readonly PlannedPartition[], sizeGoal: number, steps: PlanStep[]): PlannedPartition[] {
  return planned.flatMap((partition, index) => {
    if (partition.bucketCount <= sizeGoal) return [partition]
    const { firstBucket, replicas } = partition
    steps.push({ kind: 'split', partition: index, from: replicas, to: replicas, bytes: 0 })
    const half = { replicas, bucketCount: partition.bucketCount / 2, sizeBytes: Math.floor(partition.sizeBytes / 2) }
    return [
      { ...half, firstBucket },
      { ...half, firstBucket: firstBucket + half.bucketCount }
    ]
  })
}

/**
 * Merges each of the smallest partitions with its right neighbour, which has the same size. Larger partitions are left
 * as they are.
 */
function merge(planned: PlannedPartition[], goal: ClusterShape, steps: PlanStep[]): PlannedPartition[] {
  const smallest = Math.min(...planned.map(({ bucketCount }) => bucketCount))
  const merged: PlannedPartition[] = []
  for (let index = 0; index < planned.length; index++) {
    const left = planned[index]!
    if (left.bucketCount !== smallest) {
      merged.push(left)
      continue
    }
    const target =
      goal.replicaCount !== PLACED_BY_FILE ? left.replicas : (groupAt(goal, left.firstBucket) ?? left.replicas)
    move(planned, index, target, steps)
    move(planned, index + 1, target, steps)
    steps.push({ kind: 'merge', partition: merged.length, from: target, to: target, bytes: 0 })
    merged.push({
      firstBucket: left.firstBucket,
      bucketCount: 2 * smallest,
      replicas: target,
      sizeBytes: left.sizeBytes + (planned[index + 1]?.sizeBytes ?? 0)
    })
    index++
  }
  return merged
}

function move(planned: PlannedPartition[], index: number, to: readonly MemberId[], steps: PlanStep[]): void {
  const partition = planned[index]
  if (partition === undefined || hasSameReplicas(partition.replicas, to)) return
  const newMembers = to.filter((member) => !partition.replicas.includes(member)).length
  steps.push({
    kind: 'move',
    partition: index,
    from: partition.replicas,
    to,
    bytes: Math.min(Number.MAX_SAFE_INTEGER, newMembers * partition.sizeBytes)
  })
  planned[index] = { ...partition, replicas: to }
}
