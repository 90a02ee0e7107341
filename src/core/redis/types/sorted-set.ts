import type { ByteString } from '../../../../protocols/kv/index.ts'
import type { Collection } from '../storage/collection.ts'
import { byKey } from '../storage/counted-btree.ts'
import type { Item, CountedBTree } from '../storage/counted-btree.ts'
import { HashTable } from './hash-table.ts'

const SCORE_BYTES = 8
/** Maximum bytes of a set member that go into the B+tree key. The rest is stored as the item's value. */
const PREFIX_BYTES = 120
/** A string that sorts after the first `PREFIX_BYTES` of any member, for use as an upper bound in tree searches. */
const AFTER_ALL = '\xff'.repeat(PREFIX_BYTES + 1)

const scratch = Buffer.alloc(SCORE_BYTES)

/** A score as bytes that sort as the numbers do. -0 becomes 0. */
function encodeScore(score: number): ByteString {
  scratch.writeDoubleBE(score + 0)
  flip(score < 0)
  return scratch.toString('latin1')
}

/** Decodes the score from the first 8 bytes of `text`. The inverse of `encodeScore`. */
export function decodeScore(text: ByteString): number {
  for (let at = 0; at < SCORE_BYTES; at++) scratch[at] = text.charCodeAt(at)
  flip(text.charCodeAt(0) < 0x80)
  return scratch.readDoubleBE()
}

function flip(isNegative: boolean): void {
  if (isNegative) for (let at = 0; at < SCORE_BYTES; at++) scratch[at] = ~scratch[at]!
  else scratch[0] = scratch[0]! ^ 0x80
}

const itemOf = (score: ByteString, member: ByteString): Item => ({
  key: score + member.slice(0, PREFIX_BYTES),
  value: member.slice(PREFIX_BYTES)
})

/**
 * A Redis sorted set. It is stored twice: as a hash table from member to score, and as a B+tree ordered by score and
 * then by member.
 */
export class SortedSet {
  readonly #table: HashTable
  readonly #order: CountedBTree

  constructor(collection: Collection) {
    this.#table = new HashTable(collection)
    this.#order = collection.trees[1]!
  }

  get size(): number {
    return this.#order.size
  }

  scoreOf(member: ByteString): number | undefined {
    const score = this.#table.get(member)
    return score === undefined ? undefined : decodeScore(score)
  }

  /** The member at a rank. Here and in `scoreAt`, `rank` must be from 0 to `size` - 1. */
  memberAt(rank: number): ByteString {
    return this.#order.keyAt(rank).slice(SCORE_BYTES) + this.#order.valueAt(rank)
  }

  scoreAt(rank: number): number {
    return decodeScore(this.#order.keyAt(rank))
  }

  /** How many members have a lower score, or with `isAfter` a lower or equal one. */
  rankOfScore(score: number, isAfter: boolean): number {
    return this.#order.rankOf(encodeScore(score) + (isAfter ? AFTER_ALL : ''))
  }

  /** The rank that `member` has, or would have, with this score. */
  rankOf(score: number, member: ByteString): number {
    return this.#rankOf(itemOf(encodeScore(score), member))
  }

  /**
   * The number of set members that sort before this item.
   * @param seen caches the tree's values by rank across searches in an unchanged tree, so that each read counts only
   * once against the command's work limit
   */
  #rankOf({ key, value }: Item, seen?: Map<number, ByteString>): number {
    const order = this.#order
    let low = order.rankOf(key)
    if (value === '') return low
    for (let high = order.rankOf(`${key}\0`); low < high;) {
      const middle = Math.floor((low + high) / 2)
      const other = seen?.get(middle) ?? order.valueAt(middle, value.length)
      seen?.set(middle, other)
      if (other < value) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Adds members, or updates their scores. No score may be NaN. */
  setAll(scores: ReadonlyMap<ByteString, number>): void {
    const encoded = new Map<ByteString, ByteString>()
    const items: Item[] = []
    for (const [member, score] of scores) {
      const rank = this.#table.rankOf(member) // unlike that of `get`, this search serves `setAll` too
      const [old, wanted] = [rank < 0 ? undefined : this.#table.at(rank)[1], encodeScore(score)]
      if (old === wanted) continue
      if (old !== undefined) this.#order.splice(this.#rankOf(itemOf(old, member)), 1)
      encoded.set(member, wanted)
      items.push(itemOf(wanted, member))
    }
    this.#table.setAll(encoded)
    items.sort((left, right) => byKey(left, right) || (left.value < right.value ? -1 : 1))
    const seen = new Map<number, ByteString>()
    this.#order.insertAll(items.map((item) => ({ key: item.key, value: item.value, rank: this.#rankOf(item, seen) })))
  }

  /** @returns whether the member existed */
  delete(member: ByteString): boolean {
    const rank = this.#table.rankOf(member)
    if (rank < 0) return false
    this.#order.splice(this.#rankOf(itemOf(this.#table.at(rank)[1], member)), 1)
    this.#table.deleteAt(rank)
    return true
  }

  deleteAt(rank: number, count: number): void {
    if (count === this.size) this.#table.deleteAt(0, count)
    else for (let at = rank; at < rank + count; at++) this.#table.delete(this.memberAt(at))
    this.#order.splice(rank, count)
  }
}
