import type { ByteString } from '../../../../protocols/kv/index.ts'
import { encodeFixedUint, readFixedUint, withLengthPrefix, splitLengthPrefixed } from '../storage/byte-strings.ts'
import type { Collection } from '../storage/collection.ts'
import type { CountedBTree } from '../storage/counted-btree.ts'

/** A stream entry's id: 8 bytes of ms, then 8 bytes of sequence number, big-endian, so that ids compare as strings. */
export type StreamId = ByteString

export const ID_BYTES = 16
const COUNT_BYTES = 7
export const FIRST_ID: StreamId = '\0'.repeat(ID_BYTES)
export const LAST_ID: StreamId = '\xff'.repeat(ID_BYTES)

/**
 * A stream's metadata that outlives its entries: the last id, the highest deleted id, and the count of added entries.
 */
export interface StreamHistory {
  readonly lastId: StreamId
  readonly maxDeletedId: StreamId
  readonly addedCount: number
}

const NO_HISTORY: StreamHistory = { lastId: FIRST_ID, maxDeletedId: FIRST_ID, addedCount: 0 }

const encodeHistory = ({ lastId, maxDeletedId, addedCount }: StreamHistory): ByteString =>
  lastId + maxDeletedId + encodeFixedUint(addedCount, COUNT_BYTES)

const decodeHistory = (text: ByteString): StreamHistory => ({
  lastId: text.slice(0, ID_BYTES),
  maxDeletedId: text.slice(ID_BYTES, 2 * ID_BYTES),
  addedCount: readFixedUint(text, 2 * ID_BYTES, COUNT_BYTES)
})

/**
 * A Redis stream. One B+tree holds the entries in the order of their ids. The first item of a second one is the
 * `StreamHistory`. Its other items are the consumer groups (`consumer-group.ts`).
 */
export class Stream {
  readonly entries: CountedBTree
  readonly #history: CountedBTree

  constructor(collection: Collection) {
    this.entries = collection.elements
    this.#history = collection.trees[1]!
  }

  get history(): StreamHistory {
    return this.#history.size === 0 ? NO_HISTORY : decodeHistory(this.#history.valueAt(0))
  }

  set history(history: StreamHistory) {
    this.#history.splice(0, Math.min(1, this.#history.size), [{ key: '', value: encodeHistory(history) }])
  }

  /** The rank of the entry with an id, or undefined if there is none. */
  find(id: StreamId): number | undefined {
    const rank = this.entries.rankOf(id)
    return rank < this.entries.size && this.entries.keyAt(rank) === id ? rank : undefined
  }

  /** An entry's alternating fields and values. */
  fieldsAt(rank: number): ByteString[] {
    return splitLengthPrefixed(this.entries.valueAt(rank))
  }

  /** Appends an entry. `id` must be above `history.lastId`. */
  append(id: StreamId, fields: readonly ByteString[]): void {
    const { maxDeletedId, addedCount } = this.history
    this.entries.splice(this.entries.size, 0, [{ key: id, value: fields.map(withLengthPrefix).join('') }])
    this.history = { lastId: id, maxDeletedId, addedCount: addedCount + 1 }
  }
}
