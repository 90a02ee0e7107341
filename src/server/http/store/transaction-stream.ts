/** `POST /v1/transactions`: many independent transactions in one request, with a line of the response for each. */
import * as v from 'valibot'
import { isReadOnly, returnsValue, TIME_MS_MAX, type Transaction } from '../../../../protocols/kv/index.js'
import type { KvErrorDetail } from '../../../base/index.js'
import { hasWrites } from '../../../core/redis/index.js'
import type { TransactionResponse } from '../../../ports/index.js'
import { type CommandRequest, type CommandResult, decodeCommandResponse } from '../../commands/index.js'
import { ResponseStream, SharedChunk, type StreamOwner } from '../response/response-stream.js'
import { errorText, statusByCode } from '../response/error-status.js'
import { JsonWriter } from '../response/json-writer.js'
import { responsesOverloaded, lineHeaders, NDJSON, requestsOverloaded } from '../response/reply.js'
import { MANY_KEYS } from '../connection/pipeline-sequencer.js'
import { type Route, s, timeout } from '../declaration/index.js'
import type { Exchange } from '../exchange.js'
import { queryBytes } from '../request/form.js'
import { badRequest, RequestError } from '../request/request-error.js'
import { type BatchOptions, batchOptions, withBatchBody, writeCommitted } from './transaction-routes.js'
import { checkSchema, errorReply, resultSchema, transactionFields } from './transaction-schemas.js'
import { commandListSchema, formatCommitted } from './commands-route.js'
import { errorOf } from './transaction-outcomes.js'
import { resultLost, consistency, revision } from './schemas.js'
import {
  type TransactionBatchRequest,
  parseTransaction,
  parseTransactions,
  SESSION_PATTERN,
  SLOT_MAX,
  TRANSACTION_COUNT_MAX
} from './transactions-request.js'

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

const bodySchema = s.namedObject(
  'Transactions',
  {
    session: s.optional(
      s.described(
        v.pipe(v.string(), v.regex(SESSION_PATTERN)),
        'A random name that the client has chosen. Slots need it.'
      )
    ),
    transactions: v.pipe(
      s.array(
        s.object({
          slot: s.optional(
            s.described(s.integerBetween(0, SLOT_MAX), 'For a write. A slot has one unfinished write at most.')
          ),
          sequence: s.optional(
            s.described(
              s.integerBetween(1, Number.MAX_SAFE_INTEGER),
              'Higher for each new write in the slot, and the same for a retry.'
            )
          ),
          deadline: s.optional(
            s.described(
              s.integerBetween(0, TIME_MS_MAX),
              'With a slot: the Unix time in ms after which the write is not applied, at most five minutes ahead.'
            )
          ),
          ...transactionFields,
          checks: s.optional(s.array(checkSchema, 'At most 128, unless there are `commands`.')),
          commands: s.optional(
            s.described(commandListSchema, 'In place of `operations`: as in `POST /v1/commands` with `rollback`.')
          )
        })
      ),
      v.minLength(1),
      v.maxLength(TRANSACTION_COUNT_MAX)
    )
  },
  undefined,
  {
    session: 'Zk3vQ1x8TnW5bYp0aLcE7g',
    transactions: [
      { slot: 0, sequence: 1, operations: [{ op: 'add', key: 'visits' }] },
      { db: 1, operations: [{ op: 'get', key: 'greeting' }] }
    ]
  }
)

const index = s.integer('The position of the transaction in the request.')
const lineSchema = s.named(
  'TransactionLine',
  s.union(
    s.object({ index, revision, results: s.array(resultSchema) }),
    s.object({
      index,
      revision,
      replies: s.array(v.unknown(), 'As in `POST /v1/commands`, but an integer beyond 2^53 is `{"integer":"…"}`.')
    }),
    s.object({ index, revision, resultLost }),
    s.object({
      index,
      error: s.errorDetailSchema,
      check: s.optional(s.integer('The index of the check that has failed.')),
      revision: s.optional(s.integer('The revision of its key, or 0 if the key is absent.')),
      operation: s.optional(s.integer('The index of the operation that is impossible.')),
      timeMs: s.optional(s.integer('With `untimely`: the time of the partition, as Unix time in ms.')),
      reply: errorReply
    })
  )
)

export const transactionsRoutes: Route[] = [
  {
    id: 'transactions',
    endpoint: 'POST /v1/transactions',
    need: 'read',
    summary: 'Run many independent transactions, each at most once',
    description: 'Each is like an atomic batch, and succeeds or fails alone. They run in no particular order.',
    fields: { timeout, consistency },
    body: { content: { 'application/json': bodySchema } },
    responses: { 200: { description: 'A line for each transaction, in any order.', items: { [NDJSON]: lineSchema } } },
    serve(exchange) {
      const options = batchOptions(exchange, queryBytes(exchange.query))
      if (options instanceof RequestError) return exchange.fail(options.detail)
      if (exchange.header('idempotency-key') !== undefined)
        return exchange.fail(badRequest('Idempotency-Key', 'is for one transaction; give each a slot instead').detail)
      withBatchBody(exchange, parseTransactions, (request) => {
        exchange.runInOrder(MANY_KEYS, () => {
          new TransactionBatchRunner(exchange, request, options).start()
        })
      })
    }
  }
]

/** Runs the transactions of one request. Each counts as a request of its own against the client's limits. */
class TransactionBatchRunner implements StreamOwner {
  readonly #exchange: Exchange
  readonly #request: TransactionBatchRequest
  readonly #options: BatchOptions
  readonly #deadlineMs: number
  /** The index of the next transaction to parse. */
  #nextIndex = 0
  /**
   * Transactions that return values, and wait to begin because the concurrency limit for those (`#window`) is reached.
   */
  readonly #waiting: Array<{ readonly index: number; readonly transaction: Transaction | CommandRequest }> = []
  #runningCount = 0
  /**
   * How many of the running transactions return values, which can make their results large. `#window` limits this
   * number.
   */
  #readingCount = 0
  #window = WINDOW.first
  /** For each transaction's index, whether its result line was written. */
  readonly #hasResult: Uint8Array
  /** The result lines (NDJSON) that have not been sent yet. */
  #lines = new JsonWriter()
  #stream: ResponseStream | undefined
  #isTurnDue = false

  constructor(exchange: Exchange, request: TransactionBatchRequest, options: BatchOptions) {
    this.#exchange = exchange
    this.#request = request
    this.#options = options
    this.#deadlineMs = performance.now() + options.timeoutMs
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
      const transaction =
        excess === undefined ? parseTransaction(transactions[index], session) : new RequestError(excess)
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

  #begin(index: number, transaction: Transaction | CommandRequest, isReading: boolean, nowMs: number): void {
    const exchange = this.#exchange
    const { client } = exchange
    const { requests } = exchange.shared.gate.limits
    const error = 'steps' in transaction ? exchange.checkClientLeft() : undefined
    if (error !== undefined) return this.#writeError(index, error)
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
      connectionAgeMs: nowMs - exchange.connection.acceptedAtMs
    }
    const { store } = exchange.api
    if ('steps' in transaction)
      store.run(
        transaction,
        { ...options, connection: { hasLeft: () => exchange.hasLeft(), getsKeepAlives: true } },
        exchange.awaitResponse((response) => {
          if (!exchange.settled) this.#writeReplies(index, transaction, decodeCommandResponse(transaction, response))
          this.#complete(isReading)
        })
      )
    else
      store.transact(
        transaction,
        options,
        exchange.awaitResponse((response) => {
          if (!exchange.settled) this.#writeResponse(index, transaction, response)
          this.#complete(isReading)
        })
      )
  }

  #complete(isReading: boolean): void {
    const { client, shared, settled } = this.#exchange
    shared.gate.limits.requests.release(client, 1)
    this.#runningCount--
    if (isReading) this.#readingCount--
    if (settled) return
    if (this.#lines.size >= COLLECT_BYTES || this.#stream?.hasCapacity() === true) this.#flush()
    this.#proceed()
  }

  #writeResponse(index: number, transaction: Transaction, response: TransactionResponse): void {
    if (response.kind !== 'committed') return this.#writeError(index, errorOf(transaction, response))
    const start = this.#lines.size
    writeCommitted(this.#beginLine(index), response.revision, response.results).ascii('}\n')
    if (this.#admitLine(start)) return
    if (isReadOnly(transaction)) this.#writeError(index, responsesOverloaded)
    else writeCommitted(this.#beginLine(index), response.revision, undefined).ascii('}\n')
  }

  #writeReplies(index: number, { steps }: CommandRequest, result: CommandResult): void {
    if (result.kind === 'failed') return this.#writeError(index, result.detail)
    const start = this.#lines.size
    const json = formatCommitted(result, (integer) => ({ integer: String(integer) }))
    this.#beginLine(index).text(json.slice(1)).ascii('\n')
    if (this.#admitLine(start)) return
    if (!hasWrites(steps)) this.#writeError(index, responsesOverloaded)
    // The replies may have a popped element, which a retry gets from the slot's record.
    else if (steps[0].idempotency !== undefined)
      this.#writeError(index, { code: 'write_unknown', reason: 'this node has no capacity for its replies; retry it' })
    else writeCommitted(this.#beginLine(index), result.revision, undefined).ascii('}\n')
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
    if (this.#stream === undefined && exchange.hasResponseBudget(this.#lines.size))
      return exchange.succeed(this.#lines.bytes, lineHeaders)
    this.#flush()
    this.#stream?.end('complete')
  }
}
