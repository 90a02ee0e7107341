import { VALUE_TYPES } from '../../../../protocols/kv/index.ts'
import type { KvErrorDetail } from '../../../base/index.ts'
import {
  KEY_BYTES_MAX,
  type KeyBound,
  SCAN_LIMIT_MAX,
  type ScannedKey,
  type ScanResponse,
  type ScanRequest,
  type StoreOptions
} from '../../../ports/index.ts'
import { type Input, route, s, timeout } from '../declaration/index.ts'
import { errorObject } from '../response/error-status.ts'
import type { Exchange } from '../exchange.ts'
import { badValue } from '../request/fields.ts'
import { RequestError, badRequest, quote } from '../request/request-error.ts'
import { lineHeaders, NDJSON, responsesOverloaded, readJsonHeaders } from '../response/reply.ts'
import { ResponseStream, SharedChunk } from '../response/response-stream.ts'
import { keyLines, keyPage } from './scan-json.ts'
import { unlessOneKey } from './key-routes.ts'
import { type ScanFilter, filterKeys, parseScanFilter } from './scan-filter.ts'
import { consistency, db, entrySchema } from './schemas.ts'
import { admitLongLived } from '../connection/long-lived-requests.ts'

/**
 * The number of keys in a page if `?limit=` is not given. Most streamed scans also read pages of this size internally.
 */
const LIMIT_DEFAULT = 1000
/**
 * The error for a streamed scan over HTTP/1.0, which nginx speaks to upstreams by default. There, a response of unknown
 * length ends by closing the connection, so a crash would look like success.
 */
const streamNeedsChunks = badRequest(
  'Accept',
  `${NDJSON} needs HTTP/1.1, because over HTTP/1.0 a broken scan would look complete; ` +
    'request pages instead, or give nginx "proxy_http_version 1.1;"'
)

const EXPECTED_LIMIT = `an integer from 1 to ${SCAN_LIMIT_MAX}`

/**
 * The query parameters of a scan. The parameter `key`, which reads a single key, is left out and only mentioned in the
 * route's description. If it were declared, generated clients would have to check whether each response is a page or a
 * single value.
 */
const scanFields = {
  timeout,
  consistency,
  db,
  prefix: s.optional(s.bytes('Only keys that begin with these bytes.', 'gr')),
  match: s.optional(s.bytes("Only keys that match this glob pattern, as in Redis' `SCAN`.", 'gr*ing')),
  type: s.optionalField(s.picklist(...VALUE_TYPES), 'Only keys of this type.', 'string'),
  from: s.optional(s.bytes('The lower end of the range, included.', 'a')),
  after: s.optional(s.bytes('The lower end of the range, excluded.', 'a')),
  to: s.optional(s.bytes('The upper end of the range, excluded.', 'z')),
  through: s.optional(s.bytes('The upper end of the range, included.', 'z')),
  reverse: s.optional(s.boolean('From the upper end to the lower one.', true), false),
  order: s.optional(
    s.described(s.picklist('bytes', 'any'), 'Default `bytes`. `any` is faster in database 0.', 'any'),
    'bytes'
  ),
  values: s.optional(s.boolean('Whether keys come with their values. Default true.', false), true),
  limit: s.optionalField(
    s.integerBetween(1, Number.MAX_SAFE_INTEGER, EXPECTED_LIMIT),
    `The most keys of a page (default ${LIMIT_DEFAULT}, at most ${SCAN_LIMIT_MAX}), or of a whole stream (default: all). Keys that \`match\` or \`type\` leave out count too.`,
    1
  ),
  cursor: s.optional(s.string('From the page before, through any node. The other parameters must stay the same.'))
}

const pageSchema = s.namedObject('Page', {
  keys: s.array(entrySchema),
  scanned: s.optional(s.integer('With `match` or `type`: how many keys were examined for this page.')),
  cursor: s.optional(s.string('Requests the next page. Absent on the last one.'))
})

const scanLineSchema = s.namedUnion(
  'ScanLine',
  entrySchema,
  s.object({ cursor: s.string() }, 'The last line, if `limit` was reached before the end.'),
  s.object(
    { error: s.errorDetailSchema, cursor: s.optional(s.string()) },
    'The last line of a scan that failed. The connection is then closed mid-response.'
  )
)

export const scanRoutes = [
  unlessOneKey(
    route({
      id: 'listKeys',
      endpoint: 'GET /v1/kv',
      need: 'read',
      summary: 'List keys',
      description:
        'A key that exists throughout a scan comes exactly once. With `?key=`, this is `GET /v1/kv/{key}` instead, with its parameters and responses.',
      fields: scanFields,
      responses: {
        200: {
          description: 'One page; for `Accept: application/x-ndjson` the whole scan, with a line for each key.',
          content: { 'application/json': pageSchema },
          items: { [NDJSON]: scanLineSchema }
        }
      },
      handle: scan
    })
  )
]

function scan(exchange: Exchange, input: Input<typeof scanFields>): void {
  const isStream = exchange.method === 'GET' && exchange.header('accept')?.toLowerCase().includes(NDJSON) === true
  if (isStream && exchange.request.httpVersion === '1.0') return exchange.fail(streamNeedsChunks.detail)
  const filter = parseScanFilter(input)
  if (filter instanceof RequestError) return exchange.fail(filter.detail)
  const request = parseScanRequest(filter === undefined ? input : { ...input, prefix: filter.prefix }, isStream)
  if (request instanceof RequestError) return exchange.fail(request.detail)
  const options = { timeoutMs: input.timeout, consistency: input.consistency }
  exchange.runInOrder(() => {
    if (isStream) streamScan(exchange, request, filter, options)
    else
      readPage(exchange, request, filter, options, (page, found) =>
        exchange.succeed(keyPage(found, page.cursor, filter && page.keys.length), readJsonHeaders)
      )
  })
}

/** Builds a scan request from the query. For a stream, `limit` counts the keys of all pages. */
function parseScanRequest(input: Input<typeof scanFields>, isStream: boolean): ScanRequest | RequestError {
  const { db: database, prefix, from, after, to, through, reverse, order, values: withValues, cursor } = input
  if (from !== undefined && after !== undefined) return badValue('after', 'absent if there is from', after)
  if (to !== undefined && through !== undefined) return badValue('through', 'absent if there is to', through)
  for (const [field, key] of Object.entries({ after, through })) {
    // The lengths of `after` and `through` are checked here, because the node's error would call these fields `from`
    // and `to`.
    if (key !== undefined && key.length > KEY_BYTES_MAX)
      return badRequest(field, `it has ${key.length} bytes, and no key has more than ${KEY_BYTES_MAX}`)
  }
  const lower = boundOf(from, after)
  const upper = boundOf(through, to)
  if (lower !== undefined && upper !== undefined && Buffer.compare(lower.key, upper.key) > 0) {
    const expected = `at least "${quote(String(from ?? after))}", the lower end of the range (also with reverse=true)`
    return badValue(to === undefined ? 'through' : 'to', expected, upper.key)
  }
  const limit = input.limit ?? (isStream ? Number.MAX_SAFE_INTEGER : LIMIT_DEFAULT)
  if (!isStream && limit > SCAN_LIMIT_MAX) return badValue('limit', EXPECTED_LIMIT, limit)
  return {
    database,
    prefix,
    lower,
    upper,
    reverse,
    order,
    withValues,
    limit,
    cursor: cursor === '' ? undefined : cursor
  }
}

/** Builds one end of a scan's range. An absent or empty key leaves that end unbounded. */
function boundOf(included: Buffer | undefined, excluded: Buffer | undefined): KeyBound | undefined {
  const key = included ?? excluded
  return key === undefined || key.length === 0 ? undefined : { key, isIncluded: included !== undefined }
}

/** Reads one page, and passes it to `use` with those of its keys that pass the filter, unless the request ends first. */
function readPage(
  exchange: Exchange,
  request: ScanRequest,
  filter: ScanFilter | undefined,
  options: StoreOptions,
  use: (page: Extract<ScanResponse, { kind: 'page' }>, found: readonly ScannedKey[]) => void
): void {
  const onPage = exchange.awaitSuccess<ScanResponse>((page) => {
    if (exchange.settled) return
    if (filter === undefined) use(page, page.keys)
    else filterKeys(exchange, page.keys, filter, (found) => use(page, found))
  })
  exchange.api.store.scan(request, options, onPage)
}

/**
 * Streams a complete scan as one response, with a line for each key. The next page is read only when the client has
 * taken the one before.
 */
function streamScan(
  exchange: Exchange,
  request: ScanRequest,
  filter: ScanFilter | undefined,
  options: StoreOptions
): void {
  // Sorted scans of database 0 use the largest pages, because each page queries all partitions.
  const pageLimit = request.database === 0 && request.order === 'bytes' ? SCAN_LIMIT_MAX : LIMIT_DEFAULT
  /** Created when the first page arrives. Until then, a failure is sent as an ordinary error response. */
  let stream: ResponseStream | undefined
  /** The cursor from which the scan continues after the keys written so far. */
  let cursor = request.cursor
  let leftCount = request.limit

  function end(lastLine: object, how: 'complete' | 'broken'): void {
    stream?.writeText(Buffer.from(`${JSON.stringify(lastLine)}\n`).toString('latin1'))
    stream?.end(how)
  }

  function onFail(detail: KvErrorDetail): void {
    const next = detail.code === 'value_lost' ? detail.cursor : undefined
    end({ error: errorObject(detail), cursor: next ?? cursor }, 'broken')
  }

  function readNext(): void {
    if (exchange.settled) return
    readPage(
      exchange,
      { ...request, limit: Math.min(leftCount, pageLimit), cursor },
      filter,
      options,
      (page, found) => {
        stream ??= new ResponseStream(exchange, lineHeaders, { onDrain: readNext, onFail })
        if (found.length > 0 && !stream.write(new SharedChunk(keyLines(found))))
          return exchange.fail(responsesOverloaded)
        cursor = page.cursor
        leftCount -= page.keys.length
        if (cursor === undefined) stream.end('complete')
        else if (leftCount <= 0) end({ cursor }, 'complete')
        // The node may call back synchronously, so without `setImmediate` a long scan could hold up the event loop.
        else if (stream.hasCapacity()) setImmediate(() => exchange.run(readNext))
      }
    )
  }

  // The stop callback is empty, so that a stopping server lets the scan continue until the end of its grace period.
  if (!admitLongLived(exchange, () => {})) return
  exchange.abandonOnDisconnect()
  readNext()
}
