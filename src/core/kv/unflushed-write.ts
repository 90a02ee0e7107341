import { toRevision, viewOf, type BatchNumber, type Bucket, type Revision } from '../../base/index.js'
import { storedValue } from '../../../protocols/kv/index.js'
import type { KvWrite, StoredValue } from './types.js'

/**
 * The newest write of a key, if it is not in the database yet. It lives for seconds, so the garbage collector copies it
 * twice and marks it. Therefore it keeps only the places of its key and value, not their two `Buffer` objects, which
 * take about 100 bytes each. Every access makes a new view.
 */
export class UnflushedWrite implements KvWrite {
  readonly bucket: Bucket
  readonly text: string
  /** The storage batch that contains the write, or undefined if it is not in a batch yet. */
  batch: BatchNumber | undefined
  readonly #keyMemory: ArrayBufferLike
  readonly #keyOffset: number
  readonly #keyBytes: number
  /** Undefined for a deletion. */
  #valueMemory: ArrayBufferLike | undefined
  #valueOffset = 0
  #valueBytes = 0
  #revision: Revision = toRevision(0)
  #expiresAtMs: number | undefined
  #typeTag: number | undefined

  constructor({ bucket, key, text, value }: KvWrite) {
    this.bucket = bucket
    this.text = text
    this.#keyMemory = key.buffer
    this.#keyOffset = key.byteOffset
    this.#keyBytes = key.length
    this.value = value
  }

  /** Bytes of the key and the value. */
  get sizeBytes(): number {
    return this.text.length + this.#valueBytes
  }

  get key(): Uint8Array {
    return viewOf(this.#keyMemory, this.#keyOffset, this.#keyBytes)
  }

  get value(): StoredValue | undefined {
    if (this.#valueMemory === undefined) return undefined
    const value = viewOf(this.#valueMemory, this.#valueOffset, this.#valueBytes)
    return storedValue(value, this.#revision, this.#expiresAtMs, this.#typeTag)
  }

  set value(stored: StoredValue | undefined) {
    if (stored === undefined) {
      this.#valueMemory = undefined
      this.#valueBytes = 0
      return
    }
    const { buffer, byteOffset, length } = stored.value
    this.#valueMemory = buffer
    this.#valueOffset = byteOffset
    this.#valueBytes = length
    this.#revision = stored.revision
    this.#expiresAtMs = stored.expiresAtMs
    this.#typeTag = stored.typeTag
  }
}
