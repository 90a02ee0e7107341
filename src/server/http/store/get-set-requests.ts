import type { Consistency } from '../../../../protocols/kv/messages.ts'
import { checkConsistency, checkKey, checkTimeout, checkTtl, checkValue } from '../request/fields.ts'
import { formFields, parseForm } from '../request/form.ts'
import { type SetRequest, parseJsonSet } from '../request/json-body.ts'
import type { BodyFormat } from '../request/media.ts'
import { RequestError } from '../request/request-error.ts'

/** Parses and checks requests to `/get` and `/set`. */

export const setFields = formFields('key', 'value', 'ttl')
const setQueryFields = formFields('timeout', 'ttl')
const getQueryFields = formFields('key', 'timeout', 'consistency')

export interface GetRequest {
  readonly key: Buffer
  readonly timeoutMs: number
  readonly consistency: Consistency
}

export function parseGet(query: Buffer, timeoutMsDefault: number): GetRequest | RequestError {
  const fields = parseForm(query, getQueryFields)
  if (fields instanceof RequestError) return fields
  const key = checkKey(fields[0])
  if (key instanceof RequestError) return key
  const timeoutMs = checkTimeout(fields[1], timeoutMsDefault)
  if (timeoutMs instanceof RequestError) return timeoutMs
  const consistency = checkConsistency(fields[2])
  return consistency instanceof RequestError ? consistency : { key, timeoutMs, consistency }
}

export interface SetQuery {
  readonly timeoutMs?: number
  readonly expiry?: SetRequest['expiry']
}

const EMPTY_SET_QUERY: SetQuery = {}

/** Parses the query of `/set`. An empty one costs no allocation. */
export function parseSetQuery(query: Buffer, timeoutMsDefault: number): SetQuery | RequestError {
  if (query.length === 0) return EMPTY_SET_QUERY
  const fields = parseForm(query, setQueryFields)
  if (fields instanceof RequestError) return fields
  const timeoutMs = checkTimeout(fields[0], timeoutMsDefault)
  if (timeoutMs instanceof RequestError) return timeoutMs
  const expiry = checkTtl(fields[1])
  return expiry instanceof RequestError ? expiry : { timeoutMs, expiry }
}

export function parseSet(body: Buffer, format: Exclude<BodyFormat, 'multipart'>): SetRequest | RequestError {
  return format === 'form' ? checkSet(parseForm(body, setFields)) : parseJsonSet(body)
}

/** Checks the fields of a request to `/set`, which must be in the order of `setFields`. */
export function checkSet(fields: ReadonlyArray<Buffer | undefined> | RequestError): SetRequest | RequestError {
  if (fields instanceof RequestError) return fields
  const key = checkKey(fields[0])
  if (key instanceof RequestError) return key
  const value = checkValue(fields[1])
  if (value instanceof RequestError) return value
  const expiry = checkTtl(fields[2])
  return expiry instanceof RequestError ? expiry : { key, value, expiry }
}
