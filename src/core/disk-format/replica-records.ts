import { assert, DecodeError, writeCatalog } from '../../base/index.ts'
import type { Bucket, LogIndex, PartitionId, Revision, Slice, Term } from '../../base/index.ts'
import {
  installingRecordCodec,
  logStartRecordCodec,
  retiredRecordCodec,
  storedReplicaStateCodec
} from '../../../protocols/disk/index.ts'
import type { StoredConfiguration, StoredLog, StoredReplicaState } from '../../../protocols/disk/index.ts'
import { installingKey, logStartKey, replicaStateKey, retiredKey } from './key-layout.ts'
import { codingOf, decodeAndConvert, encodeWithChecksum } from './record-codec.ts'

/**
 * Encodes the start of a replica's log. Written when a replica is created, and whenever its log is compacted. The first
 * remaining entry follows this position.
 */
export const { encode: encodeLogStart, decode: decodeLogStart } = codingOf(logStartKey, logStartRecordCodec)

export const { encode: encodeInstalling, decode: decodeInstalling } = codingOf(installingKey, installingRecordCodec)

/**
 * Written when a replica is retired, that is, when its group has removed it. The replica's log, state and data are
 * deleted, but its term, its vote and this record are kept. If another replica of the partition is placed here later,
 * that replica must not vote before its log reaches `index`, because the retired one may have acknowledged entries up
 * to `index`.
 */
export const { encode: encodeRetired, decode: decodeRetired } = codingOf(retiredKey, retiredRecordCodec)

/**
 * The last log entry that was applied to a replica's data, and the replica's counters at that entry. Written in one
 * batch with the data.
 */
export interface ReplicaStateRecord {
  readonly appliedIndex: LogIndex
  readonly appliedTerm: Term
  readonly revision: Revision
  readonly keyCount: number
  /** The partition's buckets and their key counts. Undefined for the system partition, which holds no buckets. */
  readonly slice: Slice | undefined
  /**
   * A summary of the Raft log, which lets a replica start even if its log is damaged up to `appliedIndex`. `lastIndex`
   * is where the log ended when the state was stored, and `configuration` is the Raft configuration at `appliedIndex`.
   * Absent in a replica's first state.
   */
  readonly log?: { readonly lastIndex: LogIndex; readonly configuration: StoredConfiguration } | undefined
  /**
   * The buckets in which a recovery from a lost quorum has skipped a write in the Raft log instead of applying it.
   * Cleared when the recovery finishes. Absent if there are none.
   */
  readonly skippedBuckets?: readonly Bucket[] | undefined
}

/**
 * Encodes a `StoredReplicaState` without the generated codec, because this record is written often, and its fields are
 * not stored in the order of their field numbers.
 */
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
export const decodeReplicaState = (partition: PartitionId, record: Uint8Array): ReplicaStateRecord =>
  decodeAndConvert(replicaStateKey(partition), storedReplicaStateCodec, record, toReplicaState)

const toLog = ({ lastIndex, ...configuration }: StoredLog): ReplicaStateRecord['log'] => ({ lastIndex, configuration })

function toReplicaState({ range, slice, log, ...rest }: StoredReplicaState): ReplicaStateRecord {
  const state = { ...rest, ...(log && { log: toLog(log) }) }
  if (range === undefined) return { ...state, slice: undefined }
  if (slice === undefined) throw new DecodeError('key counts is missing')
  if (slice.keyCounts.length !== range.last - range.first + 1)
    throw new DecodeError(`${slice.keyCounts.length} key counts for buckets ${range.first} to ${range.last}`)
  if (slice.keyCounts.reduce((sum, count) => sum + count, 0) !== state.keyCount)
    throw new DecodeError(`the key counts of the buckets do not add up to ${state.keyCount}`)
  return { ...state, slice: { range, ...slice } }
}
