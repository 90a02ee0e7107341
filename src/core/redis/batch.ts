/**
 * Runs a batch: Redis commands of several clients, which the node that received them has combined into one request to
 * the master (`DESIGN.md`, "Batches").
 */
import { SKIPPED_CALL, wordsBytes } from '../../../protocols/kv/index.ts'
import type { ByteString, Program, ProgramOutput } from '../../../protocols/kv/index.ts'
import type { Host } from './commands/command.ts'
import { WorkLimitError } from './errors.ts'
import { PROGRAM_BUDGET, runProgram } from './run.ts'
import type { Conditions } from './run.ts'
import { ChangeMerger } from './storage/changes.ts'
import type { Changes, Keyspace } from './storage/keyspace.ts'

export interface BatchConditions {
  readonly forCall: Conditions
  /** The partition's newest revision. */
  readonly revision: number
  /**
   * The batch runs no further Redis calls once the estimated size of its changes and replies reaches this many bytes.
   */
  readonly bytesMax: number
  /** Whether the batch accepts only calls that remove data and add none. Any other call fails as `disk-full`. */
  readonly mustShrink: boolean
  /**
   * Whether an exception that was thrown while reading a record or the time should only skip the call that caused it.
   * Any other exception is rethrown.
   */
  readonly isCallError: (error: unknown) => boolean
  /** Deduplicates the calls that have an idempotency key. */
  readonly retries?: CallDeduplicator
}

export interface CallDeduplicator {
  /** Called before each call. @returns the call's output, if it must not run */
  begin(call: Program): ProgramOutput | undefined
  /** Called once that call is certain to be logged. */
  record(replies: readonly ByteString[], revision: number): void
}

/**
 * Runs a batch: Redis calls of several clients that were combined into one program. Runs each call as a program of its
 * own, and merges their changes. A call that does not complete is undone and skipped.
 * @returns `disk-full` if nothing may be logged for lack of space
 */
export function runBatch(
  batch: Program,
  keys: Keyspace,
  host: Host,
  conditions: BatchConditions
): { readonly output: ProgramOutput; readonly changes: Changes } | 'disk-full' {
  const { bucket, database, protocol, scripts, callLengths = [] } = batch
  const merger = new ChangeMerger()
  keys.beginProgram(conditions.revision, bucket) // the effects name this bucket even if no call runs
  const replies: ByteString[] = []
  const workMax = keys.work.spent + PROGRAM_BUDGET.work
  let { revision } = conditions
  let [end, replyBytes, diskFullStepCount] = [0, 0, 0]
  const revisions = callLengths.map((length) => {
    const steps = batch.steps.slice(end, (end += length))
    if (length === 0 || merger.bytes + replyBytes >= conditions.bytesMax || keys.work.spent >= workMax) return undefined
    keys.beginProgram(revision, bucket)
    const result = runCall({ bucket, database, protocol, steps, scripts }, keys, host, conditions)
    if (result === 'disk-full') diskFullStepCount += length
    if (typeof result === 'string' || replyBytes + wordsBytes(result) > PROGRAM_BUDGET.bytes) {
      keys.undoProgram()
      return undefined
    }
    replies.push(...result)
    replyBytes += wordsBytes(result)
    revision = keys.mergeChanges(merger)
    conditions.retries?.record(result, revision)
    return revision
  })
  if (replies.length === 0 && (conditions.mustShrink || diskFullStepCount === batch.steps.length)) return 'disk-full'
  const revisionOffsets = Buffer.from(revisions.map((each) => (each === undefined ? SKIPPED_CALL : revision - each)))
  return {
    output: { replies, messages: [], stop: undefined, revisionOffsets },
    changes: keys.takeMergedChanges(merger, revision)
  }
}

/** Runs one call of a batch. Returns its replies, or the reason why it must be undone. */
function runCall(
  call: Program,
  keys: Keyspace,
  host: Host,
  { forCall, mustShrink, isCallError, retries }: BatchConditions
): readonly ByteString[] | 'disk-full' | 'incomplete' {
  try {
    const output = retries?.begin(call) ?? runProgram(call, keys, host, forCall)
    if (output === 'disk-full' || (mustShrink && !keys.hasOnlyRemoved)) return 'disk-full'
    return output.stop === undefined && output.messages.length === 0 ? output.replies : 'incomplete'
  } catch (error) {
    if (error instanceof WorkLimitError) return 'incomplete' // the call is resent alone, to run in the worker
    if (isCallError(error)) return 'incomplete'
    throw error
  }
}
