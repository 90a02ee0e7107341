import type { Epoch, PeerId } from '../../base/index.js'
import type { ClusterMessage } from '../../../protocols/cluster/index.js'
import type { Handshakes } from '../connections/handshakes.js'
import type { Outbox } from '../connections/outbox.js'
import type { MapCopy, MapEpoch } from './map-copy.js'

/**
 * `askUnlessJustAsked` queries a peer at most once in this many ms. Keeps a faulty peer from causing an endless loop.
 */
const ASK_AGAIN_MS = 100
/** How many peers `requestOldChanges` queries at one time. */
const OLD_CHANGES_PEERS_MAX = 5

/**
 * Sends the cluster map (the list of members and partitions) to other nodes, and requests it from them. If the sender
 * still knows all changes that the receiver lacks, it sends those. Otherwise it sends the full map
 * (`src/core/cluster-map/DESIGN.md`, "Map propagation").
 */
export class MapExchange {
  readonly #copy: MapCopy
  readonly #outbox: Outbox
  readonly #handshakes: Handshakes
  /** The time at which each peer was last queried by `askUnlessJustAsked`. */
  readonly #askedMs = new Map<PeerId, number>()
  /** The position in the list of connected peers from which `requestOldChanges` continues. */
  #nextPeerAt = 0

  constructor(copy: MapCopy, outbox: Outbox, handshakes: Handshakes) {
    this.#copy = copy
    this.#outbox = outbox
    this.#handshakes = handshakes
  }

  /** Number of connected peers that were queried by `askUnlessJustAsked`. */
  get askedCount(): number {
    return this.#askedMs.size
  }

  disconnected(peer: PeerId): void {
    this.#askedMs.delete(peer)
  }

  /**
   * Queries some peers, different ones each time, for the changes after an epoch (map version). Used if this node does
   * not remember that far back.
   */
  requestOldChanges(after: Epoch): void {
    const peers = this.#handshakes.accepted()
    for (let count = 0; count < Math.min(OLD_CHANGES_PEERS_MAX, peers.length); count++) {
      const peer = peers[this.#nextPeerAt++ % peers.length]
      if (peer !== undefined) this.#outbox.cluster(peer, { kind: 'map-request', epoch: after, changesOnly: true })
    }
  }

  /**
   * Returns one map for each new change that a peer sent. If the changes cannot be applied, queries the peer for the
   * missing ones or the full map.
   */
  follow(
    from: PeerId,
    { after, commands }: ClusterMessage & { readonly kind: 'map-changes' },
    nowMs: number
  ): readonly MapEpoch[] {
    const epochs = this.#copy.follow(after, commands)
    if (epochs !== undefined) return epochs
    const epoch = this.#copy.map?.epoch
    this.askUnlessJustAsked(from, epoch !== undefined && after > epoch ? epoch : undefined, nowMs)
    return []
  }

  /**
   * Like `ask`, but rate-limited, for callers that may run on every frame. If a request is lost, another one follows
   * when gossip announces the newer epoch.
   */
  askUnlessJustAsked(peer: PeerId, epoch: Epoch | undefined, nowMs: number): void {
    if (nowMs - (this.#askedMs.get(peer) ?? -Infinity) < ASK_AGAIN_MS) return
    this.#askedMs.set(peer, nowMs)
    this.ask(peer, epoch)
  }

  /** Requests the changes after an epoch, or the full map if `epoch` is undefined. */
  ask(peer: PeerId, epoch: Epoch | undefined): void {
    this.#outbox.cluster(peer, { kind: 'map-request', epoch, changesOnly: false })
  }

  /**
   * Sends a peer the changes after the epoch of its map. If this node no longer knows these changes, it sends the full
   * map.
   * @param after the epoch of the peer's map, or undefined if the peer needs the full map
   * @param changesOnly if true, the full map is never sent, even if the changes are no longer known
   */
  offer(peer: PeerId, after: Epoch | undefined, changesOnly = false): void {
    const { history, map } = this.#copy
    const commands = after === undefined ? undefined : history.between(after)
    if (after !== undefined && commands !== undefined)
      this.#outbox.cluster(peer, { kind: 'map-changes', after, commands })
    else if (map !== undefined && !changesOnly) this.#outbox.cluster(peer, { kind: 'map', map })
  }
}
