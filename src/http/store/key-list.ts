/** The keys of a scan as JSON. A page has up to 10,000, so this loop is most of what a listing costs once its keys are in memory. */
import type { ScannedKey } from '../../ports/index.js'
import { JsonWriter, Literal } from '../json-writer.js'

const FIRST_KEY = new Literal('{"key":')
const NEXT_KEY = { ',': new Literal('},{"key":'), '\n': new Literal('}\n{"key":') }
const REVISION = new Literal(',"revision":')
const VALUE = new Literal(',"value":')
const EXPIRES_AT = new Literal(',"expiresAt":')
/** What an object has besides its key and value, if it has no escapes and its revision has up to 12 digits. */
const OBJECT_BYTES = 46
const EXPIRY_BYTES = 26

/** Writes `start`, an object for each key with `between` between them, and `end`. */
export function writeKeyList (start: string, keys: readonly ScannedKey[], between: ',' | '\n', end: string): Buffer {
  let sizeBytes = 256 + end.length
  for (const { key, value, expiresAtMs } of keys) sizeBytes += OBJECT_BYTES + key.length + (value?.length ?? 0) + (expiresAtMs === undefined ? 0 : EXPIRY_BYTES)
  const json = new JsonWriter(sizeBytes).ascii(start)
  const nextKey = NEXT_KEY[between]
  let opening = FIRST_KEY
  for (const { key, revision, value, expiresAtMs } of keys) {
    json.literal(opening).string(key, 'keyEncoding').literal(REVISION).whole(revision)
    if (value !== undefined) json.literal(VALUE).string(value, 'encoding')
    if (expiresAtMs !== undefined) json.literal(EXPIRES_AT).whole(expiresAtMs)
    opening = nextKey
  }
  return json.text(keys.length > 0 ? `}${end}` : end).bytes
}
