import { DecodeError, Writer } from '../types/index.js'
import type { Reader } from '../types/index.js'
import { fieldSet, markSeen, namesByNumber, requireFields, revisionFrom } from '../fields.js'
import {
  readAnyKey,
  readDatabase,
  readInteger,
  readTimeMs,
  readValue,
  writeInteger,
  writeKey,
  writeValue
} from './keys-and-values.js'
import {
  IDEMPOTENCY_KEY_SIZE_BYTES_MAX,
  TRANSACTION_OPERATION_COUNT_MAX,
  TRANSACTION_SIZE_BYTES_MAX
} from './limits.js'
import { transactionBytes } from './transaction.js'
import type { Check, Expiry, Operation, Transaction } from './transaction.js'

const numberByCheck = { absent: 1, present: 2, revision: 3, value: 4 } as const satisfies Record<Check['kind'], number>
const checkByNumber = namesByNumber<Check['kind']>(numberByCheck)
const numberByOperation = { get: 1, set: 2, delete: 3, add: 4, expire: 5, persist: 6 } as const satisfies Record<
  Operation['op'],
  number
>
const operationByNumber = namesByNumber<Operation['op']>(numberByOperation)

/** Upper bound of the bytes of one check or operation, without its key and value. */
const STEP_OVERHEAD_SIZE_BYTES_MAX = 36

/** An upper bound on the bytes that `writeTransaction` writes. */
export function transactionSizeGuess(transaction: Transaction): number {
  const { checks, operations, idempotencyKey } = transaction
  return (
    16 +
    (idempotencyKey?.length ?? 0) +
    STEP_OVERHEAD_SIZE_BYTES_MAX * (checks.length + operations.length) +
    transactionBytes(transaction)
  )
}

/** Writes the fields of a `Transaction`. */
export function writeTransaction(
  writer: Writer,
  { database, checks, operations, onFailure, idempotencyKey }: Transaction
): void {
  writer.uint(1, database)
  for (const check of checks) writeCheck(writer, check)
  for (const operation of operations) writeOperation(writer, operation)
  if (onFailure === 'continue') writer.bool(4, true)
  if (idempotencyKey !== undefined) writer.bytes(5, idempotencyKey)
}

/** Equal transactions give equal bytes. */
export function encodeTransaction(transaction: Transaction): Buffer {
  const writer = new Writer(transactionSizeGuess(transaction))
  writeTransaction(writer, transaction)
  return writer.finish()
}

function writeCheck(writer: Writer, check: Check): void {
  const begun = writer.begin(2, check.key.length + (check.kind === 'value' ? check.value.length : 0))
  writer.uint(1, numberByCheck[check.kind])
  writeKey(writer, 2, check.key)
  if (check.kind === 'value') writeValue(writer, 3, check.value)
  if (check.kind === 'revision') {
    writer.uint(4, check.revision)
    if (check.expiresAtMs === 'never') writer.bool(6, true)
    else if (check.expiresAtMs !== undefined) writer.uint(5, check.expiresAtMs)
  }
  writer.end(begun)
}

function writeOperation(writer: Writer, operation: Operation): void {
  const begun = writer.begin(3, operation.key.length + (operation.op === 'set' ? operation.value.length : 0))
  writer.uint(1, numberByOperation[operation.op])
  writeKey(writer, 2, operation.key)
  if (operation.op === 'set') writeValue(writer, 3, operation.value)
  if (operation.op === 'add') writeInteger(writer, 4, operation.by)
  const expiry = 'expiry' in operation ? operation.expiry : undefined
  if (expiry === 'keep') writer.bool(7, true)
  else if (expiry !== undefined) writer.uint(expiry.kind === 'after' ? 5 : 6, expiry.ms)
  writer.end(begun)
}

/**
 * Reads a transaction. Its keys and values are views of the input. Unlike other messages, a transaction must not have
 * unknown fields or kinds: without them it would mean something else. @throws {DecodeError}
 */
export function readTransaction(reader: Reader): Transaction {
  let seen = 0
  let database = 0
  const checks: Check[] = []
  const operations: Operation[] = []
  let onFailure: Transaction['onFailure'] = 'abort'
  let idempotencyKey: Uint8Array | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        database = readDatabase(reader)
        break
      case 2:
        pushStep(checks, readCheck(reader.message()))
        continue
      case 3:
        pushStep(operations, readOperation(reader.message()))
        continue
      case 4:
        onFailure = reader.bool() ? 'continue' : 'abort'
        break
      case 5:
        idempotencyKey = reader.bytes(IDEMPOTENCY_KEY_SIZE_BYTES_MAX)
        break
      default:
        throw new DecodeError(`unknown field ${field} in a transaction`)
    }
    seen = markSeen(seen, field)
  }
  requireFields('transaction', seen, fieldSet(1))
  if (checks.length + operations.length === 0) throw new DecodeError('a transaction without checks and operations')
  if (idempotencyKey?.length === 0) throw new DecodeError('an empty idempotency key')
  const transaction =
    idempotencyKey === undefined
      ? { database, checks, operations, onFailure }
      : { database, checks, operations, onFailure, idempotencyKey }
  if (transactionBytes(transaction) > TRANSACTION_SIZE_BYTES_MAX)
    throw new DecodeError('a transaction with more than 4 MiB of keys and values')
  return transaction
}

function pushStep<Step>(steps: Step[], step: Step): void {
  if (steps.length === TRANSACTION_OPERATION_COUNT_MAX)
    throw new DecodeError('a transaction with too many checks or operations')
  steps.push(step)
}

const KIND_AND_KEY = fieldSet(1, 2)

function readCheck(reader: Reader): Check {
  let seen = 0
  let kind: Check['kind'] | undefined
  let key: Uint8Array | undefined
  let value: Uint8Array | undefined
  let revision: number | undefined
  let expiresAtMs: number | 'never' | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        kind = checkByNumber[reader.uint()]
        break
      case 2:
        key = readAnyKey(reader)
        break
      case 3:
        value = readValue(reader)
        break
      case 4:
        revision = reader.uint()
        break
      case 5:
        expiresAtMs = readTimeMs(reader)
        break
      case 6:
        expiresAtMs = reader.bool() ? 'never' : undefined
        break
      default:
        throw new DecodeError(`unknown field ${field} in a check`)
    }
    seen = markSeen(seen, field)
  }
  if (kind === undefined || key === undefined) throw new DecodeError('a check without a key, or of an unknown kind')
  if (kind === 'value' && value !== undefined) return { kind, key, value }
  if (kind === 'revision' && revision !== undefined) {
    return expiresAtMs === undefined
      ? { kind, key, revision: revisionFrom(revision) }
      : { kind, key, revision: revisionFrom(revision), expiresAtMs }
  }
  if ((kind === 'absent' || kind === 'present') && seen === KIND_AND_KEY) return { kind, key }
  throw new DecodeError(`a check "${kind}" with the wrong fields`)
}

function readOperation(reader: Reader): Operation {
  let seen = 0
  let op: Operation['op'] | undefined
  let key: Uint8Array | undefined
  let value: Uint8Array | undefined
  let by: bigint | undefined
  let expiry: Expiry | 'keep' | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        op = operationByNumber[reader.uint()]
        break
      case 2:
        key = readAnyKey(reader)
        break
      case 3:
        value = readValue(reader)
        break
      case 4:
        by = readInteger(reader)
        break
      case 5:
        expiry = { kind: 'after', ms: readTimeMs(reader) }
        break
      case 6:
        expiry = { kind: 'at', ms: readTimeMs(reader) }
        break
      case 7:
        expiry = reader.bool() ? 'keep' : undefined
        break
      default:
        throw new DecodeError(`unknown field ${field} in an operation`)
    }
    seen = markSeen(seen, field)
  }
  if (op === undefined || key === undefined) throw new DecodeError('an operation without a key, or of an unknown kind')
  if (op === 'set' && value !== undefined) return expiry === undefined ? { op, key, value } : { op, key, value, expiry }
  if (op === 'add' && by !== undefined && expiry !== 'keep')
    return expiry === undefined ? { op, key, by } : { op, key, by, expiry }
  if (op === 'expire' && typeof expiry === 'object') return { op, key, expiry }
  if ((op === 'get' || op === 'delete' || op === 'persist') && seen === KIND_AND_KEY) return { op, key }
  throw new DecodeError(`an operation "${op}" with the wrong fields`)
}
