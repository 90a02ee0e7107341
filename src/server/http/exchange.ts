import type { IncomingMessage, ServerResponse } from 'node:http'
import { discardInput } from '../../net/sockets/index.ts'
import { ANONYMOUS } from '../access/index.ts'
import type { KvErrorDetail } from '../../base/index.ts'
import { type BodyWriter, type HttpResponse, BaseExchange } from './base-exchange.ts'
import { append } from './request/body.ts'
import { PROGRESS_BYTES_MIN } from './request/body-queue.ts'
import type { Connection } from './connection/connections.ts'
import { type HeaderName, PROXY_HEADERS, TERM_HEADERS } from './fast/head.ts'
import { LARGE_RESPONSE_BYTES_MIN, type LargeResponse } from './response/large-response.ts'
import { splitPath } from './paths.ts'
import {
  type CommonHeaders,
  type Header,
  responsesOverloaded,
  bodiesOverloaded,
  readJsonHeaders,
  reportsOverloaded
} from './response/reply.ts'
import type { HttpShared } from './shared.ts'

/** Unread bodies up to this announced length are read and discarded, so that the connection can be kept. */
const DISCARD_BYTES_MAX = 64 * 1024
/**
 * Once more than this share of the response memory budget is used, unauthenticated clients get no large responses. They
 * could otherwise exhaust the budget by not reading them.
 */
const ANONYMOUS_SHARE = 1 / 8

/** The serialized body of a report, such as the member list, or the error that prevented it. */
export type ReportBody = Uint8Array | KvErrorDetail

/** A request that node:http has read, and its response. */
export class Exchange extends BaseExchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** The query string, without the leading `?`. */
  readonly query: string
  /** The part of the request's path that matches `{key}` or `{db}` in the route, still percent-encoded. */
  readonly pathParameter: string
  readonly #number: number
  /** Until this is set, a client that sent `Expect: 100-continue` has no permission to send its body. */
  #isContinued = false
  #isBodyRejected = false
  #isShed = false
  #leaveBodyQueue: (() => void) | undefined

  constructor(request: IncomingMessage, response: ServerResponse, connection: Connection, shared: HttpShared) {
    const target = request.url ?? ''
    const queryAt = target.indexOf('?')
    const [path, parameter] = splitPath(withoutOrigin(queryAt < 0 ? target : target.slice(0, queryAt)))
    super(request.method ?? '', path, connection, shared, performance.now())
    this.pathParameter = parameter
    this.query = queryAt < 0 ? '' : target.slice(queryAt + 1)
    this.request = request
    this.response = response
    this.#number = ++connection.requestCount
    // Only the body of a POST or PUT is used, and `withBody` decides whether the client should send it. With other
    // methods the client is always told to continue. Otherwise node:http would close the connection of a client that
    // expects `100 Continue`.
    if (request.method !== 'POST' && request.method !== 'PUT') this.#continueBody()
    connection.newestRequest = this
    connection.pendingCount++
    response.once('close', () => {
      connection.pendingCount--
      connection.activeAtMs = performance.now()
      connection.bytesReadAtLastResponse = connection.socket.bytesRead
      if (connection.newestRequest === this && this.isComplete) connection.newestRequest = undefined
      connection.afterResponse?.()
      connection.stream?.onResponseSent()
    })
  }

  protected override get url(): string {
    return this.request.url ?? ''
  }

  get isComplete(): boolean {
    return this.request.complete
  }

  /**
   * Whether no request has followed this one. Only then may its response close the connection; otherwise later
   * responses would be lost.
   */
  get isNewest(): boolean {
    return this.#number === this.connection.requestCount
  }

  override get hasTerms(): boolean {
    return TERM_HEADERS.some((name) => this.request.headers[name] !== undefined)
  }

  override get isForwarded(): boolean {
    return PROXY_HEADERS.some((name) => this.request.headers[name] !== undefined)
  }

  override header(name: HeaderName): string | undefined {
    const value = this.request.headers[name]
    return typeof value === 'string' ? value : undefined
  }

  override isRepeated(name: HeaderName): boolean {
    return (this.request.headersDistinct[name]?.length ?? 0) > 1
  }

  /** Tells the client to send its body, if it waits for permission (`Expect: 100-continue`). */
  #continueBody(): void {
    if (this.#isContinued) return
    this.#isContinued = true
    if (this.request.headers.expect !== undefined && this.request.httpVersion === '1.1') this.response.writeContinue()
  }

  /**
   * Pauses reading a large request body until the server's `BodyQueue`, if there is one, admits it.
   * @returns true if the body was queued or the request has ended, false if the caller may keep reading
   */
  #queueBody(): boolean {
    const { request } = this
    // The socket is paused too, or it would read ahead until each stream between it and the request is full.
    const streams = [request, this.connection.socket]
    const body = {
      pause: () => streams.map((stream) => stream.pause()),
      resume: () => streams.map((stream) => stream.resume()),
      readBytes: () => this.bodyBytes
    }
    this.#leaveBodyQueue = this.shared.bodyQueue?.enter(body, Number(request.headers['content-length']), () => {
      this.#isShed = true
      this.fail(bodiesOverloaded)
    })
    return this.#leaveBodyQueue !== undefined || this.settled
  }

  override releaseBody(): void {
    super.releaseBody()
    this.#leaveBodyQueue?.()
  }

  /**
   * Responds with a report that is computed once for all concurrent requests (`RequestCoalescer`).
   * @param key names the report, with everything that it depends on
   */
  report(key: string, compute: () => ReportBody | Promise<ReportBody>, common = readJsonHeaders): void {
    const { client } = this
    const { limits } = this.shared.gate
    if (!limits.reports.take(client, 1)) return this.fail(reportsOverloaded)
    limits.shared.request(
      this.connection.permit,
      key,
      compute,
      this.awaitResponse((outcome) => {
        limits.reports.release(client, 1)
        const body = this.principal.invalidation?.() ?? outcome()
        if (body instanceof Uint8Array) this.succeed(body, common)
        else this.fail(body)
      })
    )
  }

  /**
   * Like `succeed`, but rejects a large response to an anonymous client once `ANONYMOUS_SHARE` of the response budget
   * is used.
   */
  succeedForAnyone(body: Uint8Array, common: CommonHeaders, more?: readonly Header[]): void {
    const { held, max } = this.shared.responses
    if (this.principal === ANONYMOUS && body.length >= LARGE_RESPONSE_BYTES_MIN && held > ANONYMOUS_SHARE * max)
      this.fail(responsesOverloaded)
    else this.succeed(body, common, more)
  }

  /** Responds that the body is too large, and closes the connection instead of reading the rest. */
  #rejectBody(sizeBytesMax: number): void {
    this.#isBodyRejected = true
    this.fail({ code: 'body_too_large', sizeBytesMax })
  }

  /** A `Content-Length` that is too large is rejected before anything is read. */
  override withBody(sizeBytesMax: number, use: (body: Buffer) => void): void {
    const { request } = this
    // Without a `Content-Length`, the number is NaN, so the comparison is false.
    const announcedBytes = Number(request.headers['content-length'])
    if (announcedBytes > sizeBytesMax) return this.#rejectBody(sizeBytesMax)
    this.#continueBody()
    let body: Buffer | undefined
    let length = 0
    let ended = false
    let mayQueue = this.shared.bodyQueue !== undefined
    request.on('data', (chunk: Buffer) => {
      if (this.settled) return
      if (length + chunk.length > sizeBytesMax) return this.#rejectBody(sizeBytesMax)
      if (mayQueue && length + chunk.length > PROGRESS_BYTES_MIN) {
        mayQueue = false
        // Only a limited number of large bodies are read at once. If this one has to wait, put the chunk back into the
        // stream, so that it does not count against the limit on buffered body bytes yet.
        if (this.#queueBody()) return request.unshift(chunk)
      }
      if (!this.reserveBodyBytes(chunk.length)) return
      body = body === undefined ? chunk : append(body, length, chunk, announcedBytes || sizeBytesMax)
      length += chunk.length
    })
    request.on('end', () => {
      ended = true
      if (this.settled) return
      this.run(() => use(body === undefined ? Buffer.alloc(0) : body.subarray(0, length)))
      body = undefined // frees the body: a watch keeps this closure for days
    })
    request.on('close', () => {
      if (!ended) this.abandon()
    })
  }

  protected override openStream(common: CommonHeaders, headers: readonly Header[]): BodyWriter {
    const { request, response, shared } = this
    response.writeHead(200, [...common.pairs, ...headers])
    return {
      unsentBytes: () => response.writableLength,
      write(content, onSent) {
        // Corks the socket explicitly. Otherwise node:http would write at the next tick, and `writableLength` would not
        // yet tell whether the client keeps up.
        response.socket?.cork()
        response.write(content, 'latin1', onSent)
        response.socket?.uncork()
      },
      // Ends the response only once the kernel has all of it. Otherwise node:http would see an idle connection, and
      // might close it early.
      end: (how) =>
        response.write('', () => {
          if (how === 'broken') request.socket.destroySoon()
          else response.end(() => shared.stopping && this.isNewest && request.socket.destroySoon())
        })
    }
  }

  protected override send(outgoing: HttpResponse | undefined): void {
    const { connection, response, shared } = this
    if (outgoing === undefined || connection.socket.destroyed) return
    const { status, common, headers, body, large } = outgoing
    const hasUnread = status >= 400 && this.#hasUnread()
    const isLast = hasUnread || ((shared.stopping || this.mustClose) && this.isNewest)
    connection.closing ||= isLast
    // `Date` is added explicitly before `Connection`, so that the headers have the same order as in all other
    // responses.
    const closing = isLast ? ['Date', new Date().toUTCString(), 'Connection', 'close'] : []
    response.writeHead(status, [...common.pairs, ...headers, ...closing])
    if (large !== undefined) this.#sendLarge(body, large)
    else if (hasUnread && this.method !== 'HEAD') this.#linger(body)
    else response.end(body)
  }

  /**
   * Whether the request has an unread body that will not be read and discarded, so that the connection must be closed.
   * This includes a client that sent `Expect: 100-continue` and got no `100 Continue`: it may or may not send its body,
   * so the server could not tell where the next request starts.
   */
  #hasUnread(): boolean {
    const { complete, headers } = this.request
    if (complete) return false
    if (headers.expect !== undefined && !this.#isContinued) return true
    const isSmall =
      headers['transfer-encoding'] === undefined && Number(headers['content-length'] ?? 0) <= DISCARD_BYTES_MAX
    return !isSmall || this.#isBodyRejected
  }

  /**
   * Sends the response immediately, but delays `response.end` until the client has been silent for `lingerMs` or
   * `requestTimeoutMs` has passed. Many clients start to read only after they have sent the whole request. They would
   * get a connection error if the response ended earlier.
   */
  #linger(body: string | Uint8Array): void {
    const { connection, request, response } = this
    const { options } = this.shared
    response.write(body)
    const quiet = setTimeout(end, options.lingerMs)
    const enough = setTimeout(end, options.requestTimeoutMs)
    function end(): void {
      clearTimeout(quiet)
      clearTimeout(enough)
      if (!connection.socket.destroyed) response.end()
    }
    request.on('data', () => {
      quiet.refresh()
    })
    // Under overload most bodies end here. As garbage, they would make the collector slow down the admitted writes.
    if (this.#isShed) discardInput(connection.socket, () => quiet.refresh())
    request.once('end', end)
    request.once('close', end)
    request.resume()
  }

  /**
   * Calls `response.end` only after the whole body was handed to the kernel. After that call node:http treats the
   * connection as idle, so the connection could be closed with part of the body still unsent.
   */
  #sendLarge(body: string | Uint8Array, { onWriteStart, onFlushed }: LargeResponse): void {
    const { response } = this
    const { socket } = this.connection
    response.once('close', onFlushed)
    if (response.socket === null) response.once('socket', onWriteStart) // earlier responses are sent first
    else onWriteStart()
    response.write(body, () => {
      if (!socket.destroyed) response.end()
    })
  }
}

/**
 * Removes the origin from a target in absolute form (`http://host/path`), which RFC 9112 section 3.2.2 obliges servers
 * to accept.
 */
function withoutOrigin(path: string): string {
  return path.startsWith('/') ? path : path.replace(/^https?:\/\/[^/]*/i, '')
}
