import { type Caller, ANONYMOUS, type ClientUsage, redactSecrets } from '../access/index.ts'
import { AssertionError, type KvErrorDetail, overloaded, parseBoolean, stackOf } from '../../base/index.ts'
import type { NodeApi, RequestTrace, Failed } from '../../ports/index.ts'
import type { Connection } from './connection/connections.ts'
import { errorText, statusByCode } from './response/error-status.ts'
import { LARGE_RESPONSE_BYTES_MIN, type LargeResponse, awaitLargeResponse } from './response/large-response.ts'
import { SUBSCRIBE_PATH, WATCH_PATH, WATCHES_PATH } from './paths.ts'
import {
  type CommonHeaders,
  type FailOptions,
  type Header,
  responsesOverloaded,
  bodiesOverloaded,
  errorHeaders,
  jsonHeaders,
  noHeaders,
  readJsonHeaders,
  requestsOverloaded
} from './response/reply.ts'
import type { CompletedRequest, ArrivingRequest } from './middleware/hooks.ts'
import type { OrderedRequest } from './connection/pipeline-sequencer.ts'
import type { HeaderName } from './fast/head.ts'
import { serverTiming } from './response/server-timing.ts'
import type { HttpShared } from './shared.ts'
import { quote } from './request/request-error.ts'

/**
 * One body counts as at most this share of the limit on all bodies. So the largest body fits on a node with little
 * memory, one at a time, and leaves room for small ones.
 */
const BODY_SHARE_MAX = 3 / 4

/** The status of a request whose client has disconnected. It is never sent, only counted and logged, as in nginx. */
const CLIENT_GONE = 499

/** No Redis command begins for a client that has left once its request is this many ms old. */
const LEFT_AGE_MS_MAX = 1000

/**
 * The longest that a long poll keeps waiting once its client has half-closed the connection, in ms. Such a client might
 * still read, or might be gone.
 */
export const HALF_CLOSED_MS_MAX = 1000

export interface HttpResponse {
  readonly status: number
  readonly common: CommonHeaders
  readonly headers: Header[]
  readonly body: string | Uint8Array
  readonly bodyBytes: number
  /** Tracks the response's memory reservation and read timeout if its body is large. Undefined if the body is small. */
  readonly large: LargeResponse | undefined
}

export interface BodyWriter {
  /** The bytes that the kernel has not taken yet. */
  unsentBytes(): number
  /** @param content not empty; a string has one character for each byte */
  write(content: string | Buffer, onSent: () => void): void
  /** A `broken` response closes the connection in mid-response. */
  end(how: 'complete' | 'broken'): void
}

/**
 * One request and its response. Only the first attempt to respond has any effect. If the client has already
 * disconnected, nothing is sent. Until the exchange is settled (responded to or abandoned), the request's body counts
 * against the server's memory limit for bodies. The subclasses send the responses: `Exchange` for requests that
 * node:http has read, and `FastPathExchange` for those that the faster parser in `fast/` has read.
 */
export abstract class BaseExchange implements OrderedRequest, ArrivingRequest, CompletedRequest {
  readonly method: string
  /** The request's path without the query, and with `{key}` or `{db}` in place of a key or a database. */
  readonly path: string
  readonly shared: HttpShared
  readonly isSafe: boolean
  isOnKeys = false
  waiting: (() => void) | undefined
  isBegun = false
  principal = ANONYMOUS
  /** The client whose limits the request counts against. */
  client: ClientUsage
  /** The node's API, restricted to the permissions of `principal`. Routes have no other access to the node. */
  api: NodeApi
  act: string | undefined
  outcome = 'abandoned'
  status = 0
  responseBytes = 0
  bodyBytes = 0
  durationMs = 0
  /** For `StoreOptions.onTrace`. Undefined unless the client has requested `Server-Timing`. */
  onTrace: ((trace: RequestTrace) => void) | undefined
  readonly connection: Connection
  /** Whether the connection must not be kept alive. If so, it is closed after the response. */
  protected mustClose = false
  readonly #readAtMs: number
  #settled = false
  #holdsRequest = false
  #releasedBodyBytes = 0
  #trace: RequestTrace | undefined
  #moreHeaders: Header[] | undefined
  #whenSettled: Array<() => void> | undefined
  #onStreamFail: ((detail: KvErrorDetail) => void) | undefined

  /** @param readAtMs the time at which the request was read, by `performance.now()` */
  constructor(method: string, path: string, connection: Connection, shared: HttpShared, readAtMs: number) {
    this.method = method
    this.path = path
    this.isSafe =
      method === 'POST'
        ? path === WATCH_PATH || path === WATCHES_PATH || path === SUBSCRIBE_PATH
        : method !== 'PUT' && method !== 'DELETE'
    this.connection = connection
    this.shared = shared
    this.api = shared.publicApi
    this.client = shared.gate.limits.anonymousClient
    this.#readAtMs = readAtMs
    connection.order.enter(this)
  }

  abstract header(name: HeaderName): string | undefined

  /** Whether the request has this header more than once. `header` then joins the values with commas. */
  abstract isRepeated(name: HeaderName): boolean

  /** Whether the request has one of the `TERM_HEADERS`. */
  abstract readonly hasTerms: boolean

  abstract readonly isForwarded: boolean

  /** Calls `use` with the complete body, unless the request fails first, as it does beyond `sizeBytesMax`. */
  abstract withBody(sizeBytesMax: number, use: (body: Buffer) => void): void

  /** The request's target, for the log. */
  protected abstract get url(): string

  /** Sends the response, if there is one, after those to earlier requests. */
  protected abstract send(response: HttpResponse | undefined): void

  protected abstract openStream(common: CommonHeaders, headers: readonly Header[]): BodyWriter

  /** Whether the exchange has a response or was abandoned. */
  get settled(): boolean {
    return this.#settled
  }

  /** Whether the client has closed or half-closed the connection. A socket cannot tell these apart. */
  hasLeft(): boolean {
    const { socket } = this.connection
    return socket.destroyed || socket.readableEnded
  }

  /** The error for Redis commands that must not begin any more, because they may be long and their client has left. */
  checkClientLeft(): KvErrorDetail | undefined {
    if (!this.hasLeft() || performance.now() - this.#readAtMs < LEFT_AGE_MS_MAX) return undefined
    return overloaded('the client closed its side of the connection while the request had to wait')
  }

  get clientAddress(): string | undefined {
    return this.connection.caller.address
  }

  get caller(): Caller {
    return this.connection.caller
  }

  /** For `StoreOptions.connectionAgeMs`. */
  get connectionAgeMs(): number {
    return performance.now() - this.connection.acceptedAtMs
  }

  /** Closes the connection after the response if the node would reject its further writes with the same error. */
  closeIfStale(detail: KvErrorDetail): void {
    // A TCP load balancer chooses another node only for a new connection.
    if (detail.code === 'wrong_cluster') this.mustClose = true
    if (detail.code === 'untimely' && detail.timeMs === undefined) this.mustClose = this.connection.isStale = true
  }

  countAgainstLimits(hasRate: boolean): KvErrorDetail | undefined {
    const { permit } = this.connection
    const error = permit.assign(this.principal)
    this.mustClose = this.connection.isStale || (error !== undefined && permit.isAnonymous)
    if (error !== undefined) return error
    this.client = permit.client
    return hasRate ? permit.countRequest(this.#readAtMs) : undefined
  }

  addHeader(name: string, value: Header): void {
    this.#moreHeaders ??= []
    this.#moreHeaders.push(name, value)
  }

  /** Passes the request through the middleware, and then runs `work`, unless the middleware rejects the request. */
  begin(work: () => void): void {
    try {
      if (this.hasTerms && parseBoolean(this.header('x-timing') ?? '0') !== false)
        this.onTrace = (trace) => {
          this.#trace = trace
        }
      const rejection = this.shared.middleware.checkRequest(this)
      if (rejection === undefined) work()
      else this.fail(rejection)
    } catch (thrown) {
      this.#onException(thrown)
    }
  }

  /**
   * Charges bytes of the request body to the server's memory limit for bodies, until the request is responded to or
   * abandoned.
   * @returns false if the limit is exceeded; the request has then been rejected
   */
  reserveBodyBytes(arrivedBytes: number): boolean {
    const { bodies } = this.shared
    const sizeBytes = Math.min(arrivedBytes, Math.floor(BODY_SHARE_MAX * bodies.max) - this.bodyBytes)
    if (sizeBytes > 0 && !bodies.take(this.client, sizeBytes)) {
      this.fail(bodiesOverloaded)
      return false
    }
    this.bodyBytes += sizeBytes
    return true
  }

  /** Undoes `reserveBodyBytes`. A long-lived request calls this once it no longer needs its body. */
  releaseBody(): void {
    this.shared.bodies.release(this.client, this.bodyBytes - this.#releasedBodyBytes)
    this.#releasedBodyBytes = this.bodyBytes
  }

  /**
   * Stops counting this request against the limit on pending key requests. A long-lived request, such as a watch, calls
   * this, because such requests have their own limit.
   */
  releaseRequest(): void {
    if (this.#holdsRequest) this.shared.gate.limits.requests.release(this.client, 1)
    this.#holdsRequest = false
  }

  /**
   * Runs `step`, which works on keys, as soon as it no longer has to wait for an earlier request pipelined on this
   * connection (`PipelineSequencer`). The request is rejected instead if too many are waiting.
   */
  runInOrder(step: () => void): void {
    if (!this.#settled) {
      this.#holdsRequest ||= this.shared.gate.limits.requests.take(this.client, 1)
      if (!this.#holdsRequest) return this.fail(requestsOverloaded)
    }
    this.isOnKeys = true
    this.connection.order.begin(this, step)
  }

  /** Like `runInOrder`, for a step that works on the cluster instead of keys. */
  runChangeInOrder(step: () => void): void {
    this.connection.order.begin(this, step)
  }

  /**
   * Runs one step of the exchange, and charges it to the clients' time slice. An exception is a bug of this program: it
   * is logged and causes a 500 response. A failed assertion is then thrown again, which stops the process.
   */
  run(step: () => void): void {
    try {
      this.shared.gate.limits.slice.run(step)
    } catch (thrown) {
      this.#onException(thrown)
    }
  }

  /** Runs `step` when the scheduler next gives this client a turn, unless the request has ended by then. */
  inTurn(step: () => void): void {
    this.connection.permit.inTurn(() => {
      if (!this.#settled) this.run(step)
    })
  }

  /** Returns a callback for a call to the node, which passes the result to `give` as a step of `run`. */
  awaitResponse<Given>(give: (given: Given) => void): (given: Given) => void {
    return (given) => {
      this.run(() => {
        give(given)
      })
    }
  }

  /** Like `awaitResponse`, but sends a failure to the client as it is, so that `give` gets only the other results. */
  awaitSuccess<Given extends { readonly kind: string }>(
    give: (given: Exclude<Given, Failed>) => void
  ): (given: Given) => void {
    return (given: Given | Failed) =>
      this.run(() =>
        given.kind === 'failed' ? this.fail((given as Failed).detail) : give(given as Exclude<Given, Failed>)
      )
  }

  /** Calls `cleanUp` once the request has its response or was abandoned, or now if that is already so. */
  whenSettled(cleanUp: () => void): void {
    if (this.#settled) cleanUp()
    else (this.#whenSettled ??= []).push(cleanUp)
  }

  /**
   * Abandons the request if the connection closes before the client has its response.
   * @param shorten called if the client has only closed its sending side and may still read; it should make the
   * response come sooner
   */
  abandonOnDisconnect(shorten = (): void => {}): void {
    const { onClose, onEnd, socket } = this.connection
    const disconnect = (): void => this.abandon()
    if (this.#settled) return
    if (socket.destroyed) return disconnect()
    onClose.add(disconnect)
    onEnd.add(shorten)
    this.whenSettled(() => {
      onClose.delete(disconnect)
      onEnd.delete(shorten)
    })
  }

  /** Calls `write`, and handles its exceptions as `run` does. */
  writeResponse<Form, Given>(
    write: (exchange: BaseExchange, form: Form, given: Given) => void,
    form: Form,
    given: Given
  ): void {
    try {
      write(this, form, given)
    } catch (thrown) {
      this.#onException(thrown)
    }
  }

  /**
   * Whether the memory budget for responses lets `succeed` send a body of this size. A handler that has already changed
   * data must check this first, because the error from `succeed` would tell the client that nothing was changed.
   */
  hasResponseBudget(sizeBytes: number): boolean {
    const { responses } = this.shared
    return sizeBytes < LARGE_RESPONSE_BYTES_MIN || responses.held === 0 || responses.hasCapacity(this.client, sizeBytes)
  }

  /** Responds with status 200 and JSON. */
  succeedJson(text: string): void {
    this.succeed(text, this.isSafe ? readJsonHeaders : jsonHeaders)
  }

  /**
   * Responds with a body. `common` has the content type.
   * @param bypassesBudget whether to send the response even if the memory budget for responses is exhausted
   */
  succeed(
    body: string | Uint8Array,
    common: CommonHeaders,
    more: readonly Header[] = [],
    status = 200,
    bypassesBudget = false
  ): void {
    if (this.#settled) return
    const { connection, shared } = this
    const sizeBytes = typeof body === 'string' ? Buffer.byteLength(body) : body.length
    let large: LargeResponse | undefined
    if (sizeBytes >= LARGE_RESPONSE_BYTES_MIN && this.method !== 'HEAD' && !connection.socket.destroyed) {
      if (bypassesBudget) shared.responses.add(this.client, sizeBytes)
      else if (!shared.responses.takeOrAll(this.client, sizeBytes)) return this.fail(responsesOverloaded)
      large = awaitLargeResponse(connection, this.client, sizeBytes, shared)
    }
    this.outcome = 'done'
    const headers = more.length === 0 ? ['Content-Length', sizeBytes] : [...more, 'Content-Length', sizeBytes]
    this.#settle(status, sizeBytes, { status, common, headers, body, bodyBytes: sizeBytes, large })
  }

  succeedEmpty(headers: Header[], status = 204): void {
    if (this.#settled) return
    this.outcome = 'done'
    this.#settle(status, 0, { status, common: noHeaders, headers, body: '', bodyBytes: 0, large: undefined })
  }

  /**
   * Begins a response whose body follows chunk by chunk. The caller ends the body, and settles the exchange with
   * `abandon(200)`.
   * @param onFail called instead of `fail` from now on, because the status cannot be changed any more
   */
  beginStream(common: CommonHeaders, onFail: (detail: KvErrorDetail) => void): BodyWriter {
    this.#onStreamFail = onFail
    return this.openStream(common, this.#moreHeaders ?? [])
  }

  fail(detail: KvErrorDetail, { text = errorText(detail), more }: FailOptions = {}): void {
    if (this.#settled) return
    if (this.#onStreamFail !== undefined) return this.#onStreamFail(detail)
    const status = statusByCode[detail.code]
    this.outcome = detail.code
    this.closeIfStale(detail)
    const bodyBytes = Buffer.byteLength(text)
    this.#settle(status, bodyBytes, {
      status,
      common: noHeaders,
      headers: errorHeaders(detail, text, more),
      body: text,
      bodyBytes,
      large: undefined
    })
  }

  /**
   * Marks the request as finished without sending a response. Either the client has disconnected, or the caller writes
   * a response with this `status` itself.
   */
  abandon(status = CLIENT_GONE): void {
    this.#settle(status, this.responseBytes, undefined)
  }

  #settle(status: number, responseBytes: number, response: HttpResponse | undefined): void {
    if (this.#settled) return
    this.#settled = true
    this.status = this.connection.socket.destroyed ? CLIENT_GONE : status
    this.responseBytes = responseBytes
    this.connection.activeAtMs = performance.now()
    this.durationMs = this.connection.activeAtMs - this.#readAtMs
    if (this.onTrace !== undefined) this.addHeader('Server-Timing', serverTiming(this.#trace, this.durationMs))
    if (this.#moreHeaders !== undefined) response?.headers.push(...this.#moreHeaders)
    this.shared.middleware.notifyResponse(this)
    // Charge the request body and a successful response to the client. A streamed response (`response` is undefined)
    // has already been charged.
    this.client.countBytes(this.bodyBytes + (response !== undefined && status < 400 ? responseBytes : 0))
    this.releaseRequest()
    this.releaseBody()
    if (this.#whenSettled !== undefined) for (const cleanUp of this.#whenSettled) cleanUp()
    // Closes a connection whose token has become invalid. To make room, the server evicts only anonymous or idle
    // connections, so the token's former holder could otherwise occupy all connections by keeping them busy.
    if (this.client === this.shared.gate.limits.anonymousClient && this.connection.permit.isInvalidated)
      this.mustClose = true
    this.send(response)
    this.connection.order.leave(this)
  }

  #onException(thrown: unknown): void {
    const url = quote(redactSecrets(this.url))
    this.shared.log.error('an http request failed', { method: this.method, url, error: stackOf(thrown) })
    if (this.#settled) this.connection.socket.destroy()
    else this.fail({ code: 'internal', reason: 'unexpected; the log of this node says more' })
    if (thrown instanceof AssertionError) throw thrown
  }
}
