import { BinaryHeap } from '../../../../base/index.ts'

/** Anything that may have a deadline. `nextDeadlineMs` is Infinity if it has none. */
export interface Due {
  readonly nextDeadlineMs: number
}

interface Entry<Item> {
  /** Its place in the heap. */
  readonly atMs: number
  /** The item's deadline when it was last planned, which is no earlier. */
  deadlineMs: number
  readonly item: Item
}

/**
 * The deadlines of many items. The cost of a turn depends on the number of items that are due, not on the total number
 * of items. If an item's deadline is postponed, its heap entry stays as it is until the earlier deadline is reached. So
 * deadlines can be postponed often at no cost.
 */
export class DeadlineHeap<Item extends Due> {
  readonly #heap = new BinaryHeap<Entry<Item>>((one, other) => one.atMs < other.atMs)
  /** The current entry of each item. The heap may also hold outdated ones, which are ignored. */
  readonly #entries = new Map<Item, Entry<Item>>()

  /** Adds an item to the heap, or updates its position. To be called after each change of its deadline. */
  plan(item: Item): void {
    const atMs = item.nextDeadlineMs
    const planned = this.#entries.get(item)
    if (planned !== undefined && planned.atMs <= atMs) planned.deadlineMs = atMs
    else if (atMs !== Infinity) {
      const entry = { atMs, deadlineMs: atMs, item }
      this.#entries.set(item, entry)
      this.#heap.push(entry)
    }
  }

  /** The earliest deadline of all items, or Infinity if there is none. */
  get nextDeadlineMs(): number {
    for (;;) {
      const { first } = this.#heap
      if (first === undefined) return Infinity
      const isValid = this.#entries.get(first.item) === first
      if (isValid && first.deadlineMs === first.atMs) return first.atMs
      this.#pop()
      if (isValid) this.plan(first.item)
    }
  }

  /**
   * Removes and returns all items whose deadlines have passed. The caller has to call `plan` for each of them again.
   */
  take(nowMs: number): Item[] {
    const due: Item[] = []
    while (this.nextDeadlineMs <= nowMs) due.push(this.#pop()!.item)
    return due
  }

  #pop(): Entry<Item> | undefined {
    const first = this.#heap.pop()
    if (first !== undefined && this.#entries.get(first.item) === first) this.#entries.delete(first.item)
    return first
  }
}
