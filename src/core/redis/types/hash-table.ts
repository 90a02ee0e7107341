import { textHash } from '../../../base/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { encodeFixedUint, readFixedUint, takeLengthPrefixed, withLengthPrefix } from '../storage/byte-strings.ts'
import type { Collection } from '../storage/collection.ts'
import { byKey } from '../storage/counted-btree.ts'
import type { Item, CountedBTree } from '../storage/counted-btree.ts'
import { COST } from '../work-meter.ts'

/** One iteration of a scan returns at most this many bytes, or one pair, so that it fits into a reply. */
const SCAN_BYTES_TARGET = 4 * 1024 * 1024
const pairBytes = ([field, value]: Pair): number => field.length + value.length

/** Up to this many fields are kept in the order of their insertion, as in Redis. Applications rely on that. */
const SMALL_COUNT_MAX = 128
/**
 * A flag bit in the root record of a Redis hash, set or sorted set: its fields are sorted by their hash values, instead
 * of in insertion order. Once set, it is never cleared.
 */
const IS_SORTED = 2
const HASH_BYTES = 4

export type Pair = readonly [field: ByteString, value: ByteString]

const keyOf = (field: ByteString): ByteString => encodeFixedUint(textHash(field), HASH_BYTES)
const itemOf = (field: ByteString, value: ByteString): Item => ({
  key: keyOf(field),
  value: withLengthPrefix(field) + value
})
/** Decodes a tree item's value into the hash field and its value. */
const pairOf: (element: ByteString) => Pair = takeLengthPrefixed

/**
 * A map from fields to values, stored in a collection's first tree. Backs hashes, sets (with empty values) and sorted
 * sets.
 */
export class HashTable {
  readonly #collection: Collection
  readonly #tree: CountedBTree

  constructor(collection: Collection) {
    this.#collection = collection
    this.#tree = collection.elements
  }

  get size(): number {
    return this.#tree.size
  }

  get #isSorted(): boolean {
    return (this.#collection.flags & IS_SORTED) !== 0
  }

  /** The field and value at a rank, from 0 to `size` - 1. */
  at(rank: number): Pair {
    return pairOf(this.#tree.valueAt(rank))
  }

  /** The field's rank. If it is absent, the complement (`~`) of the rank at which it would be inserted. */
  rankOf(field: ByteString): number {
    this.#collection.work.spend(8 * COST.item + COST.byte * field.length)
    const [tree, key, isSorted] = [this.#tree, keyOf(field), this.#isSorted]
    const { size } = tree
    let rank = isSorted ? tree.rankOf(key) : 0
    for (; rank < size; rank++) {
      if (tree.keyAt(rank) === key) {
        if (pairOf(tree.valueAt(rank, field.length))[0] === field) return rank
      } else if (isSorted) break
    }
    return ~rank
  }

  get(field: ByteString): ByteString | undefined {
    if (this.#isSorted) {
      this.#collection.work.spend(8 * COST.item + COST.byte * field.length)
      const element = this.#tree.lookUp(keyOf(field))
      const pair = element === undefined ? undefined : pairOf(element)
      if (pair === undefined || pair[0] === field) return pair?.[1] // otherwise two fields share a hash
    }
    const rank = this.rankOf(field)
    return rank < 0 ? undefined : this.at(rank)[1]
  }

  /**
   * Sets fields, and returns how many are new.
   * @param replaces whether existing fields are overwritten (even with an equal value)
   */
  setAll(pairs: ReadonlyMap<ByteString, ByteString>, replaces = true): number {
    const tree = this.#tree
    const added: Array<Item & { readonly rank: number }> = []
    for (const [field, value] of pairs) {
      const rank = this.rankOf(field)
      const item = itemOf(field, value)
      if (rank < 0) added.push({ key: item.key, value: item.value, rank: ~rank })
      else if (replaces) tree.splice(rank, 1, [item])
    }
    if (this.#isSorted) tree.insertAll(added.sort(byKey))
    else if (tree.size + added.length <= SMALL_COUNT_MAX) tree.splice(tree.size, 0, added)
    else {
      this.#collection.flags |= IS_SORTED
      tree.sortWith(added)
    }
    return added.length
  }

  /** @returns whether the field is new */
  set(field: ByteString, value: ByteString): boolean {
    return this.setAll(new Map([[field, value]])) === 1
  }

  /** @returns whether the field existed */
  delete(field: ByteString): boolean {
    const rank = this.rankOf(field)
    if (rank >= 0) this.deleteAt(rank)
    return rank >= 0
  }

  deleteAt(rank: number, count = 1): void {
    this.#tree.splice(rank, count)
  }

  /**
   * Runs one iteration of a cursor-based scan, as for `HSCAN`. Returns the pairs found and the next cursor, which is 0
   * at the end. A cursor is a field's hash, so a scan misses no field that exists throughout, even if the table changes
   * its order meanwhile.
   * @param isCompact whether Redis would keep this pair in its compact encoding. As in Redis, a small table is returned
   * in a single iteration if this holds for all its pairs
   */
  scan(
    cursor: number,
    count: number,
    isCompact: (pair: Pair) => boolean
  ): { readonly found: Pair[]; readonly next: number } {
    const tree = this.#tree
    const { size } = tree
    const first = cursor < 256 ** HASH_BYTES ? encodeFixedUint(cursor, HASH_BYTES) : undefined
    let from = 0
    let rankAt = (at: number): number => at
    if (this.#isSorted) from = first === undefined ? size : tree.rankOf(first)
    else {
      const ranks = Array.from({ length: size }, (_, rank) => rank)
      if (cursor === 0 && size <= count) {
        const all = ranks.map((rank) => this.at(rank))
        if (all.reduce((sum, pair) => sum + pairBytes(pair), 0) <= SCAN_BYTES_TARGET) return { found: all, next: 0 }
      } else if (ranks.every((rank) => isCompact(this.at(rank))))
        return { found: ranks.map((rank) => this.at(rank)), next: 0 }
      const sorted = ranks.map((rank) => ({ key: tree.keyAt(rank), rank })).sort(byKey)
      from = first === undefined ? size : sorted.filter(({ key }) => key < first).length
      rankAt = (at) => (sorted[at] as { rank: number }).rank
    }
    const keyAt = (at: number): ByteString => tree.keyAt(rankAt(at))
    const found: Pair[] = []
    let to = from
    for (let bytes = 0; to < size; to++) {
      // The cursor cannot tell pairs with the same hash apart.
      const mayEnd = to > from && keyAt(to) !== keyAt(to - 1)
      if (mayEnd && found.length >= count) break
      const pair = this.at(rankAt(to))
      if ((bytes += pairBytes(pair)) > SCAN_BYTES_TARGET && mayEnd) break
      found.push(pair)
    }
    return { found, next: to === size ? 0 : readFixedUint(keyAt(to), 0, HASH_BYTES) }
  }
}
