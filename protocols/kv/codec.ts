import { decodeFrame, encodeFrame, encodeFrameParts, encodeFrames } from '../frames.ts'
import type { FrameCodec } from '../frames.ts'
import { decode, encode } from '../message-codec.ts'
import { Reader, unreachable } from '../types/index.ts'
import type { Bytes, Writer } from '../types/index.ts'
import { spanBytes } from './changes.ts'
import {
  commandEntryCodec,
  commitCodec,
  keepHistoryCodec,
  readCommandEntry,
  readDeleteResponse,
  readExpiredResponse,
  readFailedResponse,
  readGetRequest,
  readMissingResponse,
  readQueryRequest,
  readQueryResponse,
  readSetResponse,
  readStoreResponse,
  readStoreResult,
  readValueResponse,
  readWriteRequest,
  sideMessageCodec,
  sliceCommandCodec,
  storeResultCodec,
  transactionCodec,
  writeDeleteResponse,
  writeExpiredResponse,
  writeFailedResponse,
  writeGetRequest,
  writeMissingResponse,
  writeQueryRequest,
  writeQueryResponse,
  writeSetResponse,
  writeStoreResponse,
  writeValueResponse,
  writeWriteRequest
} from './codecs.generated.ts'
import { commandSizeGuess, originSizeGuess } from './commands.ts'
import { KV_FRAME_SIZE_BYTES_MAX, KV_FRAME_SIZE_BYTES_TARGET } from './limits.ts'
import type { Commit, KvMessage, KvRequestMessage, KvResponseMessage } from './messages.ts'
import { queryResultSizeGuess, querySizeGuess } from './queries.ts'
import { resultSizeGuess } from './result-codec.ts'
import { transactionSizeGuess } from './transaction-codec.ts'
import type { StoreResult } from './transaction.ts'
import type {
  CommandEntry,
  DeleteResponse,
  ExpiredResponse,
  SetResponse,
  SideMessage,
  SliceCommand,
  StoreResponse,
  Transaction,
  WatchedRange
} from './types.generated.ts'
import { commitBytes, twoPhaseEntryBytes } from './two-phase.ts'

const GET = 1
const WRITE = 2
const SET_RESULT = 3
const DELETE_RESULT = 4
const EXPIRED = 5
const VALUE = 6
const MISSING = 7
const FAILED = 8
const STORE_RESULT = 9
const QUERY = 10
const QUERY_RESULT = 11

function kindField(message: KvMessage): number {
  if (message.kind === 'request')
    return message.request.op === 'get' ? GET : message.request.op === 'write' ? WRITE : QUERY
  if (message.kind !== 'response') return sideMessageCodec.kinds.kindField(message)
  const { response } = message
  switch (response.kind) {
    case 'value':
      return VALUE
    case 'missing':
      return MISSING
    case 'failed':
      return FAILED
    case 'query':
      return QUERY_RESULT
    case 'result':
      switch (response.result.kind) {
        case 'set':
          return SET_RESULT
        case 'delete':
          return DELETE_RESULT
        case 'expired':
          return EXPIRED
        default:
          return STORE_RESULT
      }
    default:
      return unreachable(response)
  }
}

/** About how many bytes a message takes. */
export function kvMessageSizeGuess(message: KvMessage): number {
  if (message.kind === 'request') {
    const { request } = message
    return (
      48 +
      (request.op === 'get'
        ? request.key.length
        : request.op === 'write'
          ? commandSizeGuess(request.command)
          : querySizeGuess(request.query))
    )
  }
  if (message.kind !== 'response') return sideMessageSizeGuess(message)
  const { response } = message
  switch (response.kind) {
    case 'value':
      return 40 + response.value.length
    case 'failed':
      return 32 + response.reason.length
    case 'query':
      return 32 + queryResultSizeGuess(response.result)
    case 'missing':
      return 24
    case 'result': {
      const { result } = response
      return result.kind === 'set' || result.kind === 'delete' || result.kind === 'expired'
        ? 24
        : 16 + resultSizeGuess(result)
    }
  }
}

function sideMessageSizeGuess(message: SideMessage): number {
  switch (message.kind) {
    case 'inquiry':
      return 8 + 8 * (message.ids.length + message.cancelledIds.length)
    case 'inquiry-reply':
      return 8 + 8 * (message.ids.length + message.busyPartitions.length)
    case 'pulled':
      return 16 + spanBytes(message.span)
    case 'records-request':
      return message.records.reduce((sum, { key }) => sum + 16 + key.length, 16)
    case 'records-reply':
      return message.records.reduce(
        (sum, { key, record, older }) => sum + 64 + key.length + (record?.length ?? 0) + (older?.length ?? 0),
        16
      )
    case 'entries-reply':
      return 16 + message.entries.length
    case 'keep-history':
      return 16 * message.watched.length
    default:
      return 48
  }
}

function writeRequest(writer: Writer, request: KvRequestMessage): void {
  if (request.op === 'get') writeGetRequest(writer, request)
  else if (request.op === 'write') writeWriteRequest(writer, request)
  else writeQueryRequest(writer, request)
}

function writeResponse(writer: Writer, response: KvResponseMessage): void {
  if (response.kind === 'value') writeValueResponse(writer, response)
  else if (response.kind === 'missing') writeMissingResponse(writer, response)
  else if (response.kind === 'query') writeQueryResponse(writer, response)
  else if (response.kind === 'failed') writeFailedResponse(writer, response)
  // The casts are needed because TypeScript does not narrow the type of `response` by `response.result.kind`.
  else if (response.result.kind === 'set') writeSetResponse(writer, response as SetResponse)
  else if (response.result.kind === 'delete') writeDeleteResponse(writer, response as DeleteResponse)
  else if (response.result.kind === 'expired') writeExpiredResponse(writer, response as ExpiredResponse)
  else writeStoreResponse(writer, response as StoreResponse)
}

const wrapRequest = (request?: KvRequestMessage): KvMessage | undefined => request && { kind: 'request', request }
const wrapResponse = (response?: KvResponseMessage): KvMessage | undefined => response && { kind: 'response', response }

const codec: FrameCodec<KvMessage> = {
  frameSizeBytesMax: KV_FRAME_SIZE_BYTES_MAX,
  frameSizeBytesTarget: KV_FRAME_SIZE_BYTES_TARGET,
  sizeGuess: kvMessageSizeGuess,
  write: (writer, message) => {
    if (message.kind === 'request') writeRequest(writer, message.request)
    else if (message.kind === 'response') writeResponse(writer, message.response)
    else sideMessageCodec.kinds.write(writer, message)
  },
  kindField,
  decoders: [
    undefined,
    (reader) => wrapRequest(readGetRequest(reader)),
    (reader) => wrapRequest(readWriteRequest(reader)),
    (reader) => wrapResponse(readSetResponse(reader)),
    (reader) => wrapResponse(readDeleteResponse(reader)),
    (reader) => wrapResponse(readExpiredResponse(reader)),
    (reader) => wrapResponse(readValueResponse(reader)),
    (reader) => wrapResponse(readMissingResponse(reader)),
    (reader) => wrapResponse(readFailedResponse(reader)),
    (reader) => wrapResponse(readStoreResponse(reader)),
    (reader) => wrapRequest(readQueryRequest(reader)),
    (reader) => wrapResponse(readQueryResponse(reader)),
    ...sideMessageCodec.kinds.decoders.slice(QUERY_RESULT + 1)
  ]
}

/** Encodes all messages as one frame, and asserts that they fit. */
export const encodeKvFrame = (messages: readonly KvMessage[]): Buffer => encodeFrame(codec, messages)

export const encodeKvFrames = (messages: readonly KvMessage[], revokedEpoch?: number): Buffer[] =>
  encodeFrames(codec, messages, revokedEpoch)

/** Like `encodeKvFrames`, without copying large values. */
export const encodeKvFrameParts = (messages: readonly KvMessage[], revokedEpoch?: number): Bytes[] =>
  encodeFrameParts(codec, messages, revokedEpoch)

/** Decodes the messages of a frame. Keys and values are views of the frame. @throws {DecodeError} */
export const decodeKvFrame = (payload: Uint8Array): KvMessage[] => decodeFrame(codec, payload)

/** Encodes a partition split or merge step as a `slice` log entry's payload. Asserts that the command is valid. */
export const encodeSliceCommand = (command: SliceCommand): Buffer => encode(sliceCommandCodec, command)

/**
 * Decodes the log entry payload of a partition split or merge step.
 * @throws {DecodeError} also if the command's kind is unknown, because a replica must understand its whole log
 */
export const decodeSliceCommand = (payload: Uint8Array): SliceCommand => decode(sliceCommandCodec, payload)

export const writeWatchedRanges = (writer: Writer, watched: readonly WatchedRange[]): void =>
  keepHistoryCodec.writeFields(writer, { kind: 'keep-history', watched })

/** @throws {DecodeError} */
export const readWatchedRanges = (reader: Reader): readonly WatchedRange[] =>
  keepHistoryCodec.readFields(reader)?.watched ?? []

/**
 * Returns the payload of a `commands` log entry. Asserts that there are not too many commands: the caller has to limit
 * their number.
 */
export function encodeCommandEntry(entry: CommandEntry): Buffer {
  let size = 20 + (entry.twoPhase === undefined ? 0 : twoPhaseEntryBytes(entry.twoPhase))
  for (const origin of entry.origins) size += originSizeGuess(origin)
  return encode(commandEntryCodec, entry, size)
}

/**
 * Decodes the payload of a `commands` log entry. Keys and values are views of the payload.
 * @throws {DecodeError} if the payload is malformed or contains an unknown operation (a replica must understand its
 * whole log)
 */
export const decodeCommandEntry = (payload: Uint8Array): CommandEntry => readCommandEntry(new Reader(payload))

/** Encodes a transaction. The encoding is canonical: equal transactions give equal bytes. */
export const encodeTransaction = (transaction: Transaction): Buffer =>
  encode(transactionCodec, transaction, transactionSizeGuess(transaction))

/** Encodes a result. Equal results give equal bytes. */
export const encodeStoreResult = (result: StoreResult): Buffer =>
  encode(storeResultCodec, result, resultSizeGuess(result))

/**
 * Decodes the result of a store command. Values in the result are views of `bytes`, not copies.
 * @throws {DecodeError}
 */
export const decodeStoreResult = (bytes: Uint8Array): StoreResult => readStoreResult(new Reader(bytes))

export const encodeCommit = (commit: Commit): Buffer => encode(commitCodec, commit, commitBytes(commit))

/** Decodes a `DecidedCommit.payload`. Keys and values are views of it. @throws {DecodeError} */
export const decodeCommit = (payload: Uint8Array): Commit => decode(commitCodec, payload)
