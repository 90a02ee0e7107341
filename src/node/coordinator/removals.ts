import type { MemberId } from '../../base/index.js'
import { isMember } from '../../core/replication/index.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import type { Replica } from '../replicas/replica.js'
import type { VerifiedCopies } from '../snapshots/verified-copies.js'

/** A group as this node has seen it last. */
interface Seen {
  readonly desired: readonly MemberId[]
  /** All members that it has had. One that returns may still have its old copy, and catch up from the log. */
  readonly members: Set<MemberId>
  /** The members that the desired placement has added. Their copies are written after it was decided. */
  readonly added: readonly MemberId[]
  /** The same for the placement before it. */
  readonly addedBefore: readonly MemberId[]
}

/**
 * Decides whether a master may remove a member, whose copy is then deleted (`../snapshots/DESIGN.md`, "The last good
 * copy"). Slaves follow the placement too, because a master that leaves hands over first.
 */
export class Removals {
  readonly #node: ClusterContext
  readonly #verified: VerifiedCopies
  readonly #seen = new WeakMap<Replica, Seen>()

  constructor(node: ClusterContext, verified: VerifiedCopies) {
    this.#node = node
    this.#verified = verified
  }

  /** To be called for every replica at each check, and so at each change of the map. */
  follow(replica: Replica, desired: readonly MemberId[], self: MemberId): void {
    const { configuration, lastIndex } = replica.group
    const seen = this.#seen.get(replica)
    const withPresent = (members: Set<MemberId>): Set<MemberId> => {
      for (const member of [...configuration.voters, ...configuration.learners]) members.add(member)
      return members
    }
    if (seen?.desired.length === desired.length && desired.every((member) => seen.desired.includes(member))) {
      withPresent(seen.members)
      return
    }
    if (seen?.desired.some((member) => !desired.includes(member)) === true) this.#verified.outdate(replica)
    const isAdded = (member: MemberId): boolean => {
      // The earlier configurations, because a slave may get the entry that adds a member before it gets the map.
      if (seen !== undefined) return !seen.members.has(member) && !seen.desired.includes(member)
      if (lastIndex === 0) return member === self
      // After a restart the configuration may be old. After a split it is not, and the master is known.
      return replica.master !== undefined && !isMember(configuration, member)
    }
    const added = desired.filter(isAdded)
    const members = withPresent(seen?.members ?? new Set())
    this.#seen.set(replica, { desired, members, added, addedBefore: seen?.added ?? [] })
  }

  /**
   * Whether the master may remove this follower now. If not, it has its own copy verified, and has to ask again.
   * @param silenceMsMax a follower that has been silent for this long is given up, with whatever it has
   */
  allows(replica: Replica, member: MemberId, self: MemberId, silenceMsMax: number): boolean {
    const { health, repairs, turn } = this.#node
    const {
      machine: { slice, storedBytes },
      group: { followers, configuration }
    } = replica
    const leaver = followers.find((each) => each.member === member)
    const { added = [], addedBefore = [] } = this.#seen.get(replica) ?? {}
    if (slice === undefined || leaver === undefined || storedBytes === 0) return true
    if (leaver.hasLostLog) return this.#verified.ensure(replica)
    const wasNeverFilled = leaver.isLearner && leaver.matchIndex === 0 && addedBefore.includes(member)
    // Only the link to it may be down, and a repair may be waiting for its answer.
    const isAsked = health.isPresent(member) && repairs.openIn(slice.range).length > 0
    if (wasNeverFilled || (turn.nowMs - leaver.silentSinceMs >= silenceMsMax && !isAsked)) return true
    const hasNewCopy =
      added.includes(self) ||
      followers.some((each) => added.includes(each.member) && each.hasState && each.matchIndex >= configuration.index)
    // The leaver may have been away when a value was found to be lost, so it is asked again.
    return (hasNewCopy && repairs.lostIn(slice.range).length === 0) || this.#verified.ensure(replica)
  }
}
