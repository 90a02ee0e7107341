/** The routes with which administrators manage the tokens of clients (`docs/reference/security.md`). */
import * as v from 'valibot'
import type { MapToken } from '../../../../protocols/cluster/index.js'
import type { KvErrorDetail } from '../../../base/index.js'
import { type Rights, isOwnSecret, newSecret } from '../../access/index.js'
import { type Input, answerChange, errorAnswer, jsonAnswer, route, s, timeout } from '../declaration/index.js'
import type { Exchange } from '../exchange.js'
import { quote } from '../request/refusal.js'
import { readJsonHeaders, withoutCluster } from '../answer/reply.js'
import { toJson } from '../answer/to-json.js'

/** A hundred years. */
const TTL_MS_MAX = 36_500 * 86_400_000

/** A lone surrogate would be another key after it was encoded. */
const pattern = s.expecting(
  v.pipe(
    v.string(),
    v.check((given) => given.isWellFormed())
  ),
  'a list of strings'
)
const prefixRule = 'One that ends with `*` stands for all keys with that prefix.'
const rights = {
  admin: s.described(s.expecting(v.boolean(), 'true or false'), 'May do everything.'),
  read: s.list(pattern, `The keys that may be read. ${prefixRule}`),
  write: s.list(pattern, `The keys that may be written and read. ${prefixRule}`),
  scripts: s.described(s.expecting(v.boolean(), 'true or false'), 'May run Lua scripts on those keys.'),
  db: s.list(s.database, 'The databases in which `read` and `write` hold. By default all.')
}
const listedToken = {
  name: s.text(),
  ...rights,
  createdAt: s.whole('Unix time in ms.'),
  expiresAt: s.nullable(s.whole()),
  expired: s.flag()
}

/** The node checks the name and the permissions further. */
const newToken = {
  name: v.pipe(
    s.text(),
    v.check(
      (name) => !isOwnSecret(name),
      'looks like a secret, but names are stored and shown; choose another, such as "web"'
    )
  ),
  read: s.optional(rights.read),
  write: s.optional(rights.write),
  admin: s.optional(rights.admin),
  scripts: s.optional(rights.scripts),
  // A list that a program has computed may be empty by mistake, and must not give the token all databases.
  db: s.optional(v.pipe(rights.db, v.nonEmpty('is empty; leave it out for all databases'))),
  ttl: s.optional(s.seconds(TTL_MS_MAX, 'Seconds until the token expires. By default it never does.'))
}

export const tokenRoutes = [
  // Listings are not filtered by permission, so a client with a restricted token needs this route to learn which keys
  // it may access.
  route({
    id: 'rights',
    endpoint: 'GET /v1/rights',
    need: 'read',
    summary: 'The permissions of the calling client',
    answers: { 200: s.object({ name: s.text('Of its token, or else in brackets, such as `(local)`.'), ...rights }) },
    handle(exchange) {
      const { principal } = exchange
      exchange.succeedJson(toJson({ name: principal.name, ...rightsOf(principal.rights) }))
    }
  }),
  route({
    id: 'listTokens',
    endpoint: 'GET /v1/tokens',
    need: 'admin',
    summary: 'The tokens, without their secrets',
    answers: { 200: s.object({ tokens: s.list(s.object(listedToken)) }) },
    handle(exchange) {
      const known = exchange.api.accessList()
      if (known === undefined) return exchange.fail(withoutCluster)
      exchange.succeedJson(toJson({ tokens: (known.tokens ?? []).map((token) => listed(token, timeMsOf(exchange))) }))
    }
  }),
  route({
    id: 'createToken',
    endpoint: 'POST /v1/tokens',
    need: 'admin',
    summary: 'Make a token',
    fields: { timeout },
    json: s.object(newToken, undefined, { name: 'web', write: ['session:*'], ttl: 86_400 }),
    answers: {
      201: jsonAnswer(
        'The token, with its secret, which is never shown again.',
        s.object({ token: s.text(), ...listedToken })
      ),
      409: errorAnswer('The name is taken.')
    },
    handle(exchange, { timeout: timeoutMs }, asked) {
      createToken(exchange, asked, timeoutMs)
    }
  }),
  route({
    id: 'revokeToken',
    endpoint: 'DELETE /v1/tokens',
    need: 'admin',
    summary: 'Revoke a token',
    fields: { name: s.requiredText('the name of the token', "The token's name.", 'web'), timeout },
    answers: {
      200: jsonAnswer(
        'It is revoked, and every partition has confirmed that.',
        s.object({ name: s.text(), revoked: s.flag() })
      ),
      404: errorAnswer('There is no such token.'),
      504: errorAnswer('It may not hold everywhere yet. Try again.')
    },
    handle(exchange, { name, timeout: timeoutMs }) {
      exchange.act = `revoke the token ${quote(name)}`
      exchange.runInOrder(undefined, () => {
        exchange.api.changeTokens(
          { kind: 'revoke', name },
          { timeoutMs },
          answerChange(exchange, { name, revoked: true })
        )
      })
    }
  })
]

const rightsOf = ({ isAdmin, read, write, databases, mayRunScripts }: Rights): object => ({
  admin: isAdmin,
  read,
  write,
  scripts: mayRunScripts ?? isAdmin,
  db: databases
})

const listed = (token: MapToken, nowMs: number): object => ({
  name: token.name,
  ...rightsOf(token),
  createdAt: token.createdAtMs,
  expiresAt: token.expiresAtMs,
  expired: (token.expiresAtMs ?? Infinity) <= nowMs
})

/** The cluster's time, as Unix time in ms. */
export const timeMsOf = ({ shared }: Exchange): number => Math.round(shared.options.timeMs?.() ?? 0)

function createToken(exchange: Exchange, asked: Input<typeof newToken>, timeoutMs: number): void {
  const { name, admin: isAdmin = false, read = [], write = [], db: databases = [], ttl: ttlMs } = asked
  const { secret, hash } = newSecret()
  const createdAtMs = timeMsOf(exchange)
  const expiresAtMs = ttlMs === undefined ? undefined : createdAtMs + ttlMs
  const token: MapToken = {
    name,
    isAdmin,
    read,
    write,
    databases,
    hash,
    createdAtMs,
    expiresAtMs,
    ...(asked.scripts === true && { mayRunScripts: true })
  }
  exchange.act = `create the token ${quote(token.name)} ${JSON.stringify({ ...rightsOf(token), ttlMs })}`
  exchange.runInOrder(undefined, () => {
    exchange.api.changeTokens(
      { kind: 'add', token },
      { timeoutMs },
      exchange.awaitAnswer((failure: KvErrorDetail | undefined) => {
        if (failure === undefined)
          exchange.succeed(toJson({ token: secret, ...listed(token, createdAtMs) }), readJsonHeaders, [], 201)
        else if (failure.code !== 'change_unknown') exchange.fail(failure)
        else
          exchange.fail({
            ...failure,
            reason: `${failure.reason}; if the token appears in the list, its secret was never returned, so revoke it`
          })
      })
    )
  })
}
