import { SYSTEM_PARTITION } from '../../../base/index.ts'
import type { MemberId, PartitionId } from '../../../base/index.ts'
import { groupsOf, machinesIn, rolesOf, zonesIn } from '../../../core/cluster-map/index.ts'
import type { ZoneOf } from '../../../core/placement/index.ts'
import { quorumOf } from '../../../core/replication/index.ts'
import type { ClusterMap, GroupPlacement } from '../../../../protocols/cluster/index.ts'
import { spareRelays } from '../../cluster/index.ts'
import type { RelayedPair } from '../../cluster/index.ts'
import { zonesOfRelays } from '../../../ports/index.ts'
import type { ZoneReport } from '../../../ports/index.ts'
import type { Replica } from '../../partitions/index.ts'
import type { ReportedPlacement } from './master-report-store.ts'

/**
 * After this many ms without a master, a partition's failure tolerance counts as 0. Elections and leadership transfers
 * take less time.
 */
const ELECTION_MS_MAX = 5000
/**
 * For this many ms after a master's report on its partition arrives, the sender is assumed to still be the master.
 * While a master cannot reach all members of its group, it sends a new report every second.
 */
const REPORT_PROVES_MS = 4000

export interface ToleranceView {
  readonly nowMs: number
  readonly map: ClusterMap | undefined
  readonly replicas: readonly Replica[]
  /** The last report of a partition's master, or undefined if none has arrived yet. */
  reportOf(partition: PartitionId): Pick<GroupPlacement, 'voters' | 'full' | 'silent' | 'unavailable'> | undefined
  /** Whether a member's process is certainly running, and its disk does not hang. */
  isRunning(member: MemberId): boolean
  /** Whether a member's replica of a partition is known to be damaged, to lack values, or to differ from the others. */
  isFaulty(partition: PartitionId, member: MemberId): boolean
  /**
   * Whether the failure detector considers a member present. The detector notices a lost member seconds later than
   * `isRunning` does, but also covers members that this node is not connected to.
   */
  isPresent(member: MemberId): boolean
  /**
   * The failure tolerance (how many nodes may fail) to assume for a partition whose master has not reported to this
   * node. In a large cluster, masters report only to some nodes. If this node is one of them, the result is 0.
   * Otherwise it is the tolerance that the coordinator has computed from all reports, or undefined until the
   * coordinator has sent that number.
   */
  reported(): number | undefined
  /** The pairs of members that are connected only through a relay. */
  relayedPairs(): readonly RelayedPair[]
}

/**
 * The failure tolerance: the largest N such that all data stays readable and writable if any N nodes fail. This is the
 * minimum over all partitions, including the system partition. Returns undefined if it is not known yet.
 *
 * - If this node has a usable replica of a partition, the tolerance is computed for both the committed and the latest
 *   Raft configuration, and the lower number is used. So an uncommitted change cannot raise the tolerance. Without such
 *   a replica, the voters come from the master's last report.
 * - A voter does not count if the partition's master does not hear from it, or if its replica has lost its log.
 * - A voter does not count if its replica is not intact. It still votes, but cannot replace another replica.
 * - A voter whose disk is nearly full accepts no `set` requests, so it counts as a voter only in the system partition.
 * - A partition that has had no master for some seconds has a tolerance of 0, even if all its voters are up.
 * - Members that have no direct route to each other must keep a relay, whether or not they share a partition.
 */
export function failureTolerance(view: ToleranceView): number | undefined {
  if (view.map === undefined) return 0
  let lowest = spareRelays(view.relayedPairs())
  const isComplete = visitQuorums(view, view.map, (_, spare) => {
    lowest = Math.min(lowest, spare)
  })
  const reported = isComplete ? Infinity : view.reported()
  return reported === undefined ? undefined : Math.max(0, Math.min(lowest, reported))
}

/** The names of the zones and machines whose failure would make some data unavailable, or `all` for every one. */
export type NeededZones =
  | { readonly neededZones: readonly string[]; readonly neededMachines: readonly string[] }
  | 'all'

/**
 * For each zone and each machine, whether the cluster tolerates the failure of all members in it, by the same rules as
 * `failureTolerance`.
 * @param reported returns the coordinator's report of those whose failure is not tolerated, or undefined if there is
 * none
 */
export function domainTolerance(
  view: ToleranceView,
  reported: () => NeededZones | undefined
): Record<'zones' | 'machines', ZoneReport[]> {
  const { map } = view
  if (map === undefined) return { zones: [], machines: [] }
  const told = (level: 'neededZones' | 'neededMachines') => () => {
    const needed = reported()
    return typeof needed === 'object' ? needed[level] : needed
  }
  return {
    zones: zoneTolerance(view, map, zonesIn(map), told('neededZones')),
    machines: zoneTolerance(view, map, machinesIn(map), told('neededMachines'))
  }
}

function zoneTolerance(
  view: ToleranceView,
  map: ClusterMap,
  zoneOf: ZoneOf<MemberId>,
  reported: () => readonly string[] | 'all' | undefined
): ZoneReport[] {
  const names = [...new Set(map.members.flatMap(({ id }) => zoneOf(id) ?? []))].sort()
  if (names.length === 0) return []
  const needed = new Set<string | undefined>(zonesOfRelays(view.relayedPairs(), zoneOf))
  let lowest = Infinity
  const isComplete = visitQuorums(view, map, (working, spare) => {
    lowest = Math.min(lowest, spare)
    const zones = working.map(zoneOf)
    for (const zone of zones) if (zones.filter((other) => other === zone).length > spare) needed.add(zone)
  })
  const told = isComplete ? [] : reported()
  return names.map((name) => ({
    name,
    mayFail: lowest < 0 || needed.has(name) || told === 'all' ? false : told && !told.includes(name)
  }))
}

/**
 * Calls `visit` for each set of Raft voters that must keep a quorum for the cluster to work. `visit` gets the voters
 * that are working, and how many more of them may fail. That number is negative if the group has no quorum now.
 * @returns false if this node does not know the actual voters of some partition, and has used its desired voters
 * instead
 */
function visitQuorums(
  { nowMs, replicas, reportOf, isRunning, isFaulty, isPresent }: ToleranceView,
  map: ClusterMap,
  visit: (working: readonly MemberId[], spare: number) => void
): boolean {
  const count = (voters: readonly MemberId[], works: (member: MemberId) => boolean, lostCount = 0): void => {
    const working = voters.filter(works)
    visit(working, working.length - quorumOf(voters.length) - lostCount)
  }
  const worksIn = (partition: PartitionId): ((member: MemberId) => boolean) => {
    const { full = [], silent = [], unavailable = [] } = reportOf(partition) ?? {}
    const unusable = [...silent, ...unavailable, ...(partition === SYSTEM_PARTITION ? [] : full)]
    return (member) => isRunning(member) && !unusable.includes(member) && !isFaulty(partition, member)
  }
  const local = new Set<PartitionId>()
  const lostHere = new Set<PartitionId>()
  for (const { group, partition, failure, master } of replicas) {
    if (failure !== undefined) lostHere.add(partition)
    // A replica is contradicted if its log conflicts with the master's log.
    if (failure !== undefined || !group.isMember || group.isContradicted) continue
    local.add(partition)
    if (master === undefined && nowMs - group.lastLeaderContactMs >= ELECTION_MS_MAX) visit([], -1)
    const works = worksIn(partition)
    count(group.configuration.voters, works)
    count(group.configurationAt(group.commitIndex).voters, works)
  }
  let isComplete = true
  for (const { id, replicas: desired } of groupsOf(map)) {
    if (local.has(id)) continue
    const voters = reportOf(id)?.voters
    if (voters !== undefined) count(voters, worksIn(id), Number(lostHere.has(id)))
    else {
      isComplete = false
      // The partition's actual voters were not reported, so use those that the cluster map wants it to have. This node
      // can then still count a lost member before the coordinator reports it.
      count(rolesOf(desired).voters, (member) => isPresent(member) && !isFaulty(id, member))
    }
  }
  return isComplete
}

/** How many more voters may fail before the quorum is lost. Negative if it is lost already. */
const spareOf = (voters: readonly MemberId[], isPresent: (member: MemberId) => boolean): number =>
  voters.filter(isPresent).length - quorumOf(voters.length)

export interface MastersView extends Pick<ToleranceView, 'nowMs' | 'map' | 'replicas' | 'isRunning' | 'isPresent'> {
  readonly self: MemberId | undefined
  /** The last report of a partition's master, or undefined if none has arrived yet. */
  reportOf(
    partition: PartitionId
  ): Pick<ReportedPlacement, 'voters' | 'learners' | 'unavailable' | 'master' | 'receivedMs'> | undefined
}

/**
 * How many partitions have no master. A partition is counted as having none in two cases:
 *
 * - This node has a replica of it, the replica knows no master, and no other node seems to be the master
 *   (`isLedElsewhere`).
 * - This node has no replica of it, and too few of its voters are present for a quorum. The voters are taken from the
 *   master's last report or, if there is no report, from the cluster map.
 */
export function masterlessCount(view: MastersView): number {
  const { map, replicas, reportOf, isPresent } = view
  // This node's replicas by partition, including those whose log is damaged. A master would remove a damaged replica
  // from its Raft group, so if the replica is still here, its partition probably has no master.
  const local = new Map(
    replicas
      .filter(({ failure, isDamaged }) => failure === undefined || isDamaged)
      .map((replica) => [replica.partition, replica])
  )
  if (map === undefined) return 0
  return map.partitions.filter(({ id, replicas: desired }) => {
    const replica = local.get(id)
    if (replica !== undefined) return replica.master === undefined && !isLedElsewhere(view, replica)
    return spareOf(reportOf(id)?.voters ?? rolesOf(desired).voters, isPresent) < 0
  }).length
}

/**
 * Whether another node is the master of a partition although this node's replica does not hear from it. A firewall may
 * separate the two nodes, or the group may have removed this replica.
 */
function isLedElsewhere({ nowMs, self, reportOf, isRunning }: MastersView, { partition, group }: Replica): boolean {
  const report = reportOf(partition)
  if (self === undefined || report === undefined || report.master === self || !isRunning(report.master)) return false
  const { voters, learners, unavailable = [], receivedMs } = report
  if (spareOf(voters, (member) => isRunning(member) && !unavailable.includes(member)) < 0) return false
  if (!voters.includes(self) && !learners.includes(self)) return true
  // A recent report proves that its sender is still the partition's master. But a master sends frequent reports (one
  // per second) only from a few seconds after it has lost contact with a member. So if this replica has only just lost
  // contact with the master, no recent report can be expected yet, and an old one is accepted.
  return nowMs - receivedMs < REPORT_PROVES_MS || nowMs - group.lastLeaderContactMs < ELECTION_MS_MAX
}
