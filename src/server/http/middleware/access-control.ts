import { guardedApi, Principal } from '../../access/index.ts'
import type { ClientUsage, Authenticator } from '../../access/index.ts'
import type { KvErrorDetail } from '../../../base/index.ts'
import type { NodeApi } from '../../../ports/index.ts'
import type { CompletedRequest, ArrivingRequest, Middleware } from './hooks.ts'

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
export class AccessControl implements Middleware {
  readonly #gate: Authenticator
  readonly #api: NodeApi
  readonly #requiredPermissionOf: (method: string, path: string) => RequiredPermission
  readonly #apis = new WeakMap<ClientUsage, WeakMap<Principal, NodeApi>>()
  /**
   * The most recently used API wrapper, which checks one principal's permissions. Cached because consecutive requests
   * usually have the same principal.
   */
  #last: { readonly principal: Principal; readonly client: ClientUsage; readonly api: NodeApi } | undefined

  constructor(
    gate: Authenticator,
    api: NodeApi,
    requiredPermissionOf: (method: string, path: string) => RequiredPermission
  ) {
    this.#gate = gate
    this.#api = api
    this.#requiredPermissionOf = requiredPermissionOf
  }

  onRequest(request: ArrivingRequest): KvErrorDetail | undefined {
    const { method, path, caller } = request
    const need = this.#requiredPermissionOf(method, path)
    const secret = parseBearerToken(request.header('authorization'))
    // Without any tokens in the cluster, one of another format is meant for something else, such as a proxy.
    const isForwarded = request.isForwarded || (secret !== undefined && this.#gate.hasTokens)
    const principal = this.#gate.identify(caller, { secret, isForwarded })
    if (!(principal instanceof Principal)) {
      if (need === 'nothing') return undefined
      if (principal.code === 'unauthorized') this.#gate.recordRejection(caller.address)
      return principal
    }
    request.principal = principal
    if (need === 'nothing') return undefined
    if (need === 'admin' && method !== 'GET' && method !== 'HEAD') request.act = `${method} ${path}`
    // Administrators bypass rate limits on admin routes: they must be able to revoke a token even if other clients at
    // the same IP address have exhausted that address's rate limit.
    const excess = request.countAgainstLimits(need !== 'admin' || !principal.isAdmin)
    if (excess !== undefined) return excess
    request.api = this.#apiOf(principal, request.client)
    return need === 'admin'
      ? principal.authorizeAdmin()
      : principal.hasPermission(need)
        ? undefined
        : principal.forbidden(`${need} anything`)
  }

  onResponse(request: CompletedRequest): void {
    if (request.act !== undefined)
      this.#gate.audit(request.principal, request.clientAddress, request.act, request.outcome)
  }

  #apiOf(principal: Principal, client: ClientUsage): NodeApi {
    if (principal !== this.#last?.principal || client !== this.#last.client) {
      const api = this.#apis
        .getOrInsertComputed(client, () => new WeakMap())
        .getOrInsertComputed(principal, () => guardedApi(this.#api, principal, client, this.#gate.limits.slice))
      this.#last = { principal, client, api }
    }
    return this.#last.api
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
