import { createServer } from 'node:net'
import type { Server, Socket } from 'node:net'
import { Authenticator } from '../access/index.ts'
import type { Logger } from '../../base/index.ts'
import { listen } from '../../net/sockets/index.ts'
import type { Destination, OtherProtocol } from '../../net/sockets/index.ts'
import type { NamedClient } from '../../../protocols/cluster/index.ts'
import type { KillTarget } from '../../ports/index.ts'
import { closeMatching } from './commands/kill.ts'
import { clientOf } from './commands/client-list.ts'
import { Connection, STALLED_CHECK_COUNT, WAIT_CHECK_MS } from './connection.ts'
import { beginsCommand, beginsRedis } from './first-bytes.ts'
import type { RedisMode, RedisNode, RedisOptions } from './options.ts'
import { MOVE_CHECK_MS, ClientRedirector } from './sentinel/client-redirector.ts'
import { ServerState } from './server-state.ts'

/** The share of the grace period for which a stopping server keeps reading a client's pipeline, to let it finish. */
const PIPELINE_SHARE = 1 / 4
/** How long, in ms, sockets stay open to deliver a final error, when the server stops or rejects a connection. */
const LAST_REPLIES_MS = 100
/**
 * The most rejected connections that stay open so that their clients can read the error. Further ones are closed at
 * once: without free file descriptors the database fails.
 */
const REJECTED_COUNT_MAX = 16
/**
 * The minimum tolerated excess over the reply memory limit: three of the largest replies. Replies to writes are
 * buffered even above the limit. Clients are disconnected once the excess is larger than both this and the limit.
 */
const OVERDRAFT_BYTES_MIN = 24 * 1024 * 1024
const NOTHING = Buffer.alloc(0)

/**
 * A node's front end for Redis clients (`docs/reference/redis.md`). It gets its connections from the HTTP port, and
 * from its own ports if it has any.
 */
export class RedisServer implements OtherProtocol {
  readonly #state: ServerState
  readonly #log: Logger
  /**
   * All connections, including closed ones whose commands still run. Closed ones must keep counting against the
   * connection limit: each connection is always allowed one command, so a client could otherwise pile up commands by
   * reconnecting.
   */
  readonly #connections = new Set<Connection>()
  readonly #redirector: ClientRedirector
  /** The number of rejected connections that are still open, so that their clients can read the error. */
  #rejectedCount = 0
  readonly #listeners: Server[] = []
  #hasClusterPort = false
  #checkTimer: NodeJS.Timeout | undefined
  #moveTimer: NodeJS.Timeout | undefined
  #waitTimer: NodeJS.Timeout | undefined
  #stopped: Promise<void> | undefined
  #onEmpty: (() => void) | undefined

  constructor(node: RedisNode, options: RedisOptions, log: Logger, gate = new Authenticator(node, log)) {
    this.#state = new ServerState(node, options, gate, log)
    this.#log = log
    this.#redirector = new ClientRedirector(this.#state, this.#connections, log)
  }

  get connectionCount(): number {
    return this.#connections.size + this.#rejectedCount
  }

  /**
   * The current usage of the budgets in `RedisOptions`. All are 0 once all connections are closed and their commands
   * have ended.
   */
  get held(): { readonly commandCount: number; readonly commandBytes: number; readonly replyBytes: number } {
    const { gate, commandBytes, replies, outboxes } = this.#state
    return {
      commandCount: gate.limits.requests.held,
      commandBytes: commandBytes.held,
      replyBytes: replies.held + outboxes.heldBytes
    }
  }

  /** Totals since the server started. */
  get counts(): Pick<ServerState, 'commandCount' | 'connectionCount' | 'rejectedCount' | 'limitErrors'> {
    return this.#state
  }

  /** The connections that have a name, oldest first. */
  *namedClients(): Iterable<NamedClient> {
    for (const session of this.#state.sessions) if (session.name !== '') yield clientOf(session)
  }

  /** Serves another node's `CLIENT KILL` (`NodePorts.killClients`). */
  killClients(target: KillTarget, position: number): number {
    return closeMatching(this.#state.sessions, target, position)
  }

  claims(bytes: Buffer): boolean | undefined {
    return beginsRedis(bytes)
  }

  open(socket: Socket, unread: Buffer, mode: RedisMode = 'standalone'): void {
    const { options } = this.#state
    socket.on('error', () => {}) // 'close' follows
    if (this.#stopped !== undefined) return void socket.destroy()
    if (unread.length > 0 && !beginsCommand(unread))
      return this.#reject(socket, 'ERR Protocol error: this is neither HTTP nor the Redis protocol')
    const connection: Connection = new Connection(socket, this.#state, unread, mode, () => {
      this.#forget(connection)
    })
    this.#connections.add(connection)
    this.#checkTimer ??= setInterval(() => {
      this.#closeStalled()
    }, options.stalledMsMax / STALLED_CHECK_COUNT).unref()
    this.#moveTimer ??= setInterval(() => {
      void this.#redirector.check()
      void this.#state.announcer.check()
    }, MOVE_CHECK_MS).unref()
    this.#waitTimer ??= setInterval(() => {
      const nowMs = performance.now()
      for (const each of this.#connections) each.checkWait(nowMs)
      if (this.#hasClusterPort) this.#state.slots.get(nowMs) // idle connections need the history of the slots too
      this.#closeLargest()
    }, WAIT_CHECK_MS).unref()
  }

  plainRejection(): string {
    return '-DENIED this port speaks TLS; connect with rediss:// or redis-cli --tls (only clients on the same machine may do without)\r\n'
  }

  /**
   * Opens a port for Redis clients alone.
   * @param admit hands a new connection to this server after its TLS handshake, or closes it if the node's HTTP and
   * Redis connections together are at their limit
   * @returns the port's number
   * @throws {ListenError}
   */
  async listen(
    host: string,
    port: number,
    admit = (socket: Socket, to: Destination): void => {
      to.open(socket, NOTHING)
    },
    mode: RedisMode = 'standalone'
  ): Promise<number> {
    const destination: Destination = {
      open: (socket, unread) => this.open(socket, unread, mode),
      plainRejection: () => this.plainRejection()
    }
    const listener = createServer({ allowHalfOpen: true }, (socket) => admit(socket, destination))
    this.#listeners.push(listener)
    this.#hasClusterPort ||= mode === 'cluster'
    const clients = mode === 'cluster' ? 'Redis Cluster clients' : 'Redis clients'
    return (await listen(listener, clients, { host, port }, this.#log)).port
  }

  /**
   * Call when the node starts draining. Redirects its clients to other nodes now, instead of at the next periodic
   * check.
   */
  drain(): void {
    this.#state.isDraining = true
    void this.#redirector.check()
  }

  /**
   * Stops the server. Each connection is closed outside a transaction, if possible at the end of a pipeline, and once
   * all commands read from it have their replies. After `graceMs`, the remaining commands get the error `UNKNOWN`,
   * because many clients would resend them if the connection were just closed. A second call returns the same promise.
   */
  stop(graceMs: number): Promise<void> {
    this.#stopped ??= new Promise((resolve) => {
      for (const listener of this.#listeners) listener.close()
      clearInterval(this.#moveTimer)
      if (this.#connections.size === 0) return resolve()
      const pipelineTimer = setTimeout(() => {
        for (const connection of this.#connections) connection.endAt('command')
      }, PIPELINE_SHARE * graceMs)
      let timer = setTimeout(() => {
        for (const connection of this.#connections) connection.abortPending()
        timer = setTimeout(() => {
          for (const connection of this.#connections) connection.destroy()
        }, LAST_REPLIES_MS)
      }, graceMs)
      this.#onEmpty = () => {
        clearTimeout(pipelineTimer)
        clearTimeout(timer)
        resolve()
      }
      this.#redirector.endAll()
    })
    return this.#stopped
  }

  #reject(socket: Socket, error: string): void {
    socket.write(`-${error}\r\n`, 'latin1')
    if (this.#rejectedCount === REJECTED_COUNT_MAX) return void socket.destroy()
    this.#rejectedCount++
    socket.end()
    setTimeout(() => {
      this.#rejectedCount--
      socket.destroy()
    }, LAST_REPLIES_MS)
  }

  #forget(connection: Connection): void {
    this.#connections.delete(connection)
    if (this.#connections.size > 0) return
    clearInterval(this.#checkTimer)
    clearInterval(this.#moveTimer)
    clearInterval(this.#waitTimer)
    this.#checkTimer = this.#moveTimer = this.#waitTimer = undefined
    this.#onEmpty?.()
  }

  /**
   * Closes the connections with the most unread reply bytes, if the reply budget is far exceeded. Dropping only their
   * replies is not an option: the reply to a write may hold a popped element, which the client would lose without
   * noticing.
   */
  #closeLargest(): void {
    const { held, max } = this.#state.replies
    let excessBytes = held - max - Math.max(max, OVERDRAFT_BYTES_MIN)
    if (excessBytes <= 0) return
    this.#log.warn('unread replies take too much memory, so the redis clients with the most are disconnected', { held })
    for (const connection of [...this.#connections].sort((a, b) => b.replyBytes - a.replyBytes)) {
      excessBytes -= connection.replyBytes
      connection.destroy()
      if (excessBytes <= 0) return
    }
  }

  #closeStalled(): void {
    const nowMs = performance.now()
    const { outboxes, options } = this.#state
    for (const outbox of outboxes.behind) outbox.checkBacklog(nowMs, options.stalledMsMax)
    const stalled = [...this.#connections].filter((connection) => connection.isStalled(nowMs))
    if (stalled.length > 0)
      this.#log.warn(
        'redis clients that read no replies, did not finish a large command, or have no valid token are disconnected',
        { count: stalled.length }
      )
    for (const connection of stalled) connection.destroy()
  }
}
