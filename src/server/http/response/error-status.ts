import { type KvErrorCode, type KvErrorDetail, describeKvError, outcomeByCode } from '../../../base/index.ts'

/** The HTTP status of each error. If a code is missing here, the program does not compile. */
export const statusByCode = {
  bad_request: 400,
  unauthorized: 401,
  forbidden: 403,
  token_unknown: 404,
  key_missing: 404,
  route_unknown: 404,
  member_unknown: 404,
  method_not_allowed: 405,
  change_rejected: 409,
  operation_invalid: 409,
  wrong_type: 409,
  export_gone: 410,
  condition_failed: 412,
  key_too_large: 413,
  value_too_large: 413,
  body_too_large: 413,
  batch_too_large: 413,
  unsupported_media_type: 415,
  idempotency_key_reused: 422,
  reader_too_slow: 429,
  client_limited: 429,
  overloaded: 429,
  origin_rejected: 403,
  host_unknown: 421,
  wrong_cluster: 421,
  internal: 500,
  keys_apart: 500,
  value_lost: 500,
  not_implemented: 501,
  no_quorum: 503,
  not_ready: 503,
  stopping: 503,
  untimely: 503,
  storage_failed: 503,
  write_unknown: 504,
  read_timeout: 504,
  change_unknown: 504,
  revocation_unconfirmed: 504,
  disk_full: 507
} as const satisfies Record<KvErrorCode, number>

const RETRY_AFTER_SECONDS: Partial<Record<KvErrorCode, number>> = {
  // An election takes a second or two, and so does a start or restart of a process.
  no_quorum: 1,
  not_ready: 1,
  stopping: 1,
  untimely: 1,
  // An operator has to repair the disk first.
  storage_failed: 10
}

/** Seconds for `Retry-After`, or undefined if a retry alone does not help. */
export const retryAfterSeconds = (detail: KvErrorDetail): number | undefined =>
  detail.code === 'client_limited' || detail.code === 'overloaded'
    ? Math.max(1, Math.ceil(detail.retryAfterSeconds))
    : RETRY_AFTER_SECONDS[detail.code]

const keyMissingText = text({ code: 'key_missing' })
/** Caches the JSON of the last error, because a flood of requests is rejected with the same error again and again. */
let last: { readonly detail: KvErrorDetail; readonly text: string } | undefined

export function errorText(detail: KvErrorDetail): string {
  if (detail.code === 'key_missing') return keyMissingText
  if (detail !== last?.detail) last = { detail, text: text(detail) }
  return last.text
}

export function errorObject(detail: KvErrorDetail): { code: KvErrorCode; message: string; outcome: string } {
  return { code: detail.code, message: describeKvError(detail), outcome: outcomeByCode[detail.code] }
}

function text(detail: KvErrorDetail): string {
  const error = errorObject(detail)
  if (detail.code === 'condition_failed')
    return JSON.stringify({ error, check: detail.check, revision: detail.revision })
  if (detail.code === 'wrong_type') return JSON.stringify({ error, type: detail.type })
  if (detail.code === 'untimely') return JSON.stringify({ error, timeMs: detail.timeMs })
  if (detail.code === 'value_lost') return JSON.stringify({ error, cursor: detail.cursor })
  return JSON.stringify(
    detail.code === 'operation_invalid'
      ? { error, operation: detail.operation, reply: detail.isCommand && detail.reason }
      : { error }
  )
}
