import { assert, DecodeError, Reader, Writer } from '../types/index.js'
import type { Bucket, BucketRange, Generation, PeerId } from '../types/index.js'
import { bucketFrom, fieldSet, generationFrom, markSeen, namesByNumber, readPeerId, requireFields } from '../fields.js'
import { blockSizeGuess, readBlock, writeBlock } from './blocks.js'
import type { Block } from './blocks.js'
import { readDatabase, readKey, readTimeMs, readValue, writeKey, writeValue } from './keys-and-values.js'
import {
  COMMAND_OVERHEAD_SIZE_BYTES_MAX,
  ENTRY_COMMAND_COUNT_MAX,
  ENTRY_ORIGIN_COUNT_MAX,
  ENTRY_REMOVAL_COUNT_MAX,
  ORIGIN_OVERHEAD_SIZE_BYTES_MAX,
  RECORD_KEY_SIZE_BYTES_MAX
} from './limits.js'
import { readEffects, readProgram, writeEffects, writeProgram } from './program-codec.js'
import { effectsBytes, programBytes } from './programs.js'
import type { Effects, Program } from './programs.js'
import { readTransaction, transactionSizeGuess, writeTransaction } from './transaction-codec.js'
import { transactionBytes } from './transaction.js'
import type { Transaction } from './transaction.js'

/**
 * The short form of a transaction with one operation, no check and no expiry in database 0. Keys are 1–1024 bytes of
 * UTF-8, values 0–1 MiB of any bytes.
 */
export type WriteOperation =
  | { readonly op: 'set'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly op: 'delete'; readonly key: Uint8Array }

/** What a command does. */
export type LoggedWrite =
  | WriteOperation
  | { readonly op: 'transaction'; readonly transaction: Transaction }
  | { readonly op: 'block'; readonly block: Block }
  /** Appears only in requests. The master runs the program, and logs its `effects`. */
  | { readonly op: 'program'; readonly program: Program }
  /** The effects of a program. Appears only in logs. */
  | { readonly op: 'effects'; readonly effects: Effects }
  /**
   * Clears a database in a range of buckets. It is sent to the partition that has the first of them, which clears those
   * that it has. The result names the last cleared bucket, so that another command can clear the rest.
   */
  | { readonly op: 'clear'; readonly database: number | 'all'; readonly buckets: BucketRange }
  /** Does nothing but make the master of this bucket log its time. */
  | { readonly op: 'time'; readonly bucket: Bucket }

/**
 * One write. The process that received it from a client (its origin) gives it a sequence number. This number ensures
 * that the write is applied only once, even if the log contains it several times.
 */
export interface Command {
  readonly sequence: number
  readonly write: LoggedWrite
  /**
   * When the origin accepted the write, as Unix time in ms, at least 1. Only members without replicas set it. Such an
   * origin's session may be forgotten (`src/core/kv/FORGETTING.md`, "The rule").
   */
  readonly beganMs?: number
}

/**
 * The commands of one origin in one log entry. An origin is a process, identified by its node's peer id and generation
 * (count of starts).
 */
export interface OriginCommands {
  readonly peer: PeerId
  readonly generation: Generation
  /**
   * The origin's lowest unfinished sequence number over all partitions. The origin never sends a command with a lower
   * number again.
   */
  readonly floor: number
  readonly commands: readonly Command[]
}

/**
 * A record that the master has found to have expired, or to belong to a database that was cleared. `record` is its key
 * in the bucket (src/core/kv).
 */
export interface Removal {
  readonly bucket: Bucket
  readonly record: Uint8Array
}

/**
 * The payload of a `commands` log entry. Its parts take effect in this order: the time, `forgetMs`, the removals, the
 * commands.
 */
export interface CommandEntry {
  readonly origins: readonly OriginCommands[]
  /**
   * Raises the partition's logged time (Unix time in ms). Absent while nothing in the partition depends on the time.
   */
  readonly timeMs?: number
  /**
   * How far `timeMs` is ahead of the master's estimate of the true time, if it is. Clients' absolute expiry times are
   * shifted by the same amount.
   */
  readonly aheadMs?: number
  readonly removals?: readonly Removal[]
  /**
   * Forgets old sessions: removes those whose commands all have a `beganMs` up to this time, and rejects such commands
   * from now on.
   */
  readonly forgetMs?: number
  readonly compare?: Comparing
}

/**
 * Tells each replica to hash these buckets as they are after the entry (`src/node/scrub/DESIGN.md`). It changes no
 * state.
 */
export interface Comparing {
  readonly range: BucketRange
  /** Whether the replicas scan at a higher rate than a background scrub. */
  readonly isExpedited: boolean
}

const numberByOp = {
  set: 1,
  delete: 2,
  transaction: 3,
  clear: 4,
  time: 5,
  block: 6,
  program: 7,
  effects: 8
} as const satisfies Record<LoggedWrite['op'], number>
const opByNumber = namesByNumber<LoggedWrite['op']>(numberByOp)

/** The bytes of the values that a write carries. For a transaction or a block, its keys are counted too. */
export function writeValueBytes(write: LoggedWrite): number {
  if (write.op === 'set') return write.value.length
  if (write.op === 'block') return write.block.keys.length
  if (write.op === 'program') return programBytes(write.program)
  return write.op === 'transaction' ? transactionBytes(write.transaction) : 0
}

/** Maximum encoded bytes of `Command.beganMs`: a tag, and a varint below 2^47. */
const BEGAN_SIZE_BYTES_MAX = 8

/** A tight upper bound on a command's encoded size, in bytes. */
export const commandSizeGuess = ({ write, beganMs }: Command): number =>
  writeSizeGuess(write) + (beganMs === undefined ? 0 : BEGAN_SIZE_BYTES_MAX)

function writeSizeGuess(write: LoggedWrite): number {
  switch (write.op) {
    case 'set':
      return COMMAND_OVERHEAD_SIZE_BYTES_MAX + write.key.length + write.value.length
    case 'delete':
      return COMMAND_OVERHEAD_SIZE_BYTES_MAX + write.key.length
    case 'transaction':
      return COMMAND_OVERHEAD_SIZE_BYTES_MAX + transactionSizeGuess(write.transaction)
    case 'block':
      return COMMAND_OVERHEAD_SIZE_BYTES_MAX + blockSizeGuess(write.block)
    case 'program':
      return COMMAND_OVERHEAD_SIZE_BYTES_MAX + programBytes(write.program)
    case 'effects':
      return COMMAND_OVERHEAD_SIZE_BYTES_MAX + effectsBytes(write.effects)
    default:
      return 2 * COMMAND_OVERHEAD_SIZE_BYTES_MAX
  }
}

export function writeCommand(writer: Writer, field: number, command: Command): void {
  const { write } = command
  const size = commandSizeGuess(command)
  const begun = writer.begin(field, size)
  writer.uint(1, command.sequence).uint(2, numberByOp[write.op])
  switch (write.op) {
    case 'set':
      writeKey(writer, 3, write.key)
      writeValue(writer, 4, write.value)
      break
    case 'delete':
      writeKey(writer, 3, write.key)
      break
    case 'transaction': {
      const inner = writer.begin(5, size)
      writeTransaction(writer, write.transaction)
      writer.end(inner)
      break
    }
    case 'block': {
      const inner = writer.begin(10, size)
      writeBlock(writer, write.block)
      writer.end(inner)
      break
    }
    case 'program': {
      const inner = writer.begin(11, size)
      writeProgram(writer, write.program)
      writer.end(inner)
      break
    }
    case 'effects': {
      const inner = writer.begin(12, size)
      writeEffects(writer, write.effects)
      writer.end(inner)
      break
    }
    case 'clear':
      writer.uint(6, write.buckets.first).uint(7, write.buckets.last)
      if (write.database !== 'all') writer.uint(8, write.database)
      break
    case 'time':
      writer.uint(6, write.bucket)
  }
  if (command.beganMs !== undefined) writer.uint(9, command.beganMs)
  writer.end(begun)
}

const COMMAND_REQUIRED = fieldSet(1, 2)

/**
 * Decodes a command. Its keys and values are views of the input, not copies. Returns undefined for an operation that
 * only a newer version knows.
 * @throws {DecodeError}
 */
export function readCommand(reader: Reader): Command | undefined {
  let seen = 0
  let sequence = 0
  let op: LoggedWrite['op'] | undefined
  let key: Uint8Array | undefined
  let value: Uint8Array | undefined
  let transaction: Transaction | undefined
  let block: Block | undefined
  let program: Program | undefined
  let effects: Effects | undefined
  let first: Bucket | undefined
  let last: Bucket | undefined
  let database: number | 'all' = 'all'
  let beganMs: number | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        sequence = reader.uint()
        break
      case 2:
        op = opByNumber[reader.uint()]
        break
      case 3:
        key = readKey(reader)
        break
      case 4:
        value = readValue(reader)
        break
      case 5:
        transaction = readTransaction(reader.message())
        break
      case 6:
        first = bucketFrom(reader.uint())
        break
      case 7:
        last = bucketFrom(reader.uint())
        break
      case 8:
        database = readDatabase(reader)
        break
      case 9:
        beganMs = readTimeMs(reader)
        if (beganMs === 0) throw new DecodeError('a command that began at time 0')
        break
      case 10:
        block = readBlock(reader.message())
        break
      case 11:
        program = readProgram(reader.message())
        break
      case 12:
        effects = readEffects(reader.message())
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('command', seen, COMMAND_REQUIRED)
  if (op === undefined) return undefined
  let write: LoggedWrite
  if (op === 'set' || op === 'delete') write = createPlainWrite(op, key, value)
  else if (op === 'transaction' && transaction !== undefined) write = { op, transaction }
  else if (op === 'block' && block !== undefined) write = { op, block }
  else if (op === 'program' && program !== undefined) write = { op, program }
  else if (op === 'effects' && effects !== undefined) write = { op, effects }
  else if (op === 'time' && first !== undefined) write = { op, bucket: first }
  else if (op === 'clear' && first !== undefined && last !== undefined && first <= last)
    write = { op, database, buckets: { first, last } }
  else throw new DecodeError(`a command "${op}" with the wrong fields`)
  return createCommand(sequence, write, beganMs)
}

export const createCommand = (sequence: number, write: LoggedWrite, beganMs: number | undefined): Command =>
  beganMs === undefined ? { sequence, write } : { sequence, write, beganMs }

function createPlainWrite(
  op: WriteOperation['op'],
  key: Uint8Array | undefined,
  value: Uint8Array | undefined
): WriteOperation {
  if (key === undefined) throw new DecodeError('command without a key')
  if (op === 'set') {
    if (value === undefined) throw new DecodeError('set without a value')
    return { op, key, value }
  }
  if (value !== undefined) throw new DecodeError('delete with a value')
  return { op, key }
}

function originSizeGuess(origin: OriginCommands): number {
  let size = ORIGIN_OVERHEAD_SIZE_BYTES_MAX
  for (const command of origin.commands) size += commandSizeGuess(command)
  return size
}

/**
 * Returns the payload of a `commands` log entry. Asserts that there are not too many commands: the caller has to limit
 * their number.
 */
export function encodeCommandEntry({
  origins,
  timeMs,
  aheadMs,
  removals = [],
  forgetMs,
  compare
}: CommandEntry): Buffer {
  assert(removals.length <= ENTRY_REMOVAL_COUNT_MAX, 'a log entry must not have more removals than the decoder accepts')
  assert(origins.length <= ENTRY_ORIGIN_COUNT_MAX, 'a log entry must not have more origins than the decoder accepts')
  let size = 0
  let count = 0
  for (const origin of origins) {
    size += originSizeGuess(origin)
    count += origin.commands.length
  }
  assert(count <= ENTRY_COMMAND_COUNT_MAX, 'a log entry must not have more commands than the decoder accepts')
  const writer = new Writer(size + 20)
  for (const origin of origins) {
    const begun = writer.begin(1, origins.length === 1 ? size : originSizeGuess(origin))
    writer.string(1, origin.peer).uint(2, origin.generation).uint(3, origin.floor)
    for (const command of origin.commands) writeCommand(writer, 4, command)
    writer.end(begun)
  }
  if (timeMs !== undefined) writer.uint(2, timeMs)
  if (aheadMs !== undefined) writer.uint(3, aheadMs)
  for (const { bucket, record } of removals)
    writer.message(4, (removal) => {
      removal.uint(1, bucket).bytes(2, record)
    })
  if (forgetMs !== undefined) writer.uint(5, forgetMs)
  if (compare !== undefined)
    writer.message(6, (inner) => {
      inner.uint(1, compare.range.first).uint(2, compare.range.last).uint(3, Number(compare.isExpedited))
    })
  return writer.finish()
}

/**
 * Decodes the payload of a `commands` log entry. Keys and values are views of the payload.
 * @throws {DecodeError} if the payload is malformed or contains an unknown operation (a replica must understand its
 * whole log)
 */
export function decodeCommandEntry(payload: Uint8Array): CommandEntry {
  const reader = new Reader(payload)
  const origins: OriginCommands[] = []
  const entry: {
    origins: OriginCommands[]
    timeMs?: number
    aheadMs?: number
    removals?: Removal[]
    forgetMs?: number
    compare?: Comparing
  } = { origins }
  let commandsLeft = ENTRY_COMMAND_COUNT_MAX
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1: {
        if (origins.length === ENTRY_ORIGIN_COUNT_MAX) throw new DecodeError('too many origins in a log entry')
        const origin = readOrigin(reader.message(), commandsLeft)
        origins.push(origin)
        commandsLeft -= origin.commands.length
        continue
      }
      case 2:
        entry.timeMs = readTimeMs(reader)
        break
      case 3:
        entry.aheadMs = readTimeMs(reader)
        break
      case 4:
        if ((entry.removals ??= []).push(readRemoval(reader.message())) > ENTRY_REMOVAL_COUNT_MAX)
          throw new DecodeError('too many removals in a log entry')
        continue
      case 5:
        entry.forgetMs = readTimeMs(reader)
        break
      case 6:
        entry.compare = readComparing(reader.message())
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  return entry
}

function readComparing(reader: Reader): Comparing {
  let first: Bucket | undefined
  let last: Bucket | undefined
  let isExpedited = false
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) first = bucketFrom(reader.uint())
    else if (field === 2) last = bucketFrom(reader.uint())
    else if (field === 3) isExpedited = reader.uint() !== 0
    else reader.skip()
  }
  if (first === undefined || last === undefined || first > last)
    throw new DecodeError('a comparison without a range of buckets')
  return { range: { first, last }, isExpedited }
}

function readRemoval(reader: Reader): Removal {
  let bucket: Bucket | undefined
  let record: Uint8Array | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) bucket = bucketFrom(reader.uint())
    else if (field === 2) record = reader.bytes(RECORD_KEY_SIZE_BYTES_MAX)
    else reader.skip()
  }
  if (bucket === undefined || record === undefined || record.length === 0)
    throw new DecodeError('a removal without a bucket or a record')
  return { bucket, record }
}

const ORIGIN_REQUIRED = fieldSet(1, 2, 3)

function readOrigin(reader: Reader, commandCountMax: number): OriginCommands {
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
      case 1:
        peer = readPeerId(reader)
        break
      case 2:
        generation = reader.uint()
        break
      case 3:
        floor = reader.uint()
        break
      case 4: {
        if (commands.length === commandCountMax) throw new DecodeError('too many commands in a log entry')
        const command = readCommand(reader.message())
        if (command === undefined || command.write.op === 'program')
          throw new DecodeError('unknown operation in a log entry')
        commands.push(command)
        continue
      }
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}
