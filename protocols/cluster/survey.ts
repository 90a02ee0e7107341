import { assert, DecodeError } from '../types/index.js'
import type { MemberId, Reader, Writer } from '../types/index.js'
import {
  fieldSet,
  indexFrom,
  markSeen,
  memberFrom,
  namesByNumber,
  partitionFrom,
  readUints,
  requireFields,
  revisionFrom,
  termFrom,
  writeTruncatedString
} from '../fields.js'
import {
  MAP_MEMBER_COUNT_MAX,
  PARTITION_REPLICA_COUNT_MAX,
  SURVEY_PARTITION_COUNT_MAX,
  VERSION_SIZE_BYTES_MAX
} from './limits.js'
import { readMembers, writeMembers } from './members.js'
import type { MasteredPartition, NodeCondition, ReportedMaster, SurveyReply, SurveyRequest } from './survey-messages.js'

const numberByRoom = { ample: 1, short: 2, none: 3 } as const satisfies Record<NodeCondition['room'], number>
const roomByNumber = namesByNumber(numberByRoom)

/**
 * Estimates the encoded size of a reply. Each entry of `mastered` takes about 24 bytes, and each entry of `reported`
 * about 10.
 */
export const surveyReplySizeGuess = ({ condition, mastered, reported }: SurveyReply): number =>
  96 + 2 * condition.unreached.length + 24 * mastered.length + 10 * reported.length

export function writeSurveyRequest(writer: Writer, { id, wantsReported }: SurveyRequest): void {
  writer.uint(1, id).bool(2, wantsReported)
}

export function readSurveyRequest(reader: Reader): SurveyRequest {
  const [id, wantsReported] = readUints('survey request', reader, 2)
  return { kind: 'survey-request', id, wantsReported: wantsReported !== 0 }
}

export function writeSurveyReply(writer: Writer, { id, condition, mastered, reported }: SurveyReply): void {
  assert(
    Math.max(mastered.length, reported.length) <= SURVEY_PARTITION_COUNT_MAX,
    'more partitions in a survey reply than a receiver accepts'
  )
  writer.uint(1, id)
  writeTruncatedString(writer, 2, condition.version, VERSION_SIZE_BYTES_MAX)
  writer
    .bool(3, condition.isReady)
    .uint(4, condition.localHealth)
    .uint(5, numberByRoom[condition.room])
    .uint(6, condition.freeBytes)
  for (const { partition, term, commitIndex, appliedIndex, revision, keyCount } of mastered) {
    const begun = writer.begin(7)
    writer
      .uint(1, partition)
      .uint(2, term)
      .uint(3, commitIndex)
      .uint(4, appliedIndex)
      .uint(5, revision)
      .uint(6, keyCount)
      .end(begun)
  }
  for (const { partition, term, master, arriving = [] } of reported) {
    const begun = writer.begin(8)
    writer.uint(1, partition).uint(2, term).uint(3, master)
    if (arriving.length > 0) writeMembers(writer, 4, arriving)
    writer.end(begun)
  }
  if (condition.unreached.length > 0) writeMembers(writer, 9, condition.unreached)
}

const REPLY_REQUIRED = fieldSet(1, 2, 3, 4, 5, 6)

/** Returns undefined if `room` (how full the sender's disk is) has an unknown value, sent by a newer version. */
export function readSurveyReply(reader: Reader): SurveyReply | undefined {
  const mastered: MasteredPartition[] = []
  const reported: ReportedMaster[] = []
  let seen = 0
  let id = 0
  let version = ''
  let isReady = false
  let localHealth = 0
  let room: NodeCondition['room'] | undefined
  let freeBytes = 0
  let unreached: MemberId[] = []
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        id = reader.uint()
        break
      case 2:
        version = reader.string(VERSION_SIZE_BYTES_MAX)
        break
      case 3:
        isReady = reader.bool()
        break
      case 4:
        localHealth = reader.uint()
        break
      case 5:
        room = roomByNumber[reader.uint()]
        break
      case 6:
        freeBytes = reader.uint()
        break
      case 7:
        readInto(mastered, reader, readMastered)
        continue
      case 8:
        readInto(reported, reader, readReported)
        continue
      case 9:
        unreached = readMembers(reader.message(), MAP_MEMBER_COUNT_MAX)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('survey reply', seen, REPLY_REQUIRED)
  return room === undefined
    ? undefined
    : {
        kind: 'survey-reply',
        id,
        condition: { version, isReady, localHealth, room, freeBytes, unreached },
        mastered,
        reported
      }
}

function readInto<Item>(list: Item[], reader: Reader, read: (reader: Reader) => Item): void {
  if (list.length === SURVEY_PARTITION_COUNT_MAX) throw new DecodeError('too many partitions in a survey reply')
  list.push(read(reader.message()))
}

function readMastered(reader: Reader): MasteredPartition {
  const [partition, term, commitIndex, appliedIndex, revision, keyCount] = readUints('mastered partition', reader, 6)
  return {
    partition: partitionFrom(partition),
    term: termFrom(term),
    commitIndex: indexFrom(commitIndex),
    appliedIndex: indexFrom(appliedIndex),
    revision: revisionFrom(revision),
    keyCount
  }
}

const REPORTED_REQUIRED = fieldSet(1, 2, 3)

function readReported(reader: Reader): ReportedMaster {
  let [seen, partition, term, master] = [0, 0, 0, 0]
  let arriving: MemberId[] = []
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        partition = reader.uint()
        break
      case 2:
        term = reader.uint()
        break
      case 3:
        master = reader.uint()
        break
      case 4:
        arriving = readMembers(reader.message(), PARTITION_REPLICA_COUNT_MAX)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('reported master', seen, REPORTED_REQUIRED)
  return {
    partition: partitionFrom(partition),
    term: termFrom(term),
    master: memberFrom(master),
    ...(arriving.length === 0 ? {} : { arriving })
  }
}
