/** A round-robin queue with one FIFO queue per owner, so that no owner can starve the others. */
export class FairQueue<Owner, Item> {
  /** The owners' queues, in round-robin order. None is empty. */
  readonly #lines = new Map<Owner, Set<Item>>()
  #size = 0

  get size(): number {
    return this.#size
  }

  /** An item that is waiting already keeps its place. */
  add(owner: Owner, item: Item): void {
    const line = this.#lines.get(owner) ?? new Set()
    if (!line.has(item)) this.#size++
    this.#lines.set(owner, line.add(item))
  }

  delete(owner: Owner, item: Item): void {
    const line = this.#lines.get(owner)
    if (line?.delete(item) !== true) return
    this.#size--
    if (line.size === 0) this.#lines.delete(owner)
  }

  /** Removes the oldest item of the owner whose turn it is (round robin). Undefined if the queue is empty. */
  take(): Item | undefined {
    for (const [owner, line] of this.#lines) {
      const [item] = line
      this.delete(owner, item as Item)
      if (this.#lines.delete(owner)) this.#lines.set(owner, line)
      return item
    }
    return undefined
  }

  /** The oldest item of the owner that has the most items. Undefined if the queue is empty. */
  oldestOfLongest(): Item | undefined {
    let longest: ReadonlySet<Item> = new Set()
    for (const line of this.#lines.values()) if (line.size > longest.size) longest = line
    const [item] = longest
    return item
  }
}
