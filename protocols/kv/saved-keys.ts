/**
 * The encoding of keys in a backup. A replica encodes them, and they reach the file unchanged, so this layout is also
 * that of `docs/internals/client-formats.md`, and must not change without a new version of the file format. Numbers are
 * big-endian, with their bytes in parentheses.
 *
 *     kind(1) ‖ bucket(2) ‖ database(2) ‖ key size(2) ‖ value size(3) ‖ expiry(6, only for kind 1) ‖ key ‖ value
 *
 * A collection is one or more parts, whose values are elements (`saved-parts.ts`). A part's first byte also has 16
 * times the tag of its type, and 8 if another part follows. Its number(4) comes before its key.
 */
import { BUCKET_COUNT, DecodeError, viewOf } from '../types/index.ts'
import { KEY_SIZE_BYTES_MAX, TIME_MS_MAX, TREE_RECORD_SIZE_BYTES_MAX, VALUE_SIZE_BYTES_MAX } from './limits.ts'
import { collectionTypeOf, VALUE_TYPES } from './stored-value.ts'
import type { CollectionType } from './stored-value.ts'

const KIND = { persistent: 0, expiring: 1, deleted: 2 } as const
const HEAD_BYTES = 10
const EXPIRY_BYTES = 6
const NUMBER_BYTES = 4
const HAS_MORE = 8
const TYPE_SHIFT = 4
/**
 * Maximum bytes of one part of a saved collection: enough for the largest element with its id or score, and a stream's
 * metadata.
 */
const PART_SIZE_BYTES_MAX = TREE_RECORD_SIZE_BYTES_MAX + 1024

/**
 * A backup saves a collection in one or more parts (chunks), each as a `SavedKey` with the collection's key and expiry.
 * This identifies one such part.
 */
export interface Part {
  readonly type: CollectionType
  /** A large collection is saved in several parts. This is the index of this part, from 0. */
  readonly number: number
  readonly isLast: boolean
}

export interface SavedKey {
  readonly bucket: number
  readonly database: number
  readonly key: Uint8Array
  /**
   * The key's value. Undefined for a deleted key in an incremental backup, and for a lost value in a page of an export.
   */
  readonly value: Uint8Array | undefined
  /** Unix time in ms. Undefined if the key does not expire. */
  readonly expiresAtMs: number | undefined
  readonly part?: Part
}

export const beginsKey = ({ part }: { readonly part?: Part | undefined }): boolean => (part?.number ?? 0) === 0

export const savedKeyBytes = ({ key, value, expiresAtMs, part }: SavedKey): number =>
  HEAD_BYTES +
  (part === undefined ? 0 : NUMBER_BYTES) +
  (expiresAtMs === undefined ? 0 : EXPIRY_BYTES) +
  key.length +
  (value?.length ?? 0)

/** The order of keys in a backup: by bucket, database, bytes and part. It is the same for any number of partitions. */
export const compareSavedKeys = (left: SavedKey, right: SavedKey): number =>
  left.bucket - right.bucket ||
  left.database - right.database ||
  Buffer.compare(left.key, right.key) ||
  (left.part?.number ?? 0) - (right.part?.number ?? 0)

/** Writes a key, which needs `savedKeyBytes` of space. @returns the offset after the key */
export function writeSavedKey(
  bytes: Buffer,
  at: number,
  { bucket, database, key, value, expiresAtMs, part }: SavedKey
): number {
  const kind = value === undefined ? KIND.deleted : expiresAtMs === undefined ? KIND.persistent : KIND.expiring
  bytes[at] =
    part === undefined ? kind : kind | (VALUE_TYPES.indexOf(part.type) << TYPE_SHIFT) | (part.isLast ? 0 : HAS_MORE)
  bytes.writeUInt16BE(bucket, at + 1)
  bytes.writeUInt16BE(database, at + 3)
  bytes.writeUInt16BE(key.length, at + 5)
  at = bytes.writeUIntBE(value?.length ?? 0, at + 7, 3)
  if (expiresAtMs !== undefined) at = bytes.writeUIntBE(expiresAtMs, at, EXPIRY_BYTES)
  if (part !== undefined) at = bytes.writeUInt32BE(part.number, at)
  bytes.set(key, at)
  if (value !== undefined) bytes.set(value, at + key.length)
  return at + key.length + (value?.length ?? 0)
}

export function encodeSavedKeys(keys: readonly SavedKey[]): Buffer {
  const bytes = Buffer.allocUnsafe(keys.reduce((sum, saved) => sum + savedKeyBytes(saved), 0))
  let at = 0
  for (const saved of keys) at = writeSavedKey(bytes, at, saved)
  return bytes
}

/** Walks over encoded keys, without an object for each. Its fields describe the key that `next` has found last. */
export class SavedKeyCursor {
  readonly bytes: Buffer
  /** The number of keys read so far, including the current one. */
  count = 0
  bucket = 0
  database = 0
  isDeleted = false
  expiresAtMs: number | undefined
  part: Part | undefined
  /** Offsets in `bytes` of the current entry's header, key, value and end. */
  start = 0
  keyAt = 0
  valueAt = 0
  end = 0
  readonly #memory: ArrayBufferLike
  readonly #offset: number

  constructor(input: Uint8Array) {
    this.#memory = input.buffer
    this.#offset = input.byteOffset
    this.bytes = viewOf(this.#memory, this.#offset, input.length)
  }

  /** The current key. Like `value`, it is a view of the input. */
  get key(): Uint8Array {
    return viewOf(this.#memory, this.#offset + this.keyAt, this.valueAt - this.keyAt)
  }

  get value(): Uint8Array {
    return viewOf(this.#memory, this.#offset + this.valueAt, this.end - this.valueAt)
  }

  /**
   * Moves the cursor to the key at the byte offset `start`. The cursor's `count` property is no longer valid
   * afterwards.
   */
  seek(start: number): void {
    this.end = start
    this.next()
  }

  /**
   * Advances the cursor to the next key.
   * @returns false if there is no further key
   * @throws {DecodeError}
   */
  next(): boolean {
    const { bytes, end: at } = this
    if (at === bytes.length) return false
    this.count++
    const first = bytes[at]!
    const type = collectionTypeOf(first >> TYPE_SHIFT)
    const kind = type === undefined ? first : first % HAS_MORE
    const keyAt =
      at + HEAD_BYTES + (kind === KIND.expiring ? EXPIRY_BYTES : 0) + (type === undefined ? 0 : NUMBER_BYTES)
    const valueAt = keyAt + pairAt(bytes, at + 5)
    const end = valueAt + (pairAt(bytes, at + 7) << 8) + (bytes[at + 9] ?? 0)
    if (end > bytes.length) throw new DecodeError(`key ${this.count} is truncated`)
    this.bucket = pairAt(bytes, at + 1)
    this.database = pairAt(bytes, at + 3)
    this.isDeleted = kind === KIND.deleted
    this.expiresAtMs = kind === KIND.expiring ? bytes.readUIntBE(at + HEAD_BYTES, EXPIRY_BYTES) : undefined
    this.part = type && { type, number: bytes.readUInt32BE(keyAt - NUMBER_BYTES), isLast: (first & HAS_MORE) === 0 }
    this.start = at
    this.keyAt = keyAt
    this.valueAt = valueAt
    this.end = end
    const isSized =
      valueAt > keyAt &&
      valueAt - keyAt <= KEY_SIZE_BYTES_MAX &&
      end - valueAt <= (this.isDeleted ? 0 : type === undefined ? VALUE_SIZE_BYTES_MAX : PART_SIZE_BYTES_MAX)
    if (!isSized || kind > KIND.deleted || this.bucket >= BUCKET_COUNT || (this.expiresAtMs ?? 0) > TIME_MS_MAX)
      throw new DecodeError(`key ${this.count} is beyond the limits of the store`)
    return true
  }
}

const pairAt = (bytes: Uint8Array, at: number): number => ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0)

/** Decodes a backup's keys. Keys and values are views of `input`. @throws {DecodeError} */
export function decodeSavedKeys(input: Uint8Array): SavedKey[] {
  const keys: SavedKey[] = []
  for (const at = new SavedKeyCursor(input); at.next();) {
    const { bucket, database, key, expiresAtMs, part } = at
    const saved = { bucket, database, key, value: at.isDeleted ? undefined : at.value, expiresAtMs }
    keys.push(part === undefined ? saved : { ...saved, part })
  }
  return keys
}
