import { withoutPeer, withPeer } from '../../../base/index.ts'
import type { Multiaddr, Prng } from '../../../base/index.ts'
import { NEIGHBOURS_MAX } from '../../../core/membership/index.ts'
import type { Membership, MemberView } from '../../../core/membership/index.ts'
import type { MemberRecord } from '../../../../protocols/membership/index.ts'
import type { AddressSource, NamedPeer, Resolution } from '../../../ports/index.ts'
import type { PeersContext } from './context.ts'
import { SeedResolver } from './seed-resolver.ts'
import { memberPeers } from '../../../core/cluster-map/index.ts'

/** Milliseconds between two attempts to dial configured and remembered addresses. */
const DIAL_EVERY_MS = 1000
/**
 * The dial interval during the first `START_MS` of a process, in ms. It is short so that nodes that start together find
 * each other quickly.
 */
const DIAL_AT_START_MS = 200
const START_MS = 10_000
/**
 * While the node is starting up, it looks for seed addresses again (by DNS or on the LAN) this many ms after the last
 * result. Later, `RESOLVE_EVERY_MS` applies instead.
 */
const RESOLVE_AT_START_MS = 500
const RESOLVE_EVERY_MS = 2000
/**
 * After the node's first `START_MS` of running, a scheduled dial may be this many ms late. So an idle node need not
 * wake up only to dial: it can dial when something else wakes it.
 */
const TIMER_SLACK_MS = 1000
/**
 * For this many ms after its start, a node does not dial the nodes that the configuration file lists after it, but
 * waits for them to dial it. Otherwise two nodes that are started together would open two connections to each other,
 * and opening a connection is costly (`docs/internals/measurements.md`, "Connection cost").
 */
const DIAL_WAIT_MS = 2000
/** Milliseconds between two attempts to find members whose addresses are unknown, while other members are connected. */
const DIAL_FOR_UNKNOWN_EVERY_MS = 10_000
/**
 * How many addresses are dialled at one time in a cluster that is too large for a full mesh. One node that responds is
 * enough, because it knows all members. The other addresses are tried later.
 */
const DIALS_AT_ONCE_MAX = NEIGHBOURS_MAX

/**
 * Finds the other nodes after a start. It dials the nodes in the configuration file until all are connected. It also
 * dials the addresses of its `SeedResolver` and those on its disk until one peer of the cluster is connected.
 * `Membership` dials all other members.
 */
export class PeerDiscovery {
  readonly sources: SeedResolver
  readonly #node: PeersContext
  readonly #membership: Membership
  readonly #random: Prng
  /** Addresses from disk, dialled until a peer of the cluster is connected. */
  readonly #remembered: readonly Multiaddr[]
  /** The addresses that this node had when it last met a peer of its cluster. Another node may have them now. */
  ownAddresses: readonly Multiaddr[]
  /**
   * Whether the last attempt to dial missing nodes left the peer ids out of the addresses, so that each dial accepted
   * whichever peer responded.
   */
  #acceptsAnyPeer = false
  readonly #startedMs: number
  /** The earliest time of the next attempt to find members whose addresses are unknown. */
  #dialForUnknownAtMs = -Infinity
  /** The earliest time at which `#dialJoinAddresses` may next dial the configured addresses of the cluster to join. */
  #dialJoinAtMs = -Infinity

  constructor(
    node: PeersContext,
    membership: Membership,
    remembered: readonly MemberRecord[],
    random: Prng,
    nowMs: number
  ) {
    const { options } = node
    this.#node = node
    this.#membership = membership
    this.#random = random
    this.sources = new SeedResolver(node)
    this.#remembered = remembered.flatMap(({ peer, multiaddrs }) =>
      peer === options.peer ? [] : multiaddrs.map((multiaddr) => withPeer(multiaddr, peer))
    )
    this.ownAddresses = remembered.find(({ peer }) => peer === options.peer)?.multiaddrs ?? []
    this.#startedMs = nowMs
    const timer = node.timers.add('dial missing nodes', (atMs) => {
      if (this.#isStarting(atMs)) timer.start(atMs + DIAL_AT_START_MS)
      else timer.start(atMs + DIAL_EVERY_MS, atMs + DIAL_EVERY_MS + TIMER_SLACK_MS)
      this.#dialMissing(atMs)
    })
    timer.start(nowMs)
  }

  /** Called when an address source was resolved. Its new addresses are dialled at once. */
  onResolved(source: AddressSource, resolution: Resolution, nowMs: number): void {
    this.#dialUnconnected(this.sources.onResolved(source, resolution, nowMs))
  }

  #isStarting(atMs: number): boolean {
    return atMs - this.#startedMs < START_MS
  }

  /**
   * Whether this process has just started. If so, it does not dial the nodes listed after it in the configuration file,
   * because they dial it.
   */
  waitsForDials(nowMs: number): boolean {
    return this.#node.options.origin.kind === 'named' && nowMs - this.#startedMs < DIAL_WAIT_MS
  }

  /**
   * Dials configured nodes that are not connected. In any of the following cases, it also looks for peers by DNS or on
   * the LAN, and dials other known addresses:
   * - No peer of the cluster is connected.
   * - At least half of the members are absent.
   * - The cluster map lists a member that this node has never heard of. That member may have restarted without knowing
   * any other node.
   */
  #dialMissing(nowMs: number): void {
    const { cluster, effects, options } = this.#node
    const { origin, name: self } = options
    if (origin.kind === 'named') {
      const present = new Set(cluster.handshakes.names())
      const own = origin.peers.findIndex((peer) => peer.name === self)
      const wanted = this.waitsForDials(nowMs) ? origin.peers.slice(0, own) : origin.peers
      const missing = wanted.filter(({ name }) => name !== self && !present.has(name))
      for (const { multiaddr } of this.#isMesh(origin.peers.length) ? missing : this.#sampleAbsent(missing))
        effects.emit({ kind: 'dial', multiaddr })
    }
    if (this.#membership.usesOverlay) this.#dialAdmitters()
    if (this.waitsForDials(nowMs)) return
    if (cluster.handshakes.accepted().length > 0) {
      if (nowMs < this.#dialForUnknownAtMs) return
      if (!(this.#isMemberUnknown || this.#isInMinority)) return this.#dialJoinAddresses(nowMs)
      this.#dialForUnknownAtMs = nowMs + DIAL_FOR_UNKNOWN_EVERY_MS
    }
    // After some time alone, accept any peer at a known address: a router that lost power may have given the nodes each
    // other's addresses.
    this.#acceptsAnyPeer = !this.#acceptsAnyPeer && !this.#isStarting(nowMs)
    this.sources.resolve(this.#isStarting(nowMs) ? RESOLVE_AT_START_MS : RESOLVE_EVERY_MS, nowMs)
    const known = [...this.sources.toDial(nowMs), ...this.#remembered]
    this.#dialUnconnected(this.#acceptsAnyPeer ? this.#addressesWithoutPeer(known) : known)
  }

  /** Dials, in parallel, the addresses that belong to no connected member. */
  #dialUnconnected(candidates: readonly Multiaddr[]): void {
    const { transport, effects } = this.#node
    const connected = new Set(
      this.#membership.members().flatMap(({ record }) => (transport.isConnected(record.peer) ? record.multiaddrs : []))
    )
    const addresses = candidates.filter((multiaddr) => !connected.has(withoutPeer(multiaddr)))
    for (const multiaddr of this.#isMesh(addresses.length) ? addresses : this.#sample(addresses))
      effects.emit({ kind: 'dial', multiaddr })
  }

  /**
   * While a member is absent, dials the join addresses (given directly, or found by DNS or mDNS) that belong to no
   * known member. An operator may have given the member's new address there. DNS and mDNS are queried even if all
   * members are present, because they may list the nodes of a second cluster, which must not stay unnoticed. Large
   * clusters skip this, because all their nodes would keep dialling the same few addresses.
   */
  #dialJoinAddresses(nowMs: number): void {
    if (nowMs < this.#dialJoinAtMs || this.#membership.usesOverlay) return
    this.#dialJoinAtMs = nowMs + DIAL_FOR_UNKNOWN_EVERY_MS
    const isAnyAbsent = memberPeers(this.#node.cluster.map).some(
      (peer) => !isAliveOrSuspect(this.#membership.get(peer))
    )
    // If this node was started with the `expect` setting, dial the seed addresses even if no member is absent. All
    // nodes may list the same seed node. If that node has restarted without its disk, it knows no peers, and can only
    // rejoin if others dial it.
    const isAlike = this.#node.options.origin.kind === 'expecting'
    if (!isAnyAbsent && !this.sources.canChange && !isAlike) return
    this.sources.resolve(RESOLVE_EVERY_MS, nowMs)
    const members = this.#membership.members().filter((view) => !isAlike || isAliveOrSuspect(view))
    const known = new Set(members.flatMap(({ record }) => record.multiaddrs))
    for (const multiaddr of this.sources.toDial(nowMs))
      if (!known.has(withoutPeer(multiaddr))) this.#node.effects.emit({ kind: 'dial', multiaddr })
  }

  /**
   * All addresses where a missing node might be running now. The peer ids are stripped, so that a dial accepts
   * whichever peer responds.
   */
  #addressesWithoutPeer(known: readonly Multiaddr[]): Multiaddr[] {
    const { transport } = this.#node
    const absent = this.#membership.members().filter((view) => !isAliveOrSuspect(view))
    const all = [...known, ...this.ownAddresses, ...absent.flatMap(({ record }) => record.multiaddrs)]
    return [...new Set(all.map(withoutPeer)).difference(new Set(transport.multiaddrs().map(withoutPeer)))]
  }

  /**
   * Whether at most half of the members are present. The absent ones may have found each other without finding this
   * node.
   */
  get #isInMinority(): boolean {
    const peers = memberPeers(this.#node.cluster.map)
    const present = peers.filter((peer) => isAliveOrSuspect(this.#membership.get(peer)))
    return peers.length > 0 && 2 * present.length <= peers.length
  }

  /** Whether the map lists a member for which no address is known, because this node has never heard of it. */
  get #isMemberUnknown(): boolean {
    return memberPeers(this.#node.cluster.map).some(
      (peer) => peer !== this.#node.options.peer && !this.#membership.knows(peer)
    )
  }

  /**
   * Whether this many addresses may all be dialled at once: there are few enough for a full mesh, or this node belongs
   * to no cluster yet.
   */
  #isMesh(count: number): boolean {
    const { cluster, options } = this.#node
    return cluster.clusterId === undefined || (!this.#membership.usesOverlay && count <= options.tuning.meshMembersMax)
  }

  /**
   * Picks a few of the configured nodes that are not connected, skipping those that `Membership` considers alive or
   * suspect.
   */
  #sampleAbsent(missing: readonly NamedPeer[]): readonly NamedPeer[] {
    const present = new Set<string>()
    for (const view of this.#membership.members()) if (isAliveOrSuspect(view)) present.add(view.record.name)
    return this.#sample(missing.filter(({ name }) => !present.has(name)))
  }

  /**
   * Picks a few consecutive items, starting at a random position, so that nodes that return together do not all dial
   * the same nodes.
   */
  #sample<Item>(items: readonly Item[]): readonly Item[] {
    if (items.length <= DIALS_AT_ONCE_MAX) return items
    const from = this.#random.below(items.length)
    return [...items.slice(from), ...items.slice(0, from)].slice(0, DIALS_AT_ONCE_MAX)
  }

  /**
   * Dials the nodes that can admit this node to the cluster. Only large clusters need this: in a full mesh, probing
   * already connects to everyone.
   */
  #dialAdmitters(): void {
    const { cluster, transport, effects } = this.#node
    for (const peer of cluster.admission.admitters()) {
      if (transport.isConnected(peer)) continue
      const [multiaddr] = this.#membership.get(peer)?.record.multiaddrs ?? []
      if (multiaddr !== undefined) effects.emit({ kind: 'dial', multiaddr: withPeer(multiaddr, peer) })
    }
  }
}

/** Whether the membership protocol considers a node alive or suspect. */
export const isAliveOrSuspect = (view: MemberView | undefined): boolean =>
  view !== undefined && (view.record.health === 'alive' || view.record.health === 'suspect')
