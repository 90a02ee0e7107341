import type { KvErrorDetail } from '../../../base/index.js'
import type { TransactionAnswer } from '../../../ports/index.js'
import { INVALID_REASONS, type InvalidReason, type Transaction } from '../../../../protocols/kv/index.js'
import { quote } from '../request/refusal.js'

/** Converts the outcome of an uncommitted transaction to an HTTP error. */

/** The field that replaces the results of a transaction that was committed, if the cluster no longer has them. */
export const ANSWER_LOST = '"resultLost":true'

export const invalidOperation = (operation: number, reason: InvalidReason): KvErrorDetail => ({
  code: 'operation_invalid',
  operation,
  reason: INVALID_REASONS[reason].text
})

/** @param revision the key's present revision, or 0 if it is absent */
export function failedCondition(check: number, key: Uint8Array, revision: number): KvErrorDetail {
  return { code: 'condition_failed', check, key: `"${quote(Buffer.from(key).toString())}"`, revision }
}

export function errorOf(
  { checks }: Pick<Transaction, 'checks'>,
  answer: Exclude<TransactionAnswer, { kind: 'committed' }>
): KvErrorDetail {
  switch (answer.kind) {
    case 'failed':
      return answer.detail
    case 'conflict':
      return failedCondition(answer.check, checks[answer.check]?.key ?? new Uint8Array(0), answer.revision)
    case 'invalid':
      return invalidOperation(answer.operation, answer.reason)
  }
}
