import { withPeer } from '../../base/index.ts'
import type { PeerId } from '../../base/index.ts'
import { zonesOf } from '../../core/cluster-map/index.ts'
import type { ExpectingInput, OwnStatus } from '../../core/cluster-map/index.ts'
import { BOOTSTRAP_NEIGHBOUR_COUNT_MAX } from '../../../protocols/cluster/index.ts'
import type { BootstrapNeighbour, BootstrapStatus } from '../../../protocols/cluster/index.ts'
import { clusterVersionAllowedBy, type HandshakeManager } from './connections/handshake-manager.ts'
import type { Hello } from './connections/link.ts'
import type { ClusterContext } from './context.ts'

/** A bootstrap peer that has sent no status for this many ms is disconnected. It should have sent ten. */
const SILENT_MS = 5000
/**
 * How long bootstrapping waits for a neighbour, and how often the neighbour is dialled, in ms. A neighbour is a node
 * that another bootstrapping node has reported to this one.
 */
const NEIGHBOUR_MS = 1000
/**
 * This node does not bootstrap a new cluster while it sees a member of an existing one, nor for this many ms after that
 * member has disconnected: the member may be restarting.
 */
const MEMBER_REMEMBERED_MS = 10_000

/**
 * Tells a node that was started with `expect` and has no cluster which other such nodes (bootstrap peers) are
 * connected, and whether a cluster may exist already (`src/node/cluster/DESIGN.md`, "Discovery before bootstrapping").
 */
export class BootstrapPeers {
  readonly #node: ClusterContext
  readonly #handshakes: HandshakeManager
  /** For each bootstrap peer: when this node last heard from it, and its last status, if one has arrived. */
  readonly #heard = new Map<PeerId, { readonly atMs: number; readonly status: BootstrapStatus | undefined }>()
  /** The neighbours (`NEIGHBOUR_MS`): when each was first named, and when it was last dialled. */
  #neighbours = new Map<PeerId, { readonly sinceMs: number; dialledMs: number }>()
  #member: { readonly blocker: string; readonly atMs: number } | undefined
  readonly #inputs: ExpectingInput[] = []

  constructor(node: ClusterContext, handshakes: HandshakeManager) {
    this.#node = node
    this.#handshakes = handshakes
  }

  get peers(): PeerId[] {
    return [...this.#heard.keys()]
  }

  /** A handshake has arrived. Returns whether it is that of a bootstrap peer. */
  onHandshake(peer: PeerId, hello: Hello, nowMs: number): boolean {
    const isBootstrapPeer = hello.expected !== undefined && hello.clusterId === undefined
    if (!isBootstrapPeer) this.forget(peer)
    else if (!this.#heard.has(peer)) this.#heard.set(peer, { atMs: nowMs, status: undefined })
    return isBootstrapPeer
  }

  recordStatus(peer: PeerId, hello: Hello, status: BootstrapStatus, nowMs: number): void {
    if (hello.expected === undefined || hello.clusterId !== undefined) return
    this.#heard.set(peer, { atMs: nowMs, status })
    const node = { peer, name: hello.name, zones: zonesOf(hello), clusterVersion: clusterVersionAllowedBy(hello) }
    this.#inputs.push({ kind: 'status', bootstrapPeer: { ...node, status } })
  }

  forget(peer: PeerId): void {
    if (this.#heard.delete(peer)) this.#inputs.push({ kind: 'absence', peer })
  }

  /** Builds the status message: `status`, plus the bootstrap peers that the receiver should connect to. */
  message(status: OwnStatus): BootstrapStatus {
    const neighbours = this.peers
      .sort()
      .slice(0, BOOTSTRAP_NEIGHBOUR_COUNT_MAX)
      .map((peer): BootstrapNeighbour => ({ peer, multiaddrs: this.#handshakes.helloOf(peer)?.multiaddrs ?? [] }))
    return { kind: 'bootstrap-status', ...status, neighbours }
  }

  /**
   * Returns the inputs for the bootstrap logic since the last call. They include the current blocker: the reason why
   * this node must not bootstrap yet. A blocker is listed first, so that it takes effect before any other input can
   * start a bootstrap. "No blocker" is listed last, so that the other inputs are applied before the block ends.
   */
  take(nowMs: number): ExpectingInput[] {
    for (const [peer, { atMs }] of this.#heard) {
      if (nowMs - atMs < SILENT_MS) continue
      this.forget(peer)
      this.#node.effects.emit({ kind: 'hang-up', peer })
    }
    this.#dialNeighbours(nowMs)
    const blocker = this.#findBlocker(nowMs)
    const news = this.#inputs.splice(0)
    return blocker === '' ? [...news, { kind: 'blocker', blocker }] : [{ kind: 'blocker', blocker }, ...news]
  }

  /**
   * Remembers that a peer already belongs to a cluster, which keeps this node from bootstrapping a new one. To be
   * called with every handshake, even one that is rejected. A member without replicas does not count: it may have
   * outlived its cluster, and nobody could join through it.
   */
  noteMember(hello: Hello | undefined, atMs: number): void {
    if (hello?.clusterId !== undefined && hello.hasNoReplicas !== true)
      this.#member = { blocker: `${hello.name} belongs to cluster ${hello.clusterId} already`, atMs }
  }

  #findBlocker(nowMs: number): string {
    for (const peer of this.#handshakes.peers) this.noteMember(this.#handshakes.helloOf(peer), nowMs)
    if (this.#member !== undefined && nowMs - this.#member.atMs < MEMBER_REMEMBERED_MS) return this.#member.blocker
    const unsearched = this.#node.events.seeds().findUnsearchedAddress()
    if (unsearched !== undefined) return unsearched
    for (const [peer, { status }] of this.#heard)
      if (status === undefined)
        return `${this.#handshakes.helloOf(peer)?.name ?? peer} has not said yet what it has found`
    for (const [peer, { sinceMs }] of this.#neighbours)
      if (nowMs - sinceMs < NEIGHBOUR_MS && !this.#heard.has(peer))
        return 'a node that others have found is being dialled'
    return ''
  }

  /** Dials the nodes that bootstrap peers have reported, so that every bootstrapping node discovers all others. */
  #dialNeighbours(nowMs: number): void {
    const { transport, effects } = this.#node
    const before = this.#neighbours
    this.#neighbours = new Map()
    for (const { status } of this.#heard.values()) {
      for (const { peer, multiaddrs } of status?.neighbours ?? []) {
        if (peer === transport.self) continue
        const known = this.#neighbours.get(peer) ?? before.get(peer) ?? { sinceMs: nowMs, dialledMs: -Infinity }
        this.#neighbours.set(peer, known)
        if (transport.isConnected(peer) || nowMs - known.dialledMs < NEIGHBOUR_MS) continue
        known.dialledMs = nowMs
        for (const multiaddr of multiaddrs) effects.emit({ kind: 'dial', multiaddr: withPeer(multiaddr, peer) })
      }
    }
  }
}
