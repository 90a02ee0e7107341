import type { PeerId } from '../../base/index.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import type { GapNotifier } from './gap-notifier.js'
import type { ReliableLink } from './link.js'

/**
 * An outage is blamed on this node if it begins within this many ms after this process was paused, or a majority of the
 * members was silent.
 */
const ATTRIBUTION_MS = 5000

/** A period without an established link to a member. */
interface Outage {
  readonly sinceMs: number
  /** The generation (start count) of the member's process before the outage. Undefined if there was no link. */
  readonly generation: number | undefined
  /** Whether the fault seems to be at this node. */
  isLocal: boolean
}

/** Tracks the members whose messages do not arrive, and whether this node is the one that is isolated (`DESIGN.md`). */
export class OutageTracker {
  readonly #node: ClusterContext
  readonly #gaps: GapNotifier
  readonly #linkTo: (peer: PeerId) => ReliableLink | undefined
  readonly #outages = new Map<PeerId, Outage>()
  #localFaultAtMs = -Infinity
  #isIsolated = false
  /** Whether an outage has begun, or may have ended, since the last `update`. */
  needsUpdate = false

  constructor(node: ClusterContext, gaps: GapNotifier, linkTo: (peer: PeerId) => ReliableLink | undefined) {
    this.#node = node
    this.#gaps = gaps
    this.#linkTo = linkTo
  }

  /** This node's process has just resumed after a pause. */
  notePause(nowMs: number): void {
    this.#localFaultAtMs = nowMs
  }

  /**
   * A peer's link has ended, or cannot be established. Members without replicas are not tracked: they need not return.
   */
  noteLoss(peer: PeerId, link: ReliableLink | undefined): void {
    if (this.#outages.has(peer)) return
    this.#gaps.reportAll('remote')
    if (!this.#node.cluster.isMember(peer)) return
    this.#outages.set(peer, { sinceMs: this.#node.turn.nowMs, generation: link?.peerGeneration, isLocal: false })
    this.needsUpdate = true
  }

  /**
   * Records which members have become unreachable, and ends the outages of those that are back. While this node has
   * subscribers, it has to be called at each periodic check of the links, and whenever `needsUpdate` is set.
   */
  update(nowMs: number): void {
    const { cluster, options } = this.#node
    const peers = (cluster.map?.members ?? []).flatMap(({ peer }) =>
      peer === undefined || peer === options.peer ? [] : peer
    )
    for (const peer of peers) if (this.#isUnreachable(peer)) this.noteLoss(peer, this.#linkTo(peer))
    this.#detectIsolation(peers, nowMs)
    for (const [peer, outage] of this.#outages) {
      outage.isLocal ||= this.#isIsolated || Math.abs(outage.sinceMs - this.#localFaultAtMs) <= ATTRIBUTION_MS
      const link = this.#linkTo(peer)
      if (link?.isEstablished !== true && cluster.isMember(peer)) continue
      this.#outages.delete(peer)
      const wasRunning = outage.generation !== undefined && outage.generation === link?.peerGeneration
      this.#gaps.reportAll(outage.isLocal && wasRunning ? 'local' : 'remote')
    }
    this.needsUpdate = false
  }

  #isUnreachable(peer: PeerId): boolean {
    const link = this.#linkTo(peer)
    return link === undefined || (!link.isEstablished && link.isStuck)
  }

  /**
   * Decides whether this node is isolated, from the share of members that it does not hear from. Members that are known
   * to have stopped are not counted.
   */
  #detectIsolation(peers: readonly PeerId[], nowMs: number): void {
    const { options, peerManager } = this.#node
    const running = peers.filter((peer) => this.#linkTo(peer)?.isEstablished === true || !peerManager.isStopped(peer))
    const half = (running.length + (options.hasNoReplicas === true ? 0 : 1)) / 2
    const silent = running.filter((peer) => this.#outages.has(peer) || this.#linkTo(peer)?.isLate === true)
    if (silent.length >= half) this.#localFaultAtMs = nowMs
    // An isolated node counts a peer as reachable only once their link is established. Otherwise a client that
    // reconnects would be disconnected again and again.
    const missing = running.filter((peer) =>
      this.#isIsolated ? this.#linkTo(peer)?.isEstablished !== true : this.#isUnreachable(peer)
    )
    const isIsolated = missing.length > half
    if (isIsolated !== this.#isIsolated) this.#gaps.reportAll('local')
    this.#isIsolated = isIsolated
  }
}
