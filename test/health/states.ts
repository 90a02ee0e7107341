import type { Facts } from '../../src/health/index.ts'
import type { ClusterState, GroupState, MemberState, PartitionState } from '../../src/ports/index.ts'

const group = (voters: readonly string[]): GroupState => ({
  master: voters[0],
  term: 1,
  voters,
  holders: voters,
  arriving: [],
  unavailable: [],
  full: [],
  isLocal: false
})

/**
 * The state of a healthy cluster, as node n0 sees it. Partition `p` has its replicas on consecutive members, starting
 * with member `p`. The cluster map has its replicas on the first members.
 */
export function healthyState(memberCount: number, partitionCount: number): ClusterState {
  const names = Array.from({ length: memberCount }, (_, at) => `n${at}`)
  const from = (first: number): string[] =>
    Array.from({ length: memberCount < 3 ? 1 : 3 }, (_, at) => names[(first + at) % memberCount]!)
  return {
    epoch: 7,
    relayed: [],
    otherClusters: [],
    hearsMasters: true,
    replaceAfterMs: 300_000,
    isPlacedByFile: false,
    plan: undefined,
    system: group(from(0)),
    members: names.map((name) => ({
      name,
      health: 'alive',
      http: '',
      self: name === 'n0',
      leaving: false,
      revoked: false,
      hasJoined: true,
      running: true,
      diskHangs: false,
      goneSeconds: undefined,
      clockAheadSeconds: 0
    })),
    partitions: Array.from({ length: partitionCount }, (_, id) => ({
      id,
      buckets: { first: id, last: id },
      ...group(from(id))
    }))
  }
}

export const withMembers = (state: ClusterState, names: string, change: Partial<MemberState>): ClusterState => ({
  ...state,
  members: state.members.map((member) => (names.split(' ').includes(member.name) ? { ...member, ...change } : member))
})

export const withPartition = (state: ClusterState, id: number, change: Partial<PartitionState>): ClusterState => ({
  ...state,
  partitions: state.partitions.map((partition) => (partition.id === id ? { ...partition, ...change } : partition))
})

export const factsOf = (state: ClusterState | undefined, others: Partial<Facts> = {}): Facts => ({
  status: {
    name: 'n0',
    version: '1.0.0',
    clusterName: 'c',
    ready: true,
    failedChecks: [],
    failureTolerance: 1,
    clusterVersion: { current: 1, known: 1, heldBackBy: [], advice: undefined }
  },
  state,
  surveyed: [],
  overdue: new Set(),
  planWaitsFor: '',
  certificate: undefined,
  ...others
})
