/** Parses the body of `POST /v1/transactions`. */
import { type StepIdempotency, TIME_MS_MAX, type Transaction } from '../../../../protocols/kv/index.js'
import { bucketOf } from '../../../core/placement/index.js'
import { bytesOf } from '../../../core/redis/index.js'
import type { CommandRequest } from '../../commands/index.js'
import { badValue, checkInteger } from '../request/fields.js'
import { checkObject, isMostlyStrings, type JsonFields } from '../request/json-body.js'
import { RequestError, badRequest } from '../request/request-error.js'
import { parseBatchFields, fieldOf, hasRoundedInteger, parseExactly } from './transaction-parser.js'
import { parseCommandFields } from './commands-request.js'

export const TRANSACTION_COUNT_MAX = 1000
export const SLOT_MAX = 65_535
export const SESSION_PATTERN = /^[A-Za-z0-9_-]{16,64}$/
/**
 * The most bytes of the body that may lie outside JSON strings, which keeps `JSON.parse` from blocking the node (see
 * `request/json-body.ts`). Without indentation, a transaction has about 50 such bytes, and an operation or a check 15
 * to 40.
 */
const OUTSIDE_STRINGS_BYTES_MAX = 512 * 1024

const bodyFields = ['session', 'transactions']
const transactionFields = ['slot', 'sequence', 'deadline', 'db', 'checks', 'operations', 'commands']

export interface TransactionBatchRequest {
  readonly session: Buffer | undefined
  /**
   * The transactions as raw JSON values. Each is validated separately by `parseTransaction`, so that an invalid one
   * does not fail the others.
   */
  readonly transactions: readonly unknown[]
}

export function parseTransactions(body: Buffer): TransactionBatchRequest | RequestError {
  if (!isMostlyStrings(body, OUTSIDE_STRINGS_BYTES_MAX))
    return badRequest(
      'body',
      `has more than ${OUTSIDE_STRINGS_BYTES_MAX} bytes outside its strings; send fewer operations at once`
    )
  const fields = parseExactly(body, bodyFields, (parsed) => {
    const transactions = fieldOf(parsed, 'transactions')
    return Array.isArray(transactions) && transactions.some(hasRoundedInteger)
  })
  if (fields instanceof RequestError) return fields
  const { session, transactions } = fields
  if (session !== undefined && (typeof session !== 'string' || !SESSION_PATTERN.test(session)))
    return badValue('session', '16 to 64 characters of A-Z, a-z, 0-9, _ and -', session)
  if (!Array.isArray(transactions) || transactions.length === 0)
    return badRequest('transactions', 'must be an array of at least one transaction')
  const count = transactions.length
  if (count > TRANSACTION_COUNT_MAX)
    return new RequestError({ code: 'batch_too_large', what: 'transactions', count, countMax: TRANSACTION_COUNT_MAX })
  return { session: session === undefined ? undefined : Buffer.from(session, 'latin1'), transactions }
}

/**
 * Builds a transaction's idempotency key: the client's session id followed by `slot`. A client has a limited number of
 * reusable slots, and assigns a free one to each transaction in flight.
 */
export function slotKey(session: Buffer, slot: number): Buffer {
  const key = Buffer.allocUnsafe(session.length + 2)
  key.set(session)
  key.writeUInt16BE(slot, session.length)
  return key
}

export function parseTransaction(
  given: unknown,
  session: Buffer | undefined
): Transaction | CommandRequest | RequestError {
  const fields = checkObject('transaction', given, transactionFields)
  if (fields instanceof RequestError) return fields
  const idempotency = parseSlot(fields, session)
  if (idempotency instanceof RequestError) return idempotency
  if (fields.commands !== undefined) {
    if (fields.operations !== undefined) return badRequest('operations', 'cannot be combined with commands')
    const request = parseCommandFields(fields, { rollsBack: true, idempotency })
    return request instanceof RequestError ? request : scopeSlot(request)
  }
  const batch = parseBatchFields(fields)
  if (batch instanceof RequestError || idempotency === undefined) return batch
  const { database, checks, operations, onFailure } = batch
  const { key: idempotencyKey, sequence: idempotencySequence, deadlineMs } = idempotency
  return deadlineMs === undefined
    ? { database, checks, operations, onFailure, idempotencyKey, idempotencySequence }
    : { database, checks, operations, onFailure, idempotencyKey, idempotencySequence, deadlineMs }
}

function parseSlot(
  fields: JsonFields,
  session: Buffer | undefined
): (StepIdempotency & { sequence: number }) | undefined | RequestError {
  if (fields.slot === undefined && fields.sequence === undefined && fields.deadline === undefined) return undefined
  if (session === undefined) return badRequest('session', 'is absent, but a slot needs one')
  const slot = checkInteger('slot', fields.slot, 0, SLOT_MAX)
  if (slot instanceof RequestError) return slot
  const sequence = checkInteger('sequence', fields.sequence, 1, Number.MAX_SAFE_INTEGER)
  if (sequence instanceof RequestError) return sequence
  const key = slotKey(session, slot)
  if (fields.deadline === undefined) return { key, sequence }
  const deadlineMs = checkInteger('deadline', fields.deadline, 0, TIME_MS_MAX)
  return deadlineMs instanceof RequestError ? deadlineMs : { key, sequence, deadlineMs }
}

/**
 * A client does not know which arguments are keys, so it takes a slot of the first argument's bucket. If the record lies
 * in another bucket, as for `ZMPOP 1 key`, its name gets a suffix that keeps it apart from that bucket's own slots.
 */
function scopeSlot(request: CommandRequest): CommandRequest {
  const [step] = request.steps
  const { checks, commands, tag = '', idempotency } = step
  if (request.database !== 0 || checks.length > 0 || idempotency === undefined) return request
  const bucket = bucketOf(bytesOf(commands[0]?.[1] ?? ''))
  if (bucket === bucketOf(bytesOf(tag))) return request
  const key = Buffer.concat([idempotency.key, Buffer.from(`@${bucket}`)])
  return { ...request, steps: [{ ...step, idempotency: { ...idempotency, key } }] }
}
