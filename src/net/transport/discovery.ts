import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import * as raw from 'multiformats/codecs/raw'
import { peerIdFromString } from '@libp2p/peer-id'
import type { Multiaddr as Libp2pMultiaddr } from '@multiformats/multiaddr'
import { exponentialDelays, isPeerId, messageOf, toPeerId } from '../../base/index.ts'
import type { Logger, PeerId } from '../../base/index.ts'
import type { TransportInput } from '../../ports/index.ts'
import { addressesOfPeer, toMultiaddr } from './addresses.ts'
import { withJitter } from './dht.ts'
import type { Node } from './libp2p-node.ts'
import type { TransportLimits } from './options.ts'

export interface DiscoveryHost {
  readonly node: Node
  readonly limits: TransportLimits
  readonly log: Logger
  readonly self: PeerId
  deliver(input: TransportInput): void
  storedAddresses(peer: PeerId): Promise<Libp2pMultiaddr[]>
}

/**
 * The time of each peer's last address lookup is remembered, to avoid repeating the lookup too soon. At most this many
 * peers are remembered.
 */
const LOOKUPS_REMEMBERED_MAX = 1024
/** Maximum number of responses for one `findAddresses`. More would only come from faulty or malicious peers. */
const RESPONSES_MAX = 8
/**
 * With more connected peers than this, failed rounds back off exponentially. Such a round has probably timed out on
 * overloaded peers, to whose load each retry adds.
 */
const FEW_PEERS_MAX = 5

/**
 * Finds the cluster's nodes in the DHT. All nodes of a cluster publish a provider record under the same key: the hash
 * of the cluster's id, here called the rendezvous. This class publishes this node's record, searches for the records of
 * other nodes, and looks up the addresses of peers. Only successes are reported, as `peer-found`.
 */
export class DhtDiscovery {
  readonly #host: DiscoveryHost
  readonly #searches = new Set<AbortController>()
  readonly #lookups = new Map<PeerId, number>()
  #lookupsRunning = 0
  #rendezvous: string | undefined
  #roundRunning = false
  #roundCount = 0
  #lastRoundAtMs = -Infinity
  #roundTimer: NodeJS.Timeout | undefined
  /** The time at which a peer last accepted our provider record, or undefined if no peer has accepted it yet. */
  #providedAtMs: number | undefined
  /**
   * Whether another round of searching and publishing must follow, because something has changed since the current
   * round began.
   */
  #isRoundDue = false
  #isStopped = false

  constructor(host: DiscoveryHost) {
    this.#host = host
  }

  /**
   * Searches for members. This can be called repeatedly. If this node has connections and its record is published, it
   * searches at most once every `discoverySpacingMs`.
   */
  discover(rendezvous: string): void {
    const { node, limits } = this.#host
    if (this.#rendezvous !== rendezvous) this.#providedAtMs = undefined
    this.#rendezvous = rendezvous
    const sinceMs = performance.now() - this.#lastRoundAtMs
    if (this.#providedAtMs !== undefined && sinceMs < limits.discoverySpacingMs && node.getPeers().length > 0) return
    this.#isRoundDue = true
    this.#scheduleRound(0)
  }

  /**
   * Schedules a discovery round if this node's DHT provider record is still unpublished. The new peer may accept it,
   * and may know other members.
   */
  onPeerConnected(): void {
    if (this.#rendezvous === undefined || this.#providedAtMs !== undefined) return
    this.#isRoundDue = true
    this.#scheduleRound(this.#host.limits.discoveryDelayMs)
  }

  findAddresses(peer: PeerId): void {
    const { limits, log } = this.#host
    const nowMs = performance.now()
    if (nowMs - (this.#lookups.get(peer) ?? -Infinity) < limits.lookupSpacingMs) return
    if (this.#lookupsRunning >= limits.lookupsMax) return
    if (this.#lookups.size >= LOOKUPS_REMEMBERED_MAX) this.#lookups.clear()
    this.#lookups.set(peer, nowMs)
    this.#lookupsRunning++
    this.#findAddresses(peer)
      .catch((error: unknown) => {
        log.debug('the DHT does not know where a peer is', { peer, reason: messageOf(error) })
      })
      .finally(() => {
        this.#lookupsRunning--
      })
  }

  stop(): void {
    clearTimeout(this.#roundTimer)
    this.#rendezvous = undefined
    this.#isStopped = true
    for (const search of this.#searches) search.abort()
  }

  /**
   * Yields a search's results until it times out or this node stops. Each search has its own controller: with a single
   * one for the node's lifetime, `AbortSignal.any` would leak memory for every signal derived from it.
   */
  async *#withTimeout<T>(search: (signal: AbortSignal) => AsyncIterable<T>): AsyncGenerator<T> {
    const controller = new AbortController()
    using _timer = setTimeout(() => controller.abort(), this.#host.limits.lookupTimeoutMs).unref()
    this.#searches.add(controller)
    if (this.#isStopped) controller.abort()
    try {
      yield* search(controller.signal)
    } finally {
      this.#searches.delete(controller)
    }
  }

  /** Looks up a peer's addresses in the DHT. Bypasses the local peer store, which would return the old addresses. */
  async #findAddresses(peer: PeerId): Promise<void> {
    const { node, limits } = this.#host
    const found = new Set<string>()
    let responses = 0
    try {
      for await (const event of this.#withTimeout((signal) =>
        node.services.dht.findPeer(peerIdFromString(peer), { useCache: false, signal })
      )) {
        if (event.name !== 'FINAL_PEER') continue
        for (const address of event.peer.multiaddrs) found.add(address.toString())
        if (++responses >= RESPONSES_MAX) break
      }
    } catch (error) {
      if (responses === 0) throw error // after at least one response, the lookup only ended early
    }
    // Report new addresses first, because a peer is only looked up when it is unreachable at the known ones.
    const stored = new Set((await this.#host.storedAddresses(peer)).map(String))
    const addresses = addressesOfPeer(peer, [...found], limits.addressesPerPeerMax)
    const { old = [], fresh = [] } = Object.groupBy(addresses, (each) => (stored.has(String(each)) ? 'old' : 'fresh'))
    this.#report(peer, [...fresh, ...old])
  }

  #scheduleRound(delayMs: number): void {
    if (this.#rendezvous === undefined) return
    const { lookupSpacingMs, discoverySpacingMs, discoveryIntervalMs } = this.#host.limits
    const backsOff = this.#providedAtMs === undefined && this.#host.node.getPeers().length > FEW_PEERS_MAX
    const spacingMs = backsOff
      ? exponentialDelays(discoverySpacingMs, discoveryIntervalMs)(this.#roundCount + 1)
      : lookupSpacingMs
    clearTimeout(this.#roundTimer)
    this.#roundTimer = setTimeout(
      () => {
        void this.#round()
      },
      Math.max(delayMs, this.#lastRoundAtMs + spacingMs - performance.now(), 0)
    )
    this.#roundTimer.unref()
  }

  async #round(): Promise<void> {
    const rendezvous = this.#rendezvous
    if (rendezvous === undefined || this.#roundRunning) return
    this.#roundRunning = true
    this.#roundCount++
    this.#isRoundDue = false
    this.#lastRoundAtMs = performance.now()
    try {
      const cid = CID.createV1(raw.code, await sha256.digest(new TextEncoder().encode(rendezvous)))
      await this.#findProviders(cid)
      const dueAtMs = (this.#providedAtMs ?? -Infinity) + this.#host.limits.discoveryIntervalMs
      if (performance.now() >= dueAtMs && (await this.#provide(cid)) && this.#rendezvous === rendezvous)
        this.#providedAtMs = performance.now()
    } catch (error) {
      this.#host.log.debug('the DHT cannot be searched', { reason: messageOf(error) })
    } finally {
      this.#roundRunning = false
    }
    const { discoveryDelayMs, discoveryRetryMs, discoveryIntervalMs } = this.#host.limits
    if (this.#isRoundDue) this.#scheduleRound(discoveryDelayMs)
    else this.#scheduleRound(this.#providedAtMs === undefined ? discoveryRetryMs : withJitter(discoveryIntervalMs))
  }

  async #findProviders(cid: CID): Promise<void> {
    const { node, self, limits } = this.#host
    const seen = new Set<string>([self])
    try {
      for await (const event of this.#withTimeout((signal) => node.services.dht.findProviders(cid, { signal }))) {
        if (event.name !== 'PROVIDER') continue
        for (const { id, multiaddrs } of event.providers) {
          const text = id.toString()
          if (seen.has(text) || !isPeerId(text)) continue
          seen.add(text)
          const peer = toPeerId(text)
          const given = addressesOfPeer(peer, multiaddrs.map(String), limits.addressesPerPeerMax)
          this.#report(peer, given.length > 0 ? given : await this.#host.storedAddresses(peer))
        }
      }
    } catch (error) {
      this.#host.log.debug('the search for members in the DHT ended early', { reason: messageOf(error) })
    }
  }

  /** Publishes this node's provider record. Returns true if a peer accepted it. */
  async #provide(cid: CID): Promise<boolean> {
    let isAccepted = false
    try {
      for await (const event of this.#withTimeout((signal) => this.#host.node.services.dht.provide(cid, { signal }))) {
        if (event.name === 'PEER_RESPONSE' && event.messageName === 'ADD_PROVIDER') isAccepted = true
      }
    } catch (error) {
      this.#host.log.debug('the provider record of this node could not be published in the DHT', {
        reason: messageOf(error)
      })
    }
    return isAccepted
  }

  #report(peer: PeerId, addresses: readonly Libp2pMultiaddr[]): void {
    if (peer === this.#host.self || addresses.length === 0) return
    this.#host.deliver({ kind: 'peer-found', peer, multiaddrs: addresses.map(toMultiaddr) })
  }
}
