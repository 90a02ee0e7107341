import { setTimeout as wait } from 'node:timers/promises'
import type { Connection, Stream } from '@libp2p/interface'
import type { Multiaddr as Libp2pMultiaddr } from '@multiformats/multiaddr'
import { Backoff, exponentialDelays, isLoopbackMultiaddr } from '../../base/index.ts'
import type { Bytes, Logger, Multiaddr, PeerId } from '../../base/index.ts'
import type { ChannelName, TransportInput } from '../../ports/index.ts'
import { addressesOfPeer, bareText, isOnAnotherMachine, relayOfMultiaddr, toMultiaddr } from './addresses.ts'
import { channelTable, ECHO_PROTOCOL } from './channel-table.ts'
import type { Counters } from './counters.ts'
import type { Dialer, OnSilent } from './dialer.ts'
import { toDialFailure, LOOPBACK_ELSEWHERE } from './dial-errors.ts'
import type { DialFailure } from './dial-errors.ts'
import { ChannelReceiver } from './channel-receiver.ts'
import type { NonMemberSpace } from './channel-receiver.ts'
import type { NonMemberQueueLimiter } from './non-member-queue-limiter.ts'
import type { PeerProcessIdentifier } from './peer-process-identifier.ts'
import { OutboundChannel } from './outbound-channel.ts'
import type { ChannelHost } from './outbound-channel.ts'
import { withLoopTimeout } from './loop-timeout.ts'
import type { TransportLimits } from './options.ts'
import { closeConnection, hasOwnStreams, waitAtMost } from './stop-node.ts'
import { WriteScheduler } from './write-scheduler.ts'

export interface LinkHost {
  readonly limits: TransportLimits
  readonly counters: Counters
  readonly log: Logger
  readonly dialer: Dialer
  /** Dials a peer through relaying members (`RelayClient.dial`). */
  readonly relays: { dial(link: PeerLink): Promise<void> }
  readonly processIdentifier: PeerProcessIdentifier
  readonly nonMemberSpace: NonMemberSpace
  readonly nonMemberQueues: NonMemberQueueLimiter
  /** Passes an input, such as a received frame, to the node (`NodeDriver`); never throws. */
  deliver(input: TransportInput): void
  /** Addresses that libp2p itself has learned, from identify or the DHT. */
  storedAddresses(peer: PeerId): Promise<Libp2pMultiaddr[]>
  /**
   * Returns the sequence number for the next `peer-connected` input. All peers share one counter, which starts at 1.
   */
  nextAnnouncement(): number
  /** Removes `link`, with all its state about the peer, from the transport's table of peers. */
  forget(link: PeerLink): void
}

/**
 * A connection that lasts less than this many ms counts as a failed dial, which delays the next dial. Otherwise, two
 * nodes could dial each other in a tight loop.
 */
const STABLE_AFTER_MS = 1000
/**
 * When channels move from a relayed connection to a direct one, they wait at most this many ms for the peer to read
 * their last frames on the old connection.
 */
const MOVE_MS = 1000
/**
 * A relayed connection that a direct one has replaced stays open for up to this many intervals of `MOVE_MS`, so that
 * snapshots can finish and the peer can move its streams to the direct connection.
 */
const MOVE_CHECKS_MAX = 600

/**
 * The state of one peer: its connections (two if both sides dialled at the same time), its addresses, its channels, and
 * when it may be dialled again. Two processes can have the same peer id, if one runs on a copy of the other's disk. The
 * link uses connections to only one process at a time.
 */
export class PeerLink implements ChannelHost {
  readonly peer: PeerId
  readonly limits: TransportLimits
  readonly counters: Counters
  readonly log: Logger
  readonly inbound: ChannelReceiver
  /** Decides which channel or snapshot transfer writes to the peer next. */
  readonly writeScheduler = new WriteScheduler(async () => await this.openStream(ECHO_PROTOCOL))
  readonly #host: LinkHost
  /** The connections in use, the oldest first. */
  readonly #connections = new Set<Connection>()
  /**
   * Connections that are not in use yet, because they might lead to a second process with this peer id. Each has
   * callbacks that run when it is taken into use.
   */
  readonly #waiting = new Map<Connection, Array<() => void>>()
  readonly #channels = new Map<ChannelName, OutboundChannel>()
  readonly #backoff: Backoff
  #addresses: Libp2pMultiaddr[] = []
  #lastReachedAddress: string | undefined
  /** The remote address of the last direct connection to the peer, whichever side dialled. */
  #lastSeenAt: Libp2pMultiaddr | undefined
  /** The connection that `peer-connected` reported. Undefined while the peer is not connected. */
  #announcedConnection: Connection | undefined
  #announcement = 0
  #connectedAtMs = 0
  /** Whether the connection that ended last was relayed. */
  #wasRelayed = false
  /** The relayed connections that are being replaced by a direct one. */
  readonly #leaving = new Set<Connection>()
  /**
   * While the link moves from a relayed connection to a direct one: settles once the peer has read everything from the
   * old relayed streams. New streams wait for it, so that frames stay in order.
   */
  #moved: Promise<void> | undefined
  #dialing = false
  #redialTimer: NodeJS.Timeout | undefined

  constructor(peer: PeerId, host: LinkHost) {
    this.peer = peer
    this.limits = host.limits
    this.counters = host.counters
    this.log = host.log
    this.#host = host
    this.#backoff = new Backoff(exponentialDelays(host.limits.backoffMsMin, host.limits.backoffMsMax))
    this.inbound = new ChannelReceiver({
      counters: host.counters,
      log: host.log,
      nonMemberSpace: host.nonMemberSpace,
      receive: (channel, payload) => {
        if (this.connected) host.deliver({ kind: 'frame', peer, channel, payload })
      }
    })
  }

  get connected(): boolean {
    return this.#connections.size > 0
  }

  /** The sequence number of the last `peer-connected` event for this peer, or 0 if there was none. */
  get announcement(): number {
    return this.#announcement
  }

  /** Number of frames that wait to be sent, or 0 if the peer is not connected. */
  get queued(): number {
    let count = 0
    if (this.connected) for (const channel of this.#channels.values()) count += channel.queued
    return count
  }

  get channels(): Iterable<OutboundChannel> {
    return this.#channels.values()
  }

  get connections(): ReadonlySet<Connection> {
    return this.#connections
  }

  get #directConnection(): Connection | undefined {
    return this.#connections.values().find(({ direct, status }) => direct && status === 'open')
  }

  /**
   * The direct connection to the peer, if the peer is a member. Relayed traffic may only use direct connections to
   * members.
   */
  get memberConnection(): Connection | undefined {
    return this.inbound.isMember ? this.#directConnection : undefined
  }

  /** The member that relays the connection to this peer. Undefined if it is connected directly, or not at all. */
  get relay(): PeerId | undefined {
    const [first] = this.#connections
    return first === undefined || this.#directConnection !== undefined ? undefined : relayOfMultiaddr(first.remoteAddr)
  }

  send(channel: ChannelName, frame: Bytes): void {
    let outbound = this.#channels.get(channel)
    if (outbound === undefined) {
      const rules = channelTable[channel]
      outbound = new OutboundChannel(this, {
        ...rules,
        queueBytesMax: Math.min(rules.queueBytesMax, this.limits.sendQueueBytesMax)
      })
      this.#channels.set(channel, outbound)
    }
    if (this.inbound.isMember || !this.connected || this.#host.nonMemberQueues.admits(outbound, frame.length))
      outbound.send(frame)
    else this.counters.framesDropped++
    if (!this.connected) this.#scheduleDial()
  }

  /**
   * Allows the peer to send snapshots and long frames. If it is a member, its send queues also stop counting against
   * the limit that applies to non-members.
   */
  trust(isMember: boolean): void {
    this.inbound.trust(isMember)
    if (isMember) for (const channel of this.#channels.values()) this.#host.nonMemberQueues.release(channel)
  }

  /** Replaces the peer's known addresses. If one of them is new, a planned redial starts at once. */
  setAddresses(multiaddrs: readonly Multiaddr[]): void {
    const known = new Set(this.#addresses.map(String))
    this.#addresses = addressesOfPeer(this.peer, multiaddrs, this.limits.addressesPerPeerMax)
    // The peer may be relayed only because its addresses were unknown or outdated.
    if (this.relay !== undefined) this.dialDirectly().catch(() => {}) // failure is expected
    if (this.#addresses.every((address) => known.has(address.toString()))) return
    this.#backoff.reset()
    if (this.#redialTimer === undefined) return
    this.#cancelRedial()
    this.#scheduleDial()
  }

  /**
   * Adds an open connection. If the peer is already connected, the new connection is not used until this node knows
   * which process it leads to. Closed connections are ignored, because their 'close' event has already fired.
   */
  add(connection: Connection): void {
    if (connection.status !== 'open') return
    if (this.connected) {
      this.#waiting.set(connection, [])
      void this.#identify(connection)
    } else this.#use(connection)
  }

  /**
   * Finds out to which process a second connection of the peer leads. Usually it is the same process, because both
   * sides dialled at the same time. It may also be a new process, if the previous one died unnoticed. If there are two
   * processes and both are alive, one of them runs on a copy of the other's disk. In that case, the process that is
   * already connected stays, and the other one is rejected.
   */
  async #identify(connection: Connection): Promise<void> {
    const { processIdentifier, deliver } = this.#host
    const [incumbent] = this.#connections
    const relation = incumbent === undefined ? 'same' : await processIdentifier.compare(incumbent, connection)
    // The peer's older connection has closed during the comparison, and `#remove` has already put the new `connection`
    // into use.
    if (!this.#waiting.has(connection)) return
    if (incumbent !== undefined && !this.#connections.has(incumbent)) {
      // `incumbent` has closed while it was being compared with the new `connection`. The connection that replaced it
      // may lead to another process of the peer, so compare again.
      await this.#identify(connection)
      return
    }
    if (relation === 'rival' || relation === 'silent' || connection.status !== 'open') {
      this.#waiting.delete(connection)
      if (relation === 'rival')
        deliver({
          kind: 'duplicate-connected',
          peer: this.peer,
          remote: processIdentifier.addressOf(connection),
          reject: (frame) => {
            void processIdentifier.reject(connection, frame)
          }
        })
      else connection.abort(new Error('the other side did not identify itself'))
      return
    }
    if (relation === 'successor') {
      for (const old of [...this.#connections]) {
        this.#remove(old, 'replaced by a later process of this peer')
        old.abort(new Error('replaced by a later process'))
      }
    }
    const others = [...this.#connections]
    this.#admit(connection)
    if (relation === 'same') await Promise.all(others.map((other) => this.#dropIfSilent(other, connection)))
    for (const each of this.#connections) if (!each.direct && !this.#leaving.has(each)) void this.#leaveRelay(each)
  }

  /** If there is a direct connection, moves the channels to it without losing a frame, and closes the relayed one. */
  async #leaveRelay(relayed: Connection): Promise<void> {
    const isReplaced = (): boolean => relayed.status === 'open' && this.#directConnection !== undefined
    this.#leaving.add(relayed)
    for (let checks = 1; isReplaced(); checks++) {
      const closing = [...this.#channels.values()].flatMap((channel) => channel.leave(relayed) ?? [])
      if (closing.length > 0) {
        const read = Promise.allSettled(closing).then(() => this.#host.processIdentifier.isResponsive(relayed))
        this.#moved = waitAtMost(MOVE_MS, read)
        for (const channel of this.#channels.values()) channel.open()
      }
      for (const echo of relayed.streams.filter(({ protocol }) => protocol === ECHO_PROTOCOL))
        echo.abort(new Error('the direct connection gets a window of its own'))
      await wait(MOVE_MS, undefined, { ref: false })
      if (isReplaced() && (checks === MOVE_CHECKS_MAX || !hasOwnStreams(relayed))) await closeConnection(relayed)
    }
    this.#leaving.delete(relayed)
  }

  /**
   * Removes an older connection if it no longer responds. The peer might have dialled again because that connection is
   * broken, for example after a firewall dropped it.
   */
  async #dropIfSilent(connection: Connection, newer: Connection): Promise<void> {
    if (
      !(await this.#host.processIdentifier.isDead(connection, newer)) ||
      !this.#connections.has(connection) ||
      this.#connections.size === 1
    )
      return
    this.#remove(connection, 'this connection does not respond, but a newer one does')
    connection.abort(new Error('replaced by a newer connection'))
  }

  #admit(connection: Connection): void {
    const streams = this.#waiting.get(connection)
    if (streams === undefined) return
    this.#waiting.delete(connection)
    if (connection.status !== 'open') return
    this.#use(connection)
    for (const accept of streams) accept()
  }

  /**
   * Calls `accept` as soon as this link has approved `connection` for traffic with the peer. Returns false if the
   * connection is neither approved nor waiting for approval.
   */
  whenInUse(connection: Connection, accept: () => void): boolean {
    if (this.#connections.has(connection)) accept()
    else if (this.#waiting.get(connection)?.push(accept) === undefined) return false
    return true
  }

  #use(connection: Connection): void {
    this.#connections.add(connection)
    if (connection.direct) this.#lastSeenAt = connection.remoteAddr
    if (connection.direct && connection.direction === 'outbound')
      this.#lastReachedAddress = bareText(connection.remoteAddr)
    connection.addEventListener('close', (event) => {
      this.#remove(connection, closeReason(event))
    })
    if (this.#connections.size > 1) return
    this.#announcedConnection = connection
    this.#connectedAtMs = performance.now()
    this.#cancelRedial()
    this.announce()
    for (const channel of this.#channels.values()) channel.reconnected()
  }

  /**
   * Tells the node that the peer is connected. Called again if the node dials a peer that is already
   * connected.
   */
  announce(): void {
    const connection = this.#announcedConnection
    if (connection === undefined) return
    this.#announcement = this.#host.nextAnnouncement()
    const { remoteAddr, direct } = connection
    const isLocal = direct && !isOnAnotherMachine(remoteAddr)
    this.#host.deliver({
      kind: 'peer-connected',
      peer: this.peer,
      remote: toMultiaddr(remoteAddr),
      ...(isLocal && { isLocal })
    })
  }

  /**
   * Opens a stream to the peer, on a direct connection if there is one.
   * @throws {Error} if no connection is open, or the peer accepts no more streams
   */
  async openStream(protocol: string): Promise<Stream> {
    if (this.#moved !== undefined) await this.#moved
    const connection = this.#directConnection ?? [...this.#connections].find(({ status }) => status === 'open')
    if (connection === undefined) throw new Error('no open connection')
    const stream = await withLoopTimeout(this.limits.streamOpenTimeoutMs, (signal) =>
      connection.newStream(protocol, { signal })
    )
    // If the peer is at its stream limit, it just resets the new stream, and `newStream` does not throw. So check the
    // stream's status (docs/internals/measurements.md, "Streams beyond a limit").
    if (stream.status !== 'open') throw new Error('the other side takes no more streams of this kind')
    return stream
  }

  /** Sends waiting frames now instead of at the end of this tick, as far as the streams accept them. */
  flush(): void {
    this.writeScheduler.run()
  }

  /** Drops all queued frames and cancels a planned redial, but keeps the connections. */
  drop(): void {
    this.#cancelRedial()
    for (const channel of this.#channels.values()) channel.drop()
  }

  #remove(connection: Connection, reason: string): void {
    if (!this.#connections.delete(connection)) return
    if (this.connected) {
      if (this.#announcedConnection === connection) [this.#announcedConnection] = this.#connections
      return
    }
    this.#announcedConnection = undefined
    this.#wasRelayed = !connection.direct
    this.counters.disconnections++
    if (performance.now() - this.#connectedAtMs >= STABLE_AFTER_MS) this.#backoff.reset()
    else this.#backoff.recordFailure(performance.now(), Math.random())
    this.drop()
    this.inbound.clear()
    this.#host.deliver({ kind: 'peer-disconnected', peer: this.peer, reason })
    const [next] = this.#waiting.keys()
    if (next !== undefined) this.#admit(next)
    this.forgetIfIdle()
  }

  /** Whether there is no connection, and no dial in progress or planned. Addresses may still be known. */
  get idle(): boolean {
    return !this.connected && this.#waiting.size === 0 && !this.#dialing && this.#redialTimer === undefined
  }

  /** Removes the link if it is idle and no address of the peer is known. */
  forgetIfIdle(): void {
    if (this.idle && this.#addresses.length === 0) this.#host.forget(this)
  }

  #scheduleDial(): void {
    if (this.#dialing || this.#redialTimer !== undefined) return
    const waitMs = Math.max(0, this.#backoff.untilMs - performance.now())
    if (waitMs === 0) {
      void this.#dial()
      return
    }
    this.#redialTimer = setTimeout(() => {
      this.#redialTimer = undefined
      if (!this.connected) void this.#dial()
    }, waitMs)
    this.#redialTimer.unref()
  }

  #cancelRedial(): void {
    clearTimeout(this.#redialTimer)
    this.#redialTimer = undefined
  }

  async #dial(): Promise<void> {
    const { relays } = this.#host
    // Behind a broken link, the direct dial would take seconds to time out, while clients wait. But first handshakes
    // are slow whenever many nodes start together, and relayed ones would add to that load.
    const onSilent: OnSilent = (isHandshaking) => {
      if (!isHandshaking || this.#lastSeenAt !== undefined) void relays.dial(this)
    }
    this.#dialing = true
    try {
      if (this.#wasRelayed) await relays.dial(this)
      if (!this.connected) await this.dialDirectly(onSilent)
      if (!this.connected) throw new Error('the connection closed at once')
    } catch (error) {
      const { reason, refused } = toDialFailure(error)
      // "Connection refused" means that the peer is down, unless it was last reached through a relay. It may then be in
      // another network, and its address may lead to a different machine from here.
      const isDown = refused && !this.#wasRelayed
      const relayed = relays.dial(this)
      if (!isDown) await relayed // "connection refused" is reported at once, because failover waits for it
      this.#onDialFailed({ reason, refused: isDown })
    } finally {
      this.#dialing = false
    }
    this.forgetIfIdle()
  }

  /** Dials the peer at its own addresses, also while it is relayed. @throws {Error} if that fails */
  async dialDirectly(onSilent?: OnSilent): Promise<void> {
    const known = this.#addresses.length > 0 ? this.#addresses : await this.#host.storedAddresses(this.peer)
    const addresses = known.filter((address) => this.mayDial(address))
    if (addresses.length === 0)
      throw new Error(known.length > 0 ? LOOPBACK_ELSEWHERE : 'no address of this peer is known')
    await this.#host.dialer.dial(
      addresses.sort((a, b) => Number(this.#isLastReached(b)) - Number(this.#isLastReached(a))),
      onSilent
    )
  }

  /**
   * Whether to dial this address of the peer. False for a loopback address if the peer was last seen on another
   * machine, because from here that address would reach a different process.
   */
  mayDial(address: Libp2pMultiaddr): boolean {
    const seenAt = this.#lastSeenAt
    return seenAt === undefined || !isLoopbackMultiaddr(address.toString()) || !isOnAnotherMachine(seenAt)
  }

  #isLastReached(address: Libp2pMultiaddr): boolean {
    return bareText(address) === this.#lastReachedAddress
  }

  #onDialFailed(failure: DialFailure): void {
    if (this.connected) return // the peer has connected to this node in the meantime
    this.#backoff.recordFailure(performance.now(), Math.random())
    this.drop()
    this.#host.deliver({ kind: 'dial-failed', target: this.peer, ...failure })
  }
}

function closeReason(event: { readonly error?: Error; readonly local?: boolean }): string {
  if (event.error !== undefined) return `lost (${event.error.message})`
  return event.local === true ? 'closed by this node' : 'closed by the other side'
}
