import { BUCKET_COUNT, SYSTEM_PARTITION } from '../../base/index.ts'
import type { MemberId, PartitionId } from '../../base/index.ts'
import { memberName, preferredZoneOf, rolesOf } from '../../core/cluster-map/index.ts'
import type { ClusterMap, GroupPlacement, MapPartition } from '../../../protocols/cluster/index.ts'
import { PLACED_BY_FILE } from '../../../protocols/cluster/index.ts'
import type { ClusterState, GroupState } from '../../ports/index.ts'
import { hasData } from '../control/index.ts'
import type { NodeView } from './context.ts'

const NONE: readonly never[] = []

/**
 * Makes a node's `ClusterState`, and returns the same object for as long as nothing that it was made from has changed.
 */
export class ClusterStateCache {
  #state: ClusterState | undefined
  readonly #inputs: unknown[] = []

  /** The state of the whole cluster as this node sees it now. Undefined if the node has no cluster map. */
  of(view: NodeView): ClusterState | undefined {
    const { cluster, options, rebalancer } = view
    const { map } = cluster
    if (map === undefined) return undefined
    const nodes = view.clusterFigures().state(map)
    const mayLead = possibleMasters(view, map)
    if (!this.#hasChanged(view, map, JSON.stringify([nodes, mayLead]))) return this.#state
    const groupOf = groupStates(view, map, new Set(mayLead))
    this.#state = {
      epoch: map.epoch,
      ...nodes,
      partitions: map.partitions.map((partition) => {
        const { id, range, replicas } = partition
        // Until its master has reported, a partition that was just split off is presumed to be on its initial voters.
        // The replicas that the cluster map lists would mislead, because the scaling plan may already have assigned it
        // to other members.
        return {
          id,
          buckets: range,
          ...groupOf(
            id,
            replicas,
            rebalancer.reports.isListener && isSplitOff(map, partition) ? partition.initialVoters : replicas
          )
        }
      }),
      system: groupOf(SYSTEM_PARTITION, map.systemVoters, map.systemVoters),
      hearsMasters: rebalancer.reports.isListener,
      replaceAfterMs: options.tuning.replaceAfterMs,
      isPlacedByFile: map.replicaCount === PLACED_BY_FILE,
      hasShrunkToTwo: map.members.length === 2 && map.memberIdMax > 2 && map.replicaCount > 2,
      preferredZone: preferredZoneOf(map),
      plan: map.plan && {
        state: map.plan.state,
        from: map.plan.from.partitionCount,
        to: map.plan.to.partitionCount,
        ...(map.plan.isAutomatic === true ? { automatic: true } : {})
      }
    }
    return this.#state
  }

  /** Whether any input of `groupStates` has changed since the last call. The check allocates nothing per partition. */
  #hasChanged({ replicas, rebalancer: { reports } }: NodeView, map: ClusterMap, members: string): boolean {
    const inputs = this.#inputs
    let count = 0
    let hasChanged = false
    const note = (input: unknown): void => {
      hasChanged ||= inputs[count] !== input
      inputs[count++] = input
    }
    note(map)
    note(members)
    note(reports.of(SYSTEM_PARTITION))
    for (const { id } of map.partitions) note(reports.of(id))
    note(replicas.all.length)
    for (const { master, failure, group } of replicas.all) {
      note(master)
      note(failure)
      note(group.term)
      note(group.configuration)
    }
    inputs.length = count
    return hasChanged
  }
}

/**
 * The members that may still be masters. A suspected member counts if it is still connected, or if the cluster is
 * large, where a missing connection proves nothing.
 */
const possibleMasters = ({ peerManager }: NodeView, { members }: ClusterMap): MemberId[] =>
  members
    .map(({ id }) => id)
    .filter(
      (id) => peerManager.seemsRunning(id) || (peerManager.isPresent(id) && peerManager.isConnected(id) !== false)
    )

/** Whether this partition was split off by the scaling plan that is running. */
const isSplitOff = ({ plan }: ClusterMap, { range }: MapPartition): boolean =>
  plan?.state === 'running' && range.first % (BUCKET_COUNT / plan.from.partitionCount) !== 0

/**
 * Whether a member that is meant to stay a learner has all of the partition's data, which is assumed if there is no
 * `report`. False for a future voter, because it would have been promoted if it had caught up.
 */
export const isCaughtUpLearner = (
  member: MemberId,
  desired: readonly MemberId[],
  report: GroupPlacement | undefined
): boolean =>
  report === undefined
    ? rolesOf(desired).learners.includes(member)
    : hasData(report, member) && !rolesOf(desired).voters.includes(member)

/**
 * Returns the state of a partition's Raft group.
 * @param presumed the members that are assumed to hold the replicas if this node has neither a replica nor a report
 * from the master
 */
type GroupStates = (partition: PartitionId, desired: readonly MemberId[], presumed: readonly MemberId[]) => GroupState

/**
 * Returns a function that describes a group: by this node's replica if that is up to date, and otherwise by the last
 * report of the group's master.
 */
function groupStates(
  { cluster: { selfMember }, rebalancer, replicas }: NodeView,
  map: ClusterMap,
  mayLead: ReadonlySet<MemberId>
): GroupStates {
  const nameOf = (member: MemberId): string => memberName(map, member)
  const namesOf = (members: readonly MemberId[]): readonly string[] =>
    members.length === 0 ? NONE : members.map(nameOf)
  return (partition, desired, presumed) => {
    const report = rebalancer.reports.of(partition)
    const replica = replicas.get(partition)
    const own =
      replica !== undefined &&
      replica.failure === undefined &&
      replica.group.isMember &&
      replica.group.term >= (report?.term ?? 0)
        ? replica
        : undefined
    // Whether the partition has a master that only this node cannot reach: the local replica knows no master, but the
    // master's report lists this member as unavailable.
    const isLedElsewhere =
      own?.master === undefined && selfMember !== undefined && report?.unavailable?.includes(selfMember) === true
    const master = own === undefined || isLedElsewhere ? report?.master : own.master
    const { voters, learners } = own?.group.configuration ?? report ?? rolesOf(presumed)
    const holders = [...voters, ...learners.filter((member) => isCaughtUpLearner(member, desired, report))]
    return {
      master: master !== undefined && mayLead.has(master) ? nameOf(master) : undefined,
      term: own?.group.term ?? report?.term,
      voters: namesOf(voters),
      holders: namesOf(holders),
      arriving: namesOf(desired.filter((member) => !holders.includes(member))),
      unavailable:
        report === undefined
          ? NONE
          : namesOf([
              ...new Set([...(report.unavailable ?? NONE), ...(report.silent ?? NONE), ...(report.unusable ?? NONE)])
            ]),
      full: namesOf(report?.full ?? NONE),
      isLocal: own !== undefined && !isLedElsewhere
    }
  }
}
