import { assert } from '../../base/index.js'

/**
 * The initial capacity of the ring buffer. A higher number takes more memory in an idle node. With a lower one, the
 * buffer is copied more often while it grows.
 */
const INITIAL_SIZE = 256

/**
 * Gives items the sequence numbers 1, 2, 3 …, and keeps track of the oldest item that is still open. A ring buffer
 * holds that item and all later ones, so that opening, finding and closing an item take a few operations each.
 */
export class SequenceWindow<Item extends { readonly sequence: number }> {
  #ring: Array<Item | undefined> = new Array<Item | undefined>(INITIAL_SIZE)
  #floor = 1
  #next = 1

  /** The number that the next item must have. */
  get next(): number {
    return this.#next
  }

  /** The lowest open number, or `next` if none is open. */
  get floor(): number {
    return this.#floor
  }

  open(item: Item): void {
    assert(item.sequence === this.#next, 'items are opened in the order of their numbers')
    if (this.#next - this.#floor === this.#ring.length) this.#grow()
    this.#ring[this.#next % this.#ring.length] = item
    this.#next++
  }

  find(sequence: number): Item | undefined {
    return sequence < this.#floor || sequence >= this.#next ? undefined : this.#ring[sequence % this.#ring.length]
  }

  close(sequence: number): void {
    assert(this.find(sequence) !== undefined, 'an item that is not open cannot be closed')
    this.#ring[sequence % this.#ring.length] = undefined
    while (this.#floor < this.#next && this.#ring[this.#floor % this.#ring.length] === undefined) this.#floor++
  }

  #grow(): void {
    const ring = new Array<Item | undefined>(this.#ring.length * 2)
    for (let sequence = this.#floor; sequence < this.#next; sequence++)
      ring[sequence % ring.length] = this.#ring[sequence % this.#ring.length]
    this.#ring = ring
  }
}
