import type { KvErrorDetail } from '../../../base/index.js'
import {
  KEY_BYTES_MAX,
  type KeyBound,
  SCAN_LIMIT_MAX,
  type ScanAnswer,
  type ScanRequest,
  type StoreOptions
} from '../../../ports/index.js'
import { parseQuery } from '../data-routes.js'
import { errorObject } from '../error-status.js'
import type { Exchange } from '../exchange.js'
import { badValue, checkConsistency, checkDatabase, checkSwitch, checkTimeout, checkWhole } from '../fields.js'
import { formFields } from '../form.js'
import { Refusal, badRequest, quote } from '../refusal.js'
import { CommonHeaders, answersOverloaded, readJsonHeaders } from '../reply.js'
import { MANY_KEYS } from '../request-order.js'
import { AnswerStream, Piece, type StreamOwner } from './answer-stream.js'
import { keyLines } from './key-list.js'

/** The size of a page without `?limit=`, and of the pages that most streams are made of. */
const LIMIT_DEFAULT = 1000
const NDJSON = 'application/x-ndjson'
const streamHeaders = new CommonHeaders('Content-Type', NDJSON, 'Cache-Control', 'no-store', 'X-Accel-Buffering', 'no')
const scanFields = formFields(
  'timeout',
  'consistency',
  'db',
  'prefix',
  'from',
  'after',
  'to',
  'through',
  'reverse',
  'order',
  'values',
  'limit',
  'cursor'
)
/**
 * HTTP/1.0 ends an answer of unknown length by closing the connection, which a crash does too. nginx speaks it to
 * upstreams by default.
 */
const streamNeedsChunks = badRequest(
  'Accept',
  `${NDJSON} needs HTTP/1.1, because over HTTP/1.0 a broken scan would look complete; ` +
    'ask for pages instead, or give nginx "proxy_http_version 1.1;"'
)

/** `GET /v1/kv`: one page of keys, or with `Accept: application/x-ndjson` all of them. */
export function scan(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, scanFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const timeoutMs = checkTimeout(fields[0], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  const consistency = checkConsistency(fields[1])
  if (consistency instanceof Refusal) return exchange.fail(consistency.detail)
  const isStream = exchange.method === 'GET' && exchange.header('accept')?.toLowerCase().includes(NDJSON) === true
  if (isStream && exchange.request.httpVersion === '1.0') return exchange.fail(streamNeedsChunks.detail)
  const request = parseScan(fields.slice(2), isStream)
  if (request instanceof Refusal) return exchange.fail(request.detail)
  const options = { timeoutMs, consistency }
  exchange.runInOrder(MANY_KEYS, () => {
    if (isStream) new ScanStream(exchange, request, options).start()
    else
      exchange.api.store.scan(
        request,
        options,
        exchange.awaitAnswer((answer) => {
          answerPage(exchange, answer)
        })
      )
  })
}

/** The `limit` of a stream counts the keys of all its pages. */
function parseScan(fields: ReadonlyArray<Buffer | undefined>, isStream: boolean): ScanRequest | Refusal {
  const [db, prefix, from, after, to, through, reverseText, orderText, values, limitText, cursor] = fields
  const database = checkDatabase(db)
  if (database instanceof Refusal) return database
  if (from !== undefined && after !== undefined) return badValue('after', 'absent if there is from', after)
  if (to !== undefined && through !== undefined) return badValue('through', 'absent if there is to', through)
  for (const [field, key] of Object.entries({ after, through })) {
    // the node would call them `from` and `to`
    if (key !== undefined && key.length > KEY_BYTES_MAX)
      return badRequest(field, `it has ${key.length} bytes, and no key has more than ${KEY_BYTES_MAX}`)
  }
  const lower = boundOf(from, after)
  const upper = boundOf(through, to)
  if (lower !== undefined && upper !== undefined && Buffer.compare(lower.key, upper.key) > 0) {
    const expected = `at least "${quote(String(from ?? after))}", the lower end of the range (also with reverse=true)`
    return badValue(to === undefined ? 'through' : 'to', expected, upper.key)
  }
  const reverse = checkSwitch('reverse', reverseText, false)
  if (reverse instanceof Refusal) return reverse
  const order = orderText?.toString() ?? 'bytes'
  if (order !== 'bytes' && order !== 'any') return badValue('order', '"bytes" or "any"', order)
  const withValues = checkSwitch('values', values, true)
  if (withValues instanceof Refusal) return withValues
  const limitMax = isStream ? Number.MAX_SAFE_INTEGER : SCAN_LIMIT_MAX
  const limit =
    limitText === undefined ? (isStream ? limitMax : LIMIT_DEFAULT) : checkWhole('limit', limitText, 1, limitMax)
  if (limit instanceof Refusal) return limit
  return {
    database,
    prefix,
    lower,
    upper,
    reverse,
    order,
    withValues,
    limit,
    cursor: cursor?.length === 0 ? undefined : cursor?.toString()
  }
}

/** An empty bound is no bound. */
function boundOf(included: Buffer | undefined, excluded: Buffer | undefined): KeyBound | undefined {
  const key = included ?? excluded
  return key === undefined || key.length === 0 ? undefined : { key, isIncluded: included !== undefined }
}

function answerPage(exchange: Exchange, answer: ScanAnswer): void {
  if (answer.kind === 'failed') return exchange.fail(answer.detail)
  exchange.succeed(exchange.shared.pages.write(answer.keys, answer.cursor), readJsonHeaders)
}

/**
 * A whole scan as one answer, with a line for each key. The next page is read only when the client has taken the one
 * before.
 */
class ScanStream implements StreamOwner {
  readonly #exchange: Exchange
  readonly #request: ScanRequest
  readonly #options: StoreOptions
  /** Undefined until the first page is here. Until then, an error is an ordinary answer. */
  #stream: AnswerStream | undefined
  /** The cursor after the keys that were written. */
  #cursor: string | undefined
  #leftCount: number

  constructor(exchange: Exchange, request: ScanRequest, options: StoreOptions) {
    this.#exchange = exchange
    this.#request = request
    this.#options = options
    this.#cursor = request.cursor
    this.#leftCount = request.limit
  }

  start(): void {
    // A stopping server lets a scan go on until the end of its grace period.
    if (!this.#exchange.shared.lasting.enter(this.#exchange, () => {})) return
    this.#exchange.whenDisconnected(
      () => {},
      () => {}
    )
    this.onRoom()
  }

  onRoom(): void {
    const exchange = this.#exchange
    if (exchange.settled) return
    // A sorted page of database 0 takes a seek in each of 1,024 buckets, whatever its size.
    const pageLimit = this.#request.database === 0 && this.#request.order === 'bytes' ? SCAN_LIMIT_MAX : LIMIT_DEFAULT
    const request = { ...this.#request, limit: Math.min(this.#leftCount, pageLimit), cursor: this.#cursor }
    exchange.api.store.scan(
      request,
      this.#options,
      exchange.awaitAnswer((answer) => {
        this.#onPage(answer)
      })
    )
  }

  onFail(detail: KvErrorDetail): void {
    this.#end({ error: errorObject(detail), cursor: this.#cursor }, 'broken')
  }

  #onPage(answer: ScanAnswer): void {
    const exchange = this.#exchange
    if (exchange.settled) return
    if (answer.kind === 'failed') return exchange.fail(answer.detail)
    const stream = (this.#stream ??= new AnswerStream(exchange, streamHeaders, this))
    if (answer.keys.length > 0 && !stream.write(new Piece(keyLines(answer.keys))))
      return exchange.fail(answersOverloaded)
    this.#cursor = answer.cursor
    this.#leftCount -= answer.keys.length
    if (answer.cursor === undefined) stream.end('complete')
    else if (this.#leftCount <= 0) this.#end({ cursor: answer.cursor }, 'complete')
    // The node may answer during the call, so without `setImmediate` a long scan could hold up the event loop.
    else if (stream.hasRoom())
      setImmediate(
        exchange.awaitAnswer<void>(() => {
          this.onRoom()
        })
      )
  }

  #end(lastLine: object, how: 'complete' | 'broken'): void {
    this.#stream?.writeText(Buffer.from(`${JSON.stringify(lastLine)}\n`).toString('latin1'))
    this.#stream?.end(how)
  }
}
