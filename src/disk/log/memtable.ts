import { keyText } from '../../base/index.ts'
import type { DiskEntry, DiskOperation, KeyRange } from '../../ports/index.ts'
import { isOwnKey } from './checkpoint-records.ts'
import type { Changes } from './checkpoint-records.ts'
import { OperationCursor } from './operations.ts'
import type { Chunk } from './reference.ts'

/** The memory overhead of one change in the memtable, in bytes, in addition to its key and value. */
const CHANGE_OVERHEAD_BYTES = 64
const LAYER_BYTES_MIN = 16 * 1024

/**
 * An ordered list of changes. They stay encoded, in one buffer, and are known by their offsets. So the garbage
 * collector has no objects to keep (`docs/internals/measurements.md`, "Young-generation survivors").
 */
class MemtableLayer {
  sizeBytes = 0
  readonly listed = new Map<string, readonly Chunk[]>()
  #cursor = new OperationCursor(Buffer.alloc(0))
  /** The offset of the first bulk record, and that of the first change that no read has needed yet. */
  #bulkAt = Infinity
  #unopenedAt = 0
  /**
   * The changes from `#bulkAt` on that are not in `#index` yet, by `groupOf(key)`. A read indexes only the group of its
   * key, so the keys of an import usually reach the database without ever being indexed.
   */
  readonly #groups = new Map<number, number[]>()
  /** The newest indexed change of each key. */
  readonly #index = new Map<string, number>()

  add(operations: Buffer, isBulk: boolean): void {
    const { sizeBytes } = this
    if (isBulk) this.#bulkAt = Math.min(this.#bulkAt, sizeBytes)
    this.sizeBytes += operations.length
    if (this.sizeBytes > this.#cursor.bytes.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(LAYER_BYTES_MIN, sizeBytes + this.sizeBytes))
      this.#cursor.bytes.copy(grown, 0, 0, sizeBytes)
      this.#cursor = new OperationCursor(grown)
    }
    this.#cursor.bytes.set(operations, sizeBytes)
  }

  /** Changes before the first bulk record are deduplicated by key. Indexing the rest would take milliseconds. */
  get changes(): Changes {
    const cursor = this.#cursor
    const bulkAt = Math.min(this.#bulkAt, this.sizeBytes)
    this.#open(bulkAt)
    const starts = [...this.#index.values()].filter((start) => start < bulkAt)
    for (cursor.end = bulkAt; cursor.next(this.sizeBytes);) starts.push(cursor.start)
    return { cursor, starts, listed: this.listed }
  }

  /** Indexes or groups the changes before the offset `end`. */
  #open(end: number): void {
    const cursor = this.#cursor
    for (cursor.end = this.#unopenedAt; cursor.next(end); this.#unopenedAt = cursor.end) {
      const { start, bytes, keyAt, keyEnd } = cursor
      const group = start < this.#bulkAt ? undefined : groupOf(bytes, keyAt, keyEnd)
      if (group === undefined) this.#index.set(keyText(cursor.key), start)
      else if (this.#groups.get(group)?.push(start) === undefined) this.#groups.set(group, [start])
    }
  }

  #enterGroup(group: number): void {
    for (const start of this.#groups.get(group) ?? []) this.#index.set(keyText(this.#cursor.seek(start).key), start)
    this.#groups.delete(group)
  }

  get(key: Uint8Array, text: string): DiskOperation | undefined {
    this.#open(this.sizeBytes)
    if (this.#groups.size > 0) this.#enterGroup(groupOf(key))
    const start = this.#index.get(text)
    if (start === undefined) return undefined
    // A cached view would keep the whole layer in memory.
    const change = this.#cursor.seek(start).operation
    return change.kind === 'put' ? { kind: 'put', key, value: Buffer.from(change.value) } : change
  }

  /** Adds to `changes` the newest change of each key in `ranges`, and changes of some keys between them. */
  copyTo(changes: Map<string, DiskOperation>, ranges: readonly KeyRange[] | undefined): void {
    this.#open(this.sizeBytes)
    let [from, to, firstGroup, lastGroup] = ranges ? ['\u0100', '', Infinity, -1] : ['', '\u0100', 0, Infinity]
    for (const range of ranges ?? []) {
      const [first, last, fromText, toText] = [
        groupOf(range.from),
        groupOf(range.to),
        keyText(range.from),
        keyText(range.to)
      ]
      if (first === last) this.#enterGroup(first)
      else [firstGroup, lastGroup] = [Math.min(first, firstGroup), Math.max(last, lastGroup)]
      if (fromText < from) from = fromText
      if (toText > to) to = toText
    }
    for (const group of this.#groups.keys()) if (group >= firstGroup && group <= lastGroup) this.#enterGroup(group)
    this.#index.forEach((start, text) => {
      if (text >= from && text < to) changes.set(text, this.#cursor.seek(start).operation)
    })
  }
}

/** A key's first four bytes, as a number. In a data key, they tell the bucket, and its clients' keys from other records. */
function groupOf(bytes: Uint8Array, start = 0, end = bytes.length): number {
  let group = 0
  for (let at = start; at < start + 4; at++) group = group * 256 + (at < end ? bytes[at]! : 0)
  return group
}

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

  /** Copies encoded operations. */
  add(operations: Buffer): void {
    let count = 0
    for (const cursor = new OperationCursor(operations); cursor.next();) count++
    this.#waiting.add(operations, count >= this.#bulkCountMin)
    this.#waitingBytes += CHANGE_OVERHEAD_BYTES * count + operations.length
  }

  /** To be called before `add`, with `RecordBuilder.replaced`. Only a value that a checkpoint has taken is listed. */
  noteReplaced(replaced: ReadonlyMap<string, readonly Chunk[]>): void {
    for (const [text, chunks] of replaced)
      if (this.#waiting.get(Buffer.from(text, 'latin1'), text) === undefined) this.#waiting.listed.set(text, chunks)
  }

  get(key: Uint8Array): DiskOperation | undefined {
    if (this.#waiting.sizeBytes + this.#taken.sizeBytes === 0) return undefined
    const text = keyText(key)
    return this.#waiting.get(key, text) ?? this.#taken.get(key, text)
  }

  /**
   * Returns the pending changes, so that a checkpoint can write them to the database. They stay readable in the
   * memtable until `release` is called.
   */
  take(): Changes {
    const taken = (this.#taken = this.#waiting)
    this.#waiting = new MemtableLayer()
    this.#waitingBytes = 0
    return taken.changes
  }

  release(): void {
    this.#taken = new MemtableLayer()
  }

  /** Takes an immutable snapshot of the memtable. @param ranges the only keys that will be read; default: all */
  freeze(ranges?: readonly KeyRange[]): FrozenMemtable {
    const changes = new Map<string, DiskOperation>()
    for (const layer of [this.#taken, this.#waiting]) if (layer.sizeBytes > 0) layer.copyTo(changes, ranges)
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
