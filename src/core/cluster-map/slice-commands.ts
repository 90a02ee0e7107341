import { assert, BUCKET_COUNT, PARTITION_ID_MAX, SYSTEM_PARTITION, toBucket, toEpoch } from '../../base/index.ts'
import type { Epoch, PartitionId } from '../../base/index.ts'
import type { ClusterMap, MapPartition, SealPosition } from '../../../protocols/cluster/index.ts'
import { findPartition } from './lookup.ts'
import type { PlacedPartition } from './lookup.ts'
import { changed, reject, unchanged } from './map-step.ts'
import type { MapStep } from './map-step.ts'
import { hasSameReplicas, oddPrefixOf } from './group-roles.ts'
import { runningPlan } from './plan-commands.ts'

/**
 * The commands that change the cluster map to split partitions, or to merge a partition into its left neighbour (the
 * one with the preceding buckets). They are only accepted while a plan runs or is being cancelled.
 */

export const bucketCountOf = ({ range: { first, last } }: Pick<MapPartition, 'range'>): number => last - first + 1

/** The id for the next new partition, given the highest id so far. Ids are never reused. */
export const nextPartitionId = (idMax: PartitionId): PartitionId =>
  (idMax + (idMax + 1 === SYSTEM_PARTITION ? 2 : 1)) as PartitionId

/**
 * A partition's left neighbour, if the two can be merged: they must be equal in size, and the merged range must start
 * at a multiple of its size.
 */
export function mergeTarget(map: ClusterMap, { position, range }: PlacedPartition): MapPartition | undefined {
  const left = map.partitions[position - 1]
  const size = bucketCountOf({ range })
  return left === undefined || bucketCountOf(left) !== size || left.range.first % (2 * size) !== 0 ? undefined : left
}

/**
 * Whether the partition at a position takes part in a merge, as the left or the right half. If so, its replicas must
 * not move.
 */
export const isMerging = (map: ClusterMap, position: number): boolean =>
  map.partitions[position]?.merge !== undefined || map.partitions[position + 1]?.merge !== undefined

/**
 * Halves every partition that is too large for a cluster with `partitionCount` partitions. The left half keeps the
 * partition's id. The right half is a new partition with the same replicas. The new partition's Raft group is created
 * by an entry in the log of the old partition.
 */
export function applySplit(map: ClusterMap, partitionCount: number): MapStep {
  if (runningPlan(map) === undefined) return reject(map, 'outdated', 'partitions are only split while a plan runs')
  if (map.partitions.some(({ merge }) => merge !== undefined))
    return reject(map, 'outdated', 'partitions are being merged')
  const sizeMax = BUCKET_COUNT / partitionCount
  let idMax = map.partitionIdMax
  const partitions = map.partitions.flatMap((partition): MapPartition[] => {
    const size = bucketCountOf(partition)
    if (size === 1 || size <= sizeMax) return [partition]
    idMax = nextPartitionId(idMax)
    const { first, last } = partition.range
    const middle = first + size / 2
    return [
      { ...partition, range: { first, last: toBucket(middle - 1) } },
      {
        id: idMax,
        range: { first: toBucket(middle), last },
        replicas: partition.replicas,
        // Every release must compute the same map. The real voters come with the split's log entry, or a snapshot.
        initialVoters: oddPrefixOf(partition.replicas),
        merge: undefined
      }
    ]
  })
  if (idMax > PARTITION_ID_MAX) return reject(map, 'cluster_full', 'the cluster has given every partition id there is')
  return idMax === map.partitionIdMax ? unchanged(map) : changed(map, { partitions, partitionIdMax: idMax })
}

export function applySeal(map: ClusterMap, id: PartitionId): MapStep {
  const partition = findPartition(map, id)
  if (partition === undefined) return reject(map, 'outdated', `there is no partition ${id}`)
  if (partition.merge !== undefined) return unchanged(map)
  if (runningPlan(map) === undefined) return reject(map, 'outdated', 'partitions are only merged while a plan runs')
  const left = mergeTarget(map, partition)
  if (left === undefined || isMerging(map, partition.position - 1) || isMerging(map, partition.position))
    return reject(map, 'outdated', `partition ${id} has no neighbour to be merged into now`)
  if (!hasSameReplicas(left.replicas, partition.replicas))
    return reject(map, 'outdated', `partitions ${left.id} and ${id} have their replicas on different members`)
  return changePartition(map, partition.position, { merge: { epoch: toEpoch(map.epoch + 1), sealedAt: undefined } })
}

/**
 * Decides whether an attempted merge takes place. This decision is final.
 * @param sealedAt the log position at which the partition was sealed, that is, closed for the merge. If undefined, the
 * merge is abandoned.
 */
export function applyDecision(
  map: ClusterMap,
  id: PartitionId,
  epoch: Epoch,
  sealedAt: SealPosition | undefined
): MapStep {
  const partition = findPartition(map, id)
  const merge = partition?.merge
  if (partition === undefined || merge?.epoch !== epoch)
    return reject(map, 'outdated', `partition ${id} is not being merged by this attempt any more`)
  if (merge.sealedAt !== undefined)
    return sealedAt === undefined
      ? reject(map, 'outdated', `the merge of partition ${id} is decided and cannot be revoked`)
      : unchanged(map)
  return changePartition(map, partition.position, { merge: sealedAt === undefined ? undefined : { epoch, sealedAt } })
}

export function applyMerged(map: ClusterMap, id: PartitionId, epoch: Epoch): MapStep {
  const partition = findPartition(map, id)
  if (partition === undefined) return unchanged(map)
  if (partition.merge?.epoch !== epoch || partition.merge.sealedAt === undefined)
    return reject(map, 'outdated', `the merge of partition ${id} was not decided by this attempt`)
  const left = map.partitions[partition.position - 1]
  assert(left !== undefined, 'a merged partition has a left neighbour')
  const partitions = map.partitions.filter((_, position) => position !== partition.position)
  partitions[partition.position - 1] = { ...left, range: { first: left.range.first, last: partition.range.last } }
  return changed(map, { partitions })
}

export function changePartition(map: ClusterMap, position: number, change: Partial<MapPartition>): MapStep {
  return changed(map, {
    partitions: map.partitions.map((each, at) => (at === position ? { ...each, ...change } : each))
  })
}
