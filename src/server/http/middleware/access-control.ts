import { guardedApi, Principal } from '../../access/index.ts'
import type { ClientUsage, Authenticator } from '../../access/index.ts'
import type { NodeApi } from '../../../ports/index.ts'
import type { Middleware } from './hooks.ts'

/**
 * The permission that a client needs before a route's handler runs. Access to individual keys is checked later. Audited
 * write routes require only `read` here, so that the handler can describe a forbidden write for the audit log before
 * the later check rejects it.
 */
export type RequiredPermission = 'nothing' | 'read' | 'write' | 'admin'

const BEARER = /^bearer +/i

/**
 * Authenticates a request, rejects it if the client lacks the route's permission or exceeds a limit, and audits
 * administrative actions.
 */
export function accessControl(
  gate: Authenticator,
  api: NodeApi,
  requiredPermissionOf: (method: string, path: string) => RequiredPermission
): Middleware {
  const apis = new WeakMap<ClientUsage, WeakMap<Principal, NodeApi>>()
  /** The API that was used last. Cached because consecutive requests usually have the same principal. */
  let last: { readonly principal: Principal; readonly client: ClientUsage; readonly api: NodeApi } | undefined

  function apiOf(principal: Principal, client: ClientUsage): NodeApi {
    if (principal !== last?.principal || client !== last.client) {
      const guarded = apis
        .getOrInsertComputed(client, () => new WeakMap())
        .getOrInsertComputed(principal, () => guardedApi(api, principal, client, gate.limits.slice))
      last = { principal, client, api: guarded }
    }
    return last.api
  }

  return {
    onRequest(request) {
      const { method, path, caller } = request
      const need = requiredPermissionOf(method, path)
      const secret = parseBearerToken(request.header('authorization'))
      // Without any tokens in the cluster, one of another format is meant for something else, such as a proxy.
      const isForwarded = request.isForwarded || (secret !== undefined && gate.hasTokens)
      const principal = gate.identify(caller, { secret, isForwarded })
      if (!(principal instanceof Principal)) {
        if (need === 'nothing') return undefined
        if (principal.code === 'unauthorized') gate.recordRejection(caller.address)
        return principal
      }
      request.principal = principal
      if (need === 'nothing') return undefined
      if (need === 'admin' && method !== 'GET' && method !== 'HEAD') request.act = `${method} ${path}`
      // Administrators bypass rate limits on admin routes: they must be able to revoke a token even if other clients at
      // the same IP address have exhausted that address's rate limit.
      const excess = request.countAgainstLimits(need !== 'admin' || !principal.isAdmin)
      if (excess !== undefined) return excess
      request.api = apiOf(principal, request.client)
      if (need === 'admin') return principal.authorizeAdmin()
      return principal.hasPermission(need) ? undefined : principal.forbidden(`${need} anything`)
    },
    onResponse(request) {
      if (request.act !== undefined) gate.audit(request.principal, request.clientAddress, request.act, request.outcome)
    }
  }
}

/**
 * Extracts the token from an `Authorization` header. A scheme other than `Bearer` counts as no token: it is meant for a
 * proxy, or is a mistake.
 */
function parseBearerToken(header: string | undefined): string | undefined {
  if (header === undefined) return undefined
  if (header.startsWith('Bearer g')) return header.slice('Bearer '.length)
  return BEARER.test(header) ? header.replace(BEARER, '') : undefined
}
