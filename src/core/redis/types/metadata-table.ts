/** Sorted maps within a stream's second tree, of which consumer groups are made (`../GROUPS.md`, "Storage"). */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { encodeFixedUint, readFixedUint } from '../storage/byte-strings.ts'
import type { Collection } from '../storage/collection.ts'
import type { CountedBTree, Item } from '../storage/counted-btree.ts'
import { COST } from '../work-meter.ts'

/** The bytes of a serial number, which stands for the name of a group or consumer in keys. */
export const SERIAL_BYTES = 6
/** How many bytes of a name are part of its key in an index. A tree's keys are too short for long names. */
const INDEXED_NAME_BYTES = 100
const ABOVE_ALL_KEYS = '\xff'.repeat(129)

/** A key with its new value, or with undefined to delete it. */
export type Update = readonly [key: ByteString, value: ByteString | undefined]

/**
 * A sorted map, stored in a stream's metadata B+tree under a key prefix. Methods take and return keys without that
 * prefix. Ranks are positions in the whole tree, so a change to any table in that tree invalidates them.
 */
export class MetadataTable {
  readonly #collection: Collection
  readonly #tree: CountedBTree
  readonly #prefix: ByteString

  constructor(collection: Collection, prefix: ByteString) {
    this.#collection = collection
    this.#tree = collection.trees[1]!
    this.#prefix = prefix
  }

  /** The rank of the first item whose key is not below `key`. */
  rankOf(key: ByteString): number {
    return this.#tree.rankOf(this.#prefix + key)
  }

  /** The ranks of the items from the key `start` (included) to `end` (excluded). Default: all items. */
  range(start = '', end = ABOVE_ALL_KEYS): readonly [from: number, to: number] {
    return [this.rankOf(start), this.rankOf(end)]
  }

  get size(): number {
    const [from, to] = this.range()
    return to - from
  }

  keyAt(rank: number): ByteString {
    return this.#tree.keyAt(rank).slice(this.#prefix.length)
  }

  valueAt(rank: number): ByteString {
    return this.#tree.valueAt(rank)
  }

  get(key: ByteString): ByteString | undefined {
    return this.#tree.lookUp(this.#prefix + key)
  }

  /**
   * Replaces `count` items from `rank` on with `items`. The stream's key keeps its revision, so `WATCH` ignores this.
   */
  splice(rank: number, count: number, items: readonly Item[] = []): void {
    const prefixed = items.map(({ key, value }) => ({ key: this.#prefix + key, value }))
    this.#collection.changeSilently(() => this.#tree.splice(rank, count, prefixed))
  }

  /** Applies updates, which must be sorted by key. Adjacent ones share a `splice`, so that a leaf is rewritten once. */
  update(updates: readonly Update[]): void {
    const tree = this.#tree
    this.#collection.work.spend(8 * COST.item * updates.length)
    for (let at = 0; at < updates.length;) {
      const from = this.rankOf(updates[at]![0])
      const items: Item[] = []
      let to = from
      for (; at < updates.length; at++) {
        const [key, value] = updates[at]!
        const stored = to < tree.size ? tree.keyAt(to) : ABOVE_ALL_KEYS
        if (stored < this.#prefix + key) break
        if (stored === this.#prefix + key) to++
        if (value !== undefined) items.push({ key, value })
      }
      this.splice(from, to - from, items)
    }
  }

  /** Removes all items. The cost does not depend on their number. */
  clear(): void {
    const [from, to] = this.range()
    this.splice(from, to - from)
  }
}

/** Records by serial number, with an index from their names to those numbers. */
export class NamedRecordTable {
  readonly records: MetadataTable
  /** Maps the beginning of a name to its serial number and the rest of the name. Sorted by the complete names. */
  readonly #index: MetadataTable

  constructor(records: MetadataTable, index: MetadataTable) {
    this.records = records
    this.#index = index
  }

  /** The name's rank in the index. If it is absent, the complement (`~`) of the rank at which it would be inserted. */
  #search(name: ByteString): number {
    const [key, rest] = [name.slice(0, INDEXED_NAME_BYTES), name.slice(INDEXED_NAME_BYTES)]
    let [low, high] = this.#index.range(key, `${key}\0`)
    while (low < high) {
      const middle = (low + high) >>> 1
      const other = this.#index.valueAt(middle).slice(SERIAL_BYTES)
      if (other === rest) return middle
      if (other < rest) low = middle + 1
      else high = middle
    }
    return ~low
  }

  #serialAt(rank: number): ByteString {
    return this.#index.valueAt(rank).slice(0, SERIAL_BYTES)
  }

  serialOf(name: ByteString): ByteString | undefined {
    const rank = this.#search(name)
    return rank < 0 ? undefined : this.#serialAt(rank)
  }

  /** All serial numbers, in the order of their names. */
  listSerials(): ByteString[] {
    const [from, to] = this.#index.range()
    return Array.from({ length: to - from }, (_, at) => this.#serialAt(from + at))
  }

  /** Adds a record under a new name, and returns its serial number, which is above all others. */
  add(name: ByteString, record: ByteString): ByteString {
    const [from, to] = this.records.range()
    const number = from === to ? 0 : readFixedUint(this.records.keyAt(to - 1), 0, SERIAL_BYTES) + 1
    const serial = encodeFixedUint(number, SERIAL_BYTES)
    this.records.splice(to, 0, [{ key: serial, value: record }])
    const item = { key: name.slice(0, INDEXED_NAME_BYTES), value: serial + name.slice(INDEXED_NAME_BYTES) }
    this.#index.splice(~this.#search(name), 0, [item])
    return serial
  }

  /** Removes a name that exists, and its record. */
  delete(name: ByteString): void {
    const rank = this.#search(name)
    const serial = this.#serialAt(rank)
    this.#index.splice(rank, 1)
    this.records.update([[serial, undefined]])
  }
}
