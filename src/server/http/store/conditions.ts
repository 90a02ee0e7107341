import { toRevision } from '../../../base/index.ts'
import { type Check, IDEMPOTENCY_KEY_SIZE_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import type { BaseExchange } from '../base-exchange.ts'
import { badValue } from '../request/fields.ts'
import { RequestError, badRequest } from '../request/request-error.ts'

/**
 * The headers `If-Match`, `If-None-Match` (RFC 9110 section 13.1) and `Idempotency-Key`. A key's entity tag is its
 * revision.
 */

/** `*` for any revision, or a list of revisions, in which 0 stands for an absent key. */
export type Revisions = '*' | readonly number[]

/**
 * An entity tag in a list. Proxies that compress a response mark its tag as weak (`W/`), and shells remove quotes.
 * Neither changes the revision.
 */
const TAG = /[ \t]*(?:(?:W\/)?"([!#-~\x80-\xff]*)"|([0-9]{1,16}))[ \t]*(?:,|$)/y

/**
 * Parses the ETags of a conditional header as revisions. Returns undefined if the header is absent. An ETag that is not
 * a revision, such as a proxy's `"2-gzip"`, can never match. It is skipped in `If-None-Match`, but is an error in
 * `If-Match`, where a 412 would make the client retry forever.
 */
export function parseRevisions(
  exchange: BaseExchange,
  name: 'If-Match' | 'If-None-Match'
): Revisions | undefined | RequestError {
  const text = exchange.header(name === 'If-Match' ? 'if-match' : 'if-none-match')
  if (text === undefined || text === '*') return text
  const revisions: number[] = []
  let end = 0
  do {
    TAG.lastIndex = end
    const found = TAG.exec(text)
    const tag = found?.[1] ?? found?.[2] ?? ''
    if (/^[0-9]+$/.test(tag) && Number.isSafeInteger(Number(tag))) revisions.push(Number(tag))
    else if (found === null || name === 'If-Match')
      return badValue(name, '* or a revision in quotes, such as "7"', text)
    end = TAG.lastIndex
  } while (end < text.length)
  return revisions
}

/** @param revision 0 if the key is absent */
export const matches = (revisions: Revisions, revision: number): boolean =>
  revisions === '*' ? revision > 0 : revisions.includes(revision)

/**
 * Builds the transaction check that `key` has this revision. Revision 0 checks that the key is absent, because a failed
 * check reports 0 for an absent key and the client may retry with that value.
 */
export const revisionCheck = (key: Uint8Array, revision: number): Check =>
  revision === 0 ? { kind: 'absent', key } : { kind: 'revision', key, revision: toRevision(revision) }

/** Converts a write's conditional headers to transaction checks. */
export function parseConditions(exchange: BaseExchange, key: Uint8Array): Check[] | RequestError {
  const checks: Check[] = []
  const match = parseRevisions(exchange, 'If-Match')
  if (match instanceof RequestError) return match
  if (match === '*') checks.push({ kind: 'present', key })
  else if (match !== undefined && match.length === 1) checks.push(revisionCheck(key, match[0]!))
  else if (match !== undefined) return badValue('If-Match', 'one revision in a write', exchange.header('if-match'))
  const noneMatch = exchange.header('if-none-match')
  if (noneMatch === '*') checks.push({ kind: 'absent', key })
  else if (noneMatch !== undefined) return badValue('If-None-Match', '* in a write', noneMatch)
  return checks
}

/** The bytes of the header `Idempotency-Key`, or undefined if the request does not have it. */
export function parseIdempotencyKey(exchange: BaseExchange): Buffer | undefined | RequestError {
  const text = exchange.header('idempotency-key')
  if (text === undefined) return undefined
  if (exchange.isRepeated('idempotency-key')) return badRequest('Idempotency-Key', 'comes twice')
  if (text.length > 0 && text.length <= IDEMPOTENCY_KEY_SIZE_BYTES_MAX) return Buffer.from(text, 'latin1')
  return badRequest('Idempotency-Key', `must have 1 to ${IDEMPOTENCY_KEY_SIZE_BYTES_MAX} bytes, found ${text.length}`)
}

/**
 * Returns an error if the request has `If-Match` or `If-None-Match`. For routes whose request is not about one key.
 * @param instead advice on what to use instead, for the error message
 */
export function rejectConditions(exchange: BaseExchange, instead: string): RequestError | undefined {
  if (!exchange.hasTerms) return undefined
  const name = exchange.header('if-match') === undefined ? 'If-None-Match' : 'If-Match'
  const given = exchange.header('if-match') ?? exchange.header('if-none-match')
  return given === undefined ? undefined : badRequest(name, `has no meaning here; ${instead}`)
}
