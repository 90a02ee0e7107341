import type { MemberId, PartitionId } from '../../base/index.ts'
import { memberById } from '../../core/cluster-map/index.ts'
import type { PartitionReport } from '../../ports/index.ts'
import { roleOf } from '../partitions/index.ts'
import type { NodeView } from './context.ts'

/** One report for each partition in the cluster map, based on what this node knows about the partition's replicas. */
export function partitionReports({ cluster, peerManager, replicas, gateway, rebalancer }: NodeView): PartitionReport[] {
  const { map } = cluster
  if (map === undefined) return []
  const nameOf = (id: MemberId | undefined): string | undefined =>
    id === undefined ? undefined : memberById(map, id)?.name
  // Without a replica on this node, the master is known from the reports that masters send. In large clusters, only
  // some members get these reports. The other members assume that the master is the peer that last responded to a
  // request for the partition.
  const remoteMasterOf = (id: PartitionId): MemberId | undefined => {
    const hint = gateway.masterHint(id)
    const known = rebalancer.reports.of(id)?.master ?? (hint === undefined ? undefined : cluster.memberOf(hint))
    return known !== undefined && peerManager.isPresent(known) ? known : undefined
  }
  return map.partitions.map(({ id, replicas: members }, partition) => {
    const { replica, machine } = replicas.queue(id) ?? {}
    const master = nameOf(replica === undefined ? remoteMasterOf(id) : replica.master)
    return {
      partition,
      id,
      master,
      preferred: nameOf(members[0]),
      role: replica === undefined ? 'none' : roleOf(replica),
      slaves: members.map(nameOf).filter((name): name is string => name !== undefined && name !== master),
      term: replica?.group.term,
      commitIndex: replica?.group.commitIndex,
      appliedIndex: replica?.group.appliedIndex,
      revision: machine?.revision,
      keyCount: machine?.counts.liveKeyCount
    }
  })
}
