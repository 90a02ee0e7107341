/** Builds and classifies the responses to record repair requests (`DESIGN.md`, "Which copy"). */
import type { Bucket, LogIndex, MemberId } from '../../../base/index.ts'
import { isHole } from '../../../core/disk-format/index.ts'
import type { ReplicaRecord } from '../../../../protocols/kv/index.ts'
import type { RecordName, RecordRepairs, Replica } from '../../partitions/index.ts'
import type { RepairContext } from '../context.ts'
import { copyInMemory, headOf, holeFor, isIntactRecord, readCopy } from './record-copies.ts'
import type { Remains } from './record-copies.ts'

/**
 * The local replica that stores this bucket, even if it serves no requests because it is closed for a merge or waits
 * for a snapshot.
 */
export function holderOf({ replicas }: RepairContext, bucket: Bucket): Replica | undefined {
  const queue = replicas.queueAt(bucket)
  return queue?.machine.counts.holds(bucket) === true ? queue.replica : undefined
}

/**
 * Builds the response to a repair request: this node's copy of the record, whatever state the replica is in. Reports
 * damage that it finds.
 * @param hole the record's placeholder, if this node has found the record to be lost
 * @returns undefined if the disk cannot tell at the moment
 */
export function buildRecordResponse(
  node: RepairContext,
  repairs: RecordRepairs,
  { bucket, key }: RecordName,
  hole: Uint8Array | undefined
): ReplicaRecord | undefined {
  const onDisk = readCopy(node, { bucket, key })
  const newest = copyInMemory(node, { bucket, key }) ?? onDisk
  if (onDisk.kind === 'damaged') repairs.reportDamage(bucket, key, onDisk.reason, 'read')
  if (newest.kind === 'failed' && newest.isTransient) return undefined
  const placeholder =
    newest.kind === 'damaged' ? holeFor(node.doubleBuffer.dataKey(bucket, key), newest.remains) : undefined
  const record = newest.kind === 'record' ? newest.record : placeholder
  const hasOlder = onDisk.kind === 'record' && (record === undefined || Buffer.compare(record, onDisk.record) !== 0)
  const replica = holderOf(node, bucket)
  const term = replica?.serves === true ? replica.group.termAt(replica.group.appliedIndex) : undefined
  return {
    bucket,
    key,
    record,
    isAbsent: newest.kind === 'absent',
    older: hasOlder ? onDisk.record : onDisk.kind === 'damaged' ? (onDisk.remains.hole ?? hole) : hole,
    position:
      replica === undefined || term === undefined
        ? undefined
        : { partition: replica.partition, index: replica.group.appliedIndex, term }
  }
}

/** A damaged record that belongs to a replica's current state. */
export interface PresentDamage {
  readonly remains: Remains
  readonly replica: Replica
  readonly sliceVersion: number
  /**
   * The record is known to be unchanged from this log index up to the local replica's applied index. Undefined while
   * the replica is not applying its log.
   */
  readonly sinceIndex: LogIndex | undefined
}

/**
 * Whether another member's copy of a record can repair this replica's damaged one.
 * - `same`: the member is at a log position at which this replica had that record, so its copy is the right version.
 * - `ahead`: the member has applied more of the log. Its copy may be usable once this replica has caught up.
 * - `later`: the member may yet get the record from the log, or has a newer version.
 * - `unclear`: the member has or has deleted the record in another partition, because a split or merge is in progress.
 * - `none`: the member has no good copy.
 */
export type ResponseClass = 'same' | 'ahead' | 'later' | 'unclear' | 'none'

/**
 * Decides whether another member's copy of a record can repair this node's damaged one now, later or not at all
 * (`ResponseClass`). Used if the copy does not match the readable remains of the damaged record.
 */
export function classifyResponse(
  storageKey: Uint8Array,
  member: MemberId,
  response: ReplicaRecord,
  damage: PresentDamage
): ResponseClass {
  const { position, record, older, isAbsent } = response
  const { replica, sinceIndex, remains } = damage
  const { group } = replica
  const hasRecord = record !== undefined && isIntactRecord(storageKey, record)
  // Whether the member had lost the record too, and has since overwritten its hole. If the local replica has stopped
  // applying its log, it then writes a hole too, instead of waiting for that member.
  const wasLost = older !== undefined && isHole(older)
  if (position?.partition === replica.partition) {
    const isInLog = group.termAt(position.index) === position.term
    if (sinceIndex === undefined) return (hasRecord || isAbsent) && !wasLost ? 'later' : 'none'
    if (position.index > group.appliedIndex) return 'ahead'
    if (isInLog) return position.index >= sinceIndex ? 'same' : 'later'
    const follower = group.followers.find((each) => each.member === member)
    // Query this slave again later if it has stored the log up to `sinceIndex`, but has not applied that far. Its copy
    // of the record may be too old now, but will be recent enough once the slave learns of the commit.
    if (
      position.index < sinceIndex &&
      follower !== undefined &&
      follower.matchIndex >= sinceIndex &&
      !follower.isReceivingSnapshot
    )
      return 'later'
    // Query the member again later if the log position in its response cannot be verified, because the local log is
    // compacted past it. Exception (`isStuck`): the member lacks the record and waits for this master's snapshot, which
    // in turn waits for this repair.
    const isStuck = !hasRecord && (follower?.needsSnapshot === true || follower?.isReceivingSnapshot === true)
    if (position.index >= sinceIndex && group.termAt(position.index) === undefined && !isStuck) return 'later'
  } else if (position !== undefined && isAbsent && !wasLost) return 'unclear'
  if (!hasRecord) return 'none'
  if (remains.head !== undefined)
    return (headOf(storageKey, record)?.revision ?? 0) > remains.head.revision && position !== undefined
      ? 'unclear'
      : 'none'
  return position === undefined || position.partition === replica.partition ? 'none' : 'unclear'
}
