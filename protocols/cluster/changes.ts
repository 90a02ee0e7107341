import { assert, BUCKET_COUNT, DecodeError, isPartitionCount, toBucket } from '../types/index.js'
import type { MemberId, Reader, Writer } from '../types/index.js'
import {
  epochFrom,
  fieldSet,
  indexFrom,
  markSeen,
  partitionFrom,
  readUints,
  requireFields,
  termFrom
} from '../fields.js'
import { GROUP_VOTER_COUNT_MAX, MAP_PARTITION_COUNT_MAX, PARTITION_REPLICA_COUNT_MAX } from './limits.js'
import { readMapCommand, writeMapCommand } from './map-command.js'
import { readSealPosition, writeSealPosition } from './map.js'
import { readMembers, writeMembers } from './members.js'
import { readRefuse, writeRefuse } from './refuse.js'
import { readPlanView, writePlanView } from './plan.js'
import type {
  ChangeOutcome,
  ClusterMessage,
  GroupPlacement,
  MapCommand,
  PlanView,
  SealPosition,
  SliceReport
} from './messages.js'

/**
 * This file encodes and decodes the messages for placement reports (which members hold a Raft group's replicas), for
 * changes of the cluster map, and for plans to change the number of partitions.
 */

type PlacementReport = Extract<ClusterMessage, { kind: 'placement-report' }>
type ChangeRequest = Extract<ClusterMessage, { kind: 'change-request' }>
type ChangeReply = Extract<ClusterMessage, { kind: 'change-reply' }>
type PlanReply = Extract<ClusterMessage, { kind: 'plan-reply' }>

/**
 * The most placements in one report: one for each partition of the key space, and one for the group that replicates the
 * cluster map.
 */
export const PLACEMENTS_PER_REPORT_MAX = MAP_PARTITION_COUNT_MAX + 1

/**
 * The most replicas of one group, voters and learners. A group can only have this many while it is being moved to other
 * members.
 */
const GROUP_MEMBER_COUNT_MAX = GROUP_VOTER_COUNT_MAX + PARTITION_REPLICA_COUNT_MAX

/** Approximate bytes of one group's placement in a report. */
export const PLACEMENT_SIZE_GUESS = 96

export function writePlacementReport(writer: Writer, { placements, diskHangsMs = 0 }: PlacementReport): void {
  assert(placements.length <= PLACEMENTS_PER_REPORT_MAX, 'a report with more placements than a receiver accepts')
  for (const {
    partition,
    term,
    index,
    voters,
    learners,
    slice,
    mapEpoch,
    full = [],
    silent = [],
    unavailable = [],
    unusable = [],
    incomplete = []
  } of placements) {
    const begun = writer.begin(1)
    writer.uint(1, partition).uint(2, term).uint(3, index)
    writeMembers(writer, 4, voters)
    if (learners.length > 0) writeMembers(writer, 5, learners)
    if (slice !== undefined) writeSliceReport(writer, 6, slice)
    if (mapEpoch > 0) writer.uint(7, mapEpoch)
    if (full.length > 0) writeMembers(writer, 8, full)
    if (silent.length > 0) writeMembers(writer, 9, silent)
    if (unavailable.length > 0) writeMembers(writer, 10, unavailable)
    if (unusable.length > 0) writeMembers(writer, 11, unusable)
    if (incomplete.length > 0) writeMembers(writer, 12, incomplete)
    writer.end(begun)
  }
  if (diskHangsMs > 0) writer.uint(2, diskHangsMs)
}

function writeSliceReport(writer: Writer, field: number, { range, keyCount, sizeBytes, seal }: SliceReport): void {
  const begun = writer.begin(field)
  writer.uint(1, range.first).uint(2, range.last).uint(3, keyCount).uint(4, sizeBytes)
  if (seal !== undefined) {
    assert(seal.epoch > 0, 'a sealed partition without the epoch of its merge')
    writer.uint(5, seal.epoch)
    writeSealPosition(writer, 6, seal.at)
    if (seal.unconfirmed.length > 0) writeMembers(writer, 7, seal.unconfirmed)
  }
  writer.end(begun)
}

const SLICE_REQUIRED = fieldSet(1, 2, 3, 4)
/**
 * The fields of a seal (the log entry that closes a partition for a merge): the epoch (cluster map version) of the
 * merge, and the entry's position in the log. Either both fields are present, or neither is.
 */
const SLICE_SEALED = fieldSet(5, 6)

function readSliceReport(reader: Reader): SliceReport {
  const [first, last, keyCount, sizeBytes, epoch] = [1, 2, 3, 4, 5]
  const numbers = [0, 0, 0, 0, 0, 0]
  let at: SealPosition | undefined
  let unconfirmed: MemberId[] = []
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field <= epoch) numbers[field] = reader.uint()
    else if (field === 6) at = readSealPosition(reader.message())
    else if (field === 7) unconfirmed = readMembers(reader.message(), GROUP_MEMBER_COUNT_MAX)
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('slice report', seen, (seen & SLICE_SEALED) === 0 ? SLICE_REQUIRED : SLICE_REQUIRED | SLICE_SEALED)
  const numberOf = (field: number): number => numbers[field] ?? 0
  if (numberOf(first) > numberOf(last) || numberOf(last) >= BUCKET_COUNT)
    throw new DecodeError('a slice report with an invalid bucket range')
  if (at !== undefined && numberOf(epoch) === 0)
    throw new DecodeError('a sealed partition without the epoch of its merge')
  return {
    range: { first: toBucket(numberOf(first)), last: toBucket(numberOf(last)) },
    keyCount: numberOf(keyCount),
    sizeBytes: numberOf(sizeBytes),
    seal: at === undefined ? undefined : { epoch: epochFrom(numberOf(epoch)), at, unconfirmed }
  }
}

export function readPlacementReport(reader: Reader): PlacementReport {
  const placements: GroupPlacement[] = []
  let seen = 0
  let diskHangsMs = 0
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        return { kind: 'placement-report', placements, ...(diskHangsMs === 0 ? {} : { diskHangsMs }) }
      case 1:
        if (placements.length === PLACEMENTS_PER_REPORT_MAX) throw new DecodeError('too many placements in a report')
        placements.push(readPlacement(reader.message()))
        continue
      case 2:
        diskHangsMs = reader.uint()
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

const PLACEMENT_REQUIRED = fieldSet(1, 2, 3, 4)

function readPlacement(reader: Reader): GroupPlacement {
  let seen = 0
  let partition = 0
  let term = 0
  let index = 0
  let voters: MemberId[] = []
  let learners: MemberId[] = []
  let slice: SliceReport | undefined
  let mapEpoch = 0
  let full: MemberId[] = []
  let silent: MemberId[] = []
  let unavailable: MemberId[] = []
  let unusable: MemberId[] = []
  let incomplete: MemberId[] = []
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('group placement', seen, PLACEMENT_REQUIRED)
        if (voters.length === 0) throw new DecodeError('a group without voters')
        if (new Set([...voters, ...learners]).size < voters.length + learners.length)
          throw new DecodeError('a group that lists a member twice')
        return {
          partition: partitionFrom(partition),
          term: termFrom(term),
          index: indexFrom(index),
          voters,
          learners,
          slice,
          mapEpoch: epochFrom(mapEpoch),
          ...(full.length === 0 ? {} : { full }),
          ...(silent.length === 0 ? {} : { silent }),
          ...(unavailable.length === 0 ? {} : { unavailable }),
          ...(unusable.length === 0 ? {} : { unusable }),
          ...(incomplete.length === 0 ? {} : { incomplete })
        }
      case 1:
        partition = reader.uint()
        break
      case 2:
        term = reader.uint()
        break
      case 3:
        index = reader.uint()
        break
      case 4:
        voters = readMembers(reader.message(), GROUP_VOTER_COUNT_MAX)
        break
      case 5:
        learners = readMembers(reader.message(), PARTITION_REPLICA_COUNT_MAX)
        break
      case 6:
        slice = readSliceReport(reader.message())
        break
      case 7:
        mapEpoch = reader.uint()
        break
      case 8:
        full = readMembers(reader.message(), GROUP_MEMBER_COUNT_MAX)
        break
      case 9:
        silent = readMembers(reader.message(), GROUP_MEMBER_COUNT_MAX)
        break
      case 10:
        unavailable = readMembers(reader.message(), GROUP_MEMBER_COUNT_MAX)
        break
      case 11:
        unusable = readMembers(reader.message(), GROUP_MEMBER_COUNT_MAX)
        break
      case 12:
        incomplete = readMembers(reader.message(), PARTITION_REPLICA_COUNT_MAX)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

export function writeChangeRequest(writer: Writer, { id, command, revokedEpoch }: ChangeRequest): void {
  writer.uint(1, id)
  const begun = writer.begin(2)
  writeMapCommand(writer, command)
  writer.end(begun)
  if (revokedEpoch !== undefined) writer.uint(3, revokedEpoch)
}

export function readChangeRequest(reader: Reader): ChangeRequest {
  let seen = 0
  let revoked = 0
  let id = 0
  let command: MapCommand | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('change request', seen, CHANGE_REQUIRED)
        if (command === undefined) throw new DecodeError('a change request without a command')
        return { kind: 'change-request', id, command, ...(revoked === 0 ? {} : { revokedEpoch: epochFrom(revoked) }) }
      case 1:
        id = reader.uint()
        break
      case 2:
        command = readMapCommand(reader.message())
        break
      case 3:
        revoked = reader.uint()
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

const CHANGE_REQUIRED = fieldSet(1, 2)

const numberByOutcome = { done: 1, 'not-coordinator': 2, refused: 3 } as const satisfies Record<
  ChangeOutcome['kind'],
  number
>

export function writeChangeReply(writer: Writer, { id, outcome }: ChangeReply): void {
  writer.uint(1, id).uint(2, numberByOutcome[outcome.kind])
  if (outcome.kind !== 'refused') return
  const begun = writer.begin(3)
  writeRefuse(writer, { code: outcome.code, reason: outcome.reason, clusterId: undefined })
  writer.end(begun)
}

/** Returns undefined for an outcome or a refusal code that only a newer version knows. */
export function readChangeReply(reader: Reader): ChangeReply | undefined {
  let seen = 0
  let id = 0
  let number = 0
  let refusal: ReturnType<typeof readRefuse>
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('change reply', seen, CHANGE_REQUIRED)
        const outcome = outcomeOf(number, refusal)
        return outcome === undefined ? undefined : { kind: 'change-reply', id, outcome }
      }
      case 1:
        id = reader.uint()
        break
      case 2:
        number = reader.uint()
        break
      case 3:
        refusal = readRefuse(reader.message())
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

function outcomeOf(number: number, refusal: ReturnType<typeof readRefuse>): ChangeOutcome | undefined {
  switch (number) {
    case numberByOutcome.done:
      return { kind: 'done' }
    case numberByOutcome['not-coordinator']:
      return { kind: 'not-coordinator' }
    case numberByOutcome.refused:
      return refusal === undefined ? undefined : { kind: 'refused', code: refusal.code, reason: refusal.reason }
    default:
      return undefined
  }
}

export function readPlanRequest(reader: Reader): ClusterMessage {
  const [id, partitionCount] = readUints('plan request', reader, 2)
  if (partitionCount !== 0 && !isPartitionCount(partitionCount))
    throw new DecodeError(`a plan request for ${partitionCount} partitions`)
  return { kind: 'plan-request', id, partitionCount: partitionCount === 0 ? undefined : partitionCount }
}

export function writePlanReply(writer: Writer, { id, plan, underReplicatedCount, tolerance }: PlanReply): void {
  writer.uint(1, id)
  const begun = writer.begin(2)
  writePlanView(writer, plan)
  writer.end(begun)
  if (underReplicatedCount !== undefined) writer.uint(3, underReplicatedCount)
  if (tolerance !== undefined) writer.uint(4, tolerance)
}

/** Returns undefined for a plan with a part that only a newer version knows. */
export function readPlanReply(reader: Reader): PlanReply | undefined {
  let seen = 0
  let id = 0
  let plan: PlanView | undefined
  let underReplicatedCount: number | undefined
  let tolerance: number | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) id = reader.uint()
    else if (field === 2) plan = readPlanView(reader.message())
    else if (field === 3) underReplicatedCount = reader.uint()
    else if (field === 4) tolerance = reader.uint()
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('plan reply', seen, CHANGE_REQUIRED)
  if (plan === undefined) return undefined
  return {
    kind: 'plan-reply',
    id,
    plan,
    ...(underReplicatedCount === undefined ? {} : { underReplicatedCount }),
    ...(tolerance === undefined ? {} : { tolerance })
  }
}
