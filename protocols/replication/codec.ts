import { assert, DecodeError } from '../types/index.js'
import type { Bytes, Reader, Writer } from '../types/index.js'
import { fieldSet, indexFrom, markSeen, partitionFrom, readUints, requireFields, termFrom } from '../fields.js'
import { decodeFrame, encodeFrame, encodeFrameParts, encodeFrames } from '../frames.js'
import type { FrameCodec } from '../frames.js'
import {
  APPEND_ENTRY_COUNT_MAX,
  APPEND_PAYLOADS_SIZE_BYTES_MAX,
  NODE_HEARTBEAT_WOKEN_COUNT_MAX,
  REPLICATION_FRAME_SIZE_BYTES_MAX,
  REPLICATION_FRAME_SIZE_BYTES_TARGET
} from './limits.js'
import { entriesSizeGuess, readEntry, writeEntries } from './log.js'
import type { FreeSpace, LogEntry, NodeHeartbeat, ReplicationMessage, WokenGroup } from './messages.js'

type Message = ReplicationMessage | NodeHeartbeat
type Append = Extract<ReplicationMessage, { kind: 'append' }>

const fieldByKind = {
  append: 1,
  'append-reply': 2,
  'vote-request': 3,
  'vote-reply': 4,
  'timeout-now': 5,
  'read-request': 6,
  'read-reply': 7,
  'removal-notice': 8,
  'node-heartbeat': 9,
  lost: 10
} as const satisfies Record<Message['kind'], number>

function writeAppend(writer: Writer, message: Append): void {
  const { entries } = message
  let payloadsSize = 0
  for (const entry of entries) payloadsSize += entry.payload.length
  assert(entries.length <= APPEND_ENTRY_COUNT_MAX, 'an append with more entries than a receiver accepts')
  assert(payloadsSize <= APPEND_PAYLOADS_SIZE_BYTES_MAX, 'an append with more payload than a frame may hold')
  writer.uint(1, message.partition).uint(2, message.term).uint(3, message.prevIndex).uint(4, message.prevTerm)
  writer.uint(5, message.commitIndex).uint(6, message.round)
  writeEntries(writer, 7, entries, message.prevIndex, message.prevTerm)
  if (message.quiesceSession !== 0) writer.uint(8, message.quiesceSession)
  if (message.heardRound !== 0) writer.uint(9, message.heardRound)
  if (message.quorumAgeMs !== 0) writer.uint(10, message.quorumAgeMs)
}

const APPEND_REQUIRED = fieldSet(1, 2, 3, 4, 5, 6)
const BEFORE_ENTRIES = fieldSet(3, 4)

function readAppend(reader: Reader): Append {
  const entries: LogEntry[] = []
  let seen = 0
  let partition = 0
  let term = 0
  let prevIndex = 0
  let prevTerm = 0
  let commitIndex = 0
  let round = 0
  let quiesceSession = 0
  let heardRound = 0
  let quorumAgeMs = 0
  let lastTerm = 0
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('append', seen, APPEND_REQUIRED)
        if (lastTerm > term) throw new DecodeError(`append of term ${term} with an entry of term ${lastTerm}`)
        return {
          kind: 'append',
          partition: partitionFrom(partition),
          term: termFrom(term),
          prevIndex: indexFrom(prevIndex),
          prevTerm: termFrom(prevTerm),
          commitIndex: indexFrom(commitIndex),
          round,
          entries,
          quiesceSession,
          heardRound,
          quorumAgeMs
        }
      case 1:
        partition = reader.uint()
        break
      case 2:
        term = reader.uint()
        break
      case 3:
        prevIndex = reader.uint()
        break
      case 4:
        prevTerm = lastTerm = reader.uint()
        break
      case 5:
        commitIndex = reader.uint()
        break
      case 6:
        round = reader.uint()
        break
      case 7: {
        requireFields('append, before its entries,', seen, BEFORE_ENTRIES)
        if (entries.length === APPEND_ENTRY_COUNT_MAX) throw new DecodeError('too many log entries in an append')
        const entry = readEntry(reader.message(), prevIndex + 1 + entries.length, lastTerm)
        entries.push(entry)
        lastTerm = entry.term
        continue
      }
      case 8:
        quiesceSession = reader.uint()
        break
      case 9:
        heardRound = reader.uint()
        break
      case 10:
        quorumAgeMs = reader.uint()
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

/** The values of `FreeSpace`, by their numbers on the wire. */
const FREE_SPACES: readonly FreeSpace[] = ['ample', 'short', 'none']

function readAppendReply(reader: Reader): ReplicationMessage {
  const [
    partition,
    term,
    accepted,
    index,
    hintTerm,
    round,
    snapshotWanted,
    quiesceSession,
    promiseMs,
    unfit,
    freeSpaceNumber,
    logFull
  ] = readUints('append reply', reader, 12, 7)
  const freeSpace = FREE_SPACES[freeSpaceNumber]
  if (freeSpace === undefined)
    throw new DecodeError(`an append reply with an unknown value of free space: ${freeSpaceNumber}`)
  return {
    kind: 'append-reply',
    partition: partitionFrom(partition),
    term: termFrom(term),
    accepted: accepted !== 0,
    index: indexFrom(index),
    hintTerm: termFrom(hintTerm),
    round,
    snapshotWanted: snapshotWanted !== 0,
    quiesceSession,
    promiseMs,
    unfit: unfit !== 0,
    freeSpace,
    logFull: logFull !== 0
  }
}

function readVoteRequest(reader: Reader): ReplicationMessage {
  const [partition, term, preVote, transfer, lastIndex, lastTerm] = readUints('vote request', reader, 6)
  return {
    kind: 'vote-request',
    partition: partitionFrom(partition),
    term: termFrom(term),
    preVote: preVote !== 0,
    transfer: transfer !== 0,
    lastIndex: indexFrom(lastIndex),
    lastTerm: termFrom(lastTerm)
  }
}

function readVoteReply(reader: Reader): ReplicationMessage {
  const [partition, term, preVote, granted] = readUints('vote reply', reader, 4)
  return {
    kind: 'vote-reply',
    partition: partitionFrom(partition),
    term: termFrom(term),
    preVote: preVote !== 0,
    granted: granted !== 0
  }
}

function readTimeoutNow(reader: Reader): ReplicationMessage {
  const [partition, term] = readUints('timeout now', reader, 2)
  return { kind: 'timeout-now', partition: partitionFrom(partition), term: termFrom(term) }
}

function readLost(reader: Reader): ReplicationMessage {
  const [partition, term] = readUints('lost', reader, 2)
  return { kind: 'lost', partition: partitionFrom(partition), term: termFrom(term) }
}

function readReadRequest(reader: Reader): ReplicationMessage {
  const [partition, term, id, confirmsTerm] = readUints('read request', reader, 4, 3)
  return {
    kind: 'read-request',
    partition: partitionFrom(partition),
    term: termFrom(term),
    id,
    confirmsTerm: confirmsTerm !== 0
  }
}

function readReadReply(reader: Reader): ReplicationMessage {
  const [partition, term, id, index, accepted] = readUints('read reply', reader, 5)
  return {
    kind: 'read-reply',
    partition: partitionFrom(partition),
    term: termFrom(term),
    id,
    index: indexFrom(index),
    accepted: accepted !== 0
  }
}

function readRemovalNotice(reader: Reader): ReplicationMessage {
  const [partition, term, index, agreedIndex, agreedTerm] = readUints('removal-notice', reader, 5)
  return {
    kind: 'removal-notice',
    partition: partitionFrom(partition),
    term: termFrom(term),
    index: indexFrom(index),
    agreedIndex: indexFrom(agreedIndex),
    agreedTerm: termFrom(agreedTerm)
  }
}

function writeNodeHeartbeat(writer: Writer, { session, peerSession, round, echo, woken }: NodeHeartbeat): void {
  assert(woken.length <= NODE_HEARTBEAT_WOKEN_COUNT_MAX, 'a node heartbeat that names more groups than there are')
  writer.uint(1, session).uint(2, peerSession).uint(3, round).uint(4, echo)
  for (const { partition, term } of woken) {
    const begun = writer.begin(5)
    writer.uint(1, partition).uint(2, term)
    writer.end(begun)
  }
}

const NODE_HEARTBEAT_REQUIRED = fieldSet(1, 2, 3, 4)

function readNodeHeartbeat(reader: Reader): NodeHeartbeat {
  const values = [0, 0, 0, 0, 0]
  const woken: WokenGroup[] = []
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 5) {
      if (woken.length === NODE_HEARTBEAT_WOKEN_COUNT_MAX)
        throw new DecodeError('a node heartbeat names more groups than there are')
      const [partition, term] = readUints('woken group', reader.message(), 2)
      woken.push({ partition: partitionFrom(partition), term: termFrom(term) })
    } else if (field > 5) {
      reader.skip()
    } else {
      values[field] = reader.uint()
      seen = markSeen(seen, field)
    }
  }
  requireFields('node-heartbeat', seen, NODE_HEARTBEAT_REQUIRED)
  const [, session = 0, peerSession = 0, round = 0, echo = 0] = values
  return { kind: 'node-heartbeat', session, peerSession, round, echo, woken }
}

function write(writer: Writer, message: Message): void {
  if (message.kind === 'append') {
    writeAppend(writer, message)
    return
  }
  if (message.kind === 'node-heartbeat') {
    writeNodeHeartbeat(writer, message)
    return
  }
  writer.uint(1, message.partition).uint(2, message.term)
  switch (message.kind) {
    case 'append-reply':
      writer.bool(3, message.accepted).uint(4, message.index).uint(5, message.hintTerm).uint(6, message.round)
      writer.bool(7, message.snapshotWanted)
      if (message.quiesceSession !== 0) writer.uint(8, message.quiesceSession)
      if (message.promiseMs !== 0) writer.uint(9, message.promiseMs)
      if (message.unfit) writer.bool(10, true)
      if (message.freeSpace !== 'ample') writer.uint(11, FREE_SPACES.indexOf(message.freeSpace))
      if (message.logFull) writer.bool(12, true)
      return
    case 'vote-request':
      writer.bool(3, message.preVote).bool(4, message.transfer).uint(5, message.lastIndex).uint(6, message.lastTerm)
      return
    case 'vote-reply':
      writer.bool(3, message.preVote).bool(4, message.granted)
      return
    case 'timeout-now':
    case 'lost':
      return
    case 'read-request':
      writer.uint(3, message.id)
      if (message.confirmsTerm) writer.bool(4, true)
      return
    case 'read-reply':
      writer.uint(3, message.id).uint(4, message.index).bool(5, message.accepted)
      return
    case 'removal-notice':
      writer.uint(3, message.index).uint(4, message.agreedIndex).uint(5, message.agreedTerm)
  }
}

const codec: FrameCodec<Message> = {
  frameSizeBytesMax: REPLICATION_FRAME_SIZE_BYTES_MAX,
  frameSizeBytesTarget: REPLICATION_FRAME_SIZE_BYTES_TARGET,
  sizeGuess: (message) => (message.kind === 'append' ? 40 + entriesSizeGuess(message.entries) : 24),
  write,
  kindField: (message) => fieldByKind[message.kind],
  decoders: [
    undefined,
    readAppend,
    readAppendReply,
    readVoteRequest,
    readVoteReply,
    readTimeoutNow,
    readReadRequest,
    readReadReply,
    readRemovalNotice,
    readNodeHeartbeat,
    readLost
  ]
}

/** Encodes all messages as one frame, and asserts that they fit. */
export const encodeReplicationFrame = (messages: readonly Message[]): Buffer => encodeFrame(codec, messages)

/** Encodes the messages in as many frames as they need. */
export const encodeReplicationFrames = (messages: readonly Message[], revokedEpoch?: number): Buffer[] =>
  encodeFrames(codec, messages, revokedEpoch)

/** Like `encodeReplicationFrames`, without copying large payloads. */
export const encodeReplicationFrameParts = (messages: readonly Message[], revokedEpoch?: number): Bytes[] =>
  encodeFrameParts(codec, messages, revokedEpoch)

/**
 * Decodes the messages of a frame. The payloads of log entries are views into the frame's buffer, not copies.
 * @throws {DecodeError}
 */
export const decodeReplicationFrame = (payload: Uint8Array): Message[] => decodeFrame(codec, payload)
