/**
 * The queries for many buckets at once: scans and counts. Each goes to the partition that has the first of its
 * `buckets`, and is served for as many of them as that partition has. So it does not matter how the sender believes the
 * buckets to be divided among partitions.
 */
import { DecodeError } from '../types/index.js'
import type { Bucket, BucketRange, Reader, Revision, Writer } from '../types/index.js'
import { bucketFrom, fieldSet, markSeen, requireFields, revisionFrom } from '../fields.js'
import { bucketRangeFrom } from './changes.js'
import { readAnyKey, readDatabase, readTimeMs, readValue, writeKey, writeValue } from './keys-and-values.js'
import { KEY_SIZE_BYTES_MAX, SCAN_BYTES_MAX, SCAN_COUNT_MAX } from './limits.js'
import { withExpiry } from './operations.js'
import { collectionTypeOf, VALUE_TYPES } from './stored-value.js'
import type { CollectionType } from './stored-value.js'

/**
 * Clients' keys from `from` (included) to `to` (excluded), in byte order. Without `to` there is no upper end. Both have
 * at most 1,025 bytes.
 */
export interface KeySpan {
  readonly from: Uint8Array
  readonly to: Uint8Array | undefined
}

export interface ScanQuery {
  readonly kind: 'scan'
  readonly database: number
  readonly buckets: BucketRange
  readonly span: KeySpan
  readonly reverse: boolean
  /** `bytes`: the keys of all buckets in one order. `any`: one bucket after the other, from the first on. */
  readonly order: 'bytes' | 'any'
  /** The scan continues after this key: in all buckets, or with the order `any` in the first one. */
  readonly after: Uint8Array | undefined
  readonly withValues: boolean
  /** The maximum number of keys to return: 1 to `SCAN_COUNT_MAX`. */
  readonly countMax: number
  /** The result ends after the key with which its keys and values exceed this many bytes. At most `SCAN_BYTES_MAX`. */
  readonly bytesMax: number
}

export interface FoundKey {
  readonly key: Uint8Array
  readonly revision: Revision
  /** Absent if the query did not request values, if the value is lost, or if there is `type` or `valueBytes`. */
  readonly value?: Uint8Array
  /** Only for a collection. */
  readonly type?: CollectionType
  /**
   * The size of a large value that was not loaded, because the key may not end up in the client's page. Only in a scan
   * of several buckets in the order `bytes`.
   */
  readonly valueBytes?: number
  readonly expiresAtMs?: number
}

export interface ScanResult {
  readonly kind: 'scan'
  /** The keys found. They may be fewer than the limits allow, if the replica spent too long skipping expired keys. */
  readonly keys: readonly FoundKey[]
  /** The last bucket that the result covers. */
  readonly last: Bucket
  /**
   * The key after which the next query continues: in the same buckets or, with the order `any`, in bucket `last`.
   * Undefined if these buckets have no more keys.
   */
  readonly after: Uint8Array | undefined
}

/**
 * Upper bounds on the encoded bytes of a query or result without its keys and values, and of one found key without
 * them.
 */
export const SCAN_OVERHEAD_BYTES_MAX = 64
const FOUND_OVERHEAD_BYTES_MAX = 32

/** The bytes of a key and its value, as `bytesMax` counts them. */
export const foundBytes = ({ key, value, valueBytes }: FoundKey): number =>
  key.length + (value?.length ?? valueBytes ?? 0)

export const scanQuerySizeGuess = ({ span, after }: ScanQuery): number =>
  SCAN_OVERHEAD_BYTES_MAX + span.from.length + (span.to?.length ?? 0) + (after?.length ?? 0)

export function scanResultSizeGuess({ keys, after }: ScanResult): number {
  let sizeBytes = SCAN_OVERHEAD_BYTES_MAX + (after?.length ?? 0)
  for (const { key, value } of keys) sizeBytes += FOUND_OVERHEAD_BYTES_MAX + key.length + (value?.length ?? 0)
  return sizeBytes
}

export function writeScanQuery(writer: Writer, query: ScanQuery): void {
  writer
    .uint(1, query.database)
    .uint(2, query.buckets.first)
    .uint(3, query.buckets.last)
    .uint(4, query.countMax)
    .uint(5, query.bytesMax)
  writer
    .bool(6, query.reverse)
    .bool(7, query.order === 'any')
    .bool(8, query.withValues)
    .bytes(9, query.span.from)
  if (query.span.to !== undefined) writer.bytes(10, query.span.to)
  if (query.after !== undefined) writeKey(writer, 11, query.after)
}

const SCAN_REQUIRED = fieldSet(1, 2, 3, 4, 5, 6, 7, 8, 9)

/** @throws {DecodeError} */
export function readScanQuery(reader: Reader): ScanQuery {
  let [seen, database, first, last, countMax, bytesMax] = [0, 0, 0, 0, 0, 0]
  let [reverse, isAnyOrder, withValues] = [false, false, false]
  let from: Uint8Array = new Uint8Array(0)
  let to: Uint8Array | undefined
  let after: Uint8Array | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        database = readDatabase(reader)
        break
      case 2:
        first = reader.uint()
        break
      case 3:
        last = reader.uint()
        break
      case 4:
        countMax = reader.uint()
        break
      case 5:
        bytesMax = reader.uint()
        break
      case 6:
        reverse = reader.bool()
        break
      case 7:
        isAnyOrder = reader.bool()
        break
      case 8:
        withValues = reader.bool()
        break
      case 9:
        from = reader.bytes(KEY_SIZE_BYTES_MAX + 1)
        break
      case 10:
        to = reader.bytes(KEY_SIZE_BYTES_MAX + 1)
        break
      case 11:
        after = readAnyKey(reader)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('scan', seen, SCAN_REQUIRED)
  if (countMax < 1 || countMax > SCAN_COUNT_MAX || bytesMax > SCAN_BYTES_MAX)
    throw new DecodeError(`a scan for ${countMax} keys and ${bytesMax} bytes`)
  return {
    kind: 'scan',
    database,
    buckets: bucketRangeFrom(first, last),
    span: { from, to },
    reverse,
    order: isAnyOrder ? 'any' : 'bytes',
    after,
    withValues,
    countMax,
    bytesMax
  }
}

export function writeScanResult(writer: Writer, { keys, last, after }: ScanResult): void {
  writer.uint(1, last)
  if (after !== undefined) writeKey(writer, 2, after)
  for (const found of keys) {
    const begun = writer.begin(3, found.key.length + (found.value?.length ?? 0) + 8)
    writeKey(writer, 1, found.key)
    writer.uint(2, found.revision)
    if (found.value !== undefined) writeValue(writer, 3, found.value)
    if (found.expiresAtMs !== undefined) writer.uint(4, found.expiresAtMs)
    if (found.valueBytes !== undefined) writer.uint(5, found.valueBytes)
    if (found.type !== undefined) writer.uint(6, VALUE_TYPES.indexOf(found.type))
    writer.end(begun)
  }
}

/** Keys and values are views of the input. @throws {DecodeError} */
export function readScanResult(reader: Reader): ScanResult {
  const keys: FoundKey[] = []
  let seen = 0
  let last = 0
  let after: Uint8Array | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        last = reader.uint()
        break
      case 2:
        after = readAnyKey(reader)
        break
      case 3:
        if (keys.push(readFoundKey(reader.message())) > SCAN_COUNT_MAX)
          throw new DecodeError(`a scan result with more than ${SCAN_COUNT_MAX} keys`)
        continue
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('scan result', seen, fieldSet(1))
  return { kind: 'scan', keys, last: bucketFrom(last), after }
}

function readFoundKey(reader: Reader): FoundKey {
  let seen = 0
  let key: Uint8Array | undefined
  let revision: number | undefined
  let value: Uint8Array | undefined
  let expiresAtMs: number | undefined
  let valueBytes: number | undefined
  let type: CollectionType | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        key = readAnyKey(reader)
        break
      case 2:
        revision = reader.uint()
        break
      case 3:
        value = readValue(reader)
        break
      case 4:
        expiresAtMs = readTimeMs(reader)
        break
      case 5:
        valueBytes = reader.uint()
        break
      case 6:
        type = collectionTypeOf(reader.uint())
        if (type === undefined) throw new DecodeError('a scan result has a collection of an unknown type')
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  if (key === undefined || revision === undefined) throw new DecodeError('a scan result lacks a key or its revision')
  if (type !== undefined) return foundCollection(key, revisionFrom(revision), type, expiresAtMs)
  if (valueBytes !== undefined) return foundKeyWithSize(key, revisionFrom(revision), valueBytes, expiresAtMs)
  return foundKey(key, revisionFrom(revision), value, expiresAtMs)
}

export const foundCollection = (
  key: Uint8Array,
  revision: Revision,
  type: CollectionType,
  expiresAtMs: number | undefined
): FoundKey => withExpiry({ key, revision, type }, expiresAtMs)

/** A key with the size of its value, in place of the value. */
export const foundKeyWithSize = (
  key: Uint8Array,
  revision: Revision,
  valueBytes: number,
  expiresAtMs: number | undefined
): FoundKey => (expiresAtMs === undefined ? { key, revision, valueBytes } : { key, revision, valueBytes, expiresAtMs })

/** Builds a `FoundKey`. Omits undefined fields, without the cost of an object spread for each key. */
export function foundKey(
  key: Uint8Array,
  revision: Revision,
  value: Uint8Array | undefined,
  expiresAtMs: number | undefined
): FoundKey {
  if (value === undefined) return expiresAtMs === undefined ? { key, revision } : { key, revision, expiresAtMs }
  return expiresAtMs === undefined ? { key, revision, value } : { key, revision, value, expiresAtMs }
}
