import type { Generation, PeerId } from '../../../base/index.ts'

/**
 * A member counts as unreached once attempts to connect to it have failed for this many ms: longer than a node's
 * startup or a short outage.
 */
export const UNREACHED_AFTER_MS = 10_000
/**
 * In a large cluster, a member's failed connection attempts are forgotten this many ms after the last one. There, a
 * node dials members only on demand, so it might never notice that the member is reachable again.
 */
const ON_DEMAND_FORGET_MS = 60_000

interface Failures {
  /** The member's generation when the dials to it failed. After the member restarts, these failures no longer count. */
  readonly generation: Generation
  readonly firstMs: number
  lastMs: number
  /** The time at which another node first reached the member on behalf of this node, or Infinity if none has. */
  reachedByOthersMs: number
  isConfirmed: boolean
}

/**
 * Members that this node has tried in vain to connect to, although they are not known to be dead. A missing connection
 * alone does not count, because it may never have been needed. The result is used for reports, the log, and the
 * decision to look for relays.
 */
export class DialFailureTracker {
  readonly #failures = new Map<PeerId, Failures>()
  readonly #membership: { readonly usesOverlay: boolean }

  constructor(membership: { readonly usesOverlay: boolean }) {
    this.#membership = membership
  }

  get count(): number {
    return this.#failures.size
  }

  /** To be called when an attempt to connect to a member has failed. */
  recordFailure(peer: PeerId, generation: Generation, nowMs: number): void {
    const known = this.#current(peer, nowMs)
    if (known?.generation === generation) known.lastMs = nowMs
    else
      this.#failures.set(peer, {
        generation,
        firstMs: nowMs,
        lastMs: nowMs,
        reachedByOthersMs: Infinity,
        isConfirmed: false
      })
  }

  /**
   * To be called when a member that is not connected has responded to a probe through another node.
   * @returns true only once, after `UNREACHED_AFTER_MS` of such indirect responses: the member is certainly running,
   * but this node cannot reach it
   */
  recordIndirectAck(peer: PeerId, generation: Generation, nowMs: number): boolean {
    this.recordFailure(peer, generation, nowMs)
    const known = this.#failures.get(peer)
    if (known === undefined || known.isConfirmed) return false
    known.reachedByOthersMs = Math.min(known.reachedByOthersMs, nowMs)
    known.isConfirmed = nowMs - known.reachedByOthersMs >= UNREACHED_AFTER_MS
    return known.isConfirmed
  }

  /** To be called when a member has connected, or is gone. */
  forget(peer: PeerId): void {
    this.#failures.delete(peer)
  }

  /**
   * Whether attempts to connect to this generation of a member have failed for `UNREACHED_AFTER_MS`. This does not tell
   * whether the member is still running: its process might have exited unnoticed.
   */
  has(peer: PeerId, generation: Generation, nowMs: number): boolean {
    const known = this.#current(peer, nowMs)
    return known?.generation === generation && known.lastMs - known.firstMs >= UNREACHED_AFTER_MS
  }

  /** Whether the last attempt to connect to a member has failed. */
  hasFailed(peer: PeerId, nowMs: number): boolean {
    return this.#current(peer, nowMs) !== undefined
  }

  /** Whether indirect probes have confirmed that a member was running while this node could not connect to it. */
  isConfirmed(peer: PeerId): boolean {
    return this.#failures.get(peer)?.isConfirmed === true
  }

  #current(peer: PeerId, nowMs: number): Failures | undefined {
    const known = this.#failures.get(peer)
    return known && this.#membership.usesOverlay && nowMs - known.lastMs >= ON_DEMAND_FORGET_MS ? undefined : known
  }
}
