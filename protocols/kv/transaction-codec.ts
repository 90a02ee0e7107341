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
import { allowsExpiry, definitionOf, givenValueBytes, OPERATION_NAMES, createOperation } from './operations.js'
import type { AnyOperation, Expiry, Operation, OperationFields, OperationName } from './operations.js'
import { transactionBytes } from './transaction.js'
import type { Check, Transaction } from './transaction.js'

const numberByCheck = { absent: 1, present: 2, revision: 3, value: 4 } as const satisfies Record<Check['kind'], number>
const checkByNumber = namesByNumber<Check['kind']>(numberByCheck)
const operationByNumber: OperationName[] = []
for (const op of OPERATION_NAMES) operationByNumber[definitionOf(op).number] = op

/** Upper bound of the bytes of one check or operation, without its key and value. */
const STEP_OVERHEAD_SIZE_BYTES_MAX = 36

/** An upper bound on the bytes that `writeTransaction` writes. */
export function transactionSizeGuess(transaction: Transaction): number {
  const { checks, operations, idempotencyKey, idempotencySequence } = transaction
  return (
    16 +
    (idempotencyKey?.length ?? 0) +
    (idempotencySequence === undefined ? 0 : 9) +
    STEP_OVERHEAD_SIZE_BYTES_MAX * (checks.length + operations.length) +
    transactionBytes(transaction)
  )
}

/** Writes the fields of a `Transaction`. */
export function writeTransaction(
  writer: Writer,
  { database, checks, operations, onFailure, idempotencyKey, idempotencySequence }: Transaction
): void {
  writer.uint(1, database)
  for (const check of checks) writeCheck(writer, check)
  for (const operation of operations) writeOperation(writer, operation)
  if (onFailure === 'continue') writer.bool(4, true)
  if (idempotencyKey !== undefined) writer.bytes(5, idempotencyKey)
  if (idempotencySequence !== undefined) writer.uint(6, idempotencySequence)
}

/** The encoding is canonical: equal transactions give equal bytes. */
export function encodeTransaction(transaction: Transaction): Buffer {
  const writer = new Writer(transactionSizeGuess(transaction))
  writeTransaction(writer, transaction)
  return writer.finish()
}

export function writeCheck(writer: Writer, check: Check): void {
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

function writeOperation(writer: Writer, operation: AnyOperation): void {
  const { op, key, value, by, expiry } = operation
  const { number, fields } = definitionOf(op)
  const begun = writer.begin(3, key.length + givenValueBytes(operation))
  writer.uint(1, number)
  writeKey(writer, 2, key)
  if (fields.value !== undefined && value !== undefined) writeValue(writer, 3, value)
  if (fields.by !== undefined && by !== undefined) writeInteger(writer, 4, by)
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
  let idempotencySequence: number | undefined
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
      case 6:
        idempotencySequence = reader.uint()
        break
      default:
        throw new DecodeError(`unknown field ${field} in a transaction`)
    }
    seen = markSeen(seen, field)
  }
  requireFields('transaction', seen, fieldSet(1))
  if (checks.length + operations.length === 0) throw new DecodeError('a transaction without checks and operations')
  if (idempotencyKey?.length === 0) throw new DecodeError('an empty idempotency key')
  if (idempotencySequence === 0 || (idempotencySequence !== undefined && idempotencyKey === undefined))
    throw new DecodeError('a sequence number of 0, or without an idempotency key')
  const transaction =
    idempotencyKey === undefined
      ? { database, checks, operations, onFailure }
      : idempotencySequence === undefined
        ? { database, checks, operations, onFailure, idempotencyKey }
        : { database, checks, operations, onFailure, idempotencyKey, idempotencySequence }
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

export function readCheck(reader: Reader): Check {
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
  let op: OperationName | undefined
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
  const { fields } = definitionOf(op)
  if (!hasFieldsOf(fields, seen) || !allowsExpiry(fields, expiry))
    throw new DecodeError(`an operation "${op}" with the wrong fields`)
  return createOperation(op, key, value, by, expiry)
}

const [VALUE, BY, EXPIRY] = [fieldSet(3), fieldSet(4), fieldSet(5, 6, 7)]

function hasFieldsOf({ value, by, expiry }: OperationFields, seen: number): boolean {
  const required = KIND_AND_KEY | (value === undefined ? 0 : VALUE) | (by === undefined ? 0 : BY)
  return (expiry === undefined ? seen : seen & ~EXPIRY) === required
}
