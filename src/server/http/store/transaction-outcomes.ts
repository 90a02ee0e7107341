/** Executes a transaction of either kind, and converts its outcome to JSON or to an error. */
import { INVALID_REASONS, isReadOnly } from '../../../../protocols/kv/index.ts'
import type { InvalidReason, OperationResult, Transaction } from '../../../../protocols/kv/index.ts'
import type { KvErrorDetail, Revision } from '../../../base/index.ts'
import { hasWrites, isError, isList, NO_ARRAY, type Reply } from '../../../core/redis/index.ts'
import type { StoreOptions, TransactionResponse } from '../../../ports/index.ts'
import { type CommandResult, decodeCommandResponse } from '../../commands/index.ts'
import type { BaseExchange } from '../base-exchange.ts'
import { quote } from '../request/request-error.ts'
import { errorObject } from '../response/error-status.ts'
import { ALWAYS_TEXT_BYTES_MAX, isJsonText, type JsonWriter } from '../response/json-writer.ts'
import type { TransactionRequest } from './transaction-parser.ts'

/** A committed transaction has neither `results` nor `replies` if they were not kept. */
export interface Committed {
  readonly kind: 'committed'
  readonly revision: Revision
  readonly results?: readonly OperationResult[] | undefined
  readonly replies?: readonly Reply[] | undefined
  readonly ageMsMax?: number
}

export type Outcome = Committed | Exclude<CommandResult, { kind: 'committed' }>

export const isWrite = (request: TransactionRequest): boolean =>
  'steps' in request ? hasWrites(request.steps) : !isReadOnly(request)

/** `respond` may be called before this returns. */
export function execute(
  exchange: BaseExchange,
  request: TransactionRequest,
  options: StoreOptions,
  respond: (outcome: Outcome) => void
): void {
  const { store } = exchange.api
  if (!('steps' in request))
    return store.transact(request, options, (response) =>
      exchange.run(() =>
        respond(response.kind === 'committed' ? response : { kind: 'failed', detail: errorOf(request, response) })
      )
    )
  const detail = exchange.checkClientLeft()
  if (detail !== undefined) return respond({ kind: 'failed', detail })
  const connection = { ...options.connection, hasLeft: () => exchange.hasLeft() }
  store.run(request, { ...options, connection }, (response) =>
    exchange.run(() => respond(decodeCommandResponse(request, response)))
  )
}

/** The JSON field that replaces the results of a committed transaction if the cluster no longer has them. */
export const RESPONSE_LOST = '"resultLost":true'

export const invalidOperation = (operation: number, reason: InvalidReason): KvErrorDetail => ({
  code: 'operation_invalid',
  operation,
  reason: INVALID_REASONS[reason].text
})

/**
 * @param check the index of the check
 * @param revision the key's current revision, or 0 if it is absent
 */
export function failedCondition(check: number, key: Uint8Array, revision: number): KvErrorDetail {
  return { code: 'condition_failed', check, key: `"${quote(Buffer.from(key).toString())}"`, revision }
}

export function errorOf(
  { checks }: Pick<Transaction, 'checks'>,
  response: Exclude<TransactionResponse, { kind: 'committed' }>
): KvErrorDetail {
  switch (response.kind) {
    case 'failed':
      return response.detail
    case 'conflict':
      return failedCondition(response.check, checks[response.check]?.key ?? new Uint8Array(0), response.revision)
    case 'invalid':
      return invalidOperation(response.operation, response.reason)
  }
}

export const writeError = (json: JsonWriter, detail: KvErrorDetail): JsonWriter =>
  json.text(JSON.stringify({ error: errorObject(detail) }))

/**
 * Appends the fields of a committed transaction's response.
 * @param integerJson converts a reply that is an integer beyond 2^53
 */
export function writeCommitted(
  json: JsonWriter,
  { revision, results, replies }: Committed,
  integerJson: (integer: bigint) => unknown = String
): JsonWriter {
  json.ascii('"revision":').integer(revision)
  if (replies !== undefined) return json.ascii(',"replies":').text(JSON.stringify(jsonOf(replies, integerJson)))
  if (results === undefined) return json.ascii(`,${RESPONSE_LOST}`)
  json.ascii(',"results":[')
  for (const [index, result] of results.entries())
    writeResult(json.ascii(index === 0 ? '' : ','), index, result, revision)
  return json.ascii(']')
}

export function writeResult(json: JsonWriter, index: number, result: OperationResult, revision: Revision): JsonWriter {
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

function jsonOf(reply: Reply, integerJson: (integer: bigint) => unknown): unknown {
  if (reply === null || reply === NO_ARRAY) return null
  if (typeof reply === 'number') return reply
  if (typeof reply === 'bigint') return integerJson(reply)
  if (isList(reply)) return reply.map((each) => jsonOf(each, integerJson))
  if (typeof reply !== 'string' && 'flat' in reply) return jsonOf(reply.flat, integerJson)
  const text = typeof reply === 'string' ? reply : reply.text
  if (!isError(reply) && text.length <= ALWAYS_TEXT_BYTES_MAX && !/[\x80-\xff]/.test(text)) return text
  const bytes = Buffer.from(text, 'latin1')
  if (isError(reply)) return { error: bytes.toString() }
  return isJsonText(bytes) ? bytes.toString() : { base64: bytes.toString('base64') }
}
