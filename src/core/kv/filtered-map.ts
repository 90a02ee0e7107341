import { textHash } from '../../base/index.ts'

const SLOT_COUNT = 16_384

const slotOf = (text: string): number => textHash(text) % SLOT_COUNT

/**
 * A map for lookups that mostly miss. V8 internalizes every string that a `Map` is asked for, which takes up to 0.5 µs
 * and fills the old generation. So this one counts its keys by their hashes, and asks only if the count is not 0.
 */
export class FilteredMap<Value> {
  readonly #map = new Map<string, Value>()
  readonly #counts = new Uint32Array(SLOT_COUNT)

  get size(): number {
    return this.#map.size
  }

  get(text: string): Value | undefined {
    return this.#counts[slotOf(text)] === 0 ? undefined : this.#map.get(text)
  }

  has(text: string): boolean {
    return this.get(text) !== undefined
  }

  set(text: string, value: Value): void {
    const { size } = this.#map
    if (this.#map.set(text, value).size > size) this.#counts[slotOf(text)]!++
  }

  delete(text: string): void {
    if (this.#map.delete(text)) this.#counts[slotOf(text)]!--
  }

  values(): MapIterator<Value> {
    return this.#map.values()
  }
}
