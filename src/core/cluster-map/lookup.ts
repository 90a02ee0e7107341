import { assert, memoize, SYSTEM_PARTITION } from '../../base/index.ts'
import type { Bucket, MemberId, NodeName, PartitionId, PeerId } from '../../base/index.ts'
import type { ClusterMap, MapMember, MapPartition } from '../../../protocols/cluster/index.ts'

/**
 * A partition and its position in the map's list of partitions, which is also its position in the key space, from 0.
 */
export interface PlacedPartition extends MapPartition {
  readonly position: number
}

interface MemberIndex {
  readonly byId: ReadonlyMap<MemberId, MapMember>
  readonly byName: ReadonlyMap<NodeName, MapMember>
  readonly byPeer: ReadonlyMap<PeerId, MapMember>
}

// Maps are immutable, and each epoch shares its unchanged parts (members, partitions) with the previous one. So each
// part is indexed once, on first use, and little has to be indexed when hundreds of epochs are applied in a row.
const membersOf = memoize((members: readonly MapMember[]): MemberIndex => ({
  byId: new Map(members.map((member) => [member.id, member])),
  byName: new Map(members.map((member) => [member.name, member])),
  byPeer: new Map(members.flatMap((member) => (member.peer === undefined ? [] : [[member.peer, member]])))
}))

const partitionsOf = memoize(
  (partitions: readonly MapPartition[]): ReadonlyMap<PartitionId, PlacedPartition> =>
    new Map(partitions.map((partition, position) => [partition.id, { ...partition, position }]))
)

const bucketsOf = memoize((partitions: readonly MapPartition[]): readonly PlacedPartition[] =>
  [...partitionsOf(partitions).values()].flatMap((partition) =>
    new Array<PlacedPartition>(partition.range.last - partition.range.first + 1).fill(partition)
  )
)

/** The member with this id, or undefined if the map has no such member. */
export const memberById = (map: ClusterMap, id: MemberId): MapMember | undefined => membersOf(map.members).byId.get(id)

/** A member's name for messages to operators, also if the map no longer has the member. */
export const memberName = (map: ClusterMap | undefined, id: MemberId): string =>
  (map && memberById(map, id)?.name) ?? `member ${id}`

/** The member with this name, or undefined if the map has no such member. */
export const memberByName = (map: ClusterMap, name: NodeName): MapMember | undefined =>
  membersOf(map.members).byName.get(name)

/** The member whose node is this peer, or undefined if the peer is not a member in this epoch of the map. */
export const memberByPeer = (map: ClusterMap, peer: PeerId): MapMember | undefined =>
  membersOf(map.members).byPeer.get(peer)

/** The peers of the members whose nodes have joined. Empty without a map. */
export const memberPeers = (map: ClusterMap | undefined): PeerId[] =>
  map?.members.flatMap(({ peer }) => peer ?? []) ?? []

/** The partition with this id, or undefined if it was merged into another, or does not exist yet. */
export const partitionById = (map: ClusterMap, id: PartitionId): PlacedPartition | undefined =>
  partitionsOf(map.partitions).get(id)

/**
 * Like `partitionById`, but builds no index of the partitions. An index does not pay off for a map that is only read to
 * compute the next version of the map.
 */
export function findPartition({ partitions }: ClusterMap, id: PartitionId): PlacedPartition | undefined {
  const position = partitions.findIndex((partition) => partition.id === id)
  const partition = partitions[position]
  return partition && { ...partition, position }
}

export function partitionAt(map: ClusterMap, bucket: Bucket): PlacedPartition {
  const partition = bucketsOf(map.partitions)[bucket]
  assert(partition !== undefined, 'the partitions of a map cover all buckets')
  return partition
}

/** Whether a partition no longer exists, because it was merged into another one. */
export const isMergedAway = (map: ClusterMap, id: PartitionId): boolean =>
  id <= map.partitionIdMax && !partitionsOf(map.partitions).has(id)

/**
 * All members that share a Raft group with `member` according to the map. This includes `member` itself, unless it is
 * in no group.
 */
export function membersSharingGroups(map: ClusterMap, member: MemberId): readonly MemberId[] {
  const groups = [map.systemVoters, ...map.partitions.map(({ replicas }) => replicas)]
  return [...new Set(groups.filter((replicas) => replicas.includes(member)).flat())]
}

/** The cluster version, which limits the features that logs may use (see `CLUSTER_VERSION_KNOWN`). 1 without a map. */
export const clusterVersionOf = (map: Pick<ClusterMap, 'clusterVersion'> | undefined): number =>
  map?.clusterVersion ?? 1

/** Whether the cluster admits only invited nodes. */
export const isClosed = (map: ClusterMap | undefined): boolean => map?.admission?.closedEpoch !== undefined

const revokedOf = memoize((revoked: readonly PeerId[]): ReadonlySet<PeerId> => new Set(revoked))

/** Whether an operator has banned this peer. It may still be listed as a member, until its replicas are replaced. */
export const isRevoked = (map: ClusterMap | undefined, peer: PeerId): boolean =>
  map?.admission !== undefined && revokedOf(map.admission.revoked).has(peer)

/** The members on which the map places a replica, the voters of the system partition first. */
export const holdersOf = (map: ClusterMap): ReadonlySet<MemberId> =>
  new Set([...map.systemVoters, ...map.partitions.flatMap(({ replicas }) => replicas)])

/** A Raft group and its desired replicas. */
export type Group = Pick<MapPartition, 'id' | 'replicas'>

/** All Raft groups, the system partition first. */
export const groupsOf = (map: ClusterMap): Group[] => [
  { id: SYSTEM_PARTITION, replicas: map.systemVoters },
  ...map.partitions
]

/** The desired replicas of any Raft group. Undefined if the map has no such partition. */
export const desiredReplicasOf = (map: ClusterMap, id: PartitionId): readonly MemberId[] | undefined =>
  id === SYSTEM_PARTITION ? map.systemVoters : partitionById(map, id)?.replicas
