import { keyText, toLongLivedBytes } from '../../base/index.ts'
import type { DiskEntry, DiskOperation, KeyRange } from '../../ports/index.ts'
import { isOwnKey } from './checkpoint-records.ts'
import { decodeOperations, encodeOperations } from './record.ts'

/** The memory overhead of one change in the memtable, in bytes, in addition to its key and value. */
const CHANGE_OVERHEAD_BYTES = 64

/**
 * The operations of one log record, as the memtable keeps them. They are usually encoded, but a record with at least
 * `SegmentLogOptions.bulkCountMin` operations keeps the original array.
 */
type KeptRecord = Uint8Array | readonly DiskOperation[]

/**
 * An ordered list of changes. Most stay encoded until they are read, so that the garbage collector has few objects to
 * keep. The index `Map` holds only the changes' positions, because the internal hash tables that a `Map` has outgrown
 * would keep the changes themselves alive (`docs/internals/measurements.md`, "Young-generation survivors").
 */
class MemtableLayer {
  /** The log records that are not decoded and indexed yet, because no read has needed them. */
  readonly #records: KeptRecord[] = []
  /**
   * Changes that are not in the per-key index yet, grouped by `groupOf(key)`. They come from very large log records, or
   * are later changes in the same groups. A read indexes only the group of its key, so the keys of an import usually
   * reach the database without ever being indexed.
   */
  readonly #groups = new Map<number, DiskOperation[]>()
  readonly #decoded: DiskOperation[] = []
  /**
   * For each indexed key, the position in `#decoded` of its newest change. Changes still in `#records` or `#groups` are
   * not indexed.
   */
  #index: Map<string, number> | undefined

  get isEmpty(): boolean {
    return this.#records.length + this.#decoded.length + this.#groups.size === 0
  }

  add(record: KeptRecord): void {
    this.#records.push(record)
  }

  /**
   * This layer's changes, in the order in which they must be written. Those before the first very large log record are
   * deduplicated by key. The rest are not, because indexing such a record would take milliseconds.
   */
  get changes(): DiskOperation[] {
    const bulk = this.#records.findIndex((record) => !(record instanceof Uint8Array))
    this.#open(bulk < 0 ? this.#records.length : bulk)
    const changes = [...(this.#index?.values() ?? [])].map((place) => this.#at(place))
    for (const record of [...this.#groups.values(), ...this.#records])
      for (const operation of operationsOf(record)) changes.push(operation)
    return changes
  }

  /**
   * Decodes the oldest `recordCount` log records, and indexes their changes by key. The changes of very large records
   * are only sorted into `#groups` by `groupOf(key)`, and indexed on demand. So are later changes to keys in those
   * groups, to keep their order.
   */
  #open(recordCount: number): void {
    if (recordCount === 0) return
    const groups = this.#groups
    for (const record of this.#records.splice(0, recordCount))
      for (const operation of operationsOf(record)) {
        const group = groups.size === 0 ? undefined : groups.get(groupOf(operation.key))
        if (group !== undefined) group.push(operation)
        else if (record instanceof Uint8Array) this.#enter(operation)
        else groups.set(groupOf(operation.key), [operation])
      }
  }

  #enter(operation: DiskOperation): void {
    this.#index ??= new Map()
    this.#index.set(keyText(operation.key), this.#decoded.push(operation) - 1)
  }

  #enterGroup(group: number): void {
    for (const operation of this.#groups.get(group) ?? []) this.#enter(operation)
    this.#groups.delete(group)
  }

  #at(place: number): DiskOperation {
    return this.#decoded[place]!
  }

  get(key: Uint8Array, text: string): DiskOperation | undefined {
    this.#open(this.#records.length)
    if (this.#groups.size > 0) this.#enterGroup(groupOf(key))
    const place = this.#index?.get(text)
    return place === undefined ? undefined : this.#at(place)
  }

  /** Adds the newest change of each key in the range to `changes`. */
  copyTo(changes: Map<string, DiskOperation>, range: KeyRange | undefined): void {
    const [from, to] = range === undefined ? ['', '\u0100'] : [keyText(range.from), keyText(range.to)]
    this.#open(this.#records.length)
    for (const group of this.#groups.keys())
      if (range === undefined || (group >= groupOf(range.from) && group <= groupOf(range.to))) this.#enterGroup(group)
    this.#index?.forEach((place, text) => {
      if (text >= from && text < to) changes.set(text, this.#at(place))
    })
  }

  /**
   * Removes all changes from this memtable layer. Merely dropping the reference to the layer would keep its changes in
   * memory until a full garbage collection.
   */
  clear(): void {
    this.#records.length = this.#decoded.length = 0
    this.#groups.clear()
    this.#index = undefined
  }
}

/**
 * The group of a key, for indexing the memtable's changes one group at a time: the key's first three bytes, as a
 * number. In a client's key, these bytes include the key's bucket.
 */
const groupOf = (key: Uint8Array): number => ((key[0] ?? 0) << 16) | ((key[1] ?? 0) << 8) | (key[2] ?? 0)

const operationsOf = (record: KeptRecord): readonly DiskOperation[] =>
  record instanceof Uint8Array ? decodeOperations(record) : record

/** The changes that are durable in the log, but may not be in the database yet: the newest one of each key. */
export class Memtable {
  #waiting = new MemtableLayer()
  /** The changes that a checkpoint has taken, and is now writing to the database. */
  #taken = new MemtableLayer()
  #waitingBytes = 0
  readonly #bulkCountMin: number

  constructor(bulkCountMin = Infinity) {
    this.#bulkCountMin = bulkCountMin
  }

  /** Bytes of the changes since the last `take`, including those that were overwritten. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  add(operations: readonly DiskOperation[], encoded = encodeOperations(operations)): void {
    this.#waiting.add(operations.length >= this.#bulkCountMin ? operations : toLongLivedBytes(encoded))
    for (const operation of operations) {
      this.#waitingBytes +=
        CHANGE_OVERHEAD_BYTES + operation.key.length + (operation.kind === 'put' ? operation.value.length : 0)
    }
  }

  get(key: Uint8Array): DiskOperation | undefined {
    if (this.#waiting.isEmpty && this.#taken.isEmpty) return undefined
    const text = keyText(key)
    return this.#waiting.get(key, text) ?? this.#taken.get(key, text)
  }

  /**
   * Returns the pending changes, so that a checkpoint can write them to the database. They stay readable in the
   * memtable until `release` is called.
   */
  take(): DiskOperation[] {
    const taken = (this.#taken = this.#waiting)
    this.#waiting = new MemtableLayer()
    this.#waitingBytes = 0
    return taken.changes
  }

  release(): void {
    this.#taken.clear()
  }

  /** Takes an immutable snapshot of the memtable. @param range the keys to include; default: all */
  freeze(range?: KeyRange): FrozenMemtable {
    const changes = new Map<string, DiskOperation>()
    for (const layer of [this.#taken, this.#waiting]) layer.copyTo(changes, range)
    return new FrozenMemtable(changes)
  }
}

export class FrozenMemtable {
  readonly #changes: ReadonlyMap<string, DiskOperation>
  #order: string[] | undefined

  constructor(changes: ReadonlyMap<string, DiskOperation>) {
    this.#changes = changes
  }

  get(key: Uint8Array): DiskOperation | undefined {
    return this.#changes.size === 0 ? undefined : this.#changes.get(keyText(key))
  }

  /** The memtable's changes to the keys in a range, in ascending key order. */
  within({ from, to }: KeyRange): DiskOperation[] {
    if (this.#changes.size === 0) return []
    const order = (this.#order ??= [...this.#changes.keys()].sort())
    return order
      .slice(countBelow(order, keyText(from)), countBelow(order, keyText(to)))
      .map((text) => this.#changes.get(text)!)
  }

  /**
   * Merges the memtable's changes into the stored entries of a range.
   * @param stored all entries that the database has in `range`, in ascending order, or with `reverse` descending
   */
  mergeWith(stored: readonly DiskEntry[], range: KeyRange, reverse = false): DiskEntry[] {
    const changes = this.within(range)
    const merged: DiskEntry[] = []
    let at = 0
    for (const change of reverse ? changes.reverse() : changes) {
      for (; at < stored.length; at++) {
        const entry = stored[at]!
        const order = Buffer.compare(entry.key, change.key) * (reverse ? -1 : 1)
        if (order > 0) break
        if (order < 0) merged.push(entry)
      }
      if (change.kind === 'put') merged.push({ key: change.key, value: change.value })
    }
    return merged.concat(stored.slice(at)).filter(({ key }) => !isOwnKey(key))
  }
}

function countBelow(order: readonly string[], text: string): number {
  let [low, high] = [0, order.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (order[middle]! < text) low = middle + 1
    else high = middle
  }
  return low
}
