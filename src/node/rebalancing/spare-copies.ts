import { SYSTEM_PARTITION } from '../../base/index.js'
import type { MemberId, PartitionId } from '../../base/index.js'
import { goalOf, memberById, partitionById } from '../../cluster-map/index.js'
import type { GroupRoles } from '../../cluster-map/index.js'
import { PLACED_BY_FILE } from '../../../protocols/cluster/index.js'
import type { ClusterMap } from '../../../protocols/cluster/index.js'
import { groupAt } from './plan-steps.js'

/** Which copies a partition's master keeps although the desired placement does not contain them. */
export interface SpareCopies {
  /** How many copies the partition should have. The desired placement has fewer if too few members are present or expected back. */
  readonly copyCount: number
  /** Whether a member may keep a copy: it is in the map, and is not leaving. */
  mayKeep (member: MemberId): boolean
}

/**
 * The spare copies of a partition, according to the map. The system partition needs none: its only content is the map, and a recovery can take that
 * from any member.
 */
export function spareCopiesOf (map: ClusterMap, partition: PartitionId): SpareCopies {
  const placed = partition === SYSTEM_PARTITION ? undefined : partitionById(map, partition)
  const group = placed === undefined || map.plan === undefined ? undefined : groupAt(goalOf(map.plan), placed.range.first)
  return {
    copyCount: placed === undefined ? 0 : map.replicaCount === PLACED_BY_FILE ? group?.length ?? 0 : map.replicaCount,
    mayKeep: (member) => memberById(map, member)?.leaving === false
  }
}

/**
 * A group's roles for comparison with the desired roles. Learners that only keep spare copies are left out. They stay for as long as the desired
 * placement has too few copies, and must not keep the group from counting as complete.
 * @param lostCount the number of desired members that are absent and had no copy when they last answered
 */
export function withoutSpares ({ voters, learners }: GroupRoles, desired: readonly MemberId[], { copyCount, mayKeep }: SpareCopies, lostCount: number): GroupRoles {
  return desired.length - lostCount >= copyCount ? { voters, learners } : { voters, learners: learners.filter((member) => desired.includes(member) || !mayKeep(member)) }
}
