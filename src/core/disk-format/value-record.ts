import { DecodeError, type Revision } from '../../base/index.ts'
import { STRING_TAG, storedValue, VALUE_TYPES, type StoredValue } from '../../../protocols/kv/index.ts'
import { describeKey } from './key-parser.ts'
import {
  CHECKSUM_BYTES,
  computeChecksum,
  extendChecksum,
  fillInChecksum,
  uint32At,
  verifyChecksum
} from './checksum.ts'
import { combineCrcs, crc32OfPart, type Digest } from './crc32.ts'
import { DATA_KEY_OVERHEAD_BYTES } from './key-layout.ts'
import { LARGE_VALUE_BYTES } from './record-codec.ts'

/**
 * The format byte is type tag(4 bits) ‖ layout(4 bits). A record with another layout or an unknown type was written by
 * a newer version, and is rejected because it would be misread.
 */
const TYPE_SHIFT = 4
const LAYOUT_MASK = 0x0f
const LAYOUT_PLAIN = 0
const LAYOUT_EXPIRING = 1
/**
 * A flag that is added to `LAYOUT_PLAIN` or `LAYOUT_EXPIRING`. It marks a hole: a placeholder for a value whose bytes
 * are missing (`encodeHole`).
 */
const LAYOUT_HOLE = 2
const EXPIRY_BYTES = 6
const HOLE_BYTES = 8
const NO_BYTES = Buffer.alloc(0)
/**
 * A client's string of this many bytes is stored apart from its header, so that the disk can leave it where the Raft
 * log wrote it (`docs/internals/measurements.md`, "Write amplification").
 */
export const SEPARATE_STRING_BYTES = 256

/** A value record's metadata: everything except the value's bytes. */
export interface RecordHeader extends Omit<StoredValue, 'value'> {
  /** The checksum of the whole record, with the value. */
  readonly checksum: number
  /** Of the value alone. */
  readonly sizeBytes: number
}

/**
 * Encodes checksum(4) ‖ format(1) ‖ revision(varint) ‖ expiry(6, if any) ‖ value, with one allocation. `key` is the
 * storage key of the record.
 */
export function encodeValueRecord(
  key: Uint8Array,
  { value, revision, expiresAtMs, typeTag = STRING_TAG }: StoredValue
): Buffer {
  let revisionSize = 1
  for (let rest: number = revision; rest >= 0x80; rest = Math.floor(rest / 0x80)) revisionSize++
  const record = Buffer.allocUnsafe(
    CHECKSUM_BYTES + 1 + revisionSize + (expiresAtMs === undefined ? 0 : EXPIRY_BYTES) + value.length
  )
  record[CHECKSUM_BYTES] = (typeTag << TYPE_SHIFT) | (expiresAtMs === undefined ? LAYOUT_PLAIN : LAYOUT_EXPIRING)
  let at = CHECKSUM_BYTES + 1
  let rest: number = revision
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) record[at++] = (rest % 0x80) | 0x80
  record[at++] = rest
  if (expiresAtMs !== undefined) at = record.writeUIntBE(expiresAtMs, at, EXPIRY_BYTES)
  record.set(value, at)
  return fillInChecksum(key, record)
}

/**
 * Whether a value is stored apart from its header. The records of collections are rewritten often and are in no log
 * entry, so that pays only for large ones. `src/core/kv/record-keys.ts` says which keys are a client's.
 */
export function isSeparateValue(key: Uint8Array, { value, typeTag = STRING_TAG }: StoredValue): boolean {
  if (value.length < SEPARATE_STRING_BYTES) return false
  const isClientKey = key[DATA_KEY_OVERHEAD_BYTES] !== 0xff || key[DATA_KEY_OVERHEAD_BYTES + 1]! <= 1
  return value.length >= LARGE_VALUE_BYTES || (isClientKey && typeTag === STRING_TAG)
}

/** Like `encodeValueRecord`, but returns two buffers: the header, and the value itself. */
export function valueRecordParts(key: Uint8Array, stored: StoredValue): Uint8Array[] {
  const { value, revision, expiresAtMs, typeTag } = stored
  return extendChecksum(encodeValueRecord(key, storedValue(NO_BYTES, revision, expiresAtMs, typeTag)), [value])
}

/** The first buffer of `valueRecordParts` for a string of which only the length and the CRC are at hand. */
export function encodeStringHead(key: Uint8Array, { revision, expiresAtMs }: StoredValue, value: Digest): Buffer {
  const head = encodeValueRecord(key, storedValue(NO_BYTES, revision, expiresAtMs, STRING_TAG))
  head.writeUInt32BE(combineCrcs(uint32At(head, 0), value))
  return head
}

/**
 * Verifies an encoded record or hole, and splits it into header and value, if `isSeparateValue`. The disk then reuses
 * the CRC of a large value. @throws {DecodeError}
 */
export function splitValueRecord(key: Uint8Array, record: Uint8Array): Uint8Array[] {
  const stored = isHole(record) ? undefined : decodeFields(key, record)
  if (stored !== undefined && isSeparateValue(key, stored)) {
    const head = record.subarray(0, record.length - stored.value.length)
    if (crc32OfPart(stored.value, computeChecksum(key, head)) === uint32At(head, 0)) return [head, stored.value]
  }
  if (stored === undefined) decodeRecordHeader(key, record)
  else verifyChecksum(key, record)
  return [record]
}

/**
 * Decodes a value record. The returned value is a view of `record`.
 * @throws {DecodeError} with the key in its message, also if the record is a hole
 */
export function decodeValueRecord(key: Uint8Array, record: Uint8Array): StoredValue {
  verifyChecksum(key, record)
  return decodeValueHeader(key, record)
}

/**
 * Decodes a value record without verifying its checksum. So it also accepts just the record's header (the first buffer
 * of `valueRecordParts`), and then returns an empty value.
 * @throws {DecodeError}
 */
export function decodeValueHeader(key: Uint8Array, record: Uint8Array): StoredValue {
  if (isHole(record)) throw new DecodeError(`${describeKey(key)}: this replica has no bytes of the value`)
  return decodeFields(key, record)
}

/**
 * Encodes a hole: a placeholder record for a value whose bytes are missing. It has the original record's fields, and in
 * place of the value its size(4) ‖ checksum(4).
 */
export function encodeHole(
  key: Uint8Array,
  { revision, expiresAtMs, typeTag, sizeBytes, checksum }: RecordHeader
): Buffer {
  const rest = Buffer.allocUnsafe(HOLE_BYTES)
  rest.writeUInt32BE(sizeBytes, 0)
  rest.writeUInt32BE(checksum, 4)
  const record = encodeValueRecord(key, storedValue(rest, revision, expiresAtMs, typeTag))
  record[CHECKSUM_BYTES] = record[CHECKSUM_BYTES]! | LAYOUT_HOLE
  return fillInChecksum(key, record)
}

/** Whether a record is marked as a hole. Does not verify the checksum. */
export const isHole = (record: Uint8Array): boolean =>
  ((record[CHECKSUM_BYTES] ?? 0) & LAYOUT_MASK & ~LAYOUT_EXPIRING) === LAYOUT_HOLE

/**
 * Verifies a record's checksum and returns its header. For a hole, returns the original record's header.
 * @param restBytes the size of the value, if `record` is only the header (the first buffer of `valueRecordParts`). The
 * checksum is then not verified here: the disk layer has already checked that header
 * @throws {DecodeError}
 */
export function decodeRecordHeader(key: Uint8Array, record: Uint8Array, restBytes?: number): RecordHeader {
  if (restBytes === undefined) verifyChecksum(key, record)
  const { value, ...fields } = decodeFields(key, record)
  if (!isHole(record)) return { ...fields, checksum: uint32At(record, 0), sizeBytes: restBytes ?? value.length }
  if (value.length !== HOLE_BYTES) throw new DecodeError(`${describeKey(key)}: a hole of ${value.length} bytes`)
  return { ...fields, checksum: uint32At(value, 4), sizeBytes: uint32At(value, 0) }
}

function decodeFields(key: Uint8Array, record: Uint8Array): StoredValue {
  const format = record[CHECKSUM_BYTES]
  if (format === undefined || (format & LAYOUT_MASK) > (LAYOUT_EXPIRING | LAYOUT_HOLE))
    throw new DecodeError(`${describeKey(key)}: unknown value format ${format}`)
  const layout = format & LAYOUT_EXPIRING
  const typeTag = format >> TYPE_SHIFT
  if (typeTag >= VALUE_TYPES.length)
    throw new DecodeError(`${describeKey(key)}: unknown value type ${typeTag}, which needs a newer version`)
  let revision = 0
  let scale = 1
  let at = CHECKSUM_BYTES + 1
  for (;;) {
    const byte = record[at++]
    if (byte === undefined) throw new DecodeError(`${describeKey(key)}: truncated revision`)
    revision += (byte & 0x7f) * scale
    if (revision > Number.MAX_SAFE_INTEGER || at > CHECKSUM_BYTES + 9)
      throw new DecodeError(`${describeKey(key)}: the revision is beyond 2^53`)
    if (byte < 0x80) break
    scale *= 0x80
  }
  if (layout === LAYOUT_PLAIN) return storedValue(record.subarray(at), revision as Revision, undefined, typeTag)
  if (at + EXPIRY_BYTES > record.length) throw new DecodeError(`${describeKey(key)}: truncated expiry`)
  let expiresAtMs = 0
  for (const end = at + EXPIRY_BYTES; at < end; at++) expiresAtMs = expiresAtMs * 0x100 + record[at]!
  return storedValue(record.subarray(at), revision as Revision, expiresAtMs, typeTag)
}
