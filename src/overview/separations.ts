/**
 * What follows for partitions if running members cannot connect to each other. Members tell that after ten seconds of
 * failed attempts.
 */
import type { ClusterState, PartitionState } from '../ports/index.js'
import type { Facts } from './facts.js'
import { Votes } from './votes.js'

const unreachedBy = ({ surveyed }: Facts, member: string | undefined): readonly string[] =>
  surveyed.find(({ name }) => name === member)?.cannotReach ?? []

/**
 * A master that cannot reach a quorum steps down, and reports nothing. If no other is elected, nodes without a replica
 * would go on naming it.
 */
export function withoutSeparatedMasters(facts: Facts): Facts {
  const { state } = facts
  if (state === undefined) return facts
  const votes = new Votes(state)
  const overdue = new Set(facts.overdue)
  const partitions = state.partitions.map((partition): PartitionState => {
    const unreached = partition.isLocal ? [] : unreachedBy(facts, partition.master)
    if (unreached.length === 0 || votes.spare({ ...partition, unavailable: unreached }) >= 0) return partition
    overdue.add(partition.id)
    return { ...partition, master: undefined }
  })
  return { ...facts, state: { ...state, partitions }, overdue }
}

/**
 * Returns a test of whether a partition works, but this node can connect to none of its replicas. Any of them would
 * pass requests on to the master.
 */
export function outOfReach(
  facts: Facts,
  { members }: ClusterState,
  votes: Votes
): (partition: PartitionState) => boolean {
  const unreached = unreachedBy(facts, facts.status.name)
  const reached = new Set(
    members.filter(({ name, running, self }) => running && !self && !unreached.includes(name)).map(({ name }) => name)
  )
  return (partition) =>
    unreached.includes(votes.masterOf(partition) ?? '') && !partition.holders.some((name) => reached.has(name))
}
