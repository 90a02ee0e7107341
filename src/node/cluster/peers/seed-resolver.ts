import { withoutPeer } from '../../../base/index.ts'
import type { Multiaddr, PeerId } from '../../../base/index.ts'
import { DIALLED_SELF, LAN, SOURCE_ADDRESSES_MAX } from '../../../ports/index.ts'
import type { AddressSource, Resolution } from '../../../ports/index.ts'
import { findBootstrapBlocker } from './bootstrap-blocker.ts'
import type { DiscoveredAddress, Discovery } from './bootstrap-blocker.ts'
import type { PeersContext } from './context.ts'

/**
 * For how many ms the result of resolving a seed (a DNS name or mDNS) stays valid, and likewise a failed dial. While
 * the node is looking for its cluster, both are retried much sooner.
 */
const RESULT_VALID_MS = 20_000
/**
 * An address at which this node has reached itself is dialled again after this many ms. It may be that of a load
 * balancer, which leads to another node the next time.
 */
const SELF_AGAIN_MS = 5000
/** A message for operators lists at most this many of the addresses of one source. */
const SHOWN_MAX = 8

interface Source {
  readonly source: AddressSource
  /** Whether this source of peer addresses has to be resolved, by DNS or mDNS. False for a literal IP address. */
  readonly needsResolution: boolean
  multiaddrs: readonly Multiaddr[]
  /** The time of the last resolution; -Infinity if there was none, or it failed. */
  resolvedMs: number
  /** When this source was last queried; Infinity while that query is in flight. */
  queriedMs: number
}

/** Formats an IP multiaddr as `HOST:PORT`, which is shorter. */
const shortText = (multiaddr: Multiaddr): string =>
  multiaddr.replace(/^\/ip4\/(.+?)\/tcp\/(\d+).*/, '$1:$2').replace(/^\/ip6\/(.+?)\/tcp\/(\d+).*/, '[$1]:$2')

/**
 * Finds the addresses of seed nodes, by resolving the entries of the `join` setting and by mDNS on the LAN. Tracks the
 * outcome of the dials to these addresses.
 */
export class SeedResolver {
  readonly #node: PeersContext
  readonly #sources: readonly Source[]
  /** The last failed dial of each current seed address (given directly, resolved from DNS, or found on the LAN). */
  readonly #failures = new Map<Multiaddr, { readonly reason: string; readonly atMs: number }>()
  /** Whether the seed addresses can change, because some come from a DNS name or from discovery on the LAN. */
  readonly canChange: boolean

  constructor(node: PeersContext) {
    const { join, mdns } = node.options
    this.#node = node
    this.#sources = [...new Set<AddressSource>(mdns === true ? [...join, LAN] : join)].map((source) =>
      source === LAN || source.startsWith('/dns')
        ? { source, needsResolution: true, multiaddrs: [], resolvedMs: -Infinity, queriedMs: -Infinity }
        : { source, needsResolution: false, multiaddrs: [source], resolvedMs: Infinity, queriedMs: Infinity }
    )
    this.canChange = this.#sources.some(({ needsResolution }) => needsResolution)
    for (const { source, needsResolution, multiaddrs } of this.#sources) {
      if (needsResolution) node.cluster.notices.onSourceQueried(source, node.cluster.clusterId !== undefined)
      else if (multiaddrs.some((multiaddr) => this.#isAnnounced(multiaddr)))
        node.cluster.notices.onSourceResolved(source, `${source} is this node's own address`, false)
    }
  }

  discovery(nowMs: number): Discovery {
    return {
      unresolved: this.#sources.flatMap(({ source, resolvedMs }) =>
        nowMs - resolvedMs > RESULT_VALID_MS ? [source] : []
      ),
      addresses: [...this.#all()].map((multiaddr) => this.#look(multiaddr, nowMs))
    }
  }

  findUnsearchedAddress(): string | undefined {
    const { cluster, turn } = this.#node
    return findBootstrapBlocker(this.discovery(turn.nowMs), (peer) => cluster.handshakes.helloOf(peer) !== undefined)
  }

  /**
   * The connected peers at the addresses of the sources and of the configuration file. Those on the LAN count only if
   * they had to know a secret, because anyone may respond there.
   */
  connectedSeeds(): PeerId[] {
    const { options, transport } = this.#node
    const { origin, hasSecret = false } = options
    return [
      ...(origin.kind === 'named' ? origin.peers.map(({ multiaddr }) => multiaddr) : []),
      ...this.#sources.flatMap(({ source, multiaddrs }) => (hasSecret || source !== LAN ? multiaddrs : []))
    ].flatMap((multiaddr) => transport.peerAt(multiaddr) ?? [])
  }

  /**
   * The addresses that are worth a dial. Leaves out this node's own, and resolved addresses at which a peer is already
   * connected.
   */
  toDial(nowMs: number): Multiaddr[] {
    return this.#sources.flatMap(({ multiaddrs, needsResolution }) =>
      multiaddrs.filter((multiaddr) => {
        const { state } = this.#look(multiaddr, nowMs)
        if (state !== 'own') return state !== 'connected' || !needsResolution
        return !this.#isAnnounced(multiaddr) && nowMs - (this.#failures.get(multiaddr)?.atMs ?? 0) >= SELF_AGAIN_MS
      })
    )
  }

  /** Starts to resolve each source that has no query in flight, and was last queried at least `everyMs` ago. */
  resolve(everyMs: number, nowMs: number): void {
    for (const each of this.#sources) {
      if (nowMs - each.queriedMs < everyMs) continue
      each.queriedMs = Infinity
      this.#node.effects.emit({ kind: 'resolve', source: each.source })
    }
  }

  /** Records the result of resolving a source, and returns the addresses that are new and worth dialling. */
  onResolved(source: AddressSource, { multiaddrs, error }: Resolution, nowMs: number): Multiaddr[] {
    const queried = this.#sources.find((each) => each.source === source)
    if (queried === undefined) return []
    const before = this.#all()
    // While the name server is down, its earlier result is the best guess.
    const kept = error === undefined ? [] : queried.multiaddrs
    queried.multiaddrs = [...new Set([...multiaddrs, ...kept])].slice(0, SOURCE_ADDRESSES_MAX)
    queried.resolvedMs = error === undefined ? nowMs : -Infinity
    queried.queriedMs = nowMs
    const all = this.#all()
    for (const multiaddr of this.#failures.keys()) if (!all.has(multiaddr)) this.#failures.delete(multiaddr)
    this.#node.cluster.notices.onSourceResolved(source, error ?? this.#describe(queried, nowMs), error !== undefined)
    return this.toDial(nowMs).filter((multiaddr) => !before.has(multiaddr))
  }

  /**
   * Records a failed dial. Returns true if `target` is a seed address at which this node has reached itself, which is
   * not a real failure.
   */
  onDialFailed(target: string, reason: string, nowMs: number): boolean {
    const dialled = [...this.#all()].filter((multiaddr) => multiaddr === target || withoutPeer(multiaddr) === target)
    for (const multiaddr of dialled) this.#failures.set(multiaddr, { reason, atMs: nowMs })
    return reason === DIALLED_SELF && dialled.length > 0
  }

  #all(): Set<Multiaddr> {
    return new Set(this.#sources.flatMap(({ multiaddrs }) => multiaddrs))
  }

  #isAnnounced(multiaddr: Multiaddr): boolean {
    return this.#node.transport.multiaddrs().some((own) => withoutPeer(own) === withoutPeer(multiaddr))
  }

  #look(multiaddr: Multiaddr, nowMs: number): DiscoveredAddress {
    const peer = this.#node.transport.peerAt(multiaddr)
    if (peer !== undefined) {
      this.#failures.delete(multiaddr)
      return { multiaddr, state: 'connected', peer }
    }
    const failure = this.#failures.get(multiaddr)
    if (failure?.reason === DIALLED_SELF || this.#isAnnounced(multiaddr)) return { multiaddr, state: 'own' }
    return failure === undefined || nowMs - failure.atMs > RESULT_VALID_MS
      ? { multiaddr, state: 'untried' }
      : { multiaddr, state: 'failed', reason: failure.reason }
  }

  #describe({ source, multiaddrs }: Source, nowMs: number): string {
    if (multiaddrs.length === 0)
      return source === LAN ? 'mDNS finds no other node with this secret' : `${source} resolves to no address`
    const shown = multiaddrs
      .slice(0, SHOWN_MAX)
      .map((each) => `${shortText(each)}${this.#look(each, nowMs).state === 'own' ? ' (this node)' : ''}`)
    const more = multiaddrs.length > SHOWN_MAX ? ` and ${multiaddrs.length - SHOWN_MAX} more` : ''
    return `${source === LAN ? 'mDNS finds' : `${source} resolves to`} ${shown.join(', ')}${more}`
  }
}
