import { toRevision } from '../../../base/index.js'
import { isTextKey } from '../../../ports/index.js'
import type {
  ClearAnswer,
  ClearRequest,
  CountAnswer,
  Failed,
  KvAnswer,
  Requester,
  ScanAnswer,
  ScanRequest,
  TransactionAnswer
} from '../../../ports/index.js'
import type { OperationResult, Transaction, WriteOperation } from '../../../../protocols/kv/index.js'
import type { RedisNode } from '../options.js'

/** A refused call is repeated after this many ms, and then after twice as many each time, up to the maximum. */
const RETRY_MS = { first: 10, max: 200 }
const NO_REVISION = toRevision(0)
const SET_RESULTS: readonly OperationResult[] = [{ kind: 'set', created: false }]

interface Options {
  readonly timeoutMs: number
  readonly consistency: 'linearizable'
  readonly requester: Requester
}

/**
 * The node's store, as the Redis port calls it for one client. Redis clients hand every error to the application, and
 * have no notion of "retry after". So a call that the node refuses because it is starting or overloaded is repeated
 * here, until the timeout has passed.
 */
export class PatientStore {
  readonly timeoutMs: number
  readonly #node: RedisNode
  readonly #options: Options

  constructor(node: RedisNode, timeoutMs: number, requester: Requester) {
    this.timeoutMs = timeoutMs
    this.#node = node
    this.#options = { timeoutMs, consistency: 'linearizable', requester }
  }

  /** Whether it stands for the same client and credential. */
  isFor(requester: Requester): boolean {
    return requester.client === this.requester.client && requester.lapse === this.requester.lapse
  }

  get requester(): Requester {
    return this.#options.requester
  }

  /** The cluster's time, in ms since 1970. */
  timeMs(): number {
    return this.#node.timeMs()
  }

  transact(transaction: Transaction, answer: (answer: TransactionAnswer) => void): void {
    this.#call(this.#transact, transaction, answer)
  }

  /** The key must be text. */
  write(operation: WriteOperation, answer: (answer: KvAnswer) => void): void {
    this.#call(this.#write, operation, answer)
  }

  scan(request: ScanRequest, answer: (answer: ScanAnswer) => void): void {
    this.#call(
      (asked, told) => {
        this.#node.store.scan(asked, this.#options, told)
      },
      request,
      answer
    )
  }

  clear(request: ClearRequest, answer: (answer: ClearAnswer) => void): void {
    this.#call(
      (asked, told) => {
        this.#node.store.clear(asked, this.#options, told)
      },
      request,
      answer
    )
  }

  count(database: number, answer: (answer: CountAnswer) => void): void {
    this.#call(
      (asked, told) => {
        this.#node.store.count(asked, this.#options, told)
      },
      database,
      answer
    )
  }

  readonly #write = (operation: WriteOperation, answer: (answer: KvAnswer) => void): void => {
    this.#node.write(operation, this.#options, answer)
  }

  /**
   * A plain get, set or delete takes the node's short way. Its answer has no use for the revision, nor for whether the
   * key is new.
   */
  readonly #transact = (transaction: Transaction, answer: (answer: TransactionAnswer) => void): void => {
    const { database, checks, operations } = transaction
    const operation = operations[0]
    if (
      operation !== undefined &&
      operations.length === 1 &&
      database === 0 &&
      checks.length === 0 &&
      isTextKey(operation.key)
    ) {
      const told = (plain: KvAnswer): void => {
        answer(asTransaction(plain))
      }
      if (operation.op === 'get') return this.#node.get(operation.key, this.#options, told)
      if (operation.op === 'delete') return this.#node.write({ op: 'delete', key: operation.key }, this.#options, told)
      if (operation.op === 'set' && operation.expiry === undefined)
        return this.#node.write(operation, this.#options, told)
    }
    this.#node.store.transact(transaction, this.#options, answer)
  }

  #call<Request, Answer extends { readonly kind: string }>(
    send: (request: Request, answer: (answer: Answer) => void) => void,
    request: Request,
    answer: (answer: Answer) => void,
    waitedMs = 0
  ): void {
    send(request, (given) => {
      if (waitedMs >= this.timeoutMs || !isRefusal(given)) return answer(given)
      const delayMs = Math.min(RETRY_MS.max, waitedMs + RETRY_MS.first)
      setTimeout(() => {
        this.#call(send, request, answer, waitedMs + delayMs)
      }, delayMs)
    })
  }
}

const isFailed = (answer: { readonly kind: string }): answer is Failed => answer.kind === 'failed'
const isRefusal = (answer: { readonly kind: string }): boolean =>
  isFailed(answer) && (answer.detail.code === 'overloaded' || answer.detail.code === 'not_ready')

function asTransaction(plain: KvAnswer): TransactionAnswer {
  return plain.kind === 'failed'
    ? plain
    : { kind: 'committed', revision: NO_REVISION, results: plain.kind === 'set' ? SET_RESULTS : [plain], ageMsMax: 0 }
}
