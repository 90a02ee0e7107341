/** The errors that more than one command gives. `docs/reference/redis.md`, "Errors", lists the codes. */
import { NO_CONNECTIONS_LEFT } from '../access/index.js'
import { describeKvError, outcomeByCode } from '../../base/index.js'
import type { KvErrorCode, KvErrorDetail } from '../../base/index.js'
import { CommandError, errorReply, WRONG_TYPE } from '../../core/programs/index.js'
import type { ErrorReply } from '../../core/programs/index.js'
import { readableKey } from '../../ports/index.js'
import { utf8 } from './resp/outgoing.js'

/** Anything but a `CommandError` is a bug, and is thrown again. */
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

export { CommandError, NOT_AN_INTEGER, SYNTAX, wrongArity } from '../../core/programs/index.js'

export const WRONG_TYPE_REPLY = errorReply(WRONG_TYPE)
export const ANSWER_LOST = errorReply(
  'ANSWERLOST the command was carried out, but its reply could not be kept; do not send it again'
)
export const tryAgain = (reason: string): ErrorReply => errorReply(`TRYAGAIN ${reason}; nothing was changed`)
export const NO_CAPACITY_FOR_REPLY = tryAgain('other replies take the memory that this node has for replies')
export const REPLY_TOO_LARGE = errorReply(
  'ERR the reply does not fit into the memory that this node has for replies; ask for fewer keys at once, use SCAN instead of KEYS, or raise storage.memory'
)

/** Whether an error leaves open that a command has changed something. */
export const mayHaveChanged = (error: ErrorReply): boolean => error === ANSWER_LOST || error.text.startsWith('UNKNOWN')

/** Whether an error comes from the state of the cluster, so that the next command is likely to get it too. */
export const isTransient = (error: ErrorReply): boolean => /^(?:TRYAGAIN|BUSY|UNKNOWN)/.test(error.text)

/** The error for keys that cannot be in one transaction. It begins with Redis Cluster's words, which clients know. */
export const notAtomic = (hint: string): string => `CROSSSLOT Keys in request don't hash to the same slot: ${hint}`

/** @param url that of database 1 at this node */
export const crossSlot = (first: Uint8Array, second: Uint8Array, url: string): string =>
  notAtomic(
    utf8(
      `nothing is atomic across partitions, so give ${readableKey(first)} and ${readableKey(second)} a common {tag}, or use a database above 0: connect to ${url} (or SELECT 1, or set network.redis_database)`
    )
  )

const described = (detail: KvErrorDetail): string => utf8(describeKvError(detail))

const TRANSIENT: ReadonlySet<KvErrorCode> = new Set([
  'no_quorum',
  'not_ready',
  'stopping',
  'read_timeout',
  'storage_failed'
])

/** The failure of a write that is not sent to the store, because its client has left (`Presence`). */
export const CLIENT_LEFT: KvErrorDetail = { code: 'stopping' }
const DROPPED = tryAgain('the client closed its side of the connection while the command had to wait')

/** Redis' own words, which clients know. */
export const TOO_MANY_CLIENTS = 'ERR max number of clients reached'

/**
 * The reply to a failure of the store. Cluster clients repeat a command after `TRYAGAIN`, so that code is only used if
 * nothing was written.
 */
export function failureReply(detail: KvErrorDetail): ErrorReply {
  if (outcomeByCode[detail.code] === 'unknown') return errorReply(`UNKNOWN ${described(detail)}`)
  if (detail === CLIENT_LEFT) return DROPPED
  if (detail === NO_CONNECTIONS_LEFT) return errorReply(TOO_MANY_CLIENTS)
  if (detail.code === 'unauthorized') return errorReply(`NOAUTH Authentication required: ${utf8(detail.reason)}`)
  if (detail.code === 'forbidden') return errorReply(`NOPERM ${described(detail)}`)
  if (detail.code === 'overloaded' || detail.code === 'client_limited') return errorReply(`BUSY ${described(detail)}`)
  if (detail.code === 'batch_too_large')
    return errorReply(
      `ERR the command or transaction has ${detail.count} ${detail.what}, but at most ${detail.countMax} are atomic; nothing was changed, divide it`
    )
  return errorReply(`${TRANSIENT.has(detail.code) ? 'TRYAGAIN' : 'ERR'} ${described(detail)}`)
}
