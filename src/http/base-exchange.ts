import { AssertionError, type KvErrorDetail } from '../base/index.js'
import type { Connection } from './connections.js'
import { errorText, statusByCode } from './error-status.js'
import type { OrderedReply } from './hot-routes.js'
import { LARGE_ANSWER_BYTES_MIN, type LargeAnswer, awaitLargeAnswer } from './large-answer.js'
import { type CommonHeaders, type FailOptions, type Header, type Reply, answersOverloaded, bodiesOverloaded, errorHeaders, jsonHeaders, logUnexpected, noHeaders, readJsonHeaders, unexpected } from './reply.js'
import type { AnsweredRequest, ArrivingRequest } from './middleware/hooks.js'
import type { OrderedRequest } from './request-order.js'
import type { HeaderName } from './fast/head.js'
import type { HttpShared } from './shared.js'

/** The status of a request whose client has disconnected. It is never sent, only counted and logged, as in nginx. */
const CLIENT_GONE = 499

/** An answer as a connection sends it. */
export interface Answer {
  readonly status: number
  readonly common: CommonHeaders
  readonly headers: Header[]
  readonly body: string | Uint8Array
  /** Undefined if the body is small. */
  readonly large: LargeAnswer | undefined
}

/**
 * One request and its answer. Only the first attempt to answer has any effect. If the client has already disconnected, nothing is sent. Until the
 * exchange is settled (answered or abandoned), the request's body counts against the server's memory limit for bodies. The subclasses send the
 * answers: `Exchange` for requests that node:http has read, and `FastExchange` for those that the faster parser in `fast/` has read.
 */
export abstract class BaseExchange implements OrderedRequest, OrderedReply, ArrivingRequest, AnsweredRequest {
  readonly method: string
  /** Without the query. */
  readonly path: string
  readonly shared: HttpShared
  readonly isSafe: boolean
  key: Uint8Array | undefined
  waiting: (() => void) | undefined
  blocker: OrderedRequest | undefined
  isBegun = false
  status = 0
  answerBytes = 0
  bodyBytes = 0
  durationMs = 0
  protected readonly connection: Connection
  readonly #readAtMs: number
  #settled = false
  #moreHeaders: Header[] | undefined

  /** @param readAtMs the time at which the request was read, by `performance.now()` */
  constructor (method: string, path: string, connection: Connection, shared: HttpShared, readAtMs: number) {
    this.method = method
    this.path = path
    this.isSafe = method !== 'POST' && method !== 'DELETE'
    this.connection = connection
    this.shared = shared
    this.#readAtMs = readAtMs
    connection.order.enter(this)
  }

  abstract header (name: HeaderName): string | undefined

  /** The request's target, for the log. */
  protected abstract get url (): string

  /** Sends the answer after the answers to earlier requests. If `answer` is undefined, there is nothing to send. */
  protected abstract send (answer: Answer | undefined): void

  /** Whether the exchange is answered or abandoned. */
  get settled (): boolean {
    return this.#settled
  }

  get clientAddress (): string | undefined {
    return this.connection.socket.remoteAddress
  }

  addHeaders (...headers: Header[]): void {
    this.#moreHeaders = [...this.#moreHeaders ?? [], ...headers]
  }

  /** Does the work for the request, unless middleware refuses it. */
  begin (work: () => void): void {
    try {
      const refusal = this.shared.middleware.refusal(this)
      if (refusal === undefined) work()
      else this.fail(refusal)
    } catch (thrown) {
      this.#failed(thrown)
    }
  }

  /**
   * Counts bytes of the body against the limit until the exchange is settled.
   * @returns false if the limit is exceeded; the request has then been answered with an error
   */
  reserveBodyBytes (sizeBytes: number): boolean {
    if (!this.shared.bodies.reserve(sizeBytes)) {
      this.fail(bodiesOverloaded)
      return false
    }
    this.bodyBytes += sizeBytes
    return true
  }

  /** Runs `step`, which works on `key`, as soon as it no longer has to wait for an earlier request pipelined on this connection (`RequestOrder`). */
  runInOrder (key: Uint8Array | undefined, step: () => void): void {
    this.connection.order.begin(this, key, step)
  }

  /**
   * Runs one step of the exchange. An exception is a bug of this program, never the client's fault: it is logged and answered with 500.
   * A failed assertion is then thrown again, which stops the process.
   */
  run (step: () => void): void {
    try {
      step()
    } catch (thrown) {
      this.#failed(thrown)
    }
  }

  writeAnswer<Form, Given> (write: (reply: Reply, form: Form, given: Given) => void, form: Form, given: Given): void {
    try {
      write(this, form, given)
    } catch (thrown) {
      this.#failed(thrown)
    }
  }

  succeedJson (text: string): void {
    this.succeed(text, this.isSafe ? readJsonHeaders : jsonHeaders)
  }

  succeed (body: string | Uint8Array, common: CommonHeaders, more: readonly Header[] = []): void {
    if (this.#settled) return
    const { connection, shared } = this
    const sizeBytes = typeof body === 'string' ? Buffer.byteLength(body) : body.length
    let large: LargeAnswer | undefined
    if (sizeBytes >= LARGE_ANSWER_BYTES_MIN && this.method !== 'HEAD' && !connection.socket.destroyed) {
      if (!shared.answers.reserve(sizeBytes)) return this.fail(answersOverloaded)
      large = awaitLargeAnswer(connection, sizeBytes, shared)
    }
    this.#settle(200, sizeBytes, { status: 200, common, headers: [...more, 'Content-Length', sizeBytes], body, large })
  }

  /** Answers 204, which has no body. */
  succeedEmpty (headers: Header[]): void {
    this.#settle(204, 0, { status: 204, common: noHeaders, headers, body: '', large: undefined })
  }

  fail (detail: KvErrorDetail, { text = errorText(detail), more }: FailOptions = {}): void {
    if (this.#settled) return
    const status = statusByCode[detail.code]
    this.#settle(status, Buffer.byteLength(text), { status, common: noHeaders, headers: errorHeaders(detail, text, more), body: text, large: undefined })
  }

  /** Ends the exchange and sends nothing. Either the client has disconnected, or the caller writes an error with this `status` to the socket. */
  abandon (status = CLIENT_GONE): void {
    this.#settle(status, 0, undefined)
  }

  #settle (status: number, answerBytes: number, answer: Answer | undefined): void {
    if (this.#settled) return
    this.#settled = true
    this.status = this.connection.socket.destroyed ? CLIENT_GONE : status
    this.answerBytes = answerBytes
    this.connection.activeAtMs = performance.now()
    this.durationMs = this.connection.activeAtMs - this.#readAtMs
    if (this.#moreHeaders !== undefined) answer?.headers.push(...this.#moreHeaders)
    this.shared.middleware.answered(this)
    if (this.bodyBytes > 0) this.shared.bodies.release(this.bodyBytes)
    this.send(answer)
    this.connection.order.leave(this)
  }

  #failed (thrown: unknown): void {
    logUnexpected(this.shared.log, thrown, this.method, this.url)
    if (this.#settled) this.connection.socket.destroy()
    else this.fail(unexpected)
    if (thrown instanceof AssertionError) throw thrown
  }
}
