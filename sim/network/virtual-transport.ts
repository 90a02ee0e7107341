import { assert, concatBytes } from '../../src/base/index.ts'
import type { Bytes, Multiaddr, PeerId } from '../../src/base/index.ts'
import { DIALLED_SELF, UNEXPECTED_PEER, OTHER_RELAYS_MAX, RELAYS_MAX } from '../../src/ports/index.ts'
import type {
  AddressSource,
  ChannelLimits,
  ChannelName,
  Transport,
  TransportInput,
  SnapshotFrames
} from '../../src/ports/index.ts'
import { UNTRUSTED_FRAME_SIZE_BYTES_MAX } from '../../protocols/index.ts'
import type { EventQueue } from '../kernel/event-queue.ts'
import { ChannelQueue } from './channel-queue.ts'
import { isResponsive, PeerState } from './connection.ts'
import type { ConnectionEnd, EndOwner, WaitingFrame } from './connection.ts'
import type { VirtualLink } from './link.ts'
import type { NameServer } from './name-server.ts'
import type { SnapshotStream } from './snapshot-stream.ts'

/** Timeout of a dial in µs. */
const DIAL_TIMEOUT_US = 2_000_000
/** Number of one-way delays that a dial takes, for the handshakes of TCP and of libp2p's encryption. */
const DIAL_TRIPS = 3
/** The duration of a simulated DHT search, as a multiple of the one-way network delay. */
const FIND_TRIPS = 10

/** The interval between attempts to connect directly to a peer that is reached through a relay, in µs. */
const DIRECT_EVERY_US = 10_000_000

/**
 * The two connections that carry a relayed connection: from the dialler to the relay, and from the relay to the dialled
 * peer. Each is given by its dialling end.
 */
export type Legs = readonly [ConnectionEnd, ConnectionEnd]

/** Called when a dial has failed. @param refused whether the dialled machine refused the connection */
type DialFailed = (reason: string, refused: boolean) => void

/** The network, as a process's transport uses it. `VirtualNetwork` implements this interface. */
export interface TransportNetwork {
  readonly events: EventQueue
  readonly limits: ChannelLimits
  readonly names: NameServer
  /** Called when a frame is passed to a transport, even if it is lost later. */
  readonly onSent: ((from: VirtualTransport, to: PeerId, channel: ChannelName, payload: Uint8Array) => void) | undefined
  /** Called when a frame reaches a process, with the same array that was sent, not a copy. */
  readonly onDelivered:
    | ((to: VirtualTransport, from: PeerId, channel: ChannelName, payload: Uint8Array) => void)
    | undefined
  attach(endpoint: VirtualTransport): void
  detach(endpoint: VirtualTransport): void
  /** The running process at an address; undefined if there is none. */
  at(address: string): VirtualTransport | undefined
  /** Whether dials to an address time out instead of being refused, because no reachable machine has that address. */
  isUnreachable(address: string): boolean
  /** Whether a NAT router drops dials from `from` to `address`. */
  isHidden(address: string, from: string): boolean
  /** Whether transports relay for each other. */
  readonly hasRelays: boolean
  /** Whether the process at `address` sees connections with `remote` as those of its own machine. */
  readonly looksLocal: (address: string, remote: string) => boolean
  /**
   * The process with this peer id, if a chain of working connections leads to it from `requester`; otherwise undefined.
   */
  lookUp(requester: VirtualTransport, peer: PeerId): VirtualTransport | undefined
  /** Returns the one-way link from the address `from` to the address `to`. */
  link(from: string, to: string): VirtualLink
  /**
   * Connects two processes after a dial has succeeded, unless they are already connected.
   * @param isRequested true if the node called `dial` and must be told the result; false if the transport dialled on
   * its own to send a frame
   * @param legs given if the connection is relayed
   */
  connect(dialler: VirtualTransport, dialled: VirtualTransport, isRequested: boolean, legs?: Legs): void
  openSnapshot(sender: ConnectionEnd, frames: SnapshotFrames, done: (error: string | undefined) => void): void
  /** Looks up one of the incoming snapshot streams of `receiver` by its number. */
  snapshot(receiver: VirtualTransport, number: number): Pick<SnapshotStream, 'next' | 'respond'> | undefined
}

/**
 * One process's access to the virtual network. It passes the same tests as the real transport
 * (`test/net/transport/conformance`). It differs in four ways that these tests do not cover: there is no pause after a
 * failed dial, relays are tried only after a silent dial has timed out, `discover` finds no peers, and a stream is not
 * reset if the peer does not read it.
 */
export class VirtualTransport implements Transport, EndOwner {
  readonly self: PeerId
  /** Where others reach this process. `VirtualNetwork.readdress` changes it. */
  address: string
  readonly events: EventQueue
  /** Unreachable addresses that this process announces, listed before its working `address`. */
  readonly #unreachable: readonly Multiaddr[]
  readonly #network: TransportNetwork
  readonly #deliver: (input: TransportInput) => void
  readonly #peers = new Map<PeerId, PeerState>()
  /** Addresses that `dial` is trying. Another call with such an address starts no second dial. */
  readonly #dials = new Set<Multiaddr>()
  /** The process that accepted the last `dial` of each address. */
  readonly #lastDialled = new Map<string, VirtualTransport>()
  #relays: readonly PeerId[] = []
  /**
   * Counts attempts to relay through members that are not among `#relays`. `#relayCandidates` uses it as an offset, so
   * that it tries those members in rotation.
   */
  #relayRequestCount = 0
  #isAlive = true

  constructor(
    network: TransportNetwork,
    self: PeerId,
    address: Multiaddr,
    deliver: (input: TransportInput) => void,
    unreachable: readonly Multiaddr[] = []
  ) {
    this.#network = network
    this.events = network.events
    this.self = self
    this.address = address
    this.#deliver = deliver
    this.#unreachable = unreachable
    network.attach(this)
  }

  get isAlive(): boolean {
    return this.#isAlive
  }

  /**
   * To be called when the process has ended. Its frames in flight still arrive, and then the other sides notice that
   * the connections are closed.
   */
  kill(): void {
    if (!this.#isAlive) return
    this.#isAlive = false
    this.#network.detach(this)
    for (const end of this.ends()) end.die()
  }

  notify(input: TransportInput): void {
    if (this.#isAlive) this.#deliver(input)
  }

  /** Delivers a frame to the node. */
  receive(peer: PeerId, channel: ChannelName, payload: Uint8Array): void {
    if (!this.#isAlive || (payload.length > UNTRUSTED_FRAME_SIZE_BYTES_MAX && !this.peer(peer).isTrusted)) return
    this.#network.onDelivered?.(this, peer, channel, payload)
    this.#deliver({ kind: 'frame', peer, channel, payload })
  }

  /** All connections that this side considers open, in the order in which their peers were first seen. */
  ends(): ConnectionEnd[] {
    return [...this.#peers.values()].flatMap((peer) => peer.ends)
  }

  peer(id: PeerId): PeerState {
    return this.#peers.getOrInsertComputed(id, () => new PeerState(id))
  }

  /** To be called when a connection has ended. If it was the last one with this peer, the node is notified. */
  onClosed(peer: PeerState, reason: string): void {
    if (peer.ends.length > 0) return
    peer.isTrusted = false
    peer.isMember = false
    this.notify({ kind: 'peer-disconnected', peer: peer.id, reason })
  }

  /**
   * To be called when a connection is open. Sends the frames that have waited for it.
   * @param shouldNotify whether to notify the node. True if this is the only connection with the peer, or if the node
   * requested the dial.
   */
  onConnected(peer: PeerState, remote: string, shouldNotify: boolean): void {
    peer.isRejecting = false
    const isLocal = this.#network.looksLocal(this.address, remote)
    if (shouldNotify)
      this.notify({ kind: 'peer-connected', peer: peer.id, remote: remote as Multiaddr, ...(isLocal && { isLocal }) })
    const { waiting } = peer
    peer.waiting = undefined
    const [end] = peer.ends
    for (let frame = waiting?.shift(); frame !== undefined; frame = waiting?.shift())
      end?.link.send(end, frame.channel, frame.payload)
  }

  /**
   * To be called when the peer `by` rejects this process, because `by` is already connected to another process with our
   * peer id. `frame` has the reason.
   */
  onRejected(by: PeerId, remote: string, frame: Uint8Array): void {
    const peer = this.peer(by)
    peer.waiting = undefined
    // Ignore the rejection if this process is already connected to another process with the peer id `by`.
    if (peer.ends.length > 0) return
    peer.isRejecting = true
    this.notify({ kind: 'peer-connected', peer: by, remote: remote as Multiaddr })
    this.receive(by, 'cluster', frame)
    this.events.after(this.#network.link(remote, this.address).controlDelayUs(), () => {
      if (!peer.isRejecting) return
      peer.isRejecting = false
      this.notify({ kind: 'peer-disconnected', peer: by, reason: 'closed by the other side' })
    })
  }

  multiaddrs(): readonly Multiaddr[] {
    return [...this.#unreachable, this.address].map((address) => `${address}/p2p/${this.self}` as Multiaddr)
  }

  isConnected(peer: PeerId): boolean {
    const known = this.#peers.get(peer)
    return known !== undefined && (known.ends.length > 0 || known.isRejecting)
  }

  arrivedValueBytes(peer: PeerId): number {
    return this.#peers.get(peer)?.valueBytes ?? 0
  }

  setAddresses(peer: PeerId, multiaddrs: readonly Multiaddr[]): void {
    this.peer(peer).addresses = multiaddrs.map((multiaddr) => multiaddr.split('/p2p/')[0] ?? '')
    if (this.relayOf(peer) !== undefined) this.#dialDirectly(this.peer(peer))
  }

  dial(multiaddr: Multiaddr): void {
    if (!this.#isAlive || this.#dials.has(multiaddr)) return
    this.#dials.add(multiaddr)
    const [address, expected] = multiaddr.split('/p2p/') as [string, PeerId | undefined]
    const known = expected === undefined ? undefined : this.#peers.get(expected)
    const failed = (reason: string, refused: boolean): void => {
      this.#dials.delete(multiaddr)
      this.notify({ kind: 'dial-failed', target: multiaddr, reason, refused })
    }
    if (!address.startsWith('/'))
      this.events.after(0, () => {
        failed(`${multiaddr} is not a multiaddr`, false)
      })
    else if (known !== undefined && known.ends.length > 0) {
      this.events.after(0, () => {
        this.#dials.delete(multiaddr)
        if (known.ends.length > 0) this.onConnected(known, address, true)
        else this.dial(multiaddr)
      })
    } else {
      this.#dialOne(address, expected, failed, (other) => {
        this.#dials.delete(multiaddr)
        this.#lastDialled.set(address, other)
        this.#network.connect(this, other, true)
      })
    }
  }

  peerAt(multiaddr: Multiaddr): PeerId | undefined {
    const [address, named] = multiaddr.split('/p2p/') as [string, PeerId | undefined]
    if (named !== undefined) return this.isConnected(named) ? named : undefined
    const other = this.#lastDialled.get(address)
    const ends = other === undefined ? [] : this.peer(other.self).ends
    return ends.some((end) => end.other.owner === other && end.link.to === address) ? other?.self : undefined
  }

  resolve(source: AddressSource): void {
    const { names } = this.#network
    const resolution = names.respond(source)
    this.events.after(names.delayUs, () => {
      this.notify({ kind: 'resolved', source, ...resolution })
    })
  }

  send(peerId: PeerId, channel: ChannelName, bytes: Bytes): void {
    if (!this.#isAlive || peerId === this.self) return
    const frame = concatBytes(bytes)
    const network = this.#network
    assert(frame.length <= network.limits[channel].frameBytesMax, `a frame of ${frame.length} bytes on ${channel}`)
    network.onSent?.(this, peerId, channel, frame)
    const peer = this.peer(peerId)
    const end = peer.ends[0]
    if (end !== undefined) end.link.send(end, channel, frame)
    else if (peer.isRejecting) return
    else if (peer.waiting !== undefined) peer.waiting.push({ channel, payload: frame })
    else this.#dialFor(peer, { channel, payload: frame })
  }

  /** Dials a peer to send a frame; frames that are sent in the meantime wait for the same dial. */
  #dialFor(peer: PeerState, frame: WaitingFrame): void {
    const waiting = new ChannelQueue<WaitingFrame>(this.#network.limits, false)
    waiting.push(frame)
    peer.waiting = waiting
    const failed = (reason: string, refused: boolean): void => {
      if (peer.waiting !== waiting) return // the peer has connected in the meantime
      peer.waiting = undefined
      this.notify({ kind: 'dial-failed', target: peer.id, reason, refused })
    }
    const failedDirectly = (reason: string, refused: boolean): void => {
      if (!this.#network.hasRelays || peer.waiting !== waiting) return failed(reason, refused)
      // As in the real transport, "connection refused" is reported at once, because failover waits for it.
      if (refused && !peer.wasRelayed) failed(reason, true)
      this.#dialThrough(this.#relayCandidates(), peer, () => {
        failed(reason, false)
      })
    }
    if (peer.addresses.length === 0)
      this.events.after(0, () => {
        failedDirectly('no address of this peer is known', false)
      })
    else
      this.#dial(peer.addresses, peer.id, failedDirectly, (other) => {
        this.#network.connect(this, other, false)
      })
  }

  /** This process's end of its direct (not relayed) connection to `member`, if any. */
  #legTo(member: PeerId): ConnectionEnd | undefined {
    const peer = this.#peers.get(member)
    return peer?.isMember === true ? peer.ends.findLast(({ link }) => link.relay === undefined) : undefined
  }

  #relayCandidates(): PeerId[] {
    const others = [...this.#peers.keys()].filter((id) => !this.#relays.includes(id) && this.#legTo(id) !== undefined)
    const from = this.#relayRequestCount % Math.max(1, others.length)
    this.#relayRequestCount += OTHER_RELAYS_MAX
    return [...this.#relays, ...[...others.slice(from), ...others.slice(0, from)].slice(0, OTHER_RELAYS_MAX)]
  }

  /** Dials a peer through each relay in turn. */
  #dialThrough([relay, ...later]: readonly PeerId[], peer: PeerState, failed: () => void): void {
    if (relay === undefined) return failed()
    const first = this.#legTo(relay)
    const next = (): void => {
      if (this.#isAlive) this.#dialThrough(later, peer, failed)
    }
    if (first === undefined) return next()
    this.events.after(2 * DIAL_TRIPS * first.link.controlDelayUs(), () => {
      const via = this.#network.at(first.link.to)
      const second = via !== undefined && first.other.peer.isMember ? via.#legTo(peer.id) : undefined
      const other = second && this.#network.at(second.link.to)
      // The peer is reachable only if it has a libp2p reservation at the relay. A reservation lasts only as long as the
      // connection on which it was made, so it is lost when the relay restarts.
      const isReserved = other !== undefined && other.#relays.includes(relay) && second?.other.peer.isMember === true
      if (!isResponsive(first) || (isReserved && !isResponsive(second))) return this.events.after(DIAL_TIMEOUT_US, next)
      if (!isReserved) return next()
      this.#network.connect(this, other, false, [first, second])
      // If the connection did not open at once, fail the dial after a timeout, because it may never open. It may be
      // waiting for an older connection of the same peer to time out, and a connection to the relay may break
      // meanwhile.
      if (peer.ends.length === 0) this.events.after(DIAL_TIMEOUT_US, failed)
    })
  }

  /** Dials a peer directly now and then, for as long as this relayed connection is open. */
  seekDirectRoute(end: ConnectionEnd): void {
    this.events.after(DIRECT_EVERY_US, () => {
      if (!end.isOpen) return
      this.#dialDirectly(end.peer)
      this.seekDirectRoute(end)
    })
  }

  #dialDirectly({ addresses, id }: PeerState): void {
    this.#dial(
      addresses,
      id,
      () => {},
      (other) => {
        this.#network.connect(this, other, false)
      }
    )
  }

  /** Dials all addresses in parallel. The first one that leads to the expected peer is used. */
  #dial(
    addresses: readonly string[],
    expected: PeerId,
    failed: DialFailed,
    reached: (other: VirtualTransport) => void
  ): void {
    const reasons: string[] = []
    let isReached = false
    let areAllRefused = true
    for (const address of addresses) {
      this.#dialOne(
        address,
        expected,
        (reason, refused) => {
          areAllRefused &&= refused
          if (reasons.push(reason) === addresses.length) failed(reasons.join('; '), areAllRefused)
        },
        (other) => {
          if (!isReached) reached(other)
          isReached = true
        }
      )
    }
  }

  #dialOne(
    address: string,
    expected: PeerId | undefined,
    failed: DialFailed,
    reached: (other: VirtualTransport) => void
  ): void {
    const link = this.#network.link(this.address, address)
    this.events.after(DIAL_TRIPS * link.controlDelayUs(), () => {
      if (!this.#isAlive) return
      const other = this.#network.at(address)
      const isSilent =
        link.isCut ||
        this.#network.link(address, this.address).isCut ||
        this.#network.isUnreachable(address) ||
        this.#network.isHidden(address, this.address)
      if (isSilent)
        this.events.after(DIAL_TIMEOUT_US, () => {
          failed(`no response within ${DIAL_TIMEOUT_US / 1000} ms`, false)
        })
      else if (other === this) failed(DIALLED_SELF, false)
      else if (other === undefined) failed(`nothing listens at ${address}`, true)
      else if (expected !== undefined && other.self !== expected) failed(UNEXPECTED_PEER, false)
      else reached(other)
    })
  }

  hangUp(peerId: PeerId): void {
    // Close in a later simulation event, so that frames that the node sends in the current turn
    // are still delivered, as in the real transport.
    this.events.after(0, () => {
      for (const end of [...(this.#peers.get(peerId)?.ends ?? [])]) end.close('closed by this node')
    })
  }

  /**
   * Marks a peer as trusted. Unlike the real transport, this one needs no memory cap for non-members' partly received
   * frames, because frames arrive complete.
   */
  trust(peer: PeerId, isMember = true): void {
    Object.assign(this.peer(peer), { isTrusted: true, isMember })
  }

  useRelays(peers: readonly PeerId[]): void {
    this.#relays = peers.slice(0, RELAYS_MAX)
  }

  relayOf(peer: PeerId): PeerId | undefined {
    return this.#peers.get(peer)?.ends.at(-1)?.link.relay
  }

  /**
   * Looks up a peer's addresses. As in a real DHT, the query travels over existing connections, and only a process that
   * is connected to the peer knows its current addresses.
   */
  findAddresses(peer: PeerId): void {
    const found = this.#network.lookUp(this, peer)
    if (found === undefined) return
    const delayUs = FIND_TRIPS * this.#network.link(this.address, found.address).controlDelayUs()
    this.events.after(delayUs, () => {
      this.notify({ kind: 'peer-found', peer, multiaddrs: found.multiaddrs() })
    })
  }

  discover(): void {} // simulated nodes join by address

  sendSnapshot(peerId: PeerId, frames: SnapshotFrames, done: (error: string | undefined) => void): void {
    const [end] = this.peer(peerId).ends
    if (end === undefined)
      this.events.after(0, () => {
        if (this.#isAlive) done('the peer is not connected')
      })
    else this.#network.openSnapshot(end, frames, done)
  }

  snapshotNext(stream: number): void {
    this.#network.snapshot(this, stream)?.next()
  }

  snapshotClose(stream: number, error: string | undefined): void {
    this.#network.snapshot(this, stream)?.respond(error)
  }
}
