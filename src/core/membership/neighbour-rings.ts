import { Prng } from '../../base/index.ts'
import type { PeerId } from '../../base/index.ts'

/**
 * K, the number of rings. Each ring holds all members, in a different pseudo-random order. In a large cluster, a member
 * only watches (probes) its neighbours: the next and the previous member on each ring. With more rings, each member has
 * more connections and more watchers. Ten rings mean about 20 connections. The value is from Rapid (Suresh et al., ATC
 * 2018, section 4.1: the union of ten random cycles is an expander with high probability).
 */
export const OVERLAY_RINGS = 10
/**
 * Maximum number of members that one member probes in a large cluster: its predecessor and successor on each ring (a
 * pseudo-random circular order of all members). It has fewer if the same member is adjacent on several rings.
 */
export const NEIGHBOURS_MAX = 2 * OVERLAY_RINGS

/**
 * The number of positions on each of the hash rings that determine which members probe each other. Positions have 32
 * bits.
 */
const RING_LENGTH = 2 ** 32

/**
 * Returns a generator of the peer's positions on the rings, 0 … 2^32 - 1. Every node must compute the same positions.
 * If a new software version computed them differently, nodes would disagree about neighbours.
 */
const positionsOf = (peer: PeerId): Prng => new Prng(peer)

/**
 * This node's neighbours on the K rings. Only the nearest members are kept. A new member is therefore compared with at
 * most `NEIGHBOURS_MAX` others, and is only stored if it is nearer than one of them. When a neighbour is gone, the
 * caller must clear the rings and insert all remaining members again.
 */
export class NeighbourRings {
  readonly #own: PeerId
  readonly #positions: Uint32Array
  /**
   * This node's neighbours on each hash ring: index 2k holds its successor on ring k, and index 2k + 1 its predecessor.
   */
  readonly #nearest: Array<PeerId | undefined> = Array.from({ length: NEIGHBOURS_MAX }, () => undefined)
  readonly #distances = new Float64Array(NEIGHBOURS_MAX).fill(Infinity)

  constructor(own: PeerId) {
    this.#own = own
    const positions = positionsOf(own)
    this.#positions = Uint32Array.from({ length: OVERLAY_RINGS }, () => positions.uint32())
  }

  /** Whether the peer is next to this node on at least one of the hash rings on which all members are arranged. */
  has(peer: PeerId): boolean {
    return this.#nearest.includes(peer)
  }

  /**
   * Adds a member other than this node to the hash rings. Returns whether it is now this node's neighbour on at least
   * one ring.
   */
  insert(peer: PeerId): boolean {
    let isNearest = false
    const positions = positionsOf(peer)
    for (let ring = 0; ring < OVERLAY_RINGS; ring++) {
      const ahead = (positions.uint32() - this.#positions[ring]!) >>> 0
      // If the peer has the same ring position as this node, the peer ids break the tie: the peer's distance is 0 if
      // its id is higher, and otherwise a full turn of the ring.
      const isAhead = ahead > 0 || peer > this.#own
      isNearest = this.#offer(2 * ring, peer, isAhead ? ahead : RING_LENGTH) || isNearest
      isNearest =
        this.#offer(2 * ring + 1, peer, ahead > 0 || !isAhead ? (RING_LENGTH - ahead) % RING_LENGTH : RING_LENGTH) ||
        isNearest
    }
    return isNearest
  }

  clear(): void {
    this.#nearest.fill(undefined)
    this.#distances.fill(Infinity)
  }

  neighbours(): Set<PeerId> {
    return new Set(this.#nearest.filter((peer) => peer !== undefined))
  }

  #offer(slot: number, peer: PeerId, distance: number): boolean {
    const nearest = this.#nearest[slot]
    const nearestDistance = this.#distances[slot]!
    const isForward = slot % 2 === 0
    const isNearer =
      distance < nearestDistance ||
      (distance === nearestDistance && nearest !== undefined && (isForward ? peer < nearest : peer > nearest))
    if (!isNearer) return false
    this.#nearest[slot] = peer
    this.#distances[slot] = distance
    return true
  }
}
