/** The routes with which administrators manage the tokens of clients (`docs/reference/security.md`). */
import { isOwnSecret, newSecret } from '../access/index.js'
import type { KvErrorDetail } from '../../base/index.js'
import type { MapToken } from '../../../protocols/cluster/index.js'
import { parseQuery } from './data-routes.js'
import type { Exchange } from './exchange.js'
import { badValue, checkDatabase, checkSeconds, checkTimeout } from './fields.js'
import { formFields } from './form.js'
import { checkObject, parseJson } from './json-body.js'
import { charsetProblem, onlyFormatProblem } from './media.js'
import { Refusal, badRequest, quote } from './refusal.js'
import { readJsonHeaders } from './reply.js'
import { toJson } from './report-routes.js'

const BODY_BYTES_MAX = 16 * 1024
/** A hundred years. */
const TTL_MS_MAX = 36_500 * 86_400_000
const createFields = formFields('timeout')
const revokeFields = formFields('name', 'timeout')

type Asked = Omit<MapToken, 'hash' | 'createdAtMs' | 'expiresAtMs'> & { readonly ttlMs: number | undefined }

const rightsOf = ({
  isAdmin,
  read,
  write,
  databases
}: Pick<MapToken, 'isAdmin' | 'read' | 'write' | 'databases'>): object => ({
  admin: isAdmin,
  read,
  write,
  db: databases
})

const described = (token: MapToken, nowMs: number): object => ({
  name: token.name,
  ...rightsOf(token),
  createdAt: token.createdAtMs,
  expiresAt: token.expiresAtMs,
  expired: (token.expiresAtMs ?? Infinity) <= nowMs
})

/** The cluster's time, in ms since 1970. */
export const timeMsOf = ({ shared }: Exchange): number => Math.round(shared.options.timeMs?.() ?? 0)

/**
 * `GET /v1/rights`: who the asking client is, and what it may do. No listing is filtered, so a client with a limited
 * token needs this to find its keys.
 */
export function ownRights(exchange: Exchange): void {
  const { name, rights } = exchange.principal
  exchange.succeedJson(toJson({ name, ...rightsOf(rights) }))
}

/** `GET /v1/tokens`: all tokens as this node knows them, without their secrets. */
export function listTokens(exchange: Exchange): void {
  const list = exchange.api.accessList()
  if (list === undefined) return exchange.fail({ code: 'not_ready', reason: 'it belongs to no cluster yet' })
  exchange.succeedJson(toJson({ tokens: (list.tokens ?? []).map((token) => described(token, timeMsOf(exchange))) }))
}

/** `POST /v1/tokens`: makes a token. Only this answer has its secret. The body is JSON, as for a batch. */
export function createToken(exchange: Exchange, query: string): void {
  const fields =
    onlyFormatProblem('json', exchange.header('content-type'), exchange.header('content-encoding')) ??
    parseQuery(query, createFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const timeoutMs = checkTimeout(fields[0], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  exchange.withBody(BODY_BYTES_MAX, (body) => {
    const asked = charsetProblem(exchange.header('content-type'), 'json', body) ?? parseToken(body)
    if (asked instanceof Refusal) return exchange.fail(asked.detail)
    const { ttlMs, ...rest } = asked
    const { secret, hash } = newSecret()
    const createdAtMs = timeMsOf(exchange)
    const token: MapToken = {
      ...rest,
      hash,
      createdAtMs,
      expiresAtMs: ttlMs === undefined ? undefined : createdAtMs + ttlMs
    }
    exchange.act = `create the token ${quote(token.name)} ${JSON.stringify({ ...rightsOf(token), ttlMs })}`
    exchange.runInOrder(undefined, () => {
      exchange.api.changeTokens(
        { kind: 'add', token },
        { timeoutMs },
        exchange.awaitAnswer((failure: KvErrorDetail | undefined) => {
          if (failure === undefined)
            exchange.succeed(toJson({ token: secret, ...described(token, createdAtMs) }), readJsonHeaders, [], 201)
          else if (failure.code !== 'change_unknown') exchange.fail(failure)
          else
            exchange.fail({
              ...failure,
              reason: `${failure.reason}; if the token appears in the list, nobody has its secret, so revoke it`
            })
        })
      )
    })
  })
}

/** The node checks the name and the rights. Only the types are checked here. */
function parseToken(body: Buffer): Asked | Refusal {
  const parsed = parseJson(body)
  const fields =
    parsed instanceof Refusal ? parsed : checkObject('body', parsed, ['name', 'read', 'write', 'admin', 'db', 'ttl'])
  if (fields instanceof Refusal) return fields
  const { name, admin: isAdmin = false, ttl } = fields
  if (typeof name !== 'string') return badValue('name', 'a string', name)
  if (isOwnSecret(name))
    return badRequest('name', 'looks like a secret, but names are stored and shown; choose another, such as "web"')
  if (typeof isAdmin !== 'boolean') return badValue('admin', 'true or false', isAdmin)
  const read = listOf('read', fields['read'], patternIn)
  if (read instanceof Refusal) return read
  const write = listOf('write', fields['write'], patternIn)
  if (write instanceof Refusal) return write
  const databases = listOf('db', fields['db'], (_field, each) => checkDatabase(each))
  if (databases instanceof Refusal) return databases
  // A list that a program has computed may be empty by mistake, and must not give the token all databases.
  if (fields['db'] !== undefined && databases.length === 0)
    return badRequest('db', 'is empty; leave it out for all databases')
  const ttlMs = ttl === undefined ? undefined : checkSeconds('ttl', ttl, TTL_MS_MAX)
  return ttlMs instanceof Refusal ? ttlMs : { name, isAdmin, read, write, databases, ttlMs }
}

/** A lone surrogate would be another key after it was encoded. */
const patternIn = (field: string, given: unknown): string | Refusal =>
  typeof given === 'string' && Buffer.from(given).toString() === given
    ? given
    : badValue(field, 'a list of strings', given)

function listOf<Item>(
  field: string,
  given: unknown = [],
  check: (field: string, each: unknown) => Item | Refusal
): Item[] | Refusal {
  if (!Array.isArray(given)) return badValue(field, 'a list', given)
  const items = given.map((each: unknown) => check(field, each))
  return items.find((each) => each instanceof Refusal) ?? (items as Item[])
}

/** `DELETE /v1/tokens?name=NAME` */
export function revokeToken(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, revokeFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const name = fields[0]?.toString()
  if (name === undefined) return exchange.fail(badRequest('name', 'is absent; it must be the name of the token').detail)
  const timeoutMs = checkTimeout(fields[1], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  exchange.act = `revoke the token ${quote(name)}`
  exchange.runInOrder(undefined, () => {
    exchange.api.changeTokens(
      { kind: 'revoke', name },
      { timeoutMs },
      exchange.awaitAnswer((failure: KvErrorDetail | undefined) => {
        if (failure === undefined) exchange.succeedJson(JSON.stringify({ name, revoked: true }))
        else exchange.fail(failure)
      })
    )
  })
}
