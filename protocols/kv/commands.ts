import { assert, DecodeError, Reader, Writer } from '../types/index.js'
import type { Generation, PeerId } from '../types/index.js'
import { fieldSet, generationFrom, markSeen, readPeerId, requireFields } from '../fields.js'
import {
  COMMAND_OVERHEAD_SIZE_BYTES_MAX, ENTRY_COMMAND_COUNT_MAX, ENTRY_ORIGIN_COUNT_MAX, KEY_SIZE_BYTES_MAX,
  ORIGIN_OVERHEAD_SIZE_BYTES_MAX, VALUE_SIZE_BYTES_MAX
} from './limits.js'

/** A change of one key. Keys are 1–1024 bytes of UTF-8, values 0–1 MiB of any bytes. */
export type WriteOperation =
  | { readonly op: 'set', readonly key: Uint8Array, readonly value: Uint8Array }
  | { readonly op: 'delete', readonly key: Uint8Array }

/**
 * One write. The process that received it from a client (its origin) gives it a sequence number. This number ensures that the write is applied only
 * once, even if the log contains it several times.
 */
export interface Command {
  readonly sequence: number
  readonly write: WriteOperation
}

/** The commands of one origin in one log entry. An origin is a process, identified by its node's peer id and generation (count of starts). */
export interface OriginCommands {
  readonly peer: PeerId
  readonly generation: Generation
  /** The origin's lowest unfinished sequence number over all partitions. The origin never sends a command with a lower number again. */
  readonly floor: number
  readonly commands: readonly Command[]
}

const OP_SET = 1
const OP_DELETE = 2

/** A tight upper bound on a command's encoded size, in bytes. */
export function commandSizeGuess ({ write }: Command): number {
  return COMMAND_OVERHEAD_SIZE_BYTES_MAX + write.key.length + (write.op === 'set' ? write.value.length : 0)
}

export function writeKey (writer: Writer, field: number, key: Uint8Array): void {
  assert(key.length >= 1 && key.length <= KEY_SIZE_BYTES_MAX, 'a key must have 1 to 1024 bytes')
  writer.bytes(field, key)
}

export function readKey (reader: Reader): Uint8Array {
  const key = reader.utf8(KEY_SIZE_BYTES_MAX)
  if (key.length === 0) throw new DecodeError('empty key')
  return key
}

export function writeValue (writer: Writer, field: number, value: Uint8Array): void {
  assert(value.length <= VALUE_SIZE_BYTES_MAX, 'a value must have at most 1 MiB')
  writer.bytes(field, value)
}

export const readValue = (reader: Reader): Uint8Array => reader.bytes(VALUE_SIZE_BYTES_MAX)

export function writeCommand (writer: Writer, field: number, command: Command): void {
  const { write } = command
  const mark = writer.begin(field, commandSizeGuess(command))
  writer.uint(1, command.sequence)
  if (write.op === 'set') {
    writer.uint(2, OP_SET)
    writeKey(writer, 3, write.key)
    writeValue(writer, 4, write.value)
  } else {
    writer.uint(2, OP_DELETE)
    writeKey(writer, 3, write.key)
  }
  writer.end(mark)
}

const COMMAND_REQUIRED = fieldSet(1, 2, 3)

/**
 * Decodes a command. Its key and value are views of the input, not copies. Returns undefined for an operation that only a newer version knows.
 * @throws {DecodeError}
 */
export function readCommand (reader: Reader): Command | undefined {
  let seen = 0
  let sequence = 0
  let op = 0
  let key: Uint8Array | undefined
  let value: Uint8Array | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('command', seen, COMMAND_REQUIRED)
        return commandOf(sequence, op, key, value)
      case 1: sequence = reader.uint(); break
      case 2: op = reader.uint(); break
      case 3: key = readKey(reader); break
      case 4: value = readValue(reader); break
      default: reader.skip(); continue
    }
    seen = markSeen(seen, field)
  }
}

function commandOf (sequence: number, op: number, key: Uint8Array | undefined, value: Uint8Array | undefined): Command | undefined {
  if (key === undefined) throw new DecodeError('command without a key')
  if (op === OP_SET) {
    if (value === undefined) throw new DecodeError('set without a value')
    return { sequence, write: { op: 'set', key, value } }
  }
  if (op === OP_DELETE) {
    if (value !== undefined) throw new DecodeError('delete with a value')
    return { sequence, write: { op: 'delete', key } }
  }
  return undefined
}

function originSizeGuess (origin: OriginCommands): number {
  let size = ORIGIN_OVERHEAD_SIZE_BYTES_MAX
  for (const command of origin.commands) size += commandSizeGuess(command)
  return size
}

/** Returns the payload of a `commands` log entry. Asserts that there are not too many commands: the caller has to limit their number. */
export function encodeOriginCommands (origins: readonly OriginCommands[]): Buffer {
  assert(origins.length <= ENTRY_ORIGIN_COUNT_MAX, 'a log entry must not have more origins than the decoder accepts')
  let size = 0
  let count = 0
  for (const origin of origins) {
    size += originSizeGuess(origin)
    count += origin.commands.length
  }
  assert(count <= ENTRY_COMMAND_COUNT_MAX, 'a log entry must not have more commands than the decoder accepts')
  const writer = new Writer(size)
  for (const origin of origins) {
    const mark = writer.begin(1, origins.length === 1 ? size : originSizeGuess(origin))
    writer.string(1, origin.peer).uint(2, origin.generation).uint(3, origin.floor)
    for (const command of origin.commands) writeCommand(writer, 4, command)
    writer.end(mark)
  }
  return writer.finish()
}

/**
 * Decodes the payload of a `commands` log entry. Keys and values are views of the payload.
 * @throws {DecodeError} if the payload is malformed or contains an unknown operation (a replica must understand its whole log)
 */
export function decodeOriginCommands (payload: Uint8Array): OriginCommands[] {
  const reader = new Reader(payload)
  const origins: OriginCommands[] = []
  let commandsLeft = ENTRY_COMMAND_COUNT_MAX
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== 1) {
      reader.skip()
      continue
    }
    if (origins.length === ENTRY_ORIGIN_COUNT_MAX) throw new DecodeError('too many origins in a log entry')
    const origin = readOrigin(reader.message(), commandsLeft)
    origins.push(origin)
    commandsLeft -= origin.commands.length
  }
  return origins
}

const ORIGIN_REQUIRED = fieldSet(1, 2, 3)

function readOrigin (reader: Reader, commandCountMax: number): OriginCommands {
  const commands: Command[] = []
  let seen = 0
  let peer: OriginCommands['peer'] | undefined
  let generation = 0
  let floor = 0
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('origin', seen, ORIGIN_REQUIRED)
        if (peer === undefined) throw new DecodeError('origin without a peer')
        return { peer, generation: generationFrom(generation), floor, commands }
      case 1: peer = readPeerId(reader); break
      case 2: generation = reader.uint(); break
      case 3: floor = reader.uint(); break
      case 4: {
        if (commands.length === commandCountMax) throw new DecodeError('too many commands in a log entry')
        const command = readCommand(reader.message())
        if (command === undefined) throw new DecodeError('unknown operation in a log entry')
        commands.push(command)
        continue
      }
      default: reader.skip(); continue
    }
    seen = markSeen(seen, field)
  }
}
