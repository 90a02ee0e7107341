import { isUtf8 } from 'node:buffer'
import { assert, keyText } from '../../../base/index.ts'
import type { KvResponse } from '../../../ports/index.ts'
import { JsonWriter } from '../response/json-writer.ts'
import { readJsonHeaders, uncachedHeaders } from '../response/reply.ts'
import type { Header } from '../response/reply.ts'
import type { BaseExchange } from '../base-exchange.ts'

const [QUOTE, BACKSLASH, ASCII_MAX] = [0x22, 0x5c, 0x7f]

export function respondToSet(exchange: BaseExchange, key: Buffer, response: KvResponse): void {
  if (response.kind === 'failed') return exchange.fail(response.detail)
  assert(response.kind === 'set', `the node responded to a set with "${response.kind}"`)
  exchange.succeedJson(`{"key":${quotedKey(key)},"revision":${response.revision}}`)
}

/**
 * Encodes a key as a JSON string. Most keys are short and need no escapes, so they skip `toString` and
 * `JSON.stringify`, which call into C++.
 */
function quotedKey(key: Buffer): string {
  for (let at = 0; at < key.length; at++) {
    const byte = key[at]!
    if (byte <= QUOTE || byte === BACKSLASH || byte > ASCII_MAX) return JSON.stringify(key.toString())
  }
  return `"${keyText(key)}"`
}

/** Sends the node's response to a delete. Deleting a key that does not exist succeeds with `"deleted":false`. */
export function respondToDelete(exchange: BaseExchange, response: KvResponse): void {
  if (response.kind === 'failed') return exchange.fail(response.detail)
  assert(response.kind === 'delete', `the node responded to a delete with "${response.kind}"`)
  exchange.succeedJson(`{"deleted":${response.deleted},"revision":${response.revision}}`)
}

/** The options of a read that determine how its response is formatted. */
export interface ReadForm {
  readonly key: Buffer
  readonly json: boolean
  /** Whether this is a local read. Its value can be stale, so the response gives an upper bound on the staleness. */
  readonly local: boolean
}

const asText = uncachedHeaders('text/plain; charset=utf-8', { 'X-Content-Type-Options': 'nosniff' })
const asBytes = uncachedHeaders('application/octet-stream', { 'X-Content-Type-Options': 'nosniff' })

export function respondToGet(exchange: BaseExchange, form: ReadForm, response: KvResponse): void {
  if (response.kind === 'failed') return exchange.fail(response.detail)
  if (response.kind === 'missing')
    return exchange.fail({ code: 'key_missing' }, form.local ? { more: ['X-Max-Age-Ms', response.ageMsMax] } : {})
  assert(response.kind === 'value', `the node responded to a get with "${response.kind}"`)
  const more = valueHeaders(form, response)
  if (form.json) exchange.succeed(jsonValue(form.key, response), readJsonHeaders, more)
  else exchange.succeed(response.value, isUtf8(response.value) ? asText : asBytes, more)
}

type ValueResponse = Extract<KvResponse, { kind: 'value' }>

export function valueHeaders(form: ReadForm, { revision, ageMsMax, expiresAtMs }: ValueResponse): Header[] {
  const headers: Header[] = ['ETag', `"${revision}"`]
  if (form.local) headers.push('X-Max-Age-Ms', ageMsMax)
  if (expiresAtMs !== undefined) headers.push('X-Expires-At', expiresAtMs)
  return headers
}

function jsonValue(key: Buffer, { value, revision, expiresAtMs }: ValueResponse): Buffer {
  const json = new JsonWriter(key.length + value.length + 128)
  return json
    .ascii('{')
    .key(key)
    .ascii(',')
    .value(value)
    .ascii(',"revision":')
    .integer(revision)
    .expiresAt(expiresAtMs)
    .ascii('}').bytes
}
