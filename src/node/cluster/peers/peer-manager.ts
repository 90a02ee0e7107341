import { addressesToTell, isPeerId, toPeerId, withoutPeer, withPeer } from '../../../base/index.ts'
import type { Generation, MemberId, Multiaddr, PeerId, Prng } from '../../../base/index.ts'
import { memberPeers, membersSharingGroups } from '../../../core/cluster-map/index.ts'
import { encodeKnownPeer, peerKey } from '../../../core/disk-format/index.ts'
import { Membership, noMembershipEffects } from '../../../core/membership/index.ts'
import type { MemberRecord, MembershipMessage } from '../../../../protocols/membership/index.ts'
import type { Hello } from '../connections/link.ts'
import type { PeersContext } from './context.ts'
import { buildMembershipOptions } from './membership-options.ts'
import { IDLE_CHECK_EVERY_MS, IdleConnectionDetector } from './idle-connection-detector.ts'
import { PeerDiscovery, isAliveOrSuspect } from './peer-discovery.ts'
import { hangUpGraceMs } from '../connections/hang-up-grace.ts'
import type { Timer } from '../../timers.ts'
import { DeadConnectionDetector } from './dead-connection-detector.ts'
import { DialFailureTracker } from './dial-failure-tracker.ts'

/**
 * The delay of the first DHT search if no peer has connected, in ms. Configured and remembered addresses are tried
 * first, since that is faster.
 */
const DISCOVER_SOON_MS = 1000
/**
 * The minimum delay of the first DHT search if a peer has connected, in ms. A search costs each queried node some 100
 * ms of processor time, and a node that has just started is busy enough.
 */
const DISCOVER_LATER_MS = 20_000
/**
 * If no member is missing, the delay of the first DHT search (see `DISCOVER_LATER_MS`) is multiplied by this factor.
 * That search only serves to store this node's record in the DHT, so that nodes without any connection can find this
 * node.
 */
const PROVIDE_DELAY_FACTOR = 15
/** Milliseconds between two searches in the DHT while this node is alone or some members are missing. */
const DISCOVER_EVERY_MS = 10_000
/**
 * Of a group of connected nodes, about this many search the DHT in each `DISCOVER_EVERY_MS`. One success is enough,
 * because gossip spreads the result.
 */
const SEARCHERS_MAX = 5
/** A member counts as silent if it has not responded to a frame for this many ms. Most responses take a few ms. */
const SILENT_MS = 200
/** The maximum number of members that are looked up in the DHT at one time. */
const FIND_MAX = 4
/**
 * How many addresses of a peer are dialled after a DHT search. With more, a peer whose first addresses are outdated is
 * reached sooner. With fewer, a wrong response from the DHT causes fewer useless dials.
 */
const FOUND_ADDRESSES_MAX = 2

/** How often this node checks for changes of its own addresses and for peers that do not respond, in ms. */
const CHECK_EVERY_MS = 500

/**
 * The connection to a member is closed this many probe intervals after the member was declared dead. Until then, the
 * member can refute its death.
 */
const DEAD_HANG_UP_PROBES = 2

/**
 * Listeners are pinged once in this many probe intervals. `DeadConnectionDetector` then closes the connections of those
 * that have vanished.
 */
const LISTENER_PING_PROBES = 5

/**
 * Tracks which other nodes are running (`Membership`, the SWIM protocol) and where they can be reached, and searches
 * for nodes that cannot be reached.
 */
export class PeerManager {
  readonly eventCounts = { joined: 0, suspected: 0, recovered: 0, died: 0, left: 0, restarted: 0 }
  readonly discovery: PeerDiscovery
  readonly #node: PeersContext
  /** Other parts of the node may only read it. */
  readonly membership: Membership
  /**
   * The time from which this node searches the DHT even if peers are connected. The time is random, so that nodes that
   * start together do not all search at once.
   */
  readonly #searchAtMs: number
  /**
   * The time of the first DHT search if no member is missing. That search stores ("provides") this node's record in the
   * DHT. Infinity afterwards, since the transport then keeps the record there.
   */
  #provideAtMs: number
  readonly #random: Prng
  readonly #idle: IdleConnectionDetector
  readonly #deadConnections = new DeadConnectionDetector((peer) => {
    const { cluster, fitnessMonitor } = this.#node
    // Only neighbours are probed indirectly, which ends the grace period of a dead connection early.
    const memberCount = this.membership.isNeighbour(peer) ? (cluster.memberCount ?? 0) : 0
    return hangUpGraceMs(memberCount, fitnessMonitor.isOverloaded)
  })
  /**
   * Members that this node is not connected to, but that other nodes have reached since the connection ended: a
   * firewall may separate this node from them.
   */
  readonly #reachedByOthers = new Set<PeerId>()
  readonly #disconnectedOnce = new Set<PeerId>() // the peers to which a connection has ended at some time
  readonly #down = new Set<PeerId>() // the peers whose host has refused the last dial
  readonly #unreached: DialFailureTracker
  /** Members that were declared dead, and the time at which to close the connection to each. */
  readonly #hangUpAtMs = new Map<PeerId, number>()
  readonly #hangUpTimer: Timer
  readonly #membershipTimer: Timer
  /**
   * The next warning is logged when this many member records have arrived without a valid signature. The threshold
   * doubles each time, so that a faulty peer cannot fill the log.
   */
  #unsignedLogAt = 1
  /** For each peer whose ping awaits its ack: the ping's clock request (`requestedMs`), which the ack has to echo. */
  readonly #requestedMs = new Map<PeerId, number>()

  constructor(node: PeersContext, random: Prng) {
    const { options, boot, transport, effects, signatures, timers } = node
    const { nowMs } = node.turn
    this.#node = node
    const { peer, name, http, redisCluster, tuning } = options
    const multiaddrs = addressesToTell(transport.multiaddrs())
    const self = { peer, name, generation: boot.generation, multiaddrs, http, redisCluster }
    const membershipOptions = buildMembershipOptions(tuning, options.hasNoReplicas)
    this.membership = new Membership(self, membershipOptions, random, nowMs, signatures)
    const remembered = [...boot.knownPeers].map(([peer, known]): MemberRecord => {
      const { left, heardBatch: _, mark: _mark, rolledBack: _rolledBack, ...announced } = known
      return { peer, ...announced, health: left ? 'left' : 'alive' }
    })
    this.membership.remember(remembered, nowMs)
    for (const { peer, multiaddrs } of remembered)
      if (peer !== options.peer) effects.emit({ kind: 'set-addresses', peer, multiaddrs })
    this.discovery = new PeerDiscovery(node, this.membership, remembered, random, nowMs)
    this.#unreached = new DialFailureTracker(this.membership)
    this.#random = random
    this.#idle = new IdleConnectionDetector(options.tuning.probeIntervalMs)
    const laterMs = DISCOVER_LATER_MS + random.below(DISCOVER_LATER_MS)
    this.#searchAtMs = nowMs + laterMs
    this.#provideAtMs = nowMs + PROVIDE_DELAY_FACTOR * laterMs
    const searchTimer = timers.add('search the DHT', (atMs) => {
      searchTimer.start(atMs + DISCOVER_EVERY_MS)
      this.#search(atMs)
    })
    searchTimer.start(nowMs + DISCOVER_SOON_MS)
    this.#hangUpTimer = timers.add('hang up on dead members', (atMs) => this.#hangUp(atMs))
    timers.every('check connections', CHECK_EVERY_MS, (atMs) => this.#checkConnections(atMs))
    timers.every('ping listeners', LISTENER_PING_PROBES * tuning.probeIntervalMs, (atMs) => this.#pingListeners(atMs))
    timers.every('close idle connections', IDLE_CHECK_EVERY_MS, () => this.#hangUpIdle())
    timers.poll((atMs) => this.#runMembership(atMs))
    this.#membershipTimer = timers.add('membership', (atMs) => this.#runMembership(atMs))
  }

  get perPeer(): Readonly<Record<string, number>> {
    return {
      connectionsWatched: this.#idle.count,
      connectionsToDead: this.#hangUpAtMs.size,
      silentConnections: this.#deadConnections.count,
      reachedByOthers: this.#reachedByOthers.size,
      disconnectedOnce: this.#disconnectedOnce.size,
      downPeers: this.#down.size,
      unreachedMembers: this.#unreached.count,
      ...this.membership.perPeer
    }
  }

  /** When a peer died or left, in ms. Undefined if it is present, and -Infinity if it is unknown or revoked. */
  goneSinceMs(peer: PeerId): number | undefined {
    const view = this.#node.cluster.entry.isRevoked(peer) ? undefined : this.membership.get(peer)
    return isAliveOrSuspect(view) ? undefined : (view?.sinceMs ?? -Infinity)
  }

  isPresent(member: MemberId): boolean {
    const peer = this.#node.cluster.peerOf(member)
    return peer !== undefined && this.goneSinceMs(peer) === undefined
  }

  /**
   * Whether a member's process is definitely running. SWIM takes seconds to notice a killed process. So in a cluster in
   * which all nodes are connected to each other, the member also has to be connected to this node, or other nodes must
   * have reached it since the connection ended.
   */
  isRunning(member: MemberId): boolean {
    const { cluster } = this.#node
    const peer = cluster.peerOf(member)
    if (peer === undefined || peer === this.#node.options.peer) return peer !== undefined
    return (
      this.membership.get(peer)?.record.health === 'alive' &&
      (this.membership.usesOverlay || cluster.isAccepted(peer) || this.#reachedByOthers.has(peer))
    )
  }

  /**
   * Like `isRunning`, but also true for a live member that this node has yet to connect to. A new node needs a round of
   * probes to reach them all.
   */
  seemsRunning(member: MemberId): boolean {
    const peer = this.#node.cluster.peerOf(member)
    return (
      this.isRunning(member) ||
      (peer !== undefined && this.membership.get(peer)?.record.health === 'alive' && !this.#disconnectedOnce.has(peer))
    )
  }

  /** Undefined in a large cluster, where connections are only opened on demand. */
  isConnected(member: MemberId): boolean | undefined {
    const { cluster, options } = this.#node
    const peer = cluster.peerOf(member)
    if (peer === options.peer) return true
    return this.membership.usesOverlay ? undefined : peer !== undefined && cluster.isAccepted(peer)
  }

  /** Whether a member has just failed to respond to this node. It may be slow, or may have lost power a moment ago. */
  isSilent(member: MemberId, nowMs: number): boolean {
    const peer = this.#node.cluster.peerOf(member)
    return peer !== undefined && this.#deadConnections.isUnresponsive(peer, SILENT_MS, nowMs)
  }

  /**
   * Whether dials to a peer have been failing for a long time, although the peer is not known to have died or left
   * (`DialFailureTracker`).
   */
  isUnreached(peer: PeerId, nowMs: number): boolean {
    const record = this.membership.get(peer)?.record
    return record !== undefined && this.#unreached.has(peer, record.generation, nowMs)
  }

  /** Whether a member is alive and not connected, and the last attempt to connect to it has failed. */
  isOutOfReach(peer: PeerId, nowMs: number): boolean {
    return this.#unreached.hasFailed(peer, nowMs) && this.membership.get(peer)?.record.health === 'alive'
  }

  /**
   * The connected members that get this node's periodic reports. In a large cluster, these are only the ones whose
   * connections stay open anyway, the voters of the cluster map, and members without replicas.
   */
  audience(): PeerId[] {
    const { cluster } = this.#node
    const isKept = (member: MemberId, peer: PeerId): boolean =>
      !this.membership.usesOverlay ||
      this.membership.needsConnection(peer) ||
      cluster.map?.systemVoters.includes(member) === true
    const members = (cluster.map?.members ?? []).flatMap(({ id, peer }) =>
      peer !== undefined && cluster.isAccepted(peer) && isKept(id, peer) ? [peer] : []
    )
    return [...members, ...cluster.handshakes.membersWithoutReplicas().map(({ peer }) => peer)]
  }

  /**
   * Whether dials to a peer keep failing (`isUnreached`), although the peer is alive and has kept responding to probes
   * through other nodes.
   */
  isSeparated(peer: PeerId, nowMs: number): boolean {
    return this.isUnreached(peer, nowMs) && this.#unreached.isConfirmed(peer) && !this.isSuspect(peer)
  }

  isSuspect(peer: PeerId): boolean {
    return this.membership.get(peer)?.record.health === 'suspect'
  }

  generationOf(peer: PeerId): Generation | undefined {
    return this.membership.get(peer)?.record.generation
  }

  /**
   * Called when frames are sent to the peer. This node then expects to hear back, and pings the peer if it does not.
   * But if the frames are only acks for probes from a peer that this node does not monitor, no reply is expected.
   * Without that exception, the two would ping each other forever, and their connection would never become idle.
   */
  onFramesSent(to: PeerId, isResponse: boolean): void {
    this.#idle.recordActivity(to)
    if ((!isResponse || this.membership.isNeighbour(to)) && this.#node.transport.isConnected(to))
      this.#deadConnections.recordSent(to, this.#node.turn.nowMs)
  }

  onFrameReceived(from: PeerId): void {
    this.#idle.recordActivity(from)
    this.#deadConnections.recordReceived(from)
  }

  /** Called when a peer of the same cluster has completed its handshake. */
  onAccepted(peer: PeerId, hello: Hello, nowMs: number): void {
    this.#idle.onConnected(peer)
    // A member without replicas is never dialled, so its addresses are not kept.
    if (hello.hasNoReplicas === true) return this.membership.onListenerConnected(peer)
    this.#unreached.forget(peer)
    this.#down.delete(peer)
    this.#disconnectedOnce.delete(peer)
    this.#node.effects.emit({ kind: 'set-addresses', peer, multiaddrs: hello.multiaddrs })
    this.membership.onConnectionOpened(peer, nowMs)
    this.#storeOwnAddresses()
    this.#execute()
  }

  /**
   * Stores this node's own record if its addresses have changed. After a restart with new addresses, this node also
   * dials the stored ones: if it has swapped addresses with another node, that node can only be found at those old
   * addresses.
   */
  #storeOwnAddresses(): void {
    const record = this.membership.get(this.#node.options.peer)?.record
    if (record === undefined || record.multiaddrs.join() === this.discovery.ownAddresses.join()) return
    this.discovery.ownAddresses = record.multiaddrs
    this.#store(record)
  }

  step(from: PeerId, message: MembershipMessage, nowMs: number): void {
    if (message.kind === 'ping' && message.requestedMs !== undefined) this.#requestedMs.set(from, message.requestedMs)
    if (message.kind === 'ack' && message.clock !== undefined) this.#node.time.recordReading(from, message.clock, nowMs)
    this.membership.step(from, message, nowMs)
  }

  /** Adds a clock request to a ping, and this node's clock reading to an ack. */
  #withClock(to: PeerId, message: MembershipMessage): MembershipMessage {
    const { time } = this.#node
    const { nowMs } = this.#node.turn
    if (message.kind === 'ping') return { ...message, ...time.createClockRequest(nowMs) }
    return message.kind === 'ack'
      ? { ...message, ...time.createClockResponse(this.#requestedMs.get(to), nowMs) }
      : message
  }

  #checkConnections(nowMs: number): void {
    const { cluster, transport, effects } = this.#node
    this.membership.updateSelf({ multiaddrs: addressesToTell(transport.multiaddrs()) }, nowMs)
    for (const peer of this.#deadConnections.unresponsivePeers(nowMs)) {
      // A peer that has just responded to a probe may simply have had nothing more to send.
      if (!this.membership.probeNow(peer, nowMs)) continue
      if ((!this.membership.usesOverlay || cluster.isAccepted(peer)) && this.#deadConnections.countCheck(peer, nowMs))
        effects.emit({ kind: 'hang-up', peer })
    }
    this.#runMembership(nowMs)
  }

  /** Detects dead connections to members without replicas. A large cluster need not: it closes idle ones anyway. */
  #pingListeners(nowMs: number): void {
    if (this.membership.usesOverlay) return
    for (const { peer } of this.#node.cluster.handshakes.membersWithoutReplicas()) this.membership.probeNow(peer, nowMs)
    this.#runMembership(nowMs)
  }

  #runMembership(nowMs: number): void {
    const { cluster } = this.#node
    this.membership.setReportedState({ epoch: cluster.epoch, durableBatch: cluster.identity.announcedBatch })
    if (this.membership.isDue(nowMs)) this.membership.tick(nowMs)
    this.#execute()
    this.#membershipTimer.start(this.membership.nextDeadlineMs)
  }

  onDisconnected(peer: PeerId, nowMs: number): void {
    this.#idle.onDisconnected(peer)
    this.#deadConnections.onDisconnected(peer)
    this.#reachedByOthers.delete(peer)
    this.#disconnectedOnce.add(peer)
    this.membership.onConnectionClosed(peer, nowMs)
    if (!this.membership.knows(peer)) this.#forget(peer)
  }

  /**
   * Called when a dialled host refused the connection. Usually no process listens there, so the peer is suspected. But
   * if other nodes have reached the peer since it was last connected here, the refusal must come from a firewall, and
   * the peer is not suspected.
   */
  onConnectionRefused(target: PeerId | Multiaddr, nowMs: number): void {
    if (isPeerId(target) && !this.#reachedByOthers.has(toPeerId(target)))
      this.membership.onConnectionRefused(toPeerId(target), nowMs)
  }

  /** Called when a dial to a peer has failed, for whatever reason. */
  onDialFailed(peer: PeerId, isRefused: boolean, nowMs: number): void {
    if (isRefused && this.membership.knows(peer)) this.#down.add(peer)
    else this.#down.delete(peer)
    const record = this.#unconnectedMember(peer)
    if (record !== undefined) this.#unreached.recordFailure(peer, record.generation, nowMs)
  }

  /**
   * Whether the peer's host refused the last dial, and no other node has reached the peer since its last connection.
   */
  isDown(peer: PeerId): boolean {
    return this.#down.has(peer) && !this.#reachedByOthers.has(peer)
  }

  /** Whether a peer is known not to run: it has announced its stop, or its host rejects connections. */
  isStopped(peer: PeerId): boolean {
    return this.isDown(peer) || this.hasLeft(peer)
  }

  /** Whether a peer's process has announced its graceful stop, and no newer one is known. */
  hasLeft(peer: PeerId): boolean {
    return this.membership.get(peer)?.record.health === 'left'
  }

  /** Called when a peer has responded to a probe only through another node. Warns once if this continues. */
  #onReachedIndirectly(peer: PeerId): void {
    const record = this.#unconnectedMember(peer)
    if (record === undefined || !this.#unreached.recordIndirectAck(peer, record.generation, this.#node.turn.nowMs))
      return
    this.#node.log.warn(
      'this node cannot reach a member that runs and that others reach: check the firewalls between the two',
      { name: record.name, peer, addresses: record.multiaddrs.join(' ') }
    )
  }

  /** The record of a peer, if it is a member that is present but not connected. */
  #unconnectedMember(peer: PeerId): MemberRecord | undefined {
    const { cluster } = this.#node
    const view = this.membership.get(peer)
    return isAliveOrSuspect(view) && cluster.isMember(peer) && !cluster.isAccepted(peer) ? view?.record : undefined
  }

  /** Called with the addresses of a peer that a DHT search has found. */
  onPeerFound(peer: PeerId, multiaddrs: readonly Multiaddr[]): void {
    const { transport, effects } = this.#node
    if (peer === this.#node.options.peer || multiaddrs.length === 0 || transport.isConnected(peer)) return
    // In a large cluster, do not dial a peer that is already known to be present: not all nodes need to be connected.
    if (this.membership.usesOverlay && isAliveOrSuspect(this.membership.get(peer))) return
    // The DHT's responses are not signed. Their addresses are tried, but do not replace those that the peer itself
    // announced. The first address is always dialled, since it is the most likely to work. The remaining dials go to
    // addresses picked at random: a fixed order might pick, every time, addresses in networks that this node can never
    // reach.
    const tried = [multiaddrs[0]!, ...this.#random.shuffle(multiaddrs.slice(1))].slice(0, FOUND_ADDRESSES_MAX)
    for (const multiaddr of tried) effects.emit({ kind: 'dial', multiaddr: withPeer(multiaddr, peer) })
  }

  leave(nowMs: number): void {
    this.membership.leave(nowMs)
    this.#execute()
  }

  /**
   * Closes connections that have carried no frame for a long time, except those that membership needs or that a future
   * Raft election would need. A connection in use cannot be mistaken for an idle one: requests and snapshots are frames
   * too, waiting requests are sent again every second, and a Raft leader sends to its followers all the time.
   */
  #hangUpIdle(): void {
    if (!this.membership.usesOverlay) return
    const { cluster, effects, log } = this.#node
    const { map, selfMember } = cluster
    const sharing = map === undefined || selfMember === undefined ? [] : membersSharingGroups(map, selfMember)
    const replicaPeers = new Set(sharing.map((member) => cluster.peerOf(member)))
    const idle = this.#idle.check((peer) => this.membership.needsConnection(peer) || replicaPeers.has(peer))
    for (const peer of idle) effects.emit({ kind: 'hang-up', peer })
    if (idle.length > 0) log.debug('closed idle connections', { count: idle.length })
  }

  /**
   * Searches the DHT for the cluster, if this node is alone or a regular search is due. Also looks up dead members,
   * since they may have moved.
   */
  #search(nowMs: number): void {
    const { cluster, transport, effects, fitnessMonitor, options } = this.#node
    // A member without replicas skips DHT searches. A search also publishes a DHT provider record for it, which other
    // nodes would keep for two days.
    if (cluster.clusterId === undefined || options.hasNoReplicas === true) return
    const acceptedCount = cluster.handshakes.accepted().length
    const searcherCount = acceptedCount - cluster.handshakes.membersWithoutReplicas().length
    // Configured nodes that have never joined do not count as missing.
    const isHere = (peer: PeerId): boolean => peer === options.peer || this.goneSinceMs(peer) === undefined
    const areAllPresent = cluster.map !== undefined && memberPeers(cluster.map).every(isHere)
    const isLargeGroup = searcherCount > SEARCHERS_MAX
    if (isLargeGroup && fitnessMonitor.isOverloaded) return
    if (isLargeGroup && !areAllPresent && !this.#random.chance(SEARCHERS_MAX, searcherCount)) return
    if (acceptedCount === 0 || nowMs >= (areAllPresent ? this.#provideAtMs : this.#searchAtMs)) {
      effects.emit({ kind: 'discover', rendezvous: cluster.clusterId })
      if (nowMs >= this.#provideAtMs) this.#provideAtMs = Infinity
    }
    if (areAllPresent) return // any dead peer has been removed from the cluster
    const records = this.membership.members().map(({ record }) => record)
    const dead = records.filter(({ health, peer }) => health === 'dead' && !transport.isConnected(peer))
    for (const { peer } of dead.slice(0, FIND_MAX)) effects.emit({ kind: 'find-addresses', peer })
  }

  /**
   * Closes connections to dead members. During a network partition such a connection may stay open for a long time, and
   * would prevent a new dial. It is not closed immediately, because the member may have been declared dead by a node
   * that was itself isolated. A member that hears of its own death refutes it.
   */
  #hangUp(nowMs: number): void {
    for (const [peer, atMs] of this.#hangUpAtMs) {
      if (nowMs < atMs) continue
      this.#hangUpAtMs.delete(peer)
      if (this.membership.get(peer)?.record.health === 'dead' && this.#node.transport.isConnected(peer))
        this.#node.effects.emit({ kind: 'hang-up', peer })
    }
    this.#hangUpTimer.start(Math.min(...this.#hangUpAtMs.values()))
  }

  /** Drops all that this node remembers about a peer, except the state of a connection to it that is still open. */
  #forget(peer: PeerId): void {
    this.#hangUpAtMs.delete(peer)
    this.#deadConnections.forget(peer)
    this.#unreached.forget(peer)
    for (const peers of [this.#reachedByOthers, this.#disconnectedOnce, this.#down]) peers.delete(peer)
    const { cluster, effects } = this.#node
    effects.emit({ kind: 'set-addresses', peer, multiaddrs: [] })
    if (!cluster.isMember(peer)) cluster.handshakes.forget(peer)
  }

  /**
   * Called when the cluster map has changed. Forgets removed members; those still connected or listed by `Membership`
   * are forgotten later.
   */
  onMapChanged(): void {
    const { cluster, transport } = this.#node
    for (const peer of cluster.handshakes.knownDisks) {
      if (!this.membership.knows(peer) && !transport.isConnected(peer) && !cluster.isMember(peer)) this.#forget(peer)
    }
  }

  /**
   * Writes what this node knows about a peer to the disk again, after it has learned something new about the peer's
   * disk. Does nothing if `Membership` does not list the peer.
   */
  remember(peer: PeerId): void {
    const view = this.membership.get(peer)
    if (view !== undefined) this.#store(view.record)
  }

  #store(record: MemberRecord): void {
    const { commit, cluster } = this.#node
    const { peer, health } = record
    const known = { ...record, left: health === 'left', ...cluster.handshakes.diskOf(peer) }
    commit.put(peerKey(peer), encodeKnownPeer(peer, known))
  }

  #execute(): void {
    const { outbox, transport, effects, commit, cluster, log } = this.#node
    const output = this.membership.takeEffects()
    if (output === noMembershipEffects) return
    const { nowMs } = this.#node.turn
    for (const { to, message } of output.sends) outbox.membership(to, this.#withClock(to, message))
    this.#requestedMs.clear()
    for (const { kind, record, previous } of output.events) {
      if (kind === 'died') {
        const atMs = nowMs + DEAD_HANG_UP_PROBES * this.#node.options.tuning.probeIntervalMs
        this.#hangUpAtMs.set(record.peer, atMs)
        this.#hangUpTimer.startBy(atMs)
      }
      if (record.health === 'dead' || record.health === 'left') this.#unreached.forget(record.peer)
      if (kind === 'changed') continue
      const { name, peer, generation, incarnation } = record
      this.eventCounts[kind]++
      log.info(`a member ${kind}`, { name, peer, generation, incarnation, was: previous?.health })
    }
    for (const record of output.remember) {
      effects.emit({ kind: 'set-addresses', peer: record.peer, multiaddrs: record.multiaddrs })
      this.#store(record)
    }
    for (const peer of output.forget) {
      commit.delete(peerKey(peer))
      this.#forget(peer)
    }
    if (this.membership.unsignedCount >= this.#unsignedLogAt) {
      log.warn('ignored statements about members that the members did not sign themselves', {
        sinceStart: this.membership.unsignedCount
      })
      this.#unsignedLogAt = 2 * this.membership.unsignedCount
    }
    for (const peer of output.reachedIndirectly) {
      if (!transport.isConnected(peer)) this.#reachedByOthers.add(peer)
      this.#onReachedIndirectly(peer)
      if (!this.#node.fitnessMonitor.isOverloaded) this.#deadConnections.recordReachedIndirectly(peer, nowMs)
      if (!this.#deadConnections.shouldHangUp(peer, nowMs)) continue
      log.warn('a member that is alive does not respond on its connection: closing the connection and dialling again', {
        name: this.membership.get(peer)?.record.name,
        peer
      })
      effects.emit({ kind: 'hang-up', peer })
    }
    for (const { peer, epoch, durableBatch } of output.peerReports) {
      // Skip an unknown peer that has disconnected since it sent this report. `#forget` has already run for that peer,
      // so whatever `cluster.onProbe` stored about it now would never be deleted.
      if (cluster.isAccepted(peer) || this.membership.knows(peer) || cluster.isMember(peer))
        cluster.onProbe(peer, epoch, durableBatch)
    }
    if (output.conflict !== undefined) {
      const { kind, record, from } = output.conflict
      const [elsewhere] = record.multiaddrs
      // Another process has announced a newer generation of this node. If that process used one of this node's
      // addresses, it was an earlier run of this node, whose disk has since been lost. If it used another address, it
      // runs on a copy of this node's disk. Members know whether this process or the copy belongs to the cluster, and
      // say so in their handshakes.
      const isOwn = transport.multiaddrs().some((own) => record.multiaddrs.includes(withoutPeer(own)))
      if (elsewhere === undefined || isOwn) {
        this.#node.turn.fatal(
          `this node lost its newest generation (${kind}: it announced generation ${record.generation}, but its disk has no record of that); a node that has lost its disk must not return under its old identity`
        )
      } else {
        cluster.identity.onCloneDetected(this.membership.get(from)?.record.name ?? from, elsewhere, nowMs)
        cluster.identity.supersedeClone(record.generation, nowMs, (generation) => {
          this.membership.supersede(generation, this.#node.turn.nowMs)
        })
      }
    }
  }
}
