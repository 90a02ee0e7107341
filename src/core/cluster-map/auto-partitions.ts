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
 * Whether changing to `partitionCount` would split the cluster's only partition while clients use untagged
 * transactions. Those would then need two-phase commit.
 */
export const slowsUntaggedTransactions = (map: ClusterMap, partitionCount: number): boolean =>
  map.hasUntaggedTransactions === true && map.partitions.length === 1 && partitionCount > 1

/**
 * The partition count to which a cluster of `memberCount` members splits automatically. Undefined if no split is due.
 */
export function autoSplitTarget(map: ClusterMap, memberCount: number): number | undefined {
  if (map.hasAutoPartitions !== true) return undefined
  const count = autoPartitionCount(memberCount, map.replicaCount)
  return count > map.partitions.length && !slowsUntaggedTransactions(map, count) ? count : undefined
}

/** What untagged transactions do with several partitions, as the predicate of a sentence for operators. */
export const UNTAGGED_COST_TEXT = 'are slower and depend on partition 0'

/** What an operator confirms before a cluster with untagged transactions gets several partitions. */
export const UNTAGGED_WARNING = `clients have used transactions, scripts or multi-key commands on keys without a common hash tag; with several partitions these ${UNTAGGED_COST_TEXT}, other requests wait for the keys that they lock (also for as long as partition 0 is unavailable), and pipelines keep only part of their order (docs/how-to/transactions.md)`
