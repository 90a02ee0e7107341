/** The commands behind the library's job queues. Redis has none of them. Durations are in ms. */
import { exponentialDelays } from '../../../base/index.js'
import { TIME_MS_MAX } from '../../../../protocols/kv/index.js'
import type { ByteString } from '../../../../protocols/kv/index.js'
import { CommandError, NOT_AN_INTEGER, SYNTAX, wrongArity } from '../errors.js'
import { OK } from '../reply.js'
import type { Reply } from '../reply.js'
import { JobQueue, queueKeysOf, STATE_TEXT_BYTES_MAX } from '../types/job-queue.js'
import type { JobState } from '../types/job-queue.js'
import { atLeast, parseDouble, parsePairs } from './arguments.js'
import { readCommand, writeCommand } from './command.js'
import type { Args, Command, Context } from './command.js'

/** The most jobs in a reply. Their tokens must fit into the 64 KiB by which a step may grow a full disk. */
const PAGE_JOB_COUNT_MAX = 256
/** A reply has at most this many bytes of jobs, or one job. */
const PAGE_BYTES = 256 * 1024
const TOKEN_BYTES_MAX = 64
/** A job fails when its lease has expired this often: it probably crashes its workers. */
const EXPIRY_COUNT_MAX = 20
/** After this many expiries, each further one delays the job at random. */
const UNDELAYED_EXPIRY_COUNT = 2
/** The backoff stops doubling at an hour. */
const BACKOFF_MS_MAX = 3_600_000

const parseMs = (arg: ByteString | undefined): number => Math.min(TIME_MS_MAX, atLeast(0, arg, NOT_AN_INTEGER))
const parseCount = (arg: ByteString | undefined, max: number): number => Math.min(max, atLeast(1, arg, NOT_AN_INTEGER))

function add(queue: JobQueue, [delay, attempts, backoff, ...pairs]: Args): Reply {
  const { timeMs } = queue
  const dueMs = timeMs + parseMs(delay)
  const state = { addedAt: timeMs, attempts: parseCount(attempts, Number.MAX_SAFE_INTEGER), backoff: parseMs(backoff) }
  const added = [...parsePairs(pairs, 'queue.add')].filter(([id]) => !queue.has(id))
  if (added.length > 0) queue.jobs.setAll(new Map(added))
  const states = added.map(([id]) => [id, state] as const)
  queue.put(queue.waiting, dueMs, states)
  return added.length
}

/** Moves jobs whose lease has expired to the front of the queue, or to `failed`. */
function reclaimExpired(queue: JobQueue, leaseMs: number, { host }: Context): void {
  const { active, timeMs } = queue
  for (let left = Math.min(PAGE_JOB_COUNT_MAX, active.rankOfScore(timeMs, true)); left > 0; left--) {
    const id = active.memberAt(0)
    const old = queue.readState(id)
    const state = { ...old, token: undefined, expiries: (old.expiries ?? 0) + 1 }
    active.deleteAt(0, 1)
    if (state.expiries >= EXPIRY_COUNT_MAX)
      queue.put(queue.failed, timeMs, [[id, { ...state, error: `the job's lease expired ${state.expiries} times` }]])
    else if (state.expiries <= UNDELAYED_EXPIRY_COUNT)
      queue.put(queue.waiting, Math.min(timeMs, state.addedAt), [[id, state]])
    // The random delay separates a job that crashes its worker from the jobs that were claimed with it.
    else queue.put(queue.waiting, timeMs + host.random.between(0, Math.min(leaseMs, BACKOFF_MS_MAX)), [[id, state]])
  }
}

function claim(queue: JobQueue, [token = '', lease, count]: Args, context: Context): Reply {
  const { waiting, active, timeMs } = queue
  const [leaseMs, countMax] = [parseMs(lease), Math.min(PAGE_JOB_COUNT_MAX, atLeast(0, count, NOT_AN_INTEGER))]
  if (token.length > TOKEN_BYTES_MAX) throw new CommandError(`LIMIT a token may have at most ${TOKEN_BYTES_MAX} bytes`)
  reclaimExpired(queue, leaseMs, context)
  const claimed: Array<[ByteString, JobState]> = []
  const page: Reply[] = []
  let left = Math.min(countMax, waiting.rankOfScore(timeMs, true))
  for (let bytes = 0; left > 0; left--) {
    const id = waiting.memberAt(claimed.length)
    const data = queue.jobs.get(id)
    bytes += id.length + (data?.length ?? 0)
    if (bytes > PAGE_BYTES && page.length > 0) break
    if (data === undefined) queue.delete(id)
    else {
      const state = queue.readState(id)
      claimed.push([id, { ...state, token }])
      page.push([id, data, state.failures ?? 0, state.addedAt])
    }
  }
  if (claimed.length > 0) waiting.deleteAt(0, claimed.length)
  queue.put(active, timeMs + leaseMs, claimed)
  const nextMs = Math.min(...[waiting, active].map((set) => (set.size === 0 ? Infinity : set.scoreAt(0))))
  return [nextMs > TIME_MS_MAX ? -1 : Math.max(0, Math.ceil(nextMs - timeMs)), page]
}

function renew(queue: JobQueue, [lease, ...pairs]: Args): Reply {
  if (pairs.length % 2 !== 0) throw new CommandError(wrongArity('queue.renew'))
  const expiryMs = queue.timeMs + parseMs(lease)
  const renewed = new Map<ByteString, number>()
  const replies: number[] = []
  for (let at = 0; at < pairs.length; at += 2) {
    const isHeld = queue.isHeld(pairs[at]!, pairs[at + 1]!)
    if (isHeld) renewed.set(pairs[at]!, expiryMs)
    replies.push(Number(isHeld))
  }
  if (renewed.size > 0) queue.active.setAll(renewed)
  return replies
}

/** The error rolls back the handler's writes, which are in the same program. */
function acknowledge(queue: JobQueue, [id = '', token = '']: Args): Reply {
  if (!queue.isHeld(id, token)) throw new CommandError('LEASELOST the job is not held under this token')
  queue.delete(id, [queue.active])
  return OK
}

function fail(queue: JobQueue, [id = '', token = '', message = '']: Args): Reply {
  if (!queue.isHeld(id, token)) return 0
  const { failures = 0, ...old } = queue.readState(id)
  const state = { ...old, failures: failures + 1, token: undefined, error: message.slice(0, STATE_TEXT_BYTES_MAX) }
  const delayMs = Math.max(old.backoff, exponentialDelays(old.backoff, BACKOFF_MS_MAX)(failures + 1))
  queue.active.delete(id)
  if (state.failures >= state.attempts) queue.put(queue.failed, queue.timeMs, [[id, state]])
  else queue.put(queue.waiting, queue.timeMs + delayMs, [[id, state]])
  return 1
}

function retry(queue: JobQueue, [id = '']: Args): Reply {
  if (!queue.failed.delete(id)) return 0
  const { addedAt, attempts, backoff } = queue.readState(id)
  queue.put(queue.waiting, queue.timeMs, [[id, { addedAt, attempts, backoff }]])
  return 1
}

const remove = (queue: JobQueue, [id = '']: Args): Reply => Number(queue.delete(id))

function countJobs({ waiting, active, failed, timeMs }: JobQueue): Reply {
  const dueCount = waiting.rankOfScore(timeMs, true)
  return [dueCount, waiting.size - dueCount, active.size, failed.size]
}

/** Lists the newest first, so that a loop that retries each job ends even if they fail again. */
function listFailed(queue: JobQueue, [count, ...cursor]: Args): Reply {
  const { failed } = queue
  const countMax = parseCount(count, PAGE_JOB_COUNT_MAX)
  let rank = failed.size
  if (cursor.length > 0) {
    const score = parseDouble(cursor[0]!)
    if (score === undefined || cursor.length !== 2) throw new CommandError(SYNTAX)
    rank = failed.rankOf(score, cursor[1]!)
  }
  const page: Reply[] = []
  for (let bytes = 0; rank > 0 && page.length < countMax;) {
    const id = failed.memberAt(--rank)
    const data = queue.jobs.get(id) ?? 'null'
    const { failures = 0, addedAt, error = '' } = queue.readState(id)
    bytes += id.length + data.length + error.length
    if (bytes > PAGE_BYTES && page.length > 0) break
    page.push([id, data, failures, addedAt, String(failed.scoreAt(rank)), error])
  }
  return page
}

/** Declares commands whose first argument is the prefix of a queue's keys. `run` gets the other arguments. */
const onQueue =
  (declare: typeof readCommand) =>
  (usage: string, arity: number, summary: string, run: typeof claim): Command =>
    declare(
      usage,
      arity,
      summary,
      (prefix, args, context) => run(new JobQueue(prefix, context.keys), args.slice(1), context),
      { keys: ([prefix = '']) => queueKeysOf(prefix) }
    )
const [read, write] = [onQueue(readCommand), onQueue(writeCommand)]

export const QUEUE_COMMANDS: readonly Command[] = [
  write('QUEUE.ADD prefix delay attempts backoff id data [id data ...]', -7, 'Adds the jobs whose ids are new', add),
  write('QUEUE.CLAIM prefix token lease count', 5, 'Leases jobs that are due', claim),
  write('QUEUE.RENEW prefix lease id token [id token ...]', -5, 'Renews the leases of jobs', renew),
  write('QUEUE.ACK prefix id token', 4, 'Completes a leased job', acknowledge),
  write('QUEUE.FAIL prefix id token message', 5, 'Records a failed attempt of a leased job', fail),
  write('QUEUE.RETRY prefix id', 3, 'Moves a failed job back into its queue', retry),
  write('QUEUE.REMOVE prefix id', 3, 'Deletes a job in any state', remove),
  read('QUEUE.COUNTS prefix', 2, 'Counts the waiting, delayed, active and failed jobs', countJobs),
  read('QUEUE.FAILED prefix count [time id]', -3, 'Returns failed jobs, newest first', listFailed)
]
