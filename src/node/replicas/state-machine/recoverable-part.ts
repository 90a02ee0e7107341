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
 * The part of a state machine that `recoverablePart` needs during a quorum-loss recovery. `KvMachine` implements it.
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
 * Returns the part of a write that can be applied.
 * @param skipped the buckets in which an entire write was skipped. This function adds to the set
 * @returns undefined if the write is skipped
 */
export function recoverablePart(
  write: LoggedWrite,
  machine: RecoveringMachine,
  skipped: Set<Bucket>
): LoggedWrite | undefined {
  // Skip a program's effects if an earlier write to the bucket was skipped. They were computed for a state that the
  // bucket will never have, so applying them would fabricate data.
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
 * Returns a program's effects without its patches to lost records. The rest is kept, because later programs depend on
 * it. The records stay lost, as if they had been damaged after the program ran.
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
  // Raise the revision if needed: after a skipped write, other writes that originally failed may have succeeded and
  // used up revisions.
  const revision = toRevision(Math.max(effects.result.revision, machine.revision + countRevisions(keys)))
  return {
    ...effects,
    result: { ...effects.result, revision },
    keys,
    trees: effects.trees.filter(({ id, patch }) => fits(treeRecordKey(database, id), patch))
  }
}
