/** The routes with which administrators manage the tokens of clients (`docs/reference/security.md`). */
import * as v from 'valibot'
import type { MapToken } from '../../../../protocols/cluster/index.ts'
import { TIME_MS_MAX } from '../../../../protocols/kv/index.ts'
import { MIB } from '../../../base/index.ts'
import type { KvErrorDetail } from '../../../base/index.ts'
import { ANONYMOUS, type Permissions, isOwnSecret, newSecret } from '../../access/index.ts'
import { type Input, respondToChange, errorResponse, jsonResponse, route, s, timeout } from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { quote } from '../request/request-error.ts'
import { readJsonHeaders, withoutCluster } from '../response/reply.ts'
import { toJson } from '../response/to-json.ts'
import type { TokenChange } from '../../../ports/index.ts'

/** The longest lifetime of a token: a hundred years. */
const TTL_MS_MAX = 36_500 * 86_400_000

/**
 * A key or prefix in a token's permissions. Lone surrogates are rejected, because UTF-8 encoding would turn them into a
 * different key.
 */
const pattern = s.expecting(
  v.pipe(
    v.string(),
    v.check((given) => given.isWellFormed())
  ),
  'a list of strings'
)
const prefixRule = 'One that ends with `*` stands for all keys with that prefix.'
const permissions = {
  admin: s.boolean('May do everything.'),
  read: s.array(pattern, `The keys that may be read. ${prefixRule}`),
  write: s.array(pattern, `The keys that may be written and read. ${prefixRule}`),
  scripts: s.boolean('May run Lua scripts on those keys.'),
  db: s.array(s.database, 'The databases in which `read` and `write` hold. By default all.')
}
const listedToken = {
  name: s.string(),
  ...permissions,
  createdAt: s.integer('Unix time in ms.'),
  expiresAt: s.nullable(s.integer()),
  expired: s.boolean()
}

/** A token as a backup has it. The node validates it further. */
export const savedToken = s.object({
  name: s.string(),
  hash: s.string('The SHA-256 of the secret, in hexadecimal.'),
  createdAtMs: s.integerBetween(0, TIME_MS_MAX),
  expiresAtMs: s.optional(s.integerBetween(0, TIME_MS_MAX)),
  isAdmin: permissions.admin,
  read: permissions.read,
  write: permissions.write,
  databases: permissions.db,
  mayRunScripts: s.optional(permissions.scripts)
})

/** The fields of a request that creates a token. The node validates the name and the permissions further. */
const newToken = {
  name: v.pipe(
    s.string(),
    v.check(
      (name) => !isOwnSecret(name),
      'looks like a secret, but names are stored and shown; choose another, such as "web"'
    )
  ),
  read: s.optional(permissions.read),
  write: s.optional(permissions.write),
  admin: s.optional(permissions.admin),
  scripts: s.optional(permissions.scripts),
  // An empty list is rejected: a caller may have computed it by mistake, and it must not grant access to all databases.
  db: s.optional(v.pipe(permissions.db, v.nonEmpty('is empty; leave it out for all databases'))),
  ttl: s.optional(s.seconds(TTL_MS_MAX, 'Seconds until the token expires. By default it never does.'))
}

export const tokenRoutes = [
  // Returns the client's own permissions. Key listings are not filtered by permission, so a client with a restricted
  // token needs this route to learn which keys it may access.
  route({
    id: 'rights',
    endpoint: 'GET /v1/rights',
    need: 'read',
    summary: 'The permissions of the calling client',
    responses: {
      200: s.object({
        name: s.string('Of its token, or else in brackets, such as `(local)`.'),
        ...permissions,
        untilFirstToken: s.optional(s.boolean("Set if the cluster's first token ends these permissions."))
      })
    },
    handle(exchange) {
      const { principal } = exchange
      const untilFirstToken = !principal.hasCredentials && principal.invalidation !== undefined
      exchange.succeedJson(
        toJson({
          name: principal.name,
          ...permissionsOf(principal.permissions),
          ...(untilFirstToken && { untilFirstToken })
        })
      )
    }
  }),
  route({
    id: 'directory',
    endpoint: 'GET /v1/directory',
    need: 'nothing',
    summary: "For the command line on the node's machine: the directory with whose key it can sign",
    fields: {
      challenge: s.requiredString('a random text', 'A random text, which the node signs.', '1'),
      machine: s.requiredString('a hash', "A hash of the challenge and the machine's id.", '0')
    },
    responses: {
      200: jsonResponse(
        'Empty for a client on another machine, and for one that needs no token.',
        s.object({ directory: s.optional(s.string()), signature: s.optional(s.string()) })
      )
    },
    handle(exchange, { challenge, machine }) {
      const { principal, caller, isForwarded, shared } = exchange
      const isWanted = principal === ANONYMOUS && caller.isLocal && !isForwarded
      const offer = isWanted ? shared.options.offerDirectory?.(caller.socket, challenge, machine) : undefined
      exchange.succeedJson(toJson(offer ?? {}))
    }
  }),
  route({
    id: 'listTokens',
    endpoint: 'GET /v1/tokens',
    need: 'admin',
    summary: 'The tokens, without their secrets',
    responses: { 200: s.object({ tokens: s.array(s.object(listedToken)) }) },
    handle(exchange) {
      const known = exchange.api.accessList()
      if (known === undefined) return exchange.fail(withoutCluster)
      exchange.succeedJson(
        toJson({ tokens: (known.tokens ?? []).map((token) => formatToken(token, timeMsOf(exchange))) })
      )
    }
  }),
  route({
    id: 'createToken',
    endpoint: 'POST /v1/tokens',
    need: 'admin',
    summary: 'Make a token',
    fields: { timeout },
    json: s.object(newToken, undefined, { name: 'web', write: ['session:*'], ttl: 86_400 }),
    responses: {
      201: jsonResponse(
        'The token, with its secret, which is never shown again.',
        s.object({ token: s.string(), ...listedToken })
      ),
      409: errorResponse('The name is taken.')
    },
    handle: createToken
  }),
  route({
    id: 'restoreTokens',
    endpoint: 'POST /v1/restores/tokens',
    need: 'admin',
    summary: 'Add the tokens of a backup',
    fields: { timeout },
    json: s.object({ tokens: s.array(savedToken) }, undefined, { tokens: [] }),
    jsonBytesMax: 2 * MIB,
    responses: {
      200: s.object({
        skipped: s.array(
          s.string(),
          'Those whose name is taken; all, if this cluster has ever revoked a token or a node.'
        )
      })
    },
    handle(exchange, { timeout: timeoutMs }, { tokens: saved }) {
      const { tokens: known = [], revokedEpoch } = exchange.api.accessList() ?? {}
      const missing = saved.filter(({ hash }) => !known.some((each) => each.hash === hash))
      // After a revocation, a missing token may be the one that was revoked.
      const isSkipped = (name: string): boolean =>
        revokedEpoch !== undefined || known.some((each) => each.name === name)
      const tokens = missing.filter(({ name }) => !isSkipped(name)) as MapToken[]
      const skipped = missing.map(({ name }) => name).filter(isSkipped)
      exchange.act = `restore the tokens ${tokens.map(({ name }) => quote(name)).join(', ')}`
      changeTokens(exchange, { kind: 'restore', tokens }, timeoutMs, respondToChange(exchange, { skipped }))
    }
  }),
  route({
    id: 'revokeToken',
    endpoint: 'DELETE /v1/tokens',
    need: 'admin',
    summary: 'Revoke a token',
    fields: { name: s.requiredString('the name of the token', "The token's name.", 'web'), timeout },
    responses: {
      200: jsonResponse(
        'It is revoked, and every partition has confirmed that.',
        s.object({ name: s.string(), revoked: s.boolean() })
      ),
      404: errorResponse('There is no such token.'),
      504: errorResponse('It may not hold everywhere yet. Try again.')
    },
    handle(exchange, { name, timeout: timeoutMs }) {
      exchange.act = `revoke the token ${quote(name)}`
      changeTokens(exchange, { kind: 'revoke', name }, timeoutMs, respondToChange(exchange, { name, revoked: true }))
    }
  })
]

const permissionsOf = ({ isAdmin, read, write, databases, mayRunScripts }: Permissions): object => ({
  admin: isAdmin,
  read,
  write,
  scripts: mayRunScripts ?? isAdmin,
  db: databases
})

const formatToken = (token: MapToken, nowMs: number): object => ({
  name: token.name,
  ...permissionsOf(token),
  createdAt: token.createdAtMs,
  expiresAt: token.expiresAtMs,
  expired: (token.expiresAtMs ?? Infinity) <= nowMs
})

/** The cluster's time, as Unix time in ms. */
export const timeMsOf = ({ shared }: Exchange): number => Math.round(shared.options.timeMs?.() ?? 0)

function changeTokens(
  exchange: Exchange,
  change: TokenChange,
  timeoutMs: number,
  respond: (failure: KvErrorDetail | undefined) => void
): void {
  exchange.runChangeInOrder(() => exchange.api.changeTokens(change, { timeoutMs }, respond))
}

function createToken(exchange: Exchange, query: { readonly timeout: number }, requested: Input<typeof newToken>): void {
  const { name, admin: isAdmin = false, read = [], write = [], db: databases = [], ttl: ttlMs } = requested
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
    ...(requested.scripts === true && { mayRunScripts: true })
  }
  exchange.act = `create the token ${quote(token.name)} ${JSON.stringify({ ...permissionsOf(token), ttlMs })}`
  const respond = exchange.awaitResponse((failure: KvErrorDetail | undefined) => {
    const advice = 'if the token appears in the list, its secret was never returned, so revoke it'
    if (failure === undefined)
      exchange.succeed(toJson({ token: secret, ...formatToken(token, createdAtMs) }), readJsonHeaders, [], 201)
    else if (failure.code === 'change_unknown') exchange.fail({ ...failure, reason: `${failure.reason}; ${advice}` })
    else exchange.fail(failure)
  })
  changeTokens(exchange, { kind: 'add', token }, query.timeout, respond)
}
