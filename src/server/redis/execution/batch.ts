/** Executes jobs with one call of the store (`../DESIGN.md`, "From commands to programs"). */
import { keyText } from '../../../base/index.ts'
import { OK } from '../../../core/redis/index.ts'
import type { ErrorReply, Protocol } from '../../../core/redis/index.ts'
import type { Failed, ProgramResponse, TransactionResponse } from '../../../ports/index.ts'
import type {
  OperationResult,
  ProgramMessage,
  ProgramStep,
  ProgramStop,
  StepCheck
} from '../../../../protocols/kv/index.ts'
import { REPLY_LOST, failureReply, tryAgain, WRONG_TYPE_REPLY } from '../errors.ts'
import { programReply, replyBytes } from '../resp/outgoing.ts'
import type { Reply } from '../resp/outgoing.ts'
import { isPlain, stepTag, wordsOf } from './action.ts'
import type { Action, Plain } from './action.ts'
import type { RetryingStore } from './retrying-store.ts'

/** A unit of work of a Redis connection: one command, or all commands of a `MULTI` … `EXEC` transaction. */
export interface Job {
  /**
   * The handle through which this command's client accesses the key-value store. All commands of a batch have the same
   * handle and the same protocol version.
   */
  readonly store: RetryingStore
  readonly protocol: Protocol
  readonly actions: readonly Action[]
  /**
   * If this job is an `EXEC`: the checks that its `WATCH`ed keys are unchanged. Undefined for any other command. An
   * `EXEC` replies with one element for each of `actions`.
   */
  readonly watched: readonly StepCheck[] | undefined
  /** The sequence number of this job's Redis command among the commands of its client connection. */
  readonly order: number
  /** When this job's Redis command was read from the connection, by `performance.now()`. */
  readonly sinceMs: number
  /** If the job's script declares no keys: the first key that it accessed, which then determines the bucket. */
  foundKey?: Uint8Array | undefined
  /** Whether the job is known to access keys of database 0 with different hash tags. */
  hasUntaggedKeys?: boolean
  /** Whether the job (see `isDivisible`) could not run atomically, and has to run key by key. */
  needsFanOut?: boolean
  /** The replies to the commands that this node has run for the job's scripts. */
  replies?: ProgramStep['originReplies'] | undefined
  /** How many cross-bucket commands the job's scripts have called. A loop over `SCAN` counts once. */
  scriptCommandCount?: number | undefined
  /** How often the key listings (`KEYS`, `SCAN`) in `replies` became stale and had to be run again. */
  relistCount?: number | undefined
  /** The messages that the job's scripts have published. Set before `done` is called. */
  messages?: ProgramMessage[] | undefined
  /** Whether the job is an `EXEC` with a `PUBLISH`. */
  readonly hasMessages?: boolean
  done(reply: Reply): void
}

export type Outcome =
  /**
   * The replies to the batch's commands, or only to the first few. Any remaining commands have changed nothing, and
   * `stop` says why they did not run.
   */
  | {
      readonly kind: 'replies'
      readonly replies: readonly Reply[]
      readonly stop?: ProgramStop | undefined
      readonly hasOffers?: boolean
    }
  /** The batch of Redis commands has changed nothing, and must be retried with only its first `count` commands. */
  | { readonly kind: 'fewer'; readonly count: number }
  | { readonly kind: 'failed'; readonly reply: ErrorReply }

export interface Attempt {
  readonly outcome: Outcome
  /**
   * The size in bytes of the replies that this attempt to execute a batch has returned. Undefined if it returned none.
   */
  readonly fetchedBytes: number | undefined
}

/** The most keys of an `MGET` that is read without a program, and so without a limit on its work. */
const LOCAL_KEY_COUNT_MAX = 1024
const NONE: readonly never[] = []
const READ_LOST = tryAgain('the reply was lost')

export const isWrite = ({ actions }: Job): boolean => actions.some((action) => action.isWrite)

export const firstKey = ({ watched, actions, foundKey }: Job): Uint8Array | undefined =>
  watched?.[0]?.key ?? actions.find(({ keys }) => keys.length > 0)?.keys[0] ?? foundKey

/** Whether the job is a command such as `MGET` or `MSET` outside `MULTI`, which can also be executed key by key. */
export const isDivisible = ({ watched, actions }: Job): boolean =>
  watched === undefined && actions[0]?.fanOut !== undefined

/** Whether the job is an `MGET` or `EXISTS` of several tags outside `MULTI`. The store serves those without locks. */
export function isLockFreeRead(job: Job): boolean {
  if (job.hasUntaggedKeys !== true || job.watched !== undefined) return false
  const [name] = wordsOf(job.actions[0]!)
  return name === 'mget' || name === 'exists'
}

export const stepOf = (database: number, job: Job): ProgramStep => ({
  commands: job.actions.map(wordsOf),
  isTransaction: job.watched !== undefined,
  checks: job.watched ?? NONE,
  tag: stepTag(database, firstKey(job)),
  originReplies: job.replies ?? NONE
})

type BatchOptions = Readonly<Record<'isOrdered' | 'staysInPartition' | 'isCombined', boolean>>

/** Makes one attempt to execute a batch. `done` is called once. */
export function runBatch(
  database: number,
  jobs: readonly Job[],
  options: BatchOptions,
  done: (attempt: Attempt) => void
): void {
  const { store, watched, actions } = jobs[0]!
  const end = (outcome: Outcome): void => {
    done({ outcome, fetchedBytes: outcome.kind === 'replies' ? replyBytes(outcome.replies) : undefined })
  }
  if (options.isOrdered || options.isCombined) return runAsProgram(database, jobs, options, end)
  const operations = plainOperations(jobs)
  if (operations !== undefined)
    store.transact({ database, checks: NONE, operations, onFailure: 'abort' }, (reply) => {
      end(toTransactionOutcome(operations, reply))
    })
  else if (jobs.length === 1 && watched === undefined && isShortMultiGet(actions[0]!))
    store.tryGetAll(database, actions[0]!.keys, (values) => {
      if (values === undefined) runAsProgram(database, jobs, options, end)
      else end({ kind: 'replies', replies: [values] })
    })
  else runAsProgram(database, jobs, options, end)
}

const isShortMultiGet = ({ command, keys }: Action): boolean =>
  !isPlain(command) && command[0] === 'mget' && keys.length <= LOCAL_KEY_COUNT_MAX

function runAsProgram(
  database: number,
  jobs: readonly Job[],
  { isOrdered, staysInPartition, isCombined }: BatchOptions,
  end: (outcome: Outcome) => void
): void {
  const { store, protocol } = jobs[0]!
  const scripts = collectScripts(jobs)
  const steps = jobs.map((job) => stepOf(database, job))
  const hasMessages = jobs.some((job) => job.hasMessages === true)
  const hasUntaggedKeys = isCombined || jobs.some((job) => job.hasUntaggedKeys === true)
  store.run(
    {
      database,
      protocol,
      steps,
      scripts,
      permissions: scripts[0]?.permissions,
      isOrdered,
      hasMessages,
      hasUntaggedKeys,
      isPipeline: isCombined,
      staysInPartition
    },
    (reply) => {
      if (reply.kind === 'ran')
        for (const message of reply.messages) (jobs[message.step]!.messages ??= []).push(message)
      end(toProgramOutcome(jobs.length, reply))
    }
  )
}

function collectScripts(jobs: readonly Job[]): ReadonlyArray<NonNullable<Action['script']>> {
  let scripts: Map<string, NonNullable<Action['script']>> | undefined
  for (const { actions } of jobs)
    for (const { script } of actions)
      if (script !== undefined && scripts?.has(script.sum) !== true) (scripts ??= new Map()).set(script.sum, script)
  return scripts === undefined ? NONE : [...scripts.values()]
}

/**
 * Converts the jobs to the operations of one store transaction, which costs less than running them in the Redis command
 * interpreter. Undefined unless all jobs are plain reads (`GET`), or all are plain writes (`SET`, `DEL`).
 */
function plainOperations(jobs: readonly Job[]): Plain[] | undefined {
  const writes = isWrite(jobs[0]!)
  const operations: Plain[] = []
  for (const { watched, actions } of jobs) {
    const action = actions[0]!
    if (watched !== undefined || !isPlain(action.command) || action.isWrite !== writes) return undefined
    operations.push(action.command)
  }
  return writes && deletesOwnKey(operations) ? undefined : operations
}

/**
 * Whether the operations set a key and also delete it. Run as one transaction, they might have no net effect, and a
 * client that has a `WATCH` on the key would not notice the writes.
 */
function deletesOwnKey(operations: readonly Plain[]): boolean {
  if (operations.every(({ op }) => op === operations[0]?.op)) return false
  const written = new Set(operations.flatMap(({ op, key }) => (op === 'set' ? keyText(key) : NONE)))
  return operations.some(({ op, key }) => op === 'delete' && written.has(keyText(key)))
}

function toTransactionOutcome(operations: readonly Plain[], reply: TransactionResponse): Outcome {
  if (reply.kind === 'committed')
    return { kind: 'replies', replies: operations.map((each, at) => plainReply(each, reply.results?.[at])) }
  if (reply.kind !== 'failed') return { kind: 'fewer', count: Math.max(1, operations.length >> 1) } // too many values: retry with half
  return reply.detail.code === 'wrong_type'
    ? { kind: 'replies', replies: [WRONG_TYPE_REPLY] }
    : toFailureOutcome(operations.length, reply)
}

function plainReply({ op }: Plain, result: OperationResult | undefined): Reply {
  if (op === 'set') return OK
  if (result === undefined) return op === 'get' ? READ_LOST : REPLY_LOST
  if (result.kind === 'delete') return Number(result.deleted)
  return result.kind === 'value' ? result.value : result.kind === 'collection' ? WRONG_TYPE_REPLY : null
}

function toProgramOutcome(jobCount: number, reply: ProgramResponse): Outcome {
  if (reply.kind === 'failed') return toFailureOutcome(jobCount, reply)
  const { replies, stop, hasOffers } = reply
  return { kind: 'replies', replies: replies.map(programReply), stop, hasOffers }
}

function toFailureOutcome(jobCount: number, { detail }: Failed): Outcome {
  // Retry with half the batch after errors that may affect only some jobs. Deletes succeed on a full disk, a lost value
  // fails only its readers, and commands whose keys a partition split has separated can run in separate batches.
  const maySpareSome = ['batch_too_large', 'disk_full', 'value_lost', 'keys_apart'].includes(detail.code)
  return maySpareSome && jobCount > 1
    ? { kind: 'fewer', count: jobCount >> 1 }
    : { kind: 'failed', reply: failureReply(detail) }
}
