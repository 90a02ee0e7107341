import type { Worker } from 'node:worker_threads'
import {
  abortError,
  after,
  closedError,
  GoKeyDbError,
  linkSignals,
  messageOf,
  onAbort,
  sendProgram,
  unchangedError
} from '../client/database/index.ts'
import type {
  Addresses,
  Backend,
  Bytes,
  ChannelEvent,
  Member,
  Message,
  Page,
  Program,
  ProgramResponse,
  PublishResult,
  RequestOptions,
  ScanRequest,
  StoreEvent,
  SubscribeRequest,
  Transaction,
  TransactionResponse,
  WatchRequest
} from '../client/database/index.ts'
import { NodePool } from '../client/http/index.ts'
import { runInThread } from './backup-thread.ts'
import { FILES_MISSING, startWorker } from './start-worker.ts'
import { WorkerCallQueue } from './worker-call-queue.ts'
import { createRunningFlag, stopOnHostExit } from './host-exit.ts'
import { createBatcher } from './messages.ts'
import type { Call, Command, Failure, HttpRequest, HttpResult, Notice } from './messages.ts'
import { checkOpenOptions } from './options.ts'
import { follow } from './test-clock.ts'
import type { TestClock } from './test-clock.ts'
import type { CheckedOptions, Logger, OpenOptions } from './options.ts'

/**
 * How long a thread that failed to open may take to stop before it is terminated. The timeouts of the shutdown steps
 * add up to 9 s, without a handover, which is cut short: the node has not served, and its directory is kept.
 */
const ABORT_TIMEOUT_MS = 10_000

/** The unread events of one watch or subscription. Credit-based flow control bounds their size. */
interface Inbox {
  readonly events: Array<Extract<Notice, { kind: 'event' }>>
  error: GoKeyDbError | undefined
  wake: () => void
}

/**
 * Starts a node in a worker thread, and resolves when it is ready.
 * @throws {GoKeyDbError} as `open` does, once the thread has ended
 */
export async function startThread(options?: OpenOptions, faults?: { readonly canBeCut: true }): Promise<NodeThread> {
  return startCheckedThread(checkOpenOptions(options), faults)
}

export async function startCheckedThread(
  options: CheckedOptions,
  faults?: { readonly canBeCut: true }
): Promise<NodeThread> {
  const { logger, signal, clock, timeoutMs, resourceLimits, settings } = options
  if (signal?.aborted === true) throw abortError(signal, 'unchanged')
  const data = {
    settings,
    hasLogger: logger !== undefined,
    canBeCut: faults?.canBeCut === true,
    testTimeMs: clock?.now(),
    runningFlag: createRunningFlag()
  }
  const worker = startWorker('worker', data, resourceLimits)
  stopOnHostExit(worker, data.runningFlag)
  const thread = new NodeThread(worker, logger)
  await thread.start(timeoutMs, signal)
  if (clock !== undefined) await thread.followClock(clock)
  return thread
}

const errorOf = (failure: Failure): GoKeyDbError => new GoKeyDbError(failure.message, failure)

/** A node in a worker thread, as its host sees it. */
export class NodeThread implements Backend {
  addresses: Addresses | undefined
  onClockAdvance: Backend['onClockAdvance']
  /** Resolves when the thread has ended, for any reason. */
  readonly exited: Promise<void>
  readonly ended: Promise<GoKeyDbError>
  readonly nodes = {
    request: async (...[request, options]: Parameters<NodePool['request']>): ReturnType<NodePool['request']> => {
      const ended = linkSignals(options?.signal, this.#exiting.signal)
      try {
        return await this.#pool.request(request, { ...options, signal: ended.signal })
      } catch (error) {
        throw this.#end === undefined ? error : await this.ended
      } finally {
        ended.abort()
      }
    }
  }
  readonly runBackupJob = runInThread(this.nodes)
  /** Aborts when the thread has ended, so that `#pool` stops retrying. */
  readonly #exiting = new AbortController()
  readonly #pool = new NodePool({ urls: ['http://localhost'], fetch: (url, init) => this.#fetch(url, init) })
  readonly #worker: Worker
  readonly #logger: Logger | undefined
  readonly #send: (command: Command) => void
  readonly #flush: () => void
  readonly #calls: WorkerCallQueue
  readonly #streams = new Map<number, Inbox>()
  #onReady = (): void => {}
  #isClosing = false
  #isReferenced = true
  /** Why the thread ends or has ended. Later calls reject with it. */
  #end: GoKeyDbError | undefined

  constructor(worker: Worker, logger: Logger | undefined) {
    this.#worker = worker
    this.#logger = logger
    const { send, flush } = createBatcher<Command>(worker)
    this.#send = send
    this.#flush = flush
    this.#calls = new WorkerCallQueue(this.#send, () => {
      this.#reference()
    })
    worker.on('message', (notices: readonly Notice[]) => {
      for (const notice of notices) this.#receive(notice)
    })
    worker.on('error', (error: NodeJS.ErrnoException) => {
      // A bundler may have copied the worker without its dependencies.
      const advice = error.code === 'ERR_MODULE_NOT_FOUND' ? `; ${FILES_MISSING}` : ''
      this.#end ??= this.#crash(messageOf(error) + advice, error)
    })
    // Calls fail only after the thread has exited, so that a caller who sees the error can reopen the directory.
    this.exited = new Promise((resolve) => {
      worker.once('exit', () => {
        const error = (this.#end ??= this.#isClosing ? closedError() : this.#crash('its thread has ended'))
        this.#exiting.abort(error)
        this.#calls.failAll(error)
        for (const id of this.#streams.keys()) this.#endStream(id, error)
        if (error.code === 'crashed') this.#log('error', error.message, {})
        resolve()
      })
    })
    this.ended = this.exited.then(() => this.#end!)
  }

  get isEnding(): boolean {
    return this.#isClosing || this.#end !== undefined
  }

  /** Waits until the node is ready. */
  async start(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    let stopTimer = (): void => {}
    const abortStart = (): void => {
      stopTimer()
      stopTimer = after(ABORT_TIMEOUT_MS, () => void this.#worker.terminate())
      this.#requestClose()
    }
    stopTimer = after(timeoutMs, abortStart)
    const stopListening = onAbort(signal, abortStart)
    await Promise.race([this.exited, new Promise<void>((resolve) => (this.#onReady = resolve))])
    stopTimer()
    stopListening()
    if (this.addresses !== undefined) return
    if (signal?.aborted === true) throw abortError(signal, 'unchanged')
    throw this.#end === undefined || this.#end.code === 'closed'
      ? unchangedError('open_failed', 'the node was not ready within options.timeout')
      : this.#end
  }

  transact(transaction: Transaction, options: RequestOptions): Promise<TransactionResponse> {
    return this.#call({ method: 'transact', transaction }, options)
  }

  run(program: Program, options: RequestOptions): Promise<ProgramResponse> {
    return sendProgram(program, () => this.#call({ method: 'run', program }, options))
  }

  scan(request: ScanRequest, options: RequestOptions): Promise<Page> {
    return this.#call({ method: 'scan', request }, options)
  }

  clear(database: number, prefix: Bytes, options: RequestOptions): Promise<number> {
    return this.#call({ method: 'clear', database, prefix }, options)
  }

  count(database: number, options: RequestOptions): Promise<number> {
    return this.#call({ method: 'count', database }, options)
  }

  members(options: RequestOptions): Promise<readonly Member[]> {
    return this.#call({ method: 'members' }, options)
  }

  publish(messages: readonly Message[], options: RequestOptions): Promise<readonly PublishResult[]> {
    return this.#call({ method: 'publish', messages }, options)
  }

  watch(request: WatchRequest, signal: AbortSignal): AsyncGenerator<StoreEvent, void> {
    return this.#stream((id) => ({ kind: 'watch', id, request }), signal)
  }

  subscribe(request: SubscribeRequest, signal: AbortSignal): AsyncGenerator<ChannelEvent, void> {
    return this.#stream((id) => ({ kind: 'subscribe', id, request }), signal)
  }

  async *#stream<Event>(commandOf: (id: number) => Command, signal: AbortSignal): AsyncGenerator<Event, void> {
    if (this.#end !== undefined) throw this.#end
    const id = this.#calls.takeId()
    const inbox: Inbox = { events: [], error: undefined, wake: () => {} }
    // Cancels the stream. Runs in `finally`, and also directly on abort: if the reader never requests another event,
    // `finally` is never reached.
    const cancel = (): void => {
      if (this.#streams.has(id)) this.#send({ kind: 'cancel', id })
      this.#endStream(id, undefined)
    }
    this.#streams.set(id, inbox)
    this.#reference()
    this.#send(commandOf(id))
    const stopListening = onAbort(signal, cancel)
    try {
      // Pops events from a reversed batch, because `shift` would take time in proportion to the backlog.
      for (let taken: Inbox['events'] = []; !signal.aborted;) {
        if (taken.length === 0) taken = inbox.events.splice(0).reverse()
        const next = taken.pop()
        if (next !== undefined) {
          this.#send({ kind: 'credit', id, sizeBytes: next.sizeBytes })
          yield next.event as Event
        } else if (inbox.error === undefined) await new Promise<void>((resolve) => (inbox.wake = resolve))
        else throw inbox.error
      }
    } finally {
      stopListening()
      cancel()
    }
  }

  async leave(): Promise<void> {
    await this.#call({ method: 'leave' }, {})
  }

  prepareClose(): void {
    this.#send({ kind: 'prepare-close' })
    // The application may block its event loop right after it has called `close`.
    this.#flush()
  }

  /** Resolves when the thread has ended, also if it crashed before. */
  async close(): Promise<void> {
    this.#requestClose()
    await this.exited
  }

  /** Ends the thread at once, as a crash does. */
  async kill(): Promise<void> {
    this.#end ??= this.#crash('it was killed')
    this.#reference()
    // Tells the worker to exit by itself. `terminate` is the last resort (`docs/internals/measurements.md`, "A
    // terminated thread can abort the process").
    this.#send({ kind: 'kill' })
    const stopTimer = after(ABORT_TIMEOUT_MS, () => void this.#worker.terminate())
    await this.exited
    stopTimer()
  }

  /** Isolates the node from all others, or reconnects it. The thread must have been started with `canBeCut`. */
  async setCut(isCut: boolean): Promise<void> {
    await this.#call({ method: 'setCut', isCut }, {})
  }

  /** How many nodes may fail now, as in `/status`. Undefined while this node does not know. */
  failureTolerance(): Promise<number | undefined> {
    return this.#call({ method: 'failureTolerance' }, {})
  }

  /**
   * Sets the store's time to that of the test clock, now and whenever the clock advances. The clock may already have
   * advanced while the node was starting.
   */
  async followClock(clock: TestClock): Promise<void> {
    const setTime = (timeMs: number): Promise<void> =>
      this.#call<void>({ method: 'setTestTime', timeMs }, {}).catch((error: unknown) => {
        if (!this.isEnding) throw error
      })
    const listeners = new Set<() => void>()
    this.onClockAdvance = (listener, signal) => {
      listeners.add(listener)
      onAbort(signal, () => listeners.delete(listener))
    }
    const advance = async (timeMs: number): Promise<void> => {
      await setTime(timeMs)
      for (const listener of listeners) listener()
    }
    void this.exited.then(follow(clock, advance))
    await setTime(clock.now())
  }

  /** Passes a request without a body to the node's HTTP server, which needs no port for that. */
  async #fetch(url: string, { method = 'GET', headers, body: sent, signal }: RequestInit): Promise<Response> {
    const { pathname, search } = new URL(url)
    const request = { method, path: pathname + search, headers, body: sent } as HttpRequest // `#pool` sends no other kinds
    const call = { method: 'http', request } as const
    const { body, ...rest } = await this.#call<HttpResult>(call, { signal: signal ?? undefined })
    return new Response(body.length === 0 ? null : body, rest)
  }

  #call<Result>(call: Call, options: RequestOptions): Promise<Result> {
    if (this.#end !== undefined) return Promise.reject(this.#end)
    const responded = this.#calls.make(call, options)
    this.#reference()
    return responded as Promise<Result>
  }

  #requestClose(): void {
    this.#isClosing = true
    this.#reference()
    this.#send({ kind: 'close' })
  }

  /**
   * Calls `ref` or `unref` on the worker, so that it keeps the process alive only while the application waits for it,
   * or the node has an open port.
   */
  #reference(): void {
    const { addresses } = this
    const isNeeded =
      addresses === undefined ||
      addresses.multiaddrs.length > 0 ||
      addresses.redisUrl !== undefined ||
      !this.#calls.isIdle ||
      this.#streams.size > 0 ||
      this.isEnding
    if (isNeeded === this.#isReferenced) return
    this.#isReferenced = isNeeded
    if (isNeeded) this.#worker.ref()
    else this.#worker.unref()
  }

  #receive(notice: Notice): void {
    switch (notice.kind) {
      case 'response':
        this.#calls.resolveCall(notice.id, notice.result)
        break
      case 'failed':
        if (this.#streams.has(notice.id)) this.#endStream(notice.id, errorOf(notice.failure))
        else this.#calls.fail(notice.id, errorOf(notice.failure))
        break
      case 'event': {
        const inbox = this.#streams.get(notice.id)
        // A mark replaces an unread one, so that an idle watch that nobody reads does not grow.
        const replaced =
          notice.event.kind === 'mark' && inbox?.events.at(-1)?.event.kind === 'mark' ? inbox.events.pop() : undefined
        inbox?.events.push(replaced ? { ...notice, sizeBytes: notice.sizeBytes + replaced.sizeBytes } : notice)
        inbox?.wake()
        break
      }
      case 'log': {
        const { level, msg, ...fields } = JSON.parse(notice.line) as { level: keyof Logger; msg: string; time?: string }
        delete fields.time
        this.#log(level, msg, fields)
        this.#send({ kind: 'logged' })
        break
      }
      case 'ready':
        if (this.#isClosing) break
        this.addresses = notice.addresses
        this.#reference()
        this.#onReady()
        break
      case 'ending':
        this.#end ??= notice.failure.code === 'crashed' ? this.#crash(notice.failure.message) : errorOf(notice.failure)
        this.#reference()
    }
  }

  #endStream(id: number, error: GoKeyDbError | undefined): void {
    const inbox = this.#streams.get(id)
    if (inbox === undefined) return
    this.#streams.delete(id)
    this.#reference()
    inbox.error = error
    inbox.wake()
  }

  #crash(reason: string, cause?: unknown): GoKeyDbError {
    return this.addresses === undefined
      ? unchangedError('open_failed', `the node could not start: ${reason}`, cause)
      : unchangedError('crashed', `the node has crashed, and must be opened again: ${reason}`, cause)
  }

  #log(level: keyof Logger, message: string, fields: Record<string, unknown>): void {
    const { warningCode: code, ...details } = fields
    if (this.#logger === undefined && typeof code === 'string')
      process.emitWarning(message, {
        type: 'GoKeyDbWarning',
        code,
        ...(Object.keys(details).length > 0 ? { detail: JSON.stringify(details) } : {})
      })
    // Ignores exceptions and rejections of the user's logger, because there is nowhere to report them.
    Promise.try(() => this.#logger?.[level](message, fields)).catch(() => {})
  }
}
