import { isWrite, TIMEOUT_MS_DEFAULT } from './backend.ts'
import type {
  Backend,
  Message,
  Program,
  ProgramResponse,
  RequestOptions,
  ScanRequest,
  Send,
  StoredEntry,
  Transaction,
  TransactionResponse
} from './backend.ts'
import { Backlog } from './backlog.ts'
import type { Bytes } from './bytes.ts'
import { abortError, closedError, isStoreFault, unchangedError, withCallerStack } from './errors.ts'
import type { GoKeyDbError, Outcome } from './errors.ts'
import { LockAcquirer } from './lock-queue.ts'
import type { MaybePromise } from './maybe-promise.ts'
import { MessagePublisher } from './message-publisher.ts'
import { programLength, transactionLength } from './program-limits.ts'
import { scopeToRequest } from './request-scope.ts'
import { StartingStreams, type StartLeases } from './starting-streams.ts'
import { abortable, onAbort } from './time.ts'
import { CALLS } from './tracing.ts'
import { UpdateQueue } from './update-queue.ts'

/** The maximum number of keys in one page of a listing. */
const PAGE_KEY_COUNT = 1000

interface PagingOptions {
  /** Gets the error for each lost value, and the scan continues. Without it, the first is thrown. */
  readonly onLost?: ((error: GoKeyDbError) => void) | undefined
  /** The most keys of one page. */
  readonly pageKeyCount?: number
  /** The most keys of the first page. Later ones grow, so that skipping keys does not cost a request for each. */
  readonly firstKeyCount?: number
  /** Whether the caller runs within `call`. If not, each page is a call. */
  readonly isInCall?: boolean
}

/** An open backend, which all views of a `Database` share. It tracks the calls that `close` has to wait for. */
export class BackendHandle {
  readonly backend: Backend
  readonly #backlog = scopeToRequest(() => new Backlog(this.backend.timeoutMs ?? TIMEOUT_MS_DEFAULT, this.#countFault))
  readonly updates = scopeToRequest(() => new UpdateQueue(this.#backlog()))
  readonly #startLeases: StartLeases = new Map()
  readonly streams = scopeToRequest(() => new StartingStreams(this.#startLeases))
  readonly workers = new Set<{ close(): Promise<void> }>()
  readonly locks = scopeToRequest(() => new LockAcquirer())
  /** How many requests have failed by a fault of this backend's store. */
  faultCount = 0
  readonly #publisher = scopeToRequest(() => new MessagePublisher(this.backend))
  readonly #closing = new AbortController()
  #isCloseRequested = false
  #pendingCount = 0
  #onIdle: (() => void) | undefined
  #closed: Promise<void> | undefined
  #ended: Promise<GoKeyDbError | undefined> | undefined

  constructor(backend: Backend) {
    this.backend = backend
  }

  /** Aborts when `close` is called, after it has waited for the queue workers. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  /** Implements `Database.closed`. It is created on demand, because a shared node would keep each one alive. */
  get ended(): Promise<GoKeyDbError | undefined> {
    return (this.#ended ??= new Promise((resolve) => {
      void this.backend.ended?.then((error) =>
        resolve(this.#isCloseRequested && error.code === 'closed' ? undefined : error)
      )
      onAbort(this.closing, () => void this.#closed!.catch(() => false).then(() => resolve(undefined)))
    }))
  }

  /** Runs `body`, or rejects if the database is closed. `close` waits for it. The other arguments are for tracing. */
  call<Result>(body: () => Promise<Result>, operation: string, database: number, key?: Bytes): Promise<Result> {
    if (this.closing.aborted) return Promise.reject(closedError())
    if (CALLS?.hasSubscribers !== true) return this.hold(body)
    return CALLS.tracePromise(() => this.hold(body), { operation, database, key })
  }

  /** Runs `body`, and makes `close` wait for it. */
  async hold<Result>(body: () => Promise<Result>): Promise<Result> {
    this.#pendingCount++
    try {
      return await body()
    } catch (error) {
      throw withCallerStack(error)
    } finally {
      if (--this.#pendingCount === 0) this.#onIdle?.()
    }
  }

  /**
   * Sends a request, which rejects at once if its signal aborts.
   * @param outcome what the abort error says about the request's effect, such as `unknown` for a write
   * @param length that of its keys and values
   */
  request<Result>(options: RequestOptions, outcome: Outcome, send: Send<Result>, length = 0): Promise<Result> {
    const { signal } = options
    if (signal?.aborted === true) return Promise.reject(abortError(signal, 'unchanged'))
    const sent = this.#backlog().admit(options, send, length)
    return abortable(sent, signal, (aborted) => abortError(aborted, outcome))
  }

  readonly #countFault = (error: unknown): never => {
    if (isStoreFault(error)) this.faultCount++
    throw error
  }

  transact(transaction: Transaction, options: RequestOptions): Promise<TransactionResponse> {
    const send: Send<TransactionResponse> = (given) => this.backend.transact(transaction, given)
    const length = transactionLength(transaction)
    if (!isWrite(transaction)) return this.request(options, 'unchanged', send, length)
    return this.request(options, 'unknown', this.streams().hold(send, transaction), length)
  }

  run(program: Program, options: RequestOptions): Promise<ProgramResponse> {
    const send: Send<ProgramResponse> = (given) => this.backend.run(program, given)
    if (program.isReadOnly) return this.request(options, 'unchanged', send, programLength(program))
    return this.request(options, 'unknown', this.streams().hold(send), programLength(program))
  }

  publish(message: MaybePromise<Message>, options: RequestOptions): Promise<number> {
    const held = this.streams().holdMessage(message)
    const length = message instanceof Promise ? 0 : message.value.length
    return this.#backlog().admit(options, (given) => this.#publisher().publish(held, given), length)
  }

  /** The pages of a scan, with at most `limit` keys in all, which may be Infinity. The timeout holds for each page. */
  async *pages(
    request: ScanRequest,
    options: RequestOptions,
    { onLost, pageKeyCount = PAGE_KEY_COUNT, firstKeyCount = request.limit, isInCall = false }: PagingOptions = {}
  ): AsyncGenerator<readonly StoredEntry[], void> {
    let limit = Math.min(firstKeyCount, pageKeyCount)
    let cursor: string | undefined
    for (let left = request.limit; left > 0;) {
      const next = { ...request, limit, cursor }
      const scan = (): ReturnType<Backend['scan']> =>
        this.request(options, 'unchanged', () => this.backend.scan(next, options))
      const page = await (isInCall ? scan() : this.call(scan, 'scan', request.database, request.prefix))
      if (page.lost !== undefined) {
        const error = unchangedError('value_lost', page.lost)
        if (onLost === undefined) throw error
        onLost(error)
      }
      yield page.entries.slice(0, left)
      left = page.cursor === undefined ? 0 : left - page.entries.length
      limit = Math.min(4 * limit, pageKeyCount, left)
      cursor = page.cursor
    }
  }

  async close(): Promise<void> {
    if (!this.#isCloseRequested) this.backend.prepareClose?.()
    this.#isCloseRequested = true
    if (this.workers.size > 0) await Promise.all(Array.from(this.workers, (worker) => worker.close()))
    this.#closed ??= new Promise<void>((resolve) => {
      this.#onIdle = resolve
      if (this.#pendingCount === 0) resolve()
    }).then(() => this.backend.close())
    this.#closing.abort(closedError())
    return this.#closed
  }
}
