/**
 * A binary heap, which returns its items in the order that `isBefore` defines. Adding or removing an item takes O(log
 * n) comparisons.
 */
export class BinaryHeap<Item> {
  readonly #items: Item[] = []
  readonly #isBefore: (one: Item, other: Item) => boolean

  /**
   * @param isBefore whether `one` must be returned before `other`. Equal items are returned in an arbitrary but
   * deterministic order
   */
  constructor(isBefore: (one: Item, other: Item) => boolean) {
    this.#isBefore = isBefore
  }

  /** The first item, or undefined if the heap is empty. The item stays in the heap. */
  get first(): Item | undefined {
    return this.#items[0]
  }

  push(item: Item): void {
    const items = this.#items
    const isBefore = this.#isBefore
    let at = items.length
    items.push(item)
    while (at > 0) {
      const parent = (at - 1) >> 1
      const above = items[parent] as Item
      if (!isBefore(item, above)) break
      items[at] = above
      at = parent
    }
    items[at] = item
  }

  /** Removes and returns the first item. Returns undefined if the heap is empty. */
  pop(): Item | undefined {
    const items = this.#items
    const isBefore = this.#isBefore
    const first = items[0]
    const last = items.pop()
    const count = items.length
    if (last === undefined || count === 0) return first
    let at = 0
    for (let child = 1; child < count; child = 2 * at + 1) {
      if (child + 1 < count && isBefore(items[child + 1] as Item, items[child] as Item)) child++
      const below = items[child] as Item
      if (!isBefore(below, last)) break
      items[at] = below
      at = child
    }
    items[at] = last
    return first
  }
}
