import { BUCKET_COUNT } from '../../../base/index.ts'
import { bytesOf, errorReply, isError, isListing, isSameCommand } from '../../../core/redis/index.ts'
import type { ErrorReply } from '../../../core/redis/index.ts'
import { stepBytes, TRANSACTION_OPERATION_COUNT_MAX } from '../../../../protocols/kv/index.ts'
import type { OriginReply, ProgramStop } from '../../../../protocols/kv/index.ts'
import { isTransient, tryAgain } from '../errors.ts'
import type { RedisNode } from '../options.ts'
import { programReply, replyBytes } from '../resp/outgoing.ts'
import type { Reply } from '../resp/outgoing.ts'
import { actionBytes, isPlain, wordsOf } from './action.ts'
import { firstKey, isDivisible, isLockFreeRead, isWrite, runBatch, stepOf } from './batch.ts'
import type { Attempt, Job, Outcome } from './batch.ts'
import { COMBINED_COUNT_MAX, planBatch } from './batch-plan.ts'
import { WINDOW_KEY_COUNT } from './fan-out.ts'
import type { CompositeJob } from './fan-out.ts'
import { countEarlierPages, runWithPrefetch } from './scan-prefetch.ts'

/** Once a batch of Redis commands has this many bytes, no further command or transaction is added to it. */
const BATCH_BYTES_MAX = 256 * 1024
/**
 * A batch mixes reads with writes only if at least this many jobs are ready to be sent. Otherwise reads get their own
 * batches, so that their replies stay out of the Raft log.
 */
const MIXED_COUNT_MIN = 8
/** After a batch of reads whose replies total at most this many bytes, the next batch may hold more commands. */
const SMALL_REPLIES_BYTES = 8 * 1024
/**
 * The maximum number of cross-bucket commands, such as `SCAN`, that the Lua scripts of one command or transaction may
 * call. After each such call, the scripts are rerun from the start. A loop over `SCAN` counts once.
 */
const SCRIPT_COMMAND_COUNT_MAX = 64
/**
 * How often the `KEYS` or `SCAN` calls in one script or transaction may be rerun because their results became stale:
 * after a failover, a flush of the database, or very many writes. After that, the client gets an error.
 */
const RELIST_COUNT_MAX = 8
const TOO_MANY_CHANGES = tryAgain(
  'the database changes faster than it can be listed; use a pattern with a prefix, or SCAN'
)
const OVERDUE = errorReply('LOADING the command has waited too long behind others that failed; nothing was changed')
const KEY_NOT_ALLOWED = errorReply('INTERNAL a command that may use any key has stopped at one; nothing was changed')
const TOO_MANY_SCRIPT_COMMANDS = errorReply(
  `LIMIT a script may call commands such as SCAN, KEYS and INFO at most ${SCRIPT_COMMAND_COUNT_MAX} times; nothing was changed; call them from the client`
)

/** A command whose reply a script needs before it can continue. For a `SCAN`, `scanCountMin` is the minimum `COUNT`. */
export type CommandStop = ProgramStop & { readonly kind: 'command'; readonly scanCountMin: number }

/** What a job needs from its client connection. */
export interface JobHost {
  /**
   * Runs a cross-bucket command, such as `SCAN`, that the job's script has stopped at. `done` gets the reply in RESP2,
   * and is never called synchronously.
   */
  runScriptCommand(job: Job, database: number, stop: CommandStop, done: (reply: OriginReply) => void): void
}

/** What a `CommandLane` needs from its client connection. */
export interface LaneHost {
  readonly jobHost: JobHost
  readonly node: Pick<RedisNode, 'isSinglePartition'>
  /** About how many keys a batch may write without overloading the cluster. */
  readonly writeShare: number
  /**
   * How many of the lane's next `jobs` come before the first that must wait for an earlier write outside the lane. If
   * that is 0, the host calls `lane.resume` later.
   */
  countReady(lane: CommandLane, jobs: readonly CompositeJob[]): number
  /**
   * Whether `lane` must wait before it runs these commands (`jobs`) as its next batch. If so, the implementer calls
   * `lane.resume` later.
   */
  mustWait(lane: CommandLane, jobs: readonly CompositeJob[]): boolean
  /**
   * Whether the next batch of this lane must run after the blocking commands, such as `BLPOP`, that this connection's
   * earlier writes have unblocked (`ProgramRequest.isOrdered`).
   */
  takeOrdering(lane: CommandLane, jobs: readonly CompositeJob[]): boolean
  /**
   * Whether the reply budget has room for a reply from a read-only batch. If not, the reply is discarded, the host
   * calls `lane.resume` later, and the remaining keys are read again.
   * @param order the sequence number of the command
   */
  admitsReply(lane: CommandLane, order: number, replyBytes: number): boolean
  /** Called when one attempt to execute a batch of commands from `lane` has ended. */
  onAttemptEnded(lane: CommandLane, attempt: Attempt): void
  /**
   * Called when a lane has no jobs left. The lane is not used again.
   * @param failure the error with which its last batch has failed, if any
   */
  onLaneEmpty(lane: CommandLane, failure?: ErrorReply): void
  /** Takes back all jobs of a lane, because the first has to run elsewhere. The lane is not used again. */
  reroute(lane: CommandLane, jobs: readonly CompositeJob[]): void
}

/**
 * Fails a queued job if it is past its timeout and `failure`, the preceding command's error, is transient. Otherwise,
 * during an outage, each queued batch would wait for a full timeout in turn.
 * @returns whether the job was failed
 */
export function failIfOverdue(job: Job, failure: ErrorReply): boolean {
  const isOverdue = isTransient(failure) && performance.now() - job.sinceMs >= job.store.timeoutMs
  if (isOverdue) job.done(OVERDUE)
  return isOverdue
}

/**
 * An ordered queue of one connection's commands (jobs) on one bucket, or on a whole database. One batch is in flight
 * at a time, and the jobs queued meanwhile form the next.
 */
export class CommandLane {
  readonly database: number
  readonly id: number
  readonly #host: LaneHost
  #jobs: CompositeJob[]
  /**
   * The most jobs that the next batch may have. The limit shrinks after a batch fails or stops early. It doubles after
   * a successful batch that was full or read few bytes.
   */
  countMax: number

  /** Creates a lane with its first command. Nothing runs until `resume` is called. */
  constructor(host: LaneHost, database: number, id: number, first: CompositeJob) {
    this.#host = host
    this.database = database
    this.id = id
    this.#jobs = [first]
    this.countMax = this.#countLimit
  }

  /** The sequence number of the oldest command in this lane. */
  get firstOrder(): number {
    return this.#jobs[0]!.order
  }

  /** The first key of the oldest command in this lane. */
  get firstKey(): Uint8Array | undefined {
    return firstKey(this.#jobs[0]!)
  }

  /** The sequence number of the lane's next write. Infinity if it has none. */
  get firstWriteOrder(): number {
    return this.#jobs.find(isWrite)?.order ?? Infinity
  }

  add(job: CompositeJob): void {
    this.#jobs.push(job)
  }

  /**
   * Removes the completed jobs from the queue, and begins the next batch.
   * @param doneCount how many jobs at the head of the queue have received their replies
   */
  resume(doneCount = 0): void {
    if (doneCount === this.#jobs.length) return this.#host.onLaneEmpty(this)
    if (doneCount > 0) this.#jobs.splice(0, doneCount)
    const jobs = this.#jobs.slice(0, this.#batchCount())
    const plan = jobs.length > 1 && this.#mayCombine ? planBatch(jobs) : undefined
    if (plan !== undefined) jobs.length = plan.count
    const readyCount = this.#host.countReady(this, jobs)
    if (readyCount < jobs.length) jobs.length = readyCount
    if (readyCount === 0 || this.#host.mustWait(this, jobs)) return
    // A batch with `WATCH`ed keys must also wait for blocking commands, such as `BLPOP`, that a write has just
    // unblocked. That includes those of other connections, because they may change a watched key.
    const isOrdered = this.#host.takeOrdering(this, jobs) || jobs.some(({ watched }) => (watched?.length ?? 0) > 0)
    const options = { isOrdered, staysInPartition: this.id < BUCKET_COUNT, isCombined: plan?.isCombined === true }
    runBatch(this.database, jobs, options, (attempt) => {
      this.#onBatchEnded(jobs, attempt)
    })
  }

  /** Fails the first `count` jobs with `failure`, and the overdue ones behind them. Continues with the rest. */
  resumeAfter(failure: ErrorReply, count: number): void {
    let doneCount = 0
    for (const job of this.#jobs) {
      if (doneCount < count) job.done(failure)
      else if (!failIfOverdue(job, failure)) break
      doneCount++
    }
    if (doneCount === this.#jobs.length) this.#host.onLaneEmpty(this, failure)
    else this.resume(doneCount)
  }

  get #isSpread(): boolean {
    return this.database === 0 && !this.#host.node.isSinglePartition()
  }

  get #mayCombine(): boolean {
    return this.id >= BUCKET_COUNT && this.#isSpread
  }

  get #countLimit(): number {
    return this.#mayCombine ? COMBINED_COUNT_MAX : TRANSACTION_OPERATION_COUNT_MAX
  }

  #batchCount(): number {
    const jobs = this.#jobs
    if (jobs.length === 1) return 1
    const first = jobs[0] as Job
    const isFirstWrite = isWrite(first)
    // Mixes reads and writes only if the batch starts with a write. Execution of a mixed batch stops before a large
    // read. That read then starts the next batch, which must be read-only to keep its reply out of the Raft log.
    const mixes = isFirstWrite && Math.min(jobs.length, this.countMax) >= MIXED_COUNT_MIN
    const countMax = Math.min(this.countMax, this.#countLimit, this.#host.writeShare)
    let [count, bytes] = [0, 0]
    for (const job of jobs) {
      for (const action of job.actions) bytes += actionBytes(action)
      const fits = bytes <= BATCH_BYTES_MAX && count < countMax
      const isAlike = job.store === first.store && job.protocol === first.protocol
      if (count > 0 && (!fits || !isAlike || (!mixes && isWrite(job) !== isFirstWrite))) break
      if (isFirstWrite && isLockFreeRead(job) && !this.#host.node.isSinglePartition()) break
      count++
    }
    return count
  }

  #onBatchEnded(jobs: readonly CompositeJob[], attempt: Attempt): void {
    const { outcome } = attempt
    this.#host.onAttemptEnded(this, attempt)
    if (exceedsLimit(jobs, outcome) && this.#mayFanOut(jobs[0]!) && this.#tryFanOut(0)) return
    switch (outcome.kind) {
      case 'replies':
        return this.#deliverReplies(jobs, outcome)
      case 'fewer':
        this.countMax = outcome.count
        return this.resume()
      case 'failed':
        return this.resumeAfter(outcome.reply, jobs.length)
    }
  }

  /**
   * Gives each command or transaction in a batch its reply. The replies of reads are checked against the memory budget
   * for replies one by one: it may admit a reply that can be sent at once, but not later ones that must be buffered.
   */
  #deliverReplies(jobs: readonly CompositeJob[], { replies, stop }: Outcome & { readonly kind: 'replies' }): void {
    const canBePutOff = !jobs.some(isWrite)
    for (let at = 0; at < replies.length; at++) {
      const [job, reply] = [jobs[at]!, replies[at] as Reply]
      if (canBePutOff && isError(reply) && this.#tryFanOut(at)) return
      if (canBePutOff && !this.#host.admitsReply(this, job.order, replyBytes(reply))) {
        this.#jobs.splice(0, at)
        this.countMax = Math.max(1, at)
        return
      }
      job.done(reply)
    }
    if (stop !== undefined) {
      this.#jobs.splice(0, replies.length)
      this.countMax = Math.max(1, replies.length)
      return this.#onProgramStopped(this.#jobs[0]!, stop)
    }
    if (jobs.length >= this.countMax || (canBePutOff && replyBytes(replies) <= SMALL_REPLIES_BYTES))
      this.countMax = Math.min(this.#countLimit, 2 * this.countMax)
    this.resume(jobs.length)
  }

  /**
   * Handles a batch of Redis commands whose execution stopped early at `job`, for example because the job's Lua script
   * accessed an undeclared key, or called a command that spans several buckets.
   */
  #onProgramStopped(job: CompositeJob, stop: ProgramStop): void {
    if (stop.kind === 'key') {
      if (job.hasUntaggedKeys === true) return this.resumeAfter(KEY_NOT_ALLOWED, 1)
      if (firstKey(job) !== undefined) {
        job.hasUntaggedKeys = true
        job.replies = job.scriptCommandCount = undefined // a listing may lack the writes of earlier commands
        return this.#host.reroute(this, this.#jobs)
      }
      job.foundKey = bytesOf(stop.words[0] ?? '') // a job without keys runs alone, so its bucket need not be the lane's
    }
    if (stop.kind !== 'command') return this.resume()
    if (job.replies?.some(({ command }) => isSameCommand(command, stop.words)) === true) {
      job.relistCount = (job.relistCount ?? 0) + 1
      if (job.relistCount > RELIST_COUNT_MAX) return this.resumeAfter(TOO_MANY_CHANGES, 1)
      job.replies = job.scriptCommandCount = undefined
    }
    const { replies = [] } = job
    const listingCount = job.actions.filter(({ command }) => !isPlain(command) && isListing(command[0])).length
    const earlierCount = countEarlierPages(replies, stop.words)
    job.scriptCommandCount = (job.scriptCommandCount ?? 0) + Number(earlierCount === 0)
    if (job.scriptCommandCount > SCRIPT_COMMAND_COUNT_MAX + listingCount)
      return this.resumeAfter(TOO_MANY_SCRIPT_COMMANDS, 1)
    runWithPrefetch(
      stop.words,
      { earlierCount, stepBytes: stepBytes(stepOf(this.database, job)) },
      (words, scanCountMin, done) =>
        this.#host.jobHost.runScriptCommand(job, this.database, { ...stop, words, scanCountMin }, done),
      (fetched) => {
        // A transient error fails the client's whole command or transaction, and is not passed to the script. Such an
        // error promises that nothing changed, which would be false if the script rethrew it after writing.
        const given = programReply(fetched[0]!.reply)
        if (isError(given) && isTransient(given)) return this.resumeAfter(given, 1)
        job.replies = [...replies, ...fetched]
        this.resume()
      }
    )
  }

  /** Whether a command that exceeds a limit may give up its atomicity (`docs/reference/redis.md`, "Limits"). */
  #mayFanOut({ hasUntaggedKeys, actions: [action] }: Job): boolean {
    if (action === undefined || action.keys.length <= WINDOW_KEY_COUNT) return hasUntaggedKeys === true
    return hasUntaggedKeys === true || this.#isSpread || !wordsOf(action)[0]!.startsWith('mset')
  }

  /**
   * Replaces a command such as `MGET` by one job for each key. That is needed if it is too large to be atomic. The
   * jobs before `at` must have their replies.
   * @returns false if the command cannot be divided
   */
  #tryFanOut(at: number): boolean {
    const job = this.#jobs[at]!
    if (!isDivisible(job)) return false
    job.needsFanOut = true
    this.#host.reroute(this, this.#jobs.slice(at))
    return true
  }
}

/** Whether the batch is a single job, and has failed with a `LIMIT` error. */
function exceedsLimit(jobs: readonly Job[], outcome: Outcome): boolean {
  if (jobs.length > 1 || outcome.kind === 'fewer') return false
  const reply = outcome.kind === 'failed' ? outcome.reply : outcome.replies[0]
  return reply !== undefined && isError(reply) && reply.text.startsWith('LIMIT')
}
