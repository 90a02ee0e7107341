import type { MemberId } from '../../../base/index.ts'
import type { ControlContext } from '../context.ts'
import type { Replica } from '../../partitions/index.ts'
import type { ReplicaVerifier } from '../../integrity/index.ts'

/**
 * Decides whether a master may remove a member, whose replica is then deleted (`../../integrity/snapshots/DESIGN.md`, "The last
 * intact replica").
 */
export class ReplicaRemovalGuard {
  readonly #node: ControlContext
  readonly #verified: ReplicaVerifier
  readonly #desired = new WeakMap<Replica, readonly MemberId[]>()

  constructor(node: ControlContext, verified: ReplicaVerifier) {
    this.#node = node
    this.#verified = verified
  }

  /**
   * Records the members that should hold the partition of `replica`. If a member has dropped out of that list,
   * `replica` has to be checked for damage again. To be called for every replica each time the reconciler runs.
   */
  follow(replica: Replica, desired: readonly MemberId[]): void {
    const before = this.#desired.get(replica)
    if (before?.every((member) => desired.includes(member)) !== true) this.#verified.invalidate(replica)
    this.#desired.set(replica, desired)
  }

  /**
   * Whether the master may now remove the follower `member`, whose replica might hold the last intact copy of a value.
   * If not, the master's own replica is checked for damage, and the caller has to retry. A follower that has been
   * silent for `replaceAfterMs` may be removed, whatever data it has.
   */
  allows(replica: Replica, member: MemberId): boolean {
    const { health, options, repairs, turn } = this.#node
    const { slice, storedBytes } = replica.machine
    const { followers, configuration } = replica.group
    const leaver = followers.find((each) => each.member === member)
    if (slice === undefined || leaver === undefined || storedBytes === 0) return true
    if (leaver.hasLostLog) return this.#verified.ensure(replica)
    // Keep a silent member while a record repair may be waiting for that member's response. The member may still be
    // running, with only its link to this node broken.
    const isQueried = health.isPresent(member) && repairs.openIn(slice.range).length > 0
    if (turn.nowMs - leaver.silentSinceMs >= options.tuning.replaceAfterMs && !isQueried) return true
    const desired = this.#desired.get(replica) ?? []
    const hasNewReplica =
      !desired.includes(member) &&
      followers.some(
        (each) =>
          desired.includes(each.member) &&
          this.#verified.hasSent(replica, each.member) &&
          each.hasState &&
          each.matchIndex >= configuration.index
      )
    // A member may be removed once a new replica is complete, or else once the master has verified its own replica. If
    // some values are damaged beyond repair, verify in any case. The verification queries the member to be removed for
    // those values again: it may have been away when the loss was found.
    return (hasNewReplica && repairs.lostIn(slice.range).length === 0) || this.#verified.ensure(replica)
  }
}
