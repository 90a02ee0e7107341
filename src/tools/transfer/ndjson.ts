/**
 * Converts keys to and from NDJSON, one line each. A line has the fields of `gokeydb scan --json`, plus `db`.
 * `src/client/http/json.ts` handles the same fields, but is not reused here: it must run in browsers, so it cannot use
 * `Buffer`, and is several times slower.
 */
import { isUtf8 } from 'node:buffer'
import { toTerminalSafeJson, validateUnixTimeMs, orElse } from '../../base/index.ts'
import type { Bytes, StoredEntry } from '../../client/database/index.ts'
import {
  decodeElements,
  GROUP_ELEMENTS,
  isStreamElement,
  KEY_SIZE_BYTES_MAX,
  TREE_RECORD_SIZE_BYTES_MAX,
  VALUE_TYPES
} from '../../../protocols/kv/index.ts'
import type { CollectionType, Element, Part } from '../../../protocols/kv/index.ts'
import { isObject } from '../../client/http/index.ts'
import type { JsonObject } from '../../client/http/index.ts'
import type { Elements, Entry } from './import-batch.ts'

/** The largest key and value with a six-byte escape for each byte, and 1 KiB for the other fields. */
export const LINE_BYTES_MAX = 6 * (KEY_SIZE_BYTES_MAX + TREE_RECORD_SIZE_BYTES_MAX) + 1024

/** The fields of a string's line. `revision` comes from `scan --json`, and is ignored. */
const FIELDS: ReadonlySet<string> = new Set(['key', 'keyEncoding', 'value', 'encoding', 'db', 'expiresAt', 'revision'])
const HISTORY_FIELDS = ['lastId', 'maxDeletedId', 'addedCount'] as const
const COLLECTION_FIELDS: ReadonlySet<string> = new Set([
  'key',
  'keyEncoding',
  'type',
  'elements',
  'encoding',
  'part',
  'more',
  'db',
  'expiresAt',
  ...HISTORY_FIELDS
])
/** The JSON form of an element of each collection type, as shown in error messages. */
const SHAPES: Readonly<Record<CollectionType, string>> = {
  hash: '["field", "value"]',
  list: 'a string',
  set: 'a string',
  zset: '["member", score]',
  stream: '["1-0", "field", "value", ...]'
}
const STREAM_ID = /^\d{1,20}-\d{1,20}$/
const NOT_ASCII = /[\x80-\xff]/
/** Detects characters above Latin-1, of which the base64 decoder of `Buffer.from` would silently use the low byte. */
const NOT_LATIN1 = /[\u0100-\uffff]/

/** Formats bytes as a field's value. If they are not UTF-8, in base64 and followed by `encodingField`. */
function fieldText(given: Bytes, encodingField: string): string {
  if (typeof given === 'string') return toTerminalSafeJson(given)
  const bytes = Buffer.isBuffer(given) ? given : Buffer.from(given.buffer, given.byteOffset, given.length)
  return isUtf8(bytes)
    ? toTerminalSafeJson(bytes.toString())
    : `"${bytes.toString('base64')}","${encodingField}":"base64"`
}

/** Formats a key as one line of JSON, as `scan --json` and `get --json` print it. */
export function entryLine({ key, revision, value, type, expiresAtMs }: StoredEntry): string {
  const typeField = type === undefined ? '' : `,"type":"${type}"`
  const valueField = value === undefined ? typeField : `,"value":${fieldText(value, 'encoding')}`
  const expiryField = expiresAtMs === undefined ? '' : `,"expiresAt":${expiresAtMs}`
  return `{"key":${fieldText(key, 'keyEncoding')},"revision":${revision}${valueField}${expiryField}}\n`
}

export const formatLine = ({ database, key, value, expiresAtMs, part }: Entry): string =>
  `{"key":${fieldText(key, 'keyEncoding')},${part === undefined ? `"value":${fieldText(value, 'encoding')}` : partFields(value, part)},"db":${database}${
    expiresAtMs === undefined ? '' : `,"expiresAt":${expiresAtMs}`
  }}\n`

/** Validators for the fields of a collection element that are never written in base64, by kind of field. */
const PLAIN_WORDS = {
  score: (word: unknown) => Number.isFinite(word) || word === 'inf' || word === '-inf',
  id: (word: unknown) => isStreamId(word),
  number: Number.isSafeInteger,
  tag: () => true
} as const

/** The kind of a collection element's field at index `at`. Undefined if that field may hold arbitrary bytes. */
function classifyWord(
  type: CollectionType,
  [first]: readonly unknown[],
  at: number
): keyof typeof PLAIN_WORDS | undefined {
  if (type !== 'stream') return type === 'zset' && at === 1 ? 'score' : undefined
  const words = GROUP_ELEMENTS.get(first)
  if (at === 0) return words === undefined ? 'id' : 'tag'
  const kind = words && Object.values(words)[at - 1]
  return kind === 'name' ? undefined : kind
}

function partFields(value: Uint8Array, { type, number, isLast }: Part): string {
  const elements = decodeElements(value)
  const history = type === 'stream' && isLast ? elements.pop() : undefined
  const isText = elements.every((words) =>
    words.every((word) => !NOT_ASCII.test(word) || isUtf8(Buffer.from(word, 'latin1')))
  )
  const wordText = (word: string, at: number, words: Element): string => {
    const kind = classifyWord(type, words, at)
    if (kind !== undefined) return kind === 'number' || (kind === 'score' && !word.endsWith('inf')) ? word : `"${word}"`
    return toTerminalSafeJson(Buffer.from(word, 'latin1').toString(isText ? 'utf8' : 'base64'))
  }
  const texts = elements.map((words) =>
    words.length === 1 ? wordText(words[0]!, 0, words) : `[${words.map(wordText).join(',')}]`
  )
  return [
    `"type":"${type}"`,
    (number > 0 || !isLast) && `"part":${number}`,
    !isLast && '"more":true',
    `"elements":[${texts.join(',')}]`,
    !isText && '"encoding":"base64"',
    history !== undefined && `"lastId":"${history[0]}","maxDeletedId":"${history[1]}","addedCount":${history[2]}`
  ]
    .filter((field) => field !== false)
    .join(',')
}

/** Decodes a field by its encoding field. @returns the bytes, or an error message */
function parseBytes(text: unknown, encoding: unknown, field: string, encodingField: string): Buffer | string {
  if (typeof text !== 'string') return `"${field}" ${text === undefined ? 'is missing' : 'must be a string'}`
  if (encoding == null)
    return text.isWellFormed() ? Buffer.from(text) : `"${field}" has half of a surrogate pair, which is not UTF-8`
  if (encoding !== 'base64') return `"${encodingField}" must be "base64", or be left out`
  const bytes = Buffer.from(text, 'base64')
  // Validates the base64 by its length: the decoder skips invalid characters, which makes the result too short.
  const isComplete = text.length % 4 === 0 && bytes.length === Buffer.byteLength(text, 'base64')
  return isComplete && !NOT_LATIN1.test(text) ? bytes : `"${field}" is not base64 with padding`
}

const isComplete = (value: unknown): value is number => Number.isInteger(value) && (value as number) >= 0

function parseElement(json: unknown, type: CollectionType, encoding: unknown): Element | string {
  const given = type === 'list' || type === 'set' ? [json] : Array.isArray(json) ? (json as unknown[]) : []
  const groupWords = type === 'stream' ? GROUP_ELEMENTS.get(given[0]) : undefined
  const shape = groupWords ? `["${String(given[0])}", ${Object.keys(groupWords).join(', ')}]` : SHAPES[type]
  const wrong = `an element of a ${type} must be ${shape}`
  const { length } = given
  if (type === 'stream' ? !isStreamElement(given) : length !== 2 && (type === 'hash' || type === 'zset')) return wrong
  const words: string[] = []
  for (const [at, word] of given.entries()) {
    const kind = classifyWord(type, given, at)
    if (kind !== undefined) {
      if (!PLAIN_WORDS[kind](word)) return wrong
      words.push(String(word))
      continue
    }
    const bytes = typeof word === 'string' ? parseBytes(word, encoding, 'elements', 'encoding') : wrong
    if (typeof bytes === 'string') return bytes
    words.push(bytes.toString('latin1'))
  }
  return words
}

const isStreamId = (value: unknown): value is string => typeof value === 'string' && STREAM_ID.test(value)

export interface CollectionLine extends Elements {
  /** A large collection spans several lines. This is the index of this line among them, from 0. */
  readonly number: number
}

function parseCollection(json: JsonObject, place: Omit<Entry, 'value'>): CollectionLine | string {
  const type = VALUE_TYPES.find((each) => each === json['type'])
  if (type === undefined || type === 'string') return `"type" must be one of ${VALUE_TYPES.slice(1).join(', ')}`
  const { elements: given, part: number = 0, more = false, lastId, maxDeletedId = '0-0', addedCount } = json
  if (!Array.isArray(given)) return '"elements" must be a list'
  if (!isComplete(number) || typeof more !== 'boolean') return '"part" must be an integer, and "more" true or false'
  const hasHistory = type === 'stream' && !more
  if (given.length === 0 && !hasHistory) return '"elements" must not be empty'
  if (
    hasHistory
      ? !(isStreamId(lastId) && isStreamId(maxDeletedId) && isComplete(addedCount))
      : HISTORY_FIELDS.some((field) => field in json)
  )
    return 'the last line of a stream, and no other, has "lastId" and "addedCount", and may have "maxDeletedId"'
  const elements: Element[] = []
  for (const each of given) {
    const element = parseElement(each, type, json['encoding'])
    if (typeof element === 'string') return element
    elements.push(element)
  }
  const history = hasHistory ? [lastId, maxDeletedId, addedCount].map(String) : undefined
  return { ...place, type, elements, history, number, isFirst: number === 0, isLast: !more }
}

export const NOT_JSON = 'it is not JSON'

/** @returns a line's entry, or an error message, which never quotes a value */
export function parseEntry(line: string): Entry | CollectionLine | string {
  const json = orElse(undefined, (): unknown => JSON.parse(line))
  if (json === undefined) return NOT_JSON
  if (!isObject(json) || Array.isArray(json)) return 'it is not an object with "key" and "value"'
  const isCollection = json['type'] !== undefined
  if (isCollection && !('elements' in json))
    return 'it has a "type" but no "elements"; "gokeydb export" writes them, and a scan does not'
  const fields = isCollection ? COLLECTION_FIELDS : FIELDS
  // Unknown fields are errors: with a misspelt "expiresAt", a key would never expire.
  for (const field in json)
    if (!fields.has(field))
      return `the field ${JSON.stringify(field.slice(0, 40))} is unknown; a line has ${[...fields].join(', ')}`
  const key = parseBytes(json['key'], json['keyEncoding'], 'key', 'keyEncoding')
  if (typeof key === 'string') return key
  const database = json['db'] ?? 0
  if (!isComplete(database)) return '"db" must be an integer'
  const expiresAtMs = json['expiresAt'] ?? undefined
  if (expiresAtMs !== undefined && !isComplete(expiresAtMs)) return '"expiresAt" must be an integer (Unix time in ms)'
  const timeError = expiresAtMs === undefined ? undefined : validateUnixTimeMs(expiresAtMs)
  if (timeError !== undefined) return `"expiresAt" ${timeError}`
  if (isCollection) return parseCollection(json, { database, key, expiresAtMs })
  const value = parseBytes(json['value'], json['encoding'], 'value', 'encoding')
  return typeof value === 'string' ? value : { database, key, value, expiresAtMs }
}
