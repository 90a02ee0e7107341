import { DecodeError } from '../../base/index.ts'
import { crc32, crc32OfPart, crc32OfRecord } from './crc32.ts'
import { KEY_PREFIX } from './key-layout.ts'
import { describeKey } from './key-parser.ts'

/** Size of the checksum before every payload. */
export const CHECKSUM_BYTES = 4

const DATA_PREFIX_CRC = crc32(Buffer.of(KEY_PREFIX.data))

/**
 * The CRC of a key. A data key has one of two prefixes, because each hash bucket has two alternative storage areas,
 * called sides (`Sides`). The CRC is the same for both prefixes, so a snapshot's records are valid on either side.
 */
const keyCrc = (key: Uint8Array, start = 0, end = key.length): number =>
  key[start] === KEY_PREFIX.backData ? crc32(key, DATA_PREFIX_CRC, start + 1, end) : crc32(key, 0, start, end)

/**
 * Returns a record as it is stored on disk: the CRC-32 of key and payload, big-endian, and then the payload. The
 * checksum is needed because LevelDB does not verify its own checksums when it reads (`docs/internals/measurements.md`,
 * "LevelDB does not check what it reads"). It covers the key too, so it also detects a valid record that is stored
 * under the wrong key.
 */
export function withChecksum(key: Uint8Array, payload: Uint8Array): Buffer {
  const record = Buffer.allocUnsafe(CHECKSUM_BYTES + payload.length)
  record.set(payload, CHECKSUM_BYTES)
  return fillInChecksum(key, record)
}

/** Fills in the checksum of a record whose payload begins after the first four bytes. */
export function fillInChecksum(key: Uint8Array, record: Buffer): Buffer {
  record.writeUInt32BE(crc32(record, keyCrc(key), CHECKSUM_BYTES), 0)
  return record
}

/** Like `fillInChecksum`, for a key and a record that are both in `bytes`. */
export function fillInChecksumAt(bytes: Buffer, keyAt: number, keyEnd: number, recordAt: number, end: number): void {
  bytes.writeUInt32BE(crc32(bytes, keyCrc(bytes, keyAt, keyEnd), recordAt + CHECKSUM_BYTES, end), recordAt)
}

/**
 * Computes the CRC-32 of a disk record from its key and its payload. The first bytes of `record`, which hold the stored
 * checksum, are skipped.
 */
export const computeChecksum = (key: Uint8Array, record: Uint8Array): number =>
  crc32(record, keyCrc(key), CHECKSUM_BYTES)

/**
 * Updates a record's checksum to also cover the buffers `more`, which must not change afterwards. @returns `[record,
 * ...more]`
 */
export function extendChecksum(record: Buffer, more: readonly Uint8Array[]): Uint8Array[] {
  record.writeUInt32BE(
    more.reduce((crc, part) => crc32OfPart(part, crc), record.readUInt32BE(0)),
    0
  )
  return [record, ...more]
}

/** Returns a view of a record's payload. @throws {DecodeError} if the checksum is wrong; the error names the key */
export function verifiedPayload(key: Uint8Array, record: Uint8Array): Uint8Array {
  verifyChecksum(key, record)
  return record.subarray(CHECKSUM_BYTES)
}

/** @throws {DecodeError} if the checksum is wrong; the error names the key */
export function verifyChecksum(key: Uint8Array, record: Uint8Array): void {
  if (record.length < CHECKSUM_BYTES)
    throw new DecodeError(`${describeKey(key)}: a record cannot have only ${record.length} bytes`)
  const stored = uint32At(record, 0)
  const actual = crc32OfRecord(record, keyCrc(key), CHECKSUM_BYTES)
  if (stored !== actual) {
    throw new DecodeError(
      `${describeKey(key)}: the checksum is ${hex(stored)} instead of ${hex(actual)}; the record is damaged or stored under the wrong key`
    )
  }
}

export const uint32At = (bytes: Uint8Array, at: number): number =>
  ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0

const hex = (value: number): string => value.toString(16).padStart(8, '0')
