import {
  assert,
  BUCKET_COUNT,
  DecodeError,
  readCatalog,
  toBucket,
  toEpoch,
  toLogIndex,
  toRevision,
  toTerm,
  writeCatalog,
  type Bucket,
  type BucketRange,
  type Catalog,
  type Epoch,
  type LogIndex,
  type MemberId,
  type PartitionId,
  type Reader,
  type Revision,
  type Slice,
  type Term,
  type Writer
} from '../../base/index.js'
import { installingKey, logStartKey, replicaStateKey, retiredKey } from './key-layout.js'
import { decodeWithChecksum, encodeWithChecksum, readMemberId, required } from './record-codec.js'
import { bucketFrom } from './side-records.js'

/** A position in a log with the term of its entry. */
export interface LogPosition {
  readonly index: LogIndex
  readonly term: Term
}

/**
 * The last log entry that was discarded, by compaction or by installing a snapshot, and the group's Raft configuration
 * at that entry.
 */
export interface LogStartRecord extends LogPosition {
  /**
   * The group's members. `index` is the index of the log entry that contains this configuration, or 0 if the group
   * started with it. The whole field is undefined until the replica has been started once.
   */
  readonly configuration:
    | { readonly index: LogIndex; readonly voters: readonly MemberId[]; readonly learners: readonly MemberId[] }
    | undefined
}

/**
 * Encodes the start of a replica's log. Written when a replica is created, and whenever its log is compacted. The first
 * remaining entry follows this position.
 */
export function encodeLogStart(partition: PartitionId, start: LogStartRecord): Buffer {
  return encodeWithChecksum(logStartKey(partition), (writer) => {
    writer.uint(1, start.index).uint(2, start.term)
    const { configuration } = start
    if (configuration === undefined) return
    for (const member of configuration.voters) writer.uint(3, member)
    for (const member of configuration.learners) writer.uint(4, member)
    writer.uint(5, configuration.index)
  })
}

/** @throws {DecodeError} */
export function decodeLogStart(partition: PartitionId, record: Uint8Array): LogStartRecord {
  return decodeWithChecksum(logStartKey(partition), record, (reader) => {
    let index: LogIndex | undefined
    let term: Term | undefined
    const voters: MemberId[] = []
    const learners: MemberId[] = []
    let configurationIndex: LogIndex | undefined
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      switch (field) {
        case 1:
          index = toLogIndex(reader.uint())
          break
        case 2:
          term = toTerm(reader.uint())
          break
        case 3:
          voters.push(readMemberId(reader))
          break
        case 4:
          learners.push(readMemberId(reader))
          break
        case 5:
          configurationIndex = toLogIndex(reader.uint())
          break
        default:
          reader.skip()
      }
    }
    return {
      index: required(index, 'index'),
      term: required(term, 'term'),
      configuration: configurationIndex === undefined ? undefined : { index: configurationIndex, voters, learners }
    }
  })
}

/**
 * Written when a replica begins to install a snapshot taken at this log position. The replica's state is invalid until
 * the installation is complete.
 */
export interface InstallingRecord extends LogPosition {
  /**
   * A range that covers the hash buckets of both the replica's old state and the snapshot, or undefined if neither has
   * any. No other replica on this node may use these buckets until the snapshot is installed.
   */
  readonly range: BucketRange | undefined
  /** Whether the buckets still have records of an unreadable replica, from which other members may repair theirs. */
  readonly hasRemains?: true
}

export function encodeInstalling(partition: PartitionId, record: InstallingRecord): Buffer {
  return encodeWithChecksum(installingKey(partition), (writer) => {
    writer.uint(1, record.index).uint(2, record.term)
    writeRange(writer, record.range)
    if (record.hasRemains) writer.uint(5, 1)
  })
}

/** @throws {DecodeError} */
export function decodeInstalling(partition: PartitionId, record: Uint8Array): InstallingRecord {
  return decodeWithChecksum(installingKey(partition), record, (reader) => {
    const [index, term, first, last, hasRemains] = readNumbers(reader)
    return {
      index: toLogIndex(required(index, 'index')),
      term: toTerm(required(term, 'term')),
      range: rangeFrom(first, last),
      ...(hasRemains === 1 && { hasRemains: true })
    }
  })
}

/** What remains of a replica that its group has removed. */
export interface RetiredRecord {
  /** The log index of the committed configuration that no longer contains the replica. */
  readonly index: LogIndex
  /** The buckets that the replica held, or undefined if it held none. Their data has to be deleted. */
  readonly range: BucketRange | undefined
}

/**
 * Written when a replica is retired, that is, when its group has removed it. The replica's log, state and data are
 * deleted, but its term, its vote and this record are kept. If another replica of the partition is placed here later,
 * that replica must not vote before its log reaches `index`, because the retired one may have acknowledged entries up
 * to `index`.
 */
export function encodeRetired(partition: PartitionId, record: RetiredRecord): Buffer {
  return encodeWithChecksum(retiredKey(partition), (writer) => {
    writer.uint(1, record.index)
    writeRange(writer, record.range)
  })
}

/** @throws {DecodeError} */
export function decodeRetired(partition: PartitionId, record: Uint8Array): RetiredRecord {
  return decodeWithChecksum(retiredKey(partition), record, (reader) => {
    const [index, , first, last] = readNumbers(reader)
    return { index: toLogIndex(required(index, 'index')), range: rangeFrom(first, last) }
  })
}

function writeRange(writer: Writer, range: BucketRange | undefined): void {
  if (range !== undefined) writer.uint(3, range.first).uint(4, range.last)
}

/** Reads fields 1 to 5. The values of absent fields are undefined. */
function readNumbers(reader: Reader): ReadonlyArray<number | undefined> {
  const numbers: Array<number | undefined> = [undefined, undefined, undefined, undefined, undefined]
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field <= numbers.length) numbers[field - 1] = reader.uint()
    else reader.skip()
  }
  return numbers
}

function rangeFrom(first: number | undefined, last: number | undefined): BucketRange | undefined {
  if (first === undefined && last === undefined) return undefined
  if (first === undefined || last === undefined || first > last || last >= BUCKET_COUNT)
    throw new DecodeError(`an invalid bucket range: ${first} to ${last}`)
  return { first: toBucket(first), last: toBucket(last) }
}

/**
 * The last log entry that was applied to a replica's data, and the replica's counters at that entry. Written in one
 * batch with the data.
 */
export interface ReplicaStateRecord {
  readonly appliedIndex: LogIndex
  readonly appliedTerm: Term
  readonly revision: Revision
  /** The number of keys in all buckets of the partition. */
  readonly keyCount: number
  /**
   * The partition's buckets and their key counts. Undefined for the system partition, which replicates the cluster map
   * and holds no buckets.
   */
  readonly slice: Slice | undefined
  /**
   * Lets a replica start even if its log is damaged up to `appliedIndex`. `lastIndex` is where the log ended when the
   * state was stored, and `configuration` the one at `appliedIndex`. Absent in a replica's first state.
   */
  readonly log?:
    | { readonly lastIndex: LogIndex; readonly configuration: NonNullable<LogStartRecord['configuration']> }
    | undefined
  /** The buckets in which an unfinished recovery has skipped a write. Absent if there are none. */
  readonly skippedBuckets?: readonly Bucket[] | undefined
}

export function encodeReplicaState(partition: PartitionId, state: ReplicaStateRecord): Buffer {
  const { slice, log } = state
  return encodeWithChecksum(replicaStateKey(partition), (writer) => {
    writer.uint(1, state.appliedIndex).uint(2, state.appliedTerm).uint(3, state.revision).uint(4, state.keyCount)
    if (log !== undefined) {
      writer.uint(12, log.lastIndex).uint(13, log.configuration.index)
      for (const member of log.configuration.voters) writer.uint(14, member)
      for (const member of log.configuration.learners) writer.uint(15, member)
    }
    for (const bucket of state.skippedBuckets ?? []) writer.uint(16, bucket)
    if (slice === undefined) return
    writer
      .uint(5, slice.range.first)
      .uint(6, slice.range.last)
      .uint(7, slice.sizeBytes)
      .uint(8, slice.sealed ?? 0)
      .uint(10, slice.mapEpoch ?? 0)
    const begun = writer.begin(9, slice.keyCounts.length)
    let keyCount = 0
    for (const count of slice.keyCounts) {
      writer.varint(count)
      keyCount += count
    }
    writer.end(begun)
    if (slice.catalog !== undefined) writeCatalog(writer, 11, slice.catalog)
    assert(
      slice.keyCounts.length === slice.range.last - slice.range.first + 1 && keyCount === state.keyCount,
      'the key counts must match the buckets and their total'
    )
  })
}

/** @throws {DecodeError} */
export function decodeReplicaState(partition: PartitionId, record: Uint8Array): ReplicaStateRecord {
  return decodeWithChecksum(replicaStateKey(partition), record, (reader) => {
    const numbers: Array<number | undefined> = []
    let keyCounts: number[] | undefined
    let catalog: Catalog | undefined
    let skippedBuckets: Bucket[] | undefined
    const members = { voters: [] as MemberId[], learners: [] as MemberId[] }
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field <= 8 || field === 10 || field === 12 || field === 13) numbers[field] = reader.uint()
      else if (field === 14) members.voters.push(readMemberId(reader))
      else if (field === 15) members.learners.push(readMemberId(reader))
      else if (field === 16) (skippedBuckets ??= []).push(bucketFrom(reader.uint()))
      else if (field === 9) keyCounts = readKeyCounts(reader.message())
      else if (field === 11) catalog = readCatalog(reader.message())
      else reader.skip()
    }
    const state = {
      appliedIndex: toLogIndex(required(numbers[1], 'applied index')),
      appliedTerm: toTerm(required(numbers[2], 'applied term')),
      revision: toRevision(required(numbers[3], 'revision')),
      keyCount: required(numbers[4], 'key count'),
      ...(skippedBuckets && { skippedBuckets }),
      ...(numbers[12] !== undefined && {
        log: {
          lastIndex: toLogIndex(numbers[12]),
          configuration: { index: toLogIndex(required(numbers[13], 'configuration')), ...members }
        }
      })
    }
    const range = rangeFrom(numbers[5], numbers[6])
    if (range === undefined) return { ...state, slice: undefined }
    const slice: Slice = {
      range,
      keyCounts: required(keyCounts, 'key counts'),
      sizeBytes: required(numbers[7], 'size'),
      sealed: optionalEpoch(required(numbers[8], 'seal')),
      mapEpoch: optionalEpoch(required(numbers[10], 'map epoch'))
    }
    if (slice.keyCounts.length !== range.last - range.first + 1)
      throw new DecodeError(`${slice.keyCounts.length} key counts for buckets ${range.first} to ${range.last}`)
    if (slice.keyCounts.reduce((sum, count) => sum + count, 0) !== state.keyCount)
      throw new DecodeError(`the key counts of the buckets do not add up to ${state.keyCount}`)
    return { ...state, slice: catalog === undefined ? slice : { ...slice, catalog } }
  })
}

function readKeyCounts(reader: Reader): number[] {
  const counts: number[] = []
  while (reader.remaining > 0) {
    if (counts.length === BUCKET_COUNT) throw new DecodeError('more key counts than buckets')
    counts.push(reader.varint())
  }
  return counts
}

/** On disk, 0 stands for no epoch. */
function optionalEpoch(stored: number): Epoch | undefined {
  return stored === 0 ? undefined : toEpoch(stored)
}
