import * as v from 'valibot'
import { DATABASE_MAX } from '../../../../protocols/kv/index.ts'
import type { ClearRequest } from '../../../ports/index.ts'
import { type Input, jsonResponse, route, s, timeout } from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { badValue } from '../request/fields.ts'
import { DATABASE_PATH } from '../paths.ts'
import { RequestError, badRequest } from '../request/request-error.ts'
import { rejectConditions } from './conditions.ts'
import { serveKey, unlessOneKey } from './key-routes.ts'
import { consistency, deletedSchema } from './schemas.ts'

const EXPECTED_DATABASE = `an integer from 0 to ${DATABASE_MAX}`

const clearFields = {
  prefix: s.optionalField(
    // `minLength` is only metadata for the OpenAPI document. `parseClearRequest` rejects an empty prefix, with advice
    // on what to do instead.
    v.pipe(s.bytes(), v.metadata({ minLength: 1 })),
    'Delete the keys that begin with these bytes, page by page: this is not atomic.',
    'gr'
  ),
  db: s.optionalField(
    s.expecting(v.union([s.database, s.picklist('all')]), EXPECTED_DATABASE),
    'The database. `all` means every database, and needs `all=true`.',
    7
  ),
  all: s.optional(s.boolean('Delete all keys of `db`, which must be given.', true), false),
  key: s.optional(s.bytes('Delete this key instead.', 'greeting')),
  timeout
}

export const databaseRoutes = [
  unlessOneKey(
    route({
      id: 'deleteKeys',
      endpoint: 'DELETE /v1/kv',
      need: 'read',
      summary: 'Delete the keys with a prefix, or clear a database',
      description:
        'Needs one of `prefix`, `all` and `key`. With `key`, this is the same as `DELETE /v1/kv/{key}`, and takes its parameters.',
      fields: clearFields,
      responses: {
        200: jsonResponse(
          'The keys are gone.',
          s.union(s.object({ deleted: s.integer('How many keys were deleted.') }), deletedSchema)
        )
      },
      handle: clear
    })
  ),
  route({
    id: 'listDatabases',
    endpoint: 'GET /v1/databases',
    need: 'read',
    summary: 'The databases that have keys',
    fields: { timeout },
    responses: {
      200: jsonResponse(
        'Only those of which the client may read all keys, in ascending order.',
        s.object({ databases: s.array(s.object({ db: s.database, keys: s.integer() })) })
      )
    },
    handle(exchange, { timeout: timeoutMs }) {
      exchange.runInOrder(() => {
        exchange.api.keyspace(
          { timeoutMs },
          exchange.awaitSuccess((response) => {
            const databases = response.databases.map(({ database, keyCount }) => ({ db: database, keys: keyCount }))
            exchange.succeedJson(JSON.stringify({ databases }))
          })
        )
      })
    }
  }),
  route({
    id: 'countKeys',
    endpoint: `GET ${DATABASE_PATH}`,
    need: 'read',
    summary: 'The size of a database',
    fields: { db: s.described(s.database, 'The database.', 0), timeout, consistency },
    responses: {
      200: jsonResponse(
        'A key counts for at most 2 s after it has expired.',
        s.object({ db: s.database, keys: s.integer(), bytes: s.integer('Of keys and values.') })
      )
    },
    handle(exchange, { db: database, timeout: timeoutMs, consistency }) {
      exchange.runInOrder(() => {
        exchange.api.store.count(
          database,
          { timeoutMs, consistency },
          exchange.awaitSuccess((response) =>
            exchange.succeedJson(`{"db":${database},"keys":${response.keyCount},"bytes":${response.sizeBytes}}`)
          )
        )
      })
    }
  })
]

function clear(exchange: Exchange, input: Input<typeof clearFields>): void {
  if (input.key !== undefined) return serveKey(exchange) // reached if the name `key` was percent-encoded
  const request = rejectConditions(exchange, 'it needs one key') ?? parseClearRequest(input)
  if (request instanceof RequestError) return exchange.fail(request.detail)
  if (exchange.header('idempotency-key') !== undefined)
    return exchange.fail(badRequest('Idempotency-Key', 'needs one key or an atomic batch').detail)
  if (request.database === 'all' || request.prefix === undefined)
    exchange.act = `clear ${request.database === 'all' ? 'all databases' : `database ${request.database}`}`
  exchange.runInOrder(() => {
    exchange.api.store.clear(
      request,
      { timeoutMs: input.timeout },
      exchange.awaitSuccess((response) => exchange.succeedJson(`{"deleted":${response.keyCount}}`))
    )
  })
}

/**
 * Builds the clear request. A missing or empty field, such as a script's unset variable, never deletes a whole
 * database.
 */
function parseClearRequest({ prefix, db, all: isAll }: Input<typeof clearFields>): ClearRequest | RequestError {
  if (!isAll && (prefix === undefined || prefix.length === 0)) {
    return badRequest(
      'prefix',
      `is ${prefix === undefined ? 'absent' : 'empty'}; name a key or a prefix, or clear a whole database with db=NUMBER&all=true`
    )
  }
  if (isAll && prefix !== undefined) return badRequest('prefix', 'must be absent with all=true')
  if (isAll && db === undefined)
    return badRequest('db', 'is absent; all=true needs the number of a database, or db=all for every database')
  if (db !== 'all') return { database: db ?? 0, prefix }
  return isAll ? { database: 'all' } : badValue('db', EXPECTED_DATABASE, db)
}
