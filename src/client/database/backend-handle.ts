import { isWrite } from './backend.js'
import type {
  Backend,
  Program,
  ProgramResponse,
  RequestOptions,
  ScanRequest,
  StoredEntry,
  Transaction,
  TransactionResponse
} from './backend.js'
import type { Bytes } from './bytes.js'
import { abortError, closedError, isStoreFault, unchangedError, withCallerStack } from './errors.js'
import type { GoKeyDbError, Outcome } from './errors.js'
import { LockAcquirer } from './lock-queue.js'
import { MessagePublisher } from './message-publisher.js'
import { scopeToRequest } from './request-scope.js'
import { abortable, onAbort } from './time.js'
import { CALLS } from './tracing.js'
import { UpdateQueue } from './update-queue.js'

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
  readonly updates = scopeToRequest(() => new UpdateQueue())
  readonly publisher = scopeToRequest(() => new MessagePublisher(this.backend))
  /** The running queue workers. */
  readonly workers = new Set<{ close(): Promise<void> }>()
  readonly locks = scopeToRequest(() => new LockAcquirer())
  /** How many requests have failed by a fault of this backend's store. */
  faultCount = 0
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
   */
  request<Result>({ signal }: RequestOptions, outcome: Outcome, send: () => Promise<Result>): Promise<Result> {
    if (signal?.aborted === true) return Promise.reject(abortError(signal, 'unchanged'))
    return abortable(send().catch(this.#countFault), signal, (aborted) => abortError(aborted, outcome))
  }

  readonly #countFault = (error: unknown): never => {
    if (isStoreFault(error)) this.faultCount++
    throw error
  }

  transact(transaction: Transaction, options: RequestOptions): Promise<TransactionResponse> {
    const outcome = isWrite(transaction) ? 'unknown' : 'unchanged'
    return this.request(options, outcome, () => this.backend.transact(transaction, options))
  }

  run(program: Program, options: RequestOptions): Promise<ProgramResponse> {
    return this.request(options, program.isReadOnly ? 'unchanged' : 'unknown', () => this.backend.run(program, options))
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
