import { toRevision } from '../../../base/index.js'
import { hasWrites } from '../../../core/programs/index.js'
import { isTextKey } from '../../../ports/index.js'
import type {
  BlockingRequest,
  ClearAnswer,
  ClearRequest,
  CountAnswer,
  Failed,
  KvAnswer,
  ProgramAnswer,
  ProgramRequest,
  Requester,
  ScanAnswer,
  ScanRequest,
  TransactionAnswer
} from '../../../ports/index.js'
import { isReadOnly } from '../../../../protocols/kv/index.js'
import type { OperationResult, Transaction, WriteOperation } from '../../../../protocols/kv/index.js'
import { CLIENT_LEFT } from '../errors.js'
import type { RedisNode } from '../options.js'
import type { Presence } from './presence.js'

/** A rejected call is retried after this many ms, and then after twice as many each time, up to the maximum. */
const RETRY_MS = { first: 10, max: 200 }
const NO_REVISION = toRevision(0)
const SET_RESULTS: readonly OperationResult[] = [{ kind: 'set', created: false }]

interface Options {
  readonly timeoutMs: number
  readonly consistency: 'linearizable'
  readonly requester: Requester
}

type Send<Request, Answer> = (request: Request, options: Options, answer: (answer: Answer) => void) => void

/**
 * The node's store, as the Redis port calls it for one client. Redis clients hand every error to the application, and
 * have no notion of "retry after". So a call that the node rejects because it is starting or overloaded is retried
 * here, until the timeout has passed.
 */
export class PatientStore {
  readonly timeoutMs: number
  readonly presence: Presence
  readonly #node: RedisNode
  readonly #options: Options

  constructor(node: RedisNode, timeoutMs: number, requester: Requester, presence: Presence) {
    this.presence = presence
    this.timeoutMs = timeoutMs
    this.#node = node
    this.#options = {
      timeoutMs,
      consistency: 'linearizable',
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

  transact(transaction: Transaction, answer: (answer: TransactionAnswer) => void): void {
    this.#call(this.#transact, transaction, answer)
  }

  run(request: ProgramRequest, answer: (answer: ProgramAnswer) => void): void {
    this.#call(this.#run, request, answer)
  }

  /** @returns cancels the command, as `StoreApi.runBlocking` says */
  runBlocking(request: BlockingRequest, answer: (answer: ProgramAnswer) => void): () => void {
    let isCancelled = false
    let cancel: (() => void) | undefined
    const send: Send<BlockingRequest, ProgramAnswer> = (asked, options, told) => {
      if (isCancelled) drop(told)
      else cancel = this.#node.store.runBlocking({ ...asked }, options, told)
    }
    this.#call(send, request, answer)
    return () => {
      isCancelled = true
      cancel?.()
    }
  }

  /** The key must be text. */
  write(operation: WriteOperation, answer: (answer: KvAnswer) => void): void {
    this.#call(this.#write, operation, answer)
  }

  scan(request: ScanRequest, answer: (answer: ScanAnswer) => void): void {
    this.#call((asked, options, told) => this.#node.store.scan(asked, options, told), request, answer)
  }

  clear(request: ClearRequest, answer: (answer: ClearAnswer) => void): void {
    this.#call(this.#clear, request, answer)
  }

  count(database: number, answer: (answer: CountAnswer) => void): void {
    this.#call((asked, options, told) => this.#node.store.count(asked, options, told), database, answer)
  }

  readonly #write: Send<WriteOperation, KvAnswer> = (operation, options, answer) => {
    if (this.presence.isAbandoned) drop(answer)
    else this.#node.write(operation, options, answer)
  }

  readonly #run: Send<ProgramRequest, ProgramAnswer> = (request, options, answer) => {
    if (this.presence.isAbandoned && hasWrites(request.steps)) drop(answer)
    else this.#node.store.run(request, options, answer)
  }

  readonly #clear: Send<ClearRequest, ClearAnswer> = (request, options, answer) => {
    if (this.presence.isAbandoned) drop(answer)
    else this.#node.store.clear(request, options, answer)
  }

  /**
   * A plain get, set or delete takes the node's fast path, since its reply needs neither the revision nor whether the
   * key is new. The fast path fails for a collection, so `WATCH` avoids it with `continue`.
   */
  readonly #transact: Send<Transaction, TransactionAnswer> = (transaction, options, answer) => {
    if (this.presence.isAbandoned && !isReadOnly(transaction)) return drop(answer)
    const { database, checks, operations } = transaction
    const operation = operations[0]
    if (
      operation !== undefined &&
      operations.length === 1 &&
      database === 0 &&
      checks.length === 0 &&
      transaction.onFailure === 'abort' &&
      isTextKey(operation.key)
    ) {
      const told = (plain: KvAnswer): void => {
        answer(asTransaction(plain))
      }
      if (operation.op === 'get') return this.#node.get(operation.key, options, told)
      if (operation.op === 'delete') return this.#node.write({ op: 'delete', key: operation.key }, options, told)
      if (operation.op === 'set' && operation.expiry === undefined) return this.#node.write(operation, options, told)
    }
    this.#node.store.transact(transaction, options, answer)
  }

  #call<Request, Answer extends { readonly kind: string }>(
    send: Send<Request, Answer>,
    request: Request,
    answer: (answer: Answer) => void,
    options = this.#options,
    refusedAtMs?: number
  ): void {
    send(request, options, (given) => {
      if (!isFailed(given)) return answer(given)
      const { code } = given.detail
      if (code === 'no_quorum' || code === 'write_unknown') this.presence.heldUp()
      if (code !== 'overloaded' && code !== 'not_ready') return answer(given)
      const nowMs = performance.now()
      const waitedMs = nowMs - (refusedAtMs ?? nowMs)
      if (waitedMs >= this.timeoutMs || this.presence.isAbandoned) return answer(given)
      // Reduced in steps of one second, because the gateway keeps one list for each timeout in use.
      const timeoutMs = this.timeoutMs - 1000 * Math.floor(waitedMs / 1000)
      setTimeout(
        () => {
          this.#call(send, request, answer, { ...options, timeoutMs }, refusedAtMs ?? nowMs)
        },
        Math.min(RETRY_MS.max, waitedMs + RETRY_MS.first)
      )
    })
  }
}

const isFailed = (answer: { readonly kind: string }): answer is Failed => answer.kind === 'failed'

/**
 * Fails a write whose client has left. Calls back asynchronously, or a lane with many such writes would recurse for
 * each.
 */
function drop(answer: (answer: Failed) => void): void {
  setImmediate(answer, { kind: 'failed', detail: CLIENT_LEFT })
}

function asTransaction(plain: KvAnswer): TransactionAnswer {
  return plain.kind === 'failed'
    ? plain
    : { kind: 'committed', revision: NO_REVISION, results: plain.kind === 'set' ? SET_RESULTS : [plain], ageMsMax: 0 }
}
