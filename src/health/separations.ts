/**
 * Health findings about running members that cannot connect to each other, or only through a relay. A member reports a
 * peer as unreachable after ten seconds of failed attempts.
 */
import type { ClusterState, Finding, PartitionState } from '../ports/index.ts'
import type { Facts } from './facts.ts'
import { QuorumCalculator } from './quorum-calculator.ts'
import { pluralize, formatList } from './words.ts'
import { warning, namesIn } from './finding.ts'

const unreachedBy = ({ surveyed }: Facts, member: string | undefined): readonly string[] =>
  surveyed.find(({ name }) => name === member)?.cannotReach ?? []

/**
 * Removes from the facts the masters that cannot reach a quorum. Such a master steps down without reporting it, so
 * until another is elected, nodes without a replica would keep showing it as the master.
 */
export function withoutSeparatedMasters(facts: Facts): Facts {
  const { state } = facts
  if (state === undefined) return facts
  const votes = new QuorumCalculator(state)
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
 * Returns a predicate that is true for a partition that is available, but of which this node can reach no replica. One
 * reachable replica would suffice, since it forwards requests to the master.
 */
export function outOfReach(
  facts: Facts,
  { members }: ClusterState,
  votes: QuorumCalculator
): (partition: PartitionState) => boolean {
  const unreached = unreachedBy(facts, facts.status.name)
  const reached = new Set(
    members.filter(({ name, running, self }) => running && !self && !unreached.includes(name)).map(({ name }) => name)
  )
  return (partition) =>
    unreached.includes(votes.masterOf(partition) ?? '') && !partition.holders.some((name) => reached.has(name))
}

/**
 * How many more nodes may fail while every pair of members that needs a relay still has one. Infinity if no members
 * need a relay.
 */
export const spareRelays = ({ relayed }: ClusterState): number =>
  relayed.reduce((lowest, { possibleRelays }) => Math.min(lowest, possibleRelays.length - 1), Infinity)

/** Warns of pairs of members that can reach each other only through one particular relay. */
export function* relayFindings({ relayed }: ClusterState): Iterable<Finding> {
  const exposed = relayed.filter(({ possibleRelays }) => possibleRelays.length === 1)
  if (exposed.length === 0) return
  const relays = namesIn(exposed, ({ possibleRelays }) => possibleRelays)
  const pairs = exposed.map(({ members }) => members.toSorted().join('–')).sort()
  yield warning('single_relay', {
    what: `${formatList(relays)} must not fail: ${pluralize(relays, 'it is the only relay', 'each is the only relay')} between members that cannot connect directly (${formatList(pairs)}). Add a second node that all can reach.`,
    next: 'A hidden node becomes one if its router forwards the peer port, and it is given that address with --announce.'
  })
}
