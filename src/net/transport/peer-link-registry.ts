import { setTimeout as wait } from 'node:timers/promises'
import { peerIdFromString } from '@libp2p/peer-id'
import type { Connection } from '@libp2p/interface'
import type { Multiaddr as Libp2pMultiaddr } from '@multiformats/multiaddr'
import { messageOf, toPeerId } from '../../base/index.ts'
import type { Logger, PeerId } from '../../base/index.ts'
import type { TransportInput } from '../../ports/index.ts'
import { addressesOfPeer } from './addresses.ts'
import type { Counters } from './counters.ts'
import type { Dialer } from './dialer.ts'
import { NON_MEMBER_FRAME_BYTES_MAX } from './channel-receiver.ts'
import { NonMemberQueueLimiter } from './non-member-queue-limiter.ts'
import type { Node } from './libp2p-node.ts'
import { PeerLink } from './peer-link.ts'
import type { LinkHost } from './peer-link.ts'
import type { TransportLimits } from './options.ts'
import { PeerProcessIdentifier } from './peer-process-identifier.ts'
import { RelayClient } from './relay-client.ts'

const FLUSH_POLL_MS = 5
/**
 * After its `PeerLink` is removed, a peer stays in libp2p's peer store for at least this many ms, and at most twice as
 * long. The delay is needed because libp2p reads the peer's protocols from the store after the disconnection, in order
 * to notify the services that use those protocols.
 */
const FORGET_STORED_AFTER_MS = 5000

export interface PeerLinksOptions extends Pick<LinkHost, 'limits' | 'counters' | 'log' | 'dialer'> {
  readonly node: Node
  readonly deliver: (input: TransportInput) => void
}

/** All peers that are connected, known or being dialled, by peer id. */
export class PeerLinkRegistry implements LinkHost {
  readonly limits: TransportLimits
  readonly counters: Counters
  readonly log: Logger
  readonly dialer: Dialer
  readonly processIdentifier: PeerProcessIdentifier
  readonly relays: RelayClient
  readonly nonMemberSpace = { freeBytes: NON_MEMBER_FRAME_BYTES_MAX }
  readonly nonMemberQueues = new NonMemberQueueLimiter()
  readonly deliver: (input: TransportInput) => void
  readonly #node: Node
  readonly #links = new Map<string, PeerLink>()
  /** Peers without a link that are still in libp2p's peer store, and the time at which each may be removed from it. */
  readonly #unlinked = new Map<PeerId, number>()
  #unlinkedTimer: NodeJS.Timeout | undefined
  #announcements = 0
  #hasWarned = false

  constructor(options: PeerLinksOptions) {
    this.limits = options.limits
    this.counters = options.counters
    this.log = options.log
    this.dialer = options.dialer
    this.deliver = options.deliver
    this.#node = options.node
    this.processIdentifier = new PeerProcessIdentifier(options.node, options.limits)
    this.relays = new RelayClient(this, options.node.services.relay)
  }

  /** How many times a connected peer has been announced to the node (as a `peer-connected` input). */
  get announcements(): number {
    return this.#announcements
  }

  nextAnnouncement(): number {
    return ++this.#announcements
  }

  get(peer: string): PeerLink | undefined {
    return this.#links.get(peer)
  }

  filter(isWanted: (link: PeerLink) => boolean): PeerLink[] {
    return [...this.#links.values()].filter(isWanted)
  }

  get count(): number {
    return this.#links.size
  }

  /**
   * Returns the link of a peer, and creates it if necessary. At the limit of `peersMax`, the new link replaces an idle
   * one (not connected and not being dialled). If no link is idle then, returns undefined.
   */
  getOrAdd(peer: PeerId): PeerLink | undefined {
    let link = this.#links.get(peer)
    if (link !== undefined) return link
    if (this.#links.size >= this.limits.peersMax && !this.#freeCapacity()) {
      if (!this.#hasWarned) this.log.warn('too many peers; new ones are ignored', { peersMax: this.limits.peersMax })
      this.#hasWarned = true
      return undefined
    }
    link = new PeerLink(peer, this)
    this.#links.set(peer, link)
    return link
  }

  /** Adds an open connection, dialled by either side. Returns undefined if there are too many peers. */
  addConnection(connection: Connection): PeerLink | undefined {
    const link = this.getOrAdd(toPeerId(connection.remotePeer.toString()))
    if (link === undefined) {
      connection.abort(new Error('too many peers'))
      this.#forgetStored(toPeerId(connection.remotePeer.toString()))
      return undefined
    }
    link.add(connection)
    link.forgetIfIdle() // the connection may already be closed
    return link
  }

  #freeCapacity(): boolean {
    const idle = this.#links.values().find((link) => link.idle)
    if (idle !== undefined) this.forget(idle)
    return idle !== undefined
  }

  fullestQueue(): { readonly used: number; readonly limit: number } {
    let fullest = { used: 0, limit: this.limits.sendQueueBytesMax }
    for (const link of this.#links.values()) {
      for (const { queuedBytes: used, queuedBytesMax: limit } of link.channels)
        if (used / limit > fullest.used / fullest.limit) fullest = { used, limit }
    }
    return fullest
  }

  /** Sends all queued frames to connected peers. Waits until all of them are sent, but for at most `timeoutMs`. */
  async flush(timeoutMs: number): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs
    for (const link of this.#links.values()) link.flush()
    while ([...this.#links.values()].some(({ queued }) => queued > 0) && performance.now() < deadlineMs)
      await wait(FLUSH_POLL_MS)
  }

  drop(): void {
    for (const link of this.#links.values()) link.drop()
    clearInterval(this.#unlinkedTimer)
  }

  forget(link: PeerLink): void {
    if (this.#links.get(link.peer) !== link) return
    this.#links.delete(link.peer)
    this.#forgetStored(link.peer)
  }

  /**
   * Removes a peer from libp2p's peer store after a while, unless it has a link again. Otherwise the store would keep
   * some 8 KiB for every peer that ever connected.
   */
  #forgetStored(peer: PeerId): void {
    this.#unlinked.set(peer, performance.now() + FORGET_STORED_AFTER_MS)
    this.#unlinkedTimer ??= setInterval(() => {
      for (const [each, dueMs] of this.#unlinked) {
        if (dueMs > performance.now()) continue
        this.#unlinked.delete(each)
        if (!this.#links.has(each)) void this.#deleteStored(each)
      }
      if (this.#unlinked.size > 0) return
      clearInterval(this.#unlinkedTimer)
      this.#unlinkedTimer = undefined
    }, FORGET_STORED_AFTER_MS).unref()
  }

  /**
   * Deletes a peer from libp2p's peer store. The id may be invalid, because it may come from another node's request to
   * probe a member. In this case, `peerIdFromString` throws.
   */
  async #deleteStored(peer: PeerId): Promise<void> {
    try {
      // Deletes the peer's provider records first: kad-dht 16 fails a whole GET_PROVIDERS request if one provider is
      // missing from the peer store.
      await this.#node.services.records.deleteProvider(peer)
      await this.#node.peerStore.delete(peerIdFromString(peer))
    } catch (error) {
      this.log.debug('the peer store does not forget a peer', { peer, reason: messageOf(error) })
    }
  }

  /** Number of peers in libp2p's peer store, with or without a link. */
  async storedCount(): Promise<number> {
    return (await this.#node.peerStore.all()).length
  }

  async storedAddresses(peer: PeerId): Promise<Libp2pMultiaddr[]> {
    try {
      const { addresses } = await this.#node.peerStore.get(peerIdFromString(peer))
      return addressesOfPeer(
        peer,
        addresses.map(({ multiaddr }) => multiaddr.toString()),
        this.limits.addressesPerPeerMax
      )
    } catch {
      return [] // the peer store throws for a peer it does not know
    }
  }
}
