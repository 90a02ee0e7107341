/** `POST /v1/batch`, `/v1/commands` and `/v1/transactions`. They differ in the form of their body and their response. */
import { STEP_OUTPUT_BYTES_MAX, TRANSACTION_SIZE_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import type { OperationResult, Transaction } from '../../../../protocols/kv/index.ts'
import { keyText, type KvErrorDetail, type Revision } from '../../../base/index.ts'
import { isError } from '../../../core/redis/index.ts'
import type { StoreOptions } from '../../../ports/index.ts'
import { authorizeTransaction } from '../../access/index.ts'
import type { BaseExchange } from '../base-exchange.ts'
import { type Route, jsonResponse, s, timeout } from '../declaration/index.ts'
import { checkConsistency, checkTimeout } from '../request/fields.ts'
import { formFields, parseForm, queryBytes } from '../request/form.ts'
import { type JsonFields, withJsonBody } from '../request/json-body.ts'
import { RequestError, badRequest } from '../request/request-error.ts'
import { JsonWriter } from '../response/json-writer.ts'
import { type Header, jsonHeaders, NDJSON, responsesOverloaded } from '../response/reply.ts'
import { parseIdempotencyKey, rejectConditions } from './conditions.ts'
import { conflict, consistency, idempotencyHeader, resultLost, revision, timingHeader } from './schemas.ts'
import {
  execute,
  invalidOperation,
  isWrite,
  RESPONSE_LOST,
  writeCommitted,
  writeError,
  writeResult
} from './transaction-outcomes.ts'
import type { Outcome } from './transaction-outcomes.ts'
import {
  BATCH_BODY_BYTES_MAX,
  BATCH_FORM,
  COMMANDS_FORM,
  parseBody,
  parseTransaction,
  parseTransactionList,
  TRANSACTIONS_FORM
} from './transaction-parser.ts'
import type { BodyForm, TransactionRequest } from './transaction-parser.ts'
import {
  batchResponseSchema,
  batchSchema,
  commandsSchema,
  invalidSchema,
  lineSchema,
  repliesSchema,
  transactionsSchema
} from './transaction-schemas.ts'
import { type QueryOptions, TransactionStream } from './transaction-stream.ts'

/**
 * The largest factor by which JSON escaping can expand a string: a control character becomes six bytes, such as
 * `\u0001`.
 */
const JSON_GROWTH_MAX = 6
/**
 * The bytes reserved for a write's reply in each of its first three attempts. If the reply does not fit, the write is
 * rolled back and retried with the next size; the fourth attempt has no such limit. The first size is too small to
 * count against the response budget.
 */
const REPLY_BYTES_STEPS = [2 * 1024, 64 * 1024, 2 * 1024 * 1024]

const QUERY_FIELDS = formFields('timeout', 'consistency')
const COMMANDS_QUERY_FIELDS = formFields('timeout')

export const transactionRoutes: Route[] = [
  {
    id: 'batch',
    endpoint: 'POST /v1/batch',
    need: 'read',
    summary: 'Run a transaction, or several operations at once',
    description:
      'Up to 128 checks and 128 operations, with 8 MiB of keys and values in all. Each operation sees those before it.',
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
    serve: (exchange) => serveTransaction(exchange, queryBytes(exchange.query), BATCH_FORM)
  },
  {
    id: 'transactions',
    endpoint: 'POST /v1/transactions',
    need: 'read',
    summary: 'Run many independent transactions, each at most once',
    description: 'Each is like an atomic batch, and succeeds or fails alone. They run in no particular order.',
    fields: { timeout, consistency },
    body: { content: { 'application/json': transactionsSchema } },
    responses: { 200: { description: 'A line for each transaction, in any order.', items: { [NDJSON]: lineSchema } } },
    serve: (exchange) => serveTransactions(exchange, queryBytes(exchange.query))
  },
  {
    id: 'commands',
    endpoint: 'POST /v1/commands',
    need: 'read',
    summary: 'Run Redis commands, such as those on collections',
    description: 'They run like a `MULTI`, on any keys of one database. No command blocks, and scripts are rejected.',
    fields: { timeout },
    headers: idempotencyHeader,
    responses: {
      200: jsonResponse('All have run.', s.union(repliesSchema, s.object({ revision, resultLost }))),
      207: jsonResponse('Some replies are errors. The other commands have taken effect.', repliesSchema),
      409: jsonResponse('With `rollback` or `QUEUE.ACK`: a command has failed. Nothing was changed.', invalidSchema),
      412: conflict
    },
    body: { content: { 'application/json': commandsSchema } },
    serve: (exchange) => serveTransaction(exchange, queryBytes(exchange.query), COMMANDS_FORM)
  }
]

/** Parses the query and the body of any of the routes. Calls `use`, unless the request is rejected. */
function withRequest<Parsed>(
  exchange: BaseExchange,
  query: Buffer,
  form: BodyForm,
  parse: (fields: JsonFields) => Parsed | RequestError,
  use: (parsed: Parsed, options: QueryOptions) => void
): void {
  const inQuery =
    rejectConditions(exchange, 'a transaction has its conditions in "checks"') ??
    parseForm(query, form === COMMANDS_FORM ? COMMANDS_QUERY_FIELDS : QUERY_FIELDS)
  if (inQuery instanceof RequestError) return exchange.fail(inQuery.detail)
  const timeoutMs = checkTimeout(inQuery[0], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof RequestError) return exchange.fail(timeoutMs.detail)
  const consistency = checkConsistency(inQuery[1])
  if (consistency instanceof RequestError) return exchange.fail(consistency.detail)
  const parseJson = (body: Buffer): Parsed | RequestError => {
    const fields = parseBody(body, form)
    return fields instanceof RequestError ? fields : parse(fields)
  }
  withJsonBody(exchange, BATCH_BODY_BYTES_MAX, parseJson, (parsed) => use(parsed, { timeoutMs, consistency }))
}

export function serveTransactions(exchange: BaseExchange, query: Buffer): void {
  if (exchange.header('idempotency-key') !== undefined)
    return exchange.fail(badRequest('Idempotency-Key', 'is for one transaction; give each a slot instead').detail)
  withRequest(exchange, query, TRANSACTIONS_FORM, parseTransactionList, (list, options) =>
    exchange.runInOrder(() => new TransactionStream(exchange, list, options).start())
  )
}

/** Serves a request that is one transaction: a batch, or Redis commands. */
export function serveTransaction(exchange: BaseExchange, query: Buffer, form = BATCH_FORM): void {
  const key = parseIdempotencyKey(exchange)
  if (key instanceof RequestError) return exchange.fail(key.detail)
  const parse = (fields: JsonFields): TransactionRequest | RequestError =>
    parseTransaction(fields, form, key && { key, sequence: undefined })
  withRequest(exchange, query, form, parse, (request, { timeoutMs, consistency }) => {
    if ('steps' in request || request.onFailure === 'abort')
      return exchange.runInOrder(() => {
        const { onTrace, connectionAgeMs } = exchange
        runAtomic(exchange, request, { timeoutMs, consistency, onTrace, connectionAgeMs })
      })
    // A non-atomic batch is authorized as a whole first. Otherwise a partly forbidden batch would be partly executed.
    const forbidden = authorizeTransaction(exchange.principal, request)
    if (forbidden !== undefined) return exchange.fail(forbidden)
    exchange.runInOrder(() => runEach(exchange, request, { timeoutMs, consistency }))
  })
}

const ageHeaders = ({ consistency }: StoreOptions, ageMsMax = 0): Header[] =>
  consistency === 'local' ? ['X-Max-Age-Ms', ageMsMax] : []

/**
 * Runs a transaction and responds. The replies to commands that write may hold popped elements, so they must not be
 * dropped for lack of memory after the commit. Instead, such commands are rolled back if their replies exceed the
 * reserved memory, and retried with more.
 * @param attempt the index in `REPLY_BYTES_STEPS`
 */
function runAtomic(exchange: BaseExchange, request: TransactionRequest, options: StoreOptions, attempt = 0): void {
  const { client, shared } = exchange
  const isReserved = 'steps' in request && isWrite(request)
  const replyBytesMax = isReserved ? REPLY_BYTES_STEPS[attempt] : undefined
  const heldBytes = attempt === 0 ? 0 : JSON_GROWTH_MAX * (replyBytesMax ?? STEP_OUTPUT_BYTES_MAX)
  if (heldBytes > 0 && !shared.responses.takeOrAll(client, heldBytes)) return exchange.fail(responsesOverloaded)
  execute(exchange, isReserved ? { ...request, replyBytesMax } : request, options, (outcome) => {
    if (heldBytes > 0) shared.responses.release(client, heldBytes)
    if (exchange.settled) return
    if (outcome.kind === 'failed')
      return outcome.isFull === true
        ? runAtomic(exchange, request, options, attempt + 1)
        : exchange.fail(outcome.detail)
    const { bytes } = writeCommitted(new JsonWriter().ascii('{'), outcome).ascii('}')
    if (!isReserved && !exchange.hasResponseBudget(bytes.length) && isWrite(request))
      return exchange.succeedJson(`{"revision":${outcome.revision},${RESPONSE_LOST}}`)
    const status = outcome.replies?.some(isError) === true ? 207 : 200
    exchange.succeed(bytes, jsonHeaders, ageHeaders(options, outcome.ageMsMax), status, isReserved)
  })
}

/** The outcome of one operation of a batch that is not atomic. `result` is undefined if the response was lost. */
type OperationOutcome = { readonly revision: Revision; readonly result: OperationResult | undefined } | KvErrorDetail

/**
 * Runs a batch that is not atomic. If any operation fails, the status is 207, and that operation has an error in place
 * of its result.
 */
function runEach(exchange: BaseExchange, batch: Transaction, options: StoreOptions): void {
  const outcomes = new Array<OperationOutcome>(batch.operations.length)
  const groups = groupOperations(batch)
  let leftCount = groups.length
  let readBytes = 0
  let ageMsMax = 0
  function outcomeOf(outcome: Outcome, place: number, index: number): OperationOutcome {
    if (outcome.kind === 'failed') return outcome.detail
    ageMsMax = Math.max(ageMsMax, outcome.ageMsMax ?? 0)
    const result = outcome.results?.[place]
    if (result?.kind === 'invalid') return invalidOperation(index, result.reason)
    const sizeBytes = result?.kind === 'value' ? result.value.length : 0
    if (readBytes + sizeBytes > TRANSACTION_SIZE_BYTES_MAX) return invalidOperation(index, 'result_too_large')
    readBytes += sizeBytes
    return { revision: outcome.revision, result }
  }
  function respond(): void {
    const json = new JsonWriter().ascii('{"results":[')
    for (const [index, outcome] of outcomes.entries()) {
      if (index > 0) json.ascii(',')
      if ('code' in outcome) writeError(json, outcome)
      else if (outcome.result === undefined) json.ascii(`{"revision":${outcome.revision},${RESPONSE_LOST}}`)
      else writeResult(json, index, outcome.result, outcome.revision)
    }
    const { bytes } = json.ascii(']}')
    if (!exchange.hasResponseBudget(bytes.length) && isWrite(batch))
      return exchange.fail({ code: 'write_unknown', reason: 'this node has no capacity for the results of the batch' })
    const status = outcomes.some((outcome) => 'code' in outcome) ? 207 : 200
    exchange.succeed(bytes, jsonHeaders, ageHeaders(options, ageMsMax), status)
  }
  for (const indexes of groups) {
    const operations = indexes.map((index) => batch.operations[index]!)
    execute(exchange, { ...batch, operations }, options, (outcome) => {
      for (const [place, index] of indexes.entries()) outcomes[index] = outcomeOf(outcome, place, index)
      if (--leftCount === 0) respond()
    })
  }
}

/**
 * Splits a non-atomic batch into transactions, and returns the operation indexes of each. In database 0 there is one
 * transaction per key, which keeps that key's operations in order. Any other database gets a single transaction.
 */
function groupOperations({ database, operations }: Transaction): number[][] {
  const nameOf = (index: number): string => (database > 0 ? '' : keyText(operations[index]!.key))
  return [...Map.groupBy(operations.keys(), nameOf).values()]
}
