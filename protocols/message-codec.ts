/** The types and helpers that generated codecs and their callers share. */
import { assert, DecodeError, Reader, Writer } from './types/index.ts'

export interface FieldCodec<Value> {
  write(writer: Writer, field: number, value: Value): void
  /** Returns undefined for a value that only a newer version knows. @throws {DecodeError} */
  read(reader: Reader): Value | undefined
}

/** The codec of a message. It can also write and read the message without a tag and a length around it. */
export interface MessageCodec<Value> extends FieldCodec<Value> {
  readonly messageName: string
  writeFields(writer: Writer, value: Value): void
  /** Like `read`, for a message without a tag and length. */
  readFields(reader: Reader): Value | undefined
}

/** Converts a message whose in-memory type differs from its encoded fields. */
export interface Conversion<Value, Encoded> {
  toEncoded(value: Value): Encoded
  /**
   * Converts decoded fields to the in-memory type. Returns undefined for a value that only a newer version knows.
   * @throws {DecodeError}
   */
  fromEncoded(encoded: Encoded): Value | undefined
}

/** Removes `readonly`, so that a decoder can add properties to a message before returning it. */
export type Mutable<Value> = { -readonly [Name in keyof Value]: Value[Name] }

export function throwIfInvalid(error: string | undefined): void {
  if (error !== undefined) throw new DecodeError(error)
}

export function assertValid(error: string | undefined): void {
  assert(error === undefined, error ?? '')
}

/** Builds a codec from the functions that write and read a message's fields. */
export function messageCodec<Value>(
  messageName: string,
  writeFields: (writer: Writer, value: Value) => void,
  readFields: (reader: Reader) => Value | undefined
): MessageCodec<Value> {
  return {
    messageName,
    writeFields,
    readFields,
    write: (writer, field, value) => void writer.message(field, () => writeFields(writer, value)),
    read: (reader) => readFields(reader.message())
  }
}

/** Encodes a message that stands alone, such as a record on disk. */
export function encode<Value>(codec: MessageCodec<Value>, value: Value, sizeGuess?: number): Buffer {
  const writer = new Writer(sizeGuess)
  codec.writeFields(writer, value)
  return writer.finish()
}

/**
 * Decodes a standalone message, such as a record on disk.
 * @throws {DecodeError} if the message is malformed, or is of a kind that only a newer version understands
 */
export function decode<Value>(codec: MessageCodec<Value>, encoded: Uint8Array): Value {
  const value = codec.readFields(new Reader(encoded))
  if (value === undefined) throw new DecodeError(`${codec.messageName} of an unknown kind`)
  return value
}
