import { DecodeError } from '../../base/index.ts'
import { FormatReader } from './format-reader.ts'
import {
  contentsOf,
  correctBit,
  entriesOf,
  FOOTER_BYTES,
  isIntact,
  keysOf,
  readHandle,
  TAG_BYTES
} from './table-file.ts'

/** Reads from a table's file. The bytes are valid until the next call. */
export type ReadBytes = (offset: number, sizeBytes: number) => Buffer

/** A block's keys are decoded after this many hits, which have then cost about as much as the decoding. */
const HITS_BEFORE_DECODING = 2
/**
 * LevelDB reads a compressed index only when it opens the table, so that one is verified at most this often. Any other
 * it uses in place.
 */
const COMPRESSED_INDEX_MS = 100
const [UNIQUE_KEYS, REPEATED_KEYS] = [254, 255]

function verifiedContents(block: Buffer): Buffer {
  if (!isIntact(block)) throw new DecodeError('its index or filter has a wrong checksum')
  return contentsOf(block)
}

/** The first 30 bits of a key, which include its bucket. They decide most comparisons. */
const headOf = (key: Uint8Array): number => (key[0]! << 22) | (key[1]! << 14) | (key[2]! << 6) | (key[3]! >>> 2)

/** The hash of a key in LevelDB's Bloom filters (util/hash.cc and util/bloom.cc of LevelDB 1.20). */
export function bloomHash(key: Uint8Array): number {
  let hash = 0xbc9f1d34 ^ Math.imul(key.length, 0xc6a4a793)
  for (let at = 0; at < key.length; at += 4) {
    let word = 0
    for (let byte = Math.min(at + 4, key.length); byte > at;) word = (word << 8) | key[--byte]!
    hash = Math.imul(hash + word, 0xc6a4a793)
    hash ^= hash >>> (at + 4 <= key.length ? 16 : 24)
  }
  return hash
}

/**
 * A verified copy of a table's index and filter. It tells which bytes of the file decide a read of LevelDB, and
 * verifies them. The constructor and the methods throw a `DecodeError` if they find damage.
 */
export class TableIndex {
  readonly #read: ReadBytes
  /** The file from its filter block on. Positions in the following fields are relative to it. */
  readonly #tail: Buffer
  readonly #tailOffset: number
  readonly #filterOffsetsAt: number
  readonly #indexAt: number
  readonly #index: Buffer
  /** Four numbers for each data block: the start and end of its upper bound in `#index`, its offset, and its size. */
  readonly #blocks: Int32Array
  readonly #heads: Int32Array
  /** For each data block, a count of hits, and after `HITS_BEFORE_DECODING` whether a key occurs twice. */
  readonly #hits: Uint8Array
  #indexDueMs = 0

  constructor(read: ReadBytes, sizeBytes: number) {
    const footer = new FormatReader(read(sizeBytes - FOOTER_BYTES, FOOTER_BYTES))
    const [metaindex, index] = [readHandle(footer, sizeBytes), readHandle(footer, sizeBytes)]
    const [entry] = entriesOf(verifiedContents(read(...metaindex)))
    const [filterOffset, filterBytes] = readHandle(new FormatReader(entry!.value), sizeBytes)
    this.#read = read
    this.#tailOffset = filterOffset
    this.#tail = Buffer.from(read(filterOffset, sizeBytes - filterOffset))
    const filter = verifiedContents(this.#tail.subarray(0, filterBytes))
    this.#filterOffsetsAt = filter.readUInt32LE(filter.length - 5)
    this.#indexAt = index[0] - filterOffset
    this.#index = verifiedContents(this.#tail.subarray(this.#indexAt, this.#indexAt + index[1]))
    const [blocks, heads]: [number[], number[]] = [[], []]
    for (const { suffix, value } of entriesOf(this.#index)) {
      const from = suffix.byteOffset - this.#index.byteOffset // keys of an index share no prefix
      heads.push(headOf(suffix.subarray(0, -TAG_BYTES)))
      blocks.push(from, from + suffix.length - TAG_BYTES, ...readHandle(new FormatReader(value), sizeBytes))
    }
    this.#blocks = Int32Array.from(blocks)
    this.#heads = Int32Array.from(heads)
    this.#hits = new Uint8Array(heads.length)
  }

  #compare(key: Uint8Array, block: number): number {
    const index = this.#index
    const from = this.#blocks[4 * block]!
    const sizeBytes = this.#blocks[4 * block + 1]! - from
    for (let at = 0, end = Math.min(key.length, sizeBytes); at < end; at++)
      if (key[at] !== index[from + at]) return key[at]! - index[from + at]!
    return key.length - sizeBytes
  }

  /** The first block that may have this key or a greater one; otherwise the last block. */
  firstBlock(key: Uint8Array): number {
    const heads = this.#heads
    const head = headOf(key)
    let low = 0
    for (let high = heads.length - 1; low < high;) {
      const middle = (low + high) >>> 1
      if ((head - heads[middle]! || this.#compare(key, middle)) > 0) low = middle + 1
      else high = middle
    }
    return low
  }

  /** The last block that may have this key or a smaller one. The versions of one key can span several. */
  lastBlock(key: Uint8Array): number {
    let block = this.firstBlock(key)
    while (block < this.#heads.length - 1 && this.#compare(key, block) === 0) block++
    return block
  }

  /** Where the start (0) or the end (1) of a block's Bloom filter is. There is one filter for each 2 KiB of the file. */
  #filterBound(block: number, side: 0 | 1): number {
    return this.#tail.readUInt32LE(this.#filterOffsetsAt + 4 * ((this.#blocks[4 * block + 2]! >>> 11) + side))
  }

  mayContain(block: number, hash: number): boolean {
    const from = this.#filterBound(block, 0)
    const probeCountAt = this.#filterBound(block, 1) - 1
    const delta = (hash >>> 17) | (hash << 15)
    for (let left = this.#tail[probeCountAt]!; left > 0; left--, hash = (hash + delta) | 0) {
      const bit = (hash >>> 0) % (8 * (probeCountAt - from))
      if ((this.#tail[from + (bit >>> 3)]! & (1 << (bit & 7))) === 0) return false
    }
    return true
  }

  #readBlock(block: number): Buffer {
    const bytes = this.#read(this.#blocks[4 * block + 2]!, this.#blocks[4 * block + 3]!)
    if (!isIntact(bytes) && !correctBit(bytes).keepsKeys) throw new DecodeError('a key has a wrong bit')
    return bytes
  }

  #assertUnchanged(from: number, to: number): void {
    if (!this.#read(this.#tailOffset + from, to - from).equals(this.#tail.subarray(from, to)))
      throw new DecodeError('its index or filter has changed')
  }

  #verifyIndex(): void {
    if (performance.now() < this.#indexDueMs) return
    this.#assertUnchanged(this.#indexAt, this.#tail.length - FOOTER_BYTES)
    const isCompressed = this.#index.buffer !== this.#tail.buffer
    if (isCompressed) this.#indexDueMs = performance.now() + COMPRESSED_INDEX_MS
  }

  /** Verifies what an iterator has read in these blocks. */
  verifyBlocks(blocks: Iterable<number>): void {
    this.#verifyIndex()
    for (const block of blocks) this.#readBlock(block)
  }

  /** Verifies everything that can hide a key from a lookup. @param first the key's `firstBlock` */
  verifyLookup(key: Uint8Array, first: number): void {
    const last = this.lastBlock(key)
    this.#assertUnchanged(this.#filterBound(first, 0), this.#filterBound(last, 1))
    this.#assertUnchanged(this.#filterOffsetsAt, this.#indexAt)
    this.#verifyIndex()
    for (let block = first; block <= last; block++) this.#readBlock(block)
  }

  /**
   * Verifies a lookup that has found its key, when no older table has that key. The record has its own checksum, so
   * only an older version in the same table can be mistaken for it.
   */
  verifyHit(key: Uint8Array, first: number): void {
    // An older version may begin the next block.
    if (this.#compare(key, first) === 0) return this.verifyLookup(key, first)
    const hits = this.#hits[first]!
    if (hits === UNIQUE_KEYS) return
    const block = this.#readBlock(first)
    if (hits < HITS_BEFORE_DECODING) this.#hits[first] = hits + 1
    else if (hits !== REPEATED_KEYS) {
      const keys = keysOf(block).map((each) => each.slice(0, -TAG_BYTES))
      this.#hits[first] = keys.some((each, at) => each === keys[at + 1]) ? REPEATED_KEYS : UNIQUE_KEYS
    }
  }
}
