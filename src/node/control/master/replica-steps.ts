import type { MemberId } from '../../../base/index.ts'
import type { GroupRoles } from '../../../core/cluster-map/index.ts'
import { crowding, levelsOf, othersInZone } from '../../../core/placement/index.ts'
import type { Topology } from '../../../core/placement/index.ts'
import { PARTITION_REPLICA_COUNT_MAX } from '../../../../protocols/cluster/index.ts'
import type { Configuration } from '../../../../protocols/replication/index.ts'
import type { SpareReplicaPolicy } from './spare-replicas.ts'

/** What a master knows about another member of its group. */
export interface StepFollower {
  readonly member: MemberId
  /** Whether the member has all log entries that were committed as of a moment ago. */
  readonly isCaughtUp: boolean
  /** The member responded within the last election timeout. */
  readonly isPresent: boolean
  /**
   * The member has not responded for two election timeouts. A new master measures the silence from when it became
   * master.
   */
  readonly isSilent: boolean
  /** The member responded a moment ago, so that it can be counted on for the quorum when another member is removed. */
  readonly hasJustResponded: boolean
  /** The member's node is too slow, its disk is nearly full, or its process is draining or stopping. */
  readonly isUnfit: boolean
  /** The member's log or its stored votes are damaged. */
  readonly hasLostLog: boolean
  /**
   * The member has a replica of the partition, maybe an outdated one. Assumed to be true until the member first
   * responds to this master.
   */
  readonly hasState: boolean
}

/** A group's replicas, and where they should be according to the cluster map. */
export interface StepView extends Topology<MemberId> {
  readonly self: MemberId
  /** Whether this master is about to stop, perhaps permanently. */
  readonly isDraining?: boolean
  /** The group's current Raft configuration, which is committed. */
  readonly configuration: Configuration
  readonly followers: readonly StepFollower[]
  /** The desired voters and learners, the preferred master first. */
  readonly desired: GroupRoles
  readonly spares: SpareReplicaPolicy
  /**
   * Whether a member's replica may be deleted, because it is not the last good copy of any value. Only called when
   * nothing else delays the removal, because it may start a verification of the master's replica. Default: always.
   */
  readonly mayDelete?: (member: MemberId) => boolean
}

/** A master's next step towards the desired placement. */
export type Step =
  | { readonly kind: 'add-learner' | 'promote' | 'demote' | 'remove'; readonly member: MemberId }
  /**
   * The cluster map no longer assigns this partition to the current master. So leadership goes to an assigned member,
   * `to`, which then removes the old master from the group.
   */
  | { readonly kind: 'transfer-leadership'; readonly to: MemberId }

/**
 * The next safe step from a group's replicas to the desired ones (`../DESIGN.md`, "How replicas move"). New members first
 * become learners, then voters. Members that are not desired are removed once all desired ones have their roles (as
 * voter or learner) and a quorum of the remaining voters responds. Returns undefined if there is nothing to do, or if
 * the group has to wait for a member.
 *
 * - No member is removed before `mayDelete` allows it. Until then it stays as a learner.
 * - A member that has lost its log is removed first, desired or not, as soon as a quorum of the other voters responds.
 *   It can then return as a new member.
 * - A member that is not desired keeps its replica until the partition has enough other replicas. It loses its vote,
 *   but stays as a learner, so no write waits for it. Even if it does not respond now, it might come back, and its
 *   replica is needed if the other replicas are lost. A member that is leaving the cluster keeps its replica only until
 *   it falls silent, or until the desired replicas are complete.
 * - A learner that is neither desired nor needed for its replica is removed at once if it does not respond or has not
 *   caught up. If the group has reached its limit of learners and a new member has to be added, a learner that is not
 *   desired is removed in any case.
 * - A voter that has to be removed and does not respond is removed before a new member becomes a voter. Otherwise a
 *   group of three would have four voters, one of them unreachable, and could not tolerate another failure. If removing
 *   the unreachable voter lets the group tolerate more failures, that voter is removed without waiting for the new
 *   member, which may never catch up. But the promotion comes first if one of the two other voters is about to stop,
 *   or unfit: if it stopped permanently as one of two voters, the group would never have a quorum again.
 * - A voter is removed only if a quorum of the others responded a moment ago. Otherwise the removal might reach only
 *   this master's own log. If this master then restarted, the group could never elect a master: the restarted member
 *   would no longer count the removed voter's vote, and would deny its vote to the removed voter, whose log is
 *   shorter.
 * - The quorum that responded must also have caught up. A member with a full disk responds, but may need a snapshot
 *   that does not fit on that disk. The group could then commit nothing more, not even the removal.
 * - A step that makes the number of voters even is taken only if the next step can follow at once. Between the two
 *   steps the group might tolerate one failure fewer, and with two voters it tolerates none. So if the group has a
 *   single voter, its replacement is not made a voter until all desired replicas are complete.
 * - But a single voter that stays gets a second one at once, so that writes are on two disks.
 * - Votes go first to the zone that has the fewest, and are taken first from the zone that has the most. A promotion
 *   that gives a zone half of the votes also waits until all desired replicas are complete, unless a voter does not
 *   respond. The same holds for machines.
 */
export function nextStep(view: StepView): Step | undefined {
  const { self, followers, desired, mayDelete = () => true } = view
  const { voters, learners } = view.configuration
  const { replicaCount, mayKeep } = view.spares
  const followerOf = (member: MemberId): StepFollower | undefined => followers.find((each) => each.member === member)
  const isPresent = (member: MemberId): boolean => member === self || followerOf(member)?.isPresent === true
  const hasJustResponded = (member: MemberId): boolean =>
    member === self || followerOf(member)?.hasJustResponded === true
  const hasState = (member: MemberId): boolean => member === self || followerOf(member)?.hasState === true
  const isReady = (member: MemberId): boolean => followerOf(member)?.isCaughtUp === true && isPresent(member)
  const isDesired = (member: MemberId): boolean => desired.voters.includes(member) || desired.learners.includes(member)
  const lost = followers.find((each) => each.hasLostLog)?.member
  if (lost !== undefined) {
    const others = voters.filter((member) => member !== lost)
    return 2 * others.filter(hasJustResponded).length > others.length && mayDelete(lost)
      ? { kind: 'remove', member: lost }
      : undefined
  }
  /** Whether a member that is not in the partition's desired placement still has to keep its replica, as a learner. */
  const isSpare = (member: MemberId): boolean => {
    const desiredCount = desired.voters.length + desired.learners.length
    if (mayKeep(member) && desiredCount < replicaCount) return true
    const neededCount =
      mayKeep(member) || followerOf(member)?.isSilent === false ? Math.min(replicaCount, desiredCount) : 0
    const others = [...voters, ...learners.filter(isReady)].filter((other) => other !== member && hasState(other))
    return (others.length < neededCount && hasState(member)) || !mayDelete(member)
  }
  const removeVote = (member: MemberId): Step => ({
    kind: desired.learners.includes(member) || isSpare(member) ? 'demote' : 'remove',
    member
  })
  const undesired = learners
    .filter((member) => !isDesired(member))
    .sort((a, b) => Number(isReady(a)) - Number(isReady(b)))
  const newMember = [...desired.voters, ...desired.learners].find(
    (member) => !voters.includes(member) && !learners.includes(member)
  )
  const needsSlot = newMember !== undefined && learners.length >= PARTITION_REPLICA_COUNT_MAX
  const removable = undesired.find(
    (member) => (needsSlot && mayDelete(member)) || (!isReady(member) && !isSpare(member))
  )
  if (removable !== undefined) return { kind: 'remove', member: removable }
  const isCurrent = (member: MemberId): boolean => member === self || isReady(member)
  const votersBeside = (member: MemberId): number => crowding(voters, member, view)
  /**
   * Voters that should not vote any more, in the order in which they lose their votes: unreachable ones first, then
   * those that are behind, then those in the zones with the most voters, and this master last.
   */
  const leavers = voters
    .filter((member) => !desired.voters.includes(member))
    .sort(
      (a, b) =>
        Number(isPresent(a)) - Number(isPresent(b)) ||
        Number(isCurrent(a)) - Number(isCurrent(b)) ||
        votersBeside(b) - votersBeside(a) ||
        Number(a === self) - Number(b === self)
    )
  const leaver = leavers[0]
  const unreachableCount = leavers.filter((member) => !isPresent(member)).length
  const staying = voters.filter((member) => member !== leaver)
  const mayLeave =
    leaver !== undefined && staying.filter(hasJustResponded).filter(isCurrent).length > staying.length / 2
  const ready = learners
    .filter((member) => desired.voters.includes(member) && isReady(member))
    .sort((a, b) => votersBeside(a) - votersBeside(b))
  const isAnyBehind = learners.some((member) => isDesired(member) && !isReady(member))
  if (ready[0] !== undefined) {
    const mayStop = (member: MemberId): boolean =>
      member === self ? view.isDraining === true : followerOf(member)?.isUnfit === true
    if (mayLeave && !isPresent(leaver) && !(staying.length === 2 && staying.some(mayStop))) return removeVote(leaver)
    const isLast = newMember === undefined && !isAnyBehind
    const makesHalf =
      voters.length > 1 &&
      levelsOf(view).some((level) => 2 * othersInZone(voters, ready[0]!, level) === voters.length - 1)
    const waits = makesHalf && !isLast && voters.every(isPresent)
    const mayBeEven = leaver === undefined ? voters.length === 1 : voters.length > 1 || isLast
    if (!waits && (voters.length % 2 === 0 || ready.length > 1 || mayBeEven))
      return { kind: 'promote', member: ready[0] }
  }
  if (newMember !== undefined) return { kind: 'add-learner', member: newMember }
  if (isAnyBehind || desired.voters.some((member) => !voters.includes(member))) {
    return mayLeave && (unreachableCount > 1 || (unreachableCount === 1 && voters.length % 2 === 0))
      ? removeVote(leaver)
      : undefined
  }
  if (leaver === undefined) {
    const surplus = undesired.find((member) => !isSpare(member))
    return surplus === undefined ? undefined : { kind: 'remove', member: surplus }
  }
  if (!mayLeave) return undefined
  if (leaver !== self) return removeVote(leaver)
  const successors = desired.voters.filter(isReady)
  const successor = successors.find((member) => followerOf(member)?.isUnfit === false) ?? successors[0]
  return successor === undefined ? undefined : { kind: 'transfer-leadership', to: successor }
}
