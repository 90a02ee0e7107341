import { parseBoolean, viewOf } from '../../../base/index.ts'
import { RequestError, badRequest } from './request-error.ts'

/**
 * Parses `application/x-www-form-urlencoded` (WHATWG URL standard, "application/x-www-form-urlencoded parsing") to
 * bytes. `+` is a space, `%XX` a byte, and any other byte is itself. Unlike the standard, this parser returns bytes
 * instead of text, and it is strict: a malformed escape, an unknown name, a name that comes twice and a pair without
 * `=` are rejected. Empty pairs (`a=1&&b=2&`) are skipped.
 */

const AMPERSAND = 0x26
const EQUALS = 0x3d
const OPENING_BRACE = 0x7b
const PERCENT = 0x25
const PLUS = 0x2b
const SPACE = 0x20
/** Up to this many bytes, a plain loop searches faster than one call of `Buffer.indexOf`. */
const SEARCHED_BYTES_MAX = 32
/**
 * `endOfPlain` scans at most this many bytes. Up to this length, its loop is faster than three calls of
 * `Buffer.indexOf`.
 */
const PLAIN_BYTES_MAX = 256

const NO_DIGIT = 0xff

/** A lookup table from a byte to its value as a hex digit, or `NO_DIGIT`. */
const hexDigits = new Uint8Array(256).fill(NO_DIGIT)
for (let digit = 0; digit < 16; digit++) {
  const text = digit.toString(16)
  hexDigits[text.charCodeAt(0)] = digit
  hexDigits[text.toUpperCase().charCodeAt(0)] = digit
}

/** The field names that a URL-encoded form (a query string or a request body) may contain. */
export interface FormFields {
  readonly names: readonly string[]
  readonly nameBytes: readonly Buffer[]
}

export function formFields(...names: string[]): FormFields {
  return { names, nameBytes: names.map((name) => Buffer.from(name)) }
}

/**
 * Parses a URL-encoded form. Returns the value of each of `fields`, in their order. A value is undefined if the field
 * is absent. Values without escapes are views of `form`. The time is linear in the size of `form`.
 * @param takeRepeatable is called first with each field. If it returns true, it has consumed the field, which is then
 * left out of the result, and may occur more than once
 */
export function parseForm(
  form: Buffer,
  fields: FormFields,
  takeRepeatable?: (name: string, value: Buffer) => boolean
): Array<Buffer | undefined> | RequestError {
  // `curl -d` labels every body as a form, even JSON. No field name begins with a brace, so this check rejects no valid
  // form.
  if (form[0] === OPENING_BRACE)
    return badRequest('form', 'looks like JSON; send JSON as the body, with "content-type: application/json"')
  const values: Array<Buffer | undefined> = []
  for (let index = 0; index < fields.names.length; index++) values.push(undefined)
  let end = 0
  let memory: ArrayBufferLike | undefined
  for (let start = 0; start < form.length; start = end + 1) {
    const plainEnd = endOfPlain(form, start)
    end = indexOf(form, AMPERSAND, plainEnd)
    if (end < 0) end = form.length
    if (end === start) continue
    const equals = indexOf(form, EQUALS, start)
    if (equals < 0 || equals >= end)
      return badRequest(form.toString('utf8', start, Math.min(end, start + 256)), 'has no "="')
    const index = findField(form, start, equals, fields)
    if (index instanceof RequestError) return index
    const name = fields.names[index]!
    if (values[index] !== undefined) return badRequest(name, 'comes twice')
    const raw = viewOf((memory ??= form.buffer), form.byteOffset + equals + 1, end - equals - 1)
    const value = plainEnd === end ? raw : unescapeForm(raw, name)
    if (value instanceof RequestError) return value
    if (takeRepeatable?.(name, value) !== true) values[index] = value
  }
  return values
}

/**
 * Skips the bytes from `start` that need no URL decoding, and returns the offset at which it stopped: at or before the
 * first `&`, `%` or `+`. For a short field, that is usually the field's end.
 */
function endOfPlain(form: Buffer, start: number): number {
  const end = Math.min(form.length, start + PLAIN_BYTES_MAX)
  let at = start
  while (at < end && form[at]! > PLUS) at++ // `+` has the highest code of `&`, `%` and `+`
  return at
}

function findField(form: Buffer, start: number, end: number, fields: FormFields): number | RequestError {
  for (let index = 0; index < fields.nameBytes.length; index++)
    if (isAt(form, start, end, fields.nameBytes[index]!)) return index
  const decoded = unescapeForm(form.subarray(start, end), 'field name')
  if (decoded instanceof RequestError) return decoded
  return fieldIndex(decoded.toString('utf8'), fields)
}

export function fieldIndex(name: string, { names }: FormFields): number | RequestError {
  const index = names.indexOf(name)
  return index >= 0 ? index : badRequest(name, `is not a field of this request; known here: ${names.join(', ')}`)
}

function isAt(bytes: Buffer, start: number, end: number, name: Buffer): boolean {
  if (end - start !== name.length) return false
  for (let at = 0; at < name.length; at++) if (bytes[start + at] !== name[at]) return false
  return true
}

/**
 * Decodes one name or value. Returns `raw` itself if it has no escapes, otherwise a new buffer.
 * @param plus the byte that `+` stands for
 */
function unescapeForm(raw: Buffer, field: string, plus = SPACE): Buffer | RequestError {
  const firstPercent = indexOf(raw, PERCENT, 0)
  if (firstPercent < 0 && indexOf(raw, PLUS, 0) < 0) return raw
  const size = raw.length
  let percents = 0
  for (let at = firstPercent < 0 ? size : firstPercent; at < size; at++) if (raw[at] === PERCENT) percents++
  // This is the exact size if every `%` begins a well-formed escape. Otherwise, the loop below rejects `raw`.
  const decoded = Buffer.allocUnsafe(Math.max(0, size - percents * 2))
  let length = 0
  for (let at = 0; at < size; at++) {
    const byte = raw[at]!
    if (byte === PERCENT) {
      const high = at + 2 < size ? hexDigits[raw[at + 1]!]! : NO_DIGIT
      const low = at + 2 < size ? hexDigits[raw[at + 2]!]! : NO_DIGIT
      if (high === NO_DIGIT || low === NO_DIGIT) {
        return badRequest(field, `malformed escape "${raw.toString('latin1', at, at + 3)}" at byte ${at}`)
      }
      decoded[length++] = high * 16 + low
      at += 2
    } else {
      decoded[length++] = byte === PLUS ? plus : byte
    }
  }
  return decoded
}

/** Decodes a part of a URL's path, in which `+` is itself. */
export const unescapePath = (raw: Buffer, field: string): Buffer | RequestError => unescapeForm(raw, field, PLUS)

/** Like `Buffer.indexOf`, but quicker if the byte is near or the buffer is short, as with names and keys. */
function indexOf(bytes: Buffer, byte: number, start: number): number {
  const end = Math.min(bytes.length, start + SEARCHED_BYTES_MAX)
  for (let at = start; at < end; at++) if (bytes[at] === byte) return at
  return end === bytes.length ? -1 : bytes.indexOf(byte, end)
}

/**
 * Parses a query that node:http has read as text. node:http only accepts ASCII there, so each character is one byte.
 */
export function parseQuery(query: string, known: FormFields): Array<Buffer | undefined> | RequestError {
  return parseForm(queryBytes(query), known)
}

export function queryBytes(query: string): Buffer {
  return Buffer.from(query, 'latin1')
}

/**
 * Whether a query has a field such as `?verbose`, which needs no value, and does not set it to false. The rest of the
 * query may be anything.
 */
export const hasQueryFlag = (query: string, name: string): boolean =>
  query
    .split('&')
    .some(
      (pair) => pair === name || (pair.startsWith(`${name}=`) && parseBoolean(pair.slice(name.length + 1)) !== false)
    )
