/**
 * Encodes the results of transactions and clears: for other nodes, for sessions, and for the records of idempotency
 * keys.
 */
import { bucketFrom, namesByNumber } from '../fields.ts'
import { DecodeError } from '../types/index.ts'
import type { Revision, Writer } from '../types/index.ts'
import { writeInteger, writeValue } from './keys-and-values.ts'
import { TRANSACTION_SIZE_BYTES_MAX } from './limits.ts'
import { INVALID_REASONS, withExpiry } from './operations.ts'
import type { InvalidReason, OperationResult } from './operations.ts'
import { collectionTypeOf, VALUE_TYPES } from './stored-value.ts'
import type { StoreResult } from './transaction.ts'

const numberByKind = {
  committed: 1,
  conflict: 2,
  invalid: 3,
  rejected: 4,
  cleared: 5,
  'time-logged': 6,
  block: 7,
  untimely: 8,
  program: 9
} as const satisfies Record<StoreResult['kind'], number>
const kindByNumber = namesByNumber<StoreResult['kind']>(numberByKind)
const numberByOperation = {
  value: 1,
  missing: 2,
  set: 3,
  delete: 4,
  add: 5,
  expiry: 6,
  invalid: 7,
  collection: 8
} as const satisfies Record<OperationResult['kind'], number>
const operationByNumber = namesByNumber<OperationResult['kind']>(numberByOperation)
const reasonByNumber: InvalidReason[] = []
for (const [reason, { number }] of Object.entries(INVALID_REASONS)) reasonByNumber[number] = reason as InvalidReason
const numberByRejection = { idempotency_key_reused: 1, idempotency_full: 2, superseded: 3, keys_apart: 4 } as const
const rejectionByNumber = namesByNumber(numberByRejection)

/** The total size in bytes of the values that a result contains. */
export function resultValueBytes(result: StoreResult): number {
  let bytes = result.kind === 'program' ? (result.output?.length ?? 0) : 0
  if (result.kind === 'committed')
    for (const each of result.results ?? []) if (each.kind === 'value') bytes += each.value.length
  return bytes
}

/** An upper bound on the bytes that `writeStoreResult` writes. */
export const resultSizeGuess = (result: StoreResult): number =>
  32 + resultValueBytes(result) + (result.kind === 'committed' ? 32 * (result.results?.length ?? 0) : 0)

export function writeStoreResult(writer: Writer, result: StoreResult): void {
  writer.uint(1, numberByKind[result.kind])
  switch (result.kind) {
    case 'committed':
      writer.uint(2, result.revision)
      if (result.results === undefined) writer.uint(3, 1)
      else
        for (const each of result.results) {
          const begun = writer.begin(5, each.kind === 'value' ? each.value.length : 0)
          writeOperationResult(writer, each)
          writer.end(begun)
        }
      return
    case 'conflict':
      writer.uint(2, result.revision).uint(3, result.check)
      return
    case 'invalid':
      writer.uint(3, result.operation).uint(4, INVALID_REASONS[result.reason].number)
      return
    case 'rejected':
      writer.uint(4, numberByRejection[result.reason])
      return
    case 'cleared':
      writer.uint(2, result.revision).uint(3, result.keyCount).uint(4, result.last)
      return
    case 'block':
      writer.uint(2, result.revision).uint(3, result.written).uint(4, result.kept)
      writer.uint(6, result.expired).uint(7, result.deleted)
      return
    case 'untimely':
      writer.uint(3, result.timeMs)
      return
    case 'program':
      writer.uint(2, result.revision).bool(3, result.hasOffers)
      if (result.output !== undefined) writer.bytes(8, result.output)
      return
    case 'time-logged':
  }
}

export function writeOperationResult(writer: Writer, result: OperationResult): void {
  writer.uint(1, numberByOperation[result.kind])
  switch (result.kind) {
    case 'value':
      writer.uint(2, result.revision)
      break
    case 'collection':
      writer.uint(2, result.revision).uint(3, VALUE_TYPES.indexOf(result.type))
      break
    case 'set':
      writer.bool(3, result.created)
      break
    case 'delete':
      writer.bool(3, result.deleted)
      break
    case 'expiry':
      writer.uint(2, result.revision).bool(3, result.hadExpiry)
      break
    case 'invalid':
      writer.uint(3, INVALID_REASONS[result.reason].number)
      break
    case 'add':
    case 'missing':
  }
  if ('expiresAtMs' in result) writer.uint(4, result.expiresAtMs)
  if (result.kind === 'value') writeValue(writer, 5, result.value)
  if (result.kind === 'add') writeInteger(writer, 6, result.sum)
}

/** Builds a `StoreResult` from its decoded fields. `kv.proto` lists the fields' meanings. @throws {DecodeError} */
export function buildStoreResult(
  kind: number,
  revision: Revision,
  third: number,
  fourth: number,
  results: readonly OperationResult[],
  expired: number,
  deleted: number,
  output: Uint8Array | undefined
): StoreResult {
  switch (known(kindByNumber[kind])) {
    case 'committed': {
      const result = { kind: 'committed', revision, results: third === 0 ? results : undefined } as const
      if (resultValueBytes(result) > TRANSACTION_SIZE_BYTES_MAX)
        throw new DecodeError('a result with more than 4 MiB of values')
      return result
    }
    case 'conflict':
      return { kind: 'conflict', check: third, revision }
    case 'invalid':
      return { kind: 'invalid', operation: third, reason: known(reasonByNumber[fourth]) }
    case 'rejected':
      return { kind: 'rejected', reason: known(rejectionByNumber[fourth]) }
    case 'cleared':
      return { kind: 'cleared', revision, keyCount: third, last: bucketFrom(fourth) }
    case 'block':
      return { kind: 'block', revision, written: third, kept: fourth, expired, deleted }
    case 'untimely':
      return { kind: 'untimely', timeMs: third }
    case 'program':
      return { kind: 'program', revision, output, hasOffers: third !== 0 }
    case 'time-logged':
      return { kind: 'time-logged' }
  }
}

/**
 * Builds the result of one transaction operation from its decoded fields. The meaning of the field `third` depends on
 * `kind` (see `kv.proto`).
 */
export function buildOperationResult(
  kind: number,
  revision: Revision,
  third: number,
  expiresAtMs: number | undefined,
  value: Uint8Array | undefined,
  sum: bigint | undefined
): OperationResult {
  switch (known(operationByNumber[kind])) {
    case 'value':
      return withExpiry({ kind: 'value', value: known(value), revision }, expiresAtMs)
    case 'collection':
      return withExpiry({ kind: 'collection', type: known(collectionTypeOf(third)), revision }, expiresAtMs)
    case 'missing':
      return { kind: 'missing' }
    case 'set':
      return withExpiry({ kind: 'set', created: third !== 0 }, expiresAtMs)
    case 'delete':
      return { kind: 'delete', deleted: third !== 0 }
    case 'add':
      return withExpiry({ kind: 'add', sum: known(sum) }, expiresAtMs)
    case 'expiry':
      return withExpiry({ kind: 'expiry', revision, hadExpiry: third !== 0 }, expiresAtMs)
    case 'invalid':
      return { kind: 'invalid', reason: known(reasonByNumber[third]) }
  }
}

function known<Value>(value: Value | undefined): Value {
  if (value === undefined) throw new DecodeError('a result that is incomplete, or of an unknown kind')
  return value
}
