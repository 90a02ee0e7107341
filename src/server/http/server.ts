import { type IncomingMessage, type Server, type ServerResponse, createServer } from 'node:http'
import { type Socket, createServer as createListener } from 'node:net'
import type { Duplex } from 'node:stream'
import {
  ANONYMOUS,
  Authenticator,
  guardedApi,
  ClientLimiter,
  RateLimitedLogger,
  SPARE_CONNECTIONS
} from '../access/index.ts'
import type { Endpoint, Logger } from '../../base/index.ts'
import { type NodeApi, RESERVE_SHARE, RESOURCES } from '../../ports/index.ts'
import { type Destination, InProcessSocket, type OtherProtocol, listen } from '../../net/sockets/index.ts'
import { BodyQueue } from './request/body-queue.ts'
import { ConnectionRegistry } from './connection/connections.ts'
import { Exchange } from './exchange.ts'
import { createFastPath } from './fast/server.ts'
import type { ThrottledSocketStream } from './connection/throttled-socket-stream.ts'
import { LONG_LIVED_SHARE_MAX } from './connection/long-lived-requests.ts'
import { type HttpOptions, assertHttpOptions } from './options.ts'
import { OverviewFeed } from './routes/overview-feed.ts'
import { dispatch, requiredPermissionOf } from './router.ts'
import { paths } from './routes/index.ts'
import type { HttpShared } from './shared.ts'
import { respondToSocketError, endWithError, EVICTED, plainRejection } from './connection/socket-errors.ts'
import { accessControl } from './middleware/access-control.ts'
import { clusterGuard } from './middleware/cluster-guard.ts'
import { type Middleware, MiddlewareChain } from './middleware/hooks.ts'
import { RequestCounter } from './middleware/request-counter.ts'
import { corsGuard } from './middleware/cors-guard.ts'
import { applyForwardedUpdate } from './store/watches-route.ts'

/**
 * A stopping server first closes idle connections. After this many ms, it also closes connections whose last bytes were
 * not a request, such as the line break that old clients send after a body.
 */
const STRAY_BYTES_MS = 500
/**
 * When its grace period ends, a stopping server responds to all pending requests with an error. It allows this many ms
 * for sending those errors.
 */
const LAST_RESPONSES_MS = 50
/** How often a stopping server looks for idle connections, in ms. */
const IDLE_CHECK_INTERVAL_MS = 50
/**
 * How many multiplexed subscriptions a node takes for each connection that it allows, which follows from its memory.
 * One takes under 3 KiB, and a connection about 20.
 */
const SUBSCRIPTIONS_PER_CONNECTION = 12
const NOTHING = Buffer.alloc(0)

/** The real socket behind the stream that node:http was given. */
const socketOf = (stream: Duplex): Socket => (stream as ThrottledSocketStream).socket

/** The HTTP front end of a node (`docs/reference/http.md`). Listens once, stops once. */
export class HttpServer {
  /** It does not set `noDelay`: `keepOpen` does that later, only for connections that need it. */
  readonly #listener = createListener({ allowHalfOpen: true })
  /**
   * The node:http server. It never listens: the fast path (a custom parser for common requests) gets each connection
   * first, and hands over those that it cannot serve.
   */
  readonly #server: Server
  readonly #shared: HttpShared
  readonly #other: OtherProtocol | undefined
  readonly #open: (socket: Socket, unread: Buffer) => void
  #stopped: Promise<void> | undefined
  #drainTimer: NodeJS.Timeout | undefined
  /** How many connections were closed because there were too many. */
  #closedCount = 0

  /**
   * @param middleware for every request, in this order. The server appends that which must never be forgotten
   * @param other a second protocol on the same port. Its connections have to be closed before `stop` resolves
   * @param gate authenticates clients
   */
  constructor(
    api: NodeApi,
    options: HttpOptions,
    log: Logger,
    middleware: readonly Middleware[] = [corsGuard([], [])],
    other?: OtherProtocol,
    gate = new Authenticator(api, log, { limits: new ClientLimiter({ connectionsMax: options.connectionsMax }) })
  ) {
    assertHttpOptions(options)
    const counts = new RequestCounter(paths)
    const { limits } = gate
    const { connectionsMax, queuedBodiesBytesMax } = options
    const hasMasters = (): boolean => api.partitions().every(({ master }) => master !== undefined)
    const shared: HttpShared = {
      publicApi: guardedApi(api, ANONYMOUS, limits.anonymousClient, limits.slice),
      gate,
      options,
      log: new RateLimitedLogger(log),
      bodies: limits.newBudget(RESOURCES.bodyBytes, options.bodiesBytesMax),
      bodyQueue: queuedBodiesBytesMax === undefined ? undefined : new BodyQueue(queuedBodiesBytesMax, hasMasters),
      responses: limits.newBudget(RESOURCES.responseBytes, options.responsesBytesMax),
      connections: new ConnectionRegistry(limits),
      longLived: limits.newBudget(RESOURCES.longLivedRequests, Math.ceil(LONG_LIVED_SHARE_MAX * connectionsMax)),
      finishers: new Map(),
      subscriptions: limits.newBudget(RESOURCES.subscriptions, SUBSCRIPTIONS_PER_CONNECTION * connectionsMax),
      watchStreams: new Map(),
      overviews: new OverviewFeed({ api, certificate: () => options.tls?.report(), log }),
      middleware: new MiddlewareChain([
        ...middleware,
        clusterGuard(api, options.timeMs),
        accessControl(gate, api, requiredPermissionOf),
        counts
      ]),
      counts,
      stopping: false
    }
    this.#shared = shared
    const server = createServer({
      headersTimeout: options.headersTimeoutMs,
      requestTimeout: options.requestTimeoutMs,
      keepAliveTimeout: options.keepAliveTimeoutMs,
      connectionsCheckingInterval: options.checkIntervalMs,
      maxHeaderSize: options.headersBytesMax,
      requireHostHeader: false // the router responds to a missing header with a JSON error
    })
    this.#server = server
    // 0 removes the limit on the number of headers, beyond which node:http would silently drop them. `maxHeaderSize`
    // still limits their total size.
    server.maxHeadersCount = 0
    const handle = (request: IncomingMessage, response: ServerResponse): void => {
      const connection = shared.connections.of(socketOf(request.socket))
      if (connection === undefined || connection.closing || shared.connections.hasAborted) return
      const exchange = new Exchange(request, response, connection, shared)
      exchange.begin(() => {
        exchange.inTurn(() => {
          dispatch(exchange)
        })
      })
    }
    const openFastPath = createFastPath(shared, other, (stream) => server.emit('connection', stream))
    this.#other = other
    this.#open = (socket, unread) => openFastPath(shared.connections.open(socket, EVICTED), unread)
    const destination: Destination = { open: this.#open, plainRejection: (bytes) => plainRejection(bytes, other) }
    // node:http starts to check request timeouts at its `listening` event. Its server never listens itself, so the
    // listener's event is forwarded.
    this.#listener.on('listening', () => server.emit('listening'))
    this.#listener.on('connection', (socket) => {
      this.admit(socket, destination)
    })
    server.on('request', handle)
    server.on('checkContinue', handle) // `Exchange` sends the `100 Continue`
    server.on('checkExpectation', (request) => {
      endWithError(socketOf(request.socket), { status: 417, field: 'Expect', reason: 'must be 100-continue' }, shared)
    })
    server.on('connect', (_request, stream) => {
      endWithError(socketOf(stream), { status: 405, field: 'request', reason: 'CONNECT is for proxies' }, shared)
    })
    server.on('clientError', (error, stream) => {
      respondToSocketError(error, socketOf(stream), shared)
    })
    // A connection has been idle for too long. Without this listener, node:http would close it even if a request has
    // arrived but is not read yet.
    server.on('timeout', (stream: Duplex) => {
      const socket = socketOf(stream)
      const { bytesRead } = socket
      setImmediate(() => {
        if (socket.bytesRead === bytesRead) socket.destroy()
      })
    })
  }

  /** Resolves when the server accepts connections. @throws {ListenError} */
  listen(host: string, port: number): Promise<Endpoint> {
    return listen(this.#listener, 'HTTP', { host, port }, this.#shared.log)
  }

  /** Opens a connection for an administrator within this process. It needs no `listen`. @returns the client's end */
  connect(): Duplex {
    const socket = new InProcessSocket()
    this.#open(socket as Duplex as Socket, NOTHING)
    return socket.peer
  }

  /** Takes a body of `POST /v1/watches` that another node has forwarded. */
  onWatchUpdate(body: Uint8Array): void {
    applyForwardedUpdate(this.#shared, body)
  }

  /**
   * Starts draining: each connection is closed after the response to its last pending request. All requests are still
   * served. Clients with persistent connections thus move to other nodes before this server stops, and do not send
   * requests on closing connections. Watches end and report the position to resume from, and long polls get their
   * responses now.
   * @param forMs allows keep-alive again after this time. A client that is still here by then has no other node. Without
   * keep-alive, it would reconnect for each request, and could fail to connect just as the port closes
   */
  drain(forMs?: number): void {
    clearTimeout(this.#drainTimer)
    this.#shared.stopping = true
    for (const finish of this.#shared.finishers.values()) finish()
    if (forMs !== undefined) this.#drainTimer = setTimeout(() => (this.#shared.stopping = false), forMs).unref()
  }

  /**
   * Accepts no new connections, and serves the requests that have arrived. Closes idle connections after `idleMs`, and
   * all others after `graceMs`, with an error for each pending request. Resolves when no connection is left. A second
   * call returns the same promise.
   */
  stop(graceMs: number, idleMs = IDLE_CHECK_INTERVAL_MS): Promise<void> {
    this.#stopped ??= new Promise((resolve) => {
      this.drain()
      const server = this.#server
      const { connections } = this.#shared
      let end = setTimeout(() => {
        connections.abortPending()
        end = setTimeout(() => {
          connections.destroyAll()
        }, LAST_RESPONSES_MS)
      }, graceMs)
      const idleFromMs = performance.now() + idleMs
      const idle = setInterval(() => {
        const idledMs = performance.now() - idleFromMs
        for (const finish of this.#shared.finishers.values()) finish()
        if (idledMs >= 0) connections.endAllIdle()
        // `closeIdleConnections` is used only after a further delay, because unlike `endAllIdle` it also closes
        // connections on which a request has arrived but has not been read yet.
        if (idledMs >= STRAY_BYTES_MS) server.closeIdleConnections()
      }, IDLE_CHECK_INTERVAL_MS)
      // Closing the port resets connections that are not accepted yet, so the event loop first accepts those in the
      // kernel's queue.
      setImmediate(() => {
        this.#listener.close(() => {
          server.close()
          for (const log of [this.#shared.log, this.#shared.gate.log]) log.endPeriod()
          clearTimeout(end)
          clearInterval(idle)
          connections.destroyAll() // handshakes on the other protocol's own port
          resolve()
        })
      })
    })
    return this.#stopped
  }

  /**
   * Hands a new connection from the HTTP or Redis port to `destination`, or closes it if there is no capacity. During
   * its TLS handshake it counts as an HTTP connection, so it may be closed to make room, or when the server stops.
   */
  admit(socket: Socket, destination: Destination): void {
    const { connections } = this.#shared
    const { tls } = this.#shared.options
    if (!this.#freeCapacity()) return void socket.destroy()
    if (tls === undefined) return destination.open(socket, NOTHING)
    const arriving = connections.openAtGate(socket)
    tls.admit(socket, {
      open: (passed, unread) => {
        connections.forget(arriving)
        destination.open(passed, unread)
      },
      plainRejection: (bytes) => destination.plainRejection(bytes)
    })
  }

  /**
   * Closes a connection to make room for a new one. If there are many unauthenticated connections, it closes one of
   * them. Otherwise it closes an idle connection. If none is idle and the reserve above the connection limit is used
   * up, it closes any unauthenticated one.
   * @returns false if the new connection has to be closed instead
   */
  #freeCapacity(): boolean {
    const { connections, gate, options } = this.#shared
    const { connectionsMax } = options
    const countMax = connectionsMax - (this.#other?.connectionCount ?? 0)
    const reserveCount = Math.floor((connectionsMax + SPARE_CONNECTIONS) * (1 + RESERVE_SHARE)) - connectionsMax
    if (connections.count < countMax) return true
    if (gate.limits.anonymous.size < reserveCount) {
      const closed = connections.freeCapacity(countMax)
      if (closed > 0) this.#logClosedConnections('many http connections; idle ones are closed for new ones', closed)
      if (connections.count < countMax + reserveCount) return true
    }
    const hasCapacity = gate.limits.evictAnonymous()
    this.#logClosedConnections(
      hasCapacity
        ? 'too many connections; those without an admitted client are closed for new ones'
        : 'too many busy http connections; new ones are closed',
      1
    )
    return hasCapacity
  }

  #logClosedConnections(text: string, closed: number): void {
    this.#closedCount += closed
    this.#shared.log.warn(text, {
      connectionsMax: this.#shared.options.connectionsMax,
      closedSinceStart: this.#closedCount
    })
  }
}
