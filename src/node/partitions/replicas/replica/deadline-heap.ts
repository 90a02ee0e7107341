import { BinaryHeap } from '../../../../base/index.ts'

/** Anything that may have a deadline. `nextDeadlineMs` is Infinity if it has none. */
export interface Due {
  readonly nextDeadlineMs: number
}

interface Entry<Item> {
  readonly atMs: number
  readonly item: Item
}

/**
 * The deadlines of many items. The cost of a turn depends on the number of items that are due, not on the total number
 * of items. If an item's deadline is postponed, its heap entry stays as it is until the earlier deadline is reached. So
 * deadlines can be postponed often at no cost.
 */
export class DeadlineHeap<Item extends Due> {
  readonly #heap = new BinaryHeap<Entry<Item>>((one, other) => one.atMs < other.atMs)
  /**
   * The current deadline of each item. The heap may also hold outdated entries for an item; those with a different time
   * than this one are ignored.
   */
  readonly #atMs = new Map<Item, number>()

  /** Adds an item to the heap, or updates its position after its deadline has changed. */
  plan(item: Item): void {
    const atMs = item.nextDeadlineMs
    const planned = this.#atMs.get(item)
    if (atMs === Infinity || (planned !== undefined && planned <= atMs)) return
    this.#atMs.set(item, atMs)
    this.#heap.push({ atMs, item })
  }

  /** The earliest deadline of all items, or Infinity if there is none. */
  get nextDeadlineMs(): number {
    for (;;) {
      const { first } = this.#heap
      if (first === undefined) return Infinity
      const isValid = this.#atMs.get(first.item) === first.atMs
      if (isValid && first.item.nextDeadlineMs <= first.atMs) return first.atMs
      this.#pop()
      if (isValid) this.plan(first.item)
    }
  }

  /**
   * Removes and returns all items whose deadlines have passed. The caller has to call `plan` for each of them again.
   */
  take(nowMs: number): Item[] {
    const due: Item[] = []
    // The first test spares most turns the items' own deadlines, which are costly to compute.
    while ((this.#heap.first?.atMs ?? Infinity) <= nowMs && this.nextDeadlineMs <= nowMs) due.push(this.#pop()!.item)
    return due
  }

  #pop(): Entry<Item> | undefined {
    const first = this.#heap.pop()
    if (first !== undefined && this.#atMs.get(first.item) === first.atMs) this.#atMs.delete(first.item)
    return first
  }
}
