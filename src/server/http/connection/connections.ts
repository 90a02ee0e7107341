import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { callerOf, ClientLimiter, ConnectionPermit } from '../../access/index.ts'
import type { Caller } from '../../access/index.ts'
import { PipelineSequencer } from './pipeline-sequencer.ts'

/** At this many pending requests, reading from a connection pauses until one completes. */
export const PIPELINED_REQUESTS_MAX = 128

/** The last request that node:http has read on a connection. Its body may still be arriving. */
interface NewestRequest {
  readonly isComplete: boolean
  /** Whether the request has its response. */
  readonly settled: boolean
  abandon(status: number): void
}

export class Connection {
  readonly socket: Socket
  /** The `ThrottledSocketStream` that node:http reads. Undefined until node:http takes over. */
  stream: (Duplex & { onResponseSent(): void; destroySoon(): void }) | undefined
  readonly caller: Caller
  readonly permit: ConnectionPermit
  /** How many requests node:http has read, which is also the number of the newest one. */
  requestCount = 0
  /** How many of the requests that node:http has read still lack a complete response. */
  pendingCount = 0
  /** The last request that node:http has read, until it is complete and its response is sent. */
  newestRequest: NewestRequest | undefined
  /** Called each time node:http has sent a response. */
  afterResponse: (() => void) | undefined
  /** Whether `keepOpen` has set the socket options for a long-lived connection. */
  isKept = false
  /** Whether the connection is sending its final response. Further input is discarded (RFC 9112 section 9.6). */
  closing = false
  /**
   * Whether no request or response is in progress, judging by the input read so far. The HTTP parser in `fast/` reads
   * each connection first and sets this function. The function is replaced if the connection is handed over to
   * node:http.
   */
  isIdle = (): boolean => false
  /**
   * The socket's `bytesRead` when node:http sent its last response. `forgetStrayBytes` can raise this field later. If
   * `bytesRead` exceeds this field, another request has begun to arrive.
   */
  bytesReadAtLastResponse = 0
  /** The socket's `bytesRead` at the last call of `forgetStrayBytes`. */
  bytesSeen = 0
  /**
   * When the connection became quiet, by `performance.now()`. Quiet means that no bytes arrive and no request is
   * waiting for its response.
   */
  quietSinceMs = 0
  /** When the connection was accepted, by `performance.now()`. */
  readonly acceptedAtMs = performance.now()
  /** Whether it is known to be from before a pause. The next response whose headers are still unsent closes it. */
  isStale = false
  /** The time at which the connection last received a request or sent a response, by `performance.now()`. */
  activeAtMs = this.acceptedAtMs
  /**
   * Tracks whether the client is reading: its unread bytes at the last check, the total bytes written by then, and when
   * either last changed. Unread bytes alone could stay constant for a slow reader of a stream.
   */
  unreadResponses: { readonly sizeBytes: number; readonly writtenBytes: number; readonly sinceMs: number } | undefined
  /**
   * A timeout for each large response that has not been passed to the kernel completely. If one fires, the socket is
   * destroyed.
   */
  readonly largeResponses = new Set<NodeJS.Timeout>()
  readonly order = new PipelineSequencer()
  /**
   * Listeners that are called once when the connection closes. They are needed because a response that is queued behind
   * another one gets no 'close' event from node:http.
   */
  readonly onClose = new Set<() => void>()
  /** Called once when the client closes its sending side. */
  readonly onEnd = new Set<() => void>()

  constructor(socket: Socket, limits: ClientLimiter, evict: () => void) {
    this.socket = socket
    this.caller = callerOf(socket)
    this.permit = new ConnectionPermit(limits, this.caller, evict)
  }
}

/**
 * Milliseconds after which a new connection without a request counts as idle. Before that, its first request may be on
 * its way.
 */
const FIRST_REQUEST_MS = 1000
/**
 * How long a connection must be silent before the kernel sends a keepalive probe, in ms. Cloud load balancers and
 * routers drop connections that are silent for four to six minutes.
 */
const TCP_KEEPALIVE_DELAY_MS = 120_000

/**
 * Sets socket options that a connection does not need if it closes after a single small response. They are not set on
 * every new connection, because they cost five system calls, and some clients open a connection for each request.
 */
export function keepOpen(connection: Connection): void {
  if (connection.isKept) return
  connection.isKept = true
  // `setNoDelay` turns off Nagle's algorithm, so that no response waits for the TCP acknowledgement of the previous
  // one.
  connection.socket.setNoDelay(true).setKeepAlive(true, TCP_KEEPALIVE_DELAY_MS)
}

/**
 * Whether the connection has complete requests that still wait for their responses. A request whose body is still
 * arriving does not count. If the input is malformed or ends, those responses are sent before the connection closes.
 */
export function hasEarlierPending({ pendingCount, newestRequest }: Connection): boolean {
  return pendingCount > (newestRequest === undefined || newestRequest.isComplete ? 0 : 1)
}

export class ConnectionRegistry {
  readonly #limits: ClientLimiter
  readonly #bySocket = new Map<Socket, Connection>()
  /** Whether new requests are ignored, because the server stops. */
  hasAborted = false
  /** Idle connections that `endIdle` is about to close. */
  readonly #ending = new Set<Connection>()
  /** Idle connections, each with its `activeAtMs` when it was found. The one that has been idle longest is last. */
  #candidates: Array<readonly [connection: Connection, activeAtMs: number]> = []

  constructor(limits = new ClientLimiter()) {
    this.#limits = limits
  }

  /**
   * Registers a new connection until it closes.
   * @param evictionResponse the response that is sent if the connection is evicted while it is anonymous
   */
  open(socket: Socket, evictionResponse?: string): Connection {
    const connection: Connection = new Connection(socket, this.#limits, () => {
      if (evictionResponse !== undefined && socket.writable && socket.writableLength === 0)
        socket.write(evictionResponse)
      this.forget(connection)
      socket.destroy()
    })
    this.#bySocket.set(socket, connection)
    // An 'error' event without a listener crashes the process.
    socket.on('error', () => {})
    socket.on('end', () => {
      for (const listener of connection.onEnd) listener()
    })
    socket.on('close', () => {
      this.forget(connection)
      for (const listener of connection.onClose) listener()
    })
    return connection
  }

  /**
   * Registers a connection on a TLS port whose handshake has not completed yet. It counts as idle, and so may be closed
   * to make room, if it has sent nothing or if its handshake is overdue.
   */
  openAtGate(socket: Socket): Connection {
    const connection = this.open(socket)
    connection.isIdle = () =>
      this.of(socket) === connection &&
      (socket.bytesRead === 0 || performance.now() - connection.activeAtMs > FIRST_REQUEST_MS)
    return connection
  }

  /** Unregisters a connection that has closed or moved to another protocol. */
  forget(connection: Connection): void {
    connection.permit.release()
    this.#bySocket.delete(connection.socket)
    this.#ending.delete(connection)
  }

  get count(): number {
    return this.#bySocket.size - this.#ending.size
  }

  /** The connection of a socket, or undefined once it is closed. */
  of(socket: Socket): Connection | undefined {
    return this.#bySocket.get(socket)
  }

  /**
   * Closes the connections that have been idle longest, until fewer than `count` are left or none is idle. Returns how
   * many were closed.
   */
  freeCapacity(count: number): number {
    let ended = 0
    for (; this.count >= count; ended++) {
      const longest = this.#longestIdle()
      if (longest === undefined) break
      this.endIdle(longest)
    }
    return ended
  }

  endAllIdle(): void {
    for (const connection of this.#bySocket.values()) if (connection.isIdle()) this.endIdle(connection)
  }

  /** Closes all connections immediately, including those that node:http no longer manages after a CONNECT. */
  destroyAll(): void {
    for (const { socket } of this.#bySocket.values()) socket.destroy()
  }

  /** Fails all pending requests, because the server stops. */
  abortPending(): void {
    this.hasAborted = true
    for (const { order } of this.#bySocket.values()) order.abortPending()
  }

  /** Closes an idle connection, unless the kernel holds a request that this process was too busy to read. */
  endIdle(connection: Connection): void {
    if (this.#ending.has(connection)) return
    const { socket } = connection
    const { bytesRead } = socket
    this.#ending.add(connection)
    setImmediate(() => {
      // By the time this runs, the event loop has read any request that had already arrived.
      this.#ending.delete(connection)
      if (connection.isIdle() && socket.bytesRead === bytesRead) socket.destroy()
    })
  }

  /** Closes the connections of clients that have not read anything of their responses for `limitMs`. */
  closeStalled(nowMs: number, limitMs: number): void {
    for (const connection of this.#bySocket.values()) {
      const { socket, unreadResponses } = connection
      const sizeBytes = socket.writableLength
      if (sizeBytes === 0) connection.unreadResponses = undefined
      else if (unreadResponses?.sizeBytes !== sizeBytes || unreadResponses.writtenBytes !== socket.bytesWritten) {
        connection.unreadResponses = { sizeBytes, writtenBytes: socket.bytesWritten, sinceMs: nowMs }
      } else if (nowMs - unreadResponses.sinceMs > limitMs) socket.destroy()
    }
  }

  /**
   * Makes a node:http connection count as idle again if the bytes that arrived after its last response were not the
   * start of a request. Such stray bytes can be a line break, or the body of a rejected request. Bytes count as stray
   * after `limitMs` of silence, because the headers of a real request would have timed out by then.
   */
  forgetStrayBytes(nowMs: number, limitMs: number): void {
    for (const connection of this.#bySocket.values()) {
      const { bytesRead } = connection.socket
      if (connection.requestCount === 0 || connection.pendingCount > 0 || bytesRead !== connection.bytesSeen) {
        connection.bytesSeen = bytesRead
        connection.quietSinceMs = nowMs
      } else if (nowMs - connection.quietSinceMs > limitMs) connection.bytesReadAtLastResponse = bytesRead
    }
  }

  #longestIdle(): Connection | undefined {
    for (const isFresh of [false, true]) {
      if (isFresh) this.#findCandidates()
      for (let candidate = this.#candidates.pop(); candidate !== undefined; candidate = this.#candidates.pop()) {
        const [connection, activeAtMs] = candidate
        if (
          connection.activeAtMs === activeAtMs &&
          !connection.socket.destroyed &&
          !this.#ending.has(connection) &&
          connection.isIdle()
        )
          return connection
      }
    }
    return undefined
  }

  #findCandidates(): void {
    const beforeMs = performance.now() - FIRST_REQUEST_MS
    const idle = [...this.#bySocket.values()].filter(
      (connection) => connection.isIdle() && (connection.socket.bytesRead > 0 || connection.activeAtMs < beforeMs)
    )
    this.#candidates = idle
      .map((connection) => [connection, connection.activeAtMs] as const)
      .sort(([, a], [, b]) => b - a)
  }
}
