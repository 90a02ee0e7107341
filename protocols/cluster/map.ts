import { assert, BUCKET_COUNT, DecodeError, Reader, toBucket, Writer } from '../types/index.js'
import type { ClusterId, Generation, MemberId, NodeName, PeerId } from '../types/index.js'
import {
  epochFrom,
  fieldSet,
  generationFrom,
  indexFrom,
  memberFrom,
  markSeen,
  partitionFrom,
  readClusterId,
  readNodeName,
  readPeerId,
  readUints,
  requireFields,
  termFrom
} from '../fields.js'
import {
  CLUSTER_NAME_SIZE_BYTES_MAX,
  MAP_MEMBER_COUNT_MAX,
  MAP_PARTITION_COUNT_MAX,
  PARTITION_REPLICA_COUNT_MAX,
  SYSTEM_VOTER_COUNT_MAX,
  TOKEN_COUNT_MAX
} from './limits.js'
import { admissionSizeGuess, readAdmission, writeAdmission } from './admission.js'
import { clusterMapProblem } from './map-problem.js'
import { readMembers, writeMembers } from './members.js'
import type {
  ClusterMap,
  GroupRecovery,
  MapAdmission,
  MapMember,
  MapPartition,
  MapToken,
  PartitionMerge,
  ScalePlan,
  SealPosition,
  SettingRequest
} from './messages.js'
import { readScalePlan, writeScalePlan } from './plan.js'
import { readRecovery, writeRecovery } from './recovery.js'
import { readSettingRequest, requestsSizeGuess, writeSettingRequests } from './setting-requests.js'
import { readToken, TOKEN_SIZE_BYTES_MAX, writeToken } from './tokens.js'

/** An upper bound on the size of an encoded cluster map, in bytes. */
export function mapSizeGuess(map: ClusterMap): number {
  let size =
    430 +
    (map.tokens?.length ?? 0) * TOKEN_SIZE_BYTES_MAX +
    requestsSizeGuess(map.requests ?? []) +
    (map.systemVoters.length + map.systemInitialVoters.length) * 5
  if (map.admission !== undefined) size += admissionSizeGuess(map.admission)
  for (const member of map.members)
    size += 28 + member.name.length + (member.peer === undefined ? 0 : member.peer.length)
  for (const partition of map.partitions)
    size +=
      (partition.recovery === undefined ? 48 : 68) + (partition.replicas.length + partition.initialVoters.length) * 5
  return size + (map.plan === undefined ? 0 : 1100 + 50 * (map.plan.from.groups.length + map.plan.to.groups.length))
}

/** Writes the fields of `ClusterMap`. Asserts that the map is valid. */
export function writeMap(writer: Writer, map: ClusterMap): void {
  const problem = clusterMapProblem(map)
  assert(problem === undefined, problem ?? '')
  writer.string(1, map.clusterId).string(2, map.clusterName).uint(3, map.epoch)
  for (const member of map.members) {
    const begun = writer.begin(4)
    writer.uint(1, member.id).string(2, member.name)
    if (member.peer !== undefined) writer.string(3, member.peer)
    if (member.leaving) writer.bool(4, true)
    if (member.leavingProcess !== undefined) writer.uint(5, member.leavingProcess)
    writer.end(begun)
  }
  writeMembers(writer, 5, map.systemVoters)
  for (const [place, partition] of map.partitions.entries()) {
    const begun = writer.begin(6)
    writeMembers(writer, 1, partition.replicas)
    writeMembers(writer, 2, partition.initialVoters)
    if (partition.id !== place) writer.uint(3, partition.id)
    const bucketCount = partition.range.last - partition.range.first + 1
    if (bucketCount * map.partitions.length !== BUCKET_COUNT) writer.uint(4, bucketCount)
    if (partition.merge !== undefined) writeMerge(writer, 5, partition.merge)
    if (partition.recovery !== undefined) writeRecovery(writer, 6, partition.recovery)
    writer.end(begun)
  }
  writer.uint(7, map.replicaCount)
  writeMembers(writer, 8, map.systemInitialVoters)
  writer.uint(9, map.memberIdMax)
  if (map.partitionIdMax !== map.partitions.length - 1) writer.uint(10, map.partitionIdMax)
  if (map.foundingPartitionCount !== map.partitions.length) writer.uint(11, map.foundingPartitionCount)
  if (map.plan !== undefined) {
    const begun = writer.begin(12)
    writeScalePlan(writer, map.plan)
    writer.end(begun)
  }
  writeSettingRequests(writer, 13, map.requests ?? [])
  if (map.level !== undefined) writer.uint(14, map.level)
  for (const token of map.tokens ?? []) writeToken(writer, 15, token)
  if (map.revokedEpoch !== undefined) writer.uint(16, map.revokedEpoch)
  if (map.admission !== undefined) writeAdmission(writer, 17, map.admission)
}

function writeMerge(writer: Writer, field: number, { epoch, sealedAt }: PartitionMerge): void {
  const begun = writer.begin(field)
  writer.uint(1, epoch)
  if (sealedAt !== undefined) writeSealPosition(writer, 2, sealedAt)
  writer.end(begun)
}

export function writeSealPosition(writer: Writer, field: number, { index, term }: SealPosition): void {
  assert(index > 0 && term > 0, 'a seal position must have an index and a term of at least 1')
  const begun = writer.begin(field)
  writer.uint(1, index).uint(2, term)
  writer.end(begun)
}

export function readSealPosition(reader: Reader): SealPosition {
  const [index, term] = readUints('seal position', reader, 2)
  if (index === 0 || term === 0) throw new DecodeError('a seal position with index 0 or term 0')
  return { index: indexFrom(index), term: termFrom(term) }
}

const MAP_REQUIRED = fieldSet(1, 2, 3, 5)

/** @throws {DecodeError} if the encoding is malformed, or if the map breaks a rule of `clusterMapProblem` */
export function readMap(reader: Reader): ClusterMap {
  const members: MapMember[] = []
  const found: FoundPartition[] = []
  const requests: SettingRequest[] = []
  const tokens: MapToken[] = []
  let seen = 0
  let clusterId: ClusterId | undefined
  let clusterName = ''
  let epoch = 0
  let systemVoters: MemberId[] = []
  let systemInitialVoters: MemberId[] | undefined
  let replicaCount = 0
  let memberIdMax = 0
  let partitionIdMax: number | undefined
  let foundingPartitionCount: number | undefined
  let plan: ScalePlan | undefined
  let level: number | undefined
  let revoked = 0
  let admission: MapAdmission | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('cluster map', seen, MAP_REQUIRED)
        if (clusterId === undefined) throw new DecodeError('cluster map without a cluster id')
        const map: ClusterMap = {
          clusterId,
          clusterName,
          epoch: epochFrom(epoch),
          members,
          memberIdMax: memberFrom(memberIdMax > 0 ? memberIdMax : Math.max(1, ...members.map(({ id }) => id))),
          systemVoters,
          systemInitialVoters: systemInitialVoters ?? systemVoters,
          replicaCount,
          partitions: arrange(found),
          partitionIdMax: partitionFrom(partitionIdMax ?? Math.max(0, found.length - 1)),
          foundingPartitionCount: foundingPartitionCount ?? found.length,
          plan,
          ...(requests.length === 0 ? {} : { requests }),
          ...(level === undefined ? {} : { level }),
          ...(tokens.length === 0 ? {} : { tokens }),
          ...(revoked === 0 ? {} : { revokedEpoch: epochFrom(revoked) }),
          ...(admission === undefined ? {} : { admission })
        }
        const problem = clusterMapProblem(map)
        if (problem !== undefined) throw new DecodeError(problem)
        return map
      }
      case 1:
        clusterId = readClusterId(reader)
        break
      case 2:
        clusterName = reader.string(CLUSTER_NAME_SIZE_BYTES_MAX)
        break
      case 3:
        epoch = reader.uint()
        break
      case 4:
        if (members.length === MAP_MEMBER_COUNT_MAX) throw new DecodeError('too many members in a cluster map')
        members.push(readMember(reader.message()))
        continue
      case 5:
        systemVoters = readMembers(reader.message(), SYSTEM_VOTER_COUNT_MAX)
        break
      case 6:
        if (found.length === MAP_PARTITION_COUNT_MAX) throw new DecodeError('too many partitions in a cluster map')
        found.push(readPartition(reader.message()))
        continue
      case 7:
        replicaCount = reader.uint()
        break
      case 8:
        systemInitialVoters = readMembers(reader.message(), SYSTEM_VOTER_COUNT_MAX)
        break
      case 9:
        memberIdMax = reader.uint()
        break
      case 10:
        partitionIdMax = reader.uint()
        break
      case 11:
        foundingPartitionCount = reader.uint()
        break
      case 12:
        plan = readScalePlan(reader.message())
        break
      case 13:
        readSettingRequest(reader.message(), requests)
        continue
      case 14:
        level = reader.uint()
        break
      case 15:
        if (tokens.push(readToken(reader.message())) > TOKEN_COUNT_MAX)
          throw new DecodeError('too many tokens in a cluster map')
        continue
      case 16:
        revoked = reader.uint()
        break
      case 17:
        admission = readAdmission(reader.message())
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

const MEMBER_REQUIRED = fieldSet(1, 2)

function readMember(reader: Reader): MapMember {
  let seen = 0
  let id = 0
  let name: NodeName | undefined
  let peer: PeerId | undefined
  let leaving = false
  let leavingProcess: Generation | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('map member', seen, MEMBER_REQUIRED)
        if (name === undefined) throw new DecodeError('map member without a name')
        return { id: memberFrom(id), name, peer, leaving, ...(leavingProcess === undefined ? {} : { leavingProcess }) }
      case 1:
        id = reader.uint()
        break
      case 2:
        name = readNodeName(reader)
        break
      case 3:
        peer = readPeerId(reader)
        break
      case 4:
        leaving = reader.bool()
        break
      case 5:
        leavingProcess = generationFrom(reader.uint())
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

/**
 * A partition as it is encoded. The start of its range of hash buckets is left out, because the range begins where the
 * previous one ends.
 */
interface FoundPartition extends Pick<MapPartition, 'replicas' | 'initialVoters' | 'merge' | 'recovery'> {
  /** Undefined if the id equals the partition's position in the list. */
  readonly id: number | undefined
  /** Undefined if the partition has an equal share of the buckets (the parts of the key space). */
  readonly bucketCount: number | undefined
}

function readPartition(reader: Reader): FoundPartition {
  let seen = 0
  let replicas: MemberId[] = []
  let initialVoters: MemberId[] | undefined
  let id: number | undefined
  let bucketCount: number | undefined
  let merge: PartitionMerge | undefined
  let recovery: GroupRecovery | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        replicas = readMembers(reader.message(), PARTITION_REPLICA_COUNT_MAX)
        break
      case 2:
        initialVoters = readMembers(reader.message(), PARTITION_REPLICA_COUNT_MAX)
        break
      case 3:
        id = reader.uint()
        break
      case 4:
        bucketCount = reader.uint()
        break
      case 5:
        merge = readMerge(reader.message())
        break
      case 6:
        recovery = readRecovery(reader.message())
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  return {
    id,
    bucketCount,
    replicas,
    initialVoters: initialVoters ?? replicas,
    merge,
    ...(recovery === undefined ? {} : { recovery })
  }
}

function readMerge(reader: Reader): PartitionMerge {
  let seen = 0
  let epoch = 0
  let sealedAt: SealPosition | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) epoch = reader.uint()
    else if (field === 2) sealedAt = readSealPosition(reader.message())
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('merge of a partition', seen, fieldSet(1))
  return { epoch: epochFrom(epoch), sealedAt }
}

/** Assigns each partition its buckets, in consecutive ranges. */
function arrange(found: readonly FoundPartition[]): MapPartition[] {
  let next = 0
  return found.map(({ id, bucketCount, ...rest }, place) => {
    const first = next
    next += bucketCount ?? BUCKET_COUNT / found.length
    if (!Number.isInteger(next) || next <= first || next > BUCKET_COUNT)
      throw new DecodeError(`partition ${place} of ${found.length} does not fit into the remaining buckets`)
    return { id: partitionFrom(id ?? place), range: { first: toBucket(first), last: toBucket(next - 1) }, ...rest }
  })
}

/** Encodes the map as a record for the disk. */
export function encodeClusterMap(map: ClusterMap): Buffer {
  const writer = new Writer(mapSizeGuess(map))
  writeMap(writer, map)
  return writer.finish()
}

/** @throws {DecodeError} */
export const decodeClusterMap = (record: Uint8Array): ClusterMap => readMap(new Reader(record))
