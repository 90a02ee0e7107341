import { givenValueBytes, TRANSACTION_OPERATION_COUNT_MAX } from '../../../../protocols/kv/index.js'
import { INVALID, isTransient, tryAgain } from '../errors.js'
import { replyBytes } from '../resp/reply.js'
import type { ErrorReply, Reply } from '../resp/reply.js'
import { Batch, isWrite, WITHHELD_BYTES_MAX } from './batch.js'
import type { Attempt, BatchHost, Job } from './batch.js'
import { spreadJobs } from './spread.js'
import type { WholeJob } from './spread.js'

/** No job is added to a batch whose keys and values have this many bytes. */
const BATCH_BYTES_MAX = 256 * 1024
/** With fewer jobs to choose from, reads and writes get batches of their own. A batch of both takes two rounds, too. */
const MIXED_COUNT_MIN = 8
const CONTENDED = tryAgain('other clients kept changing the keys while the command was being worked out')
const OVERDUE = tryAgain('the command has waited too long behind others that failed')

/** What differs between a connection's lanes and those of hot keys. */
export interface LaneHost extends BatchHost {
  /**
   * Whether the host takes care of these jobs, or lets them wait. It then calls `resume`, and says which of the two it
   * has done.
   */
  intercepts(lane: Lane, jobs: readonly WholeJob[]): boolean
  /**
   * Whether a reply from a batch that only reads can be kept. If not, the host calls `resume` later, and the remaining
   * keys are read again.
   */
  keeps(lane: Lane, order: number, replyBytes: number): boolean
  /** An attempt has ended. */
  tried(lane: Lane, attempt: Attempt): void
  /** The lane has no jobs left, and is not used again. */
  emptied(lane: Lane): void
}

/**
 * Jobs on keys of one bucket that take effect in their order. One batch is under way at a time, and all that has
 * gathered meanwhile forms the next.
 */
export class Lane {
  readonly database: number
  /** The host's name for this lane. */
  readonly id: number | string
  readonly #host: LaneHost
  #jobs: WholeJob[]
  /**
   * The most jobs in the next batch. It falls when a batch fails, and doubles when a full one succeeds, or one that
   * read little.
   */
  #countMax = TRANSACTION_OPERATION_COUNT_MAX
  /**
   * The first conflict since a batch has succeeded. The time for which a job has only waited for its turn is no reason
   * to give up.
   */
  #contendedSinceMs = Infinity

  /** The lane does nothing until `resume` is called. */
  constructor(host: LaneHost, database: number, id: number | string, first: WholeJob) {
    this.#host = host
    this.database = database
    this.id = id
    this.#jobs = [first]
  }

  add(job: WholeJob): void {
    this.#jobs.push(job)
  }

  /** Begins the next batch. @param doneCount how many jobs the host has carried out itself */
  resume(doneCount = 0): void {
    if (doneCount === this.#jobs.length) return this.#host.emptied(this)
    if (doneCount > 0) this.#jobs.splice(0, doneCount)
    const jobs = this.#jobs.slice(0, this.#batchCount())
    if (!this.#host.intercepts(this, jobs))
      new Batch(this.#host, this.database, jobs, (attempt) => {
        this.#ended(jobs, attempt)
      }).begin()
  }

  /** Goes on after a failure in this bucket. @param count how many of the lane's jobs it is the reply to */
  resumeAfter(failure: ErrorReply, count: number): void {
    this.#fail(count, failure, isTransient(failure) ? OVERDUE : undefined)
  }

  #batchCount(): number {
    const jobs = this.#jobs
    const first = jobs[0] as Job
    if (jobs.length === 1 || isWatching(first)) return 1
    const [isFirstWrite, mixes] = [isWrite(first), Math.min(jobs.length, this.#countMax) >= MIXED_COUNT_MIN]
    let [count, operations, bytes] = [0, 0, 0]
    for (const job of jobs) {
      for (const { keys, plan } of job.actions) {
        operations += typeof plan === 'function' ? 2 * keys.length : plan.operations.length
        if (typeof plan !== 'function') for (const each of plan.operations) bytes += givenValueBytes(each)
      }
      const fits = operations <= TRANSACTION_OPERATION_COUNT_MAX && bytes <= BATCH_BYTES_MAX && count < this.#countMax
      if (
        count > 0 &&
        (!fits || isWatching(job) || !job.store.canShare(first.store) || (!mixes && isWrite(job) !== isFirstWrite))
      )
        break
      count++
    }
    return count
  }

  #ended(jobs: readonly WholeJob[], attempt: Attempt): void {
    const { outcome } = attempt
    const first = jobs[0] as WholeJob
    this.#host.tried(this, attempt)
    for (const job of jobs) job.tried?.(attempt)
    switch (outcome.kind) {
      case 'replies':
        return this.#answer(jobs, outcome.replies)
      case 'fewer':
        this.#countMax = outcome.count
        return this.resume()
      case 'conflict':
        this.#contendedSinceMs = Math.min(this.#contendedSinceMs, performance.now())
        if (this.#isOverdue(first.sinceMs) && this.#isOverdue(this.#contendedSinceMs))
          return this.#fail(0, CONTENDED, CONTENDED)
        // The fewer keys a batch relies on, the better are its chances. A hot key's lane has only one, and gains
        // nothing.
        if (typeof this.id === 'number') this.#countMax = Math.max(1, jobs.length >> 1)
        return this.resume()
      case 'too-large':
        return this.#spread(first)
      case 'failed':
        return this.resumeAfter(outcome.reply, jobs.length)
    }
  }

  /**
   * Each read needs capacity of its own. The first may have some only because it is sent next, while the others have to
   * wait for other lanes.
   */
  #answer(jobs: readonly Job[], replies: readonly Reply[]): void {
    this.#contendedSinceMs = Infinity
    const canBePutOff = !jobs.some(isWrite)
    for (let at = 0; at < jobs.length; at++) {
      const job = jobs[at] as Job
      if (canBePutOff && !this.#host.keeps(this, job.order, replyBytes(replies[at] as Reply))) {
        this.#jobs.splice(0, at)
        this.#countMax = Math.max(1, at)
        return
      }
      job.done(replies[at] as Reply)
    }
    if (jobs.length >= this.#countMax || (canBePutOff && replyBytes(replies) * MIXED_COUNT_MIN <= WITHHELD_BYTES_MAX)) {
      this.#countMax = Math.min(TRANSACTION_OPERATION_COUNT_MAX, 2 * this.#countMax)
    }
    this.resume(jobs.length)
  }

  #spread(job: WholeJob): void {
    const action = job.watched === undefined ? job.actions[0] : undefined
    if (action?.spread === undefined || action.keys.length === 1)
      return this.#fail(1, INVALID.answer_too_large, undefined)
    spreadJobs(job, action, action.spread, (parts) => {
      this.#jobs.splice(0, 1, ...parts)
    }) // the keys of one transaction fit into one window
    this.resume()
  }

  /**
   * Fails the first `count` jobs. Those behind them that are overdue get `overdue`: otherwise each batch would wait for
   * its own timeout in turn.
   */
  #fail(count: number, reply: ErrorReply, overdue: ErrorReply | undefined): void {
    let doneCount = 0
    for (const job of this.#jobs) {
      if (doneCount < count) job.done(reply)
      else if (overdue !== undefined && this.#isOverdue(job.sinceMs)) job.done(overdue)
      else break
      doneCount++
    }
    this.resume(doneCount)
  }

  #isOverdue(sinceMs: number): boolean {
    return performance.now() - sinceMs >= (this.#jobs[0] as Job).store.timeoutMs
  }
}

const isWatching = ({ watched }: Job): boolean => watched !== undefined && watched.length > 0
