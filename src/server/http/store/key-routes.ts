import { type KvAnswer, VALUE_BYTES_MAX } from '../../../ports/index.js'
import { type ReadForm, answerGet, valueHeaders } from '../answers.js'
import type { BaseExchange } from '../base-exchange.js'
import { checkConsistency, checkDatabase, checkKey, checkSeconds, checkTimeout, checkTtl } from '../fields.js'
import { formFields, parseForm, unescapePath } from '../form.js'
import { encodingProblem, wantsJson } from '../media.js'
import { Refusal, badRequest } from '../refusal.js'
import { type Revisions, matches, revisionsIn } from './conditions.js'
import { readKey, setOperation, writeKey } from './one-key.js'
import { failedCondition } from './outcomes.js'
import { WAIT_MS_MAX, WaitingRead } from './waiting-read.js'

const deleteFields = formFields('key', 'db', 'timeout')
const putFields = formFields(...deleteFields.names, 'ttl')
const getFields = formFields(...deleteFields.names, 'consistency', 'wait')

/** What all requests for one key have. */
interface KeyRequest {
  readonly database: number
  readonly key: Buffer
  readonly timeoutMs: number
}

/** Whether a query has the field `key`. */
export const namesKey = (query: string): boolean => /(?:^|&)key=/.test(query)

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
