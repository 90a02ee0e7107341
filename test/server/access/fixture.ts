/**
 * A test fixture that runs the HTTP and Redis servers in this process, in front of a real node with a simulated disk
 * and clock. The test decides which tokens exist, and every client needs one.
 */
import { Authenticator, ClientLimiter, newSecret } from '../../../src/server/access/index.ts'
import type { ClientQuota, AuthenticatorOptions } from '../../../src/server/access/index.ts'
import { silentLogger } from '../../../src/base/index.ts'
import type { Logger } from '../../../src/base/index.ts'
import { HttpServer, httpOptionsDefault } from '../../../src/server/http/index.ts'
import type { HttpOptions } from '../../../src/server/http/index.ts'
import type { Middleware } from '../../../src/server/http/middleware/hooks.ts'
import { RedisServer, redisOptionsDefault } from '../../../src/server/redis/index.ts'
import type { RedisOptions } from '../../../src/server/redis/index.ts'
import type { MapToken } from '../../../protocols/cluster/index.ts'
import { startInterceptingNode } from '../redis/fixture.ts'
import type { InterceptingNode } from '../redis/intercepting-node.ts'
import { RespClient } from '../redis/resp-client.ts'

export interface AuthFixture {
  readonly node: InterceptingNode
  readonly redis: RedisServer
  readonly limits: ClientLimiter
  readonly port: number
  /** The audit lines so far, as `WHO: ACT: OUTCOME`. */
  readonly audited: readonly string[]
  /** Makes a token, and returns its secret. */
  readonly grant: (name: string, permissions: Partial<MapToken>) => string
  readonly revoke: (name: string) => void
  /** A new client. It is closed when the test ends. */
  readonly connect: () => RespClient
  /** @param request `METHOD PATH` @returns the status, a space, and the body */
  readonly send: (request: string, token?: string, body?: string, headers?: Record<string, string>) => Promise<string>
}

interface Options {
  readonly trusts?: 'first-token' | 'local' | 'none'
  readonly quota?: ClientQuota
  readonly requestsMax?: number
  readonly redis?: Partial<RedisOptions>
  readonly http?: Partial<HttpOptions>
  readonly node?: InterceptingNode
  readonly gate?: Pick<AuthenticatorOptions, 'timeMs' | 'verify'>
  readonly middleware?: readonly Middleware[]
  /** The logger of the Redis server and the HTTP server. */
  readonly log?: Logger
}

export async function withAuth(
  { trusts = 'none', quota = {}, requestsMax = 10_000, ...options }: Options,
  body: (guarded: AuthFixture) => Promise<void>
): Promise<void> {
  const node = options.node ?? (await startInterceptingNode())
  let tokens: readonly MapToken[] = []
  const audited: string[] = []
  const log: Logger = {
    ...silentLogger,
    info: (_text, fields) => {
      audited.push([fields?.['who'], fields?.['act'], fields?.['outcome']].join(': '))
    }
  }
  const members = node.accessList()?.members ?? []
  const gate = new Authenticator({ accessList: () => ({ members, ...(tokens.length > 0 && { tokens }) }) }, log, {
    ...options.gate,
    trusts,
    limits: new ClientLimiter({ quota, requestsMax })
  })
  const redis = new RedisServer(node, { ...redisOptionsDefault, ...options.redis }, options.log ?? silentLogger, gate)
  const http = new HttpServer(
    node.api,
    { ...httpOptionsDefault, ...options.http },
    options.log ?? silentLogger,
    options.middleware,
    redis,
    gate
  )
  const { port } = await http.listen('127.0.0.1', 0)
  const clients: RespClient[] = []
  try {
    await body({
      node,
      redis,
      port,
      audited,
      limits: gate.limits,
      grant: (name, permissions) => {
        const { secret, hash } = newSecret()
        tokens = [
          ...tokens,
          {
            name,
            hash,
            createdAtMs: 0,
            expiresAtMs: undefined,
            isAdmin: false,
            read: [],
            write: [],
            databases: [],
            ...permissions
          }
        ]
        return secret
      },
      revoke: (name) => {
        tokens = tokens.filter((token) => token.name !== name)
      },
      connect: () => clients[clients.push(new RespClient(port)) - 1]!,
      send: async (request, token, text, headers = {}) => {
        const [method = '', path] = request.split(' ')
        const response = await fetch(`http://127.0.0.1:${port}${path}`, {
          method,
          body: text ?? null,
          headers: { ...headers, ...(token === undefined ? {} : { authorization: `Bearer ${token}` }) }
        })
        return `${response.status} ${await response.text()}`
      }
    })
  } finally {
    node.release()
    for (const client of clients) client.socket.destroy()
    await Promise.all([redis.stop(1000), http.stop(0)])
  }
}
