import {
  isWriting,
  type Operation,
  type OperationResult,
  type Transaction,
  TRANSACTION_SIZE_BYTES_MAX
} from '../../../../protocols/kv/index.js'
import type { KvErrorDetail, Revision } from '../../../base/index.js'
import type { StoreOptions, TransactionAnswer } from '../../../ports/index.js'
import { transactionProblem } from '../../access/index.js'
import type { BaseExchange } from '../base-exchange.js'
import { type Route, jsonAnswer, timeout } from '../declaration/index.js'
import { errorObject } from '../answer/error-status.js'
import { checkConsistency, checkTimeout } from '../request/fields.js'
import { formFields, parseForm, queryBytes } from '../request/form.js'
import { JsonWriter } from '../answer/json-writer.js'
import { charsetProblem, onlyFormatProblem } from '../request/media.js'
import { Refusal, badRequest } from '../request/refusal.js'
import { type Header, jsonHeaders } from '../answer/reply.js'
import { MANY_KEYS } from '../connection/request-order.js'
import { BATCH_BODY_BYTES_MAX, type Batch, parseBatch } from './batch-request.js'
import { batchAnswerSchema, batchSchema, invalidSchema } from './batch-schemas.js'
import { idempotencyKeyOf, refuseConditions } from './conditions.js'
import { ANSWER_LOST, errorOf, invalidOperation } from './outcomes.js'
import { conflict, consistency, idempotencyHeader, timingHeader } from './schemas.js'

const queryFields = formFields('timeout', 'consistency')

export const batchRoutes: Route[] = [
  {
    id: 'batch',
    endpoint: 'POST /v1/batch',
    need: 'read',
    summary: 'Run a transaction, or several operations at once',
    description:
      'Up to 128 checks and 128 operations, with 4 MiB of keys and values in all. Each operation sees those before it.',
    fields: { timeout, consistency },
    headers: { ...idempotencyHeader, ...timingHeader },
    body: { content: { 'application/json': batchSchema } },
    answers: {
      200: jsonAnswer('Committed.', batchAnswerSchema),
      207: jsonAnswer(
        'The batch is not atomic, and some of its operations have an error in place of their result.',
        batchAnswerSchema
      ),
      409: jsonAnswer('An operation is impossible. Nothing was changed.', invalidSchema),
      412: conflict
    },
    serve(exchange) {
      batch(exchange, queryBytes(exchange.query))
    }
  }
]

/**
 * `POST /v1/batch`. The body is JSON, also if it is labelled as a form or as text, which is what `curl -d` and `fetch`
 * do.
 */
export function batch(exchange: BaseExchange, query: Buffer): void {
  const options = batchOptions(exchange, query)
  if (options instanceof Refusal) return exchange.fail(options.detail)
  const { timeoutMs, consistency } = options
  const idempotencyKey = idempotencyKeyOf(exchange)
  if (idempotencyKey instanceof Refusal) return exchange.fail(idempotencyKey.detail)
  withBatchBody(exchange, parseBatch, (parsed) => {
    const isAtomic = parsed.onFailure === 'abort'
    if (!isAtomic && idempotencyKey !== undefined)
      return exchange.fail(badRequest('Idempotency-Key', 'needs an atomic batch').detail)
    // A non-atomic batch is authorized up front. Otherwise its permitted operations would be executed.
    const forbidden = isAtomic ? undefined : transactionProblem(exchange.principal, parsed)
    if (forbidden !== undefined) return exchange.fail(forbidden)
    exchange.runInOrder(onlyKey(parsed), () => {
      if (isAtomic)
        runAtomic(exchange, idempotencyKey === undefined ? parsed : { ...parsed, idempotencyKey }, {
          timeoutMs,
          consistency,
          onTrace: exchange.onTrace
        })
      else runEach(exchange, parsed, { timeoutMs, consistency })
    })
  })
}

/** The options in the query of a request that has transactions in its body. */
export function batchOptions(
  exchange: BaseExchange,
  query: Buffer
): Required<Pick<StoreOptions, 'timeoutMs' | 'consistency'>> | Refusal {
  const fields = refuseConditions(exchange, 'a batch has its conditions in "checks"') ?? parseForm(query, queryFields)
  if (fields instanceof Refusal) return fields
  const timeoutMs = checkTimeout(fields[0], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return timeoutMs
  const consistency = checkConsistency(fields[1])
  return consistency instanceof Refusal ? consistency : { timeoutMs, consistency }
}

/** Reads and parses a JSON body with transactions. Calls `use`, unless the request is rejected. */
export function withBatchBody<Parsed>(
  exchange: BaseExchange,
  parse: (body: Buffer) => Parsed | Refusal,
  use: (parsed: Parsed) => void
): void {
  const contentType = exchange.header('content-type')
  const problem = onlyFormatProblem('json', contentType, exchange.header('content-encoding'))
  if (problem !== undefined) return exchange.fail(problem.detail)
  exchange.withBody(Math.min(BATCH_BODY_BYTES_MAX, exchange.shared.bodies.max), (body) => {
    const parsed = charsetProblem(contentType, 'json', body) ?? parse(body)
    if (parsed instanceof Refusal) exchange.fail(parsed.detail)
    else use(parsed)
  })
}

/**
 * The key of a batch that concerns only one, such as a compare-and-set. Pipelined batches for different keys then need
 * not wait for each other.
 */
function onlyKey({ checks, operations }: Batch): Uint8Array {
  const first = operations[0]?.key
  if (first === undefined || operations.length > 1) return MANY_KEYS
  return checks.every(({ key }) => Buffer.compare(key, first) === 0) ? first : MANY_KEYS
}

const ageHeaders = ({ consistency }: StoreOptions, ageMsMax: number): Header[] =>
  consistency === 'local' ? ['X-Max-Age-Ms', ageMsMax] : []

function runAtomic(exchange: BaseExchange, transaction: Transaction, options: StoreOptions): void {
  exchange.api.store.transact(
    transaction,
    options,
    exchange.awaitAnswer((answer) => {
      if (answer.kind !== 'committed') return exchange.fail(errorOf(transaction, answer))
      const { revision, results } = answer
      const resultLost = (): void => {
        exchange.succeedJson(`{"revision":${revision},${ANSWER_LOST}}`)
      }
      if (results === undefined) return resultLost()
      const { bytes } = writeCommitted(new JsonWriter().ascii('{'), revision, results).ascii('}')
      if (!exchange.hasAnswerBudget(bytes.length) && transaction.operations.some(isWriting)) return resultLost()
      exchange.succeed(bytes, jsonHeaders, ageHeaders(options, answer.ageMsMax))
    })
  )
}

/** The outcome of one operation of a batch that is not atomic. `result` is undefined if the response was lost. */
type Outcome =
  | { readonly revision: Revision; readonly result: OperationResult | undefined }
  | { readonly error: KvErrorDetail }

/**
 * Runs a batch that is not atomic. If any operation fails, the status is 207, and that operation has an error in place
 * of its result.
 */
function runEach(exchange: BaseExchange, { database, operations }: Batch, options: StoreOptions): void {
  const outcomes = new Array<Outcome>(operations.length)
  const groups = groupsOf(database, operations)
  let leftCount = groups.length
  let readBytes = 0
  let ageMsMax = 0
  function outcomeOf(answer: TransactionAnswer, place: number, index: number): Outcome {
    if (answer.kind !== 'committed') return { error: errorOf({ checks: [] }, answer) }
    ageMsMax = Math.max(ageMsMax, answer.ageMsMax)
    const result = answer.results?.[place]
    if (result?.kind === 'invalid') return { error: invalidOperation(index, result.reason) }
    const sizeBytes = result?.kind === 'value' ? result.value.length : 0
    if (readBytes + sizeBytes > TRANSACTION_SIZE_BYTES_MAX)
      return { error: invalidOperation(index, 'result_too_large') }
    readBytes += sizeBytes
    return { revision: answer.revision, result }
  }
  for (const indexes of groups) {
    const transaction: Transaction = {
      database,
      checks: [],
      operations: indexes.map((index) => operations[index] as Operation),
      onFailure: 'continue'
    }
    exchange.api.store.transact(
      transaction,
      options,
      exchange.awaitAnswer((answer) => {
        for (const [place, index] of indexes.entries()) outcomes[index] = outcomeOf(answer, place, index)
        if (--leftCount === 0) answerEach(exchange, operations, outcomes, ageHeaders(options, ageMsMax))
      })
    )
  }
}

/**
 * Groups the operations' indexes into transactions. Operations on the same key share one, which keeps their order. In a
 * database above 0, all operations do.
 */
function groupsOf(database: number, operations: readonly Operation[]): number[][] {
  const byKey = new Map<string, number[]>()
  for (const [index, { key }] of operations.entries()) {
    const name = database > 0 ? '' : Buffer.from(key).toString('latin1')
    byKey.set(name, [...(byKey.get(name) ?? []), index])
  }
  return [...byKey.values()]
}

function answerEach(
  exchange: BaseExchange,
  operations: readonly Operation[],
  outcomes: readonly Outcome[],
  headers: readonly Header[]
): void {
  const json = new JsonWriter().ascii('{"results":[')
  for (const [index, outcome] of outcomes.entries()) {
    if (index > 0) json.ascii(',')
    if ('error' in outcome) writeError(json, outcome.error)
    else if (outcome.result === undefined) json.ascii(`{"revision":${outcome.revision},${ANSWER_LOST}}`)
    else writeResult(json, index, outcome.result, outcome.revision)
  }
  const { bytes } = json.ascii(']}')
  if (!exchange.hasAnswerBudget(bytes.length) && operations.some(isWriting))
    return exchange.fail({ code: 'write_unknown', reason: 'this node has no capacity for the results of the batch' })
  exchange.succeed(bytes, jsonHeaders, headers, outcomes.some((outcome) => 'error' in outcome) ? 207 : 200)
}

const writeError = (json: JsonWriter, detail: KvErrorDetail): JsonWriter =>
  json.text(JSON.stringify({ error: errorObject(detail) }))

/** Appends the fields of a committed transaction's response. */
export function writeCommitted(
  json: JsonWriter,
  revision: Revision,
  results: readonly OperationResult[] | undefined
): JsonWriter {
  json.ascii('"revision":').whole(revision)
  if (results === undefined) return json.ascii(`,${ANSWER_LOST}`)
  json.ascii(',"results":[')
  for (const [index, result] of results.entries())
    writeResult(json.ascii(index === 0 ? '' : ','), index, result, revision)
  return json.ascii(']')
}

/** @param revision the transaction's revision */
function writeResult(json: JsonWriter, index: number, result: OperationResult, revision: Revision): JsonWriter {
  switch (result.kind) {
    case 'value':
      return json
        .ascii('{')
        .value(result.value)
        .ascii(',"revision":')
        .whole(result.revision)
        .expiresAt(result.expiresAtMs)
        .ascii('}')
    case 'collection':
      return json
        .ascii(`{"type":"${result.type}","revision":${result.revision}`)
        .expiresAt(result.expiresAtMs)
        .ascii('}')
    case 'missing':
      return json.ascii('{"missing":true}')
    case 'set':
      return json.ascii('{"revision":').whole(revision).expiresAt(result.expiresAtMs).ascii('}')
    case 'delete':
      return json.ascii(`{"deleted":${result.deleted}}`)
    // The sum is a string, because many JSON parsers round numbers beyond 2^53.
    case 'add':
      return json.ascii(`{"value":"${result.sum}"`).expiresAt(result.expiresAtMs).ascii('}')
    case 'expiry':
      return json.ascii('{"revision":').whole(result.revision).expiresAt(result.expiresAtMs).ascii('}')
    case 'invalid':
      return writeError(json, invalidOperation(index, result.reason))
  }
}
