import type { ClearRequest } from '../../../ports/index.js'
import { parseQuery } from '../data-routes.js'
import type { Exchange } from '../exchange.js'
import { checkConsistency, checkDatabase, checkSwitch, checkTimeout } from '../fields.js'
import { formFields } from '../form.js'
import { Refusal, badRequest } from '../refusal.js'
import { MANY_KEYS } from '../request-order.js'
import { refuseConditions } from './conditions.js'

const clearFields = formFields('prefix', 'db', 'all', 'timeout')
const countFields = formFields('timeout', 'consistency')

/** `DELETE /v1/kv?prefix=…`, `DELETE /v1/kv?db=N&all=true` and `DELETE /v1/kv?db=all&all=true` */
export function clear(exchange: Exchange, query: string): void {
  const fields = refuseConditions(exchange, 'it needs one key') ?? parseQuery(query, clearFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  if (exchange.header('idempotency-key') !== undefined)
    return exchange.fail(badRequest('Idempotency-Key', 'needs one key or an atomic batch').detail)
  const request = parseClear(fields)
  if (request instanceof Refusal) return exchange.fail(request.detail)
  const timeoutMs = checkTimeout(fields[3], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  if (request.database === 'all' || request.prefix === undefined)
    exchange.act = `clear ${request.database === 'all' ? 'all databases' : `database ${request.database}`}`
  exchange.runInOrder(MANY_KEYS, () => {
    exchange.api.store.clear(
      request,
      { timeoutMs },
      exchange.awaitAnswer((answer) => {
        if (answer.kind === 'failed') exchange.fail(answer.detail)
        else exchange.succeedJson(`{"deleted":${answer.keyCount}}`)
      })
    )
  })
}

/**
 * No field that is forgotten or empty, such as an unset variable of a script, makes the request delete a whole
 * database.
 */
function parseClear([prefix, db, all]: ReadonlyArray<Buffer | undefined>): ClearRequest | Refusal {
  const isAll = checkSwitch('all', all, false)
  if (isAll instanceof Refusal) return isAll
  if (!isAll && (prefix === undefined || prefix.length === 0)) {
    return badRequest(
      'prefix',
      `is ${prefix === undefined ? 'absent' : 'empty'}; name a key or a prefix, or clear a whole database with db=NUMBER&all=true`
    )
  }
  if (isAll && prefix !== undefined) return badRequest('prefix', 'must be absent with all=true')
  if (isAll && db === undefined)
    return badRequest('db', 'is absent; all=true needs the number of a database, or db=all for every database')
  if (isAll && db?.toString() === 'all') return { database: 'all' }
  const database = checkDatabase(db)
  return database instanceof Refusal ? database : { database, prefix }
}

/** `GET /v1/databases/{db}`: how many keys a database has, and the bytes of its keys and values. */
export function count(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, countFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const database = checkDatabase(exchange.pathParameter)
  if (database instanceof Refusal) return exchange.fail(database.detail)
  const timeoutMs = checkTimeout(fields[0], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  const consistency = checkConsistency(fields[1])
  if (consistency instanceof Refusal) return exchange.fail(consistency.detail)
  exchange.runInOrder(MANY_KEYS, () => {
    exchange.api.store.count(
      database,
      { timeoutMs, consistency },
      exchange.awaitAnswer((answer) => {
        if (answer.kind === 'failed') exchange.fail(answer.detail)
        else exchange.succeedJson(`{"db":${database},"keys":${answer.keyCount},"bytes":${answer.sizeBytes}}`)
      })
    )
  })
}
