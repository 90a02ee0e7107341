import type { PeerId } from '../../base/index.js'

/**
 * The senders and ids of the requests that wait at this node. Every forwarded request is added and removed, and lookups
 * are rare. So these are arrays whose elements are reused, which needs no hashing. They are as long as the most
 * requests that have waited at once.
 */
export class WaitingIds {
  /** The sender of each request. Undefined at a free index. */
  readonly #peers: Array<PeerId | undefined> = []
  readonly #ids: number[] = []
  readonly #freeSlots: number[] = []

  get count(): number {
    return this.#ids.length - this.#freeSlots.length
  }

  /** @returns the array index, which has to be passed to `remove` once */
  add(peer: PeerId, id: number): number {
    const slot = this.#freeSlots.pop() ?? this.#ids.length
    this.#peers[slot] = peer
    this.#ids[slot] = id
    return slot
  }

  remove(slot: number): void {
    this.#peers[slot] = undefined
    this.#freeSlots.push(slot)
  }

  /** Returns the `ids` that belong to no pending request of the peer. */
  absent(peer: PeerId, ids: readonly number[]): number[] {
    const absent = new Set(ids)
    for (let slot = 0; slot < this.#ids.length; slot++)
      if (this.#peers[slot] === peer) absent.delete(this.#ids[slot] as number)
    return [...absent]
  }
}
