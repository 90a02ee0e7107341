import { decodeFrame, encodeFrame, encodeFrames } from '../frames.ts'
import type { FrameCodec } from '../frames.ts'
import { unlessUndecodable } from '../types/index.ts'
import { membershipMessageCodec } from './codecs.generated.ts'
import { MEMBERSHIP_FRAME_SIZE_BYTES_MAX, MEMBERSHIP_FRAME_SIZE_BYTES_TARGET } from './limits.ts'
import { recordsSizeGuess } from './rules.ts'
import type { MembershipMessage } from './types.generated.ts'

/** The estimated encoded size of a `MemberVersion` in bytes. */
const VERSION_SIZE_GUESS = 70

function sizeGuess(message: MembershipMessage): number {
  switch (message.kind) {
    case 'sync':
      return 8 + recordsSizeGuess(message.records)
    case 'digest':
      return 8 + (message.listed.length + message.remembered.length) * (VERSION_SIZE_GUESS + 2)
    default:
      return 128 + recordsSizeGuess(message.updates)
  }
}

const codec: FrameCodec<MembershipMessage> = {
  frameSizeBytesMax: MEMBERSHIP_FRAME_SIZE_BYTES_MAX,
  frameSizeBytesTarget: MEMBERSHIP_FRAME_SIZE_BYTES_TARGET,
  sizeGuess,
  ...membershipMessageCodec.kinds
}

/** Encodes all messages as one frame, and asserts that they fit. */
export const encodeMembershipFrame = (messages: readonly MembershipMessage[]): Buffer => encodeFrame(codec, messages)

export const encodeMembershipFrames = (messages: readonly MembershipMessage[]): Buffer[] =>
  encodeFrames(codec, messages)

/** @throws {DecodeError} */
export const decodeMembershipFrame = (payload: Uint8Array): MembershipMessage[] => decodeFrame(codec, payload)

/**
 * Whether the frame contains a response that its receiver waits for: a nack, or an ack of a ping. (An ack with sequence
 * 0 acknowledges no ping, and only spreads updates.) Returns false for a frame that cannot be decoded.
 */
export const containsProbeResponse = (payload: Uint8Array): boolean =>
  unlessUndecodable(() => decodeMembershipFrame(payload))?.some(
    (message) => message.kind === 'nack' || (message.kind === 'ack' && message.sequence !== 0)
  ) === true
