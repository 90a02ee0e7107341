import { assert, DecodeError } from '../types/index.ts'
import type { Reader, Writer } from '../types/index.ts'
import { DATABASE_MAX, KEY_SIZE_BYTES_MAX, KV_TIMEOUT_MS_MAX, TIME_MS_MAX, VALUE_SIZE_BYTES_MAX } from './limits.ts'
import { collectionTypeOf, VALUE_TYPES } from './stored-value.ts'
import type { CollectionType } from './stored-value.ts'

export function writeKey(writer: Writer, field: number, key: Uint8Array): void {
  assert(key.length >= 1 && key.length <= KEY_SIZE_BYTES_MAX, 'a key must have 1 to 1024 bytes')
  writer.bytes(field, key)
}

/** Reads the key of a plain get, set or delete, which is UTF-8. */
export const readKey = (reader: Reader): Uint8Array => notEmpty(reader.utf8(KEY_SIZE_BYTES_MAX))

/** Reads a non-empty key that may contain any bytes, unlike `readKey`, which requires UTF-8. */
export const readAnyKey = (reader: Reader): Uint8Array => notEmpty(reader.bytes(KEY_SIZE_BYTES_MAX))

function notEmpty(key: Uint8Array): Uint8Array {
  if (key.length === 0) throw new DecodeError('empty key')
  return key
}

export function writeValue(writer: Writer, field: number, value: Uint8Array): void {
  assert(value.length <= VALUE_SIZE_BYTES_MAX, 'a value must have at most 8 MiB')
  writer.bytes(field, value)
}

export const readValue = (reader: Reader): Uint8Array => reader.bytes(VALUE_SIZE_BYTES_MAX)

export function readDatabase(reader: Reader): number {
  const database = reader.uint()
  if (database > DATABASE_MAX) throw new DecodeError(`there is no database ${database}`)
  return database
}

export function readTimeMs(reader: Reader): number {
  const ms = reader.uint()
  if (ms > TIME_MS_MAX) throw new DecodeError(`a time of ${ms} ms`)
  return ms
}

/** Writes a signed 64-bit integer as 8 bytes, big-endian. The varints of this protocol end at 2^53. */
export function writeInteger(writer: Writer, field: number, integer: bigint): void {
  const bytes = Buffer.allocUnsafe(8)
  bytes.writeBigInt64BE(integer)
  writer.bytes(field, bytes)
}

export function readInteger(reader: Reader): bigint {
  const bytes = reader.bytes(8)
  if (bytes.length !== 8) throw new DecodeError(`an integer of ${bytes.length} bytes`)
  return new DataView(bytes.buffer, bytes.byteOffset, 8).getBigInt64(0)
}

/**
 * Writes a request's timeout. Rounds it down to integer ms, so that the receiver does not wait longer than the client.
 */
export function writeTimeoutMs(writer: Writer, field: number, timeoutMs: number): void {
  writer.uint(field, Math.min(Math.max(Math.floor(timeoutMs), 0), KV_TIMEOUT_MS_MAX))
}

export function readTimeoutMs(reader: Reader): number {
  const ms = reader.uint()
  if (ms > KV_TIMEOUT_MS_MAX) throw new DecodeError(`timeout of ${ms} ms`)
  return ms
}

/** Rounds a read's age (how stale its result can be) up, so that no value is reported as fresher than it is. */
export function writeAgeMs(writer: Writer, field: number, ageMs: number): void {
  writer.uint(field, Math.min(Math.ceil(ageMs), Number.MAX_SAFE_INTEGER))
}

export function writeByteString(writer: Writer, field: number, text: string): void {
  writer.latin1(field, text)
}

export function writeCollectionType(writer: Writer, field: number, type: CollectionType): void {
  writer.uint(field, VALUE_TYPES.indexOf(type))
}

export function readCollectionType(reader: Reader): CollectionType {
  const type = collectionTypeOf(reader.uint())
  if (type === undefined) throw new DecodeError('a collection of an unknown type')
  return type
}
