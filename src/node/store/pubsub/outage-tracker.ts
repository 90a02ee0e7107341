import type { PeerId } from '../../../base/index.ts'
import { holdersOf, memberPeers } from '../../../core/cluster-map/index.ts'
import type { StoreContext } from '../context.ts'
import type { GapNotifier } from './gap-notifier.ts'
import type { ReliableLink } from './link.ts'

/**
 * A pub/sub outage is blamed on this node, not on the peer, if it begins within this many ms of a sign of a local
 * fault: this process was paused, or at least half of the members were unresponsive.
 */
const ATTRIBUTION_MS = 5000

/** A period without an established link to a member. */
interface Outage {
  readonly sinceMs: number
  /** The generation of the member's process before the outage. Undefined if there was no link. */
  readonly generation: number | undefined
  /** Whether this outage seems to be caused by this node, rather than by the member that it cannot reach. */
  isLocal: boolean
}

/** Tracks the members whose messages do not arrive, and whether this node is the one that is isolated (`DESIGN.md`). */
export class OutageTracker {
  readonly #node: StoreContext
  readonly #gaps: GapNotifier
  readonly #linkTo: (peer: PeerId) => ReliableLink | undefined
  readonly #outages = new Map<PeerId, Outage>()
  #localFaultAtMs = -Infinity
  #isIsolated = false
  /** Whether an outage has begun, or may have ended, since the last `update`. */
  needsUpdate = false

  constructor(node: StoreContext, gaps: GapNotifier, linkTo: (peer: PeerId) => ReliableLink | undefined) {
    this.#node = node
    this.#gaps = gaps
    this.#linkTo = linkTo
  }

  /** This node's process has just resumed after a pause. */
  notePause(nowMs: number): void {
    this.#localFaultAtMs = nowMs
  }

  /**
   * Records that the pub/sub link to a peer has ended or cannot be established, and tells subscribers that they may
   * miss messages. No outage is tracked for a node without replicas, because it may never return.
   */
  noteLoss(peer: PeerId, link: ReliableLink | undefined): void {
    if (this.#outages.has(peer)) return
    this.#gaps.reportAll('remote')
    if (!this.#node.cluster.isMember(peer)) return
    this.#outages.set(peer, { sinceMs: this.#node.turn.nowMs, generation: link?.peerGeneration, isLocal: false })
    this.needsUpdate = true
  }

  /**
   * Tracks outages, the periods in which pub/sub messages from a member may be lost. Starts one for each member that
   * has become unreachable, and ends those of members that are back. While this node has subscribers, it has to be
   * called at each periodic check of the pub/sub links, and whenever `needsUpdate` is set.
   */
  update(nowMs: number): void {
    const { cluster, options } = this.#node
    const peers = memberPeers(cluster.map).filter((peer) => peer !== options.peer)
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

  /** Whether a member has been absent for long, or ever since this node started, and no replica is placed on it. */
  #isGone(peer: PeerId, nowMs: number): boolean {
    const { cluster, health, options } = this.#node
    const member = cluster.memberOf(peer)
    if (cluster.map === undefined || member === undefined) return false
    const goneMs = nowMs - (health.goneSinceMs(member) ?? nowMs)
    return goneMs > options.tuning.replaceAfterMs && !holdersOf(cluster.map).has(member)
  }

  #isUnreachable(peer: PeerId): boolean {
    const link = this.#linkTo(peer)
    return link === undefined || (!link.isEstablished && link.isStuck)
  }

  /**
   * Decides whether this node is isolated, from the share of members that it does not hear from. Members that are known
   * to have stopped, or are gone for good, are not counted.
   */
  #detectIsolation(peers: readonly PeerId[], nowMs: number): void {
    const { options, peerManager } = this.#node
    const running = peers.filter(
      (peer) =>
        this.#linkTo(peer)?.isEstablished === true || !(peerManager.isStopped(peer) || this.#isGone(peer, nowMs))
    )
    const half = (running.length + (options.hasNoReplicas === true ? 0 : 1)) / 2
    const silent = running.filter((peer) => this.#outages.has(peer) || this.#linkTo(peer)?.isLate === true)
    if (silent.length >= half) this.#localFaultAtMs = nowMs
    // While this node is isolated, a peer counts as missing until its link is fully established. That keeps
    // `#isIsolated` from flapping: each change reports possible message loss, which disconnects subscribers.
    const missing = running.filter((peer) =>
      this.#isIsolated ? this.#linkTo(peer)?.isEstablished !== true : this.#isUnreachable(peer)
    )
    const isIsolated = missing.length > half
    if (isIsolated !== this.#isIsolated) this.#gaps.reportAll('local')
    this.#isIsolated = isIsolated
  }
}
