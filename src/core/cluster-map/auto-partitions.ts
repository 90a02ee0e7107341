import { PARTITION_COUNT_MAX } from '../../base/index.ts'
import type { ClusterMap } from '../../../protocols/cluster/index.ts'

/** The rules of `partitions: auto` (`src/node/control/SCALING.md`, "Automatic partitions"). */

/**
 * The minimum number of partitions for each replica group. With one, some members get no data. With more, each batch of
 * requests needs more log entries and messages.
 */
const PARTITIONS_PER_GROUP_MIN = 2

/**
 * The partition count that `partitions: auto` chooses. It is 1 if there are no more members than `replicaCount`,
 * because every member then holds all data anyway.
 */
export function autoPartitionCount(memberCount: number, replicaCount: number): number {
  if (memberCount <= replicaCount) return 1
  const countMin = (PARTITIONS_PER_GROUP_MIN * memberCount) / replicaCount
  return Math.min(PARTITION_COUNT_MAX, 2 ** Math.ceil(Math.log2(countMin)))
}

/** The partition count to split into, or undefined if no split is due. */
export function autoSplitTarget(map: ClusterMap, memberCount: number): number | undefined {
  if (map.hasAutoPartitions !== true) return undefined
  const count = autoPartitionCount(memberCount, map.replicaCount)
  return count > map.partitions.length ? count : undefined
}
