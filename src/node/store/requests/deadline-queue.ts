/** Anything with a deadline. `timeoutMs` is the time from its arrival to its deadline. */
export interface Timed<Item> {
  readonly deadlineMs: number
  readonly timeoutMs: number
  /** The item's neighbours in its list. Only `DeadlineQueue` uses them. */
  earlier: Item | undefined
  later: Item | undefined
}

/**
 * Keeps the deadlines of many requests in order, at constant cost per request. Requests with the same timeout arrive in
 * the order of their deadlines. So there is one list for each timeout in use, and new requests are appended to it. The
 * lists are linked through the requests themselves, which needs no hashing and no allocation.
 */
export class DeadlineQueue<Item extends Timed<Item>> {
  readonly #lists = new Map<number, { first: Item; last: Item }>()

  get isEmpty(): boolean {
    return this.#lists.size === 0
  }

  add(item: Item): void {
    const list = this.#lists.get(item.timeoutMs)
    if (list === undefined) {
      this.#lists.set(item.timeoutMs, { first: item, last: item })
      return
    }
    item.earlier = list.last
    list.last.later = item
    list.last = item
  }

  /** Removes an item from the queue. Does nothing if it was removed before. */
  remove(item: Item): void {
    const { earlier, later } = item
    const list = this.#lists.get(item.timeoutMs)
    if (list === undefined || (earlier === undefined && list.first !== item)) return
    item.earlier = undefined
    item.later = undefined
    if (earlier !== undefined) earlier.later = later
    else if (later !== undefined) list.first = later
    if (later !== undefined) later.earlier = earlier
    else if (earlier !== undefined) list.last = earlier
    else this.#lists.delete(item.timeoutMs)
  }

  /** The earliest deadline, or Infinity. */
  get nextMs(): number {
    let next = Infinity
    for (const { first } of this.#lists.values()) if (first.deadlineMs < next) next = first.deadlineMs
    return next
  }

  /** Removes each item whose deadline has passed, and calls `late` for it. */
  expire(nowMs: number, late: (item: Item) => void): void {
    for (const timeoutMs of this.#lists.keys()) {
      for (
        let item = this.#lists.get(timeoutMs)?.first;
        item !== undefined && item.deadlineMs <= nowMs;
        item = this.#lists.get(timeoutMs)?.first
      ) {
        this.remove(item)
        late(item)
      }
    }
  }
}
