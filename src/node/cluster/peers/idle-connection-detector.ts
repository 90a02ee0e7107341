import type { PeerId } from '../../../base/index.ts'
import { NEIGHBOURS_MAX } from '../../../core/membership/index.ts'

/**
 * How often to check for idle connections, in ms. They are only closed in large clusters, where not all nodes are
 * connected to each other.
 */
export const IDLE_CHECK_EVERY_MS = 10_000
/** The minimum time without a frame before an unneeded connection is closed, in ms. */
const IDLE_CONNECTION_MS_MIN = 60_000
/**
 * A connection must be silent for this many rounds of probes before it is closed. In one round, a node's failure
 * detector probes each of its neighbours (the members that it watches) once. A peer may already count this node as a
 * neighbour while this node does not know that yet, and so considers the connection unneeded. If this node closed the
 * connection between two of the peer's probes, the peer would dial again.
 */
const IDLE_ROUNDS = 3
/**
 * At most this many connections are closed per check. This keeps a check short, and limits the damage if needed
 * connections are closed by mistake.
 */
const HANG_UPS_PER_CHECK_MAX = 8

interface Use {
  /** Number of checks since the last frame in either direction. */
  quietChecks: number
}

/** Milliseconds without a frame after which a connection counts as idle. */
export const idleConnectionMs = (probeIntervalMs: number): number =>
  Math.max(IDLE_CONNECTION_MS_MIN, IDLE_ROUNDS * NEIGHBOURS_MAX * probeIntervalMs)

/**
 * Finds idle connections. For each connection it counts the checks since the last frame, so each frame only costs a
 * counter reset.
 */
export class IdleConnectionDetector {
  readonly #quietChecksMax: number
  readonly #uses = new Map<PeerId, Use>()

  constructor(probeIntervalMs: number) {
    this.#quietChecksMax = Math.ceil(idleConnectionMs(probeIntervalMs) / IDLE_CHECK_EVERY_MS)
  }

  get count(): number {
    return this.#uses.size
  }

  /** Begins to watch the connection of a peer of this cluster. No effect if it is watched already. */
  onConnected(peer: PeerId): void {
    if (!this.#uses.has(peer)) this.#uses.set(peer, { quietChecks: 0 })
  }

  onDisconnected(peer: PeerId): void {
    this.#uses.delete(peer)
  }

  /** A frame was sent to the peer or came from it. */
  recordActivity(peer: PeerId): void {
    const use = this.#uses.get(peer)
    if (use !== undefined) use.quietChecks = 0
  }

  /** To be called once per `IDLE_CHECK_EVERY_MS`. @returns the peers to disconnect now: idle and not needed */
  check(isNeeded: (peer: PeerId) => boolean): PeerId[] {
    const idle: PeerId[] = []
    for (const [peer, use] of this.#uses) {
      // compare first, then increment: the first check may come right after a frame, so n checks prove only n - 1
      // intervals of silence
      if (use.quietChecks++ < this.#quietChecksMax || idle.length === HANG_UPS_PER_CHECK_MAX || isNeeded(peer)) continue
      idle.push(peer)
    }
    return idle
  }
}
