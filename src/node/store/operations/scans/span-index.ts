import { compareKeys } from '../../../../base/index.ts'
import type { KeySpan } from '../../../../../protocols/kv/index.ts'
import { compareEdges } from './key-spans.ts'

interface Entry<Item> {
  readonly item: Item
  readonly span: KeySpan
  /** The highest end of this and all earlier spans. */
  reach: KeySpan['to']
}

/** Finds items by their key spans, which may overlap, with a binary search. */
export class SpanIndex<Item> {
  /** Sorted by the spans' starts. */
  readonly #entries: Array<Entry<Item>> = []

  get size(): number {
    return this.#entries.length
  }

  add(item: Item, span: KeySpan): void {
    const at = this.#countUpTo(span.from)
    this.#entries.splice(at, 0, { item, span, reach: span.to })
    this.#updateReach(at)
  }

  /** @param span the one with which the item was added */
  delete(item: Item, span: KeySpan): void {
    let at = this.#countUpTo(span.from) - 1
    while (this.#entries[at]!.item !== item) at--
    this.#entries.splice(at, 1)
    this.#updateReach(at)
  }

  /** The items whose spans overlap or touch the keys from `from` to `to`. Undefined is above all keys. */
  touching(from: KeySpan['to'], to: KeySpan['to']): Item[] {
    const items: Item[] = []
    for (let at = to === undefined ? this.size : this.#countUpTo(to); at-- > 0;) {
      const { item, span, reach } = this.#entries[at]!
      if (compareEdges(reach, from, false) < 0) break
      if (compareEdges(span.to, from, false) >= 0) items.push(item)
    }
    return items
  }

  #countUpTo(key: Uint8Array): number {
    let [low, high] = [0, this.size]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (compareKeys(this.#entries[middle]!.span.from, key) <= 0) low = middle + 1
      else high = middle
    }
    return low
  }

  #updateReach(from: number): void {
    for (let at = from; at < this.size; at++) {
      const [entry, previous] = [this.#entries[at]!, this.#entries[at - 1]]
      const isCovered = previous !== undefined && compareEdges(previous.reach, entry.span.to, false) > 0
      const reach = isCovered ? previous.reach : entry.span.to
      if (at > from && reach === entry.reach) return
      entry.reach = reach
    }
  }
}
