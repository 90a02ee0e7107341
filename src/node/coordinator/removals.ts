import type { MemberId } from '../../base/index.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import type { Replica } from '../replicas/replica.js'
import type { VerifiedCopies } from '../snapshots/verified-copies.js'

/**
 * Decides whether a master may remove a member, whose copy is then deleted (`../snapshots/DESIGN.md`, "The last good
 * copy").
 */
export class Removals {
  readonly #node: ClusterContext
  readonly #verified: VerifiedCopies
  readonly #desired = new WeakMap<Replica, readonly MemberId[]>()

  constructor(node: ClusterContext, verified: VerifiedCopies) {
    this.#node = node
    this.#verified = verified
  }

  /** To be called for every replica at each check, and so at each change of the map. */
  follow(replica: Replica, desired: readonly MemberId[]): void {
    const before = this.#desired.get(replica)
    if (before?.every((member) => desired.includes(member)) !== true) this.#verified.outdate(replica)
    this.#desired.set(replica, desired)
  }

  /**
   * Whether the master may remove this follower now. If not, it has its own copy verified, and has to ask again. A
   * follower that has been silent for `replaceAfterMs` is given up, with whatever it has.
   */
  allows(replica: Replica, member: MemberId): boolean {
    const { health, options, repairs, turn } = this.#node
    const {
      machine: { slice, storedBytes },
      group: { followers, configuration }
    } = replica
    const leaver = followers.find((each) => each.member === member)
    if (slice === undefined || leaver === undefined || storedBytes === 0) return true
    if (leaver.hasLostLog) return this.#verified.ensure(replica)
    // Only the link to it may be down, and a repair may be waiting for its answer.
    const isAsked = health.isPresent(member) && repairs.openIn(slice.range).length > 0
    if (turn.nowMs - leaver.silentSinceMs >= options.tuning.replaceAfterMs && !isAsked) return true
    const desired = this.#desired.get(replica) ?? []
    const hasNewCopy =
      !desired.includes(member) &&
      followers.some(
        (each) =>
          desired.includes(each.member) &&
          this.#verified.hasSent(replica, each.member) &&
          each.hasState &&
          each.matchIndex >= configuration.index
      )
    // The leaver may have been away when a value was found to be lost, so it is asked again.
    return (hasNewCopy && repairs.lostIn(slice.range).length === 0) || this.#verified.ensure(replica)
  }
}
