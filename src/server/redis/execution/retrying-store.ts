import { MIB } from '../../../base/index.ts'
import type {
  BlockingRequest,
  Holder,
  ClearResponse,
  ClearRequest,
  CountResponse,
  Failed,
  KvResponse,
  ProgramResponse,
  ProgramRequest,
  Requester,
  ScanResponse,
  ScanRequest,
  ScriptChange,
  ScriptChangeResponse,
  TransactionResponse,
  StoreOptions
} from '../../../ports/index.ts'
import type { Transaction, WriteOperation } from '../../../../protocols/kv/index.ts'
import { CLIENT_LEFT } from '../errors.ts'
import type { RedisNode } from '../options.ts'
import type { Reply } from '../resp/outgoing.ts'
import type { ClientDisconnectTracker } from './client-disconnect-tracker.ts'

/**
 * The time limit of a `tryMultiGet`, in ms, since it blocks the connection's later commands. Keys without a response by
 * then fall back to the normal path.
 */
export const BURST_MS_MAX = 100
/** A rejected call is retried after this many ms, and then after twice as many each time, up to the maximum. */
const RETRY_MS = { first: 10, max: 200 }
/**
 * Once a connection has sent a blocking command with a timeout, its other commands wait for at most `timeoutMs`. Workers
 * derive their socket timeout from their wait, and some exit when it passes: RQ's is 11 s or more. They reconnect after
 * `LOADING`, RQ within a minute, so the same then applies to the whole client, until nothing has failed for `lastsMs`.
 */
const WORKER = { timeoutMs: 8000, lastsMs: 120_000 }
/** When that ends for each client, by `performance.now()`. */
const outageEndMs = new WeakMap<Holder, number>()

interface Options {
  readonly timeoutMs: number
  readonly consistency: 'linearizable'
  readonly allowsFastPath: true
  readonly isDivisible: true
  readonly buckets?: StoreOptions['buckets']
  readonly requester: Requester
  /** For a blocking command: the end of its wait, by `performance.now()`. */
  readonly retriesUntilMs?: number
}

type Send<Request, Reply> = (request: Request, options: Options, callback: (reply: Reply) => void) => void

/**
 * The node's store, as the Redis port calls it for one client. Redis clients hand every error to the application, and
 * have no notion of "retry after". So a call that the node rejects because it is starting or overloaded is retried
 * here, until the timeout has passed.
 */
export class RetryingStore {
  readonly timeoutMs: number
  readonly presence: ClientDisconnectTracker
  readonly #node: RedisNode
  readonly #options: Options
  #isWorker = false

  constructor(node: RedisNode, timeoutMs: number, requester: Requester, presence: ClientDisconnectTracker) {
    this.presence = presence
    this.timeoutMs = timeoutMs
    this.#node = node
    this.#options = {
      timeoutMs,
      consistency: 'linearizable',
      allowsFastPath: true,
      isDivisible: true,
      requester: { ...requester, hasLeft: () => presence.hasLeft }
    }
  }

  get requester(): Requester {
    return this.#options.requester
  }

  /** The cluster's time, as Unix time in ms. */
  timeMs(): number {
    return this.#node.timeMs()
  }

  /** Reads the keys of one command at one instant, if this node's replicas can. If not, `callback` gets undefined. */
  tryGetAll(database: number, keys: readonly Uint8Array[], callback: (values: Reply | undefined) => void): void {
    if (this.presence.isAbandoned) return callback(undefined)
    const { requester } = this
    this.#node.tryMultiGet(
      { database, keys, bytesMax: MIB, timeoutMs: BURST_MS_MAX, requester, isOrdered: true, isCommand: true },
      (values) => callback(values.includes(undefined) ? undefined : values.map((found) => found?.value ?? null))
    )
  }

  transact(transaction: Transaction, callback: (reply: TransactionResponse) => void): void {
    this.#call(this.#transact, transaction, callback)
  }

  run(request: ProgramRequest, callback: (reply: ProgramResponse) => void): void {
    this.#call(this.#run, request, callback)
  }

  /**
   * Runs a blocking command, such as `BLPOP`.
   * @returns a function that cancels the command, as described at `StoreApi.runBlocking`
   */
  runBlocking(request: BlockingRequest, callback: (reply: ProgramResponse) => void): () => void {
    let isCancelled = false
    let cancel: (() => void) | undefined
    const endMs = performance.now() + request.waitMs
    this.#isWorker ||= endMs < Infinity
    const send: Send<BlockingRequest, ProgramResponse> = (requested, options, onResult) => {
      const waitMs = Math.max(1, Math.ceil(endMs - performance.now()))
      if (isCancelled) drop(onResult)
      else cancel = this.#node.store.runBlocking({ ...requested, waitMs }, options, onResult)
    }
    this.#call(send, request, callback, { ...this.#options, retriesUntilMs: endMs })
    return () => {
      isCancelled = true
      cancel?.()
    }
  }

  /**
   * Writes one key through the node's fast path for single-key writes (`NodeApi.write`). The key must be valid UTF-8.
   */
  write(operation: WriteOperation, callback: (reply: KvResponse) => void): void {
    this.#call(this.#write, operation, callback)
  }

  scan(request: ScanRequest, buckets: StoreOptions['buckets'], callback: (reply: ScanResponse) => void): void {
    this.#call((...given) => this.#node.store.scan(...given), request, callback, { ...this.#options, buckets })
  }

  clear(request: ClearRequest, callback: (reply: ClearResponse) => void): void {
    this.#call((...given) => this.#node.store.clear(...given), request, callback)
  }

  count(database: number, buckets: StoreOptions['buckets'], callback: (reply: CountResponse) => void): void {
    this.#call((...given) => this.#node.store.count(...given), database, callback, { ...this.#options, buckets })
  }

  changeScripts(change: ScriptChange, callback: (reply: ScriptChangeResponse) => void): void {
    this.#call((...given) => this.#node.changeScripts(...given), change, callback)
  }

  readonly #write: Send<WriteOperation, KvResponse> = (operation, options, callback) =>
    this.#node.write(operation, options, callback)

  readonly #run: Send<ProgramRequest, ProgramResponse> = (request, options, callback) =>
    this.#node.store.run(request, options, callback)

  readonly #transact: Send<Transaction, TransactionResponse> = (transaction, options, callback) =>
    this.#node.store.transact(transaction, options, callback)

  #call<Request, Reply extends { readonly kind: string }>(
    send: Send<Request, Reply>,
    request: Request,
    callback: (reply: Reply) => void,
    options = this.#options,
    rejectedAtMs?: number
  ): void {
    if (this.presence.isAbandoned) return drop(callback as (reply: Reply | Failed) => void) // every call can fail
    const { client } = options.requester
    const isWorker = this.#isWorker || (outageEndMs.has(client) && performance.now() < outageEndMs.get(client)!)
    const isShortened = isWorker && options.timeoutMs > WORKER.timeoutMs && options.retriesUntilMs === undefined
    send(request, isShortened ? { ...options, timeoutMs: WORKER.timeoutMs } : options, (given) => {
      if (!isFailed(given)) return callback(given)
      const { code } = given.detail
      const nowMs = performance.now()
      if (code === 'no_quorum' && isWorker) outageEndMs.set(client, nowMs + WORKER.lastsMs)
      if (code === 'no_quorum' || code === 'write_unknown') this.presence.recordDelay()
      if (code !== 'overloaded' && code !== 'not_ready') return callback(given)
      const waitedMs = nowMs - (rejectedAtMs ?? nowMs)
      const isOver = waitedMs >= this.timeoutMs || nowMs >= (options.retriesUntilMs ?? Infinity)
      if (isOver || this.presence.isAbandoned) return callback(given)
      // The remaining timeout. It shrinks only in steps of a second, because the node keeps a separate list of
      // deadlines for each distinct timeout value.
      const timeoutMs = this.timeoutMs - 1000 * Math.floor(waitedMs / 1000)
      setTimeout(
        () => {
          this.#call(send, request, callback, { ...options, timeoutMs }, rejectedAtMs ?? nowMs)
        },
        Math.min(RETRY_MS.max, waitedMs + RETRY_MS.first)
      )
    })
  }
}

const isFailed = (reply: { readonly kind: string }): reply is Failed => reply.kind === 'failed'

/**
 * Fails a call whose client has disconnected. Calls back asynchronously, because the callback starts the next queued
 * call, and a long queue of such calls would overflow the stack.
 */
function drop(callback: (reply: Failed) => void): void {
  setImmediate(callback, { kind: 'failed', detail: CLIENT_LEFT })
}
