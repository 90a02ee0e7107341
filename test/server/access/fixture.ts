/**
 * Both front ends in this process, in front of a real node with a simulated disk and clock. The test decides which
 * tokens exist, and every client needs one.
 */
import { Gate, Limits, newSecret } from '../../../src/server/access/index.js'
import type { ClientQuota, GateOptions } from '../../../src/server/access/index.js'
import { silentLogger } from '../../../src/base/index.js'
import type { Logger } from '../../../src/base/index.js'
import { createHttpServer, httpOptionsDefault } from '../../../src/server/http/index.js'
import type { HttpOptions } from '../../../src/server/http/index.js'
import type { Middleware } from '../../../src/server/http/middleware/hooks.js'
import { RedisServer, redisOptionsDefault } from '../../../src/server/redis/index.js'
import type { RedisOptions } from '../../../src/server/redis/index.js'
import type { MapToken } from '../../../protocols/cluster/index.js'
import { startGatedNode } from '../redis/fixture.js'
import type { GatedNode } from '../redis/gated-node.js'
import { RespClient } from '../redis/resp-client.js'

export interface Guarded {
  readonly node: GatedNode
  readonly redis: RedisServer
  readonly limits: Limits
  readonly port: number
  /** The audit lines so far, as `WHO: ACT: OUTCOME`. */
  readonly audited: readonly string[]
  /** Makes a token, and returns its secret. */
  readonly grant: (name: string, rights: Partial<MapToken>) => string
  readonly revoke: (name: string) => void
  /** A new client. It is closed when the test ends. */
  readonly connect: () => RespClient
  /** @param request `METHOD PATH` @returns the status, a space, and the body */
  readonly send: (request: string, token?: string, body?: string, headers?: Record<string, string>) => Promise<string>
}

interface Options {
  readonly trusts?: 'local' | 'none'
  readonly quota?: ClientQuota
  readonly requestsMax?: number
  readonly redis?: Partial<RedisOptions>
  readonly http?: Partial<HttpOptions>
  readonly node?: GatedNode
  readonly gate?: Pick<GateOptions, 'timeMs' | 'verify'>
  readonly middleware?: readonly Middleware[]
  /** The logger of both servers. */
  readonly log?: Logger
}

export async function withGuarded(
  { trusts = 'none', quota = {}, requestsMax = 10_000, ...options }: Options,
  body: (guarded: Guarded) => Promise<void>
): Promise<void> {
  const node = options.node ?? (await startGatedNode())
  let tokens: readonly MapToken[] = []
  const audited: string[] = []
  const log: Logger = {
    ...silentLogger,
    info: (_text, fields) => {
      audited.push([fields?.['who'], fields?.['act'], fields?.['outcome']].join(': '))
    }
  }
  const members = node.accessList()?.members ?? []
  const gate = new Gate({ accessList: () => ({ members, tokens }) }, log, {
    ...options.gate,
    trusts,
    limits: new Limits({ quota, requestsMax })
  })
  const redis = new RedisServer(node, { ...redisOptionsDefault, ...options.redis }, options.log ?? silentLogger, gate)
  const http = createHttpServer(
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
      grant: (name, rights) => {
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
            ...rights
          }
        ]
        return secret
      },
      revoke: (name) => {
        tokens = tokens.filter((token) => token.name !== name)
      },
      connect: () => clients[clients.push(new RespClient(port)) - 1] as RespClient,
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
