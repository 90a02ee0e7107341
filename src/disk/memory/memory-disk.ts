import { setImmediate as nextIteration } from 'node:timers/promises'
import sortedBtree from 'sorted-btree'
import { keyText } from '../../base/key-text.ts'
import { DiskError, RANGE_READS_BYTES_MAX } from '../../ports/index.ts'
import type {
  ClearedRange,
  Disk,
  DiskDone,
  DiskEntry,
  DiskMeasurement,
  DiskOperation,
  FreeSpace,
  KeyRange,
  RangeRead,
  RangeResult,
  ReadView
} from '../../ports/index.ts'
import { BatchMeter, WriteQueue } from '../level/index.ts'

const BTree = sortedBtree.default
type Tree = InstanceType<typeof BTree<string, string>>

/**
 * The memory overhead per entry in bytes: the headers of the key's and the value's strings, and their slots in a
 * half-full leaf of the B-tree.
 */
const ENTRY_OVERHEAD_BYTES = 80
/**
 * Hysteresis: once space is short, it counts as short until this share of the capacity is free. So the little space
 * that trimming the Raft log frees does not end the shortage.
 */
const MARGIN_SHARE = 1 / 32
/**
 * Usage may exceed the capacity by this share before `freeSpace` returns `none`. This reserve lets clients that drain a
 * job queue, and so free space, still write their locks and results.
 */
const RESERVE_SHARE = 1 / 8
/** A range deletion (clear) removes at most this many keys per step. */
const CLEAR_KEYS_MAX = 1024

const bytesOf = (text: string): Uint8Array => Buffer.from(text, 'latin1')
const sizeOf = (key: string, value: string | undefined): number =>
  value === undefined ? 0 : key.length + value.length + ENTRY_OVERHEAD_BYTES
const successorOf = (key: Uint8Array): Uint8Array => Buffer.concat([key, Uint8Array.of(0)])

/** A `Disk` whose contents are on the heap, and are lost with it. */
export class MemoryDisk implements Disk {
  readonly batchBytesMax = 1024 * 1024
  readonly memoryBytesMax: number
  readonly #tree: Tree = new BTree<string, string>(undefined, (a, b) => (a < b ? -1 : a === b ? 0 : 1))
  readonly #meter = new BatchMeter()
  readonly #queue = new WriteQueue({
    write: async (operations) => {
      await nextIteration() // yield, so that a long clear does not block the event loop
      for (const operation of operations) this.#apply(operation)
    },
    nextKeys: ({ from, to }, after) => {
      const rest = { from: after ?? from, to, reverse: false, countMax: CLEAR_KEYS_MAX, bytesMax: this.batchBytesMax }
      return Promise.resolve(readRange(this.#tree, rest).entries.map(({ key }) => key))
    }
  })
  #usedBytes = 0
  #isShort = false

  /**
   * @param memoryBytesMax the capacity, in bytes. This class does not enforce it: the node rejects writes beyond it
   * before they get here
   */
  constructor(memoryBytesMax: number) {
    this.memoryBytesMax = memoryBytesMax
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return valueIn(this.#tree, key)
  }

  write(operations: Iterable<DiskOperation>, done: DiskDone): void {
    this.#meter.measure(operations, (counted, measured) => this.#queue.write(counted, measured), done)
  }

  clear(range: ClearedRange, done: DiskDone, isAwaited?: () => boolean): void {
    this.#queue.clear(range, done, isAwaited)
  }

  readView(): ReadView {
    return new MemoryReadView(this.#tree.clone())
  }

  readRanges(
    reads: readonly RangeRead[],
    done: (outcome: readonly RangeResult[] | DiskError) => void,
    readView?: ReadView
  ): void {
    const tree = readView instanceof MemoryReadView ? readView.tree : this.#tree
    setImmediate(done, tree === undefined ? closed() : readRanges(tree, reads))
  }

  freeBytes(pendingBytes = 0): number {
    return Math.max(0, this.memoryBytesMax - this.#usedBytes - pendingBytes)
  }

  freeSpace(pendingBytes = 0): FreeSpace {
    this.#isShort = this.freeBytes(pendingBytes) <= (this.#isShort ? MARGIN_SHARE * this.memoryBytesMax : 0)
    if (this.#usedBytes + pendingBytes > (1 + RESERVE_SHARE) * this.memoryBytesMax) return 'none'
    return this.#isShort ? 'short' : 'ample'
  }

  measurement(): DiskMeasurement {
    const { durationMs, records, bytes } = this.#meter
    return { durationMs, records, bytes, capacityBytes: this.memoryBytesMax, isBehind: false }
  }

  /** Waits for earlier writes. Later ones fail. */
  close(): Promise<void> {
    return this.#queue.close(new DiskError('write_failed', 'the disk is closed'))
  }

  #apply(operation: DiskOperation): void {
    const key = keyText(operation.key)
    const value = operation.kind === 'put' ? keyText(operation.value) : undefined
    this.#usedBytes += sizeOf(key, value) - sizeOf(key, this.#tree.get(key))
    if (value === undefined) this.#tree.delete(key)
    else this.#tree.set(key, value)
  }
}

class MemoryReadView implements ReadView {
  /** The data as of the view's creation. Undefined once the view is closed. */
  tree: Tree | undefined

  constructor(tree: Tree) {
    this.tree = tree
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return valueIn(this.#open(), key)
  }

  async *range({ from, to }: KeyRange, chunkBytes: number): AsyncIterable<readonly DiskEntry[]> {
    for (let next = from; ;) {
      await nextIteration()
      const { entries } = readRange(this.#open(), {
        from: next,
        to,
        reverse: false,
        countMax: Infinity,
        bytesMax: chunkBytes
      })
      const last = entries.at(-1)
      if (last === undefined) return
      next = successorOf(last.key)
      yield entries
    }
  }

  close(): void {
    this.tree = undefined
  }

  #open(): Tree {
    if (this.tree === undefined) throw closed()
    return this.tree
  }
}

const closed = (): DiskError => new DiskError('closed', 'the read view is closed')

function valueIn(tree: Tree, key: Uint8Array): Uint8Array | undefined {
  const value = tree.get(keyText(key))
  return value === undefined ? undefined : bytesOf(value)
}

function readRanges(tree: Tree, reads: readonly RangeRead[]): RangeResult[] {
  let totalBytes = 0
  return reads.map((read) => {
    if (totalBytes >= RANGE_READS_BYTES_MAX) return { entries: [], isExhausted: false }
    const result = readRange(tree, read)
    for (const { key, value } of result.entries) totalBytes += key.length + value.length
    return result
  })
}

function readRange(tree: Tree, { reverse, keys, countMax, bytesMax, ...range }: RangeRead): RangeResult {
  const [from, to] = [keyText(range.from), keyText(range.to)]
  const entries: DiskEntry[] = []
  let sizeBytes = 0
  const listed = keys?.map(keyText).map((key) => [key, tree.get(key)] as const)
  for (const [key, value] of listed ?? (reverse ? tree.entriesReversed(to, undefined, true) : tree.entries(from))) {
    if (key < from || key >= to) break
    if (value === undefined) continue
    entries.push({ key: bytesOf(key), value: bytesOf(value) })
    sizeBytes += key.length + value.length
    if (entries.length === countMax || sizeBytes > bytesMax) return { entries, isExhausted: false }
  }
  return { entries, isExhausted: true }
}
