import type { Multiaddr, PeerId, Prng } from '../../src/base/index.ts'
import { channelLimits, snapshotLimits } from '../../src/ports/index.ts'
import type { ChannelLimits, ChannelName, SnapshotFrames } from '../../src/ports/index.ts'
import type { EventQueue } from '../kernel/event-queue.ts'
import { RelayedLink } from './relayed-link.ts'
import { isResponsive, connectEnds } from './connection.ts'
import type { ConnectionEnd } from './connection.ts'
import { VirtualLink } from './link.ts'
import type { LinkHost } from './link.ts'
import { calmLink } from './link-options.ts'
import type { LinkOptions } from './link-options.ts'
import { NameServer } from './name-server.ts'
import { SnapshotStream } from './snapshot-stream.ts'
import type { SnapshotHost } from './snapshot-stream.ts'
import type { Legs, TransportNetwork, VirtualTransport } from './virtual-transport.ts'

export { VirtualTransport } from './virtual-transport.ts'

/**
 * If a connected peer connects again, the process on the older connection has this many µs to respond. Otherwise the
 * newer connection replaces the older one. The real transport has the same limit
 * (src/net/transport/peer-process-identifier.ts).
 */
const INCUMBENT_RESPONSE_US = 1_500_000
/** Maximum size in bytes of a frame of random bytes that `garble` injects. */
const GARBLE_BYTES_MAX = 512

/**
 * All links between the addresses of one simulation. Open connections are ordered and reliable, like TCP. Each
 * direction of each link has its own options, faults and random numbers.
 */
export class VirtualNetwork implements LinkHost, SnapshotHost, TransportNetwork {
  readonly events: EventQueue
  readonly limits: ChannelLimits
  readonly names = new NameServer()
  /** Whether transports relay for each other (`Scenario.circuitRelay`). */
  hasRelays = false
  distanceUs: LinkHost['distanceUs']
  looksLocal: TransportNetwork['looksLocal'] = () => false
  /** Tests can replace this function to lose specific frames. */
  isLost: (from: PeerId, to: PeerId, channel: ChannelName) => boolean = () => false
  onSent: ((from: VirtualTransport, to: PeerId, channel: ChannelName, payload: Uint8Array) => void) | undefined
  onDelivered: ((to: VirtualTransport, from: PeerId, channel: ChannelName, payload: Uint8Array) => void) | undefined
  readonly #seed: string
  #common: LinkOptions
  readonly #endpoints = new Map<string, VirtualTransport>()
  readonly #unreachable = new Set<string>()
  readonly #poweredOff = new Set<string>()
  readonly #links = new Map<string, Map<string, VirtualLink>>()
  readonly #cuts = new Set<VirtualLink>()
  readonly #snapshots = new Map<number, SnapshotStream>()
  /** For each address behind NAT, the number of its private network ("home"). */
  #homes: ReadonlyMap<string, number> | undefined
  #snapshotCount = 0
  #unsettledCount = 0

  /**
   * @param seed determines all random choices of the network
   * @param options the default options of all links
   * @param limits the limits of the send queues, in which frames wait for a slow link or for a dial to complete
   */
  constructor(events: EventQueue, seed: string, options: LinkOptions, limits: ChannelLimits = channelLimits) {
    this.events = events
    this.#seed = seed
    this.#common = options
    this.limits = limits
  }

  /**
   * The number of pending promises that snapshot streams are waiting for. The simulation lets them settle before it
   * runs the next event.
   */
  get unsettledCount(): number {
    return this.#unsettledCount
  }

  attach(endpoint: VirtualTransport): void {
    this.#endpoints.set(endpoint.address, endpoint)
  }

  detach(endpoint: VirtualTransport): void {
    if (this.#endpoints.get(endpoint.address) === endpoint) this.#endpoints.delete(endpoint.address)
  }

  at(address: string): VirtualTransport | undefined {
    return this.#endpoints.get(address)
  }

  isUnreachable(address: string): boolean {
    return this.#unreachable.has(address) || this.isPoweredOff(address)
  }

  isPoweredOff(address: string): boolean {
    return this.#poweredOff.has(address)
  }

  /**
   * The machine at an address loses power: its connections end without notice, and dials time out. The caller ends its
   * process.
   */
  powerOff(address: string): void {
    this.#poweredOff.add(address)
    const ends = this.at(address)?.ends() ?? []
    // All fall silent first, because a relayed connection that ends would say so over a direct one.
    for (const end of ends) end.isSilent = true
    for (const end of ends) end.vanish()
  }

  /** From now on, the machine refuses dials, and resets each old connection on which a frame arrives. */
  powerOn(address: string): void {
    this.#poweredOff.delete(address)
  }

  /** Whether `setHomes` was called, even if all nodes are public now. */
  get hasHomes(): boolean {
    return this.#homes !== undefined
  }

  /**
   * Puts each group of addresses behind a NAT router of its own, and makes all others public. Connections that neither
   * side could dial now are reset, and transports begin to relay for each other.
   */
  setHomes(homes: ReadonlyArray<readonly string[]>): void {
    this.hasRelays = true
    this.#homes = new Map(homes.flatMap((addresses, home) => addresses.map((address) => [address, home] as const)))
    for (const endpoint of this.#endpoints.values())
      for (const end of endpoint.ends())
        if (end.link.relay === undefined && !this.hasDirectRoute(end.link.from, end.link.to)) end.reset('reset')
  }

  isHidden(address: string, from: string): boolean {
    const home = this.#homes?.get(address)
    return home !== undefined && home !== this.#homes?.get(from)
  }

  /** Whether NAT lets at least one of two addresses dial the other. */
  hasDirectRoute(one: string, other: string): boolean {
    return !this.isHidden(one, other) || !this.isHidden(other, one)
  }

  /** From now on, dials to this address time out instead of being refused. */
  makeUnreachable(address: string): void {
    this.#unreachable.add(address)
  }

  /**
   * Moves the process at an address to a new one, if a process is running there. Its connections die silently, and the
   * old address becomes unreachable. Cuts and options of the old address's links do not apply to the new one.
   */
  readdress(from: string, to: string): void {
    this.makeUnreachable(from)
    const endpoint = this.at(from)
    if (endpoint === undefined) return
    for (const end of endpoint.ends()) {
      end.blackhole()
      end.other.blackhole()
    }
    this.detach(endpoint)
    endpoint.address = to
    this.attach(endpoint)
  }

  lookUp(requester: VirtualTransport, peer: PeerId): VirtualTransport | undefined {
    const reached = new Set([requester])
    for (const endpoint of reached) {
      for (const end of endpoint.ends()) {
        const other = isResponsive(end) ? this.at(end.link.to) : undefined
        if (other?.self === peer) return other
        if (other !== undefined) reached.add(other)
      }
    }
    return undefined
  }

  link(from: string, to: string): VirtualLink {
    const links = this.#links.getOrInsertComputed(from, () => new Map())
    return links.getOrInsertComputed(to, () => new VirtualLink(this, this.#seed, from, to, this.#common))
  }

  /** Sets the default options of all links. */
  setDefault(options: LinkOptions): void {
    this.#common = options
    for (const link of this.#allLinks()) link.rebase(options)
  }

  /**
   * Overrides options for one direction of a link, on top of earlier overrides. Passing undefined restores the
   * defaults.
   */
  setLink(from: string, to: string, options: Partial<LinkOptions> | undefined): void {
    this.link(from, to).configure(this.#common, options)
  }

  /** Resets all links to the default options. */
  resetLinks(): void {
    for (const link of this.#allLinks()) link.configure(this.#common, undefined)
  }

  /** Resets all links to options without frame loss or long delays. Links that are cut stay cut. */
  calm(): void {
    this.#common = calmLink
    this.resetLinks()
  }

  isCut(from: string, to: string): boolean {
    return this.link(from, to).isCut
  }

  /** Cuts the link from `from` to `to`, in this direction only. */
  cut(from: string, to: string): void {
    const link = this.link(from, to)
    link.isCut = true
    this.#cuts.add(link)
  }

  /**
   * Ends all cuts and half-open connections. Connections that have lost frames are reset, so that both sides reconnect.
   */
  heal(): void {
    for (const link of this.#cuts) link.isCut = false
    this.#cuts.clear()
    for (const endpoint of this.#endpoints.values())
      for (const end of endpoint.ends()) if (!this.isPoweredOff(end.link.to)) end.repair()
  }

  /** Breaks the connections between two addresses; frames in flight are lost. */
  reset(from: string, to: string): void {
    for (const end of this.#ends(from, to)) end.reset('reset')
  }

  /**
   * `to` closes its connection with `from`, but `from` notices only after `forUs`; frames that `from` sends until then
   * are lost.
   */
  halfOpen(from: string, to: string, forUs: number): void {
    for (const end of this.#ends(from, to)) end.makeHalfOpen(forUs)
  }

  /**
   * A firewall or a NAT forgets the open connections between two addresses, and silently drops their packets; new
   * connections work.
   */
  forgetFlows(from: string, to: string): void {
    for (const end of this.#ends(from, to)) {
      end.blackhole()
      end.other.blackhole()
    }
  }

  /**
   * Every frame that `from` sends to `to` on `channel` during the next `forUs` is delivered a second time, `delayUs`
   * after it was sent. This happens even if the connection has been replaced since then, or the same peer runs in a new
   * process.
   */
  replay(from: string, to: string, channel: ChannelName, forUs: number, delayUs: number): void {
    this.link(from, to).record(channel, forUs, delayUs)
  }

  /** Delivers a frame of random bytes from an authenticated peer, if the two are connected when it arrives. */
  garble(from: string, to: string, channel: ChannelName, random: Prng): void {
    const payload = Buffer.alloc(random.between(1, Math.min(GARBLE_BYTES_MAX, this.limits[channel].frameBytesMax)))
    for (let at = 0; at < payload.length; at++) payload[at] = random.below(256)
    this.forge(from, to, channel, payload)
  }

  /** Delivers a frame that `from` never sent, if the two are connected when it arrives. */
  forge(from: string, to: string, channel: ChannelName, payload: Uint8Array): void {
    const sender = this.at(from)?.self
    const receiver = this.at(to)?.self
    if (sender === undefined || receiver === undefined) return
    const link = this.link(from, to)
    this.events.after(link.controlDelayUs(), () => {
      this.inject(link, sender, receiver, channel, payload)
    })
  }

  inject(link: VirtualLink, from: PeerId, to: PeerId, channel: ChannelName, payload: Uint8Array): void {
    const receiver = this.at(link.to)
    if (link.isCut || this.at(link.from)?.self !== from || receiver?.self !== to) return
    if (this.#ends(link.from, link.to).some((end) => end.isHealthy)) receiver.receive(from, channel, payload)
  }

  connect(dialler: VirtualTransport, dialled: VirtualTransport, isRequested: boolean, legs?: Legs): void {
    const own = dialler.peer(dialled.self)
    const others = dialled.peer(dialler.self)
    const rivals = [
      ...own.ends.filter((end) => end.other.owner !== dialled),
      ...others.ends.filter((end) => end.other.owner !== dialler)
    ]
    if (rivals.length > 0) {
      this.#compete(dialler, dialled, rivals, () => {
        if (legs?.every(isResponsive) !== false) this.connect(dialler, dialled, isRequested, legs)
      })
      return
    }
    const isConnected = own.ends.some((end) => end.isHealthy && (legs !== undefined || end.link.relay === undefined))
    const dead = [...own.ends, ...others.ends]
    if (!isConnected) {
      // Each side pings the other on the old connection, gets no response, and closes it. A relayed connection is
      // closed in favour of a direct one even if it responds.
      this.events.after(INCUMBENT_RESPONSE_US, () => {
        for (const end of dead) end.close('this connection does not respond, but a newer one does')
      })
      const back = legs && new RelayedLink(this, this.#seed, legs[1].other, legs[0].other)
      const forth = legs && new RelayedLink(this, this.#seed, ...legs)
      const otherEnd = { owner: dialled, peer: others, link: back ?? this.link(dialled.address, dialler.address) }
      const end = connectEnds(
        { owner: dialler, peer: own, link: forth ?? this.link(dialler.address, dialled.address) },
        otherEnd
      )
      forth?.bind(end)
      back?.bind(end.other)
      if (legs !== undefined) {
        dialler.seekDirectRoute(end)
        dialled.seekDirectRoute(end.other)
      }
    }
    const remote = ({ address, self }: VirtualTransport): string =>
      legs === undefined ? address : `${legs[0].link.to}/p2p/${legs[0].peer.id}/p2p-circuit/p2p/${self}`
    dialler.onConnected(own, remote(dialled), isRequested || (!isConnected && own.ends.length === 1))
    if (!isConnected) dialled.onConnected(others, remote(dialler), others.ends.length === 1)
  }

  /**
   * Decides between two processes with the same identity: one that is already connected, and one that connects now. If
   * the first one responds, it stays, and the second one is rejected. Otherwise the second one replaces it, after the
   * same timeout as in the real transport.
   */
  #compete(
    dialler: VirtualTransport,
    dialled: VirtualTransport,
    rivals: readonly ConnectionEnd[],
    again: () => void
  ): void {
    if (rivals.some(isResponsive)) {
      if (rivals.some((end) => end.owner === dialler && isResponsive(end))) this.#reject(dialler, dialled)
      if (rivals.some((end) => end.owner === dialled && isResponsive(end))) this.#reject(dialled, dialler)
      return
    }
    const isSilent = rivals.some((end) => end.other.owner.isAlive || end.link.isCut || end.other.link.isCut)
    this.events.after(isSilent ? INCUMBENT_RESPONSE_US : 0, () => {
      for (const end of rivals) end.close('replaced by a later process of this peer')
      if (dialler.isAlive && dialled.isAlive) again()
    })
  }

  /**
   * Tells the process `by` that the connecting process `rival` has the same peer id as a peer that is already
   * connected. `by` can then send one frame to `rival`, with the reason for rejecting it.
   */
  #reject(by: VirtualTransport, rival: VirtualTransport): void {
    const back = this.link(by.address, rival.address)
    by.notify({
      kind: 'duplicate-connected',
      peer: rival.self,
      remote: rival.address as Multiaddr,
      reject: (frame) => {
        this.events.after(back.controlDelayUs(), () => {
          rival.onRejected(by.self, by.address, frame)
        })
      }
    })
  }

  openSnapshot(sender: ConnectionEnd, frames: SnapshotFrames, done: (error: string | undefined) => void): void {
    const { other: receiver, link } = sender
    const reject = (reason: string): void => {
      this.events.after(2 * link.controlDelayUs(), () => {
        if (sender.owner.isAlive) done(reason)
      })
    }
    if (receiver.streams.filter((stream) => stream.receiver === receiver).length >= snapshotLimits.perPeerMax) {
      reject('the other side takes no more streams of this kind')
      return
    }
    if (
      [...this.#snapshots.values()].filter((stream) => stream.receiver.owner === receiver.owner).length >=
      snapshotLimits.totalMax
    ) {
      reject('the receiver aborted: too many snapshots at once')
      return
    }
    const number = ++this.#snapshotCount
    this.#snapshots.set(number, new SnapshotStream(this, number, sender, frames, done))
  }

  snapshot(receiver: VirtualTransport, number: number): SnapshotStream | undefined {
    const stream = this.#snapshots.get(number)
    return stream?.receiver.owner === receiver ? stream : undefined
  }

  forget(stream: SnapshotStream): void {
    this.#snapshots.delete(stream.number)
  }

  await<Result>(promise: Promise<Result>, settled: (result: Result) => void, failed: (error: unknown) => void): void {
    this.#unsettledCount++
    void promise.then(
      (result) => {
        this.#unsettledCount--
        settled(result)
      },
      (error: unknown) => {
        this.#unsettledCount--
        failed(error)
      }
    )
  }

  #ends(from: string, to: string): ConnectionEnd[] {
    const sender = this.at(from)
    const receiver = this.at(to)
    return sender === undefined || receiver === undefined
      ? []
      : sender.peer(receiver.self).ends.filter((end) => end.other.owner === receiver)
  }

  *#allLinks(): Generator<VirtualLink, void, undefined> {
    for (const links of this.#links.values()) yield* links.values()
  }
}
