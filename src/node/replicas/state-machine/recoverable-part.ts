/** Determines which parts of logged writes a recovery can apply when they need lost values (`KvMachine.shouldSkip`). */
import { toRevision } from '../../../base/index.js'
import type { Bucket, Revision } from '../../../base/index.js'
import { locateKey, treeRecordKey, writeBucket } from '../../../core/kv/index.js'
import type { PartitionCounters, RetryableWrite, StoredValue } from '../../../core/kv/index.js'
import { bucketOf } from '../../../core/placement/index.js'
import { countRevisions } from '../../../../protocols/kv/index.js'
import type { Effects, LoggedWrite, Patch } from '../../../../protocols/kv/index.js'
import { UnreadableRecord } from './stored-values.js'
import { repeatableOf } from './write-needs.js'

/**
 * The members of a state machine that `recoverablePart` uses to decide how much of a logged write can still be applied
 * during a recovery from quorum loss. `KvMachine` implements this interface.
 */
export interface RecoveringMachine {
  readonly counts: PartitionCounters
  readonly revision: Revision
  readonly shouldSkip: ((needed: UnreadableRecord, write: RetryableWrite | Effects) => boolean) | undefined
  owns(bucket: Bucket): boolean
  prepare(bucket: Bucket, write: LoggedWrite): void
  peekRecord(bucket: Bucket, record: Uint8Array): StoredValue | undefined
}

/**
 * During a recovery from quorum loss, returns the part of a logged write that can still be applied although records are
 * damaged or missing.
 * @param skipped the buckets in which an entire write was skipped. This function adds to the set
 * @returns undefined if the whole write is skipped
 */
export function recoverablePart(
  write: LoggedWrite,
  machine: RecoveringMachine,
  skipped: Set<Bucket>
): LoggedWrite | undefined {
  // Skip the logged result of Redis commands (`effects`) if an earlier write to the bucket was skipped. The master
  // computed that result from a state that the bucket will now never have, so applying it would fabricate data.
  if (write.op === 'effects')
    return skipped.has(write.effects.bucket) ? undefined : { ...write, effects: applicable(write.effects, machine) }
  const bucket = writeBucket(write, bucketOf)
  const repeatable = repeatableOf(write)
  if (repeatable === undefined || bucket === undefined || !machine.owns(bucket)) return write
  try {
    machine.prepare(bucket, write)
    return write
  } catch (error) {
    if (!(error instanceof UnreadableRecord) || machine.shouldSkip?.(error, repeatable) !== true) throw error
    skipped.add(bucket)
    return undefined
  }
}

/**
 * Returns the logged changes of a program (a sequence of Redis commands), without the partial updates to records whose
 * content is lost. The other changes are kept, because later programs depend on them. The lost records stay lost, as if
 * they had been damaged after the program ran.
 */
function applicable(effects: Effects, machine: RecoveringMachine): Effects {
  const { bucket, database } = effects
  const fits = (record: Uint8Array, patch: Patch | undefined): boolean => {
    try {
      if (patch !== undefined && patch.keptStart + patch.keptEnd > 0) void machine.peekRecord(bucket, record)?.value
      return true
    } catch (error) {
      if (error instanceof UnreadableRecord && machine.shouldSkip?.(error, effects) === true) return false
      throw error
    }
  }
  if (!machine.owns(bucket)) return effects
  // Track the keys written so far: a batch may replace a lost key and then patch it, and that patch can be applied.
  const written = new Set<string>()
  const keys = effects.keys.filter(({ key, patch }) => {
    const { record, text } = locateKey(machine.counts, bucket, database, key)
    if (!written.has(text) && fits(record, patch)) written.add(text)
    return written.has(text)
  })
  // The logged revision may be too low now. If the recovery has skipped an earlier write, other writes that originally
  // failed may have succeeded and used up revisions.
  const revision = toRevision(Math.max(effects.result.revision, machine.revision + countRevisions(keys)))
  return {
    ...effects,
    result: { ...effects.result, revision },
    keys,
    trees: effects.trees.filter(({ id, patch }) => fits(treeRecordKey(database, id), patch))
  }
}
