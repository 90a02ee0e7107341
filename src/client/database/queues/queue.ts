import { KEY_SIZE_BYTES_MAX, TIME_MS_MAX } from '../../../../protocols/kv/limits.js'
import {
  checkFunction,
  checkInteger,
  checkKey,
  checkList,
  checkMs,
  checkOptions,
  invalidArgument,
  mustBe,
  parseRequestOptions
} from '../arguments.js'
import type { Command, RawReply } from '../backend.js'
import { lossyTextOf } from '../bytes.js'
import type { Bytes } from '../bytes.js'
import { asArray, asBytes, runCommands } from '../commands.js'
import type { Encoding } from '../encodings.js'
import { randomId } from '../lock-queue.js'
import { andThen, resolveAll } from '../maybe-promise.js'
import { wallMs } from '../time.js'
import type { Attempt, Write } from '../transactions/attempt.js'
import { createDirectExecutor, createTransactionExecutor } from '../transactions/executor.js'
import type { Executor } from '../transactions/executor.js'
import type { Transaction } from '../transactions/transaction.js'
import type { CallOptions } from '../types.js'
import type { View } from '../view.js'
import type { AddOptions, FailedJob, Job, JobCounts, JobOptions, WorkOptions } from './types.js'
import { QueueWorker } from './worker.js'

const JOB_OPTIONS = ['signal', 'timeout', 'delay', 'attempts', 'backoff'] as const
const NAME_BYTES_MAX = KEY_SIZE_BYTES_MAX - 'queue:{}:waiting'.length
const ID_BYTES_MAX = 256
const ADD_JOB_COUNT_MAX = 1000
const FAILED_PAGE_JOB_COUNT = 100

/** A queue in a transaction: `tx.with(queue)`. Its jobs are added by the commit. */
export interface TransactionQueue<Input = unknown> {
  /** Like `queue.add`. @returns the job's id */
  add(data: Input, options?: Omit<AddOptions, keyof CallOptions>): string
  /** Like `queue.addMany`. @returns the jobs' ids */
  addMany(items: Iterable<Input>, options?: Omit<JobOptions, keyof CallOptions>): string[]
}

/** A validated call of `add` or `addMany`. */
interface Addition extends Write {
  readonly ids: string[]
  readonly options: CallOptions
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
  readonly #prefix: string
  readonly #encoding: Encoding<Data>
  readonly #executor: Executor<false>

  /** @internal */
  constructor(view: View<unknown, unknown>, name: string, encoding: Encoding<Data>) {
    this.#view = view
    this.#prefix = buildPrefix(checkText('name', name, NAME_BYTES_MAX))
    this.#encoding = encoding
    this.#executor = createDirectExecutor(view)
  }

  /**
   * Adds a job, whose data is stored as up to 8 MiB of JSON.
   * @returns the job's id
   * @throws {GoKeyDbError} `invalid_argument` if the data does not fit the schema
   */
  add(data: Input, options?: AddOptions): Promise<string> {
    return this.#view.handle.call(async () => (await this.#send(this.#prepareOne(data, options)))[0]!)
  }

  /** Adds up to 1,000 jobs atomically, in their order. @returns their ids */
  addMany(items: Iterable<Input>, options?: JobOptions): Promise<string[]> {
    return this.#view.handle.call(() => this.#send(this.#prepareMany(items, options)))
  }

  /**
   * Starts a worker. `handler` runs at least once for each job. Its writes through `tx` commit together with the job's
   * completion, and so happen exactly once. If it throws, or the data does not fit the schema, the attempt has failed.
   * As in `db.transaction`, it also runs again if a key that it has read changes.
   * @throws {GoKeyDbError} `invalid_argument` or `closed`, synchronously. Later errors go to `onError`
   */
  work(handler: (job: Job<Data>, tx: Tx) => unknown, options?: WorkOptions): QueueWorker {
    checkFunction('handler', handler)
    const decodeAndHandle = async (job: Job<Bytes>, tx: unknown): Promise<unknown> =>
      handler({ ...job, data: await this.#encoding.decode(job.data, job.id) }, tx as Tx)
    return new QueueWorker(this.#view, this.#prefix, decodeAndHandle, options)
  }

  /** Counts the jobs in each state. */
  counts(options?: CallOptions): Promise<JobCounts> {
    return this.#executor.read(() => ['QUEUE.COUNTS', this.#prefix], decodeCounts, options)
  }

  /** The failed jobs, newest first. They stay until you retry or remove them, which you may do while iterating. */
  async *failed(options?: CallOptions): AsyncGenerator<FailedJob, void> {
    const first = ['QUEUE.FAILED', this.#prefix, String(FAILED_PAGE_JOB_COUNT)] as const
    let page = await this.#executor.read(() => first, asArray, options)
    while (page.length > 0) {
      yield* page.map(decodeFailedJob)
      const [id, , , , failedAt] = asArray(page.at(-1))
      page = await this.#executor.read(() => [...first, asBytes(failedAt), asBytes(id)], asArray, options)
    }
  }

  /** Moves a failed job to the end of the queue, with all its attempts. @returns false if no failed job has this id */
  retry(id: string, options?: CallOptions): Promise<boolean> {
    return this.#changeJob('QUEUE.RETRY', id, options)
  }

  /** Deletes a job in any state. If its handler is running, it loses its lease. @returns whether the job existed */
  remove(id: string, options?: CallOptions): Promise<boolean> {
    return this.#changeJob('QUEUE.REMOVE', id, options)
  }

  /** @hidden */
  '~bind'(attempt: unknown): TransactionQueue<Input> {
    const executor = createTransactionExecutor(attempt as Attempt, this.#view)
    const buffer = (addition: Addition): string[] => {
      if (addition.ids.length > 0) executor.write(() => addition, Number, addition.options)
      return addition.ids
    }
    return {
      add: (data, options) => buffer(this.#prepareOne(data, options))[0]!,
      addMany: (items, options) => buffer(this.#prepareMany(items, options))
    }
  }

  #changeJob(name: string, id: string, options: CallOptions | undefined): Promise<boolean> {
    const build = (): Write => ({ key: `${this.#prefix}state`, commands: [[name, this.#prefix, checkKey('id', id)]] })
    return this.#executor.write(build, Boolean, options)
  }

  /** Bypasses the executor, for which a lost reply is an error: the ids are known without one. */
  async #send({ ids, commands, options }: Addition): Promise<string[]> {
    const checked = parseRequestOptions(options)
    if (ids.length > 0) await runCommands(this.#view, { commands: await commands, isReadOnly: false }, checked)
    return ids
  }

  #prepareOne(data: Input, options: AddOptions | undefined): Addition {
    const given = checkOptions(options, [...JOB_OPTIONS, 'id'])
    const id = given.id === undefined ? createJobId() : checkText('options.id', given.id, ID_BYTES_MAX)
    return this.#prepare([{ id, name: 'data', data }], given)
  }

  #prepareMany(items: Iterable<Input>, options: JobOptions | undefined): Addition {
    const all = checkList('items', items)
    if (all.length > ADD_JOB_COUNT_MAX)
      throw invalidArgument('items', `has ${all.length} jobs; add at most ${ADD_JOB_COUNT_MAX} at a time`)
    const jobs = all.map((data, at) => ({ id: createJobId(), name: `items[${at}]`, data }))
    return this.#prepare(jobs, checkOptions(options, JOB_OPTIONS))
  }

  #prepare(
    jobs: ReadonlyArray<{ readonly id: string; readonly name: string; readonly data: Input }>,
    { delay = 0, attempts = 5, backoff = 1000, signal, timeout }: JobOptions
  ): Addition {
    const settings = [
      checkMs('options.delay', delay, 0, TIME_MS_MAX),
      checkInteger('options.attempts', attempts, 1),
      checkMs('options.backoff', backoff, 0, TIME_MS_MAX)
    ].map(String)
    const words = resolveAll(jobs.flatMap(({ id, name, data }) => [id, this.#encoding.encode(name, data)]))
    const commands = andThen(words, (pairs): Command[] => [['QUEUE.ADD', this.#prefix, ...settings, ...pairs]])
    return { key: `${this.#prefix}waiting`, commands, ids: jobs.map(({ id }) => id), options: { signal, timeout } }
  }
}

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

let lastIdUs = 0

/** Creates a unique id that sorts after this process's earlier ones. Ids order the jobs that are due in the same ms. */
function createJobId(): string {
  lastIdUs = Math.max(lastIdUs + 1, wallMs() * 1000)
  return lastIdUs.toString(36).padStart(11, '0') + randomId()
}

function decodeCounts(reply: RawReply): JobCounts {
  const [waiting = 0, delayed = 0, active = 0, failed = 0] = asArray(reply).map(Number)
  return { waiting, delayed, active, failed }
}

function decodeFailedJob(reply: RawReply): FailedJob {
  const [id = '', data = '', attempts, addedAt, failedAt, error = ''] = asArray(reply).map((each) =>
    typeof each === 'number' ? String(each) : lossyTextOf(asBytes(each))
  )
  const job = { id, data, error, attempts: Number(attempts), addedAt: Number(addedAt), failedAt: Number(failedAt) }
  try {
    return { ...job, data: JSON.parse(data) }
  } catch {
    return job
  }
}
