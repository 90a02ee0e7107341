import { DecodeError, decodeUtf8 } from '../base/index.js'
import { checkKey, checkValue, refuseTtl } from './fields.js'
import type { FormFields } from './form.js'
import { Refusal, badRequest } from './refusal.js'

const QUOTE = 0x22
const BACKSLASH = 0x5c

/**
 * The maximum number of bytes outside a body's strings: braces, colons, white space, a number. Without this limit, `JSON.parse` could block the whole
 * node: it needs three seconds for six megabytes of brackets (measured). Opening quotes are counted too, so the number of strings is also limited.
 */
const OUTSIDE_STRINGS_BYTES_MAX = 1024

/** A parsed JSON body. JSON has no byte strings, so clients send binary values as base64 with `encoding: "base64"`. These values are decoded here. */
export interface JsonSet {
  readonly key: Buffer
  readonly value: Buffer
}

/** Parses `{"key":…,"value":…[,"encoding":"base64"]}`. Other fields are refused. */
export function parseJsonSet (body: Buffer): JsonSet | Refusal {
  const fields = parseObject(body, ['key', 'value', 'encoding', 'ttl'])
  if (fields instanceof Refusal) return fields
  const key = jsonKey(fields)
  if (key instanceof Refusal) return key
  const text = fields.get('value')
  const encoding = fields.get('encoding')
  const bytes = encoding === undefined ? textBytes('value', text)
    : encoding === 'base64' ? base64Bytes(text)
      : badRequest('encoding', 'must be "base64" or absent')
  if (bytes instanceof Refusal) return bytes
  const value = checkValue(bytes)
  if (value instanceof Refusal) return value
  return fields.has('ttl') ? refuseTtl() : { key, value }
}

/** Parses `{"key":…}`. Other fields are refused. */
export function parseJsonDelete (body: Buffer): Buffer | Refusal {
  const fields = parseObject(body, ['key'])
  return fields instanceof Refusal ? fields : jsonKey(fields)
}

/** Returns the value of each field in `known`, in the order of `known`, as bytes (like `parseForm`). A value is undefined if the field is absent. */
export function parseJsonFields (body: Buffer, known: FormFields): Array<Buffer | undefined> | Refusal {
  const fields = parseObject(body, known.names)
  if (fields instanceof Refusal) return fields
  const values: Array<Buffer | undefined> = []
  for (const name of known.names) {
    const value = fields.get(name)
    const bytes = textBytes(name, typeof value === 'number' ? String(value) : value)
    if (bytes instanceof Refusal) return bytes
    values.push(bytes)
  }
  return values
}

function jsonKey (fields: ReadonlyMap<string, unknown>): Buffer | Refusal {
  const bytes = textBytes('key', fields.get('key'))
  return bytes instanceof Refusal ? bytes : checkKey(bytes)
}

function parseObject (body: Buffer, known: readonly string[]): ReadonlyMap<string, unknown> | Refusal {
  if (!isFlat(body)) return badRequest('body', `has more than ${OUTSIDE_STRINGS_BYTES_MAX} bytes outside its strings; it must be one flat JSON object`)
  let parsed: unknown
  try {
    parsed = JSON.parse(decodeUtf8(body))
  } catch (error) {
    const reason = error instanceof DecodeError || error instanceof SyntaxError ? error.message : String(error)
    return badRequest('body', `is not JSON: ${reason}`)
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    return badRequest('body', 'must be one JSON object')
  }
  const fields = new Map<string, unknown>(Object.entries(parsed))
  for (const name of fields.keys()) {
    if (!known.includes(name)) return badRequest(name, `is not a field of this request; known here: ${known.join(', ')}`)
  }
  return fields
}

/** Whether at most `OUTSIDE_STRINGS_BYTES_MAX` bytes are outside the strings. Does not check the syntax. Linear time. */
function isFlat (body: Buffer): boolean {
  let outside = 0
  for (let at = 0; at < body.length;) {
    const open = body.indexOf(QUOTE, at)
    outside += (open < 0 ? body.length : open + 1) - at
    if (outside > OUTSIDE_STRINGS_BYTES_MAX) return false
    if (open < 0) return true
    at = endOfString(body, open + 1)
  }
  return true
}

/** The end of the string whose first character is at `start`: after its closing quote, or at the end of the body. */
function endOfString (body: Buffer, start: number): number {
  for (let from = start; ;) {
    const quote = body.indexOf(QUOTE, from)
    if (quote < 0) return body.length
    let backslashes = 0
    while (quote - 1 - backslashes >= from && body[quote - 1 - backslashes] === BACKSLASH) backslashes++
    if (backslashes % 2 === 0) return quote + 1
    from = quote + 1
  }
}

/** Encodes a field as UTF-8. Refuses lone surrogates, which have no encoding: `Buffer.from` would silently replace them. */
function textBytes (field: string, text: unknown): Buffer | undefined | Refusal {
  if (text === undefined) return undefined
  if (typeof text !== 'string') return badRequest(field, 'must be a string')
  return text.isWellFormed() ? Buffer.from(text) : badRequest(field, 'has a lone surrogate, which is no text')
}

function base64Bytes (text: unknown): Buffer | undefined | Refusal {
  if (text === undefined) return undefined
  if (typeof text !== 'string') return badRequest('value', 'must be a string')
  const bytes = Buffer.from(text, 'base64')
  // `Buffer.from` skips invalid characters, so the text is validated by encoding the bytes again and comparing.
  return bytes.toString('base64') === text ? bytes : badRequest('value', 'is not base64 (RFC 4648 section 4, with padding)')
}
