import { PARTITION_COUNT_MAX } from '../../base/index.js'
import type { ClusterMap } from '../../../protocols/cluster/index.js'

/** The rules of `partitions: auto` (`src/node/coordinator/SCALING.md`, "Automatic partitions"). */

/**
 * The number of partitions after the first automatic split. It is enough for eight members, so that a growing cluster
 * does not split again for each new one.
 */
const FIRST_SPLIT_COUNT = 16
/** The minimum partitions per member after an automatic split. With fewer, the replica groups get unequal shares. */
const PARTITIONS_PER_MEMBER_MIN = 2

/**
 * The partition count that `partitions: auto` chooses. It is 1 if there are no more members than `replicaCount`,
 * because every member then holds all data anyway.
 */
export function autoPartitionCount(memberCount: number, replicaCount: number): number {
  if (memberCount <= replicaCount) return 1
  let count = FIRST_SPLIT_COUNT
  while (count < PARTITIONS_PER_MEMBER_MIN * memberCount && count < PARTITION_COUNT_MAX) count *= 2
  return count
}

/**
 * The partition count to which a cluster of `memberCount` members splits automatically. Undefined if no split is due.
 */
export function autoSplitTarget(map: ClusterMap, memberCount: number): number | undefined {
  if (map.hasAutoPartitions !== true) return undefined
  const count = autoPartitionCount(memberCount, map.replicaCount)
  return count > map.partitions.length ? count : undefined
}
