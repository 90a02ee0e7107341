import { isUtf8 } from 'node:buffer'
import { assert, keyText } from '../../../base/index.js'
import type { KvAnswer } from '../../../ports/index.js'
import { JsonWriter } from '../answer/json-writer.js'
import { CommonHeaders, readJsonHeaders } from '../answer/reply.js'
import type { Header, Reply } from '../answer/reply.js'

const [QUOTE, BACKSLASH, ASCII_MAX] = [0x22, 0x5c, 0x7f]

/** Sends the node's response to a set. */
export function answerSet(reply: Reply, key: Buffer, answer: KvAnswer): void {
  if (answer.kind === 'failed') return reply.fail(answer.detail)
  assert(answer.kind === 'set', `the node responded to a set with "${answer.kind}"`)
  reply.succeedJson(`{"key":${quotedKey(key)},"revision":${answer.revision}}`)
}

/** A key as a JSON string. Most keys are short and need no escapes, and so no call into C++ either. */
function quotedKey(key: Buffer): string {
  for (let at = 0; at < key.length; at++) {
    const byte = key[at] as number
    if (byte <= QUOTE || byte === BACKSLASH || byte > ASCII_MAX) return JSON.stringify(key.toString())
  }
  return `"${keyText(key)}"`
}

/** Sends the node's response to a delete. Deleting a key that does not exist succeeds with `"deleted":false`. */
export function answerDelete(reply: Reply, answer: KvAnswer): void {
  if (answer.kind === 'failed') return reply.fail(answer.detail)
  assert(answer.kind === 'delete', `the node responded to a delete with "${answer.kind}"`)
  reply.succeedJson(`{"deleted":${answer.deleted},"revision":${answer.revision}}`)
}

/** The form in which the client requested a value. */
export interface ReadForm {
  readonly key: Buffer
  readonly json: boolean
  /** Whether this is a local read. Its value can be stale, so the response gives an upper bound on the staleness. */
  readonly local: boolean
}

/**
 * Headers for values that are UTF-8, and for all others. `no-store`, because a cached response would make a
 * linearizable read stale.
 */
const asText = new CommonHeaders(
  'Content-Type',
  'text/plain; charset=utf-8',
  'X-Content-Type-Options',
  'nosniff',
  'Cache-Control',
  'no-store'
)
const asBytes = new CommonHeaders(
  'Content-Type',
  'application/octet-stream',
  'X-Content-Type-Options',
  'nosniff',
  'Cache-Control',
  'no-store'
)

/** Sends the node's response to a get. */
export function answerGet(reply: Reply, form: ReadForm, answer: KvAnswer): void {
  if (answer.kind === 'failed') return reply.fail(answer.detail)
  if (answer.kind === 'missing')
    return reply.fail({ code: 'key_missing' }, form.local ? { more: ['X-Max-Age-Ms', answer.ageMsMax] } : {})
  assert(answer.kind === 'value', `the node responded to a get with "${answer.kind}"`)
  const more = valueHeaders(form, answer)
  if (form.json) reply.succeed(jsonValue(form.key, answer), readJsonHeaders, more)
  else reply.succeed(answer.value, isUtf8(answer.value) ? asText : asBytes, more)
}

type ValueAnswer = Extract<KvAnswer, { kind: 'value' }>

/** The headers that describe a value. */
export function valueHeaders(form: ReadForm, { revision, ageMsMax, expiresAtMs }: ValueAnswer): Header[] {
  const headers: Header[] = ['ETag', `"${revision}"`]
  if (form.local) headers.push('X-Max-Age-Ms', ageMsMax)
  if (expiresAtMs !== undefined) headers.push('X-Expires-At', expiresAtMs)
  return headers
}

function jsonValue(key: Buffer, { value, revision, expiresAtMs }: ValueAnswer): Buffer {
  const json = new JsonWriter(key.length + value.length + 128)
  return json
    .ascii('{')
    .key(key)
    .ascii(',')
    .value(value)
    .ascii(',"revision":')
    .whole(revision)
    .expiresAt(expiresAtMs)
    .ascii('}').bytes
}
