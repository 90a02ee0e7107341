import type { PeerId } from '../../base/index.js'
import type { ClusterMessage } from '../../../protocols/cluster/index.js'

/** Requests are counted in periods of this many ms. */
const PERIOD_MS = 250
/** Requests of one member that are answered per period. A member asks for the map once per change, and operators ask one question at a time. */
const MEMBER_REQUESTS_MAX = 32
/** The same for any other peer. A node that joins only needs the map and the member list. */
const NON_MEMBER_REQUESTS_MAX = 4

/** Whether a message of a few bytes asks for an answer that may be large, or take long to compute. */
export function isCostly (message: ClusterMessage): boolean {
  const { kind } = message.kind === 'forward' ? message.message : message
  return kind === 'map-request' || kind === 'plan-request' || kind === 'survey-request' || kind === 'settings-request' || kind === 'copies-request' ||
    kind === 'change-request' || kind === 'admit-request' || kind === 'found-accept'
}

/**
 * Limits how many costly requests of each peer are answered. One frame can contain thousands of them, and all answers of a turn are in memory at the
 * same time. Further requests are ignored. That is like a lost message: every such request is repeated until it is answered.
 */
export class RequestLimits {
  readonly #cluster: { isMember (peer: PeerId): boolean }
  readonly #counts = new Map<PeerId, number>()
  #periodEndsMs = -Infinity

  constructor (cluster: { isMember (peer: PeerId): boolean }) {
    this.#cluster = cluster
  }

  /** Counts a costly request. @returns whether to answer it */
  allows (peer: PeerId, nowMs: number): boolean {
    if (nowMs >= this.#periodEndsMs) {
      this.#periodEndsMs = nowMs + PERIOD_MS
      this.#counts.clear()
    }
    const count = (this.#counts.get(peer) ?? 0) + 1
    this.#counts.set(peer, count)
    return count <= NON_MEMBER_REQUESTS_MAX || (count <= MEMBER_REQUESTS_MAX && this.#cluster.isMember(peer))
  }
}
