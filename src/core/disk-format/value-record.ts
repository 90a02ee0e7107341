import { DecodeError, type Revision } from '../../base/index.js'
import { describeKey } from './key-parser.js'
import { CHECKSUM_BYTES, extendChecksum, fillInChecksum, verifyChecksum } from './checksum.js'

/** A stored value, and the revision (the partition's change counter) at which it was written. */
export interface ValueRecord {
  readonly revision: Revision
  readonly value: Uint8Array
  /** When the key ends, in ms since 1970. Absent if it does not. */
  readonly expiresAtMs?: number
}

/** A record with another format byte was written by a newer version, and is refused because it would be misread. */
const FORMAT_PLAIN = 0
const FORMAT_EXPIRING = 1
const EXPIRY_BYTES = 6

/**
 * Encodes checksum(4) ‖ format(1) ‖ revision(varint) ‖ expiry(6, if any) ‖ value, with one allocation. `key` is the
 * storage key of the record.
 */
export function encodeValueRecord(
  key: Uint8Array,
  revision: Revision,
  value: Uint8Array,
  expiresAtMs?: number
): Buffer {
  let revisionSize = 1
  for (let rest: number = revision; rest >= 0x80; rest = Math.floor(rest / 0x80)) revisionSize++
  const record = Buffer.allocUnsafe(
    CHECKSUM_BYTES + 1 + revisionSize + (expiresAtMs === undefined ? 0 : EXPIRY_BYTES) + value.length
  )
  record[CHECKSUM_BYTES] = expiresAtMs === undefined ? FORMAT_PLAIN : FORMAT_EXPIRING
  let at = CHECKSUM_BYTES + 1
  let rest: number = revision
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) record[at++] = (rest % 0x80) | 0x80
  record[at++] = rest
  if (expiresAtMs !== undefined) at = record.writeUIntBE(expiresAtMs, at, EXPIRY_BYTES)
  record.set(value, at)
  return fillInChecksum(key, record)
}

/** The same record in two parts, of which the second is `value` itself. */
export function valueRecordParts(
  key: Uint8Array,
  revision: Revision,
  value: Uint8Array,
  expiresAtMs?: number
): Uint8Array[] {
  return extendChecksum(encodeValueRecord(key, revision, value.subarray(0, 0), expiresAtMs), [value])
}

/** Divides an encoded record as `valueRecordParts` does, if its value has at least `bytesMin`. @throws {DecodeError} */
export function dividedValueRecord(key: Uint8Array, record: Uint8Array, bytesMin: number): Uint8Array[] {
  const { value } = decodeValueHead(key, record)
  return value.length < bytesMin ? [record] : [record.subarray(0, record.length - value.length), value]
}

/** Decodes a record. The returned value is a view of `record`. @throws {DecodeError} with the key in its message */
export function decodeValueRecord(key: Uint8Array, record: Uint8Array): ValueRecord {
  verifyChecksum(key, record)
  return decodeValueHead(key, record)
}

/**
 * Does not verify the checksum, so it also takes the first of `valueRecordParts`, whose value is empty.
 * @throws {DecodeError}
 */
export function decodeValueHead(key: Uint8Array, record: Uint8Array): ValueRecord {
  const format = record[CHECKSUM_BYTES]
  if (format !== FORMAT_PLAIN && format !== FORMAT_EXPIRING)
    throw new DecodeError(`${describeKey(key)}: unknown value format ${format}`)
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
  if (format === FORMAT_PLAIN) return { revision: revision as Revision, value: record.subarray(at) }
  if (at + EXPIRY_BYTES > record.length) throw new DecodeError(`${describeKey(key)}: truncated expiry`)
  let expiresAtMs = 0
  for (const end = at + EXPIRY_BYTES; at < end; at++) expiresAtMs = expiresAtMs * 0x100 + (record[at] as number)
  return { revision: revision as Revision, value: record.subarray(at), expiresAtMs }
}
