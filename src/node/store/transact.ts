import { toRevision } from '../../base/index.js'
import type { KvErrorDetail } from '../../base/index.js'
import { transactionBucket } from '../../kv/index.js'
import { bucketOf } from '../../placement/index.js'
import { isReadOnly, withExpiry } from '../../../protocols/kv/index.js'
import type { Operation, OperationResult, StoreResult, Transaction } from '../../../protocols/kv/index.js'
import { isTextKey, readableKey, transactionProblem } from '../../ports/index.js'
import type { KvAnswer, StoreOptions, TransactionAnswer } from '../../ports/index.js'
import type { RequestOptions } from '../requests/client-request.js'
import { RequestTracer } from '../requests/request-tracer.js'
import { levelProblem } from './store-parts.js'
import type { StoreParts } from './store-parts.js'

/** How long a client should wait if a partition has no room for its idempotency key. Records end all the time, each after ten minutes. */
const IDEMPOTENCY_RETRY_SECONDS = 10

/** Carries out `StoreApi.transact`: checks the transaction, and sends it to its partition as a read or as a command. */
export function transact (parts: StoreParts, transaction: Transaction, given: StoreOptions, answer: (answer: TransactionAnswer) => void): void {
  const { cluster, gateway, turn: { nowMs } } = parts
  const problem = transactionProblem(transaction)
  const bucket = problem === undefined ? transactionBucket(transaction, bucketOf) : undefined
  if (bucket === undefined) {
    answer({ kind: 'failed', detail: problem ?? keysApart(transaction) })
    return
  }
  const options: RequestOptions = given.onTrace === undefined ? given : { ...given, tracer: new RequestTracer(parts, given.onTrace) }
  const tooNew = levelProblem(cluster, 'a condition, a batch, expiry, a counter, an idempotency key, a database or a key that is not UTF-8')
  if (tooNew !== undefined) {
    const plain = plainOperation(transaction)
    if (plain === undefined) answer({ kind: 'failed', detail: tooNew })
    else runPlain(parts, plain, options, answer)
  } else if (isReadOnly(transaction)) {
    gateway.query(bucket, { kind: 'transaction', transaction }, options, (found) => {
      answer(found.kind === 'failed' ? found : answerOf(found.result.result, found.ageMsMax))
    }, nowMs)
  } else {
    gateway.command(bucket, { op: 'transaction', transaction }, options, (done) => { answer(done.kind === 'failed' ? done : answerOf(done.result, 0)) }, nowMs)
  }
}

function answerOf (result: StoreResult, ageMsMax: number): TransactionAnswer {
  switch (result.kind) {
    case 'committed': return { kind: 'committed', revision: result.revision, results: result.results, ageMsMax }
    case 'conflict': return { kind: 'conflict', check: result.check, revision: result.revision, ageMsMax }
    case 'invalid': return { kind: 'invalid', operation: result.operation, reason: result.reason, ageMsMax }
    case 'refused':
      if (result.reason === 'idempotency_key_reused') return { kind: 'failed', detail: { code: 'idempotency_key_reused' } }
      return { kind: 'failed', detail: { code: 'overloaded', reason: 'the partition keeps as many idempotency keys as it can', retryAfterSeconds: IDEMPOTENCY_RETRY_SECONDS } }
    default: return { kind: 'failed', detail: { code: 'internal', reason: `a replica answered a transaction with "${result.kind}"` } }
  }
}

function keysApart ({ checks, operations }: Transaction): KvErrorDetail {
  const keys = [...checks, ...operations].map(({ key }) => key)
  const first = keys[0] as Uint8Array
  return { code: 'keys_apart', keys: [readableKey(first), readableKey(keys.find((key) => bucketOf(key) !== bucketOf(first)) ?? first)] }
}

/** The transaction's only operation, if members of every level can carry it out. */
function plainOperation ({ database, checks, operations, idempotencyKey }: Transaction): Operation | undefined {
  const [operation] = operations
  if (operation === undefined || operations.length > 1 || database !== 0 || checks.length > 0 || idempotencyKey !== undefined) return undefined
  const isPlain = operation.op === 'get' || operation.op === 'delete' || (operation.op === 'set' && operation.expiry === undefined)
  return isPlain && isTextKey(operation.key) ? operation : undefined
}

function runPlain ({ gateway, turn: { nowMs } }: StoreParts, operation: Operation, options: RequestOptions, answer: (answer: TransactionAnswer) => void): void {
  const { consistency = 'linearizable' } = options
  const done = (plain: KvAnswer): void => {
    if (plain.kind === 'failed') answer(plain)
    else answer({ kind: 'committed', revision: 'revision' in plain ? plain.revision : toRevision(0), results: [resultOf(plain)], ageMsMax: 'ageMsMax' in plain ? plain.ageMsMax : 0 })
  }
  if (operation.op === 'get') gateway.get(operation.key, { ...options, consistency }, done, nowMs)
  else gateway.write(operation.op === 'set' ? operation : { op: 'delete', key: operation.key }, options, done, nowMs)
}

/** The answer to a plain set does not say whether the key is new. */
function resultOf (plain: Exclude<KvAnswer, { readonly kind: 'failed' }>): OperationResult {
  switch (plain.kind) {
    case 'set': return { kind: 'set', created: false }
    case 'delete': return { kind: 'delete', deleted: plain.deleted }
    case 'value': return withExpiry({ kind: 'value', value: plain.value, revision: plain.revision }, plain.expiresAtMs)
    case 'missing': return { kind: 'missing' }
  }
}
