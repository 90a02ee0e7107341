import { assert } from '../../base/index.ts'
import type { PeerId, Prng } from '../../base/index.ts'
import type { MemberRecord } from '../../../protocols/membership/index.ts'
import { GossipOverlay } from './gossip-overlay.ts'
import { isPresent } from './precedence.ts'
import { ProbeRing } from './probe-ring.ts'
import type { Suspicion } from './suspicion.ts'

/** A member other than this node, with what this node has observed of it. */
export interface Member {
  readonly record: MemberRecord
  /** The time at which this node last saw a change in the member's health or generation. */
  readonly sinceMs: number
  /** Defined only while the member is suspect. */
  readonly suspicion: Suspicion | undefined
  /**
   * Smoothed round-trip time from a ping to its ack. Undefined until the member's current process has acked a ping of
   * this node.
   */
  readonly rttMs: number | undefined
}

/** The weight of a new measurement in the smoothed round-trip time (RFC 6298 section 2, alpha). */
const RTT_GAIN = 1 / 8

/**
 * All other members that were reported as alive or suspect since this process started. Members that have died or left
 * stay listed for 24 hours by default, or until a new member needs their place. Alive and suspect members are called
 * present, and are also in `ring`.
 */
export class MemberList {
  readonly #members = new Map<PeerId, Member>()
  readonly #suspects = new Set<PeerId>()
  /** All alive and suspect members, except this node. */
  readonly ring: ProbeRing
  /** When there are too many members to watch them all, selects the subset that this node watches: its neighbours. */
  readonly overlay: GossipOverlay

  /**
   * @param own this node, which is not in the list
   * @param meshMembersMax with more members than this (this node included), a node only watches its neighbours
   */
  constructor(own: PeerId, random: Prng, meshMembersMax: number) {
    this.ring = new ProbeRing(random)
    this.overlay = new GossipOverlay({ own, random, meshMembersMax, members: this.ring })
  }

  get size(): number {
    return this.#members.size
  }

  /**
   * The members that this node probes, gossips to and uses for indirect probes: all present members or, when there are
   * too many to watch them all, only the neighbours that `overlay` selects.
   */
  get watched(): ProbeRing {
    return this.overlay.watched
  }

  get presentCount(): number {
    return this.ring.peers.length
  }

  get(peer: PeerId): Member | undefined {
    return this.#members.get(peer)
  }

  isPresent(peer: PeerId): boolean {
    const member = this.#members.get(peer)
    return member !== undefined && isPresent(member.record.health)
  }

  values(): IterableIterator<Member> {
    return this.#members.values()
  }

  set(member: Member): void {
    const { peer, health } = member.record
    assert(
      (health === 'suspect') === (member.suspicion !== undefined),
      'a member has a suspicion exactly while it is suspect'
    )
    const wasPresent = this.isPresent(peer)
    this.#members.set(peer, member)
    if (member.suspicion !== undefined) this.#suspects.add(peer)
    else this.#suspects.delete(peer)
    if (isPresent(health) && !wasPresent) this.#insert(peer)
    if (!isPresent(health) && wasPresent) this.#remove(peer)
  }

  /** Records a round-trip time: the member acked a direct ping from this node after `rttMs`. */
  recordRtt(peer: PeerId, rttMs: number): void {
    const member = this.#members.get(peer)
    if (member === undefined) return
    const before = member.rttMs ?? rttMs
    this.#members.set(peer, { ...member, rttMs: before + (rttMs - before) * RTT_GAIN })
  }

  remove(peer: PeerId): void {
    if (this.isPresent(peer)) this.#remove(peer)
    this.#members.delete(peer)
    this.#suspects.delete(peer)
  }

  *suspects(): IterableIterator<{ member: Member; suspicion: Suspicion }> {
    for (const peer of this.#suspects) {
      const member = this.#members.get(peer)
      assert(member?.suspicion !== undefined, 'a suspect is listed with its suspicion')
      yield { member, suspicion: member.suspicion }
    }
  }

  absent(): Member[] {
    return [...this.#members.values()].filter(({ record }) => !isPresent(record.health))
  }

  #insert(peer: PeerId): void {
    this.ring.insert(peer)
    this.overlay.onInserted(peer)
  }

  #remove(peer: PeerId): void {
    this.ring.remove(peer)
    this.overlay.onRemoved(peer)
  }
}
