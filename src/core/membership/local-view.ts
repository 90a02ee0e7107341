import { unreachable } from '../../base/index.ts'
import type { PeerId, Prng, Signatures } from '../../base/index.ts'
import type { MemberRecord } from '../../../protocols/membership/index.ts'
import { AddressBook } from './address-book.ts'
import { BroadcastQueue } from './broadcast-queue.ts'
import { eventsOfChange } from './effects.ts'
import type { MembershipEffectCollector } from './effects.ts'
import { STALE_PEERS_MAX, UNSIGNED_PER_MESSAGE_MAX, isPlausible } from './limits.ts'
import type { LocalHealth } from './local-health.ts'
import { MemberList } from './member-list.ts'
import type { Member } from './member-list.ts'
import type { MembershipOptions } from './options.ts'
import type { OwnMemberRecord } from './own-record.ts'
import {
  combine,
  compareStatements,
  deadAsSuspect,
  isLeap,
  isPresent,
  isSameAnnouncement,
  isSameContent,
  withHealth
} from './precedence.ts'
import { isSigned, isSameSignature } from './signatures.ts'
import { Suspicion, suspicionLimits } from './suspicion.ts'

/**
 * How a statement about a member arrived. In `gossip`, a `dead` record means that another node has just declared the
 * member dead. In a `sync` (two nodes reconcile their member lists), a `dead` record only shows what the sender has in
 * its list.
 */
export type Channel = 'gossip' | 'sync'

export interface LocalViewParts {
  readonly own: OwnMemberRecord
  readonly options: MembershipOptions
  readonly random: Prng
  readonly effects: MembershipEffectCollector
  readonly health: LocalHealth
  readonly signatures: Signatures
}

/**
 * This node's view of all members. Applies received statements (member records) to the member list, and queues the
 * updates that this node has to gossip.
 */
export class LocalView {
  readonly own: OwnMemberRecord
  readonly list: MemberList
  readonly addressBook: AddressBook
  /** The updates that this node still has to spread. */
  readonly broadcasts = new BroadcastQueue()
  /** Connected peers that receive membership updates without being members (`Membership.onListenerConnected`). */
  readonly listeners = new Set<PeerId>()
  readonly #options: MembershipOptions
  readonly #effects: MembershipEffectCollector
  readonly #health: LocalHealth
  readonly #signatures: Signatures
  #unsignedCount = 0
  /** The time at which the next suspicion ends, or undefined if it must be computed again. */
  #nextExpiryMs: number | undefined = Infinity
  /**
   * Peers that have shown that they hold an outdated record of this node or of themselves. They are sent the current
   * record in the next rounds of gossip.
   */
  readonly #stalePeers = new Set<PeerId>()

  constructor(parts: LocalViewParts) {
    this.own = parts.own
    this.list = new MemberList(parts.own.record.peer, parts.random, parts.options.meshMembersMax)
    this.addressBook = new AddressBook(parts.options.rememberedMax)
    this.#options = parts.options
    this.#effects = parts.effects
    this.#health = parts.health
    this.#signatures = parts.signatures
  }

  /** Received statements without a valid signature: at most `UNSIGNED_PER_MESSAGE_MAX` per message. */
  get unsignedCount(): number {
    return this.#unsignedCount
  }

  /** The number of alive and suspect members, including this node until it leaves: SWIM's N. */
  get presentCount(): number {
    return this.list.presentCount + (this.own.leaving ? 0 : 1)
  }

  /** The newest record of a peer, from the member list or from the address book of former members. */
  recordOf(peer: PeerId): MemberRecord | undefined {
    return this.list.get(peer)?.record ?? this.addressBook.get(peer)
  }

  get stalePeers(): ReadonlySet<PeerId> {
    return this.#stalePeers
  }

  markStale(peer: PeerId): void {
    if (this.#stalePeers.size < STALE_PEERS_MAX) this.#stalePeers.add(peer)
  }

  clearStale(peer: PeerId): void {
    this.#stalePeers.delete(peer)
  }

  /** Merges the member records of one gossip message from `from` into this node's view of the cluster. */
  receive(records: readonly MemberRecord[], from: PeerId, channel: Channel, nowMs: number): void {
    const unsignedMax = this.#unsignedCount + UNSIGNED_PER_MESSAGE_MAX
    for (const record of records) {
      this.#receive(record, from, channel, nowMs)
      if (this.#unsignedCount >= unsignedMax) return
    }
  }

  #receive(record: MemberRecord, from: PeerId, channel: Channel, nowMs: number): void {
    if (record.peer === this.own.record.peer) {
      this.#receiveAboutSelf(record, from)
      return
    }
    const member = this.list.get(record.peer)
    const known = member?.record ?? this.addressBook.get(record.peer)
    if (isLeap(record, known)) return
    if (member === undefined) {
      this.#receiveUnlisted(record, known, from, nowMs)
      return
    }
    const weakened = deadAsSuspect(record, member.record.health)
    const statement = weakened === record ? record : { ...weakened, accuser: from }
    const order = compareStatements(statement, member.record)
    if (order > 0) {
      if (!this.#isAcceptable(record, member.record)) return
      this.#apply(member, statement, from, nowMs)
    } else if (order === 0) {
      if (statement.accuser !== undefined) this.#confirm(member, statement.accuser)
    } else {
      if (from === record.peer) this.markStale(from)
      return
    }
    if (weakened !== record && channel === 'gossip') this.#shorten(record.peer)
  }

  /** To be called when this node's own probe of a member failed, or the member's host refused a connection. */
  suspect(peer: PeerId, nowMs: number): void {
    const member = this.list.get(peer)
    if (member === undefined) return
    const accuser = this.own.record.peer
    if (member.record.health === 'alive')
      this.#apply(member, withHealth(member.record, 'suspect', accuser), accuser, nowMs)
    else this.#confirm(member, accuser)
  }

  /** Declares suspects dead once their suspicions have reached their deadlines. */
  expireSuspicions(nowMs: number): void {
    if (this.deadlineMs > nowMs) return
    for (const { member, suspicion } of [...this.list.suspects()]) {
      if (suspicion.deadlineMs <= nowMs)
        this.#apply(member, withHealth(member.record, 'dead'), this.own.record.peer, nowMs)
    }
  }

  /** The time at which the next SWIM suspicion times out. */
  get deadlineMs(): number {
    if (this.#nextExpiryMs !== undefined) return this.#nextExpiryMs
    let deadlineMs = Infinity
    for (const { suspicion } of this.list.suspects()) deadlineMs = Math.min(deadlineMs, suspicion.deadlineMs)
    this.#nextExpiryMs = deadlineMs
    return deadlineMs
  }

  /**
   * Extends all suspicions by `lostMs`, because this node was not running for that time and could not receive
   * refutations.
   */
  postpone(lostMs: number): void {
    this.#nextExpiryMs = undefined
    for (const { suspicion } of this.list.suspects()) suspicion.postpone(lostMs)
  }

  /**
   * Moves a member from the list to the address book once it has been `dead` for `deadRememberedMs`, or `left` for
   * `leftRememberedMs`.
   */
  forgetLongAbsent(nowMs: number): void {
    for (const { record, sinceMs } of this.list.absent()) {
      const rememberedMs = record.health === 'left' ? this.#options.leftRememberedMs : this.#options.deadRememberedMs
      if (nowMs - sinceMs >= rememberedMs) this.#forget(record)
    }
  }

  /** Puts a record into the address book, from which this node tries to reconnect to former members. */
  remember(record: MemberRecord): void {
    const evicted = this.addressBook.put(record)
    if (evicted !== undefined) this.#effects.forget(evicted)
  }

  /**
   * Handles the report that `confirmer`'s own probe of a suspect failed too. Merely forwarding a `suspect` record does
   * not count as a confirmation. If the confirmation counts, this node spreads it (Lifeguard section IV-B).
   */
  #confirm(member: Member, confirmer: PeerId): void {
    if (confirmer === member.record.peer || member.suspicion?.confirm(confirmer) !== true) return
    this.#nextExpiryMs = undefined
    this.broadcasts.add({ ...member.record, accuser: confirmer })
  }

  /**
   * Shortens this node's suspicion, because another node has declared the suspect dead. The suspect now only gets
   * enough time to refute its death.
   */
  #shorten(peer: PeerId): void {
    this.list.get(peer)?.suspicion?.shorten()
    this.#nextExpiryMs = undefined
  }

  #receiveAboutSelf(statement: MemberRecord, from: PeerId): void {
    const verdict = this.own.classify(statement)
    switch (verdict) {
      case 'nothing':
        return
      case 'stale':
        this.markStale(from)
        return
      case 'accused':
        if (this.own.needsOwnSignature(statement) && !this.#isAcceptable(statement, undefined)) return
        this.own.refute(statement)
        this.#health.worsen()
        this.broadcasts.add(this.own.record)
        this.markStale(from)
        return
      case 'later-generation':
      case 'same-generation':
        if (!this.#isAcceptable(statement, undefined)) return
        this.#effects.conflict({ kind: verdict, record: statement, from })
        return
      default:
        unreachable(verdict)
    }
  }

  #receiveUnlisted(record: MemberRecord, remembered: MemberRecord | undefined, from: PeerId, nowMs: number): void {
    const order = remembered === undefined ? 1 : compareStatements(record, remembered)
    if (order < 0) {
      if (from === record.peer) this.markStale(from)
      return
    }
    const isListing = isPresent(record.health)
    if (isListing ? this.#isFull : order === 0) return
    if (!this.#isAcceptable(record, remembered)) return
    if (!isListing) {
      this.remember(record)
      this.#effects.remember(record)
      return
    }
    this.#freeCapacity()
    this.#apply(undefined, record, from, nowMs)
  }

  /**
   * Whether to accept a statement that is newer than the known record. Such a statement must stay within the limits of
   * the wire format. It must also be signed by the member that it is about, or be another node's opinion (suspect,
   * dead) about a record that the member signed. No signature is verified twice: the check is skipped for an opinion
   * about the known record, and for a record in the address book, which was verified on arrival.
   */
  #isAcceptable(record: MemberRecord, known: MemberRecord | undefined): boolean {
    if (!isPlausible(record)) return false
    let claim = record
    if (known !== undefined && isSameAnnouncement(record, known)) {
      if (this.list.get(known.peer) !== undefined) {
        if (record.health !== 'left') return true
        claim = combine(known, record) // verify the record as it will be stored and spread
      } else if (
        isSameContent(record, known) &&
        isSameSignature(record, known) &&
        (record.health === 'left') === (known.health === 'left')
      )
        return true
    }
    if (isSigned(claim, this.#signatures)) return true
    this.#unsignedCount = Math.min(this.#unsignedCount + 1, Number.MAX_SAFE_INTEGER)
    return false
  }

  #apply(member: Member | undefined, statement: MemberRecord, from: PeerId, nowMs: number): void {
    const previous = member?.record
    const record = previous === undefined ? statement : combine(previous, statement)
    const isStateChange =
      previous === undefined || record.health !== previous.health || record.generation !== previous.generation
    this.list.set({
      record,
      sinceMs: member === undefined || isStateChange ? nowMs : member.sinceMs,
      suspicion:
        record.health === 'suspect'
          ? new Suspicion(suspicionLimits(this.#options, this.presentCount), record.accuser ?? from, nowMs)
          : undefined,
      rttMs: record.generation === previous?.generation ? member?.rttMs : undefined
    })
    if (record.health === 'suspect' || previous?.health === 'suspect') this.#nextExpiryMs = undefined
    this.addressBook.delete(record.peer)
    this.broadcasts.add(record)
    const isSuspicionOnly =
      previous !== undefined &&
      isSameAnnouncement(previous, record) &&
      isPresent(previous.health) &&
      isPresent(record.health)
    if (!isSuspicionOnly) this.#effects.remember(record)
    for (const kind of eventsOfChange(previous, record)) this.#effects.event(kind, record, previous)
  }

  /** Whether the list is full, and contains no dead or left member that could be removed for a new one. */
  get #isFull(): boolean {
    return this.list.size >= this.#options.membersMax && this.list.presentCount === this.list.size
  }

  #freeCapacity(): void {
    if (this.list.size < this.#options.membersMax) return
    const [longestAbsent] = this.list.absent().sort((a, b) => a.sinceMs - b.sinceMs)
    if (longestAbsent !== undefined) this.#forget(longestAbsent.record)
  }

  #forget(record: MemberRecord): void {
    this.list.remove(record.peer)
    this.#nextExpiryMs = undefined
    this.broadcasts.remove(record.peer)
    this.remember(record)
  }
}
