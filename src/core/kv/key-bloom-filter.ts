import { BUCKET_COUNT, textHash } from '../../base/index.ts'
import type { Bucket } from '../../base/index.ts'

/**
 * A Bloom filter of the record keys in some buckets, which avoids LevelDB reads for absent keys. A key's four bits
 * share a word, so a lookup is one memory access. At ten bits per key, the false positive rate is about 3 %. An
 * overfull filter stays correct, but saves no reads.
 */
export class KeyBloomFilter {
  readonly #words: Int32Array
  readonly #isCovered = new Uint8Array(BUCKET_COUNT)

  constructor(sizeBytes: number) {
    this.#words = new Int32Array(Math.ceil(sizeBytes / Int32Array.BYTES_PER_ELEMENT))
  }

  /**
   * Enables the filter for a bucket. The caller must already have inserted all of the bucket's keys, and must call
   * `add` for every later write to the bucket.
   */
  cover(bucket: Bucket): void {
    this.#isCovered[bucket] = 1
  }

  add(bucket: Bucket, text: string): void {
    if (this.#isCovered[bucket] === 1) this.insert(text)
  }

  /**
   * Adds a record's key, even if the filter is not enabled for its bucket yet (see `cover`).
   * @returns whether that has changed the filter
   */
  insert(text: string): boolean {
    const hash = textHash(text)
    const at = hash % this.#words.length
    const before = this.#words[at]!
    this.#words[at] = before | bitsOf(hash)
    return this.#words[at] !== before
  }

  /** Whether the record certainly does not exist: the filter is enabled for its bucket, and it was never added. */
  lacks(bucket: Bucket, text: string): boolean {
    if (this.#isCovered[bucket] === 0) return false
    const hash = textHash(text)
    const bits = bitsOf(hash)
    return (this.#words[hash % this.#words.length]! & bits) !== bits
  }
}

function bitsOf(hash: number): number {
  const mixed = Math.imul(hash, 0x9e3779b1)
  return (1 << (mixed >>> 27)) | (1 << (mixed >>> 22)) | (1 << (mixed >>> 17)) | (1 << (mixed >>> 12))
}
