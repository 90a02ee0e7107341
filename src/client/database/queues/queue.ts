import { KEY_SIZE_BYTES_MAX, TIME_MS_MAX } from '../../../../protocols/kv/limits.ts'
import { steerHash } from '../../../base/key-text.ts'
import {
  checkChoice,
  checkFunction,
  checkInteger,
  checkKey,
  checkList,
  checkMs,
  checkOptions,
  invalidArgument,
  mustBe,
  parseRequestOptions
} from '../arguments.ts'
import type { Command } from '../backend.ts'
import { bytesOf } from '../bytes.ts'
import { asArray, asBytes, commandError, runCommands } from '../commands.ts'
import type { Encoding } from '../encodings.ts'
import { randomId } from '../lock-queue.ts'
import { andThen, resolveAll } from '../maybe-promise.ts'
import { wallMs } from '../time.ts'
import { encodeCarrier } from '../tracing.ts'
import type { Attempt, Write } from '../transactions/attempt.ts'
import { createDirectExecutor, createTransactionExecutor } from '../transactions/executor.ts'
import type { Executor, NamedWrite } from '../transactions/executor.ts'
import type { Transaction } from '../transactions/transaction.ts'
import type { CallOptions } from '../types.ts'
import type { View } from '../view.ts'
import { decodeCounts, decodeListedJob, decodeSchedule, decodeStatus } from './replies.ts'
import type {
  AddOptions,
  AddResult,
  FailureOptions,
  Job,
  JobCounts,
  JobOptions,
  JobState,
  ListedJob,
  RetryOptions,
  Schedule,
  ScheduleOptions,
  WorkOptions
} from './types.ts'
import { QueueWorker } from './worker.ts'

/** The states of a job, in the order of `JobCounts`. */
export const JOB_STATES = ['waiting', 'delayed', 'active', 'failed'] as const
const RETRY_OPTIONS = ['signal', 'timeout', 'attempts', 'backoff'] as const
const JOB_OPTIONS = [...RETRY_OPTIONS, 'delay', 'group'] as const
const NAME_BYTES_MAX = KEY_SIZE_BYTES_MAX - 'queue:{}:schedules'.length
const ID_BYTES_MAX = 256
const ADD_JOB_COUNT_MAX = 1000
const PAGE_JOB_COUNT = 100

/** A queue in a transaction: `tx.with(queue)`. Its changes are made by the commit. */
export interface TransactionQueue<Input = unknown> {
  /** Like `queue.add`. The result gets its `status` at the commit. */
  add(data: Input, options?: Omit<AddOptions, keyof CallOptions>): AddResult
  /** Like `queue.addMany`. @returns the jobs' ids */
  addMany(items: Iterable<Input>, options?: Omit<JobOptions, keyof CallOptions>): string[]
  /** Like `queue.remove`. */
  remove(id: string): void
}

/** A validated call that adds jobs or a schedule. Its result is complete once `onCommitted` has been called. */
interface Addition<Result> {
  /** Undefined if there is nothing to add. */
  readonly write: Write | undefined
  readonly result: Result
}

/**
 * A durable job queue. `db.queue(name)` makes one. Jobs start in the order in which they become due.
 *
 * @typeParam Data the type of the data that handlers get
 * @typeParam Input the type of the data that `add` accepts
 * @typeParam Tx the type of a handler's transaction, whose values are those of the view that made the queue
 */
export class Queue<Data = unknown, Input = Data, Tx = Transaction> {
  readonly #view: View<unknown, unknown>
  readonly #name: string
  readonly #prefix: string
  readonly #encoding: Encoding<Data>
  readonly #executor: Executor<false>

  /** @internal */
  constructor(view: View<unknown, unknown>, name: string, encoding: Encoding<Data>) {
    this.#view = view
    this.#name = name
    this.#prefix = view.prefix + buildPrefix(checkText('name', name, NAME_BYTES_MAX - bytesOf(view.prefix).length))
    this.#encoding = encoding
    this.#executor = createDirectExecutor(view)
  }

  /**
   * Adds a job, whose data is stored as up to 8 MiB of JSON.
   * @returns the job's id, and whether it was added. Only an option `id` can cause another status
   * @throws {GoKeyDbError} `invalid_argument` if the data does not fit the schema
   */
  add(data: Input, options?: AddOptions): Promise<AddResult> {
    return this.#send('queue.add', () => this.#prepareOne(data, options), options)
  }

  /** Adds up to 1,000 jobs atomically, in their order. @returns their ids */
  addMany(items: Iterable<Input>, options?: JobOptions): Promise<string[]> {
    return this.#send('queue.addMany', () => this.#prepareMany(items, options), options)
  }

  /**
   * Sets a schedule, each of whose occurrences becomes exactly one job. Their runs never overlap. Declaring the same
   * schedule again changes nothing, so every instance may do it at each start. A change applies to the occurrences that
   * have no job yet, and a new timing drops the missed ones among them.
   * @throws {GoKeyDbError} `invalid_argument` for a pattern or time zone that is invalid or has no occurrence
   */
  schedule(id: string, options: ScheduleOptions<Input>): Promise<AddResult> {
    return this.#send('queue.schedule', () => this.#prepareSchedule(id, options), options)
  }

  /** Deletes a schedule. The job of an occurrence that has already passed stays. @returns whether it existed */
  unschedule(id: string, options?: CallOptions): Promise<boolean> {
    return this.#executor.write(() => this.#change('QUEUE.UNSCHEDULE', id), Boolean, options)
  }

  /** The schedules, ordered by id. */
  async schedules(options?: CallOptions): Promise<Schedule[]> {
    const all: Schedule[] = []
    let cursor = 0
    do {
      const command = ['QUEUE.SCHEDULES', this.#prefix, String(cursor)] as const
      const [next, rows] = await this.#executor.read(() => command, asArray, options)
      all.push(...asArray(rows).map(decodeSchedule))
      cursor = Number(next)
    } while (cursor !== 0)
    return all.sort((left, right) => (left.id < right.id ? -1 : 1))
  }

  /**
   * Starts a worker. `handler` runs at least once for each job. Its writes through `tx` commit together with the job's
   * completion, and so happen exactly once. If it throws, the attempt has failed. A job that does not fit the schema is
   * left to other workers. As in `db.transaction`, the handler also runs again if a key that it has read changes.
   * @throws {GoKeyDbError} `invalid_argument` or `closed`, synchronously. Later errors go to `onError`
   */
  work(handler: (job: Job<Data>, tx: Tx) => unknown, options?: WorkOptions & FailureOptions<Data, Tx>): QueueWorker {
    checkFunction('handler', handler)
    const queue = { name: this.#name, prefix: this.#prefix, encoding: this.#encoding }
    return new QueueWorker(this.#view, queue, handler as never, options as WorkOptions)
  }

  /** Counts the jobs in each state. */
  counts(options?: CallOptions): Promise<JobCounts> {
    return this.#executor.read(() => ['QUEUE.COUNTS', this.#prefix], decodeCounts, options)
  }

  /** The jobs in a state, ordered by `at`; failed jobs newest first. A job that changes meanwhile may be missed or repeated. */
  async *jobs(state: JobState, options?: CallOptions): AsyncGenerator<ListedJob, void> {
    const first = [
      'QUEUE.JOBS',
      this.#prefix,
      checkChoice('state', state ?? '', JOB_STATES)!,
      String(PAGE_JOB_COUNT)
    ] as const
    let page = await this.#executor.read(() => first, asArray, options)
    while (page.length > 0) {
      yield* page.map(decodeListedJob)
      const [uid, , , , , , , at] = asArray(page.at(-1))
      page = await this.#executor.read(() => [...first, asBytes(at), asBytes(uid)], asArray, options)
    }
  }

  /** Short for `jobs('failed')`. You may retry or remove the jobs while iterating. */
  failed(options?: CallOptions): AsyncGenerator<ListedJob, void> {
    return this.jobs('failed', options)
  }

  /**
   * Moves a failed job to the end of the queue and of its group, with all its attempts.
   * @param id a job's `uid`, or its `id` for the last job with it that has failed
   * @returns false if there is no such failed job
   */
  retry(id: string, options?: CallOptions): Promise<boolean> {
    return this.#executor.write(() => this.#change('QUEUE.RETRY', id), Boolean, options)
  }

  /**
   * Deletes jobs in any state. A running handler cannot commit any more, and is aborted at the next renewal of its lease.
   * @param id a job's `uid`, or an `id` for all jobs with it
   * @returns whether there was any
   */
  remove(id: string, options?: CallOptions): Promise<boolean> {
    return this.#executor.write(() => this.#change('QUEUE.REMOVE', id), Boolean, options)
  }

  /** @hidden */
  '~bind'(attempt: unknown): TransactionQueue<Input> {
    const executor = createTransactionExecutor(attempt as Attempt, this.#view)
    const buffer = <Result>({ write, result }: Addition<Result>, { signal, timeout }: CallOptions = {}): Result => {
      if (write !== undefined) executor.write(() => ({ ...write, name: '' }), Number, { signal, timeout })
      return result
    }
    return {
      add: (data, options) => buffer(this.#prepareOne(data, options), options as CallOptions),
      addMany: (items, options) => buffer(this.#prepareMany(items, options), options as CallOptions),
      remove: (id) => executor.write(() => this.#change('QUEUE.REMOVE', id), Number, undefined)
    }
  }

  #change(name: string, id: string): NamedWrite {
    return { key: `${this.#prefix}state`, name, commands: [[name, this.#prefix, checkKey('id', id)]] }
  }

  /** Bypasses the executor, for which a lost reply is an error: the ids are known without one. */
  #send<Result>(operation: string, prepare: () => Addition<Result>, options: CallOptions | undefined): Promise<Result> {
    return this.#view.handle.call(
      async () => {
        const [{ write, result }, checked] = [prepare(), parseRequestOptions(options ?? {})]
        if (write === undefined) return result
        const request = { commands: await write.commands, isReadOnly: false, toError: write.toError }
        const replies = await runCommands(this.#view, request, checked)
        write.onCommitted?.(replies?.[0])
        return result
      },
      operation,
      this.#view.database,
      this.#prefix
    )
  }

  #prepareOne(data: Input, options: AddOptions | undefined): Addition<AddResult> {
    const given = checkOptions(options, [...JOB_OPTIONS, 'id', 'ifWaiting'])
    if (given.id === undefined && given.ifWaiting !== undefined)
      throw invalidArgument('options.ifWaiting', 'needs an id')
    const uid = createUid()
    const write = this.#addJobs([{ uid, name: 'data', data }], given)
    return withStatus(given.id ?? uid, write, given.id === undefined ? 'added' : undefined)
  }

  #prepareMany(items: Iterable<Input>, options: JobOptions | undefined): Addition<string[]> {
    const all = checkList('items', items)
    if (all.length > ADD_JOB_COUNT_MAX)
      throw invalidArgument('items', `has ${all.length} jobs; add at most ${ADD_JOB_COUNT_MAX} at a time`)
    const jobs = all.map((data, at) => ({ uid: createUid(), name: `items[${at}]`, data }))
    const write = this.#addJobs(jobs, checkOptions(options, JOB_OPTIONS))
    return { write: jobs.length === 0 ? undefined : write, result: jobs.map(({ uid }) => uid) }
  }

  #addJobs(
    jobs: ReadonlyArray<{ readonly uid: string; readonly name: string; readonly data: Input }>,
    { group, id, ifWaiting, delay = 0, ...rest }: AddOptions
  ): Write {
    const settings = [
      checkName('options.group', group),
      checkName('options.id', id),
      checkChoice('options.ifWaiting', ifWaiting, ['keep', 'replace', 'debounce']) ?? 'keep',
      encodeCarrier(this.#name),
      String(checkMs('options.delay', delay, 0, TIME_MS_MAX)),
      ...encodeRetries(rest)
    ]
    const words = resolveAll(jobs.flatMap(({ uid, name, data }) => [uid, this.#encoding.encode(name, data)]))
    const commands = andThen(words, (pairs): Command[] => [['QUEUE.ADDWITH', this.#prefix, ...settings, ...pairs]])
    return { key: `${this.#prefix}waiting`, commands }
  }

  #prepareSchedule(id: string, options: ScheduleOptions<Input>): Addition<AddResult> {
    const given = checkOptions(options, [...RETRY_OPTIONS, 'cron', 'timezone', 'every', 'data', 'missed'])
    const { cron, timezone, every, data = null, missed } = given
    if ((cron === undefined) === (every === undefined))
      throw invalidArgument('options', 'must have either cron or every')
    if (every !== undefined && timezone !== undefined) throw invalidArgument('options.timezone', 'applies only to cron')
    if (Number(cron) > 0)
      throw mustBe('options.cron', "a pattern such as '0 3 * * *'", cron, '; use every for an interval')
    const settings = [
      checkText('id', id, ID_BYTES_MAX),
      every === undefined ? checkName('options.cron', cron) : String(checkMs('options.every', every, 1, TIME_MS_MAX)),
      checkName('options.timezone', timezone),
      checkChoice('options.missed', missed, ['run', 'skip']) ?? 'run',
      ...encodeRetries(given)
    ]
    const encoded = this.#encoding.encode('options.data', data)
    return withStatus(id, {
      key: `${this.#prefix}schedules`,
      commands: andThen(encoded, (text): Command[] => [['QUEUE.SCHEDULE', this.#prefix, ...settings, text]]),
      // This command replies with `ERR` only because of its arguments.
      toError: (command, message) =>
        message.startsWith('ERR ')
          ? invalidArgument(`the schedule ${JSON.stringify(id)}`, `is rejected: ${message.slice('ERR '.length)}`)
          : commandError(command, message)
    })
  }
}

/** @param known the status if the reply is lost */
function withStatus(id: string, write: Write, known?: AddResult['status']): Addition<AddResult> {
  const result = { id, status: undefined as AddResult['status'] }
  return { write: { ...write, onCommitted: (reply) => (result.status = decodeStatus(reply) ?? known) }, result }
}

const encodeRetries = ({ attempts = 5, backoff = 1000 }: RetryOptions): string[] =>
  [checkInteger('options.attempts', attempts, 1), checkMs('options.backoff', backoff, 0, TIME_MS_MAX)].map(String)

/** The commands take an empty text for none. */
const checkName = (name: string, given: unknown): string =>
  given === undefined ? '' : checkText(name, given, ID_BYTES_MAX)

function checkText(name: string, given: unknown, sizeBytesMax: number): string {
  if (typeof given !== 'string') throw mustBe(name, 'a string', given)
  checkKey(name, given, sizeBytesMax)
  return given
}

/** The prefix of a queue's keys. It has a hash tag, so that they share a partition. */
function buildPrefix(name: string): string {
  if (/^[^{]*\{[^}]+\}/.test(name)) return `queue:${name}:`
  if (/[{}]/.test(name)) throw invalidArgument('name', 'may have braces only around a hash tag, as in {bank}receipts')
  return `queue:{${name}}:`
}

/** This many consecutive uids share a range of hashes, and so the leaves of a queue's trees (`DESIGN.md`). */
const RANGE_UID_COUNT = 512
let lastIdUs = 0
/** Begins at random, so that short-lived processes do not all fill the same range. */
let uidNumber: number | undefined

/** Creates a uid that sorts after this process's earlier ones. Uids order the jobs that are due in the same ms. */
function createUid(): string {
  lastIdUs = Math.max(lastIdUs + 1, wallMs() * 1000)
  uidNumber = (uidNumber ?? Number.parseInt(randomId().slice(0, 8), 16)) + 1
  return steerHash(lastIdUs.toString(36).padStart(11, '0') + randomId(), Math.floor(uidNumber / RANGE_UID_COUNT))
}
