import type { RateLimitedLogger } from '../../access/index.ts'
import type { Logger } from '../../../base/index.ts'
import { AccessLog } from './access-log.ts'
import type { Middleware } from './hooks.ts'
import { CorsGuard } from './cors-guard.ts'

export interface MiddlewareSettings {
  /** The origins (as in the HTTP header `Origin`) of the web pages that may use this node. */
  readonly origins: readonly string[]
  /** The host name or address under which the node announces itself. */
  readonly advertisedHost: string
  readonly clientAddress?: { readonly host: string } | undefined
  readonly logLevel: string
  readonly hasAccessLog: boolean
}

/**
 * Lists the middleware that a node runs for every HTTP request, in the order in which it runs. Add limits and logs
 * here. The server appends `ClusterGuard` and `AccessControl`, so that they cannot be forgotten, and `RequestCounter`,
 * because it needs these counts for `/status`.
 */
export function createMiddleware(
  { origins, advertisedHost, clientAddress, logLevel, hasAccessLog }: MiddlewareSettings,
  log: Logger,
  quiet: RateLimitedLogger
): readonly Middleware[] {
  return [
    new CorsGuard(origins, [advertisedHost, clientAddress?.host ?? advertisedHost]),
    ...(hasAccessLog || logLevel === 'debug' ? [new AccessLog(log, quiet, hasAccessLog ? 'info' : 'debug')] : [])
  ]
}
