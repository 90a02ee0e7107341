/**
 * The value of an idempotency key's record: a fingerprint of the transaction (8 bytes), and its first result. The
 * record ends like any key.
 */
import { crc32 } from 'node:zlib'
import { DecodeError } from '../../base/index.js'
import {
  decodeStoreResult,
  encodeStoreResult,
  encodeTransaction,
  resultValueBytes
} from '../../../protocols/kv/index.js'
import type { StoreResult, Transaction } from '../../../protocols/kv/index.js'

/** How long a result is kept, in ms of logged time. */
export const IDEMPOTENCY_MS = 10 * 60_000
/** If a result has more bytes of values than this, a repetition is only told that the transaction was committed. */
export const KEPT_VALUE_BYTES_MAX = 64 * 1024
const FINGERPRINT_BYTES = 8

/**
 * Tells a repetition from a mistake of the client. It need not resist an attack: only clients with the same rights
 * share keys (`src/server/access`).
 */
export function fingerprintOf(transaction: Transaction): Buffer {
  const encoded = encodeTransaction(transaction)
  const fingerprint = Buffer.allocUnsafe(FINGERPRINT_BYTES)
  fingerprint.writeUInt32BE(encoded.length, 0)
  fingerprint.writeUInt32BE(crc32(encoded), 4)
  return fingerprint
}

/** The result without the results of its operations, which is all that can make it large. */
export const withoutResults = (result: StoreResult): StoreResult =>
  result.kind === 'committed' ? { ...result, results: undefined } : result

export const encodeFirstResult = (fingerprint: Uint8Array, result: StoreResult): Buffer =>
  Buffer.concat([
    fingerprint,
    encodeStoreResult(resultValueBytes(result) > KEPT_VALUE_BYTES_MAX ? withoutResults(result) : result)
  ])

/** The answer to a transaction whose idempotency key has this record. @throws {DecodeError} */
export function repeatedResult(fingerprint: Uint8Array, value: Uint8Array): StoreResult {
  if (value.length < FINGERPRINT_BYTES) throw new DecodeError('the record of an idempotency key is truncated')
  if (Buffer.compare(fingerprint, value.subarray(0, FINGERPRINT_BYTES)) !== 0)
    return { kind: 'refused', reason: 'idempotency_key_reused' }
  return decodeStoreResult(value.subarray(FINGERPRINT_BYTES))
}
