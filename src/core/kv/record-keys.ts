/**
 * The keys of the records in one bucket. Everything that belongs to a bucket lies under the bucket's prefix on the
 * disk, so snapshots, splits, merges and moves carry it without knowing what it is. Numbers are big-endian, with their
 * bytes in parentheses.
 *
 *     key                                      generation 0 of database 0, as all versions have stored it
 *     FF 00 ‖ key without its first byte       the same, if the key begins with FF. UTF-8 never does
 *     FF 01 ‖ database(2) ‖ generation(6) ‖ key
 *     FF 02 ‖ expiry(6) ‖ record key           the expiry index. The value is the size of the other record's value (4)
 *     FF 03 ‖ database(2) ‖ idempotency key    the first result of a transaction
 *     FF 04 ‖ database(2) ‖ idempotency key    the same, for the newest transaction of an idempotency slot
 *     FF 05 ‖ database(2) ‖ id                 a record of a collection's tree, or of the garbage stack
 *     FF 06 ‖ bucket(2) ‖ chunk(1)             only in bucket 0: a part of the pending commit for that bucket's partition
 */
import { DecodeError, keyText, toRevision, type Bucket } from '../../base/index.ts'
import type { KeySpan, StoredValue } from '../../../protocols/kv/index.ts'

const ESCAPE = 0xff
const KIND = { escaped: 0, database: 1, expiry: 2, idempotency: 3, slot: 4, tree: 5, commit: 6 } as const
const DATABASE_HEAD_BYTES = 10
const EXPIRY_HEAD_BYTES = 8

/** Record keys from `from` (included) to `to` (excluded), in byte order. */
export interface RecordRange {
  readonly from: Uint8Array
  readonly to: Uint8Array
}

export type ParsedRecordKey =
  | { readonly kind: 'value'; readonly database: number; readonly generation: number; readonly key: Uint8Array }
  | { readonly kind: 'expiry'; readonly expiresAtMs: number; readonly record: Uint8Array }
  | { readonly kind: 'idempotency' }
  | { readonly kind: 'commit' }
  | { readonly kind: 'tree'; readonly database: number }

function withHead(kind: number, headBytes: number, rest: Uint8Array): Buffer {
  const record = Buffer.allocUnsafe(headBytes + rest.length)
  record[0] = ESCAPE
  record[1] = kind
  record.set(rest, headBytes)
  return record
}

/**
 * The key under which a client's key is stored on disk. `generation` changes whenever the database is cleared. Within
 * one generation, the stored keys sort in the same order as the clients' keys.
 */
export function valueRecordKey(database: number, generation: number, key: Uint8Array): Uint8Array {
  if (database === 0 && generation === 0) return key[0] === ESCAPE ? withHead(KIND.escaped, 2, key.subarray(1)) : key
  const record = withHead(KIND.database, DATABASE_HEAD_BYTES, key)
  record.writeUInt16BE(database, 2)
  record.writeUIntBE(generation, 4, 6)
  return record
}

const NO_KEY = new Uint8Array(0)

/**
 * The disk key range of a database's records in generations `first` to `last`, both included. Clearing a database
 * starts a new generation.
 */
export const generationRange = (database: number, first: number, last = first): RecordRange => ({
  from: valueRecordKey(database, first, NO_KEY),
  to: valueRecordKey(database, last + 1, NO_KEY)
})

/**
 * The range of record keys that hold the clients' keys from `from` (included) to `to` (excluded, or undefined for no
 * end).
 * @param generation the database's generation, which changes when the database is cleared
 */
export const valueRecordRange = (database: number, generation: number, { from, to }: KeySpan): RecordRange => ({
  from: valueRecordKey(database, generation, from),
  to: to === undefined ? valueRecordKey(database, generation + 1, NO_KEY) : valueRecordKey(database, generation, to)
})

export function expiryRecordKey(expiresAtMs: number, record: Uint8Array = NO_KEY): Buffer {
  const key = withHead(KIND.expiry, EXPIRY_HEAD_BYTES, record)
  key.writeUIntBE(expiresAtMs, 2, 6)
  return key
}

/** The length in bytes of the key of this record's entry in the expiry index (`expiryRecordKey`). */
export const expiryIndexKeyBytes = (record: Uint8Array): number => EXPIRY_HEAD_BYTES + record.length

/** The value that the expiry index stores for a record: the size of that record's value, as 4 bytes. */
export function expiryIndexValue(valueBytes: number): StoredValue {
  const size = Buffer.allocUnsafe(4)
  size.writeUInt32BE(valueBytes)
  return { value: size, revision: toRevision(0) }
}
/** Decodes the value size, in bytes, from an entry of the expiry index. */
export const indexedValueBytes = (value: Uint8Array): number => numberAt(value, 0, value.length)

/** The exclusive upper bound of the record keys under which clients' values are stored. */
export const VALUE_RECORDS_END: Uint8Array = Uint8Array.of(ESCAPE, KIND.expiry)

/** The first record key after the expiry index. */
export const EXPIRY_INDEX_END: Uint8Array = Uint8Array.of(ESCAPE, KIND.idempotency)

export function idempotencyRecordKey(database: number, idempotencyKey: Uint8Array, isSlot = false): Buffer {
  const record = withHead(isSlot ? KIND.slot : KIND.idempotency, 4, idempotencyKey)
  record.writeUInt16BE(database, 2)
  return record
}

export function treeRecordKey(database: number, id: Uint8Array): Buffer {
  const record = withHead(KIND.tree, 4, id)
  record.writeUInt16BE(database, 2)
  return record
}

/** The record with one chunk of a `PendingCommit`. */
export const commitRecordKey = (participant: Bucket, chunk: number): Buffer =>
  Buffer.from([ESCAPE, KIND.commit, participant >>> 8, participant & 0xff, chunk])

/** Whether the record whose key begins at `at` holds a client's key and value. Only such records count as keys. */
export const isValueRecord = (bytes: Uint8Array, at = 0): boolean =>
  bytes[at] !== ESCAPE || bytes[at + 1]! <= KIND.database

/** Whether the record key that begins at `at` is that of a client's key in database 0, which the key index lists. */
export const isIndexedRecord = (bytes: Uint8Array, at = 0): boolean =>
  bytes[at] !== ESCAPE ||
  bytes[at + 1] === KIND.escaped ||
  (bytes[at + 1] === KIND.database && bytes[at + 2] === 0 && bytes[at + 3] === 0)

/** The client's key in the key of a record for which `isValueRecord` holds. */
export function clientKeyOf(record: Uint8Array): Uint8Array {
  if (record[0] !== ESCAPE) return record
  if (record[1] === KIND.escaped) return Buffer.concat([Uint8Array.of(ESCAPE), record.subarray(2)])
  return record.subarray(DATABASE_HEAD_BYTES)
}

export const isTreeRecord = (record: Uint8Array): boolean => record[0] === ESCAPE && record[1] === KIND.tree

/** Whether the record belongs to the expiry index. Such records are only ever read in ranges. */
export const isExpiryRecord = (record: Uint8Array): boolean => record[0] === ESCAPE && record[1] === KIND.expiry

/**
 * Parses a record key into its kind and fields. Byte fields are views of `record` where possible.
 * @throws {DecodeError} if this version writes no such key
 */
export function parseRecordKey(record: Uint8Array): ParsedRecordKey {
  const kind = record[1]
  if (record[0] !== ESCAPE || kind === KIND.escaped)
    return { kind: 'value', database: 0, generation: 0, key: clientKeyOf(record) }
  if (kind === KIND.database && record.length > DATABASE_HEAD_BYTES) {
    return {
      kind: 'value',
      database: numberAt(record, 2, 2),
      generation: numberAt(record, 4, 6),
      key: record.subarray(DATABASE_HEAD_BYTES)
    }
  }
  if (kind === KIND.expiry && record.length > EXPIRY_HEAD_BYTES)
    return { kind: 'expiry', expiresAtMs: numberAt(record, 2, 6), record: record.subarray(EXPIRY_HEAD_BYTES) }
  if (kind === KIND.idempotency || kind === KIND.slot) return { kind: 'idempotency' }
  if (kind === KIND.tree && record.length > 4) return { kind: 'tree', database: numberAt(record, 2, 2) }
  if (kind === KIND.commit) return { kind: 'commit' }
  throw new DecodeError(`not a record key of this format: ${Buffer.from(record.subarray(0, 64)).toString('hex')}`)
}

function numberAt(bytes: Uint8Array, start: number, count: number): number {
  let number = 0
  for (let at = start; at < start + count; at++) number = number * 0x100 + bytes[at]!
  return number
}

/**
 * A string that identifies a record on this node, for use as a Map key. It includes the bucket, except for plain client
 * keys, whose hash implies the bucket.
 */
export const recordText = (bucket: Bucket, record: Uint8Array): string =>
  record[0] === ESCAPE ? String.fromCharCode(ESCAPE, bucket >>> 8, bucket & 0xff) + keyText(record) : keyText(record)

/** Scratch arrays of character codes that `treeRecordText` reuses, indexed by the id's length. */
const treeCodes: number[][] = []

/**
 * The string that identifies a collection's B+tree record in a Map. Equal to `recordText(bucket, treeRecordKey(…))`,
 * but does not allocate the key.
 * @param id bytes, or a Latin-1 string
 */
export function treeRecordText(bucket: Bucket, database: number, id: Uint8Array | string): string {
  const codes = (treeCodes[id.length] ??= [ESCAPE, 0, 0, ESCAPE, KIND.tree, 0, 0])
  codes[1] = bucket >>> 8
  codes[2] = bucket & 0xff
  codes[5] = database >>> 8
  codes[6] = database & 0xff
  if (typeof id === 'string') for (let at = 0; at < id.length; at++) codes[7 + at] = id.charCodeAt(at)
  else for (let at = 0; at < id.length; at++) codes[7 + at] = id[at]!
  return String.fromCharCode.apply(undefined, codes)
}

/**
 * Whether a record key in string form (`recordText`) belongs to the expiry index. Such records are only ever read in
 * ranges.
 */
export const isExpiryText = (text: string): boolean =>
  text.charCodeAt(0) === ESCAPE && text.charCodeAt(4) === KIND.expiry

/** Whether a record key in string form (`recordText`) belongs to a client's value. */
export const isValueText = (text: string): boolean =>
  text.charCodeAt(0) !== ESCAPE || text.charCodeAt(4) <= KIND.database

/** Extracts the database number from a `recordText` string. Returns 0 if the record is not a client's key. */
export const databaseOfText = (text: string): number =>
  text.charCodeAt(0) === ESCAPE && text.charCodeAt(4) === KIND.database
    ? (text.charCodeAt(5) << 8) | text.charCodeAt(6)
    : 0
