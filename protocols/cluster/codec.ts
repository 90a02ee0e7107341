import { assert, DecodeError, LINEAGE_MARK_COUNT_MAX, LINEAGE_MARK_MAX } from '../types/index.js'
import type { ClusterId, MemberId, Multiaddr, NodeName, PeerId, Reader, Writer } from '../types/index.js'
import {
  batchNumberFrom,
  epochFrom,
  fieldSet,
  generationFrom,
  memberFrom,
  markSeen,
  readClusterId,
  readHttp,
  readMultiaddr,
  readNodeName,
  readPeerId,
  requireFields,
  writeHttp,
  writeMultiaddrs
} from '../fields.js'
import { readClockReading, writeClockReading } from '../clock.js'
import type { ClockReading } from '../clock.js'
import { decodeFrame, decodeOneof, encodeFrame, encodeFrames } from '../frames.js'
import type { FrameCodec } from '../frames.js'
import { activityReplySizeGuess, readActivityReply, readActivityRequest, writeActivityReply } from './activity.js'
import { readInviteProof, writeInviteProof } from './admission.js'
import {
  PLACEMENT_SIZE_GUESS,
  readChangeReply,
  readChangeRequest,
  readPlacementReport,
  readPlanReply,
  readPlanRequest,
  writeChangeReply,
  writeChangeRequest,
  writePlacementReport,
  writePlanReply
} from './changes.js'
import {
  CLUSTER_FRAME_SIZE_BYTES_MAX,
  CLUSTER_FRAME_SIZE_BYTES_TARGET,
  CLUSTER_NAME_SIZE_BYTES_MAX,
  CONFIGURATION_SIZE_BYTES_MAX,
  FORWARD_MEMBER_COUNT_MAX
} from './limits.js'
import { readLevelReply, readLevelRequest, writeLevelReply, writeLevelRequest } from './levels.js'
import { mapSizeGuess, readMap, writeMap } from './map.js'
import { CHANGE_SIZE_GUESS, readMapChanges, readMapRequest, writeMapChanges, writeMapRequest } from './map-changes.js'
import { readMembers, writeMembers } from './members.js'
import { FORWARDABLE_KINDS } from './messages.js'
import type { ClusterMessage, ForwardableMessage, InviteProof } from './messages.js'
import { COPY_SIZE_GUESS, readCopiesReply, readCopiesRequest, writeCopiesReply } from './recovery.js'
import { readRefuse, writeRefuse } from './refuse.js'
import { requestsSizeGuess } from './setting-requests.js'
import { readSettingsReply, readSettingsRequest, writeSettingsReply, writeSettingsRequest } from './settings.js'
import {
  readSurveyReply,
  readSurveyRequest,
  surveyReplySizeGuess,
  writeSurveyReply,
  writeSurveyRequest
} from './survey.js'

type Hello = Extract<ClusterMessage, { kind: 'hello' }>

const fieldByKind = {
  hello: 1,
  refuse: 2,
  'found-propose': 3,
  'found-accept': 4,
  'map-request': 5,
  map: 6,
  'admit-request': 7,
  'placement-report': 8,
  'change-request': 9,
  'change-reply': 10,
  'plan-request': 11,
  'plan-reply': 12,
  'map-changes': 13,
  welcome: 14,
  doubled: 15,
  mark: 16,
  forward: 17,
  'copies-request': 18,
  'copies-reply': 19,
  'survey-request': 20,
  'survey-reply': 21,
  'settings-request': 22,
  'settings-reply': 23,
  'level-request': 24,
  'level-reply': 25,
  'activity-request': 26,
  'activity-reply': 27
} as const satisfies Record<ClusterMessage['kind'], number>

function writeHello(writer: Writer, hello: Hello): void {
  assert(
    Buffer.byteLength(hello.clusterName) <= CLUSTER_NAME_SIZE_BYTES_MAX,
    'a cluster name longer than a receiver accepts'
  )
  writer.uint(1, hello.version).string(2, hello.clusterName)
  if (hello.clusterId !== undefined) writer.string(3, hello.clusterId)
  writer.string(4, hello.name).uint(5, hello.generation)
  writeMultiaddrs(writer, 6, hello.multiaddrs)
  writeHttp(writer, 7, hello.http)
  writer.uint(8, hello.epoch).uint(9, hello.durableBatch).uint(10, hello.heardBatch)
  if (hello.lineage !== undefined) {
    const list = writer.uint(11, hello.lineage.length).begin(12)
    for (const mark of hello.lineage.marks) writer.varint(mark)
    writer.end(list)
  }
  if (hello.level !== undefined) writer.uint(13, hello.level)
  if (hello.askedMs !== undefined) writer.uint(14, hello.askedMs)
  if (hello.invite !== undefined) writeInviteProof(writer, 15, hello.invite)
}

const HELLO_REQUIRED = fieldSet(1, 2, 4, 5, 7, 8, 9, 10)

function readHello(reader: Reader): Hello {
  const multiaddrs: Multiaddr[] = []
  let seen = 0
  let version = 0
  let clusterName = ''
  let clusterId: ClusterId | undefined
  let name: NodeName | undefined
  let generation = 0
  let http = ''
  let epoch = 0
  let durableBatch = 0
  let heardBatch = 0
  let length = 0
  let marks: readonly number[] = []
  const optional: { level?: number; askedMs?: number; invite?: InviteProof } = {}
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('hello', seen, HELLO_REQUIRED)
        if (name === undefined) throw new DecodeError('hello without a name')
        if (marks.length !== Math.min(length, LINEAGE_MARK_COUNT_MAX))
          throw new DecodeError(`a lineage of length ${length} with ${marks.length} marks`)
        return {
          kind: 'hello',
          version,
          clusterName,
          clusterId,
          name,
          generation: generationFrom(generation),
          multiaddrs,
          http,
          epoch: epochFrom(epoch),
          durableBatch: batchNumberFrom(durableBatch),
          heardBatch: batchNumberFrom(heardBatch),
          ...(length === 0 ? {} : { lineage: { length, marks } }),
          ...optional
        }
      case 1:
        version = reader.uint()
        break
      case 2:
        clusterName = reader.string(CLUSTER_NAME_SIZE_BYTES_MAX)
        break
      case 3:
        clusterId = readClusterId(reader)
        break
      case 4:
        name = readNodeName(reader)
        break
      case 5:
        generation = reader.uint()
        break
      case 6:
        readMultiaddr(reader, multiaddrs)
        continue
      case 7:
        http = readHttp(reader)
        break
      case 8:
        epoch = reader.uint()
        break
      case 9:
        durableBatch = reader.uint()
        break
      case 10:
        heardBatch = reader.uint()
        break
      case 11:
        length = reader.uint()
        break
      case 12:
        marks = readMarks(reader.message())
        break
      case 13:
        optional.level = reader.uint()
        break
      case 14:
        optional.askedMs = reader.uint()
        break
      case 15:
        optional.invite = readInviteProof(reader.message())
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

/** Reads a disk's lineage: a packed list of marks, the random numbers that distinguish the disk from copies of it. */
function readMarks(list: Reader): readonly number[] {
  const marks: number[] = []
  while (list.remaining > 0) {
    const mark = list.varint()
    if (marks.length === LINEAGE_MARK_COUNT_MAX || mark >= LINEAGE_MARK_MAX)
      throw new DecodeError('a lineage with too many marks, or a mark that is too large')
    marks.push(mark)
  }
  return marks
}

function readWelcome(reader: Reader): ClusterMessage {
  let seen = 0
  let clock: ClockReading | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== 1) {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
    clock = readClockReading(reader.message())
  }
  return { kind: 'welcome', ...(clock === undefined ? {} : { clock }) }
}

function readDoubled(reader: Reader): ClusterMessage {
  const multiaddrs: Multiaddr[] = []
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== 1) {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
    readMultiaddr(reader, multiaddrs)
  }
  const [multiaddr] = multiaddrs
  if (multiaddr === undefined) throw new DecodeError('doubled without a multiaddr')
  return { kind: 'doubled', multiaddr }
}

function readMark(reader: Reader): ClusterMessage {
  let seen = 0
  let peer: PeerId | undefined
  let position = 0
  let mark = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        peer = readPeerId(reader)
        break
      case 2:
        position = reader.uint()
        break
      case 3:
        mark = reader.uint()
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('mark', seen, MARK_REQUIRED)
  if (peer === undefined || position === 0 || mark >= LINEAGE_MARK_MAX)
    throw new DecodeError(`an invalid lineage mark: ${mark} at position ${position}`)
  return { kind: 'mark', peer, mark: { position, mark } }
}

const MARK_REQUIRED = fieldSet(1, 2, 3)

/** Reads a `FoundPropose` or a `FoundAccept` message. The latter has no `configuration` field. */
function readFounding(reader: Reader): {
  readonly clusterId: ClusterId
  readonly configuration: string | undefined
  readonly supersedes: ClusterId | undefined
} {
  let seen = 0
  let clusterId: ClusterId | undefined
  let configuration: string | undefined
  let supersedes: ClusterId | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        if (clusterId === undefined) throw new DecodeError('founding without a cluster id')
        return { clusterId, configuration, supersedes }
      case 1:
        clusterId = readClusterId(reader)
        break
      case 2:
        configuration = reader.string(CONFIGURATION_SIZE_BYTES_MAX)
        break
      case 3:
        supersedes = readClusterId(reader)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

function readFoundPropose(reader: Reader): ClusterMessage {
  const { clusterId, configuration, supersedes } = readFounding(reader)
  if (configuration === undefined) throw new DecodeError('founding proposal without a configuration')
  return { kind: 'found-propose', clusterId, configuration, supersedes }
}

const readFoundAccept = (reader: Reader): ClusterMessage => ({
  kind: 'found-accept',
  clusterId: readFounding(reader).clusterId
})

function readAdmitRequest(reader: Reader): ClusterMessage {
  let seen = 0
  let name: NodeName | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== 1) {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
    name = readNodeName(reader)
  }
  if (name === undefined) throw new DecodeError('admission without a name')
  return { kind: 'admit-request', name }
}

type Forward = Extract<ClusterMessage, { kind: 'forward' }>

function writeForward(writer: Writer, { to, from, message }: Forward): void {
  assert(
    to.length > 0 && to.length <= FORWARD_MEMBER_COUNT_MAX,
    `a forwarded message needs 1 to ${FORWARD_MEMBER_COUNT_MAX} recipients`
  )
  writeMembers(writer, 1, to)
  writer.uint(2, from)
  const oneof = writer.begin(3)
  const body = writer.begin(fieldByKind[message.kind])
  write(writer, message)
  writer.end(body)
  writer.end(oneof)
}

const FORWARD_REQUIRED = fieldSet(1, 2, 3)

/**
 * Returns undefined if this version does not know the contained message, or does not allow it to be forwarded. Both can
 * happen if the sender runs a newer version.
 */
function readForward(reader: Reader): ClusterMessage | undefined {
  let seen = 0
  let to: readonly MemberId[] = []
  let from = 0
  let message: ForwardableMessage | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        to = readMembers(reader.message(), FORWARD_MEMBER_COUNT_MAX)
        break
      case 2:
        from = reader.uint()
        break
      case 3:
        message = decodeOneof(forwardableDecoders, reader.message()) as ForwardableMessage | undefined
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('forward', seen, FORWARD_REQUIRED)
  if (to.length === 0) throw new DecodeError('a forwarded message without recipients')
  return message === undefined ? undefined : { kind: 'forward', to, from: memberFrom(from), message }
}

function write(writer: Writer, message: ClusterMessage): void {
  switch (message.kind) {
    case 'hello':
      writeHello(writer, message)
      return
    case 'refuse':
      writeRefuse(writer, message)
      return
    case 'found-propose':
      assert(
        Buffer.byteLength(message.configuration) <= CONFIGURATION_SIZE_BYTES_MAX,
        'a configuration larger than a receiver accepts'
      )
      writer.string(1, message.clusterId).string(2, message.configuration)
      if (message.supersedes !== undefined) writer.string(3, message.supersedes)
      return
    case 'found-accept':
      writer.string(1, message.clusterId)
      return
    case 'map-request':
      writeMapRequest(writer, message)
      return
    case 'map':
      writeMap(writer, message.map)
      return
    case 'admit-request':
      writer.string(1, message.name)
      return
    case 'placement-report':
      writePlacementReport(writer, message)
      return
    case 'change-request':
      writeChangeRequest(writer, message)
      return
    case 'change-reply':
      writeChangeReply(writer, message)
      return
    case 'plan-request':
      writer.uint(1, message.id).uint(2, message.partitionCount ?? 0)
      return
    case 'plan-reply':
      writePlanReply(writer, message)
      return
    case 'map-changes':
      writeMapChanges(writer, message)
      return
    case 'copies-request':
      writer.uint(1, message.id)
      return
    case 'copies-reply':
      writeCopiesReply(writer, message)
      return
    case 'survey-request':
      writeSurveyRequest(writer, message)
      return
    case 'survey-reply':
      writeSurveyReply(writer, message)
      return
    case 'settings-request':
      writeSettingsRequest(writer, message)
      return
    case 'settings-reply':
      writeSettingsReply(writer, message)
      return
    case 'level-request':
      writeLevelRequest(writer, message)
      return
    case 'level-reply':
      writeLevelReply(writer, message)
      return
    case 'activity-request':
      writer.uint(1, message.id)
      return
    case 'activity-reply':
      writeActivityReply(writer, message)
      return
    case 'forward':
      writeForward(writer, message)
      return
    case 'doubled':
      writeMultiaddrs(writer, 1, [message.multiaddr])
      return
    case 'mark':
      writer.string(1, message.peer).uint(2, message.mark.position).uint(3, message.mark.mark)
      return
    case 'welcome':
      if (message.clock !== undefined) writeClockReading(writer, 1, message.clock)
  }
}

function sizeGuess(message: ClusterMessage): number {
  switch (message.kind) {
    case 'map':
      return mapSizeGuess(message.map)
    case 'found-propose':
      return 64 + message.configuration.length
    case 'hello':
      return message.invite === undefined ? 512 : 1024
    case 'placement-report':
      return 8 + message.placements.length * PLACEMENT_SIZE_GUESS
    case 'copies-reply':
      return 8 + message.copies.length * COPY_SIZE_GUESS
    case 'survey-reply':
      return surveyReplySizeGuess(message)
    case 'activity-reply':
      return activityReplySizeGuess(message)
    case 'settings-reply':
      return 32 + message.refusal.length + requestsSizeGuess(message.requests)
    case 'plan-reply':
      return 2400 + message.plan.left.length * 64
    case 'map-changes':
      return 8 + message.commands.length * CHANGE_SIZE_GUESS
    case 'forward':
      return 16 + 2 * message.to.length + sizeGuess(message.message)
    default:
      return 96
  }
}

const codec: FrameCodec<ClusterMessage> = {
  frameSizeBytesMax: CLUSTER_FRAME_SIZE_BYTES_MAX,
  frameSizeBytesTarget: CLUSTER_FRAME_SIZE_BYTES_TARGET,
  sizeGuess,
  write,
  kindField: (message) => fieldByKind[message.kind],
  decoders: [
    undefined,
    readHello,
    readRefuse,
    readFoundPropose,
    readFoundAccept,
    readMapRequest,
    (reader) => ({ kind: 'map', map: readMap(reader) }),
    readAdmitRequest,
    readPlacementReport,
    readChangeRequest,
    readChangeReply,
    readPlanRequest,
    readPlanReply,
    readMapChanges,
    readWelcome,
    readDoubled,
    readMark,
    readForward,
    readCopiesRequest,
    readCopiesReply,
    readSurveyRequest,
    readSurveyReply,
    readSettingsRequest,
    readSettingsReply,
    readLevelRequest,
    readLevelReply,
    readActivityRequest,
    readActivityReply
  ]
}

const forwardableFields: readonly number[] = FORWARDABLE_KINDS.map((kind) => fieldByKind[kind])
const forwardableDecoders = codec.decoders.map((decoder, field) =>
  forwardableFields.includes(field) ? decoder : undefined
)

/** Encodes all messages as one frame, and asserts that they fit. */
export const encodeClusterFrame = (messages: readonly ClusterMessage[]): Buffer => encodeFrame(codec, messages)

/** Encodes the messages in as many frames as they need. */
export const encodeClusterFrames = (messages: readonly ClusterMessage[]): Buffer[] => encodeFrames(codec, messages)

/** @throws {DecodeError} */
export const decodeClusterFrame = (payload: Uint8Array): ClusterMessage[] => decodeFrame(codec, payload)
