import { toRevision } from '../../../base/index.js'
import {
  allowsExpiry,
  type Check,
  definitionOf,
  type Expiry,
  INTEGER_MAX,
  INTEGER_MIN,
  type Operation,
  OPERATION_NAMES,
  type OperationName,
  createOperation,
  TIME_MS_MAX,
  type Transaction,
  TRANSACTION_OPERATION_COUNT_MAX,
  TRANSACTION_SIZE_BYTES_MAX,
  transactionBytes
} from '../../../../protocols/kv/index.js'
import { badValue, checkDatabase, checkTtl, checkInteger } from '../request/fields.js'
import {
  type JsonFields,
  checkObject,
  isMostlyStrings,
  jsonKey,
  jsonValue,
  parseJson,
  quoteLongIntegers,
  rejectRepeatedName
} from '../request/json-body.js'
import { RequestError, badRequest } from '../request/request-error.js'
import { revisionCheck } from './conditions.js'

/** Parses the body of `POST /v1/batch`. */

/**
 * The most bytes of a batch's JSON that may lie outside strings, which keeps `JSON.parse` from blocking the node (see
 * `request/json-body.ts`). It allows 256 for each operation and check, enough for any indentation.
 */
const OUTSIDE_STRINGS_BYTES_MAX = 2 * TRANSACTION_OPERATION_COUNT_MAX * 256
/**
 * The body size limit. It fits the largest batch as base64, or with all non-ASCII characters escaped (Python's
 * default).
 */
export const BATCH_BODY_BYTES_MAX = 3 * TRANSACTION_SIZE_BYTES_MAX + 2 * OUTSIDE_STRINGS_BYTES_MAX

/**
 * A parsed request to `POST /v1/batch`. If the batch is not atomic, its `onFailure` is `continue`, it has no checks,
 * and its keys may lie in any buckets.
 */
export type Batch = Omit<Transaction, 'idempotencyKey' | 'idempotencySequence' | 'deadlineMs' | 'receivedMs'>

const batchFields = ['db', 'atomic', 'checks', 'operations']
const checkFields = ['key', 'keyEncoding', 'absent', 'present', 'revision', 'expiresAt', 'value', 'encoding']
/** The operations by name, with the names of their JSON fields. */
const formByOp: ReadonlyMap<unknown, { op: OperationName; names: readonly string[] }> = new Map(
  OPERATION_NAMES.map((op) => {
    const { value, by, expiry } = definitionOf(op).fields
    const names = ['op', 'key', 'keyEncoding']
    if (expiry !== undefined) names.push('ttl', 'expiresAt')
    if (value !== undefined) names.push('value', 'encoding')
    if (by !== undefined) names.push('by')
    return [op, { op, names }]
  })
)

export function parseBatch(body: Buffer): Batch | RequestError {
  if (!isMostlyStrings(body, OUTSIDE_STRINGS_BYTES_MAX)) return rejectStructure(body)
  const fields = parseExactly(body, batchFields, hasRoundedInteger)
  return fields instanceof RequestError ? fields : parseBatchFields(fields)
}

/**
 * Parses a JSON object without rounding the 64-bit integers in its `by` fields (the amounts of increments). The caller
 * must have checked the body with `isMostlyStrings`.
 * @param isRounded tells whether `JSON.parse` may have rounded a `by` in the parsed object
 */
export function parseExactly(
  body: Buffer,
  known: readonly string[],
  isRounded: (parsed: unknown) => boolean
): JsonFields | RequestError {
  const parsed = parseJson(body)
  if (parsed instanceof RequestError) return parsed
  return (
    rejectRepeatedName(body) ??
    checkObject('body', isRounded(parsed) ? parseJson(quoteLongIntegers(body, 'by')) : parsed, known)
  )
}

/** Parses a batch from the JSON fields `db`, `atomic`, `checks` and `operations`. */
export function parseBatchFields(fields: JsonFields): Batch | RequestError {
  const database = checkDatabase(fields.db)
  if (database instanceof RequestError) return database
  const { atomic = true } = fields
  if (typeof atomic !== 'boolean') return badValue('atomic', 'true or false', atomic)
  const checks = parseChecks(fields.checks)
  if (checks instanceof RequestError) return checks
  const operations = parseList('operations', fields.operations ?? [], parseOperation)
  if (operations instanceof RequestError) return operations
  if (checks.length + operations.length === 0) return badRequest('operations', 'is empty, and so is checks')
  if (!atomic && checks.length > 0) return badRequest('checks', 'need an atomic batch')
  const batch: Batch = { database, checks, operations, onFailure: atomic ? 'abort' : 'continue' }
  const count = transactionBytes(batch)
  return count > TRANSACTION_SIZE_BYTES_MAX
    ? new RequestError({ code: 'batch_too_large', what: 'bytes', count, countMax: TRANSACTION_SIZE_BYTES_MAX })
    : batch
}

/**
 * Returns the error for a body that is too expensive to parse. The usual cause is thousands of operations, so they are
 * counted without parsing, to give a more helpful error.
 */
function rejectStructure(body: Buffer): RequestError {
  const countMax = TRANSACTION_OPERATION_COUNT_MAX
  const count = body.toString('latin1').split('"op"', 1_000_000).length - 1
  if (count > countMax) return new RequestError({ code: 'batch_too_large', what: 'operations', count, countMax })
  return badRequest(
    'body',
    `has more than ${OUTSIDE_STRINGS_BYTES_MAX} bytes outside its strings; a batch has at most ${countMax} operations and as many checks`
  )
}

export const fieldOf = (parsed: unknown, name: string): unknown =>
  typeof parsed === 'object' && parsed !== null ? (parsed as JsonFields)[name] : undefined

/**
 * Whether `JSON.parse` may have rounded the `by` field (the amount of an increment) of an operation, because it is not
 * a safe integer.
 */
export function hasRoundedInteger(parsed: unknown): boolean {
  const operations = fieldOf(parsed, 'operations')
  return (
    Array.isArray(operations) &&
    operations.some((operation) => {
      const by = fieldOf(operation, 'by')
      return typeof by === 'number' && !Number.isSafeInteger(by)
    })
  )
}

function parseList<Item>(
  what: 'checks' | 'operations',
  given: unknown,
  parse: (item: unknown) => Item | RequestError,
  countMax = TRANSACTION_OPERATION_COUNT_MAX
): Item[] | RequestError {
  if (!Array.isArray(given)) return badRequest(what, 'must be an array')
  if (given.length > countMax) return new RequestError({ code: 'batch_too_large', what, count: given.length, countMax })
  const items: Item[] = []
  for (const each of given) {
    const item = parse(each)
    if (!(item instanceof RequestError)) items.push(item)
    else if (item.detail.code !== 'bad_request') return item
    else
      return badRequest(
        `${what}[${items.length}]${item.detail.field === '' ? '' : '.'}${item.detail.field}`,
        item.detail.reason
      )
  }
  return items
}

export const parseChecks = (given: unknown, countMax?: number): Check[] | RequestError =>
  parseList('checks', given ?? [], parseCheck, countMax)

function parseCheck(given: unknown): Check | RequestError {
  const fields = checkObject('', given, checkFields)
  if (fields instanceof RequestError) return fields
  const key = jsonKey(fields)
  if (key instanceof RequestError) return key
  const { absent, present, revision, value, expiresAt } = fields
  if ([absent, present, revision, value].filter((field) => field !== undefined).length !== 1) {
    return badRequest('', 'must have exactly one of absent, present, revision and value')
  }
  if (revision !== undefined) return parseRevisionCheck(key, revision, expiresAt)
  if (expiresAt !== undefined) return badRequest('expiresAt', 'can only be checked together with a revision')
  if (value !== undefined) {
    const bytes = jsonValue(fields)
    return bytes instanceof RequestError ? bytes : { kind: 'value', key, value: bytes }
  }
  const [name, flag] = absent === undefined ? ['present', present] : ['absent', absent]
  if (typeof flag !== 'boolean') return badValue(name, 'true or false', flag)
  return { kind: flag === (name === 'absent') ? 'absent' : 'present', key }
}

function parseRevisionCheck(key: Buffer, given: unknown, expiresAt: unknown): Check | RequestError {
  const revision = checkInteger('revision', given, 0, Number.MAX_SAFE_INTEGER)
  if (revision instanceof RequestError) return revision
  if (expiresAt === undefined || revision === 0) return revisionCheck(key, revision)
  const expiresAtMs = expiresAt === null ? 'never' : checkInteger('expiresAt', expiresAt, 0, 2 * TIME_MS_MAX)
  return expiresAtMs instanceof RequestError
    ? expiresAtMs
    : { kind: 'revision', key, revision: toRevision(revision), expiresAtMs }
}

function parseOperation(given: unknown): Operation | RequestError {
  if (typeof given !== 'object' || given === null) return badRequest('', 'must be one JSON object')
  const name = fieldOf(given, 'op')
  const form = formByOp.get(name)
  if (form === undefined) return badValue('op', `one of ${OPERATION_NAMES.join(', ')}`, name)
  const json = checkObject('', given, form.names)
  if (json instanceof RequestError) return json
  const key = jsonKey(json)
  if (key instanceof RequestError) return key
  const { fields } = definitionOf(form.op)
  const expiry = parseExpiry(json)
  if (expiry instanceof RequestError) return expiry
  if (!allowsExpiry(fields, expiry)) {
    return expiry === undefined
      ? badRequest('ttl', 'is absent, and so is expiresAt; "persist" removes an expiry')
      : badRequest('ttl', 'can be "keep" only in a set')
  }
  const value = fields.value === undefined ? undefined : jsonValue(json)
  if (value instanceof RequestError) return value
  const by = fields.by === undefined ? undefined : parseInteger(json.by === undefined ? 1 : json.by)
  return by instanceof RequestError ? by : createOperation(form.op, key, value, by, expiry)
}

function parseExpiry({ ttl, expiresAt }: JsonFields): Expiry | 'keep' | undefined | RequestError {
  if (expiresAt === undefined) return checkTtl(ttl)
  if (ttl !== undefined) return badValue('ttl', 'absent if there is expiresAt', ttl)
  const ms = checkInteger('expiresAt', expiresAt, 0, TIME_MS_MAX)
  return ms instanceof RequestError ? ms : { kind: 'at', ms }
}

/** Parses a signed 64-bit integer, given as a number or as a string of digits. */
function parseInteger(given: unknown): bigint | RequestError {
  if (typeof given === 'number' && Number.isSafeInteger(given)) return BigInt(given)
  const integer = typeof given === 'string' && /^-?[0-9]{1,19}$/.test(given) ? BigInt(given) : undefined
  return integer !== undefined && integer >= INTEGER_MIN && integer <= INTEGER_MAX
    ? integer
    : badValue('by', 'a signed 64-bit integer', given)
}
