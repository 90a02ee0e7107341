import { assert, unreachable } from '../../base/index.ts'
import type { BatchNumber, Epoch, Generation, Multiaddr, PeerId, Prng, Signatures } from '../../base/index.ts'
import type { MemberRecord, MembershipMessage } from '../../../protocols/membership/index.ts'
import { LocalView } from './local-view.ts'
import { FailureDetector } from './failure-detector.ts'
import { MembershipEffectCollector } from './effects.ts'
import type { MembershipEffects } from './effects.ts'
import { CORRECTIONS_PER_GOSSIP_MAX, MEMBERS_MAX, UPDATES_PER_MESSAGE_MAX, isPlausible } from './limits.ts'
import { LocalHealth } from './local-health.ts'
import { viewOf } from './member-view.ts'
import type { MemberView } from './member-view.ts'
import { validateMembershipOptions, retransmitLimit } from './options.ts'
import type { MembershipOptions } from './options.ts'
import { OwnMemberRecord } from './own-record.ts'
import type { MembershipSelf } from './own-record.ts'
import { IndirectProbeRelay } from './indirect-probe-relay.ts'
import { ViewExchange } from './view-exchange.ts'
import { GOSSIP_SEQUENCE, MessageSender } from './message-sender.ts'

/**
 * Membership and failure detection: SWIM with Lifeguard's extensions, over reliable streams instead of UDP. This class
 * does no I/O itself: its methods are inputs, and `takeEffects` returns the messages to send and the other work for the
 * caller. The caller must call `tick` at `nextDeadlineMs`, but first pass in all messages that have already arrived.
 * The member list is only this node's opinion, and must never decide what a quorum is.
 */
export class Membership {
  readonly #own: OwnMemberRecord
  readonly #options: MembershipOptions
  readonly #effects = new MembershipEffectCollector()
  readonly #health: LocalHealth
  readonly #view: LocalView
  readonly #sender: MessageSender
  readonly #detector: FailureDetector
  readonly #relays: IndirectProbeRelay
  readonly #exchange: ViewExchange
  #ownSinceMs: number
  #lastGossipMs: number
  /** The most recent `nowMs` that a caller has passed to this object. */
  #lastMs: number

  /**
   * @param self this node, with a generation that is already durable
   * @param options settings in which `validateMembershipOptions` finds no error
   * @param nowMs the time of a monotonic clock, here and in all methods
   * @param signatures signs with the key of `self.peer`
   */
  constructor(self: MembershipSelf, options: MembershipOptions, random: Prng, nowMs: number, signatures: Signatures) {
    const errors = validateMembershipOptions(options)
    assert(errors.length === 0, `membership options: ${errors.join('; ')}`)
    const effects = this.#effects
    const own = new OwnMemberRecord(self, signatures)
    const health = new LocalHealth(options.localHealthMax)
    const view = new LocalView({ own, options, random, effects, health, signatures })
    const sender = new MessageSender(view, options, effects)
    this.#own = own
    this.#options = options
    this.#health = health
    this.#view = view
    this.#sender = sender
    this.#detector = new FailureDetector({ view, sender, effects, health, options, random, nowMs })
    this.#relays = new IndirectProbeRelay(sender, options)
    this.#exchange = new ViewExchange(view, sender, options, random, nowMs)
    this.#ownSinceMs = nowMs
    this.#lastGossipMs = nowMs
    this.#lastMs = nowMs
  }

  /**
   * Adds records that were read from disk. This node tries to reconnect to these peers, but does not list them as
   * members until a message reports them as alive or suspect. Malformed records are ignored.
   */
  remember(records: readonly MemberRecord[], nowMs: number): void {
    this.#advanceTime(nowMs)
    for (const record of records) {
      const isNew = record.peer !== this.#own.record.peer && this.#view.recordOf(record.peer) === undefined
      if (isNew && isPlausible(record)) this.#view.remember(record)
    }
  }

  /** To be called when a connection to a peer of this cluster has opened, and its handshake was accepted. */
  onConnectionOpened(peer: PeerId, nowMs: number): void {
    this.#advanceTime(nowMs)
    this.#onPeerSeen(peer, nowMs)
  }

  /**
   * Like `onConnectionOpened`, but for a listener. Its gossip about others is ignored, and it is forgotten once its
   * connection has closed.
   */
  onListenerConnected(peer: PeerId): void {
    this.#view.listeners.add(peer)
  }

  /** Handles a message of a peer of this cluster; `from` is the peer id that the connection has authenticated. */
  step(from: PeerId, message: MembershipMessage, nowMs: number): void {
    this.#advanceTime(nowMs)
    if (from === this.#own.record.peer) return
    if (this.#view.listeners.has(from)) return this.#handleListenerMessage(from, message, nowMs)
    if (message.kind === 'sync') {
      this.#view.receive(message.records.slice(0, MEMBERS_MAX + 1), from, 'sync', nowMs)
      return
    }
    if (message.kind === 'digest') {
      this.#exchange.digest(from, message, nowMs)
      return
    }
    this.#effects.peerReport(from, message.epoch, message.durableBatch)
    this.#view.receive(message.updates.slice(0, UPDATES_PER_MESSAGE_MAX), from, 'gossip', nowMs)
    switch (message.kind) {
      case 'ping':
        this.#sender.ack(from, message.sequence)
        this.#onPeerSeen(from, nowMs)
        break
      case 'ping-request':
        if (message.target === this.#own.record.peer) this.#sender.ack(from, message.sequence)
        else this.#relays.request(from, message.target, message.sequence, nowMs)
        this.#onPeerSeen(from, nowMs)
        break
      case 'ack':
        if (message.sequence === GOSSIP_SEQUENCE) break
        this.#detector.ack(from, message.sequence, nowMs)
        this.#relays.ack(from, message.sequence)
        this.#exchange.ack(from, message.sequence)
        break
      case 'nack':
        this.#detector.nack(from, message.target, message.sequence)
        break
      default:
        unreachable(message)
    }
  }

  #handleListenerMessage(from: PeerId, message: MembershipMessage, nowMs: number): void {
    if (message.kind === 'digest' && message.reply) this.#sender.respondToDigest(from, message, false)
    if (message.kind === 'digest' || message.kind === 'sync') return
    // From a listener, accept only an update about this node. That update may say that this node is dead, and the
    // listener would keep believing so unless this node refutes it.
    const accusation = message.updates.find(({ peer }) => peer === this.#own.record.peer)
    if (accusation !== undefined) this.#view.receive([accusation], from, 'gossip', nowMs)
    if (message.kind === 'ping') this.#sender.ack(from, message.sequence)
    if (message.kind === 'ping-request' && this.knows(message.target))
      this.#relays.request(from, message.target, message.sequence, nowMs)
  }

  /** Acts on deadlines that have passed. Afterwards, `nextDeadlineMs` is in the future. */
  tick(nowMs: number): void {
    this.#advanceTime(nowMs)
    this.#relays.tick(nowMs)
    if (!this.#own.leaving) {
      this.#detector.tick(nowMs)
      // Suspicions are checked after the probes, because a failed probe may confirm a suspicion, which may then end at
      // once.
      this.#view.expireSuspicions(nowMs)
      this.#exchange.tick(nowMs)
    }
    if (this.#gossipDueMs <= nowMs) this.#gossip(nowMs)
  }

  /** The latest time at which `tick` must be called. After another input, this time may be in the past. */
  get nextDeadlineMs(): number {
    const always = Math.min(this.#relays.deadlineMs, this.#gossipDueMs)
    if (this.#own.leaving) return always
    return Math.min(always, this.#view.deadlineMs, this.#detector.deadlineMs, this.#exchange.deadlineMs)
  }

  /**
   * Whether `tick` has something to do. This may be the case before `nextDeadlineMs`, because that deadline is a little
   * later than the time at which the next probe is due. A node that is awake anyway can use this method to start the
   * probe on time.
   */
  isDue(nowMs: number): boolean {
    return nowMs >= this.nextDeadlineMs || (!this.#own.leaving && nowMs >= this.#detector.probeMs)
  }

  /**
   * To be called when the last connection to a peer closed. If this node monitors the peer (`isNeighbour`), it probes
   * the peer now. A closed connection alone never makes a member dead.
   */
  onConnectionClosed(peer: PeerId, nowMs: number): void {
    this.#advanceTime(nowMs)
    if (this.#view.listeners.delete(peer)) this.#view.clearStale(peer)
    this.#exchange.endExchange(peer)
    if (!this.#own.leaving && this.isNeighbour(peer)) this.#detector.hint(peer, nowMs)
  }

  /**
   * Probes a peer out of turn. To be called when the peer has not responded to other messages of this node for a short
   * time. If this node does not monitor the peer (`isNeighbour`), or too many other probes are in flight, the peer only
   * gets a plain ping, which has no timeout. Either way, the peer gets a chance to show that it is alive.
   * @returns false if the peer is not probed again, because it has acked an out-of-turn probe that began less than a
   * probe interval ago
   */
  probeNow(peer: PeerId, nowMs: number): boolean {
    this.#advanceTime(nowMs)
    if (!this.#own.leaving && this.isNeighbour(peer) && !this.#detector.hint(peer, nowMs)) return false
    if (!this.#detector.isProbing(peer)) this.#sender.ping(peer)
    return true
  }

  /**
   * To be called when a peer's host refused a connection. The peer's process must have exited or moved, so the peer is
   * suspected immediately.
   */
  onConnectionRefused(peer: PeerId, nowMs: number): void {
    this.#advanceTime(nowMs)
    this.#exchange.endExchange(peer)
    if (!this.#own.leaving) this.#view.suspect(peer, nowMs)
  }

  /**
   * Announces new addresses of this node by raising its incarnation. Does nothing if the addresses have not changed.
   */
  updateSelf(change: { readonly multiaddrs?: readonly Multiaddr[]; readonly http?: string }, nowMs: number): void {
    this.#advanceTime(nowMs)
    if (this.#own.change(change)) this.#view.broadcasts.add(this.#own.record)
  }

  /**
   * Raises this node's generation after another process has used this node's identity, so that members prefer this
   * node's membership record to the other process's. The caller must be certain that this node is the original, not the
   * copy. The new generation must already be durable.
   */
  supersede(generation: Generation, nowMs: number): void {
    this.#advanceTime(nowMs)
    this.#own.supersede(generation)
    this.#view.broadcasts.add(this.#own.record)
  }

  /** Sets the epoch and the newest durable disk batch that this node reports in its probes and responses. */
  setReportedState(state: { readonly epoch: Epoch; readonly durableBatch: BatchNumber }): void {
    this.#sender.reported = state
  }

  /**
   * Announces that this node leaves. The announcement is sent at once to `retransmitLimit` members, and then spreads by
   * gossip until the process exits. The node still responds to messages, but no longer suspects members. Only its next
   * process, which has a new generation, can join again.
   */
  leave(nowMs: number): void {
    this.#advanceTime(nowMs)
    if (this.#own.leaving) return
    const count = retransmitLimit(this.#options, this.#view.presentCount)
    this.#own.leave()
    this.#ownSinceMs = nowMs
    this.#detector.discard()
    this.#view.broadcasts.add(this.#own.record)
    for (const peer of this.#view.list.watched.pick(count, () => true)) this.#sender.gossip(peer)
  }

  /**
   * Returns the messages to send and the other work for the caller that all inputs since the last call have produced.
   */
  takeEffects(): MembershipEffects {
    return this.#effects.take()
  }

  /**
   * This node first, then all listed members: alive, suspect, dead or left. Former members that are only remembered for
   * their addresses are not included.
   */
  members(): readonly MemberView[] {
    const views = [this.#ownView]
    for (const member of this.#view.list.values()) views.push(viewOf(member))
    return views
  }

  /** Whether the peer is listed as a member, or remembered for its addresses. */
  knows(peer: PeerId): boolean {
    return this.#view.recordOf(peer) !== undefined
  }

  /** This node, and all peers for which `knows` returns true. */
  knownPeers(): readonly PeerId[] {
    return [
      this.#own.record.peer,
      ...[...this.#view.list.values()].map(({ record }) => record.peer),
      ...this.#view.addressBook.peers()
    ]
  }

  /** For each kind of temporary state, the number of peers that have it. */
  get perPeer(): Readonly<Record<string, number>> {
    return {
      pendingExchanges: this.#exchange.pendingCount,
      stalePeers: this.#view.stalePeers.size,
      listeners: this.#view.listeners.size,
      ...this.#detector.perPeer
    }
  }

  /**
   * Returns a member, or undefined if the peer was not reported as alive or suspect since this process started, or was
   * removed from the list.
   */
  get(peer: PeerId): MemberView | undefined {
    if (peer === this.#own.record.peer) return this.#ownView
    const member = this.#view.list.get(peer)
    return member && viewOf(member)
  }

  get #ownView(): MemberView {
    return { record: this.#own.record, sinceMs: this.#ownSinceMs, rttMs: undefined, localHealth: this.localHealth }
  }

  /** The number of alive and suspect members, including this node until it leaves. */
  get aliveCount(): number {
    return this.#view.presentCount
  }

  /**
   * Whether the cluster is too large for a mesh, in which each member probes all others. It then uses an overlay, in
   * which each member only probes and gossips to some of the others, its neighbours.
   */
  get usesOverlay(): boolean {
    return this.#view.list.overlay.isOn
  }

  /**
   * Whether this node itself probes the peer. In a small cluster, it probes all alive and suspect members. In a large
   * one (`usesOverlay`), it probes only a few, its neighbours.
   */
  isNeighbour(peer: PeerId): boolean {
    const { list } = this.#view
    return list.overlay.isOn ? list.overlay.isNeighbour(peer) : list.isPresent(peer)
  }

  /** The peers that this node itself probes for failures (see `isNeighbour`), in an arbitrary order. */
  neighbours(): readonly PeerId[] {
    return [...this.#view.list.watched.peers]
  }

  /** Whether this node must stay connected to the peer for membership, even if nothing else uses the connection. */
  needsConnection(peer: PeerId): boolean {
    const { overlay } = this.#view.list
    return !overlay.isSparse || overlay.isNeighbour(peer)
  }

  /** Lifeguard's local health score: 0 is healthy. With a higher score, this node gives others more time to respond. */
  get localHealth(): number {
    return this.#health.score
  }

  /**
   * How many received records were ignored because they were not validly signed by the member that they describe. If
   * there are any, some member is forging records or is faulty.
   */
  get unsignedCount(): number {
    return this.#view.unsignedCount
  }

  /**
   * To be called first by every input. If deadlines were missed, this node was not running for some time (a paused
   * process, a busy event loop), and cannot blame others for their silence. So probes in flight are dropped, and
   * suspicions are extended by that time.
   */
  #advanceTime(nowMs: number): void {
    const stallMsMax = this.#health.scale(this.#options.stallMsMax)
    if (nowMs - this.#lastMs > stallMsMax) {
      const lostMs = nowMs - Math.max(this.#lastMs, this.nextDeadlineMs)
      if (lostMs > stallMsMax) {
        this.#detector.discard()
        this.#view.postpone(lostMs)
        this.#health.worsen()
      }
    }
    this.#lastMs = Math.max(this.#lastMs, nowMs)
  }

  /**
   * To be called when a peer shows that it is alive. If this node does not list it as alive or suspect, the two
   * exchange their member lists.
   */
  #onPeerSeen(peer: PeerId, nowMs: number): void {
    if (peer !== this.#own.record.peer && !this.#own.leaving) this.#exchange.onPeerSeen(peer, nowMs)
  }

  get #gossipDueMs(): number {
    const isSilent =
      this.#view.stalePeers.size === 0 && (this.#view.broadcasts.size === 0 || this.#view.list.presentCount === 0)
    return isSilent ? Infinity : this.#lastGossipMs + this.#options.gossipIntervalMs
  }

  #gossip(nowMs: number): void {
    this.#lastGossipMs = nowMs
    const stalePeers = [...this.#view.stalePeers].slice(0, CORRECTIONS_PER_GOSSIP_MAX)
    for (const peer of stalePeers) this.#sender.gossip(peer)
    for (const peer of this.#view.list.watched.pick(
      this.#options.gossipFanout,
      (candidate) => !stalePeers.includes(candidate)
    )) {
      if (this.#view.broadcasts.size > 0) this.#sender.gossip(peer)
    }
  }
}
