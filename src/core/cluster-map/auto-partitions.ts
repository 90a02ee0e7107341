import { PARTITION_COUNT_MAX } from '../../base/index.js'
import type { ClusterMap } from '../../../protocols/cluster/index.js'

/** The rules of `partitions: auto` (`src/node/coordinator/SCALING.md`, "Automatic partitions"). */

/** The partition count after the first automatic split. A growing cluster then need not split for each new member. */
const FIRST_SPLIT_COUNT = 16
/**
 * The minimum partitions per member after an automatic split: four for a replica group of three. With fewer, the groups
 * get unequal shares. With more, each batch of writes needs more log entries.
 */
const PARTITIONS_PER_MEMBER_MIN = 4 / 3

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
