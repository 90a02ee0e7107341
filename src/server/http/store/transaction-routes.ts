import {
  isWriting,
  type Operation,
  type OperationResult,
  type Transaction,
  TRANSACTION_SIZE_BYTES_MAX
} from '../../../../protocols/kv/index.js'
import type { KvErrorDetail, Revision } from '../../../base/index.js'
import type { StoreOptions, TransactionResponse } from '../../../ports/index.js'
import { authorizeTransaction } from '../../access/index.js'
import type { BaseExchange } from '../base-exchange.js'
import { type Route, jsonResponse, timeout } from '../declaration/index.js'
import { errorObject } from '../response/error-status.js'
import { checkConsistency, checkTimeout } from '../request/fields.js'
import { formFields, parseForm, queryBytes } from '../request/form.js'
import { JsonWriter } from '../response/json-writer.js'
import { validateCharset, validateFormat } from '../request/media.js'
import { RequestError, badRequest } from '../request/request-error.js'
import { type Header, jsonHeaders } from '../response/reply.js'
import { MANY_KEYS } from '../connection/pipeline-sequencer.js'
import { BATCH_BODY_BYTES_MAX, type Batch, parseBatch } from './transaction-parser.js'
import { batchResponseSchema, batchSchema, invalidSchema } from './transaction-schemas.js'
import { parseIdempotencyKey, rejectConditions } from './conditions.js'
import { RESPONSE_LOST, errorOf, invalidOperation } from './transaction-outcomes.js'
import { conflict, consistency, idempotencyHeader, timingHeader } from './schemas.js'

export type BatchOptions = Required<Pick<StoreOptions, 'timeoutMs' | 'consistency'>>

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
    responses: {
      200: jsonResponse('Committed.', batchResponseSchema),
      207: jsonResponse(
        'The batch is not atomic, and some of its operations have an error in place of their result.',
        batchResponseSchema
      ),
      409: jsonResponse('An operation is impossible. Nothing was changed.', invalidSchema),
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
  if (options instanceof RequestError) return exchange.fail(options.detail)
  const { timeoutMs, consistency } = options
  const idempotencyKey = parseIdempotencyKey(exchange)
  if (idempotencyKey instanceof RequestError) return exchange.fail(idempotencyKey.detail)
  withBatchBody(exchange, parseBatch, (parsed) => {
    const isAtomic = parsed.onFailure === 'abort'
    if (!isAtomic && idempotencyKey !== undefined)
      return exchange.fail(badRequest('Idempotency-Key', 'needs an atomic batch').detail)
    // A non-atomic batch is authorized as a whole first. Otherwise a partly forbidden batch would be partly executed.
    const forbidden = isAtomic ? undefined : authorizeTransaction(exchange.principal, parsed)
    if (forbidden !== undefined) return exchange.fail(forbidden)
    exchange.runInOrder(onlyKey(parsed), () => {
      if (isAtomic)
        runAtomic(exchange, idempotencyKey === undefined ? parsed : { ...parsed, idempotencyKey }, {
          timeoutMs,
          consistency,
          onTrace: exchange.onTrace,
          connectionAgeMs: exchange.connectionAgeMs
        })
      else runEach(exchange, parsed, { timeoutMs, consistency })
    })
  })
}

/** Parses `timeout` and `consistency` from the query of a request that has transactions in its body. */
export function batchOptions(exchange: BaseExchange, query: Buffer): BatchOptions | RequestError {
  const fields = rejectConditions(exchange, 'a batch has its conditions in "checks"') ?? parseForm(query, queryFields)
  if (fields instanceof RequestError) return fields
  const timeoutMs = checkTimeout(fields[0], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof RequestError) return timeoutMs
  const consistency = checkConsistency(fields[1])
  return consistency instanceof RequestError ? consistency : { timeoutMs, consistency }
}

/** Reads and parses a JSON body with transactions. Calls `use`, unless the request is rejected. */
export function withBatchBody<Parsed>(
  exchange: BaseExchange,
  parse: (body: Buffer) => Parsed | RequestError,
  use: (parsed: Parsed) => void
): void {
  const contentType = exchange.header('content-type')
  const error = validateFormat('json', contentType, exchange.header('content-encoding'))
  if (error !== undefined) return exchange.fail(error.detail)
  exchange.withBody(Math.min(BATCH_BODY_BYTES_MAX, exchange.shared.bodies.max), (body) => {
    const parsed = validateCharset(contentType, 'json', body) ?? parse(body)
    if (parsed instanceof RequestError) exchange.fail(parsed.detail)
    else use(parsed)
  })
}

/**
 * Returns the key of a batch that has one operation and checks no other key, such as a compare-and-set, and otherwise
 * `MANY_KEYS`. With the key known, pipelined batches for different keys need not wait for each other.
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
    exchange.awaitResponse((response) => {
      if (response.kind !== 'committed') return exchange.fail(errorOf(transaction, response))
      const { revision, results } = response
      const resultLost = (): void => {
        exchange.succeedJson(`{"revision":${revision},${RESPONSE_LOST}}`)
      }
      if (results === undefined) return resultLost()
      const { bytes } = writeCommitted(new JsonWriter().ascii('{'), revision, results).ascii('}')
      if (!exchange.hasResponseBudget(bytes.length) && transaction.operations.some(isWriting)) return resultLost()
      exchange.succeed(bytes, jsonHeaders, ageHeaders(options, response.ageMsMax))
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
  const groups = groupOperations(database, operations)
  let leftCount = groups.length
  let readBytes = 0
  let ageMsMax = 0
  function outcomeOf(response: TransactionResponse, place: number, index: number): Outcome {
    if (response.kind !== 'committed') return { error: errorOf({ checks: [] }, response) }
    ageMsMax = Math.max(ageMsMax, response.ageMsMax)
    const result = response.results?.[place]
    if (result?.kind === 'invalid') return { error: invalidOperation(index, result.reason) }
    const sizeBytes = result?.kind === 'value' ? result.value.length : 0
    if (readBytes + sizeBytes > TRANSACTION_SIZE_BYTES_MAX)
      return { error: invalidOperation(index, 'result_too_large') }
    readBytes += sizeBytes
    return { revision: response.revision, result }
  }
  for (const indexes of groups) {
    const transaction: Transaction = {
      database,
      checks: [],
      operations: indexes.map((index) => operations[index]!),
      onFailure: 'continue'
    }
    exchange.api.store.transact(
      transaction,
      options,
      exchange.awaitResponse((response) => {
        for (const [place, index] of indexes.entries()) outcomes[index] = outcomeOf(response, place, index)
        if (--leftCount === 0) respondWithOutcomes(exchange, operations, outcomes, ageHeaders(options, ageMsMax))
      })
    )
  }
}

/**
 * Splits a non-atomic batch into transactions, and returns the operation indexes of each. In database 0 there is one
 * transaction per key, which keeps that key's operations in order. Any other database gets a single transaction.
 */
function groupOperations(database: number, operations: readonly Operation[]): number[][] {
  const byKey = new Map<string, number[]>()
  for (const [index, { key }] of operations.entries()) {
    const name = database > 0 ? '' : Buffer.from(key).toString('latin1')
    byKey.set(name, [...(byKey.get(name) ?? []), index])
  }
  return [...byKey.values()]
}

function respondWithOutcomes(
  exchange: BaseExchange,
  operations: readonly Operation[],
  outcomes: readonly Outcome[],
  headers: readonly Header[]
): void {
  const json = new JsonWriter().ascii('{"results":[')
  for (const [index, outcome] of outcomes.entries()) {
    if (index > 0) json.ascii(',')
    if ('error' in outcome) writeError(json, outcome.error)
    else if (outcome.result === undefined) json.ascii(`{"revision":${outcome.revision},${RESPONSE_LOST}}`)
    else writeResult(json, index, outcome.result, outcome.revision)
  }
  const { bytes } = json.ascii(']}')
  if (!exchange.hasResponseBudget(bytes.length) && operations.some(isWriting))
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
  json.ascii('"revision":').integer(revision)
  if (results === undefined) return json.ascii(`,${RESPONSE_LOST}`)
  json.ascii(',"results":[')
  for (const [index, result] of results.entries())
    writeResult(json.ascii(index === 0 ? '' : ','), index, result, revision)
  return json.ascii(']')
}

/**
 * Writes the result of one operation of a transaction as JSON.
 * @param revision the transaction's revision
 */
function writeResult(json: JsonWriter, index: number, result: OperationResult, revision: Revision): JsonWriter {
  switch (result.kind) {
    case 'value':
      return json
        .ascii('{')
        .value(result.value)
        .ascii(',"revision":')
        .integer(result.revision)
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
      return json.ascii('{"revision":').integer(revision).expiresAt(result.expiresAtMs).ascii('}')
    case 'delete':
      return json.ascii(`{"deleted":${result.deleted}}`)
    // The sum is a string, because many JSON parsers round numbers beyond 2^53.
    case 'add':
      return json.ascii(`{"value":"${result.sum}"`).expiresAt(result.expiresAtMs).ascii('}')
    case 'expiry':
      return json.ascii('{"revision":').integer(result.revision).expiresAt(result.expiresAtMs).ascii('}')
    case 'invalid':
      return writeError(json, invalidOperation(index, result.reason))
  }
}
