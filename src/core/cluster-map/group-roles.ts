import type { MemberId } from '../../base/index.ts'

export interface GroupRoles {
  readonly voters: readonly MemberId[]
  /** Learners replicate the log and can serve reads, but no commit waits for them. */
  readonly learners: readonly MemberId[]
}

/** The largest odd number of `members`, from the first on. */
export const oddPrefixOf = (members: readonly MemberId[]): readonly MemberId[] =>
  members.length % 2 === 1 ? members : members.slice(0, -1)

/**
 * Roles for a partition's desired replicas. Of two, both vote, so that every acknowledged write is on two disks. Of a
 * larger even number, the last is a learner: its vote would make the quorum larger, and tolerate no more failures.
 */
export function rolesOf(replicas: readonly MemberId[]): GroupRoles {
  const voters = replicas.length === 2 ? replicas : oddPrefixOf(replicas)
  return { voters, learners: replicas.slice(voters.length) }
}

/** The fewest voters that tolerate the loss of one. */
export const SAFE_VOTER_COUNT = 3

/**
 * Whether two lists have the same members in the same order. In a list of desired replicas, the first is the preferred
 * master.
 */
export const isSameList = (a: readonly MemberId[], b: readonly MemberId[]): boolean =>
  a.length === b.length && a.every((member, position) => member === b[position])

/** Whether two partitions have their replicas on the same members, in any order. */
export const hasSameReplicas = (a: readonly MemberId[], b: readonly MemberId[]): boolean =>
  a.length === b.length && a.every((member) => b.includes(member))

export const hasSameRoles = (a: GroupRoles, b: GroupRoles): boolean =>
  hasSameReplicas(a.voters, b.voters) && hasSameReplicas(a.learners, b.learners)

/**
 * Whether a member has its desired role in a group. For a member that should be a learner, being a voter counts as
 * well.
 */
export const hasDesiredRole = ({ voters, learners }: GroupRoles, desired: GroupRoles, member: MemberId): boolean =>
  desired.voters.includes(member)
    ? voters.includes(member)
    : desired.learners.includes(member) && (learners.includes(member) || voters.includes(member))
