import type { PeerId } from '../../base/index.ts'
import type { ClusterView } from './cluster-view.ts'
import type { ClusterContext, ClusterEvents } from './context.ts'
import type { SystemPartition } from '../partitions/index.ts'
import type { MemberContacts } from './member-contacts.ts'

/**
 * After this many ms without contact to a majority of the cluster map's voters, this node considers its map outdated:
 * most members may have been replaced while it was away. It then accepts a newer map from any peer that claims to
 * belong to the cluster. Contact to other members does not prevent this, since they may have the same old map. Nor does
 * gossip that the voters are alive, if this node cannot connect to them (for example, behind NAT).
 */
const OUTDATED_MS = 60_000
/** Milliseconds between two checks of whether this node reaches a quorum of the map's voters. */
const CHECK_EVERY_MS = 1000
/**
 * A peer that this node's map does not list may claim to have a newer map. This node remembers such a claim for this
 * many ms. A connected peer repeats the claim with every probe.
 */
const DOUBT_MS = 5000
/**
 * If untrusted peers keep claiming to have a newer map for this many ms while no other member is connected, operators
 * are told about them. After a start, other members normally connect within this time, so operators get no false alarm.
 */
const CONTRADICTED_MS = 10_000

/**
 * Decides from which peers this node accepts a newer map: normally only from the members that its own map lists.
 * Knowing the cluster's id does not prove membership, because the id is in every handshake: anyone who can connect to a
 * node learns it.
 */
export class MapTrustPolicy {
  readonly #cluster: ClusterView
  readonly #contacts: MemberContacts
  readonly #events: ClusterEvents
  readonly #system: SystemPartition
  /** When this node last reached a quorum of the map's voters, or had no map. Initially the start of this process. */
  #quorumSeenMs: number
  /** See `hasDoubted`. */
  #doubtedMs = -Infinity
  /** See `isContradicted`. */
  #contradictedSinceMs = Infinity

  constructor({ cluster, events, turn, timers }: ClusterContext, contacts: MemberContacts, system: SystemPartition) {
    this.#cluster = cluster
    this.#contacts = contacts
    this.#events = events
    this.#system = system
    this.#quorumSeenMs = turn.nowMs
    timers.every('check the quorum of the map', CHECK_EVERY_MS, (nowMs) => {
      if (this.#reachesQuorum) this.#quorumSeenMs = nowMs
      if (!this.#isAlone) this.#contradictedSinceMs = Infinity
    })
  }

  /** Whether to believe a peer that claims to have a newer map. */
  trusts(peer: PeerId, nowMs: number): boolean {
    const isTrusted = this.#cluster.memberOf(peer) !== undefined || this.#isOutdated(nowMs)
    // Record that a peer's claim of a newer cluster map was rejected, but only if this node cannot reach a quorum of
    // its own map's voters. With a quorum, this node would already know of any newer map.
    if (!isTrusted && !this.#hasQuorum) this.#doubtedMs = nowMs
    if (!isTrusted && this.#isAlone) this.#contradictedSinceMs = Math.min(this.#contradictedSinceMs, nowMs)
    return isTrusted
  }

  /**
   * Whether an untrusted peer has recently claimed to have a newer cluster map, at a time when this node could not
   * reach a quorum for its own map. The claim was rejected, but might be true: the peer could have joined while this
   * node was away.
   */
  hasDoubted(nowMs: number): boolean {
    return nowMs - this.#doubtedMs < DOUBT_MS
  }

  /**
   * Whether untrusted peers have kept claiming to have a newer map, while no other member is connected that could
   * confirm their claim.
   */
  isContradicted(nowMs: number): boolean {
    return this.#isAlone && nowMs - this.#contradictedSinceMs >= CONTRADICTED_MS
  }

  /** Whether the map lists other members, but none of them is connected. */
  get #isAlone(): boolean {
    return this.#contacts.hasOthers && !this.#contacts.isAmongMembers()
  }

  /** Whether a majority of the map's voters are alive or suspect. True if this node has no map. */
  get #hasQuorum(): boolean {
    const { map } = this.#cluster
    return map === undefined || this.#events.isMajorityPresent(map.systemVoters)
  }

  /** Whether most of the map's voters are also connected, so that this node would hear of a newer map from them. */
  get #reachesQuorum(): boolean {
    const { map } = this.#cluster
    return map === undefined || (this.#hasQuorum && this.#events.isMajorityConnected(map.systemVoters))
  }

  /** Whether this node's map is probably outdated (`OUTDATED_MS`). Never true on the coordinator. */
  #isOutdated(nowMs: number): boolean {
    return (
      nowMs - this.#quorumSeenMs >= OUTDATED_MS && !this.#reachesQuorum && this.#system.coordinatorMap === undefined
    )
  }
}
