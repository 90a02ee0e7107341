/** A round-robin queue with one FIFO queue per owner, so that no owner can starve the others. */
export class FairQueue<Owner, Item> {
  /** The owners' queues, in round-robin order. None is empty. */
  readonly #queues = new Map<Owner, Set<Item>>()
  #size = 0

  get size(): number {
    return this.#size
  }

  /** Appends an item to its owner's queue. An item that is already queued keeps its place. */
  add(owner: Owner, item: Item): void {
    const queue = this.#queues.getOrInsertComputed(owner, () => new Set())
    if (!queue.has(item)) this.#size++
    queue.add(item)
  }

  delete(owner: Owner, item: Item): void {
    const queue = this.#queues.get(owner)
    if (queue?.delete(item) !== true) return
    this.#size--
    if (queue.size === 0) this.#queues.delete(owner)
  }

  values(): Item[] {
    return [...this.#queues.values()].flatMap((queue) => Array.from(queue))
  }

  /**
   * Removes the oldest item of the owner whose turn it is (round robin). Undefined if there is none.
   * @param isReady an owner whose oldest item fails this test is skipped, and keeps its place
   */
  take(isReady?: (item: Item) => boolean): Item | undefined {
    for (const [owner, queue] of this.#queues) {
      const [item] = queue
      if (isReady?.(item as Item) === false) continue
      this.delete(owner, item as Item)
      if (this.#queues.delete(owner)) this.#queues.set(owner, queue)
      return item
    }
    return undefined
  }

  /** The oldest item of the owner that has the most items. Undefined if the queue is empty. */
  oldestOfLongest(): Item | undefined {
    let longest: ReadonlySet<Item> = new Set()
    for (const queue of this.#queues.values()) if (queue.size > longest.size) longest = queue
    const [item] = longest
    return item
  }
}
