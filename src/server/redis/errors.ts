/** The errors that more than one command gives. `docs/reference/redis.md`, "Errors", lists the codes. */
import { NO_CONNECTIONS_LEFT } from '../access/index.ts'
import { describeKvError } from '../../base/index.ts'
import type { KvErrorCode, KvErrorDetail, outcomeByCode } from '../../base/index.ts'
import { CommandError, errorReply, WRONG_TYPE } from '../../core/redis/index.ts'
import type { ErrorReply } from '../../core/redis/index.ts'
import { utf8 } from './resp/outgoing.ts'

/** Converts a `CommandError` to an error reply. Anything else is a bug, and is rethrown. */
export function errorOf(thrown: unknown): ErrorReply {
  if (thrown instanceof CommandError) return errorReply(thrown.message)
  throw thrown
}

export function attempt<Result>(work: () => Result): Result | ErrorReply {
  try {
    return work()
  } catch (thrown) {
    return errorOf(thrown)
  }
}

export { CommandError, NOT_AN_INTEGER, SYNTAX, wrongArity } from '../../core/redis/index.ts'

export const WRONG_TYPE_REPLY = errorReply(WRONG_TYPE)
export const REPLY_LOST = errorReply(
  'REPLYLOST the command was executed, but its reply could not be kept; do not send it again'
)
export const tryAgain = (reason: string): ErrorReply => errorReply(`TRYAGAIN ${reason}; nothing was changed`)

/**
 * `LOADING` is the only error that clients such as Celery survive. They take it for a broken connection, and some then
 * send their whole pipeline again.
 */
export const isLoading = (error: ErrorReply): boolean => error.text.startsWith('LOADING ')
/** The same error for a pipeline that must not be sent again as a whole. */
export const asTryAgain = (loading: ErrorReply): ErrorReply => errorReply(loading.text.replace('LOADING', 'TRYAGAIN'))

export const NO_CAPACITY_FOR_REPLY = tryAgain('other replies take the memory that this node has for replies')
export const REPLY_TOO_LARGE = errorReply(
  'LIMIT the reply does not fit into the memory that this node has for replies; request fewer keys at once, use SCAN instead of KEYS, or raise storage.memory'
)

/** Whether a command that failed with this error may still have taken effect. */
export const mayHaveChanged = (error: ErrorReply): boolean => error === REPLY_LOST || error.text.startsWith('UNKNOWN')

/** Whether an error comes from the state of the cluster, so that the next command is likely to get it too. */
export const isTransient = (error: ErrorReply): boolean => /^(?:LOADING|TRYAGAIN|BUSY|MISCONF|UNKNOWN)/.test(error.text)

/** The error for keys that cannot be in one transaction. It begins with Redis Cluster's words, which clients know. */
export const notAtomic = (hint: string): string => `CROSSSLOT Keys in request don't hash to the same slot: ${hint}`

/**
 * The error message for a failure of the store. For errors that clients recognize by their text, it begins with Redis'
 * wording.
 */
function describeFailure(detail: KvErrorDetail): string {
  if (detail.code === 'unauthorized') return `Authentication required: ${detail.reason}`
  if (detail.code === 'disk_full') return `command not allowed when storage is full: ${describeKvError(detail)}`
  if (detail.code === 'batch_too_large')
    return `the command or transaction has ${detail.count} ${detail.what}, but at most ${detail.countMax} are atomic; nothing was changed, divide it`
  return describeKvError(detail)
}

/**
 * The prefixes of error replies that tell the client that its command has changed nothing. `ERR` is not used for this,
 * because phpredis raises no exception for `ERR` replies.
 */
type RejectionPrefix =
  | 'LOADING'
  | 'BUSY'
  | 'OOM'
  | 'MISCONF'
  | 'DAMAGED'
  | 'LIMIT'
  | 'UNSUPPORTED'
  | 'CROSSSLOT'
  | 'WRONGTYPE'
  | 'NOAUTH'
  | 'NOPERM'
  | 'INTERNAL'

/**
 * For each error code of the store, the prefix (first word) of the Redis error reply. Clients retry automatically after
 * some prefixes, so a failure with an unknown outcome has a separate prefix.
 */
const PREFIXES: {
  readonly [Code in KvErrorCode]: (typeof outcomeByCode)[Code] extends 'unknown' ? 'UNKNOWN' : RejectionPrefix
} = {
  write_unknown: 'UNKNOWN',
  change_unknown: 'UNKNOWN',
  revocation_unconfirmed: 'UNKNOWN',
  internal: 'UNKNOWN',
  no_quorum: 'LOADING',
  not_ready: 'LOADING',
  stopping: 'LOADING',
  read_timeout: 'LOADING',
  overloaded: 'BUSY',
  client_limited: 'BUSY',
  disk_full: 'OOM',
  storage_failed: 'MISCONF',
  value_lost: 'DAMAGED',
  bad_request: 'LIMIT',
  key_too_large: 'LIMIT',
  value_too_large: 'LIMIT',
  body_too_large: 'LIMIT',
  batch_too_large: 'LIMIT',
  reader_too_slow: 'LIMIT',
  not_implemented: 'UNSUPPORTED',
  keys_apart: 'CROSSSLOT',
  wrong_type: 'WRONGTYPE',
  unauthorized: 'NOAUTH',
  forbidden: 'NOPERM',
  // No Redis command should cause the following errors.
  key_missing: 'INTERNAL',
  unsupported_media_type: 'INTERNAL',
  route_unknown: 'INTERNAL',
  method_not_allowed: 'INTERNAL',
  idempotency_key_reused: 'INTERNAL',
  untimely: 'INTERNAL',
  condition_failed: 'INTERNAL',
  operation_invalid: 'INTERNAL',
  member_unknown: 'INTERNAL',
  change_rejected: 'INTERNAL',
  origin_rejected: 'INTERNAL',
  host_unknown: 'INTERNAL',
  wrong_cluster: 'INTERNAL',
  token_unknown: 'INTERNAL',
  export_gone: 'INTERNAL'
}

/**
 * The failure of a write that is dropped before it reaches the store, because its client has disconnected
 * (`ClientDisconnectTracker`).
 */
export const CLIENT_LEFT: KvErrorDetail = { code: 'stopping' }
const DROPPED = tryAgain('the client closed its side of the connection while the command had to wait')

/** The error at the connection limit, in Redis' wording, which clients recognize. */
export const TOO_MANY_CLIENTS = 'ERR max number of clients reached'

export function failureReply(detail: KvErrorDetail): ErrorReply {
  if (detail === CLIENT_LEFT) return DROPPED
  if (detail === NO_CONNECTIONS_LEFT) return errorReply(TOO_MANY_CLIENTS)
  return errorReply(`${PREFIXES[detail.code]} ${utf8(describeFailure(detail))}`)
}
