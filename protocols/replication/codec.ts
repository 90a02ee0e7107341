import { decodeFrame, encodeFrame, encodeFrameParts, encodeFrames } from '../frames.ts'
import type { FrameCodec } from '../frames.ts'
import { decode, encode } from '../message-codec.ts'
import type { Bytes } from '../types/index.ts'
import { hardStateCodec, raftMessageCodec } from './codecs.generated.ts'
import { REPLICATION_FRAME_SIZE_BYTES_MAX, REPLICATION_FRAME_SIZE_BYTES_TARGET } from './limits.ts'
import { entriesSizeGuess } from './log.ts'
import type { HardState, RaftMessage } from './types.generated.ts'

const codec: FrameCodec<RaftMessage> = {
  frameSizeBytesMax: REPLICATION_FRAME_SIZE_BYTES_MAX,
  frameSizeBytesTarget: REPLICATION_FRAME_SIZE_BYTES_TARGET,
  sizeGuess: (message) => (message.kind === 'append' ? 40 + entriesSizeGuess(message.entries) : 24),
  ...raftMessageCodec.kinds
}

/** Encodes all messages as one frame, and asserts that they fit. */
export const encodeReplicationFrame = (messages: readonly RaftMessage[]): Buffer => encodeFrame(codec, messages)

export const encodeReplicationFrames = (messages: readonly RaftMessage[], revokedEpoch?: number): Buffer[] =>
  encodeFrames(codec, messages, revokedEpoch)

/** Like `encodeReplicationFrames`, without copying large payloads. */
export const encodeReplicationFrameParts = (messages: readonly RaftMessage[], revokedEpoch?: number): Bytes[] =>
  encodeFrameParts(codec, messages, revokedEpoch)

/**
 * Decodes the messages of a frame. The payloads of log entries are views into the frame's buffer, not copies.
 * @throws {DecodeError}
 */
export const decodeReplicationFrame = (payload: Uint8Array): RaftMessage[] => decodeFrame(codec, payload)

export const encodeHardState = (state: HardState): Buffer => encode(hardStateCodec, state, 32)

/** @throws {DecodeError} */
export const decodeHardState = (record: Uint8Array): HardState => decode(hardStateCodec, record)
