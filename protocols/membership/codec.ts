import { assert, DecodeError } from '../types/index.js'
import type { PeerId, Reader, Writer } from '../types/index.js'
import { batchNumberFrom, epochFrom, fieldSet, markSeen, readPeerId, requireFields } from '../fields.js'
import { decodeFrame, encodeFrame, encodeFrames } from '../frames.js'
import type { FrameCodec } from '../frames.js'
import { clockReadingCodec, digestCodec } from './codecs.generated.js'
import {
  MEMBERSHIP_FRAME_SIZE_BYTES_MAX,
  MEMBERSHIP_FRAME_SIZE_BYTES_TARGET,
  PROBE_UPDATE_COUNT_MAX,
  SYNC_RECORD_COUNT_MAX
} from './limits.js'
import type { ClockReading, MemberRecord, MembershipMessage, ProbeHeader } from './messages.js'
import { readRecord, recordsSizeGuess, writeRecord } from './record-codec.js'

const fieldByKind = { ping: 1, ack: 2, 'ping-request': 3, nack: 4, sync: 5, digest: 6 } as const satisfies Record<
  MembershipMessage['kind'],
  number
>

function writeProbe(writer: Writer, probe: ProbeHeader, target: PeerId | undefined): void {
  assert(probe.updates.length <= PROBE_UPDATE_COUNT_MAX, 'a probe with more updates than a receiver accepts')
  writer.uint(1, probe.sequence).uint(2, probe.epoch).uint(3, probe.durableBatch)
  for (const update of probe.updates) writeRecord(writer, 4, update)
  if (target !== undefined) writer.string(5, target)
  if (probe.requestedMs !== undefined) writer.uint(6, probe.requestedMs)
  if (probe.clock !== undefined) clockReadingCodec.write(writer, 7, probe.clock)
}

/** Reads a `Probe` or a `TargetedProbe` (see membership.proto). Only the latter has a target. */
function readProbe(reader: Reader): { readonly header: ProbeHeader; readonly target: PeerId | undefined } {
  const updates: MemberRecord[] = []
  let seen = 0
  let sequence = 0
  let epoch = 0
  let durableBatch = 0
  let updateCount = 0
  let target: PeerId | undefined
  const time: { requestedMs?: number; clock?: ClockReading } = {}
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('probe', seen, PROBE_REQUIRED)
        return {
          header: { sequence, epoch: epochFrom(epoch), durableBatch: batchNumberFrom(durableBatch), updates, ...time },
          target
        }
      case 1:
        sequence = reader.uint()
        break
      case 2:
        epoch = reader.uint()
        break
      case 3:
        durableBatch = reader.uint()
        break
      case 4: {
        updateCount++
        if (updateCount > PROBE_UPDATE_COUNT_MAX) throw new DecodeError('too many updates in a probe')
        const update = readRecord(reader.message())
        if (update !== undefined) updates.push(update)
        continue
      }
      case 5:
        target = readPeerId(reader)
        break
      case 6:
        time.requestedMs = reader.uint()
        break
      case 7:
        time.clock = clockReadingCodec.read(reader) as ClockReading // never undefined: it has no enum field
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

const PROBE_REQUIRED = fieldSet(1, 2, 3)

const readUntargeted =
  (kind: 'ping' | 'ack') =>
  (reader: Reader): MembershipMessage => ({ kind, ...readProbe(reader).header })

const readTargeted =
  (kind: 'ping-request' | 'nack') =>
  (reader: Reader): MembershipMessage => {
    const { header, target } = readProbe(reader)
    if (target === undefined) throw new DecodeError(`${kind} without a target`)
    return { kind, target, ...header }
  }

function readSync(reader: Reader): MembershipMessage {
  const records: MemberRecord[] = []
  let recordCount = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== 1) {
      reader.skip()
      continue
    }
    recordCount++
    if (recordCount > SYNC_RECORD_COUNT_MAX) throw new DecodeError('too many records in a sync')
    const record = readRecord(reader.message())
    if (record !== undefined) records.push(record)
  }
  return { kind: 'sync', records }
}

/** The estimated encoded size of a `MemberVersion` in bytes. */
const VERSION_SIZE_GUESS = 70

function write(writer: Writer, message: MembershipMessage): void {
  switch (message.kind) {
    case 'ping':
    case 'ack':
      writeProbe(writer, message, undefined)
      return
    case 'ping-request':
    case 'nack':
      writeProbe(writer, message, message.target)
      return
    case 'sync':
      assert(message.records.length <= SYNC_RECORD_COUNT_MAX, 'a sync with more records than a receiver accepts')
      for (const record of message.records) writeRecord(writer, 1, record)
      return
    case 'digest':
      digestCodec.writeFields(writer, message)
  }
}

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
  write,
  kindField: (message) => fieldByKind[message.kind],
  decoders: [
    undefined,
    readUntargeted('ping'),
    readUntargeted('ack'),
    readTargeted('ping-request'),
    readTargeted('nack'),
    readSync,
    digestCodec.readFields
  ]
}

/** Encodes all messages as one frame, and asserts that they fit. */
export const encodeMembershipFrame = (messages: readonly MembershipMessage[]): Buffer => encodeFrame(codec, messages)

/** Encodes the messages in as many frames as they need. */
export const encodeMembershipFrames = (messages: readonly MembershipMessage[]): Buffer[] =>
  encodeFrames(codec, messages)

/** @throws {DecodeError} */
export const decodeMembershipFrame = (payload: Uint8Array): MembershipMessage[] => decodeFrame(codec, payload)

/**
 * Whether the frame contains a response that its receiver waits for: a nack, or an ack of a ping. (An ack with sequence
 * 0 acknowledges no ping, and only spreads updates.) Returns false for a frame that cannot be decoded.
 */
export function containsProbeResponse(payload: Uint8Array): boolean {
  try {
    return decodeMembershipFrame(payload).some(
      (message) => message.kind === 'nack' || (message.kind === 'ack' && message.sequence !== 0)
    )
  } catch (error) {
    if (error instanceof DecodeError) return false
    throw error
  }
}
