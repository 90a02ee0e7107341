/**
 * Serializes a scan's keys as JSON. With up to 10,000 keys per page, this is the main cost of listing keys that are in
 * memory.
 */
import { SCANNED_KEY_OVERHEAD_BYTES } from '../../../ports/index.js'
import type { ScannedKey } from '../../../ports/index.js'
import { JsonWriter, JsonLiteral } from '../response/json-writer.js'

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

/** Only pages with at least this many keys are cached. Shorter ones are cheap to serialize. */
const KEPT_KEY_COUNT_MIN = 100
const KEPT_PAGE_COUNT_MAX = 16
/**
 * A scan's page reuses the JSON of a cached page for each key that is the same in both. To find such a key, at most
 * this many keys of the cached page are searched, starting after the last match. A key that is not found is serialized
 * again.
 */
const GAP_KEY_COUNT_MAX = 128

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

/** Serializes the keys as NDJSON, one line for each. */
export function keyLines(keys: readonly ScannedKey[]): Buffer {
  const json = new JsonWriter(sizeGuess(keys))
  for (const found of keys) writeKey(json, found, END_OF_LINE)
  return json.bytes
}

/** Serializes the page of a filtered scan, which has examined `scannedCount` keys. It is not cached. */
export const writeFilteredPage = (
  keys: readonly ScannedKey[],
  cursor: string | undefined,
  scannedCount: number
): Buffer => writePage(keys, `,"scanned":${scannedCount}${pageEnd(cursor)}`, undefined).bytes

const pageEnd = (cursor: string | undefined): string =>
  cursor === undefined ? '}' : `,"cursor":${JSON.stringify(cursor)}}`

interface WrittenPage {
  readonly keys: readonly ScannedKey[]
  readonly bytes: Buffer
  /** The offset in `bytes` at which each key's JSON object begins, followed by the offset at which the list ends. */
  readonly starts: Uint32Array
}

/** Estimates a cached page's memory. Its keys take about as many bytes as its JSON. */
const memoryOf = ({ keys, bytes }: WrittenPage): number =>
  SCANNED_KEY_OVERHEAD_BYTES * keys.length + 2 * bytes.buffer.byteLength

/**
 * Serializes the pages of `GET /v1/kv`, and caches their JSON, so that a repeated listing re-serializes only the
 * changed keys. They are detected by identity: for a listing held in memory, the node returns the same object for a key
 * until that key changes.
 */
export class ScanPageWriter {
  readonly #bytesMax: number
  /** The cached pages, the most recently used first. */
  #kept: WrittenPage[] = []
  /**
   * One sample key from each serialized page, to recognize repeated listings. Only repeated pages are cached, so a long
   * one-off scan evicts nothing.
   */
  readonly #seen = new WeakSet<ScannedKey>()

  /** @param bytesMax the most memory, in bytes, that cached pages of the key list may take */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /**
   * Serializes one page of a scan as JSON. The page may be cached, so the caller must not change the result, nor `keys`
   * afterwards.
   */
  write(keys: readonly ScannedKey[], cursor: string | undefined): Buffer {
    const sample = keys.length < KEPT_KEY_COUNT_MIN ? undefined : keys[keys.length >> 1]
    const before = sample && this.#kept.find((page) => page.keys.includes(sample))
    const page = writePage(keys, pageEnd(cursor), before)
    if (sample === undefined) return page.bytes
    if (before !== undefined || this.#seen.has(sample)) this.#keep(page, before)
    else this.#seen.add(sample)
    return page.bytes
  }

  #keep(page: WrittenPage, replaced: WrittenPage | undefined): void {
    if (memoryOf(page) > this.#bytesMax) return
    let sizeBytes = 0
    this.#kept = [page, ...this.#kept.filter((other) => other !== replaced)].filter(
      (each, at) => at < KEPT_PAGE_COUNT_MAX && (sizeBytes += memoryOf(each)) <= this.#bytesMax
    )
  }
}

/**
 * Serializes one page of keys as JSON.
 * @param end the JSON after the list of keys
 * @param before a cached earlier page. The JSON of the keys that are unchanged since then is copied from it
 */
function writePage(keys: readonly ScannedKey[], end: string, before: WrittenPage | undefined): WrittenPage {
  const json = new JsonWriter(
    before === undefined ? sizeGuess(keys) + end.length : Math.ceil(before.bytes.length * 1.02)
  ).ascii(PAGE_START)
  const starts = new Uint32Array(keys.length + 1)
  for (let at = 0, oldAt = 0; at < keys.length;) {
    const found = keys[at]!
    const first = before === undefined ? -1 : indexNear(before.keys, found, oldAt)
    if (before === undefined || first === -1) {
      starts[at++] = json.size
      writeKey(json, found, END_OF_ITEM)
      continue
    }
    const from = before.starts[first]!
    const shift = json.size - from
    for (oldAt = first; at < keys.length && keys[at] === before.keys[oldAt];)
      starts[at++] = before.starts[oldAt++]! + shift
    // Reuse the JSON of these keys from the cached page. Its last byte is replaced by a comma, because that byte may be
    // the closing bracket of the cached list.
    json.copy(before.bytes.subarray(from, before.starts[oldAt]! - 1)).ascii(',')
  }
  starts[keys.length] = json.size
  return {
    keys,
    starts,
    bytes: json
      .back(keys.length === 0 ? 0 : 1)
      .ascii(']')
      .text(end).bytes
  }
}

function indexNear(keys: readonly ScannedKey[], wanted: ScannedKey, from: number): number {
  for (let at = from, end = Math.min(keys.length, from + GAP_KEY_COUNT_MAX); at < end; at++)
    if (keys[at] === wanted) return at
  return -1
}
