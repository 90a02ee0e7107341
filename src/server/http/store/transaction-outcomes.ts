import type { KvErrorDetail } from '../../../base/index.js'
import type { TransactionResponse } from '../../../ports/index.js'
import { INVALID_REASONS, type InvalidReason, type Transaction } from '../../../../protocols/kv/index.js'
import { quote } from '../request/request-error.js'

/** Converts the outcome of an uncommitted transaction to an HTTP error. */

/**
 * The JSON field that is sent instead of the results if a transaction was committed, but the cluster no longer has its
 * results.
 */
export const RESPONSE_LOST = '"resultLost":true'

export const invalidOperation = (operation: number, reason: InvalidReason): KvErrorDetail => ({
  code: 'operation_invalid',
  operation,
  reason: INVALID_REASONS[reason].text
})

/**
 * Builds the error for a transaction's failed check.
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
