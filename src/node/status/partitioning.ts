import { autoPartitionCount, slowsUntaggedTransactions, UNTAGGED_COST_TEXT } from '../../core/cluster-map/index.js'
import type { ClusterMap, MapMember } from '../../../protocols/cluster/index.js'
import type { PartitioningReport } from '../../ports/index.js'
import { countedMembers, pendingSplitCount } from '../coordinator/pending-split-poller.js'
import type { NodeView } from './reports.js'

/** The advice names at most this many members. */
const NAMED_MAX = 3

/** How the number of partitions is chosen, and when members without data will get some. */
export function partitioningReport({
  cluster: { map },
  health,
  rebalancer,
  options,
  nowMs
}: NodeView): PartitioningReport {
  const report = {
    auto: map?.hasAutoPartitions === true,
    untaggedTransactions: map?.hasUntaggedTransactions === true,
    pendingSplit: undefined,
    advice: undefined
  }
  if (map === undefined || !report.auto) return report
  const members = countedMembers(map, health)
  const partitions = pendingSplitCount(map, health)
  if (partitions !== undefined) {
    const inMs = rebalancer.pendingSplit.splitInMs(nowMs)
    const when = describeTime(inMs, options.tuning.splitAfterMs)
    const advice =
      map.partitions.length > 1
        ? `the cluster splits into ${partitions} partitions ${when}, so that the members get equal shares`
        : `${describeIdle(map, members)} will get data ${when}, when the cluster splits into ${partitions} partitions; after that, pipelines keep their order only within a hash tag, and transactions across tags ${UNTAGGED_COST_TEXT}, unless you keep one partition with "gokeydb scale 1"`
    return { ...report, pendingSplit: { partitions, inMs }, advice }
  }
  const wanted = autoPartitionCount(members.length, map.replicaCount)
  if (!slowsUntaggedTransactions(map, wanted)) return report
  return {
    ...report,
    advice: `${describeIdle(map, members)} will get no data: the cluster keeps one partition, because clients have used transactions on keys without a common hash tag; "gokeydb scale ${wanted}" spreads the data, but then these transactions ${UNTAGGED_COST_TEXT}`
  }
}

/** Names the members that have no replica of the only partition. */
function describeIdle({ partitions: [only] }: ClusterMap, members: readonly MapMember[]): string {
  const names = members.flatMap(({ id, name }) => (only?.replicas.includes(id) === true ? [] : name))
  return names.length <= NAMED_MAX ? names.join(', ') : `${names.length} members`
}

/**
 * Describes when the partition will be split. Rounds up to whole minutes, because each change of the text sends an
 * event to every client that follows the cluster overview.
 */
function describeTime(inMs: number | undefined, splitAfterMs: number): string {
  if (inMs === 0) return 'as soon as no member is down and no replica moves'
  const minutes = Math.ceil((inMs ?? splitAfterMs) / 60_000)
  return minutes === 1 ? 'within a minute' : `in about ${minutes} minutes`
}
