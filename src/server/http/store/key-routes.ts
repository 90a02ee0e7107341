import { type KvAnswer, VALUE_BYTES_MAX } from '../../../ports/index.js'
import { type ReadForm, answerGet, valueHeaders } from './get-set-answers.js'
import type { BaseExchange } from '../base-exchange.js'
import {
  type AnswerShape,
  type Endpoint,
  type Route,
  type Serve,
  jsonAnswer,
  s,
  timeout,
  withoutBody
} from '../declaration/index.js'
import { checkConsistency, checkDatabase, checkKey, checkSeconds, checkTimeout, checkTtl } from '../request/fields.js'
import { formFields, parseForm, queryBytes, unescapePath } from '../request/form.js'
import { encodingProblem, wantsJson } from '../request/media.js'
import { KEY_PATH } from '../paths.js'
import { Refusal, badRequest } from '../request/refusal.js'
import { type Revisions, matches, revisionsIn } from './conditions.js'
import { readKey, setOperation, writeKey } from './one-key.js'
import { failedCondition } from './outcomes.js'
import {
  conflict,
  consistency,
  db,
  deleteAnswers,
  keyInQuery,
  readAnswers,
  readHeaders,
  timingHeader,
  ttl,
  writeHeaders,
  writtenHeaders,
  writtenSchema
} from './schemas.js'
import { WAIT_MS_MAX, WaitingRead } from './waiting-read.js'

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

/** Lets a route for many keys leave `/v1/kv?key=…` to the routes here, because that is the same as `/v1/kv/{key}`. */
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

const keyInPath = s.text('1 to 1024 bytes, percent-encoded. It may contain slashes.', 'greeting')
const written = (description: string): AnswerShape => ({
  ...jsonAnswer(description, writtenSchema),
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
    ttl: s.optional(
      s.described(ttl, 'Seconds until the key expires, or `keep`. Without it, the key does not expire.', 60)
    ),
    timeout
  },
  headers: writeHeaders,
  body: {
    description:
      'The value, byte for byte, whatever its `Content-Type`. A client that sends all bodies as JSON would store a text with quotes.',
    content: { 'application/octet-stream': s.binary(undefined, 'hello') }
  },
  answers: { 200: written('The value was replaced.'), 201: written('The key is new.'), 412: conflict },
  serve: serveKey
})

/** These routes are too hot for schema validation. `keyRequest` parses them, also for `fast/`. */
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
      'If-None-Match': s.optional(s.text('Respond with 304 if the key is at this revision. `*`: at any.', '"1"')),
      'If-Match': s.optional(s.text('Respond with 412 if the key is at another revision.', '"1"')),
      ...timingHeader
    },
    answers: {
      ...readAnswers,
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
    answers: deleteAnswers,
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
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const key = keyOf(inPath, fields[0])
  if (key instanceof Refusal) return exchange.fail(key.detail)
  const database = checkDatabase(fields[1])
  if (database instanceof Refusal) return exchange.fail(database.detail)
  const timeoutMs = checkTimeout(fields[2], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  if (method === 'PUT') put(exchange, { database, key, timeoutMs }, fields[3])
  else if (method === 'DELETE') writeKey(exchange, database, { op: 'delete', key }, timeoutMs)
  else get(exchange, { database, key, timeoutMs }, fields[3], fields[4])
}

function keyOf(inPath: Buffer, inQuery: Buffer | undefined): Buffer | Refusal {
  if (inPath.length === 0) return checkKey(inQuery)
  if (inQuery !== undefined) return badRequest('key', 'comes twice, in the path and in the query')
  const key = unescapePath(inPath, 'key')
  return key instanceof Refusal ? key : checkKey(key)
}

/** The body is the value, whatever its `Content-Type` says. */
function put(exchange: BaseExchange, { database, key, timeoutMs }: KeyRequest, ttl: Buffer | undefined): void {
  const expiry = encodingProblem(exchange.header('content-encoding')) ?? checkTtl(ttl)
  if (expiry instanceof Refusal) return exchange.fail(expiry.detail)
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
  if (consistency instanceof Refusal) return exchange.fail(consistency.detail)
  const waitMs = wait === undefined ? undefined : checkSeconds('wait', wait, WAIT_MS_MAX)
  if (waitMs instanceof Refusal) return exchange.fail(waitMs.detail)
  const match = revisionsIn(exchange, 'If-Match')
  if (match instanceof Refusal) return exchange.fail(match.detail)
  const noneMatch = revisionsIn(exchange, 'If-None-Match')
  if (noneMatch instanceof Refusal) return exchange.fail(noneMatch.detail)
  const form: ConditionalForm = {
    key,
    json: wantsJson(exchange.header('accept')),
    local: consistency === 'local',
    match,
    noneMatch
  }
  const options = { consistency, timeoutMs, onTrace: exchange.onTrace }
  const answer = (given: KvAnswer): void => {
    exchange.run(() => {
      answerConditionally(exchange, form, given)
    })
  }
  exchange.runInOrder(key, () => {
    if (waitMs === undefined) readKey(exchange.api, database, key, options, answer)
    // Without `If-None-Match`, the client waits for the key to exist.
    else new WaitingRead(exchange, { database, key, options, waitMs, known: noneMatch ?? [0] }, answer).start()
  })
}

function answerConditionally(exchange: BaseExchange, form: ConditionalForm, answer: KvAnswer): void {
  if (answer.kind !== 'value') return answerGet(exchange, form, answer)
  if (form.match !== undefined && !matches(form.match, answer.revision))
    return exchange.fail(failedCondition(0, form.key, answer.revision))
  if (form.noneMatch === undefined || !matches(form.noneMatch, answer.revision))
    return answerGet(exchange, form, answer)
  exchange.succeedEmpty(['Cache-Control', 'no-store', ...valueHeaders(form, answer)], 304)
}
