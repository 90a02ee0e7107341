import { peerIdFromString } from '@libp2p/peer-id'
import type { Connection, Stream } from '@libp2p/interface'
import type { Multiaddr as Libp2pMultiaddr } from '@multiformats/multiaddr'
import { messageOf, toPeerId } from '../../base/index.ts'
import type { Bytes, Logger, Multiaddr, PeerId } from '../../base/index.ts'
import { DIALLED_SELF, LAN } from '../../ports/index.ts'
import type {
  AddressSource,
  ChannelName,
  QueueUse,
  Transport,
  TransportInput,
  SnapshotFrames
} from '../../ports/index.ts'
import { SNAPSHOT_PROTOCOL } from '../../../protocols/snapshot/index.ts'
import { bareText, parseMultiaddr, peerOfMultiaddr, toMultiaddr } from './addresses.ts'
import { echo } from './bulk-window.ts'
import { channelNames, channelTable, ECHO_PROTOCOL } from './channel-table.ts'
import { createCounters } from './counters.ts'
import type { TransportCounters } from './counters.ts'
import { toDialFailure } from './dial-errors.ts'
import { Dialer } from './dialer.ts'
import { DhtDiscovery } from './discovery.ts'
import { EventLoopIdleWaiter } from './idle-waiter.ts'
import { MdnsDiscovery } from './mdns-discovery.ts'
import { startLibp2p } from './libp2p-node.ts'
import type { Node } from './libp2p-node.ts'
import { READ_BUFFER_BYTES_MAX } from './muxer.ts'
import { resolvedHost, resolveName } from './names.ts'
import type { TransportLimits, TransportOptions } from './options.ts'
import type { PeerLink } from './peer-link.ts'
import { PeerLinkRegistry } from './peer-link-registry.ts'
import { SnapshotThrottle } from './snapshot-throttle.ts'
import { SnapshotReceiver } from './snapshot-receiver.ts'
import { sendSnapshot } from './snapshot-sender.ts'
import { awaitPeersRead, closeConnection, stopLibp2p } from './stop-node.ts'

/**
 * An incoming snapshot pauses while the disk has a backlog. But a stream that makes no progress for `snapshotStallMs`
 * is aborted, so each pause lasts at most this fraction of that time. After it, a few more frames are read even if the
 * backlog remains.
 */
const DISK_WAIT_SHARE = 1 / 30

/** The connections between nodes, over libp2p: TCP, noise, yamux, a private DHT. */
export interface Libp2pTransport extends Transport {
  counters(): TransportCounters
  /** Of the send queues of all peers and channels, the one that is nearest to its limit. */
  fullestQueue(): QueueUse
  /** The number of peers for which this transport keeps any data, and the number of peers in libp2p's peer store. */
  remembered(): Promise<{ readonly peers: number; readonly stored: number }>
  /**
   * Sends queued frames, closes all connections and frees the port, within 1.5 s even if peers do not respond. After
   * the call no more inputs are delivered.
   */
  stop(): Promise<void>
}

/**
 * The maximum number of inbound streams per protocol and connection: one in use, one that replaces it, and some that
 * are being reset.
 */
const CHANNEL_STREAMS_MAX = 4
/**
 * The limit on a stream's unread bytes while the transport has not started to use the stream's connection. It is twice
 * yamux's initial receive window.
 */
const WAITING_BYTES_MAX = 512 * 1024
/** How long, in ms, a stopping node waits for its peers to read its last frames. */
const FLUSH_TIMEOUT_MS = 500
/** The DHT puts this tag on peers in libp2p's peer store. When a tagged peer disconnects, libp2p dials it again. */
const DHT_KEEP_ALIVE_TAG = 'keep-alive-kad-dht'

/** Implements the `Transport` interface with libp2p. `start` must be called first. */
export class NodeTransport implements Libp2pTransport {
  readonly self: PeerId
  readonly multiaddrs: () => readonly Multiaddr[]
  readonly #node: Node
  readonly #limits: TransportLimits
  readonly #log: Logger
  readonly #onInput: (input: TransportInput) => void
  readonly #counters = createCounters()
  readonly #dialer: Dialer
  readonly #links: PeerLinkRegistry
  readonly #snapshots: SnapshotReceiver
  readonly #sendThrottle: SnapshotThrottle
  readonly #discovery: DhtDiscovery
  readonly #lan: MdnsDiscovery
  /** Addresses that are being dialled. Another call of `dial` for one of them does nothing. */
  readonly #dials = new Set<string>()
  /**
   * For each dialled address (without its `/p2p/…` part): the connection that it led to, and what the host name
   * resolved to then. While that connection is open and the name still resolves to the same host, dialling the address
   * again would only add a second connection.
   */
  readonly #peerByAddress = new Map<
    string,
    { readonly connection: WeakRef<Connection>; readonly host: Promise<string | undefined> }
  >()
  /**
   * Transport events (inputs for the node) that are buffered until `createTransport` has returned the transport to its
   * caller. Undefined from then on.
   */
  #inputsBeforeStart: TransportInput[] | undefined = []
  #stopped: Promise<void> | undefined

  constructor(
    node: Node,
    limits: TransportLimits,
    { logger: log, secret, fallback, isDiskBehind = () => false }: TransportOptions,
    multiaddrs: () => readonly Multiaddr[],
    onInput: (input: TransportInput) => void
  ) {
    this.self = toPeerId(node.peerId.toString())
    this.multiaddrs = multiaddrs
    this.#node = node
    this.#limits = limits
    this.#log = log
    this.#onInput = onInput
    const deliver = (input: TransportInput): void => {
      this.#deliver(input)
    }
    this.#dialer = new Dialer(node, limits, this.#counters, fallback !== undefined)
    this.#links = new PeerLinkRegistry({ node, limits, log, deliver, counters: this.#counters, dialer: this.#dialer })
    const idleWaiter = new EventLoopIdleWaiter()
    this.#sendThrottle = new SnapshotThrottle(idleWaiter)
    const receiveThrottle = new SnapshotThrottle(idleWaiter, {
      isBehind: isDiskBehind,
      waitMsMax: limits.snapshotStallMs * DISK_WAIT_SHARE
    })
    this.#snapshots = new SnapshotReceiver(limits, this.#counters, receiveThrottle, deliver)
    this.#lan = new MdnsDiscovery({ secret, fallback }, () => this.multiaddrs(), this.self)
    this.#discovery = new DhtDiscovery({
      node,
      limits,
      log,
      deliver,
      self: this.self,
      storedAddresses: async (peer) => await this.#links.storedAddresses(peer)
    })
  }

  /** Registers all handlers before the first peer can connect. */
  async start(): Promise<void> {
    const streams = { maxInboundStreams: CHANNEL_STREAMS_MAX, maxOutboundStreams: CHANNEL_STREAMS_MAX }
    for (const channel of channelNames) {
      await this.#node.handle(
        channelTable[channel].protocol,
        (stream, connection) => {
          this.#accept(stream, connection, (link) => {
            link.inbound.accept(channel, stream)
          })
        },
        streams
      )
    }
    await this.#node.handle(ECHO_PROTOCOL, echo, streams)
    const { snapshotsPerPeerMax } = this.#limits
    await this.#node.handle(
      SNAPSHOT_PROTOCOL,
      (stream, connection) => {
        this.#accept(stream, connection, (link) => {
          this.#snapshots.accept(stream, link.peer, link.inbound.isTrusted)
        })
      },
      { maxInboundStreams: snapshotsPerPeerMax, maxOutboundStreams: snapshotsPerPeerMax }
    )
    this.#node.addEventListener('connection:open', ({ detail }) => {
      this.#onConnected(detail)
    })
    await startLibp2p(this.#node)
    this.#links.relays.start()
    setImmediate(() => {
      this.#deliverEarlyInputs()
    })
  }

  memberConnection(peer: string): Connection | undefined {
    return this.#links.get(peer)?.memberConnection
  }

  /** False for a loopback address of a peer that was last seen on another machine. */
  mayDial(address: Libp2pMultiaddr): boolean {
    return this.#links.get(peerOfMultiaddr(address) ?? '')?.mayDial(address) !== false
  }

  counters(): TransportCounters {
    return { ...this.#counters }
  }

  fullestQueue(): QueueUse {
    return { name: 'peer_frames', unit: 'bytes', ...this.#links.fullestQueue() }
  }

  async remembered(): Promise<{ readonly peers: number; readonly stored: number }> {
    return { peers: this.#links.count, stored: await this.#links.storedCount() }
  }

  isConnected(peer: PeerId): boolean {
    return this.#links.get(peer)?.connected === true
  }

  arrivedValueBytes(peer: PeerId): number {
    return this.#links.get(peer)?.inbound.valueBytes ?? 0
  }

  send(peer: PeerId, channel: ChannelName, frame: Bytes): void {
    if (this.#stopped !== undefined || peer === this.self) return
    this.#links.getOrAdd(peer)?.send(channel, frame)
  }

  setAddresses(peer: PeerId, multiaddrs: readonly Multiaddr[]): void {
    if (peer === this.self) return
    if (multiaddrs.length > 0) this.#links.getOrAdd(peer)?.setAddresses(multiaddrs)
    else this.#links.get(peer)?.setAddresses([])
    this.#links.get(peer)?.forgetIfIdle()
  }

  dial(multiaddr: Multiaddr): void {
    if (this.#stopped !== undefined || this.#dials.has(multiaddr)) return
    this.#dials.add(multiaddr)
    this.#dial(multiaddr)
      .catch((error: unknown) => {
        this.#deliver({ kind: 'dial-failed', target: multiaddr, ...toDialFailure(error) })
      })
      .finally(() => {
        this.#dials.delete(multiaddr)
      })
  }

  peerAt(multiaddr: Multiaddr): PeerId | undefined {
    const address = parseMultiaddr(multiaddr)
    const connection = this.#peerByAddress.get(multiaddr)?.connection.deref()
    const reachedPeer = connection?.status === 'open' ? connection.remotePeer.toString() : undefined
    const link = this.#links.get((address && peerOfMultiaddr(address)) ?? reachedPeer ?? '')
    return link?.connected === true ? link.peer : undefined
  }

  resolve(source: AddressSource): void {
    if (this.#stopped !== undefined) return
    void (source === LAN ? this.#lan.search() : resolveName(source)).then((resolution) => {
      this.#deliver({ kind: 'resolved', source, ...resolution })
    })
  }

  hangUp(peer: PeerId): void {
    this.#hangUp(peer).catch((error: unknown) => {
      this.#log.debug('hanging up failed', { peer, reason: messageOf(error) })
    })
  }

  trust(peer: PeerId, isMember = true): void {
    const link = this.#links.get(peer)
    const shutOut = isMember ? undefined : link?.memberConnection
    link?.trust(isMember)
    // A peer that is no longer a member is evicted from this node's circuit relay. That is deferred, because it closes
    // connections, and the transport must not report an event to the node during this call.
    if (shutOut !== undefined) queueMicrotask(() => this.#node.services.relay.evictPeer(shutOut))
    else this.#links.relays.reserve()
  }

  useRelays(peers: readonly PeerId[]): void {
    if (this.#stopped === undefined) this.#links.relays.use(peers)
  }

  relayOf(peer: PeerId): PeerId | undefined {
    return this.#links.get(peer)?.relay
  }

  findAddresses(peer: PeerId): void {
    if (this.#stopped === undefined && peer !== this.self) this.#discovery.findAddresses(peer)
  }

  discover(rendezvous: string): void {
    if (this.#stopped === undefined) this.#discovery.discover(rendezvous)
  }

  sendSnapshot(
    peer: PeerId,
    frames: SnapshotFrames,
    done: (error: string | undefined) => void,
    isUrgent = (): boolean => false
  ): void {
    const finish = (counter: 'snapshotsSent' | 'snapshotsFailed', error?: string): void => {
      this.#counters[counter]++
      if (this.#stopped === undefined) this.#guard(() => done(error))
    }
    this.#sendSnapshot(peer, frames, isUrgent).then(
      () => finish('snapshotsSent'),
      (error: unknown) => finish('snapshotsFailed', messageOf(error))
    )
  }

  snapshotNext(stream: number): void {
    this.#snapshots.next(stream)
  }

  snapshotClose(stream: number, error: string | undefined): void {
    this.#snapshots.close(stream, error)
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  async #stop(): Promise<void> {
    this.#discovery.stop()
    this.#links.relays.stop()
    this.#dialer.stop()
    this.#snapshots.stop()
    const deadlineMs = performance.now() + FLUSH_TIMEOUT_MS
    await this.#links.flush(FLUSH_TIMEOUT_MS)
    await awaitPeersRead(this.#node.getConnections(), Math.max(0, deadlineMs - performance.now()))
    await Promise.all([this.#lan.stop(), stopLibp2p(this.#node)])
    this.#links.drop()
  }

  async #dial(multiaddr: Multiaddr): Promise<void> {
    const address = parseMultiaddr(multiaddr)
    if (address === undefined) throw new Error(`${multiaddr} is not a multiaddr`)
    const named = peerOfMultiaddr(address)
    if (named === this.self) throw new Error(DIALLED_SELF)
    await Promise.resolve() // so that no input is delivered before `dial` has returned
    const known = this.#links.get(named ?? (await this.#connectedPeerAt(address)) ?? '')
    if (known?.connected === true) {
      known.announce()
      return
    }
    const before = this.#links.announcements
    const connection = await this.#dialer.dial([address])
    const peer = connection.remotePeer.toString()
    const link = this.#links.get(peer)
    if (link?.connected !== true) throw new Error('the connection closed at once')
    if (this.#peerByAddress.size >= this.#limits.peersMax) this.#peerByAddress.clear()
    this.#peerByAddress.set(bareText(address), { connection: new WeakRef(connection), host: resolvedHost(address) })
    if (link.announcement <= before) link.announce()
  }

  async #connectedPeerAt(address: Libp2pMultiaddr): Promise<string | undefined> {
    const earlier = this.#peerByAddress.get(bareText(address))
    const peer = this.peerAt(toMultiaddr(address))
    if (earlier === undefined || peer === undefined) return undefined
    const host = await resolvedHost(address)
    return host === undefined || host === (await earlier.host) ? peer : undefined
  }

  async #hangUp(peer: PeerId): Promise<void> {
    const link = this.#links.get(peer)
    if (link === undefined) return
    await this.#node.peerStore.merge(peerIdFromString(peer), { tags: { [DHT_KEEP_ALIVE_TAG]: undefined } })
    link.flush()
    await Promise.all([...link.connections].map(closeConnection))
  }

  async #sendSnapshot(peer: PeerId, frames: SnapshotFrames, isUrgent: () => boolean): Promise<void> {
    const link = this.#links.get(peer)
    if (link?.connected !== true || this.#stopped !== undefined) throw new Error('the peer is not connected')
    await sendSnapshot(
      await link.openStream(SNAPSHOT_PROTOCOL),
      this.#sendThrottle.pass(frames, isUrgent),
      link.writeScheduler,
      this.#limits.snapshotStallMs
    )
  }

  #onConnected(connection: Connection): void {
    if (this.#links.addConnection(connection) !== undefined) this.#discovery.onPeerConnected()
  }

  /**
   * Accepts an inbound stream, but only once this node has approved the stream's connection. A second connection from a
   * connected peer id may come from a different process, so it is not approved until that process is identified. If the
   * connection is closed instead, its waiting streams are reset.
   */
  #accept(stream: Stream, connection: Connection, accept: (link: PeerLink) => void): void {
    const link = this.#links.get(connection.remotePeer.toString())
    if (link?.connections.has(connection) === false && stream.readStatus === 'readable') {
      stream.maxReadBufferLength = WAITING_BYTES_MAX
      stream.pause()
    }
    const isTaken =
      this.#stopped === undefined &&
      link?.whenInUse(connection, () => {
        stream.maxReadBufferLength = READ_BUFFER_BYTES_MAX
        if (stream.readStatus === 'paused') stream.resume()
        accept(link)
      }) === true
    if (!isTaken) stream.abort(new Error('the connection is not in use'))
  }

  #deliver(input: TransportInput): void {
    if (this.#stopped !== undefined) return
    if (this.#inputsBeforeStart !== undefined) this.#inputsBeforeStart.push(input)
    else
      this.#guard(() => {
        this.#onInput(input)
      })
  }

  #deliverEarlyInputs(): void {
    const early = this.#inputsBeforeStart ?? []
    this.#inputsBeforeStart = undefined
    for (const input of early) this.#deliver(input)
  }

  /**
   * An exception in a callback passed to this transport is a bug. It is rethrown outside libp2p's event handlers, to
   * terminate the process.
   */
  #guard(call: () => void): void {
    try {
      call()
    } catch (error) {
      queueMicrotask(() => {
        throw error
      })
    }
  }
}
