import { ANONYMOUS, Principal } from '../access/index.ts'
import type { Caller, Authenticator, ConnectionPermit } from '../access/index.ts'
import type { KvErrorDetail } from '../../base/index.ts'
import type { Protocol } from '../../core/redis/index.ts'
import type { Publication } from '../../ports/index.ts'
import type { StepCheck } from '../../../protocols/kv/index.ts'
import { ClusterSession } from './cluster/cluster-session.ts'
import type { SlotMapCache } from './cluster/slot-map.ts'
import type { Action } from './execution/action.ts'
import { RetryingStore } from './execution/retrying-store.ts'
import { ClientDisconnectTracker } from './execution/client-disconnect-tracker.ts'
import type { RedisMode, RedisNode, RedisOptions } from './options.ts'
import type { SubscriberOutbox } from './pubsub/outbox.ts'
import { SubscriptionManager } from './pubsub/subscriptions.ts'
import type { Reply } from './resp/outgoing.ts'

/** The commands since `MULTI`. */
export interface QueuedTransaction {
  /**
   * The queued commands, in order. A command without keys is a function, which is called once the transaction is
   * committed.
   */
  readonly entries: Array<Action | (() => Reply)>
  /** The messages of `PUBLISH`, by their indexes in `entries`. They are published once the transaction is committed. */
  readonly publications: Map<number, Publication>
  /**
   * The commands that wait for other nodes, such as `SCRIPT LOAD`, or `KEYS` in database 0, by their indexes in
   * `entries`. They run after the transaction is committed.
   */
  readonly deferred: Map<number, { readonly name: string; readonly args: readonly Buffer[] }>
  /**
   * The SHA-1s of the transaction's scripts. Each script's text counts once towards the transaction's size, because the
   * transaction keeps the text in memory even if the script cache evicts it.
   */
  readonly scripts: Set<string>
  /**
   * Whether the client has pipelined the transaction: it sent one of the commands before it had the reply to the
   * previous one.
   */
  isPipelined?: boolean
  /** The first error that `EXEC` will report for a command, which the store therefore does not get. */
  earlyError?: string
  /** How many of the commands have no keys. */
  localCount: number
  sizeBytes: number
  /** Whether a command queued in this `MULTI` was rejected, so that `EXEC` will fail too. */
  isAborted: boolean
  /**
   * The error with which `EXEC` replies instead of the generic `EXECABORT`, because some clients show only the reply to
   * `EXEC`.
   */
  abortError?: string
  /** A lower bound on the size in bytes of the transaction once it is encoded for the store (as a `ProgramStep`). */
  stepBytes: number
}

export interface WatchedKeys {
  readonly database: number
  /** `NodeApi.recoveryCount` at the first `WATCH`. A recovery may undo writes, so the checks prove nothing after it. */
  recoveryCount?: number
  /** The check that each watched key is unchanged, by the key as a Latin-1 string. */
  readonly checks: Map<string, StepCheck>
  /** The approximate memory used to track this connection's `WATCH`ed keys (`checks`), in bytes. */
  sizeBytes: number
  hasFailed: boolean
}

/** The part of the Redis server that a `Session` uses. `ServerState` implements it. */
interface SessionHost {
  readonly node: RedisNode
  readonly options: RedisOptions
  readonly gate: Authenticator
  readonly slots: SlotMapCache
}

/** The state of one Redis connection that persists between commands. */
export class Session {
  readonly id: number
  /** The client's `HOST:PORT`. */
  readonly address: string
  /** When the connection was opened, by `performance.now()`. */
  readonly sinceMs = performance.now()
  /** When input last arrived. */
  inputMs = this.sinceMs
  readonly library = { name: '', version: '' }
  readonly caller: Caller
  readonly permit: ConnectionPermit
  readonly subscriptions: SubscriptionManager
  readonly presence = new ClientDisconnectTracker()
  readonly mode: RedisMode
  /** Set only on the cluster port. */
  readonly cluster: ClusterSession | undefined
  readonly #server: SessionHost
  /**
   * The store API through which new commands are executed, bound to the client's current permissions. It is replaced
   * when those change; commands already sent keep the old object, and so the old permissions.
   */
  store: RetryingStore
  /**
   * The client's identity; `ANONYMOUS` until it is admitted. It is kept when the token becomes invalid, so that the
   * client does not gain the permissions of tokenless clients.
   */
  principal = ANONYMOUS
  /** Why the client's most recent access token was rejected. */
  #rejection: KvErrorDetail | undefined
  #admittedMs = this.sinceMs
  protocol: Protocol = 2
  database: number
  name = ''
  /** The master name in the connection's last `SENTINEL` query for a master. */
  masterName: string | undefined
  /** The node that the reply to that query named. */
  namedPeer: string | undefined
  queued: QueuedTransaction | undefined
  watched: WatchedKeys | undefined
  /**
   * Ends the waiting blocking command with `reply`, unless it has just got a result. Without `reply`, also closes the
   * connection. Set only while such a command waits.
   */
  unblock: ((reply?: Reply) => void) | undefined
  /** Closes the connection at once, and drops its commands. */
  kill = (): void => {}
  /** No further command is read. The connection is closed after the last reply. */
  isEnding = false

  constructor(
    id: number,
    address: string,
    caller: Caller,
    permit: ConnectionPermit,
    outbox: SubscriberOutbox,
    server: SessionHost,
    mode: RedisMode
  ) {
    this.mode = mode
    this.cluster = mode === 'cluster' ? new ClusterSession(server.slots) : undefined
    this.subscriptions = new SubscriptionManager(this, outbox, server.node.pubsub, server.gate)
    this.permit = permit
    this.caller = caller
    this.#server = server
    this.store = new RetryingStore(server.node, server.options.timeoutMs, permit.requester, this.presence)
    this.id = id
    this.address = address
    this.database = this.#firstDatabase
  }

  get #firstDatabase(): number {
    return this.mode === 'cluster' ? 0 : this.#server.options.database
  }

  /**
   * Returns the error if the client is not authenticated, otherwise undefined. As a side effect, it admits a client
   * that needs no `AUTH`.
   */
  checkAdmission(): KvErrorDetail | undefined {
    if (this.principal !== ANONYMOUS) return this.principal.invalidation?.()
    const found = this.#rejection ?? this.#server.gate.identify(this.caller, {})
    return found instanceof Principal ? this.admit(found) : found
  }

  /**
   * Admits the connection as `principal`.
   * @returns an error if that client is at its connection limit. The connection then loses its earlier permissions
   */
  admit(principal: Principal): KvErrorDetail | undefined {
    const error = this.permit.assign(principal)
    this.principal = error === undefined ? principal : ANONYMOUS
    this.store = new RetryingStore(
      this.#server.node,
      this.#server.options.timeoutMs,
      this.permit.requester,
      this.presence
    )
    if (error !== undefined) this.#rejection = error
    this.subscriptions.onPermissionsChanged()
    return error
  }

  /** Whether the client was rejected because it has too many connections. */
  get isOverConnectionLimit(): boolean {
    return this.principal === ANONYMOUS && this.#rejection !== undefined && this.#rejection.code !== 'unauthorized'
  }

  /**
   * Records that the client has presented an invalid token, and revokes its permissions. Commands pipelined after the
   * `AUTH` are then rejected, even if clients without a token are allowed.
   */
  rejectToken(reason: string): void {
    this.principal = ANONYMOUS
    this.#rejection = { code: 'unauthorized', reason }
    this.subscriptions.onPermissionsChanged()
  }

  /** Records that an `AUTH` has failed, for any reason. */
  onAuthFailed(): void {
    if (this.principal !== ANONYMOUS || this.#rejection === undefined)
      this.rejectToken(
        'the last AUTH on this connection was rejected; send one with a valid token, or connect without a password'
      )
  }

  /** Logs an administrative action of this client. @param outcome `done`, or the code of the error */
  audit(act: string, outcome: string): void {
    this.#server.gate.audit(this.principal, this.caller.address, act, outcome)
  }

  /** The ms since this method last found the client authenticated; 0 if it is authenticated now. */
  anonymousMs(nowMs: number): number {
    if (this.checkAdmission() === undefined) this.#admittedMs = nowMs
    return nowMs - this.#admittedMs
  }

  /** The memory of the watched keys and the queued commands, in bytes. */
  get transactionBytes(): number {
    return (this.watched?.sizeBytes ?? 0) + (this.queued?.sizeBytes ?? 0)
  }

  /** Whether `WATCH` or `MULTI` has begun something that `EXEC` has not ended. */
  get isInTransaction(): boolean {
    return this.queued !== undefined || this.watched !== undefined
  }

  /** Whether only the commands about subscriptions are allowed. RESP3 has no such mode. */
  get isInSubscribedMode(): boolean {
    return this.protocol === 2 && !this.subscriptions.isEmpty
  }

  beginWatching(): WatchedKeys {
    return (this.watched ??= { database: this.database, checks: new Map(), sizeBytes: 0, hasFailed: false })
  }

  endTransaction(): void {
    this.queued = undefined
    this.watched = undefined
  }

  reset(): void {
    this.subscriptions.clear()
    this.endTransaction()
    this.principal = ANONYMOUS
    this.#rejection = undefined
    this.protocol = 2
    this.database = this.#firstDatabase
    if (this.cluster !== undefined) this.cluster.readsAnywhere = false
    this.name = ''
  }
}
