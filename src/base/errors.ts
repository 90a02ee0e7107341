/**
 * The reasons for which a request can fail. Two reasons have different codes if a client should react to them
 * differently. `outcomeByCode` says whether the request had an effect: `unchanged` means that it had none, and
 * `unknown` means that a change may or may not take effect.
 */
export type KvErrorDetail =
  | { readonly code: 'bad_request'; readonly field: string; readonly reason: string }
  | { readonly code: 'key_missing' }
  | { readonly code: 'key_too_large'; readonly sizeBytes: number; readonly sizeBytesMax: number }
  | { readonly code: 'value_too_large'; readonly sizeBytes: number; readonly sizeBytesMax: number }
  | { readonly code: 'body_too_large'; readonly sizeBytesMax: number }
  | { readonly code: 'unsupported_media_type'; readonly mediaType: string; readonly expected: string }
  | { readonly code: 'route_unknown'; readonly method: string; readonly path: string }
  | { readonly code: 'method_not_allowed'; readonly method: string; readonly allowed: readonly string[] }
  | { readonly code: 'not_implemented'; readonly feature: string }
  | {
      readonly code: 'batch_too_large'
      readonly what: 'operations' | 'checks' | 'bytes' | 'transactions'
      readonly count: number
      readonly countMax: number
    }
  /** A divisible transaction spans partitions, so its caller in the node has to divide it. No client gets this. */
  | { readonly code: 'keys_apart' }
  | { readonly code: 'idempotency_key_reused' }
  /**
   * A write with an idempotency key may be older than the record that would recognize it. `timeMs` is its partition's
   * time, or undefined if a node that was paused has rejected it.
   */
  | { readonly code: 'untimely'; readonly timeMs: number | undefined }
  /**
   * The check with this index failed. `key` is in readable form. `revision` is the key's present one, or 0 if the key
   * is absent.
   */
  | { readonly code: 'condition_failed'; readonly check: number; readonly key: string; readonly revision: number }
  /**
   * The transaction's operation at index `operation` cannot be applied, such as an increment of a value that is not an
   * integer. With `isCommand`, it is a Redis command, and `reason` is its error reply.
   */
  | {
      readonly code: 'operation_invalid'
      readonly operation: number
      readonly reason: string
      readonly isCommand?: true
    }
  /** A plain value was requested, but the key holds a collection of this `type`. `key` is in printable form. */
  | { readonly code: 'wrong_type'; readonly key: string; readonly type: string }
  /** A watch's reader fell too far behind. With `of: 'messages'`, it was a pub/sub subscriber. */
  | { readonly code: 'reader_too_slow'; readonly of?: 'messages' }
  | {
      readonly code: 'client_limited'
      readonly who: string
      readonly limit: string
      readonly retryAfterSeconds: number
    }
  | { readonly code: 'overloaded'; readonly reason: string; readonly retryAfterSeconds: number }
  | { readonly code: 'no_quorum'; readonly partition: number; readonly reason: string }
  | { readonly code: 'not_ready'; readonly reason: string }
  | { readonly code: 'stopping' }
  | { readonly code: 'write_unknown'; readonly reason: string }
  | { readonly code: 'read_timeout'; readonly reason: string }
  /** There is no space for the write. For an in-memory store, `memoryBytesMax` is its memory limit. */
  | { readonly code: 'disk_full'; readonly reason: string; readonly memoryBytesMax?: number }
  | { readonly code: 'member_unknown'; readonly name: string }
  | { readonly code: 'change_rejected'; readonly reason: string }
  | { readonly code: 'change_unknown'; readonly reason: string }
  | { readonly code: 'revocation_unconfirmed'; readonly reason: string }
  | { readonly code: 'storage_failed'; readonly reason: string }
  /**
   * No replica can read this key's value. `key` is in printable form. In a scan, `cursor` resumes the scan after this
   * key.
   */
  | { readonly code: 'value_lost'; readonly key: string; readonly cursor?: string }
  /** The request's `Origin` is not allowed. `origin` is undefined if the web page hides its origin. */
  | { readonly code: 'origin_rejected'; readonly origin: string | undefined }
  | { readonly code: 'host_unknown'; readonly host: string }
  /** The request is meant for the cluster with the id `wanted`, and this node belongs to `own`. */
  | { readonly code: 'wrong_cluster'; readonly own: string; readonly wanted: string }
  /** The client has no valid token, and needs one. */
  | { readonly code: 'unauthorized'; readonly reason: string }
  /** The client lacks a permission. `reason` names its token and the forbidden action. */
  | { readonly code: 'forbidden'; readonly reason: string }
  | { readonly code: 'token_unknown' }
  | { readonly code: 'export_gone'; readonly reason: string }
  | { readonly code: 'internal'; readonly reason: string }

export type KvErrorCode = KvErrorDetail['code']
export type Outcome = 'unchanged' | 'unknown'

/** For each error code, whether the failed request may have had an effect. Omitting a code is a compile error. */
export const outcomeByCode = {
  bad_request: 'unchanged',
  key_missing: 'unchanged',
  key_too_large: 'unchanged',
  value_too_large: 'unchanged',
  body_too_large: 'unchanged',
  unsupported_media_type: 'unchanged',
  route_unknown: 'unchanged',
  method_not_allowed: 'unchanged',
  not_implemented: 'unchanged',
  batch_too_large: 'unchanged',
  keys_apart: 'unchanged',
  idempotency_key_reused: 'unchanged',
  untimely: 'unchanged',
  condition_failed: 'unchanged',
  operation_invalid: 'unchanged',
  wrong_type: 'unchanged',
  reader_too_slow: 'unchanged',
  client_limited: 'unchanged',
  overloaded: 'unchanged',
  no_quorum: 'unchanged',
  not_ready: 'unchanged',
  stopping: 'unchanged',
  write_unknown: 'unknown',
  read_timeout: 'unchanged',
  disk_full: 'unchanged',
  member_unknown: 'unchanged',
  change_rejected: 'unchanged',
  change_unknown: 'unknown',
  revocation_unconfirmed: 'unknown',
  storage_failed: 'unchanged',
  value_lost: 'unchanged',
  origin_rejected: 'unchanged',
  host_unknown: 'unchanged',
  wrong_cluster: 'unchanged',
  unauthorized: 'unchanged',
  forbidden: 'unchanged',
  token_unknown: 'unchanged',
  export_gone: 'unchanged',
  internal: 'unknown'
} as const satisfies Record<KvErrorCode, Outcome>

/**
 * Describes an error as the cause of a larger operation's failure. It mostly avoids the texts of `describeKvError`,
 * which say that nothing was changed: that may be false for the larger operation.
 */
export const describeCause = (detail: KvErrorDetail): string =>
  'reason' in detail ? detail.reason : detail.code === 'stopping' ? 'this node is stopping' : describeKvError(detail)

/** Returns a human-readable sentence that says what went wrong, where, and what to do. */
export function describeKvError(detail: KvErrorDetail): string {
  switch (detail.code) {
    case 'bad_request':
      return `${detail.field}: ${detail.reason}`
    case 'key_missing':
      return 'there is no such key'
    case 'key_too_large':
      return `the key has ${detail.sizeBytes} bytes; at most ${detail.sizeBytesMax} are allowed`
    case 'value_too_large':
      return `the value has ${detail.sizeBytes} bytes; at most ${detail.sizeBytesMax} are allowed`
    case 'body_too_large':
      return `the body is larger than the ${detail.sizeBytesMax} bytes this route allows`
    case 'unsupported_media_type':
      return `content type "${detail.mediaType}" is not supported here; send ${detail.expected}`
    case 'route_unknown':
      return `there is no route ${detail.method} ${detail.path}`
    case 'method_not_allowed':
      return `${detail.method} is not allowed here; allowed: ${detail.allowed.join(', ')}`
    case 'not_implemented':
      return `${detail.feature} is not implemented yet`
    case 'batch_too_large':
      return `the batch has ${detail.count} ${detail.what}; at most ${detail.countMax} are allowed`
    case 'keys_apart':
      return 'the keys are in different partitions; nothing was changed, send the operations one by one'
    case 'idempotency_key_reused':
      return 'this idempotency key was used for another request in the last ten minutes; use a new key for each request'
    case 'untimely':
      return detail.timeMs === undefined
        ? 'this node was paused, or the clocks have jumped, so this request may be too old to deduplicate; this attempt changed nothing, try again on a new connection'
        : `the write's deadline has passed, or is more than five minutes ahead of its partition's time, ${detail.timeMs}; this attempt changed nothing, try again, and if this persists, check the clocks`
    case 'condition_failed':
      return `the condition on ${detail.key} does not hold: the key ${detail.revision === 0 ? 'is absent' : `is at revision ${detail.revision}`}; nothing was changed`
    case 'operation_invalid':
      if (detail.isCommand === true)
        return `command ${detail.operation} has failed, and nothing was changed: ${detail.reason}`
      return `operation ${detail.operation} is impossible: ${detail.reason}`
    case 'wrong_type':
      return `the key ${detail.key} holds a ${detail.type}, not a plain value; read it with a Redis client, or with POST /v1/commands`
    case 'reader_too_slow':
      if (detail.of === 'messages')
        return 'the messages were not read fast enough, and those that waited are lost; subscribe again'
      return 'the changes were not read fast enough; continue from the last position, or request the latest changes only'
    case 'client_limited':
      return `${detail.who} has reached its limit of ${detail.limit} at this node; try again after ${detail.retryAfterSeconds} s`
    case 'overloaded':
      return `this node is overloaded (${detail.reason}); try again after ${detail.retryAfterSeconds} s`
    case 'no_quorum':
      return `partition ${detail.partition} is unavailable: ${detail.reason}; nothing was changed, try again`
    case 'not_ready':
      return `this node is not ready: ${detail.reason}; nothing was changed, try again`
    case 'stopping':
      return 'this node is stopping; nothing was changed, try another node'
    case 'write_unknown':
      return `the write may or may not take effect: ${detail.reason}`
    case 'read_timeout':
      return `the read did not complete in time: ${detail.reason}`
    case 'disk_full':
      if (detail.memoryBytesMax !== undefined)
        return `the store is in memory, and has used up its ${Math.round(detail.memoryBytesMax / 2 ** 20)} MiB for data; nothing was changed, delete something, or open it with more memory or with a path`
      return `a disk that the partition needs is nearly full (${detail.reason}); nothing was changed, delete something or free some space`
    case 'member_unknown':
      return `the cluster has no member ${detail.name}; GET /v1/members lists them`
    case 'change_rejected':
      return `the cluster was not changed: ${detail.reason}`
    case 'change_unknown':
      return `the cluster may or may not change: ${detail.reason}; it is safe to retry`
    case 'revocation_unconfirmed':
      return `isolated nodes may not know of the revocation yet: ${detail.reason}; retry until every partition has confirmed it`
    case 'storage_failed':
      return `this node's storage failed: ${detail.reason}; try another node`
    case 'value_lost':
      return `the value of ${detail.key} is damaged on every replica; set or delete the key, or restore it from a backup`
    case 'origin_rejected':
      return detail.origin === undefined
        ? 'web pages that hide their origin (local files, sandboxed pages, Referrer-Policy: no-referrer) may not use this node; only "*" in network.origins in the node\'s configuration allows them'
        : `web pages of ${detail.origin} may not use this node; to allow them, add their origin to network.origins in the node's configuration, or start the node with --origin`
    case 'host_unknown':
      return `browsers may not use the host name "${detail.host}" for this node; use its IP address, or add http://${detail.host} to network.origins in the node's configuration, or start the node with --origin`
    case 'wrong_cluster':
      return `this node belongs to cluster ${detail.own}, but the client began with cluster ${detail.wanted}; check the address, or connect again if the cluster was replaced on purpose`
    case 'unauthorized':
      return detail.reason
    case 'forbidden':
      return `${detail.reason}; "gokeydb token list" shows its permissions`
    case 'token_unknown':
      return 'the cluster has no token of that name; "gokeydb token list" shows them'
    case 'export_gone':
      return `the export cannot be read any more: ${detail.reason}`
    case 'internal':
      return `an internal error: ${detail.reason}`
  }
}

/** The message of an error, or any other thrown value as a string. */
export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

/** Like `messageOf`, with the stack trace if there is one. */
export const stackOf = (error: unknown): string =>
  error instanceof Error ? (error.stack ?? error.message) : String(error)

export const NO_CLUSTER_MAP = { code: 'not_ready', reason: 'it has not found its cluster yet' } as const

/** The error of a node that has no capacity for a request now. The client may try again after a second. */
export const overloaded = (reason: string): KvErrorDetail => ({ code: 'overloaded', reason, retryAfterSeconds: 1 })
