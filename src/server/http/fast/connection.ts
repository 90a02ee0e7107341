import type { Socket } from 'node:net'
import { PIPELINED_REQUESTS_MAX, keepOpen } from '../connection/connections.ts'
import type { Connection } from '../connection/connections.ts'
import type { BodyWriter, HttpResponse } from '../base-exchange.ts'
import { FastPathExchange } from './exchange.ts'
import { SocketReader } from '../../../net/sockets/index.ts'
import type { OtherProtocol } from '../../../net/sockets/index.ts'
import { asLatin1 } from './response-text.ts'
import type { HeadWriter } from './response-text.ts'
import type { HeadReader } from './head.ts'
import { LargeRequestBuffer } from './large-request.ts'
import { assert } from '../../../base/index.ts'
import type { Semaphore } from '../../../base/index.ts'
import { parseSet, parseSetQuery } from '../store/get-set-requests.ts'
import { getValue, setValue } from '../store/get-set-handlers.ts'
import { bodyFormat, validateCharset } from '../request/media.ts'
import { RequestError } from '../request/request-error.ts'
import type { CommonHeaders, Header } from '../response/reply.ts'
import type { HttpShared } from '../shared.ts'
import { truncatedRequest, endWithError } from '../connection/socket-errors.ts'
import { serveTransaction, serveTransactions } from '../store/transaction-routes.ts'
import { keyRequest } from '../store/key-routes.ts'

const NOTHING = Buffer.alloc(0)
const CR = 0x0d
const LF = 0x0a

export interface FastPathContext {
  readonly shared: HttpShared
  readonly headReader: HeadReader
  readonly headWriter: HeadWriter
  /**
   * Limits the total bytes of the server's `LargeRequestBuffer`s. It is separate from the per-client budgets, because
   * these requests are not authenticated yet.
   */
  readonly largeRequestBudget: Semaphore
  readonly other: OtherProtocol | undefined
  /** The connections that the fast path still reads. */
  readonly open: Set<FastPathConnection>
  /** Hands a connection over to node:http, with the input that was not processed. */
  handOver(record: Connection, unread: Buffer): void
}

/**
 * A connection whose requests so far were all simple ones (`head.ts`), which are parsed here. When any other request
 * arrives, the earlier requests get their responses first, and then the connection is handed over to node:http.
 */
export class FastPathConnection {
  readonly record: Connection
  readonly #socket: Socket
  readonly #incoming: SocketReader
  readonly #front: FastPathContext
  /** Requests whose responses are not sent yet, in order of arrival. */
  readonly #exchanges: FastPathExchange[] = []
  /** Input that is not processed yet: an unfinished request or, if `#paused`, any number of requests. */
  #unread: Buffer | undefined
  /** Set while `#unread` is the beginning of a large request that is being collected. */
  #large: LargeRequestBuffer | undefined
  /** Reading is paused until responses are sent, or until the next time slice. */
  #paused = false
  /**
   * Whether the current request was incomplete at the last read. If it is still incomplete at the next read, the client
   * counts as slow. The connection then goes to node:http, which has timeouts for slow clients.
   */
  #wasUnfinished = false
  /** Whether more input follows the request that is being handled. */
  #isFollowed = false
  /** The start, by `performance.now()`, of the processing time not yet charged to the time slice. */
  #sinceMs = 0
  #corked = false
  /**
   * Whether to close the connection after the responses in progress, because the client has requested that, or is not
   * allowed to keep the connection open.
   */
  #isCloseRequested = false
  /** The client has closed its sending side, and may still read. */
  #isHalfClosed = false
  /** The protocol that shares this port, until the connection is known to speak HTTP. */
  #other: OtherProtocol | undefined
  /** When the connection's first bytes arrived, if they do not identify the protocol yet. */
  #undecidedSinceMs = Infinity

  constructor(record: Connection, front: FastPathContext) {
    this.record = record
    this.#socket = record.socket
    this.#front = front
    this.#other = front.other
    record.isIdle = () => this.#isIdle
    this.#incoming = new SocketReader(this.#socket, this.onData)
    this.#socket.on('end', this.#onEnd).on('drain', this.#onDrain).on('close', this.#onClose)
  }

  /** Whether a client can still get responses. */
  get open(): boolean {
    return this.#socket.writable
  }

  get #isIdle(): boolean {
    return this.#exchanges.length === 0 && this.#unread === undefined && this.#socket.writableLength === 0
  }

  /**
   * Called every `checkIntervalMs`. Hands slow requests over to node:http, and closes connections that have been idle
   * for too long.
   */
  tick(): void {
    keepOpen(this.record)
    const { options } = this.#front.shared
    const quietMs = performance.now() - this.record.activeAtMs
    if (performance.now() - this.#undecidedSinceMs > options.checkIntervalMs) this.#other = undefined
    if (this.#unread !== undefined && !this.#paused) {
      if (quietMs > options.checkIntervalMs) this.#read(this.#unread)
    } else if (quietMs > options.keepAliveTimeoutMs && this.#isIdle && this.record.onClose.size === 0) {
      this.#front.shared.connections.endIdle(this.record)
    }
  }

  /** Sends all responses up to the first pending request. */
  sendReadyResponses(): void {
    const exchanges = this.#exchanges
    while (exchanges[0]?.response !== undefined) {
      const { response, isLast } = exchanges[0]
      exchanges.shift()
      if (this.open) this.#send(response, isLast)
    }
    if (exchanges.length > 0) return
    if (this.#paused) this.#resume()
    else if (this.#isHalfClosed) this.#endOwnSide()
  }

  /** Begins a chunked response. Only `/v1/transactions` has one, and it runs after all earlier requests. */
  openStream(exchange: FastPathExchange, common: CommonHeaders, more: readonly Header[]): BodyWriter {
    assert(this.#exchanges[0] === exchange || !this.open, 'the earlier requests have their responses')
    const socket = this.#socket
    const response = { status: 200, common, headers: [...more, 'Transfer-Encoding', 'chunked'] }
    let head = this.#front.headWriter.write(response, exchange.isLast, performance.now())
    let unsentCount = 0
    keepOpen(this.record)
    const write = (content: string | Buffer, onSent?: () => void): void => {
      if (!this.open) return
      unsentCount++
      socket.cork()
      socket.write(`${head}${content.length.toString(16)}\r\n`, 'latin1')
      socket.write(content, 'latin1')
      socket.write('\r\n', 'latin1', () => {
        unsentCount--
        onSent?.()
      })
      socket.uncork()
      head = ''
    }
    const end: BodyWriter['end'] = (how) => {
      if (how === 'complete') write('')
      this.#exchanges.shift()
      this.#afterResponse(how === 'broken' || this.#closesAfter(exchange.isLast))
      this.sendReadyResponses()
    }
    // Earlier responses alone must not make the stream full, because no `onSent` would tell when they have left.
    return { unsentBytes: () => (unsentCount > 0 ? socket.writableLength : 0), write, end }
  }

  readonly onData = (chunk: Buffer): void => {
    if (this.record.closing || this.#isCloseRequested) return
    this.record.activeAtMs = performance.now()
    const bytes = this.#large?.add(chunk) ?? (this.#unread === undefined ? chunk : Buffer.concat([this.#unread, chunk]))
    if (this.#large?.isComplete === false) this.#unread = bytes
    else this.#read(bytes, this.record.activeAtMs)
  }

  readonly #onDrain = (): void => {
    if (this.#paused) this.#resume()
  }
  readonly #onSlice = (): void => {
    if (!this.#paused || this.#socket.destroyed) return
    this.#resume()
    // `#pause` pushed unprocessed input back into the socket. Make the socket emit it synchronously, so that it is
    // processed within the CPU time that the scheduler has just granted to this connection.
    if (this.#socket.readableLength > 0 && !this.#socket.isPaused()) this.#socket.read()
  }

  readonly #onEnd = (): void => {
    this.#isHalfClosed = true
    if (this.#exchanges.length === 0) this.#endOwnSide()
  }

  readonly #onClose = (): void => {
    this.#unread = undefined
    this.#endLarge()
    this.#front.open.delete(this)
  }

  /**
   * Handles the requests in `bytes`, now or in a later time slice. `bytes` must not start in the middle of a request.
   */
  #read(bytes: Buffer, nowMs = performance.now()): void {
    const { slice } = this.#front.shared.gate.limits
    this.#endLarge()
    if (slice.isOver && bytes.length > 0) {
      this.record.permit.awaitSlice(this.#onSlice, 'shed')
      return this.#pause(bytes)
    }
    this.#sinceMs = nowMs
    this.#parse(bytes)
    slice.spend(this.#sinceMs)
  }

  /**
   * Charges the elapsed time to the clients' time slice. @returns whether further requests must wait for the next slice
   */
  #isOutOfTime(): boolean {
    const { slice } = this.#front.shared.gate.limits
    this.#sinceMs = slice.spend(this.#sinceMs)
    if (slice.isOver) this.record.permit.awaitSlice(this.#onSlice, 'shed')
    return slice.isOver
  }

  #parse(bytes: Buffer): void {
    const { headReader, shared } = this.#front
    this.#unread = undefined
    if (shared.connections.hasAborted) {
      this.#socket.destroySoon()
      return
    }
    if (this.#other !== undefined && !this.#isHttp(this.#other, bytes.subarray(afterLineEnds(bytes, 0)))) return
    let next = 0
    for (let at = afterLineEnds(bytes, 0); at < bytes.length && this.open && !this.record.closing; at = next) {
      if (this.#exchanges.length === PIPELINED_REQUESTS_MAX || this.#socket.writableNeedDrain)
        return this.#pause(bytes.subarray(at))
      const found = headReader.read(bytes, at)
      if (found !== 'plain') return this.#awaitRest(bytes.subarray(at), found === 'unfinished', headReader.bodyEnd - at)
      next = afterLineEnds(bytes, headReader.bodyEnd)
      this.#wasUnfinished = false
      this.#isFollowed = next < bytes.length && !headReader.isLast
      this.#isCloseRequested = headReader.isLast
      this.#begin(bytes)
      if (this.#isCloseRequested) return
      if (next < bytes.length && this.#isOutOfTime()) return this.#pause(bytes.subarray(next))
    }
  }

  /**
   * Buffers an incomplete request (`begun`) until the rest arrives. Hands the connection to node:http instead if the
   * request cannot be buffered, or is still incomplete after one such wait.
   * @param sizeBytes the size of the whole request. Not positive unless its headers are complete and supported
   */
  #awaitRest(begun: Buffer, isSmall: boolean, sizeBytes: number): void {
    const budget = this.#front.largeRequestBudget
    const isLarge =
      !isSmall && sizeBytes > begun.length && !this.#isHalfClosed && LargeRequestBuffer.fits(budget, sizeBytes)
    if (this.#wasUnfinished || !(isSmall || isLarge)) return this.#handOver(begun)
    this.#wasUnfinished = true
    if (isLarge)
      this.#large = new LargeRequestBuffer(budget, sizeBytes, () => {
        this.#read(this.#unread ?? NOTHING)
      })
    this.#unread = this.#large?.add(begun) ?? begun
  }

  #endLarge(): void {
    this.#large?.end()
    this.#large = undefined
  }

  /**
   * Detects from the first bytes whether the connection speaks HTTP. If false, either more bytes are needed, or the
   * other protocol has taken over the connection.
   */
  #isHttp(other: OtherProtocol, bytes: Buffer): boolean {
    if (bytes.length === 0) return false
    const isOther = this.#front.headReader.read(bytes, 0) !== 'plain' && other.claims(bytes)
    if (isOther === undefined) {
      this.#unread = bytes
      this.#undecidedSinceMs = Math.min(this.#undecidedSinceMs, this.record.activeAtMs)
    } else if (isOther) {
      this.#leave()
      this.#front.shared.connections.forget(this.record)
      other.open(this.#socket, bytes)
    } else this.#other = undefined
    return isOther === false
  }

  #leave(): void {
    this.#front.open.delete(this)
    this.#incoming.release()
    this.#socket.off('end', this.#onEnd).off('drain', this.#onDrain).off('close', this.#onClose)
  }

  #begin(bytes: Buffer): void {
    const { headReader, shared } = this.#front
    const { path, hasBody } = headReader.route
    const query =
      headReader.queryStart === headReader.queryEnd
        ? NOTHING
        : bytes.subarray(headReader.queryStart, headReader.queryEnd)
    const body = hasBody ? bytes.subarray(headReader.bodyStart, headReader.bodyEnd) : NOTHING
    const exchange = new FastPathExchange(this, shared, headReader, query, body)
    this.#exchanges.push(exchange)
    exchange.begin(() => {
      if (path === '/get') getValue(exchange, query)
      else if (path === '/v1/batch') serveTransaction(exchange, query)
      else if (path === '/v1/transactions') this.#serveTransactions(exchange, query)
      else if (path !== '/set') keyRequest(exchange, bytes.subarray(headReader.keyStart, headReader.keyEnd), query)
      else if (exchange.reserveBodyBytes(body.length))
        this.#set(exchange, query, headReader.header('content-type'), body)
    })
    if (exchange.isLast) this.#isCloseRequested = true // a later request would get no response
  }

  /** These charge their own steps to the time slice, so that time must not be charged again. */
  #serveTransactions(exchange: FastPathExchange, query: Buffer): void {
    this.#front.shared.gate.limits.slice.spend(this.#sinceMs)
    exchange.run(() => serveTransactions(exchange, query))
    this.#sinceMs = performance.now()
  }

  #set(exchange: FastPathExchange, query: Buffer, contentType: string | undefined, body: Buffer): void {
    const { shared } = this.#front
    const inQuery = parseSetQuery(query, shared.options.timeoutMsDefault)
    if (inQuery instanceof RequestError) return exchange.fail(inQuery.detail)
    const format = bodyFormat(contentType, undefined)
    if (format instanceof RequestError) return exchange.fail(format.detail)
    assert(format !== 'multipart', 'such a request is left to node:http')
    setValue(exchange, validateCharset(contentType, format, body) ?? parseSet(body, format), inQuery)
  }

  #pause(unread: Buffer): void {
    // On a TLS socket, unprocessed input is pushed back into the socket's read buffer. If that buffer were empty, the
    // socket could emit `end` even while paused, and node:http could then no longer take over the connection.
    const givesBack = this.#incoming.usesStream && !this.#isHalfClosed
    this.#unread = givesBack ? NOTHING : unread
    this.#paused = true
    this.#socket.pause()
    if (givesBack) this.#socket.unshift(unread)
  }

  #resume(): void {
    const unread = this.#unread
    this.#paused = false
    this.#socket.resume()
    if (unread !== undefined) this.#read(unread)
  }

  /**
   * Ends the connection after the client has closed its sending side and all responses are sent. An incomplete last
   * request gets an error.
   */
  #endOwnSide(): void {
    if (this.#unread === undefined) this.#socket.end()
    else endWithError(this.#socket, truncatedRequest, this.#front.shared)
  }

  /** Hands the connection over to node:http once all requests before `unread` have their responses. */
  #handOver(unread: Buffer): void {
    if (this.#exchanges.length > 0) return this.#pause(unread)
    if (this.#isHalfClosed) return endWithError(this.#socket, truncatedRequest, this.#front.shared)
    this.#leave()
    this.#front.handOver(this.record, unread)
  }

  #send(response: HttpResponse, isLast: boolean): void {
    const { body, large } = response
    const socket = this.#socket
    const closing = this.#closesAfter(isLast)
    const text = this.#front.headWriter.write(response, closing, this.record.activeAtMs)
    if ((this.#hasMoreRequests || large !== undefined) && !this.#corked) this.#cork()
    if (large === undefined) {
      socket.write(text + asLatin1(body, response.bodyBytes), 'latin1')
    } else {
      large.onWriteStart()
      socket.write(text, 'latin1')
      socket.write(body, large.onFlushed)
    }
    this.#afterResponse(closing)
  }

  get #hasMoreRequests(): boolean {
    return this.#exchanges.length > 0 || this.#isFollowed || this.#unread !== undefined
  }

  /** While the node stops, only the last pending response closes the connection. Otherwise later ones would be lost. */
  #closesAfter(isLast: boolean): boolean {
    return isLast || (this.#front.shared.stopping && !this.#hasMoreRequests && this.#socket.readableLength === 0)
  }

  #afterResponse(closing: boolean): void {
    const socket = this.#socket
    if (!closing) return keepOpen(this.record)
    this.record.closing = true
    // Closing the socket loses nothing that is already in the kernel's send buffer: the kernel still sends it.
    if (socket.writableLength === 0) socket.destroy()
    else socket.destroySoon()
  }

  /** Combines everything that is sent in this tick of the event loop into one write. */
  #cork(): void {
    this.#corked = true
    this.#socket.cork()
    process.nextTick(() => {
      this.#corked = false
      this.#socket.uncork()
    })
  }
}

/** Skips the line end that old clients send after a body (RFC 9112 section 2.2). */
function afterLineEnds(bytes: Buffer, start: number): number {
  let at = start
  while (bytes[at] === CR || bytes[at] === LF) at++
  return at
}
