import type { KvErrorDetail } from '../../../base/index.ts'
import { returnsValue } from '../../../../protocols/kv/index.ts'
import type { StoreOptions } from '../../../ports/index.ts'
import type { BaseExchange } from '../base-exchange.ts'
import type { Connection } from '../connection/connections.ts'
import { RequestError } from '../request/request-error.ts'
import { errorText, statusByCode } from '../response/error-status.ts'
import { JsonWriter } from '../response/json-writer.ts'
import { responsesOverloaded, lineHeaders, requestsOverloaded } from '../response/reply.ts'
import { ResponseStream, SharedChunk, type StreamOwner } from '../response/response-stream.ts'
import { execute, isWrite, type Outcome, writeCommitted } from './transaction-outcomes.ts'
import { parseListed, type TransactionList, type TransactionRequest } from './transaction-parser.ts'

export type QueryOptions = Required<Pick<StoreOptions, 'timeoutMs' | 'consistency'>>

/**
 * Result lines are buffered for up to this many ms while the request's slower transactions finish. Then the response
 * becomes a stream.
 */
const COLLECT_MS = 50
/** Buffered result lines are sent as a stream once they reach this many bytes, even before `COLLECT_MS` has passed. */
const COLLECT_BYTES = 64 * 1024
/** A line of up to this size is sent even if the server holds too many bytes of responses. */
const SMALL_LINE_BYTES = 1024
/** The maximum number of transactions that are started before other clients get a turn. */
const STEP_COUNT = 128
/**
 * The initial and the minimum limit on how many transactions that return values run concurrently. Each may return up to
 * 8 MiB. The limit grows by one after a small response, and halves after a large one.
 */
const WINDOW = { first: 64, min: 4 }
/** A request begins with the window of the previous one on its connection, so that its reads share one read index. */
const lastWindows = new WeakMap<Connection, number>()

const KEEPS_ALIVE = { getsKeepAlives: true }

const taggedInteger = (integer: bigint): unknown => ({ integer: String(integer) })

/**
 * Runs the transactions of one `POST /v1/transactions`, and responds with a line for each. Each counts as a request of
 * its own against the client's limits.
 */
export class TransactionStream implements StreamOwner {
  readonly #exchange: BaseExchange
  readonly #request: TransactionList
  readonly #options: QueryOptions
  readonly #deadlineMs: number
  #nextIndex = 0
  /** Transactions that return values, and wait for room in `#window`. */
  readonly #waiting: Array<{ readonly index: number; readonly transaction: TransactionRequest }> = []
  #runningCount = 0
  /** How many of the running transactions return values. `#window` limits this number. */
  #readingCount = 0
  #window: number
  /** For each transaction's index, whether its result line was written. */
  readonly #hasResult: Uint8Array
  /** The result lines (NDJSON) that have not been sent yet. */
  #lines = new JsonWriter()
  #stream: ResponseStream | undefined
  #isTurnDue = false

  constructor(exchange: BaseExchange, request: TransactionList, options: QueryOptions) {
    this.#exchange = exchange
    this.#request = request
    this.#options = options
    this.#deadlineMs = performance.now() + options.timeoutMs
    this.#window = lastWindows.get(exchange.connection) ?? WINDOW.first
    this.#hasResult = new Uint8Array(request.transactions.length)
  }

  start(): void {
    const exchange = this.#exchange
    const { onClose } = exchange.connection
    const timer = setTimeout(
      exchange.awaitResponse<void>(() => {
        this.#flush()
        // A client takes silence beyond the timeout for a failure, and would send a long command again while it runs.
        // A space before a line is valid JSON.
        const keepAlive = setInterval(
          () => this.#stream?.writeIfIdle(' '),
          Math.max(COLLECT_MS, this.#options.timeoutMs / 2)
        )
        exchange.whenSettled(() => clearInterval(keepAlive))
      }),
      COLLECT_MS
    )
    // When the connection closes, the exchange is not settled at once, because the request body must stay charged to
    // the memory budget until the running transactions have ended.
    const closed = (): void => {
      this.#proceed()
    }
    onClose.add(closed)
    exchange.whenSettled(() => {
      clearTimeout(timer)
      onClose.delete(closed)
    })
    exchange.releaseRequest()
    this.#proceed()
  }

  onDrain(): void {
    this.#flush()
    this.#proceed()
  }

  onFail(detail: KvErrorDetail): void {
    for (const [index, isResponded] of this.#hasResult.entries()) if (isResponded === 0) this.#writeError(index, detail)
    this.#end()
  }

  /**
   * Ends the response if all transactions are done. Otherwise starts those that may begin, as soon as the time-slice
   * scheduler gives this client a turn.
   */
  #proceed(): void {
    const exchange = this.#exchange
    if (exchange.settled || this.#isTurnDue) return
    const hasUnparsed = this.#nextIndex < this.#request.transactions.length
    if (exchange.connection.socket.destroyed) {
      if (this.#runningCount === 0) exchange.abandon()
    } else if (hasUnparsed || this.#mayRead()) {
      this.#isTurnDue = true
      exchange.inTurn(() => {
        this.#step()
        this.#isTurnDue = false
        this.#proceed()
      })
    } else if (this.#runningCount === 0 && this.#waiting.length === 0) this.#end()
  }

  #mayRead(): boolean {
    return this.#waiting.length > 0 && this.#readingCount < this.#window && this.#stream?.hasCapacity() !== false
  }

  #step(): void {
    const { session, transactions } = this.#request
    const nowMs = performance.now()
    for (const end = Math.min(transactions.length, this.#nextIndex + STEP_COUNT); this.#nextIndex < end;) {
      const index = this.#nextIndex++
      // The first transaction is not counted against the client's rate limit here, because the HTTP request itself
      // already was.
      const excess = index === 0 ? undefined : this.#exchange.client.countRequest(nowMs)
      const transaction = excess === undefined ? parseListed(transactions[index], session) : new RequestError(excess)
      if (transaction instanceof RequestError) this.#writeError(index, transaction.detail)
      else if ('steps' in transaction || transaction.operations.some(returnsValue))
        this.#waiting.push({ index, transaction })
      else this.#begin(index, transaction, false, nowMs)
    }
    for (let count = 0; count < STEP_COUNT && this.#mayRead(); count++) {
      const next = this.#waiting.shift()
      if (next !== undefined) this.#begin(next.index, next.transaction, true, nowMs)
    }
  }

  #begin(index: number, transaction: TransactionRequest, isReading: boolean, nowMs: number): void {
    const exchange = this.#exchange
    const { client } = exchange
    const { requests } = exchange.shared.gate.limits
    const leftMs = Math.ceil(this.#deadlineMs - nowMs)
    if (leftMs <= 0 || !requests.take(client, 1)) return this.#writeError(index, requestsOverloaded)
    this.#runningCount++
    if (isReading) this.#readingCount++
    // If little of the timeout has elapsed, the original timeout is passed instead of the remaining time, because the
    // node keeps a separate deadline list for each distinct timeout value.
    const { timeoutMs, consistency } = this.#options
    const options = {
      timeoutMs: timeoutMs - leftMs < COLLECT_MS ? timeoutMs : leftMs,
      consistency,
      connectionAgeMs: nowMs - exchange.connection.acceptedAtMs,
      connection: KEEPS_ALIVE
    }
    execute(exchange, transaction, options, (outcome) => {
      requests.release(client, 1)
      this.#runningCount--
      if (isReading) this.#readingCount--
      if (exchange.settled) return
      this.#writeOutcome(index, transaction, outcome)
      if (this.#lines.size >= COLLECT_BYTES || this.#stream?.hasCapacity() === true) this.#flush()
      this.#proceed()
    })
  }

  #writeOutcome(index: number, transaction: TransactionRequest, outcome: Outcome): void {
    if (outcome.kind === 'failed') return this.#writeError(index, outcome.detail)
    const start = this.#lines.size
    writeCommitted(this.#beginLine(index), outcome, taggedInteger).ascii('}\n')
    if (this.#admitLine(start)) return
    if (!isWrite(transaction)) this.#writeError(index, responsesOverloaded)
    // The replies may have a popped element, which a retry gets from the slot's record.
    else if ('steps' in transaction && transaction.steps[0].idempotency !== undefined)
      this.#writeError(index, { code: 'write_unknown', reason: 'this node has no capacity for its replies; retry it' })
    else writeCommitted(this.#beginLine(index), { kind: 'committed', revision: outcome.revision }).ascii('}\n')
  }

  /**
   * Adapts the window to the size of the last line, which begins at `start`.
   * @returns false if the line exceeded the response budget, and was removed
   */
  #admitLine(start: number): boolean {
    const lines = this.#lines
    const sizeBytes = lines.size - start
    if (sizeBytes >= COLLECT_BYTES) this.#window = Math.max(WINDOW.min, this.#window >> 1)
    if (sizeBytes <= SMALL_LINE_BYTES) this.#window++
    else if (!this.#exchange.hasResponseBudget(lines.size)) {
      lines.back(sizeBytes)
      return false
    }
    return true
  }

  #writeError(index: number, detail: KvErrorDetail): void {
    this.#exchange.shared.counts.countInnerError(this.#exchange.path, statusByCode[detail.code])
    this.#exchange.closeIfStale(detail)
    this.#beginLine(index).text(errorText(detail).slice(1)).ascii('\n')
  }

  #beginLine(index: number): JsonWriter {
    this.#hasResult[index] = 1
    return this.#lines.ascii('{"index":').integer(index).ascii(',')
  }

  /** Sends the buffered result lines as the next chunk of a streamed response, which the first call starts. */
  #flush(): void {
    const { bytes } = this.#lines
    this.#lines = new JsonWriter()
    if (this.#exchange.connection.socket.destroyed) return
    this.#stream ??= new ResponseStream(this.#exchange, lineHeaders, this)
    // Result lines that do not fit the response budget are sent anyway, because the outcome of a write must not be
    // dropped. Such lines are always small.
    if (bytes.length > 0 && !this.#stream.write(new SharedChunk(bytes)))
      this.#stream.writeText(bytes.toString('latin1'))
  }

  #end(): void {
    const exchange = this.#exchange
    lastWindows.set(exchange.connection, Math.min(this.#window, STEP_COUNT))
    if (this.#stream === undefined && exchange.hasResponseBudget(this.#lines.size))
      return exchange.succeed(this.#lines.bytes, lineHeaders)
    this.#flush()
    this.#stream?.end('complete')
  }
}
