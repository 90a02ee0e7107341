import { decodeFrame, encodeFrame, encodeFrames } from '../frames.ts'
import type { FrameCodec } from '../frames.ts'
import { decode, encode } from '../message-codec.ts'
import {
  clusterMapCodec,
  clusterMessageCodec,
  inviteCodec,
  mapCommandCodec,
  mapEntryRequestsCodec
} from './codecs.generated.ts'
import { CLUSTER_FRAME_SIZE_BYTES_MAX, CLUSTER_FRAME_SIZE_BYTES_TARGET } from './limits.ts'
import type { ClusterMap, ClusterMessage, Invite, MapCommand, MapEntry } from './messages.ts'

const codec: FrameCodec<ClusterMessage> = {
  frameSizeBytesMax: CLUSTER_FRAME_SIZE_BYTES_MAX,
  frameSizeBytesTarget: CLUSTER_FRAME_SIZE_BYTES_TARGET,
  // Estimate 96 bytes for every message, which is enough for most. Longer messages are rare, so growing the buffer for
  // them costs little.
  sizeGuess: () => 96,
  ...clusterMessageCodec.kinds
}

/** Encodes all messages as one frame, and asserts that they fit. */
export const encodeClusterFrame = (messages: readonly ClusterMessage[]): Buffer => encodeFrame(codec, messages)

export const encodeClusterFrames = (messages: readonly ClusterMessage[]): Buffer[] => encodeFrames(codec, messages)

/**
 * Decodes the messages in a frame of the `cluster` channel.
 * @throws {DecodeError}
 */
export const decodeClusterFrame = (payload: Uint8Array): ClusterMessage[] => decodeFrame(codec, payload)

export const encodeClusterMap = (map: ClusterMap): Buffer => encode(clusterMapCodec, map)

/** Decodes a stored cluster map. @throws {DecodeError} if it is malformed or fails `validateClusterMap` */
export const decodeClusterMap = (record: Uint8Array): ClusterMap => decode(clusterMapCodec, record)

/** Encodes a change of the cluster map as a log entry's payload: a `MapEntry` without `requests`. */
export const encodeMapCommand = (command: MapCommand): Buffer => encode(mapCommandCodec, command)

/**
 * Decodes a logged change of the cluster map.
 * @throws {DecodeError} if it is malformed or of an unknown kind, because a replica must not skip log entries
 */
export const decodeMapCommand = (payload: Uint8Array): MapCommand => decode(mapCommandCodec, payload)

export const encodeMapEntry = ({ command, requests = [] }: MapEntry): Buffer =>
  Buffer.concat([encodeMapCommand(command), encode(mapEntryRequestsCodec, { requests })])

/**
 * Decodes a log entry of the Raft group that replicates the cluster map: a command, and any requests to change
 * settings.
 * @throws {DecodeError} like `decodeMapCommand`
 */
export function decodeMapEntry(payload: Uint8Array): MapEntry {
  const { requests } = decode(mapEntryRequestsCodec, payload)
  return { command: decodeMapCommand(payload), requests: requests.length === 0 ? undefined : requests }
}

export const encodeInvite = (invite: Invite): Buffer => encode(inviteCodec, invite)

/** Decodes an invite, without verifying its signature. @throws {DecodeError} */
export const decodeInvite = (bytes: Uint8Array): Invite => decode(inviteCodec, bytes)
