import { assert, DecodeError, Reader, Writer } from '../types/index.js'
import type { MemberId, NodeName, PeerId } from '../types/index.js'
import {
  epochFrom,
  fieldSet,
  generationFrom,
  memberFrom,
  markSeen,
  partitionFrom,
  readNodeName,
  readPeerId,
  readUints,
  requireFields,
  writeTruncatedString
} from '../fields.js'
import { decodeOneof } from '../frames.js'
import { REASON_SIZE_BYTES_MAX } from '../limits.js'
import { readAddInvite, readCancelInvites, readRevokeNode, writeAdmissionCommand } from './admission.js'
import { MAP_GROUP_COUNT_MAX, MAP_MEMBER_COUNT_MAX, PARTITION_REPLICA_COUNT_MAX } from './limits.js'
import { readRaise } from './levels.js'
import { mapCommandProblem } from './map-command-problem.js'
import { readSealPosition, writeSealPosition } from './map.js'
import { readGroup, readMembers, writeGroup, writeMembers } from './members.js'
import { readRecover, writeRecover } from './recovery.js'
import { readAddToken, readRevokeToken, writeToken } from './tokens.js'
import type { ConfiguredPlacement, MapCommand, SealPosition } from './messages.js'

const fieldByCommand = {
  bind: 1,
  admit: 2,
  place: 3,
  leave: 4,
  stay: 5,
  remove: 6,
  scale: 7,
  cancel: 8,
  finish: 9,
  split: 10,
  seal: 11,
  'commit-merge': 12,
  unseal: 13,
  merged: 14,
  lose: 15,
  recover: 16,
  raise: 17,
  'add-token': 18,
  'revoke-token': 19,
  'add-invite': 20,
  'cancel-invites': 21,
  'revoke-node': 22
} as const satisfies Record<MapCommand['kind'], number>

/**
 * Writes a `MapCommand` (a change to the cluster map) as a oneof: one field, whose number gives the kind. Asserts that
 * the command is valid.
 */
export function writeMapCommand(writer: Writer, command: MapCommand): void {
  const problem = mapCommandProblem(command)
  assert(problem === undefined, problem ?? '')
  const begun = writer.begin(fieldByCommand[command.kind])
  switch (command.kind) {
    case 'bind':
    case 'admit':
      writer.string(1, command.name).string(2, command.peer)
      if (command.invite !== undefined) writer.string(3, command.invite)
      break
    case 'add-invite':
    case 'cancel-invites':
    case 'revoke-node':
      writeAdmissionCommand(writer, command)
      break
    case 'place':
      writer.uint(1, command.partition)
      writeMembers(writer, 2, command.from)
      writeMembers(writer, 3, command.to)
      break
    case 'leave':
      writer.uint(1, command.member)
      if (command.generation !== undefined) writer.uint(2, command.generation)
      break
    case 'lose':
    case 'stay':
    case 'remove':
      writer.uint(1, command.member)
      break
    case 'scale':
      writer.uint(1, command.partitionCount).uint(2, command.stepCount).uint(3, command.sizeBytes)
      if (command.placement !== undefined) writePlacement(writer, 4, command.placement)
      break
    case 'cancel':
      writer.uint(1, command.epoch ?? 0)
      writeTruncatedString(writer, 2, command.reason, REASON_SIZE_BYTES_MAX)
      if (command.byOperator === true) writer.bool(3, true)
      break
    case 'finish':
      writer.uint(1, command.epoch)
      break
    case 'split':
      writer.uint(1, command.partitionCount)
      break
    case 'seal':
      writer.uint(1, command.partition)
      break
    case 'commit-merge':
      writer.uint(1, command.partition).uint(2, command.epoch)
      writeSealPosition(writer, 3, command.sealedAt)
      break
    case 'unseal':
    case 'merged':
      writer.uint(1, command.partition).uint(2, command.epoch)
      break
    case 'raise':
      writer.uint(1, command.level).uint(2, command.epoch)
      break
    case 'add-token':
      writeToken(writer, 1, command.token)
      writer.uint(2, command.epoch)
      break
    case 'revoke-token':
      writer.string(1, command.name).string(2, command.hash)
      break
    case 'recover':
      writeRecover(writer, command)
  }
  writer.end(begun)
}

/**
 * Returns the payload of a `map` log entry with only a command. `encodeMapEntry` can also include requests to change
 * settings.
 */
export function encodeMapCommand(command: MapCommand): Buffer {
  const writer = new Writer()
  writeMapCommand(writer, command)
  return writer.finish()
}

/**
 * @throws {DecodeError} if the command is invalid. A command of an unknown kind throws too, because a replica must
 * understand its whole log.
 */
export const decodeMapCommand = (payload: Uint8Array): MapCommand => readMapCommand(new Reader(payload))

/** @throws {DecodeError} */
export function readMapCommand(reader: Reader): MapCommand {
  const command = readKnownMapCommand(reader)
  if (command === undefined) throw new DecodeError('map command of an unknown kind')
  return command
}

/** Returns undefined for a command that only a newer version knows. @throws {DecodeError} */
export function readKnownMapCommand(reader: Reader): MapCommand | undefined {
  const command = decodeOneof(commandDecoders, reader)
  const problem = command === undefined ? undefined : mapCommandProblem(command)
  if (problem !== undefined) throw new DecodeError(problem)
  return command
}

const PLACING_REQUIRED = fieldSet(1, 2, 3)

function readPlacing(reader: Reader): MapCommand {
  let seen = 0
  let partition = 0
  let from: MemberId[] = []
  let to: MemberId[] = []
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('placing', seen, PLACING_REQUIRED)
        if (from.length === 0 || to.length === 0) throw new DecodeError('a placement with an empty list of replicas')
        return { kind: 'place', partition: partitionFrom(partition), from, to }
      case 1:
        partition = reader.uint()
        break
      case 2:
        from = readMembers(reader.message(), PARTITION_REPLICA_COUNT_MAX)
        break
      case 3:
        to = readMembers(reader.message(), PARTITION_REPLICA_COUNT_MAX)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

function readLeaving(reader: Reader): MapCommand {
  const [member, generation] = readUints('map leaving', reader, 2, 1)
  return {
    kind: 'leave',
    member: memberFrom(member),
    ...(generation === 0 ? {} : { generation: generationFrom(generation) })
  }
}

const readMembership =
  (kind: 'lose' | 'stay' | 'remove') =>
  (reader: Reader): MapCommand => {
    const [member] = readUints('map membership', reader, 1)
    return { kind, member: memberFrom(member) }
  }

export function writePlacement(
  writer: Writer,
  field: number,
  { replicaCount, names, groups }: ConfiguredPlacement
): void {
  const begun = writer.begin(field)
  writer.uint(1, replicaCount)
  for (const name of names) writer.string(2, name)
  for (const group of groups) writeGroup(writer, 3, group)
  writer.end(begun)
}

export function readPlacement(reader: Reader): ConfiguredPlacement {
  const names: NodeName[] = []
  const groups: number[][] = []
  let seen = 0
  let replicaCount = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) {
      replicaCount = reader.uint()
      seen = markSeen(seen, field)
    } else if (field === 2) {
      if (names.length === MAP_MEMBER_COUNT_MAX) throw new DecodeError('too many names in a placement')
      names.push(readNodeName(reader))
    } else if (field === 3) {
      if (groups.length === MAP_GROUP_COUNT_MAX) throw new DecodeError('too many groups in a placement')
      groups.push(readGroup(reader.message()))
    } else reader.skip()
  }
  requireFields('placement', seen, fieldSet(1))
  return { replicaCount, names, groups }
}

const SCALE_REQUIRED = fieldSet(1, 2, 3)

function readScale(reader: Reader): MapCommand {
  const numbers = [0, 0, 0, 0]
  let seen = 0
  let placement: ConfiguredPlacement | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field <= 3) numbers[field] = reader.uint()
    else if (field === 4) placement = readPlacement(reader.message())
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('scaling', seen, SCALE_REQUIRED)
  return {
    kind: 'scale',
    partitionCount: numbers[1] ?? 0,
    stepCount: numbers[2] ?? 0,
    sizeBytes: numbers[3] ?? 0,
    placement
  }
}

function readCancel(reader: Reader): MapCommand {
  let seen = 0
  let epoch = 0
  let reason = ''
  let isByOperator = false
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) epoch = reader.uint()
    else if (field === 2) reason = reader.string(REASON_SIZE_BYTES_MAX)
    else if (field === 3) isByOperator = reader.bool()
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('cancelling', seen, fieldSet(1, 2))
  return {
    kind: 'cancel',
    epoch: epoch === 0 ? undefined : epochFrom(epoch),
    reason,
    ...(isByOperator ? { byOperator: true } : {})
  }
}

function readFinish(reader: Reader): MapCommand {
  const [epoch] = readUints('finish of a plan', reader, 1)
  return { kind: 'finish', epoch: epochFrom(epoch) }
}

function readSplit(reader: Reader): MapCommand {
  const [partitionCount] = readUints('split', reader, 1)
  return { kind: 'split', partitionCount }
}

function readSeal(reader: Reader): MapCommand {
  const [partition] = readUints('seal', reader, 1)
  return { kind: 'seal', partition: partitionFrom(partition) }
}

function readCommitMerge(reader: Reader): MapCommand {
  let seen = 0
  let partition = 0
  let epoch = 0
  let sealedAt: SealPosition | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) partition = reader.uint()
    else if (field === 2) epoch = reader.uint()
    else if (field === 3) sealedAt = readSealPosition(reader.message())
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('join', seen, fieldSet(1, 2))
  if (sealedAt === undefined) throw new DecodeError('a join without a seal')
  return { kind: 'commit-merge', partition: partitionFrom(partition), epoch: epochFrom(epoch), sealedAt }
}

const readAttempt =
  (kind: 'unseal' | 'merged') =>
  (reader: Reader): MapCommand => {
    const [partition, epoch] = readUints(kind, reader, 2)
    return { kind, partition: partitionFrom(partition), epoch: epochFrom(epoch) }
  }

const BINDING_REQUIRED = fieldSet(1, 2)

const readBinding =
  (kind: 'bind' | 'admit') =>
  (reader: Reader): MapCommand => {
    let seen = 0
    let name: NodeName | undefined
    let peer: PeerId | undefined
    let invite: PeerId | undefined
    for (;;) {
      const field = reader.field()
      switch (field) {
        case 0:
          requireFields('map command', seen, BINDING_REQUIRED)
          if (name === undefined || peer === undefined) throw new DecodeError('map command without a name or peer')
          return { kind, name, peer, ...(invite === undefined ? {} : { invite }) }
        case 1:
          name = readNodeName(reader)
          break
        case 2:
          peer = readPeerId(reader)
          break
        case 3:
          invite = readPeerId(reader)
          break
        default:
          reader.skip()
          continue
      }
      seen = markSeen(seen, field)
    }
  }

const commandDecoders = [
  undefined,
  readBinding('bind'),
  readBinding('admit'),
  readPlacing,
  readLeaving,
  readMembership('stay'),
  readMembership('remove'),
  readScale,
  readCancel,
  readFinish,
  readSplit,
  readSeal,
  readCommitMerge,
  readAttempt('unseal'),
  readAttempt('merged'),
  readMembership('lose'),
  readRecover,
  readRaise,
  readAddToken,
  readRevokeToken,
  readAddInvite,
  readCancelInvites,
  readRevokeNode
]
