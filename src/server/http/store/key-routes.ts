import { type KvResponse, VALUE_BYTES_MAX } from '../../../ports/index.ts'
import { type ReadForm, respondToGet, valueHeaders } from './get-set-responses.ts'
import type { BaseExchange } from '../base-exchange.ts'
import {
  type ResponseShape,
  type Endpoint,
  type Route,
  type Serve,
  jsonResponse,
  s,
  timeout,
  withoutBody
} from '../declaration/index.ts'
import { checkConsistency, checkDatabase, checkKey, checkSeconds, checkTimeout, checkTtl } from '../request/fields.ts'
import { formFields, parseForm, queryBytes, unescapePath } from '../request/form.ts'
import { validateEncoding, wantsJson } from '../request/media.ts'
import { KEY_PATH } from '../paths.ts'
import { RequestError, badRequest } from '../request/request-error.ts'
import { type Revisions, matches, parseRevisions } from './conditions.ts'
import { readKey, setOperation, writeKey } from './one-key.ts'
import { failedCondition } from './transaction-outcomes.ts'
import {
  conflict,
  consistency,
  db,
  deleteResponses,
  keyInQuery,
  readResponses,
  readHeaders,
  timingHeader,
  ttl,
  writeHeaders,
  writtenHeaders,
  writtenSchema
} from './schemas.ts'
import { WAIT_MS_MAX, LongPollRead } from './long-poll-read.ts'

const deleteFields = formFields('key', 'db', 'timeout')
const putFields = formFields(...deleteFields.names, 'ttl')
const getFields = formFields(...deleteFields.names, 'consistency', 'wait')

/** The fields common to all single-key requests. */
interface KeyRequest {
  readonly database: number
  readonly key: Buffer
  readonly timeoutMs: number
}

export const serveKey: Serve = (exchange) => {
  keyRequest(exchange, queryBytes(exchange.pathParameter), queryBytes(exchange.query))
}

/** Wraps a multi-key route so that `/v1/kv?key=…` is served by the single-key handler, like `/v1/kv/{key}`. */
export function unlessOneKey(manyKeys: Route): Route {
  const oneKey = manyKeys.endpoint.startsWith('DELETE') ? withoutBody(serveKey) : serveKey
  return {
    ...manyKeys,
    serve(exchange) {
      if (/(?:^|&)key=/.test(exchange.query)) oneKey(exchange)
      else manyKeys.serve(exchange)
    }
  }
}

const keyInPath = s.string('1 to 1024 bytes, percent-encoded. It may contain slashes.', 'greeting')
const written = (description: string): ResponseShape => ({
  ...jsonResponse(description, writtenSchema),
  headers: writtenHeaders
})

const putRoute = (id: string, endpoint: Endpoint, key: s.Schema): Route => ({
  id,
  endpoint,
  need: 'write',
  summary: 'Set a key',
  fields: {
    key,
    db,
    ttl: s.optionalField(ttl, 'Seconds until the key expires, or `keep`. Without it, the key does not expire.', 60),
    timeout
  },
  headers: writeHeaders,
  body: {
    description:
      'The value, byte for byte, whatever its `Content-Type`. A client that sends all bodies as JSON would store a text with quotes.',
    content: { 'application/octet-stream': s.binary(undefined, 'hello') }
  },
  responses: { 200: written('The value was replaced.'), 201: written('The key is new.'), 412: conflict },
  serve: serveKey
})

/**
 * The routes of `/v1/kv/{key}`. They are used too often to afford schema validation, so `keyRequest` parses their
 * requests by hand, also for the fast path in `fast/`.
 */
export const keyRoutes: Route[] = [
  {
    id: 'getKey',
    endpoint: `GET ${KEY_PATH}`,
    need: 'read',
    summary: 'Get a key, or wait for it to change',
    fields: {
      key: keyInPath,
      db,
      consistency,
      timeout,
      wait: s.optional(
        s.seconds(
          WAIT_MS_MAX,
          'Wait for up to this many seconds (at most 600) while `If-None-Match` matches; without that header, while the key is missing.',
          0.05
        )
      )
    },
    headers: {
      'If-None-Match': s.optional(s.string('Respond with 304 if the key is at this revision. `*`: at any.', '"1"')),
      'If-Match': s.optional(s.string('Respond with 412 if the key is at another revision.', '"1"')),
      ...timingHeader
    },
    responses: {
      ...readResponses,
      304: { description: 'The key is still at that revision.', headers: readHeaders },
      412: conflict
    },
    serve: serveKey
  },
  putRoute('putKey', `PUT ${KEY_PATH}`, keyInPath),
  putRoute('putKeyInQuery', 'PUT /v1/kv', keyInQuery),
  {
    id: 'deleteKey',
    endpoint: `DELETE ${KEY_PATH}`,
    need: 'write',
    summary: 'Delete a key',
    fields: { key: keyInPath, db, timeout },
    headers: writeHeaders,
    responses: deleteResponses,
    serve: withoutBody(serveKey)
  }
]

/**
 * `GET`, `HEAD`, `PUT` and `DELETE` of `/v1/kv/{key}` and `/v1/kv?key=…`
 * @param inPath the key in the path, still escaped. Empty if there is none
 */
export function keyRequest(exchange: BaseExchange, inPath: Buffer, query: Buffer): void {
  const { method } = exchange
  const fields = parseForm(query, method === 'PUT' ? putFields : method === 'DELETE' ? deleteFields : getFields)
  if (fields instanceof RequestError) return exchange.fail(fields.detail)
  const key = keyOf(inPath, fields[0])
  if (key instanceof RequestError) return exchange.fail(key.detail)
  const database = checkDatabase(fields[1])
  if (database instanceof RequestError) return exchange.fail(database.detail)
  const timeoutMs = checkTimeout(fields[2], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof RequestError) return exchange.fail(timeoutMs.detail)
  if (method === 'PUT') put(exchange, { database, key, timeoutMs }, fields[3])
  else if (method === 'DELETE') writeKey(exchange, database, { op: 'delete', key }, timeoutMs)
  else get(exchange, { database, key, timeoutMs }, fields[3], fields[4])
}

function keyOf(inPath: Buffer, inQuery: Buffer | undefined): Buffer | RequestError {
  if (inPath.length === 0) return checkKey(inQuery)
  if (inQuery !== undefined) return badRequest('key', 'comes twice, in the path and in the query')
  const key = unescapePath(inPath, 'key')
  return key instanceof RequestError ? key : checkKey(key)
}

/** Handles `PUT /v1/kv/{key}`. The request body is stored as the value, whatever its `Content-Type` says. */
function put(exchange: BaseExchange, { database, key, timeoutMs }: KeyRequest, ttl: Buffer | undefined): void {
  const expiry = validateEncoding(exchange.header('content-encoding')) ?? checkTtl(ttl)
  if (expiry instanceof RequestError) return exchange.fail(expiry.detail)
  exchange.withBody(VALUE_BYTES_MAX, (value) => {
    writeKey(exchange, database, setOperation(key, value, expiry), timeoutMs)
  })
}

interface ConditionalForm extends ReadForm {
  readonly match: Revisions | undefined
  readonly noneMatch: Revisions | undefined
}

function get(
  exchange: BaseExchange,
  { database, key, timeoutMs }: KeyRequest,
  consistencyText: Buffer | undefined,
  wait: Buffer | undefined
): void {
  const consistency = checkConsistency(consistencyText)
  if (consistency instanceof RequestError) return exchange.fail(consistency.detail)
  const waitMs = wait === undefined ? undefined : checkSeconds('wait', wait, WAIT_MS_MAX)
  if (waitMs instanceof RequestError) return exchange.fail(waitMs.detail)
  const match = parseRevisions(exchange, 'If-Match')
  if (match instanceof RequestError) return exchange.fail(match.detail)
  const noneMatch = parseRevisions(exchange, 'If-None-Match')
  if (noneMatch instanceof RequestError) return exchange.fail(noneMatch.detail)
  const form: ConditionalForm = {
    key,
    json: wantsJson(exchange.header('accept')),
    local: consistency === 'local',
    match,
    noneMatch
  }
  const options = { consistency, timeoutMs, onTrace: exchange.onTrace }
  const respond = (given: KvResponse): void => {
    exchange.run(() => {
      respondConditionally(exchange, form, given)
    })
  }
  exchange.runInOrder(() => {
    if (waitMs === undefined) readKey(exchange.api, database, key, options, respond)
    // Without `If-None-Match`, the known revision is 0 (absent), so the long poll waits until the key exists.
    else new LongPollRead(exchange, { database, key, options, waitMs, known: noneMatch ?? [0] }, respond).start()
  })
}

function respondConditionally(exchange: BaseExchange, form: ConditionalForm, response: KvResponse): void {
  if (response.kind !== 'value') return respondToGet(exchange, form, response)
  if (form.match !== undefined && !matches(form.match, response.revision))
    return exchange.fail(failedCondition(0, form.key, response.revision))
  if (form.noneMatch === undefined || !matches(form.noneMatch, response.revision))
    return respondToGet(exchange, form, response)
  exchange.succeedEmpty(['Cache-Control', 'no-store', ...valueHeaders(form, response)], 304)
}
