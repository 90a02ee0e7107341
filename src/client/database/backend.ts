/**
 * The store interface behind a `Database`. `src/client/http` implements it for `connect`, and `src/embedded` for
 * `open`. Only plain, validated data crosses it. If you change it, see `REGISTRY` in `src/embedded/shared-nodes.ts`.
 */
import type { Bytes } from './bytes.ts'
import type { ErrorCode, GoKeyDbError, Outcome } from './errors.ts'
import type { BackupOptions, BackupPoint, CollectionType, QueueChoice } from './types.ts'

/**
 * The default timeout of a call, in ms. It allows three attempts, each as long as a node's default request deadline.
 */
export const TIMEOUT_MS_DEFAULT = 15_000
/** The longest timeout of a call: half of the ten minutes for which the cluster remembers a write. */
export const TIMEOUT_MS_MAX = 300_000

export interface RequestOptions {
  /** The timeout, including retries, in ms, up to `TIMEOUT_MS_MAX`. Default: that of the backend. */
  readonly timeoutMs?: number | undefined
  /** Once the signal aborts, the request is not retried, and may reject with any error. */
  readonly signal?: AbortSignal | undefined
  /** The consistency level of a read. Does not apply to writes. */
  readonly consistency?: 'linearizable' | 'local' | undefined
  /** Set for the lease of a lock or job, which an overload must not reject. A renewal waits for no starting watch. */
  readonly lease?: 'renewal' | 'release'
  /** If the request is still queued at this time of `nowMs`, it is never sent, and rejects with `backlogError`. */
  readonly sendByMs?: number
}

export type Send<Result> = (options: RequestOptions) => Promise<Result>

/** A precondition of a transaction. A revision of 0 means that the key is absent. */
export type Check = { readonly key: Bytes } & (
  | { readonly absent: true }
  | { readonly present: true }
  | { readonly revision: number }
  | { readonly value: Bytes }
)

/** `ms` is an integer: a duration from now for `after`, or Unix time in ms for `at`. */
export type Expiry = { readonly kind: 'after' | 'at'; readonly ms: number }

/** One operation of a transaction, as in `protocols/kv/operations.ts`. */
export type Operation =
  | { readonly op: 'get' | 'delete' | 'persist'; readonly key: Bytes }
  | { readonly op: 'set'; readonly key: Bytes; readonly value: Bytes; readonly expiry?: Expiry | 'keep' | undefined }
  | { readonly op: 'add'; readonly key: Bytes; readonly by: bigint; readonly expiry?: Expiry | undefined }
  | { readonly op: 'expire'; readonly key: Bytes; readonly expiry: Expiry }

export interface Transaction {
  readonly database: number
  readonly checks: readonly Check[]
  readonly operations: readonly Operation[]
}

export const isWrite = ({ operations }: Transaction): boolean => operations.some(({ op }) => op !== 'get')

/** The result of one operation. It is empty if a `get`, `expire` or `persist` has found no key. */
export interface OperationResult {
  /** For `get`, the value. For `add`, the sum in decimal. */
  readonly value?: Bytes | undefined
  /** The type of the Redis collection, set instead of `value` if `get` finds that the key holds one. */
  readonly type?: CollectionType | undefined
  /** The key's revision, for `get`, `set`, `expire` and `persist`. */
  readonly revision?: number | undefined
  readonly expiresAtMs?: number | undefined
  /** For `delete`: whether the key existed. */
  readonly deleted?: boolean | undefined
}

/** The check with this index failed, and nothing has run. `revision` is that of its key, or 0 if the key is absent. */
type Conflict = { readonly kind: 'conflict'; readonly check: number; readonly revision: number }

export type TransactionResponse =
  /**
   * The transaction was committed. `results` is undefined if this was a retry, and the cluster has not kept the results
   * of the original attempt.
   */
  | { readonly kind: 'committed'; readonly revision: number; readonly results: readonly OperationResult[] | undefined }
  | Conflict

/** A Redis command: its name, and then its arguments. */
export type Command = readonly [name: string, ...Bytes[]]

/** A reply to a Redis command, as in RESP2. An integer is a bigint only if a number cannot hold it. */
export type RawReply = null | number | bigint | Bytes | readonly RawReply[]

/** Redis commands on keys of one database that take effect together, or not at all. No command blocks. */
export interface Program {
  readonly database: number
  /** The revisions that keys must have. 0 means that the key must be absent. */
  readonly checks: ReadonlyArray<{ readonly key: Bytes; readonly revision: number }>
  /** May be empty if there are checks. */
  readonly commands: readonly Command[]
  /** Whether the caller knows that no command writes. Otherwise the program is sent as a write. */
  readonly isReadOnly: boolean
}

export type ProgramResponse =
  /** `replies` is undefined if this was a retry, and the cluster has not kept the replies of the original attempt. */
  | { readonly kind: 'committed'; readonly replies: readonly RawReply[] | undefined }
  | Conflict
  /** The command with this index replied with an error, such as `WRONGTYPE …`. The earlier ones were rolled back. */
  | { readonly kind: 'rolled-back'; readonly command: number; readonly message: string }

export interface Bound {
  readonly key: Bytes
  readonly isIncluded: boolean
}

/** A request for one page of a scan, as in `src/ports/store-api.ts`. */
export interface ScanRequest {
  readonly database: number
  readonly prefix?: Bytes | undefined
  /** The lower bound of the key range. `reverse` does not swap the bounds. */
  readonly lower?: Bound | undefined
  readonly upper?: Bound | undefined
  readonly reverse: boolean
  readonly order: 'bytes' | 'any'
  readonly withValues: boolean
  /** The maximum number of keys in the page, 1 to 10,000. */
  readonly limit: number
  readonly cursor?: string | undefined
  /** Whether the page should have `keyCount` instead of entries. */
  readonly countsOnly?: true
}

export interface StoredEntry {
  readonly key: Bytes
  readonly revision: number
  /** The key's value. Undefined in a scan without values, and for a collection. */
  readonly value?: Bytes | undefined
  /** The collection's type. Undefined unless the key holds a collection. */
  readonly type?: CollectionType | undefined
  readonly expiresAtMs?: number | undefined
}

/** One page of a scan's results, which may be empty. Only a missing cursor marks the end. */
export interface Page {
  readonly entries: readonly StoredEntry[]
  readonly keyCount?: number
  readonly cursor: string | undefined
  /** The error message if the next key's value is lost. The page is then empty, and `cursor` skips that key. */
  readonly lost?: string
}

export interface WatchRequest {
  readonly database: number
  readonly keys: readonly Bytes[]
  /** The key prefixes to watch. An empty prefix stands for the whole database. */
  readonly prefixes: readonly Bytes[]
  /**
   * Where the watch begins: the position of an earlier event, or `start` for the present state first. Default: from now
   * on.
   */
  readonly since?: string | undefined
  readonly withPrevious: boolean
  /** If true, a reader that falls behind gets only the newest change of each key. */
  readonly latestOnly: boolean
}

/** A change of a watched key, like `KeyChange` in `src/ports/store-api.ts`. */
export interface StoredChange extends StoredEntry {
  readonly kind: 'set' | 'delete' | 'expired' | 'cleared'
  readonly previous?: Bytes | undefined
  readonly isPreviousOmitted?: true | undefined
  readonly buckets?: { readonly first: number; readonly last: number } | undefined
}

/**
 * An event of a watch, like `WatchEvent` in `src/ports/store-api.ts`. A `mark` event carries only a position from which
 * the watch can be resumed. A watch without the option `since` begins with one.
 */
export type StoreEvent =
  | { readonly kind: 'changes'; readonly changes: readonly StoredChange[]; readonly position: string | undefined }
  | { readonly kind: 'mark' | 'current'; readonly position: string }
  | { readonly kind: 'reset' }

export interface Message {
  readonly channel: Bytes
  readonly value: Bytes
}

/** The result of publishing one message: the number of subscriptions that matched it, or an error. */
export type PublishResult = number | { readonly code: ErrorCode; readonly outcome: Outcome; readonly message: string }

export interface SubscribeRequest {
  readonly channels: readonly Bytes[]
  readonly patterns: readonly Bytes[]
}

/** An event of a subscription. The first is `subscribed`. A `gap` means that messages may have been missed. */
export type ChannelEvent =
  | { readonly kind: 'subscribed' }
  | { readonly kind: 'gap' }
  | (Message & { readonly kind: 'message'; readonly pattern: Bytes | undefined })

/** A cluster member, as seen by the responding node. */
export interface Member {
  readonly name: string
  /** The member's libp2p peer id. */
  readonly peer: string
  /** The state in the SWIM failure detector. `suspect`: missed a probe. `left`: announced its shutdown. */
  readonly health: 'alive' | 'suspect' | 'dead' | 'left' | 'unknown'
  /** Whether the member is moving its replicas away, to leave the cluster permanently. */
  readonly leaving: boolean
  /**
   * Set for a member without replicas. Such a member appears only in its own member list, and in those of the nodes
   * that it is connected to.
   */
  readonly hasNoReplicas?: true
  /** The member's rack or data centre. Absent if it was started without a zone. */
  readonly zone?: string
  /** The libp2p addresses at which other nodes reach the member. */
  readonly multiaddrs: readonly string[]
  /** The member's URL for clients. Undefined if it has no client port. */
  readonly url: string | undefined
}

/** Keeps of a node's report on a member only what the library shows. */
export function toMember(report: Omit<Member, 'url'> & { readonly http: string }): Member {
  const { name, peer, health, leaving, hasNoReplicas, zone, multiaddrs, http } = report
  const optional = { ...(hasNoReplicas && { hasNoReplicas }), ...(zone !== undefined && { zone }) }
  return { name, peer, health, leaving, ...optional, multiaddrs, url: http === '' ? undefined : http }
}

/** Where an embedded node can be reached. */
export interface Addresses {
  readonly multiaddrs: readonly string[]
  readonly url: string | undefined
  readonly redisUrl: string | undefined
}

/**
 * The interface through which a `Database` sends its requests. Each method retries and fails over until its timeout,
 * and then rejects with a `GoKeyDbError`. A backend queues what its nodes cannot take at once, and `Backlog`
 * bounds that.
 */
export interface Backend {
  /** The embedded node's addresses. Undefined unless the node runs in this process. */
  readonly addresses?: Addresses | undefined
  /** The timeout of calls that have none, in ms. Default: `TIMEOUT_MS_DEFAULT`. */
  readonly timeoutMs?: number
  /** Set if the store has a test clock. Calls `listener` after each advance, until the signal aborts. */
  readonly onClockAdvance?: ((listener: () => void, signal: AbortSignal) => void) | undefined
  /** Sends requests of the HTTP API. An embedded node takes them without a port. */
  readonly nodes: {
    request(
      request: { method: 'GET'; path: string; effect: 'read'; deadlineMs: 'none' },
      options: RequestOptions
    ): Promise<{ readonly body: Uint8Array }>
  }
  /** Resolves when an embedded node has ended, with the error of all later calls. */
  readonly ended?: Promise<GoKeyDbError>
  /** Runs a backup or a restore in a thread. Absent where there may be no files. */
  runBackupJob?(job: BackupJob, hooks: BackupHooks): Promise<unknown>
  /** Executes a transaction, at most once. An impossible operation, such as adding to a text, is an error. */
  transact(transaction: Transaction, options: RequestOptions): Promise<TransactionResponse>
  /** Executes a program, at most once. An unknown command, or an exceeded limit, is an error. */
  run(program: Program, options: RequestOptions): Promise<ProgramResponse>
  scan(request: ScanRequest, options: RequestOptions): Promise<Page>
  /**
   * Deletes the keys with a prefix. An empty prefix stands for the whole database. @returns how many keys were deleted
   */
  clear(database: number, prefix: Bytes, options: RequestOptions): Promise<number>
  count(database: number, options: RequestOptions): Promise<number>
  /**
   * Streams a watch's events from a single node. If that node cannot continue, the stream ends or throws a temporary
   * error, and `followChanges` reconnects. Until the first event, the request is retried like a read. Buffers a bounded
   * number of unread events, and releases everything when the signal aborts.
   */
  watch(request: WatchRequest, signal: AbortSignal): AsyncIterable<StoreEvent>
  /**
   * Publishes up to 128 messages, in their order. They are sent again only if it is certain that none was published.
   */
  publish(messages: readonly Message[], options: RequestOptions): Promise<readonly PublishResult[]>
  /** Streams a subscription's events from a single node, as `watch` does. */
  subscribe(request: SubscribeRequest, signal: AbortSignal): AsyncIterable<ChannelEvent>
  members(options: RequestOptions): Promise<readonly Member[]>
  /** Resolves when the node has left its cluster. Absent if the backend has no node of its own. */
  leave?(): Promise<void>
  /** Called once, as soon as the database begins to close. The backend must keep serving requests until `close`. */
  prepareClose?(): void
  /** Closes the backend. Called once, when no request is pending. */
  close(): Promise<void>
}

interface RestoreJob {
  readonly paths: readonly string[]
  readonly atMs: number | undefined
  readonly replace: boolean
  readonly selection?: { readonly database: number | undefined; readonly prefix: Uint8Array | undefined } | undefined
  readonly queues?: QueueChoice | undefined
  readonly isAtOpen?: boolean
}

export type BackupJob =
  | { readonly kind: 'backup'; readonly path: string; readonly bases: readonly string[]; readonly force: boolean }
  /** Creates the directory of a continuous backup, and returns an id for it. */
  | { readonly kind: 'prepare'; readonly path: string }
  | { readonly kind: 'continuous'; readonly path: string; readonly everyMs: number; readonly retentionMs: number }
  /** Tells whether `open` has to restore: the cluster has never had a write, and there is a backup, which is intact. */
  | ({ readonly kind: 'check' } & RestoreJob)
  | ({ readonly kind: 'restore' } & RestoreJob)

export interface BackupHooks extends Pick<BackupOptions, 'onProgress' | 'signal'> {
  readonly onPoint?: (point: BackupPoint) => void
  readonly onError?: (error: GoKeyDbError) => void
}
