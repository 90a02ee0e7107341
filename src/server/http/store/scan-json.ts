/** Serializes a scan's keys as JSON. */
import type { ScannedKey } from '../../../ports/index.ts'
import { JsonWriter, JsonLiteral } from '../response/json-writer.ts'

const KEY = new JsonLiteral('{"key":')
const REVISION = new JsonLiteral(',"revision":')
const VALUE = new JsonLiteral(',"value":')
const EXPIRES_AT = new JsonLiteral(',"expiresAt":')
const END_OF_ITEM = new JsonLiteral('},')
const END_OF_LINE = new JsonLiteral('}\n')
const PAGE_START = '{"keys":['
/** The JSON overhead per entry besides its key and value, assuming no escapes and a revision of up to 12 digits. */
const OBJECT_BYTES = 46
const EXPIRY_BYTES = 26

function sizeGuess(keys: readonly ScannedKey[]): number {
  let sizeBytes = 256
  for (const { key, value, expiresAtMs } of keys)
    sizeBytes += OBJECT_BYTES + key.length + (value?.length ?? 0) + (expiresAtMs === undefined ? 0 : EXPIRY_BYTES)
  return sizeBytes
}

function writeKey(json: JsonWriter, { key, revision, value, type, expiresAtMs }: ScannedKey, end: JsonLiteral): void {
  json.literal(KEY).string(key, 'keyEncoding').literal(REVISION).integer(revision)
  if (value !== undefined) json.literal(VALUE).string(value, 'encoding')
  else if (type !== undefined) json.ascii(`,"type":"${type}"`)
  if (expiresAtMs !== undefined) json.literal(EXPIRES_AT).integer(expiresAtMs)
  json.literal(end)
}

export function keyLines(keys: readonly ScannedKey[]): Buffer {
  const json = new JsonWriter(sizeGuess(keys))
  for (const found of keys) writeKey(json, found, END_OF_LINE)
  return json.bytes
}

/** Serializes one page. @param scannedCount for a filtered scan, how many keys it has examined */
export function keyPage(keys: readonly ScannedKey[], cursor: string | undefined, scannedCount?: number): Buffer {
  const rest = JSON.stringify({ scanned: scannedCount, cursor })
  const json = new JsonWriter(sizeGuess(keys) + rest.length).ascii(PAGE_START)
  for (const found of keys) writeKey(json, found, END_OF_ITEM)
  return json.back(keys.length === 0 ? 0 : 1).text(rest === '{}' ? ']}' : `],${rest.slice(1)}`).bytes
}
