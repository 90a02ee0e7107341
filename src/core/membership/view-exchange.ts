import type { PeerId, Prng } from '../../base/index.ts'
import type { Digest } from './anti-entropy.ts'
import type { LocalView } from './local-view.ts'
import { EXCHANGE_ATTEMPTS_MAX, PENDING_EXCHANGES_MAX, RECONNECT_PINGS_MAX } from './limits.ts'
import { syncIntervalMsOf } from './options.ts'
import type { MembershipOptions } from './options.ts'
import type { MessageSender } from './message-sender.ts'

/**
 * While this node knows no other living member, it sends up to this many reconnect pings per probe interval to dead or
 * departed members in its list. The same limit applies separately to its address book (former members that are not in
 * the list).
 */
const RECONNECTS_WHEN_ALONE = 3

interface PendingExchange {
  dueMs: number
  attempts: number
}

/**
 * Keeps the members' views (member lists) in agreement. It exchanges views with new peers, compares views with a random
 * member at intervals, and tries to reconnect to absent members.
 */
export class ViewExchange {
  readonly #view: LocalView
  readonly #sender: MessageSender
  readonly #options: MembershipOptions
  readonly #random: Prng
  /** The peers with which this node has yet to complete its first exchange of views. */
  readonly #pending = new Map<PeerId, PendingExchange>()
  /** Unacknowledged reconnect pings by sequence number, oldest first. */
  readonly #reconnectPings = new Map<number, PeerId>()
  #nextSyncMs: number
  readonly #startMs: number
  /**
   * The time at which this node last tried to reconnect to a member. The initial value makes the first attempt due at
   * once.
   */
  #lastReconnectMs = -Infinity

  constructor(view: LocalView, sender: MessageSender, options: MembershipOptions, random: Prng, nowMs: number) {
    this.#view = view
    this.#sender = sender
    this.#options = options
    this.#random = random
    this.#startMs = nowMs
    this.#nextSyncMs = nowMs + random.between(1, options.syncIntervalMs)
  }

  get pendingCount(): number {
    return this.#pending.size
  }

  get #isAlone(): boolean {
    return this.#view.list.presentCount === 0
  }

  /**
   * To be called when a connection or message from a peer shows that the peer is alive. If this node does not list the
   * peer as present (alive or suspect), the two exchange views. A node that knows no other living member does this at
   * once, and so joins the cluster. Other nodes wait for one probe interval, in which gossip may introduce the peer.
   * Without this wait, every member would exchange views with every new member.
   */
  onPeerSeen(peer: PeerId, nowMs: number): void {
    if (this.#view.list.isPresent(peer) || this.#pending.has(peer)) return
    if (this.#pending.size >= PENDING_EXCHANGES_MAX) {
      const [oldest] = this.#pending.keys()
      if (oldest !== undefined) this.#pending.delete(oldest)
    }
    const pending = { dueMs: nowMs + this.#options.probeIntervalMs, attempts: 0 }
    this.#pending.set(peer, pending)
    if (this.#isAlone) this.#start(peer, pending, nowMs)
  }

  /**
   * Ends the initial exchange of member lists with a peer, because the peer cannot be reached or has responded to this
   * node's digest.
   */
  endExchange(peer: PeerId): void {
    this.#pending.delete(peer)
  }

  /**
   * Responds to a digest from a peer. A digest either lists the version of each member record that the peer has, or
   * requests records that it lacks.
   */
  digest(from: PeerId, digest: Digest, nowMs: number): void {
    this.#sender.respondToDigest(from, digest, this.#shouldRequest(from, nowMs))
    if (!digest.reply) this.endExchange(from)
  }

  /**
   * Whether to request the newer records that a peer's digest names. That is not necessary while this node's own digest
   * is in flight to the peer, because the peer's response will contain the same records. If this node's digest is lost,
   * it is sent again after a probe interval.
   */
  #shouldRequest(peer: PeerId, nowMs: number): boolean {
    const pending = this.#pending.get(peer)
    return pending === undefined || pending.attempts === 0 || pending.dueMs <= nowMs
  }

  /**
   * Handles an ack. If it acknowledges a ping to a peer that was thought to be gone, that peer is alive after all, and
   * this node exchanges member lists with it.
   */
  ack(from: PeerId, sequence: number): void {
    if (this.#reconnectPings.get(sequence) !== from) return
    this.#reconnectPings.delete(sequence)
    this.#sendOwnView(from)
  }

  tick(nowMs: number): void {
    this.#retry(nowMs)
    if (this.#nextSyncMs <= nowMs) {
      this.#nextSyncMs = nowMs + syncIntervalMsOf(this.#options, this.#view.presentCount)
      const { list } = this.#view
      const [peer] = list.ring.pick(1, (candidate) => list.get(candidate)?.record.health === 'alive')
      if (peer !== undefined) this.#sender.digest(peer)
    }
    if (this.#nextReconnectMs <= nowMs) {
      this.#lastReconnectMs = nowMs
      this.#view.forgetLongAbsent(nowMs)
      this.#reconnect()
    }
  }

  /**
   * The time of the next attempt to reconnect. Attempts are more frequent while this node knows no other living member.
   */
  get #nextReconnectMs(): number {
    return Math.max(
      this.#startMs,
      this.#lastReconnectMs + (this.#isAlone ? this.#options.probeIntervalMs : this.#options.reconnectIntervalMs)
    )
  }

  get deadlineMs(): number {
    let deadlineMs = Math.min(this.#nextSyncMs, this.#nextReconnectMs)
    for (const { dueMs } of this.#pending.values()) deadlineMs = Math.min(deadlineMs, dueMs)
    return deadlineMs
  }

  #retry(nowMs: number): void {
    for (const [peer, pending] of this.#pending) {
      if (pending.dueMs > nowMs) continue
      const isIntroduced = pending.attempts === 0 && this.#view.list.isPresent(peer)
      if (isIntroduced || pending.attempts >= EXCHANGE_ATTEMPTS_MAX) this.#pending.delete(peer)
      else this.#start(peer, pending, nowMs)
    }
  }

  #start(peer: PeerId, pending: PendingExchange, nowMs: number): void {
    pending.attempts++
    pending.dueMs = nowMs + this.#options.probeIntervalMs
    this.#sendOwnView(peer)
  }

  /**
   * Sends the peer this node's own membership record, and a digest of its member list. Sending the record up front
   * saves a request for it if the peer does not know this node yet.
   */
  #sendOwnView(peer: PeerId): void {
    this.#sender.sync(peer, [this.#view.own.record])
    this.#sender.digest(peer)
  }

  /**
   * In each round, pings one random dead or departed member from the list, and one random former member from the
   * address book. If there are fewer candidates (A) than present members (P), the ping is only sent with probability A
   * / P. As a result, the cluster as a whole pings each absent peer about once per round (as in Serf's `reconnect`),
   * and nodes on the smaller side of a network partition ping in every round.
   */
  #reconnect(): void {
    const { list, addressBook } = this.#view
    this.#reconnectAmong(list.absent().map(({ record }) => record.peer))
    this.#reconnectAmong(addressBook.peers())
  }

  #reconnectAmong(absent: PeerId[]): void {
    if (absent.length === 0) return
    const present = this.#view.presentCount
    if (absent.length < present && !this.#random.chance(absent.length, present)) return
    const count = this.#isAlone ? Math.min(RECONNECTS_WHEN_ALONE, absent.length) : 1
    for (const peer of this.#random.shuffle(absent).slice(0, count)) {
      this.#reconnectPings.set(this.#sender.ping(peer), peer)
      if (this.#reconnectPings.size <= RECONNECT_PINGS_MAX) continue
      const [oldest] = this.#reconnectPings.keys()
      if (oldest !== undefined) this.#reconnectPings.delete(oldest)
    }
  }
}
