import { decode, encode } from '../table-codec.js'
import { unreachable } from '../types/index.js'
import type { Bytes, Reader, Writer } from '../types/index.js'
import { decodeFrame, encodeFrame, encodeFrameParts, encodeFrames } from '../frames.js'
import type { FrameCodec } from '../frames.js'
import { spanBytes } from './changes.js'
import { keepHistoryCodec, sideMessageCodec, sliceCommandCodec } from './codecs.generated.js'
import { commandSizeGuess } from './commands.js'
import { KV_FRAME_SIZE_BYTES_MAX, KV_FRAME_SIZE_BYTES_TARGET } from './limits.js'
import type { KvMessage, SideMessage, SliceCommand, WatchedRange } from './messages.js'
import { queryResultSizeGuess, querySizeGuess } from './queries.js'
import { readGet, readQueryRequest, readWrite, writeRequest } from './requests.js'
import {
  readDeleteResult,
  readExpired,
  readFailed,
  readMissing,
  readQueryResponse,
  readSetResult,
  readStoreResponse,
  readValueResponse,
  writeResponse
} from './responses.js'
import { resultSizeGuess } from './result-codec.js'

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
    case 'inquiry-reply':
      return 4 + 8 * message.ids.length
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
    readGet,
    readWrite,
    readSetResult,
    readDeleteResult,
    readExpired,
    readValueResponse,
    readMissing,
    readFailed,
    readStoreResponse,
    readQueryRequest,
    readQueryResponse,
    ...sideMessageCodec.kinds.decoders.slice(QUERY_RESULT + 1)
  ]
}

/** Encodes all messages as one frame, and asserts that they fit. */
export const encodeKvFrame = (messages: readonly KvMessage[]): Buffer => encodeFrame(codec, messages)

/** Encodes the messages in as many frames as they need. */
export const encodeKvFrames = (messages: readonly KvMessage[], revokedEpoch?: number): Buffer[] =>
  encodeFrames(codec, messages, revokedEpoch)

/** Like `encodeKvFrames`, without copying large values. */
export const encodeKvFrameParts = (messages: readonly KvMessage[], revokedEpoch?: number): Bytes[] =>
  encodeFrameParts(codec, messages, revokedEpoch)

/** Decodes the messages of a frame. Keys and values are views of the frame. @throws {DecodeError} */
export const decodeKvFrame = (payload: Uint8Array): KvMessage[] => decodeFrame(codec, payload)

/** Returns the payload of a `slice` log entry. Asserts that the command is valid. */
export const encodeSliceCommand = (command: SliceCommand): Buffer => encode(sliceCommandCodec, command)

/** @throws {DecodeError} also if the kind is unknown, because a replica must understand its whole log */
export const decodeSliceCommand = (payload: Uint8Array): SliceCommand => decode(sliceCommandCodec, payload)

export const writeWatchedRanges = (writer: Writer, watched: readonly WatchedRange[]): void =>
  keepHistoryCodec.writeFields(writer, { kind: 'keep-history', watched })

/** @throws {DecodeError} */
export const readWatchedRanges = (reader: Reader): readonly WatchedRange[] =>
  keepHistoryCodec.readFields(reader)?.watched ?? []
