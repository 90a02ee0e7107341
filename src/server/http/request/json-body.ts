import { DecodeError, decodeText } from '../../../base/index.ts'
import type { Expiry } from '../../../../protocols/kv/index.ts'
import type { BaseExchange } from '../base-exchange.ts'
import { checkKey, checkTtl, checkValue } from './fields.ts'
import type { FormFields } from './form.ts'
import { validateCharset, validateFormat } from './media.ts'
import { RequestError, badRequest } from './request-error.ts'

const QUOTE = 0x22
const BACKSLASH = 0x5c
const COLON = 0x3a
const OPENING_BRACE = 0x7b
const CLOSING_BRACE = 0x7d

/**
 * The maximum number of bytes outside a body's strings: braces, colons, white space, a number. Without this limit,
 * `JSON.parse` could block the whole node: it needs three seconds for six megabytes of brackets (measured). Opening
 * quotes are counted too, so the number of strings is also limited.
 */
const OUTSIDE_STRINGS_BYTES_MAX = 1024

export interface SetRequest {
  readonly key: Buffer
  readonly value: Buffer
  readonly expiry: Expiry | 'keep' | undefined
}

export type JsonFields = Readonly<Record<string, unknown>>

/**
 * Reads and parses a JSON body, also if it is labelled as a form or as text, which is what `curl -d` and `fetch` do.
 * Calls `use`, unless the request is rejected.
 */
export function withJsonBody<Parsed>(
  exchange: BaseExchange,
  sizeBytesMax: number,
  parse: (body: Buffer) => Parsed | RequestError,
  use: (parsed: Parsed) => void
): void {
  const contentType = exchange.header('content-type')
  const error = validateFormat('json', exchange)
  if (error !== undefined) return exchange.fail(error.detail)
  exchange.withBody(sizeBytesMax, (body) => {
    const parsed = validateCharset(contentType, 'json', body) ?? parse(body)
    if (parsed instanceof RequestError) exchange.fail(parsed.detail)
    else use(parsed)
  })
}

/** Parses `{"key":…,"value":…}`, optionally with `keyEncoding`, `encoding` and `ttl`. Other fields are rejected. */
export function parseJsonSet(body: Buffer): SetRequest | RequestError {
  const fields = parseObject(body, ['key', 'value', 'encoding', 'ttl', 'keyEncoding'])
  if (fields instanceof RequestError) return fields
  const key = jsonKey(fields)
  if (key instanceof RequestError) return key
  const value = jsonValue(fields)
  if (value instanceof RequestError) return value
  const expiry = checkTtl(fields.ttl)
  return expiry instanceof RequestError ? expiry : { key, value, expiry }
}

/** Parses `{"key":…}`, optionally with `keyEncoding`. Other fields are rejected. */
export function parseJsonDelete(body: Buffer): Buffer | RequestError {
  const fields = parseObject(body, ['key', 'keyEncoding'])
  return fields instanceof RequestError ? fields : jsonKey(fields)
}

/** Like `parseForm`, for a JSON body. */
export function parseJsonFields(body: Buffer, known: FormFields): Array<Buffer | undefined> | RequestError {
  const fields = parseObject(body, known.names)
  if (fields instanceof RequestError) return fields
  const values: Array<Buffer | undefined> = []
  for (const name of known.names) {
    const value = fields[name]
    const text = typeof value === 'number' || typeof value === 'boolean' ? String(value) : value
    const bytes = encodedBytes(name, text, '', undefined)
    if (bytes instanceof RequestError) return bytes
    values.push(bytes)
  }
  return values
}

export function jsonKey({ key, keyEncoding }: JsonFields): Buffer | RequestError {
  const bytes = encodedBytes('key', key, 'keyEncoding', keyEncoding)
  return bytes instanceof RequestError ? bytes : checkKey(bytes)
}

export function jsonValue({ value, encoding }: JsonFields): Buffer | RequestError {
  if (value === undefined) return badRequest('value', 'is absent; "" is an empty one')
  const bytes = encodedBytes('value', value, 'encoding', encoding)
  return bytes instanceof RequestError ? bytes : checkValue(bytes)
}

/**
 * Converts the JSON string `text` to bytes, decoding it as base64 if `encoding` is `base64`. JSON has no byte strings,
 * so clients send binary keys and values that way. `field` and `encodingField` are the JSON field names, for error
 * messages.
 */
export function encodedBytes(
  field: string,
  text: unknown,
  encodingField: string,
  encoding: unknown
): Buffer | undefined | RequestError {
  if (encoding !== undefined && encoding !== 'base64') return badRequest(encodingField, 'must be "base64" or absent')
  if (text === undefined) return undefined
  if (typeof text !== 'string') return badRequest(field, 'must be a string')
  // `Buffer.from` would silently replace a lone surrogate.
  if (encoding === undefined)
    return text.isWellFormed() ? Buffer.from(text) : badRequest(field, 'has a lone surrogate, which is no text')
  const bytes = Buffer.from(text, 'base64')
  // `Buffer.from` skips invalid characters, so the text is validated by encoding the bytes again and comparing.
  return bytes.toString('base64') === text
    ? bytes
    : badRequest(field, 'is not base64 (RFC 4648 section 4, with padding)')
}

function parseObject(body: Buffer, known: readonly string[]): JsonFields | RequestError {
  if (!isMostlyStrings(body, OUTSIDE_STRINGS_BYTES_MAX)) {
    return badRequest(
      'body',
      `has more than ${OUTSIDE_STRINGS_BYTES_MAX} bytes outside its strings; it must be one flat JSON object`
    )
  }
  return parseJsonObject(body, known)
}

/** Like `parseJson`, for an object without other fields than `known`. */
export function parseJsonObject(body: Buffer, known: readonly string[]): JsonFields | RequestError {
  const parsed = parseJson(body)
  return parsed instanceof RequestError ? parsed : checkObject('body', parsed, known)
}

/** Parses a body, which the caller has checked with `isMostlyStrings`. Returns its value, or a `RequestError`. */
export function parseJson(body: Buffer): unknown {
  try {
    return JSON.parse(decodeText(body))
  } catch (error) {
    const reason = error instanceof DecodeError || error instanceof SyntaxError ? error.message : String(error)
    return badRequest('body', `is not JSON: ${reason}`)
  }
}

/** Parses valid JSON. A property `name` with an integer of 16 or more digits gets them as a string, not rounded. */
export const parseKeepingDigits = (body: Buffer, name: string): unknown =>
  JSON.parse(decodeText(body), (key, value: unknown, { source = '' }: { source?: string } = {}) =>
    key === name && /^-?\d{16,}$/.test(source) ? source : value
  )

/** Rejects what is not an object, and an object with other fields than `known`. */
export function checkObject(field: string, parsed: unknown, known: readonly string[]): JsonFields | RequestError {
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    return badRequest(field, 'must be one JSON object')
  for (const name in parsed) {
    if (!known.includes(name))
      return badRequest(name, `is not a field of this request; known here: ${known.join(', ')}`)
  }
  return parsed as JsonFields
}

/** Parses the elements of the array `field`. An element's error gets its path, such as `checks[2].key`. */
export function parseElements<Item>(
  field: string,
  elements: readonly unknown[],
  parse: (element: unknown, index: number) => Item | RequestError
): Item[] | RequestError {
  const items: Item[] = []
  for (const element of elements) {
    const item = parse(element, items.length)
    if (!(item instanceof RequestError)) items.push(item)
    else if (item.detail.code !== 'bad_request') return item
    else
      return badRequest(`${field}[${items.length}]${item.detail.field.replace(/^(?!$|\[)/, '.')}`, item.detail.reason)
  }
  return items
}

/**
 * Whether at most `outsideBytesMax` bytes of the JSON text `body` lie outside its string literals. Does not check the
 * syntax. Linear time.
 */
export function isMostlyStrings(body: Buffer, outsideBytesMax: number): boolean {
  if (body.length <= outsideBytesMax) return true
  let outside = 0
  for (let at = 0; at < body.length;) {
    const open = body.indexOf(QUOTE, at)
    outside += (open < 0 ? body.length : open + 1) - at
    if (outside > outsideBytesMax) return false
    if (open < 0) return true
    at = endOfString(body, open + 1)
  }
  return true
}

/** Rejects valid JSON in which an object has a name twice. `JSON.parse` silently keeps only the last of them. */
export function rejectRepeatedName(body: Buffer): RequestError | undefined {
  const openObjects: Array<Set<string>> = []
  let stringStart = 0
  let stringEnd = 0
  for (let at = 0; at < body.length; at++) {
    const byte = body[at]
    if (byte === QUOTE) {
      stringStart = at
      stringEnd = endOfString(body, at + 1)
      at = stringEnd - 1
    } else if (byte === COLON) {
      const name = stringAt(body, stringStart, stringEnd)
      const names = openObjects.at(-1)
      if (names?.has(name) === true) return badRequest(name, 'comes twice in one object')
      names?.add(name)
    } else if (byte === OPENING_BRACE) openObjects.push(new Set())
    else if (byte === CLOSING_BRACE) openObjects.pop()
  }
  return undefined
}

/** The text of a valid JSON string, whose quotes are at `start` and before `end`. */
function stringAt(body: Buffer, start: number, end: number): string {
  const text = body.toString('utf8', start + 1, end - 1)
  return text.includes('\\') ? (JSON.parse(`"${text}"`) as string) : text
}

/** The end of the string whose first character is at `start`: after its closing quote, or at the end of the body. */
function endOfString(body: Buffer, start: number): number {
  for (let from = start; ;) {
    const quote = body.indexOf(QUOTE, from)
    if (quote < 0) return body.length
    let backslashes = 0
    while (quote - 1 - backslashes >= from && body[quote - 1 - backslashes] === BACKSLASH) backslashes++
    if (backslashes % 2 === 0) return quote + 1
    from = quote + 1
  }
}
