import type { Epoch, PeerId } from '../../base/index.ts'
import type { ClusterMessage } from '../../../protocols/cluster/index.ts'
import type { HandshakeManager } from './connections/handshake-manager.ts'
import type { Outbox } from './connections/outbox.ts'
import type { LocalMapStore, MapEpoch } from './local-map-store.ts'

/** `requestThrottled` queries a peer at most once in this many ms, so a faulty peer causes no endless loop. */
const REQUEST_INTERVAL_MS_MIN = 100
/** The maximum number of peers from which this node requests older changes of the cluster map at one time. */
const OLD_CHANGES_PEERS_MAX = 5

/**
 * Sends the cluster map to other nodes, and requests it from them. If the sender still knows all changes that the
 * receiver lacks, it sends those. Otherwise it sends the full map (`src/core/cluster-map/DESIGN.md`, "Map
 * propagation").
 */
export class MapExchange {
  readonly #mapStore: LocalMapStore
  readonly #outbox: Outbox
  readonly #handshakes: HandshakeManager
  readonly #requestedMs = new Map<PeerId, number>()
  /** The position in the list of connected peers from which `requestOldChanges` continues. */
  #nextPeerAt = 0

  constructor(mapStore: LocalMapStore, outbox: Outbox, handshakes: HandshakeManager) {
    this.#mapStore = mapStore
    this.#outbox = outbox
    this.#handshakes = handshakes
  }

  get requestedCount(): number {
    return this.#requestedMs.size
  }

  onDisconnected(peer: PeerId): void {
    this.#requestedMs.delete(peer)
  }

  /**
   * Queries some peers, different ones each time, for the changes after an epoch. Used if this node does not remember
   * that far back.
   */
  requestOldChanges(after: Epoch): void {
    const peers = this.#handshakes.accepted()
    for (let count = 0; count < Math.min(OLD_CHANGES_PEERS_MAX, peers.length); count++) {
      const peer = peers[this.#nextPeerAt++ % peers.length]
      if (peer !== undefined) this.#outbox.cluster(peer, { kind: 'map-request', epoch: after, changesOnly: true })
    }
  }

  /**
   * Applies the cluster map changes that a peer sent, and returns the map after each new one. If they cannot be
   * applied, requests the missing changes or the full map from the peer.
   */
  follow(
    from: PeerId,
    { after, commands }: ClusterMessage & { readonly kind: 'map-changes' },
    nowMs: number
  ): readonly MapEpoch[] {
    const epochs = this.#mapStore.follow(after, commands)
    if (epochs !== undefined) return epochs
    const epoch = this.#mapStore.map?.epoch
    this.requestThrottled(from, epoch !== undefined && after > epoch ? epoch : undefined, nowMs)
    return []
  }

  /**
   * Like `request`, but rate-limited, for callers that may run on every frame. If a request is lost, another one
   * follows when gossip announces the newer epoch.
   */
  requestThrottled(peer: PeerId, epoch: Epoch | undefined, nowMs: number): void {
    if (nowMs - (this.#requestedMs.get(peer) ?? -Infinity) < REQUEST_INTERVAL_MS_MIN) return
    this.#requestedMs.set(peer, nowMs)
    this.request(peer, epoch)
  }

  /** Requests from a peer the cluster map's changes after version `epoch`, or the full map if `epoch` is undefined. */
  request(peer: PeerId, epoch: Epoch | undefined): void {
    this.#outbox.cluster(peer, { kind: 'map-request', epoch, changesOnly: false })
  }

  /**
   * Sends a peer the changes after the epoch of its map. If this node no longer knows these changes, it sends the full
   * map.
   * @param after the epoch of the peer's map, or undefined if the peer needs the full map
   * @param changesOnly if true, the full map is never sent, even if the changes are no longer known
   */
  offer(peer: PeerId, after: Epoch | undefined, changesOnly = false): void {
    const { history, map } = this.#mapStore
    const commands = after === undefined ? undefined : history.between(after)
    if (after !== undefined && commands !== undefined)
      this.#outbox.cluster(peer, { kind: 'map-changes', after, commands })
    else if (map !== undefined && !changesOnly) this.#outbox.cluster(peer, { kind: 'map', map })
  }
}
