/** Parses the bodies of `POST /v1/batch`, `/v1/commands` and `/v1/transactions`. */
import { toRevision } from '../../../base/index.ts'
import {
  allowsExpiry,
  createOperation,
  definitionOf,
  INTEGER_MAX,
  INTEGER_MIN,
  OPERATION_NAMES,
  TIME_MS_MAX,
  TRANSACTION_OPERATION_COUNT_MAX,
  TRANSACTION_SIZE_BYTES_MAX,
  transactionBytes
} from '../../../../protocols/kv/index.ts'
import type {
  Check,
  Expiry,
  Operation,
  OperationName,
  StepIdempotency,
  Transaction,
  Words
} from '../../../../protocols/kv/index.ts'
import { bucketOf } from '../../../core/placement/index.ts'
import { bytesOf } from '../../../core/redis/index.ts'
import { buildCommandRequest, type CommandRequest } from '../../commands/index.ts'
import { badValue, checkDatabase, checkExpiresAt, checkTtl, checkInteger } from '../request/fields.ts'
import {
  checkObject,
  encodedBytes,
  isMostlyStrings,
  jsonKey,
  jsonValue,
  parseElements,
  parseJson,
  parseKeepingDigits,
  rejectRepeatedName
} from '../request/json-body.ts'
import type { JsonFields } from '../request/json-body.ts'
import { RequestError, badRequest } from '../request/request-error.ts'
import { revisionCheck } from './conditions.ts'

export const TRANSACTION_COUNT_MAX = 1000
export const SLOT_MAX = 65_535
export const SESSION_PATTERN = /^[A-Za-z0-9_-]{16,64}$/

/** Operations or Redis commands, with their checks. */
export type TransactionRequest = Transaction | CommandRequest

/** What distinguishes the JSON of one route. */
export interface BodyForm {
  readonly fields: readonly string[]
  /** The most bytes outside strings, which keeps `JSON.parse` from blocking the node (`request/json-body.ts`). */
  readonly outsideBytesMax: number
  /** For a client that exceeds them. */
  readonly advice: string
}

export const BATCH_FORM: BodyForm = {
  fields: ['db', 'atomic', 'checks', 'operations'],
  // 256 for each operation and check are enough for any indentation.
  outsideBytesMax: 2 * TRANSACTION_OPERATION_COUNT_MAX * 256,
  advice: `a batch has at most ${TRANSACTION_OPERATION_COUNT_MAX} operations and as many checks`
}
export const COMMANDS_FORM: BodyForm = {
  fields: ['db', 'checks', 'commands', 'rollback'],
  // Enough for 10,000 indented arguments.
  outsideBytesMax: 256 * 1024,
  advice: 'send fewer arguments'
}
export const TRANSACTIONS_FORM: BodyForm = {
  fields: ['session', 'transactions'],
  // Without indentation, a transaction has about 50, and an operation or a check 15 to 40.
  outsideBytesMax: 512 * 1024,
  advice: 'send fewer operations at once'
}
/**
 * The body size limit. It fits the largest batch as base64, or with all non-ASCII characters escaped (Python's
 * default).
 */
export const BATCH_BODY_BYTES_MAX = 3 * TRANSACTION_SIZE_BYTES_MAX + 2 * BATCH_FORM.outsideBytesMax

const listedFields = ['slot', 'sequence', 'deadline', 'db', 'checks', 'operations', 'commands']
const checkFields = ['key', 'keyEncoding', 'absent', 'present', 'revision', 'expiresAt', 'value', 'encoding']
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

/** Parses the JSON object of a body, without rounding the 64-bit amounts of increments (`by`). */
export function parseBody(body: Buffer, form: BodyForm): JsonFields | RequestError {
  if (!isMostlyStrings(body, form.outsideBytesMax)) return rejectStructure(body, form)
  const parsed = parseJson(body)
  if (parsed instanceof RequestError) return parsed
  const isRounded = hasRoundedAmount(parsed) || listOf(parsed, 'transactions').some(hasRoundedAmount)
  return (
    rejectRepeatedName(body) ?? checkObject('body', isRounded ? parseKeepingDigits(body, 'by') : parsed, form.fields)
  )
}

/**
 * Returns the error for a body that is too expensive to parse. In a batch, the usual cause is thousands of operations,
 * so they are counted without parsing, to give a more helpful error.
 */
function rejectStructure(body: Buffer, form: BodyForm): RequestError {
  const count = form === BATCH_FORM ? body.toString('latin1').split('"op"', 1_000_000).length - 1 : 0
  return (
    rejectExcess('operations', count, TRANSACTION_OPERATION_COUNT_MAX) ??
    badRequest('body', `has more than ${form.outsideBytesMax} bytes outside its strings; ${form.advice}`)
  )
}

type Counted = 'bytes' | 'checks' | 'operations' | 'transactions'

const rejectExcess = (what: Counted, count: number, countMax: number): RequestError | undefined =>
  count > countMax ? new RequestError({ code: 'batch_too_large', what, count, countMax }) : undefined

const fieldOf = (parsed: unknown, name: string): unknown =>
  typeof parsed === 'object' && parsed !== null ? (parsed as JsonFields)[name] : undefined

const NONE: readonly unknown[] = []

function listOf(parsed: unknown, name: string): readonly unknown[] {
  const list = fieldOf(parsed, name)
  return Array.isArray(list) ? list : NONE
}

const hasRoundedAmount = (transaction: unknown): boolean =>
  listOf(transaction, 'operations').some((operation) => {
    const by = fieldOf(operation, 'by')
    return typeof by === 'number' && !Number.isSafeInteger(by)
  })

/** The body of `POST /v1/transactions`. */
export interface TransactionList {
  readonly session: Buffer | undefined
  /** Raw JSON values. `parseListed` validates each separately, so that an invalid one does not fail the others. */
  readonly transactions: readonly unknown[]
}

export function parseTransactionList({ session, transactions }: JsonFields): TransactionList | RequestError {
  if (session !== undefined && (typeof session !== 'string' || !SESSION_PATTERN.test(session)))
    return badValue('session', '16 to 64 characters of A-Z, a-z, 0-9, _ and -', session)
  if (!Array.isArray(transactions) || transactions.length === 0)
    return badRequest('transactions', 'must be an array of at least one transaction')
  const excess = rejectExcess('transactions', transactions.length, TRANSACTION_COUNT_MAX)
  return excess ?? { session: session === undefined ? undefined : Buffer.from(session, 'latin1'), transactions }
}

export function parseListed(given: unknown, session: Buffer | undefined): TransactionRequest | RequestError {
  const fields = checkObject('transaction', given, listedFields)
  if (fields instanceof RequestError) return fields
  const idempotency = parseSlot(fields, session)
  if (idempotency instanceof RequestError) return idempotency
  const request = parseTransaction(fields, TRANSACTIONS_FORM, idempotency)
  return 'steps' in request ? scopeSlot(request) : request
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

function parseSlot(fields: JsonFields, session: Buffer | undefined): StepIdempotency | undefined | RequestError {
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

/** Parses a transaction of any route. A batch that is not atomic gets `onFailure: 'continue'`. */
export function parseTransaction(
  fields: JsonFields,
  form: BodyForm,
  idempotency: StepIdempotency | undefined
): TransactionRequest | RequestError {
  const database = checkDatabase(fields.db)
  if (database instanceof RequestError) return database
  const hasCommands = form === COMMANDS_FORM || fields.commands !== undefined
  const { atomic = true, rollback: rollsBack = hasCommands && form !== COMMANDS_FORM } = fields
  if (typeof atomic !== 'boolean') return badValue('atomic', 'true or false', atomic)
  if (typeof rollsBack !== 'boolean') return badValue('rollback', 'true or false', rollsBack)
  const checks = parseList('checks', fields.checks ?? [], parseCheck, rollsBack ? Infinity : undefined)
  if (checks instanceof RequestError) return checks
  if (hasCommands) {
    if (fields.operations !== undefined) return badRequest('operations', 'cannot be combined with commands')
    const commands = Array.isArray(fields.commands)
      ? parseElements('commands', fields.commands, parseCommand)
      : badRequest('commands', 'must be a list of commands, such as [["HGET","user","name"]]')
    if (commands instanceof RequestError) return commands
    const request = buildCommandRequest({ database, checks, commands, rollsBack, idempotency })
    return 'code' in request ? new RequestError(request) : request
  }
  const operations = parseList('operations', fields.operations ?? [], parseOperation)
  if (operations instanceof RequestError) return operations
  if (checks.length + operations.length === 0) return badRequest('operations', 'is empty, and so is checks')
  if (!atomic && checks.length > 0) return badRequest('checks', 'need an atomic batch')
  if (!atomic && idempotency !== undefined) return badRequest('Idempotency-Key', 'needs an atomic batch')
  const plain: Transaction = { database, checks, operations, onFailure: atomic ? 'abort' : 'continue' }
  const excess = rejectExcess('bytes', transactionBytes(plain), TRANSACTION_SIZE_BYTES_MAX)
  if (excess !== undefined || idempotency === undefined) return excess ?? plain
  const { key: idempotencyKey, sequence: idempotencySequence, deadlineMs } = idempotency
  if (idempotencySequence === undefined) return { ...plain, idempotencyKey }
  // The fields are listed because the library's writes come this way, and a spread is slow.
  return deadlineMs === undefined
    ? { database, checks, operations, onFailure: 'abort', idempotencyKey, idempotencySequence }
    : { database, checks, operations, onFailure: 'abort', idempotencyKey, idempotencySequence, deadlineMs }
}

function parseList<Item>(
  what: Counted,
  given: unknown,
  parse: (item: unknown) => Item | RequestError,
  countMax = TRANSACTION_OPERATION_COUNT_MAX
): Item[] | RequestError {
  if (!Array.isArray(given)) return badRequest(what, 'must be an array')
  return rejectExcess(what, given.length, countMax) ?? parseElements(what, given, parse)
}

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
  return ttl === undefined ? checkExpiresAt(expiresAt) : badValue('ttl', 'absent if there is expiresAt', ttl)
}

/** Parses a signed 64-bit integer, given as a number or as a string of digits. */
function parseInteger(given: unknown): bigint | RequestError {
  if (typeof given === 'number' && Number.isSafeInteger(given)) return BigInt(given)
  const integer = typeof given === 'string' && /^-?[0-9]{1,19}$/.test(given) ? BigInt(given) : undefined
  return integer !== undefined && integer >= INTEGER_MIN && integer <= INTEGER_MAX
    ? integer
    : badValue('by', 'a signed 64-bit integer', given)
}

function parseCommand(given: unknown): Words | RequestError {
  if (!Array.isArray(given) || typeof given[0] !== 'string')
    return badRequest('', "must be a list of a command's name and its arguments")
  const name = given[0].toLowerCase()
  return parseElements('', given, (word, index) => (index === 0 ? name : parseArgument(word)))
}

function parseArgument(given: unknown): string | RequestError {
  if (typeof given === 'number')
    return Math.abs(given) <= Number.MAX_SAFE_INTEGER
      ? String(given)
      : badRequest('', 'is a number that JSON parsers round; send it as a string')
  const isText = typeof given === 'string'
  const text = isText ? given : fieldOf(given, 'base64')
  if (text === undefined || (!isText && checkObject('', given, ['base64']) instanceof RequestError))
    return badRequest('', 'must be a string, a number or {"base64":…}')
  const bytes = encodedBytes('', text, '', isText ? undefined : 'base64')!
  return bytes instanceof RequestError ? bytes : bytes.toString('latin1')
}
