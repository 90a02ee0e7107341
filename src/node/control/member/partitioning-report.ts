import { runningPlan } from '../../../core/cluster-map/index.ts'
import { PLACED_BY_FILE } from '../../../../protocols/cluster/index.ts'
import type { ClusterMap, MapMember } from '../../../../protocols/cluster/index.ts'
import type { PartitioningReport } from '../../../ports/index.ts'
import type { ControlContext } from '../context.ts'
import { countedMembers, pendingSplitCount } from './coordinator-poller.ts'
import { UNTAGGED_COST_TEXT } from './untagged-writes.ts'

/** The advice names at most this many members. */
const NAMED_MAX = 3
const FIXED = 'the number of partitions is fixed, and too low; "gokeydb scale auto" raises it'
const UNNAMED = 'only members that master_slaves names get replicas'

/**
 * How the number of partitions is chosen, and when members without data will get some.
 * @param inMs when the coordinator will split, if it has told
 */
export function partitioningReport(
  { cluster: { map }, health, options }: ControlContext,
  inMs: number | 'postponed' | undefined
): PartitioningReport {
  const report = { auto: map?.hasAutoPartitions === true, pendingSplit: undefined, advice: undefined }
  if (map === undefined || runningPlan(map) !== undefined) return report
  const members = countedMembers(map, health)
  const idle = describeIdle(map, members)
  if (!report.auto && idle !== '' && members.length > map.replicaCount * map.partitions.length)
    return { ...report, advice: `${idle} will get no data: ${map.replicaCount === PLACED_BY_FILE ? UNNAMED : FIXED}` }
  const partitions = pendingSplitCount(map, health)
  if (partitions === undefined) return report
  if (inMs === 'postponed')
    return {
      ...report,
      advice: `${idle} will get no data until the data outgrow the free disk space, because many recent writes are transactions on keys without a common hash tag; "gokeydb scale ${partitions}" spreads the data now, but then these transactions ${UNTAGGED_COST_TEXT}`
    }
  const when = describeTime(inMs, options.tuning.splitAfterMs)
  const advice =
    map.partitions.length > 1
      ? `the cluster splits into ${partitions} partitions ${when}, so that the members get equal shares`
      : `${idle} will get data ${when}, when the cluster splits into ${partitions} partitions; after that, transactions and pipelined writes across hash tags ${UNTAGGED_COST_TEXT}, unless you keep one partition with "gokeydb scale 1"`
  return { ...report, pendingSplit: { partitions, inMs }, advice }
}

/** Names the members that have no replica. */
function describeIdle({ partitions }: ClusterMap, members: readonly MapMember[]): string {
  const holders = new Set(partitions.flatMap(({ replicas }) => replicas))
  const names = members.flatMap(({ id, name }) => (holders.has(id) ? [] : name))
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
