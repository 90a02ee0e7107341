/**
 * One key as a line of JSON, with the fields of `gokeydb scan --json` and `db`. `src/client/http/json.ts` has the same
 * fields, but must run in browsers, and takes several times as long without `Buffer`.
 */
import { isUtf8 } from 'node:buffer'
import { harmlessJson } from '../../base/index.js'
import type { Bytes, StoredEntry } from '../database/index.js'
import { KEY_SIZE_BYTES_MAX, VALUE_SIZE_BYTES_MAX } from '../../../protocols/kv/index.js'
import { isObject } from '../http/index.js'
import type { Entry } from './batch.js'

/** JSON needs at most six bytes for one (`\u0000`). The rest is for the names and the numbers. */
export const LINE_BYTES_MAX = 6 * (KEY_SIZE_BYTES_MAX + VALUE_SIZE_BYTES_MAX) + 1024

/** `revision` is what a scan adds. The cluster gives each key a new one. */
const FIELDS: ReadonlySet<string> = new Set(['key', 'keyEncoding', 'value', 'encoding', 'db', 'expiresAt', 'revision'])
/** Of a character above this range, `Buffer.from` would take the low byte for base64. */
const NOT_LATIN1 = /[\u0100-\uffff]/

/** A JSON string. Bytes that are not UTF-8 are written in base64, and followed by the field that says so. */
function fieldText(given: Bytes, encodingField: string): string {
  if (typeof given === 'string') return harmlessJson(given)
  const bytes = Buffer.isBuffer(given) ? given : Buffer.from(given.buffer, given.byteOffset, given.length)
  return isUtf8(bytes) ? harmlessJson(bytes.toString()) : `"${bytes.toString('base64')}","${encodingField}":"base64"`
}

/** The line of `scan --json` and `get --json`. */
export function entryLine({ key, revision, value, type, expiresAtMs }: StoredEntry): string {
  const typeField = type === undefined ? '' : `,"type":"${type}"`
  const valueField = value === undefined ? typeField : `,"value":${fieldText(value, 'encoding')}`
  const expiryField = expiresAtMs === undefined ? '' : `,"expiresAt":${expiresAtMs}`
  return `{"key":${fieldText(key, 'keyEncoding')},"revision":${revision}${valueField}${expiryField}}\n`
}

export const lineOf = ({ database, key, value, expiresAtMs }: Entry): string =>
  `{"key":${fieldText(key, 'keyEncoding')},"value":${fieldText(value, 'encoding')},"db":${database}${
    expiresAtMs === undefined ? '' : `,"expiresAt":${expiresAtMs}`
  }}\n`

/** @returns the bytes, or what is wrong */
function bytesIn(text: unknown, encoding: unknown, field: string, encodingField: string): Buffer | string {
  if (typeof text !== 'string') return `"${field}" ${text === undefined ? 'is missing' : 'must be a string'}`
  if (encoding == null)
    return text.isWellFormed() ? Buffer.from(text) : `"${field}" has half of a surrogate pair, which is not UTF-8`
  if (encoding !== 'base64') return `"${encodingField}" must be "base64", or be left out`
  const bytes = Buffer.from(text, 'base64')
  // Whatever else is not base64 is passed over, so the result is too short.
  const isWhole = text.length % 4 === 0 && bytes.length === Buffer.byteLength(text, 'base64')
  return isWhole && !NOT_LATIN1.test(text) ? bytes : `"${field}" is not base64 with padding`
}

const isWhole = (value: unknown): value is number => Number.isInteger(value) && (value as number) >= 0

export const NOT_JSON = 'it is not JSON'

/** @returns the entry, or what is wrong with the line. That quotes no value */
export function entryIn(line: string): Entry | string {
  let json: unknown
  try {
    json = JSON.parse(line)
  } catch {
    return NOT_JSON
  }
  if (!isObject(json) || Array.isArray(json)) return 'it is not an object with "key" and "value"'
  // A misspelt "expiresAt" would make a key last for ever.
  for (const field in json)
    if (!FIELDS.has(field))
      return `the field ${JSON.stringify(field.slice(0, 40))} is unknown; a line has ${[...FIELDS].join(', ')}`
  const key = bytesIn(json['key'], json['keyEncoding'], 'key', 'keyEncoding')
  if (typeof key === 'string') return key
  const value = bytesIn(json['value'], json['encoding'], 'value', 'encoding')
  if (typeof value === 'string') return value
  const database = json['db'] ?? 0
  if (!isWhole(database)) return '"db" must be a whole number'
  const expiresAtMs = json['expiresAt'] ?? undefined
  if (expiresAtMs !== undefined && !isWhole(expiresAtMs)) return '"expiresAt" must be a whole number of ms since 1970'
  return { database, key, value, expiresAtMs }
}
