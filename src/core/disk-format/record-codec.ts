import {
  DecodeError,
  Reader,
  Writer,
  isClusterId,
  isNodeName,
  isPeerId,
  toClusterId,
  toMemberId,
  toNodeName,
  toPeerId,
  type ClusterId,
  type MemberId,
  type NodeName,
  type PeerId
} from '../../base/index.js'
import { describeKey } from './key-parser.js'
import { CHECKSUM_BYTES, extendChecksum, fillInChecksum, verifiedPayload } from './checksum.js'

const CHECKSUM_PLACE = new Uint8Array(CHECKSUM_BYTES)

/** Encodes a record with its checksum, without an intermediate copy. */
export function encodeWithChecksum(key: Uint8Array, write: (writer: Writer) => void): Buffer {
  const writer = new Writer().raw(CHECKSUM_PLACE)
  write(writer)
  return fillInChecksum(key, writer.finish())
}

/**
 * Values of at least this many bytes stay in the log's files, and the database only refers to them
 * (`src/disk/log/DESIGN.md`).
 */
export const LARGE_VALUE_BYTES = 4096

/** Like `encodeWithChecksum`, but large fields are not copied: they are among the parts of the result. */
export function encodeInParts(key: Uint8Array, write: (writer: Writer) => void): Uint8Array[] {
  const writer = new Writer(undefined, LARGE_VALUE_BYTES).raw(CHECKSUM_PLACE)
  write(writer)
  const bytes = writer.finishParts()
  const parts = bytes instanceof Uint8Array ? [bytes] : bytes.parts
  return extendChecksum(fillInChecksum(key, parts[0] as Buffer), parts.slice(1))
}

/** Checks a record's checksum and reads its fields. @throws {DecodeError} with the key in its message */
export function decodeWithChecksum<Value>(key: Uint8Array, record: Uint8Array, read: (reader: Reader) => Value): Value {
  const payload = verifiedPayload(key, record)
  try {
    return read(new Reader(payload))
  } catch (error) {
    if (error instanceof DecodeError) throw new DecodeError(`${describeKey(key)}: ${error.message}`, { cause: error })
    throw error
  }
}

/** Checks that a required field was present. */
export function required<Value>(value: Value | undefined, name: string): Value {
  if (value === undefined) throw new DecodeError(`${name} is missing`)
  return value
}

const TEXT_ID_BYTES_MAX = 128

export function readClusterId(reader: Reader): ClusterId {
  const text = reader.string(TEXT_ID_BYTES_MAX)
  if (!isClusterId(text)) throw new DecodeError(`not a cluster id: ${text}`)
  return toClusterId(text)
}

export function readPeerId(reader: Reader): PeerId {
  const text = reader.string(TEXT_ID_BYTES_MAX)
  if (!isPeerId(text)) throw new DecodeError(`not a peer id: ${text}`)
  return toPeerId(text)
}

export function readNodeName(reader: Reader): NodeName {
  const text = reader.string(TEXT_ID_BYTES_MAX)
  if (!isNodeName(text)) throw new DecodeError(`not a node name: ${text}`)
  return toNodeName(text)
}

export function readMemberId(reader: Reader): MemberId {
  const number = reader.uint()
  if (number < 1 || number > 0xffffffff) throw new DecodeError(`member id out of range: ${number}`)
  return toMemberId(number)
}

/** Reads a record whose only field is a number. */
export function readOneNumber(reader: Reader): number {
  let number: number | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) number = reader.uint()
    else reader.skip()
  }
  return required(number, 'number')
}
