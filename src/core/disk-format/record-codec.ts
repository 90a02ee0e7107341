import { DecodeError, Reader, Writer } from '../../base/index.ts'
import { decode, type MessageCodec } from '../../../protocols/disk/index.ts'
import { describeKey } from './key-parser.ts'
import { CHECKSUM_BYTES, extendChecksum, fillInChecksum, verifyChecksum } from './checksum.ts'

const CHECKSUM_PLACE = new Uint8Array(CHECKSUM_BYTES)

/** Encodes a record with its checksum, without an intermediate copy. */
export function encodeWithChecksum(key: Uint8Array, write: (writer: Writer) => void, capacity?: number): Buffer {
  const writer = new Writer(capacity).raw(CHECKSUM_PLACE)
  write(writer)
  return fillInChecksum(key, writer.finish())
}

/**
 * Values of at least this many bytes stay in the log's files, and the database only refers to them
 * (`src/disk/log/DESIGN.md`).
 */
export const LARGE_VALUE_BYTES = 4096

/**
 * Like `encodeWithChecksum`, but returns the record as a list of buffers. Each large field is one of these buffers, so
 * that it need not be copied.
 */
export function encodeInParts(key: Uint8Array, write: (writer: Writer) => void): Uint8Array[] {
  const writer = new Writer(undefined, LARGE_VALUE_BYTES).raw(CHECKSUM_PLACE)
  write(writer)
  const bytes = writer.finishParts()
  if (bytes instanceof Uint8Array) return [fillInChecksum(key, bytes as Buffer)]
  return extendChecksum(fillInChecksum(key, bytes.parts[0] as Buffer), bytes.parts.slice(1))
}

/** Checks a record's checksum and reads its fields. @throws {DecodeError} with the key in its message */
export function decodeWithChecksum<Value>(key: Uint8Array, record: Uint8Array, read: (reader: Reader) => Value): Value {
  verifyChecksum(key, record)
  try {
    return read(new Reader(record, CHECKSUM_BYTES))
  } catch (error) {
    if (error instanceof DecodeError) throw new DecodeError(`${describeKey(key)}: ${error.message}`, { cause: error })
    throw error
  }
}

export const encodeRecord = <Value>(key: Uint8Array, codec: MessageCodec<Value>, value: Value): Buffer =>
  encodeWithChecksum(key, (writer) => codec.writeFields(writer, value))

/**
 * Verifies a record's checksum, and decodes its payload as a message of `disk.proto`.
 * @throws {DecodeError} with the record's key in its message
 */
export const decodeRecord = <Value>(key: Uint8Array, codec: MessageCodec<Value>, record: Uint8Array): Value =>
  decodeAndConvert(key, codec, record, (value) => value)

/** The encoder and decoder of a record that exists once for each partition or peer. */
export const codingOf = <Id, Value>(keyOf: (id: Id) => Uint8Array, codec: MessageCodec<Value>) => ({
  encode: (id: Id, value: Value): Buffer => encodeRecord(keyOf(id), codec, value),
  /** @throws {DecodeError} */
  decode: (id: Id, record: Uint8Array): Value => decodeRecord(keyOf(id), codec, record)
})

export const decodeAndConvert = <Stored, Value>(
  key: Uint8Array,
  codec: MessageCodec<Stored>,
  record: Uint8Array,
  convert: (stored: Stored) => Value
): Value => decodeWithChecksum(key, record, () => convert(decode(codec, record.subarray(CHECKSUM_BYTES))))
