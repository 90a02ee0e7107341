/**
 * The client API of the store: transactions, programs, scans, clears, counts and watches. The HTTP server and the
 * simulator's clients use only this API, and add no semantics of their own. Every method validates its arguments, so
 * bad input gets a `failed` result. Callbacks are called exactly once, possibly before the call returns.
 */
import type { Bucket, BucketRange, KvErrorDetail, Revision } from '../base/index.ts'
import type {
  AwaitedGroup,
  Block,
  BlockRejection,
  BlockResult,
  ByteString,
  CollectionType,
  Consistency,
  ExportPageQuery,
  ExportPageResult,
  HoldResult,
  Program,
  ProgramOutput,
  ProgramStep,
  Transaction,
  TransactionResult
} from '../../protocols/kv/index.ts'
import type { CallOptions, Requester } from './requester.ts'

export interface Failed {
  readonly kind: 'failed'
  readonly detail: KvErrorDetail
}

export interface StoreOptions extends CallOptions {
  /** The consistency level. Only for requests that do not write. Default: `linearizable`. */
  readonly consistency?: Consistency
  /**
   * Only for `transact`: receives the request's trace, before the result. Not called if the transaction is rejected
   * without being routed.
   */
  readonly onTrace?: ((trace: RequestTrace) => void) | undefined
  /**
   * Only for `transact`: lets a single unconditional get, set or delete with `onFailure: 'abort'` run as the cheaper
   * `NodeApi.get` or `write`. The caller must have checked the sizes of key and value. The response then differs: there
   * is no trace, a set's `created` is always false, and for a get the transaction's revision is that of the key, or 0
   * if the key is missing.
   */
  readonly allowsFastPath?: boolean
  /**
   * Only for `transact`: the operations are separate commands of a pipeline, and the caller divides them after
   * `keys_apart`. So they never need two-phase commit.
   */
  readonly isDivisible?: boolean
  /**
   * For a write with an idempotency key and no deadline: how many ms ago its connection was accepted. It fails with
   * `untimely` if it may have waited there while this node was paused. Default: 0.
   */
  readonly connectionAgeMs?: number | undefined
  /**
   * Only for `count`, `NodeApi.keyspace`, and `scan` in the order `any`: covers only these buckets. The ranges are
   * disjoint and ascending. Default: all buckets.
   */
  readonly buckets?: readonly BucketRange[] | undefined
  /**
   * Only for the requests of a blocking command: when its wait ends, by the node's monotonic clock. From then on they
   * wait only briefly for a master, and not at all without a quorum.
   */
  readonly waitEndMs?: number | undefined
  /** Only for `run` of an API that sets `requester` itself (`guardedApi`): what it adds about the client's connection. */
  readonly connection?: Pick<Requester, 'hasLeft' | 'getsKeepAlives'>
}

/**
 * A step in a request's trace: one attempt to have the request served by a replica on `node`, which may be this node.
 */
export interface RequestHop {
  readonly node: string
  /** The duration of the attempt: until the response arrived, or the attempt was aborted. */
  readonly ms: number
  /** Why the attempt failed, or undefined if it did not. */
  readonly failure: string | undefined
}

export interface RequestTrace {
  /** The name of this node. */
  readonly node: string
  /** The partition's id. */
  readonly partition: number
  readonly hops: readonly RequestHop[]
  /**
   * Timing and Raft details from the replica that served the request (`ReplicaTrace`). Undefined after a failure, and
   * for a request that was forwarded during an upgrade of the cluster.
   */
  readonly replica:
    | {
        readonly ms: number
        readonly master: string | undefined
        readonly term: number
        readonly acknowledgements: number
        readonly voters: number
      }
    | undefined
}

/**
 * The response to a transaction. A conflict and an invalid operation are results, not failures. `ageMsMax` bounds how
 * stale a read is, in ms. It is 0 unless the read is `local`.
 */
export type TransactionResponse =
  | (Exclude<TransactionResult, { readonly kind: 'rejected' }> & { readonly ageMsMax: number })
  | Failed

/**
 * The response to `writeBlock`, a bulk write. `late` means that this attempt has changed nothing, because the time in
 * the partition's Raft log (`timeMs`) is past the block's deadline. If the deadline passed less than
 * `DEADLINE_MS_MAX` ago, `late` also proves that no earlier attempt was applied: the record that deduplicates
 * retries would still exist.
 */
export type BlockResponse =
  | (BlockResult & { readonly kind: 'block' })
  | { readonly kind: 'late'; readonly timeMs: number }
  | (BlockRejection & { readonly kind: 'rejected' })
  | Failed

/**
 * Redis commands (`protocols/kv/programs.ts`). In database 0, the tags of all steps should have the same bucket, unless
 * the cluster has one partition: the program stops before a step of another partition.
 */
export interface ProgramRequest extends Pick<
  Program,
  'database' | 'protocol' | 'steps' | 'permissions' | 'replyBytesMax'
> {
  /** The Lua scripts that the request's commands refer to, each with its source text. */
  readonly scripts?: Program['scripts']
  /**
   * If set, even a read or a poll goes through the Raft log, so that it runs after the blocked commands (such as
   * `BLPOP`) that earlier writes have just woken.
   */
  readonly isOrdered?: boolean
  /**
   * Set if the caller publishes pub/sub messages once the program has committed. If the program's outcome is unknown,
   * subscribers are told that they may have missed messages (`Subscriber.gap`). Programs with scripts are always
   * treated that way.
   */
  readonly hasMessages?: boolean
  /**
   * Set if a step in database 0 has keys with different tags. With several partitions, the program then goes to the
   * transaction coordinator.
   */
  readonly hasUntaggedKeys?: boolean
  /** Set if the steps of such a program need only their order, and no revision. Reads then need no coordinator. */
  readonly isPipeline?: boolean
  /**
   * If set, a script that needs the transaction coordinator stops at its undeclared key instead, so that the caller can
   * first complete its earlier commands.
   */
  readonly staysInPartition?: boolean
}

/**
 * The response to a program. `revision` is the new revision of the keys that the program has changed. If it changed
 * none, it is the partition's newest revision.
 */
export type ProgramResponse =
  | (ProgramOutput & { readonly kind: 'ran'; readonly revision: Revision; readonly hasOffers: boolean })
  | Failed

/**
 * One blocking command. What it waits for comes from the command table (`Command.blocking` of src/core/redis).
 */
export interface BlockingRequest extends Pick<ProgramRequest, 'database' | 'protocol' | 'hasUntaggedKeys'> {
  readonly step: ProgramStep
  readonly keys: readonly ByteString[]
  readonly type: CollectionType
  readonly group?: AwaitedGroup | undefined
  /** How long the command may block. Infinity for no limit. */
  readonly waitMs: number
}

/** One end of a range of keys. */
export interface KeyBound {
  readonly key: Uint8Array
  readonly isIncluded: boolean
}

/** The size limit of a glob pattern: more than enough for the longest key with every byte escaped. */
export const KEY_PATTERN_BYTES_MAX = 4096

/** The most keys in one page of a scan. */
export const SCAN_LIMIT_MAX = 10_000

/**
 * One page of a scan. `prefix`, `lower` and `upper` all narrow the range. `lower` is the end with the smaller keys,
 * also if `reverse` is true.
 */
export interface ScanRequest {
  readonly database: number
  readonly prefix?: Uint8Array | undefined
  readonly lower?: KeyBound | undefined
  readonly upper?: KeyBound | undefined
  readonly reverse: boolean
  /**
   * The order of the scanned keys. `bytes`: sorted by key. `any`: bucket by bucket, which is faster in database 0,
   * whose keys are spread over all buckets.
   */
  readonly order: 'bytes' | 'any'
  readonly withValues: boolean
  /**
   * The most keys in the page, 1 to `SCAN_LIMIT_MAX`. A page has fewer keys if it is the last one, or if its keys and
   * values would take more than a few MiB. It may also have fewer, even none, if half of the timeout was spent on
   * skipping keys that have expired or were cleared. Only a missing cursor marks the end.
   */
  readonly limit: number
  /**
   * The cursor returned by the previous page. Only `limit` and `withValues` may have changed. A cursor is valid at
   * every node of the cluster.
   */
  readonly cursor?: string | undefined
  /**
   * Only with the order `any`: cursors are integers below 2^53, in decimal, as in Redis' SCAN, and "0" is the
   * beginning. A key may then come twice, if the node that made a cursor is gone.
   */
  readonly hasNumericCursor?: boolean | undefined
}

/** About how much memory the objects of a `ScannedKey` take, besides the bytes of its key and value. */
export const SCANNED_KEY_OVERHEAD_BYTES = 300

/**
 * A key in a scan's page. The object and its bytes are immutable. A later page may reuse the same object if the key has
 * not changed.
 */
export interface ScannedKey {
  readonly key: Uint8Array
  readonly revision: Revision
  /** The key's value. Present only if the request has `withValues` and the key is not a collection. */
  readonly value?: Uint8Array
  /** The collection's type. Absent for a plain value. */
  readonly type?: CollectionType
  readonly expiresAtMs?: number
}

/** The start of a page of a scan: after this key of a bucket, or at the bucket's beginning if `after` is undefined. */
export interface ScanBound {
  readonly bucket: Bucket
  readonly after: Uint8Array | undefined
}

/**
 * One page of a scan, or a failure. `cursor` is safe in a URL. It is undefined if this is the last page. With values, a
 * page ends before a key whose value is lost. The next one fails with `value_lost`, whose `cursor` leads past that key.
 */
export type ScanResponse =
  | {
      readonly kind: 'page'
      readonly keys: readonly ScannedKey[]
      readonly cursor: string | undefined
      /** Only with numeric cursors: where this page and the next one begin. The last page has no second bound. */
      readonly bounds?: readonly [start: ScanBound, next: ScanBound | undefined]
    }
  | Failed

/**
 * Deletes the keys of all databases, of one, or with a prefix. A whole database is cleared at once in each partition. A
 * prefix is deleted page by page, which is not atomic, and the timeout then holds for each step. A clear that fails
 * after it has changed something returns `write_unknown`.
 */
export type ClearRequest =
  | { readonly database: 'all' }
  | { readonly database: number; readonly prefix?: Uint8Array | undefined }

export type ClearResponse = { readonly kind: 'cleared'; readonly keyCount: number } | Failed

/**
 * The number and size of the counted keys. A key is counted for at most 2 s after it has expired
 * (`docs/reference/data-model.md`, "Expiry"). `sizeBytes` counts keys and values. In database 0 it is an estimate after
 * a split, and while the keys of a clear are being removed.
 */
export type CountResponse = { readonly kind: 'count'; readonly keyCount: number; readonly sizeBytes: number } | Failed

/**
 * The steps in which a backup reads a partition at one point of its log. `hold` pins the current state of the
 * partition's buckets from `bucket` on. `read` and `release` may be sent to any node, and retried. They fail with
 * `export_gone` if the state is no longer kept.
 */
export type ExportRequest =
  | { readonly step: 'hold'; readonly bucket: Bucket }
  /**
   * Pins all partitions at one point in time, which holds back all writes for a moment. The exports on one `member` are
   * renewed and released together. Fails with `overloaded` while a partition cannot be locked.
   */
  | { readonly step: 'hold-all' }
  /** Lets all partitions continue far above a revision of the backup that is being restored. Gets an empty page. */
  | { readonly step: 'skip-revisions'; readonly restoredRevision: number }
  /**
   * Reads one page of the export `id`. Without the filters `buckets`, `database` and `prefix`, all keys are read. A
   * cursor needs the same filters as the page that returned it.
   */
  | ({ readonly step: 'read'; readonly id: string; readonly cursor: Uint8Array | undefined } & Partial<
      Pick<ExportPageQuery, 'buckets' | 'database' | 'prefix' | 'since'>
    >)
  | { readonly step: 'release'; readonly id: string }

/** An open export. */
export interface HeldResponse extends Omit<HoldResult, 'exportNumber'> {
  readonly kind: 'held'
  readonly id: string
  readonly clusterId: string
  /**
   * How far `timeMs` is ahead of the members' clocks, which happens after clocks were set back. It is 0 while the serving
   * node does not know the time.
   */
  readonly aheadMs: number
}

/**
 * The response to one request (step) of a partition export. The request `release`, which ends the export, gets an empty
 * last page.
 */
export type ExportResponse =
  | HeldResponse
  | { readonly kind: 'held-all'; readonly exports: readonly HeldResponse[] }
  | ({ readonly kind: 'page' } & Omit<ExportPageResult, 'kind'>)
  | Failed

/** The most keys, prefixes and databases in one watch. */
export const WATCH_TARGET_COUNT_MAX = 1000

/** What is watched. An empty prefix stands for the whole database. */
export interface WatchTarget {
  readonly database: number
  readonly kind: 'key' | 'prefix'
  readonly key: Uint8Array
}

export interface WatchRequest {
  readonly targets: readonly WatchTarget[]
  /**
   * Where the watch starts. Pass the position of an earlier event, from any node, to continue after that event. If all
   * targets lie in one bucket, a revision in decimal works too. Pass `start` to get a `reset` event and the existing
   * keys first. Default: only changes from now on.
   */
  readonly since?: string | undefined
  /** Whether each change includes the key's previous value. */
  readonly withPrevious: boolean
  /** Whether a reader that falls behind gets only the newest change of each key, instead of being disconnected. */
  readonly latestOnly: boolean
  readonly requester?: Requester | undefined
}

export interface KeyChange {
  readonly database: number
  /** The changed key. Empty for `cleared`, which concerns all keys of the database in the buckets of one partition. */
  readonly key: Uint8Array
  readonly kind: 'set' | 'delete' | 'expired' | 'cleared'
  readonly revision: Revision
  /** The new value, for a `set`. If a collection was created or changed, the `set` has a `type` instead. */
  readonly value?: Uint8Array
  readonly type?: CollectionType
  readonly expiresAtMs?: number
  /** The value before the change. Only with `withPrevious`, and if the key existed. */
  readonly previous?: Uint8Array
  /**
   * The key existed, but `previous` is left out: it was a collection or damaged, or the previous values exceed 3 MiB
   * in one event, or 16 MiB in one log entry.
   */
  readonly isPreviousOmitted?: true
  /** Only for `cleared` in database 0: the buckets whose keys are gone. Each partition reports its own. */
  readonly buckets?: BucketRange
}

/**
 * An event that a watch delivers. Its `position`, from which a new watch can resume, is safe in a URL and in an HTTP
 * header.
 */
export type WatchEvent =
  /**
   * The changes of one transaction. `position`, from which a watch can resume, is undefined if it is too long to send
   * with every event; it then comes only with `mark` events.
   */
  | { readonly kind: 'changes'; readonly changes: readonly KeyChange[]; readonly position: string | undefined }
  /**
   * A progress event: all changes up to `position` were delivered. A watch without the option `since` begins with such
   * an event, and then gets every later change.
   */
  | { readonly kind: 'mark'; readonly position: string }
  /**
   * The needed history is gone, so the watch starts over. The reader must discard its state and use `start` as its
   * position. `changes` events without positions follow: all existing keys as `set`s, plus concurrent changes. When
   * `current` arrives, the reader has exactly the state at that event's position.
   */
  | { readonly kind: 'reset' }
  | { readonly kind: 'current'; readonly position: string }
  /**
   * The last event. If there is a `position`, a new watch can continue from it. A watch that is rejected gets only this
   * event.
   */
  | { readonly kind: 'ended'; readonly detail: KvErrorDetail; readonly position: string | undefined }

export interface WatchReader {
  /**
   * @returns false if the reader cannot take more for now. It then gets nothing but `ended` until it calls
   * `WatchHandle.resume`
   */
  event(event: WatchEvent): boolean
  /** For a reader that shares its connection: called before each event but `ended`. False pauses it, as from `event`. */
  hasCapacity?(): boolean
}

export interface WatchHandle {
  resume(): void
  /** Ends the watch. The reader gets no further event. */
  cancel(): void
}

export interface StoreApi {
  /** Executes a transaction. One that only reads is served as a single read, without a log entry. */
  transact(transaction: Transaction, options: StoreOptions, callback: (response: TransactionResponse) => void): void
  /**
   * Runs a program, or only its first steps if it stops early: atomically, linearizably and at most once. A program
   * that only reads is not logged.
   */
  run(request: ProgramRequest, options: StoreOptions, callback: (response: ProgramResponse) => void): void
  /**
   * Runs a blocking Redis command, such as `BLPOP`, once it has something to return, or replies null after `waitMs`.
   * The timeout in `options` applies to each attempt to run it. Without a master, it fails at the end of the wait
   * (`StoreOptions.waitEndMs`). Each call needs its own `request` object.
   * @returns a function that cancels the command. The command then fails with `stopping`, unless it has just popped an
   * element
   */
  runBlocking(
    request: BlockingRequest,
    options: StoreOptions,
    callback: (response: ProgramResponse) => void
  ): () => void
  /**
   * Writes a block atomically, with one revision. A retry through any node gets the result of the first attempt, or
   * `late` if the block's deadline has passed.
   */
  writeBlock(block: Block, options: StoreOptions, callback: (response: BlockResponse) => void): void
  /** Reads one page of a scan. A key that exists throughout the scan is in exactly one of its pages. */
  scan(request: ScanRequest, options: StoreOptions, callback: (response: ScanResponse) => void): void
  clear(request: ClearRequest, options: StoreOptions, callback: (response: ClearResponse) => void): void
  count(database: number, options: StoreOptions, callback: (response: CountResponse) => void): void
  /**
   * Executes one step of an export (backup). An export has every write that was acknowledged before it was requested.
   * It has the keys of all databases.
   */
  export(request: ExportRequest, options: StoreOptions, callback: (response: ExportResponse) => void): void
  /** Starts a watch. The changes of one partition come in the order of its log, each once. */
  watch(request: WatchRequest, reader: WatchReader): WatchHandle
}

type Call<Name, Argument, Response> = Argument & {
  readonly call: Name
  readonly options: StoreOptions
  readonly respond: (response: Response) => void
}

/**
 * A call of a `StoreApi` method, as an event for the node's driver: the method's name, its arguments and its
 * callback.
 */
export type StoreCall =
  | Call<'transact', { readonly transaction: Transaction }, TransactionResponse>
  | Call<'run', { readonly request: ProgramRequest }, ProgramResponse>
  | Call<'run-blocking', { readonly request: BlockingRequest }, ProgramResponse>
  | { readonly call: 'cancel-blocking'; readonly request: BlockingRequest }
  | Call<'block', { readonly block: Block }, BlockResponse>
  | Call<'scan', { readonly request: ScanRequest }, ScanResponse>
  | Call<'clear', { readonly request: ClearRequest }, ClearResponse>
  | Call<'count', { readonly database: number }, CountResponse>
  | Call<'export', { readonly request: ExportRequest }, ExportResponse>
  | { readonly call: 'watch'; readonly request: WatchRequest; readonly reader: WatchReader }
  | { readonly call: 'resume-watch' | 'cancel-watch'; readonly reader: WatchReader }

/**
 * Creates a `StoreApi` that turns each call into a `StoreCall` and passes it to `take`. Watches are identified by their
 * `WatchReader`, so each watch needs its own.
 */
export function createStoreApi(take: (call: StoreCall) => void): StoreApi {
  return {
    transact: (transaction, options, respond) => {
      take({ call: 'transact', transaction, options, respond })
    },
    run: (request, options, respond) => {
      take({ call: 'run', request, options, respond })
    },
    runBlocking: (request, options, respond) => {
      take({ call: 'run-blocking', request, options, respond })
      return () => take({ call: 'cancel-blocking', request })
    },
    writeBlock: (block, options, respond) => {
      take({ call: 'block', block, options, respond })
    },
    scan: (request, options, respond) => {
      take({ call: 'scan', request, options, respond })
    },
    clear: (request, options, respond) => {
      take({ call: 'clear', request, options, respond })
    },
    count: (database, options, respond) => {
      take({ call: 'count', database, options, respond })
    },
    export: (request, options, respond) => {
      take({ call: 'export', request, options, respond })
    },
    watch: (request, given) => {
      let isCancelled = false
      const reader: WatchReader = {
        event: (event) => isCancelled || given.event(event),
        hasCapacity: () => given.hasCapacity?.() !== false
      }
      take({ call: 'watch', request, reader })
      return {
        resume: () => {
          take({ call: 'resume-watch', reader })
        },
        cancel: () => {
          isCancelled = true
          take({ call: 'cancel-watch', reader })
        }
      }
    }
  }
}

/** Rejects a call with an error. */
export function rejectCall(call: StoreCall, detail: KvErrorDetail): void {
  if ('respond' in call) call.respond({ kind: 'failed', detail })
  else if (call.call === 'watch') call.reader.event({ kind: 'ended', detail, position: undefined })
}
