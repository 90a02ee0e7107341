import { assert, BUCKET_COUNT, DecodeError, toBucket } from '../types/index.js'
import type { Bucket, MemberId, Reader, Writer } from '../types/index.js'
import {
  bucketFrom,
  epochFrom,
  optionalEpochFrom,
  fieldSet,
  indexFrom,
  memberFrom,
  markSeen,
  partitionFrom,
  readUints,
  requireFields,
  termFrom
} from '../fields.js'
import { GROUP_VOTER_COUNT_MAX, MAP_MEMBER_COUNT_MAX, MAP_PARTITION_COUNT_MAX } from './limits.js'
import { readMembers, writeMembers } from './members.js'
import type { ClusterMessage, GroupCopy, GroupRecovery, MapCommand } from './messages.js'

/**
 * The wire format for recovery after Raft groups have lost their quorum: the messages with which the coordinator asks
 * members for their surviving replicas ("copies"), and the cluster map command `recover` that follows.
 */

type Recover = Extract<MapCommand, { kind: 'recover' }>
type CopiesReply = Extract<ClusterMessage, { kind: 'copies-reply' }>
type RecoveredGroup = Recover['groups'][number]

export function writeRecovery(
  writer: Writer,
  field: number,
  { member, term, isEmpty, lastBucket }: GroupRecovery
): void {
  assert(term > 0, 'a recovered group must have a term of at least 1')
  const begun = writer.begin(field)
  writer.uint(1, member).uint(2, term)
  if (isEmpty) writer.bool(3, true)
  if (lastBucket !== undefined) writer.uint(4, lastBucket)
  writer.end(begun)
}

/** @throws {DecodeError} */
export function readRecovery(reader: Reader): GroupRecovery {
  let seen = 0
  let member = 0
  let term = 0
  let isEmpty = false
  let lastBucket: Bucket | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) member = reader.uint()
    else if (field === 2) term = reader.uint()
    else if (field === 3) isEmpty = reader.bool()
    else if (field === 4) lastBucket = bucketFrom(reader.uint())
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('recovery of a group', seen, fieldSet(1, 2))
  if (term === 0) throw new DecodeError('a recovered group with term 0')
  return {
    member: memberFrom(member),
    term: termFrom(term),
    isEmpty,
    ...(lastBucket === undefined ? {} : { lastBucket })
  }
}

export function writeRecover(writer: Writer, { lost, groups }: Recover): void {
  assert(lost.length > 0, 'a recovery names the lost members')
  writeMembers(writer, 1, lost)
  for (const { partition, recovery } of groups) {
    const begun = writer.begin(2)
    writer.uint(1, partition)
    writeRecovery(writer, 2, recovery)
    writer.end(begun)
  }
}

/** @throws {DecodeError} */
export function readRecover(reader: Reader): Recover {
  let seen = 0
  let lost: MemberId[] = []
  const groups: RecoveredGroup[] = []
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) {
      lost = readMembers(reader.message(), MAP_MEMBER_COUNT_MAX)
      seen = markSeen(seen, field)
    } else if (field === 2) {
      if (groups.length === MAP_PARTITION_COUNT_MAX) throw new DecodeError('too many groups to recover')
      groups.push(readRecoveredGroup(reader.message()))
    } else reader.skip()
  }
  requireFields('recovery', seen, fieldSet(1))
  if (lost.length === 0) throw new DecodeError('a recovery that names no lost member')
  return { kind: 'recover', lost, groups }
}

function readRecoveredGroup(reader: Reader): RecoveredGroup {
  let seen = 0
  let partition = 0
  let recovery: GroupRecovery | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) partition = reader.uint()
    else if (field === 2) recovery = readRecovery(reader.message())
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('recovered group', seen, fieldSet(1, 2))
  if (recovery === undefined) throw new DecodeError('a recovered group without its recovery')
  return { partition: partitionFrom(partition), recovery }
}

/** The most replicas that a member can have: one per partition, plus one for the system partition. */
const COPY_COUNT_MAX = MAP_PARTITION_COUNT_MAX + 1
/** The approximate size of one encoded `GroupCopy`, in bytes. */
export const COPY_SIZE_GUESS = 48

export function readCopiesRequest(reader: Reader): ClusterMessage {
  const [id] = readUints('copies request', reader, 1)
  return { kind: 'copies-request', id }
}

export function writeCopiesReply(writer: Writer, { id, epoch, copies }: CopiesReply): void {
  assert(copies.length <= COPY_COUNT_MAX, 'more copies than a receiver accepts')
  writer.uint(1, id)
  for (const copy of copies) writeCopy(writer, 2, copy)
  writer.uint(3, epoch)
}

export function readCopiesReply(reader: Reader): CopiesReply {
  const copies: GroupCopy[] = []
  let seen = 0
  let id = 0
  let epoch = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 2) {
      if (copies.length === COPY_COUNT_MAX) throw new DecodeError('too many copies')
      copies.push(readCopy(reader.message()))
      continue
    }
    if (field === 1) id = reader.uint()
    else if (field === 3) epoch = reader.uint()
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('copies reply', seen, fieldSet(1, 3))
  return { kind: 'copies-reply', id, epoch: epochFrom(epoch), copies }
}

function writeCopy(
  writer: Writer,
  field: number,
  { partition, term, lastTerm, lastIndex, hasState, isMaster, isBarred, voters, range, mapEpoch }: GroupCopy
): void {
  const begun = writer.begin(field)
  writer.uint(1, partition).uint(2, term).uint(3, lastTerm).uint(4, lastIndex)
  if (hasState) writer.bool(5, true)
  if (voters.length > 0) writeMembers(writer, 6, voters)
  if (range !== undefined) writer.uint(7, range.first).uint(8, range.last)
  if (isMaster) writer.bool(9, true)
  if (isBarred) writer.bool(10, true)
  if (mapEpoch !== undefined) writer.uint(11, mapEpoch)
  writer.end(begun)
}

const COPY_REQUIRED = fieldSet(1, 2, 3, 4)
/** The first and the last bucket. Either both fields are present, or neither is. */
const COPY_BUCKETS = fieldSet(7, 8)

function readCopy(reader: Reader): GroupCopy {
  const [partition, term, lastTerm, lastIndex, first, last] = [1, 2, 3, 4, 7, 8]
  const numbers = [0, 0, 0, 0, 0, 0, 0, 0, 0]
  let seen = 0
  let hasState = false
  let isMaster = false
  let isBarred = false
  let voters: MemberId[] = []
  let mapEpoch = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 5) hasState = reader.bool()
    else if (field === 6) voters = readMembers(reader.message(), GROUP_VOTER_COUNT_MAX)
    else if (field === 9) isMaster = reader.bool()
    else if (field === 10) isBarred = reader.bool()
    else if (field === 11) mapEpoch = reader.uint()
    else if (field <= last) numbers[field] = reader.uint()
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  const hasBuckets = (seen & COPY_BUCKETS) !== 0
  requireFields('copy of a group', seen, hasBuckets ? COPY_REQUIRED | COPY_BUCKETS : COPY_REQUIRED)
  const numberOf = (field: number): number => numbers[field] ?? 0
  if (hasBuckets && (numberOf(first) > numberOf(last) || numberOf(last) >= BUCKET_COUNT))
    throw new DecodeError('a copy with an invalid bucket range')
  return {
    partition: partitionFrom(numberOf(partition)),
    term: termFrom(numberOf(term)),
    lastTerm: termFrom(numberOf(lastTerm)),
    lastIndex: indexFrom(numberOf(lastIndex)),
    hasState,
    isMaster,
    isBarred,
    voters,
    range: hasBuckets ? { first: toBucket(numberOf(first)), last: toBucket(numberOf(last)) } : undefined,
    mapEpoch: optionalEpochFrom(mapEpoch)
  }
}
