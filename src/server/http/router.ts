import type { IncomingMessage } from 'node:http'
import type { KvErrorDetail } from '../../base/index.ts'
import { type Route, byPathAndMethod } from './declaration/index.ts'
import type { Exchange } from './exchange.ts'
import type { RequiredPermission } from './middleware/access-control.ts'
import { quote } from './request/request-error.ts'
import { routes } from './routes/index.ts'
import { respondWithReadiness } from './routes/readiness.ts'

const byPath = byPathAndMethod(routes)

/**
 * Returns the permission that a request needs. `OPTIONS` needs none: it runs no route, and neither browsers nor load
 * balancers send a token with it. An unknown route needs read permission, so even its error requires a token.
 */
export const requiredPermissionOf = (method: string, path: string): RequiredPermission =>
  method === 'OPTIONS' ? 'nothing' : (byPath.get(path)?.get(method)?.need ?? 'read')

export function dispatch(exchange: Exchange): void {
  const { method, path, request } = exchange
  const found = byPath.get(path)?.get(method)
  const error = validateHost(request) ?? validateWriteHeaders(exchange, found)
  if (error !== undefined) exchange.fail(error)
  else if (found !== undefined) found.serve(exchange)
  // A preflight succeeds even if the path or method is wrong. Browsers hide a preflight's error from the web page, so
  // the error is left to the real request that follows.
  else if (isPreflight(request)) exchange.succeedEmpty([])
  else respondWithoutRoute(exchange)
}

/**
 * Whether this is a CORS preflight. The `corsGuard` middleware has already rejected preflights from pages that are not
 * allowed to use this node.
 */
const isPreflight = ({ method, headers }: IncomingMessage): boolean =>
  method === 'OPTIONS' && headers.origin !== undefined && headers['access-control-request-method'] !== undefined

/**
 * A valid `Host` header: a name, an IPv4 address or an IPv6 address in brackets, with or without a port. An IPv6 zone
 * (`%eth0`) is allowed, because the HTTP clients of Node.js and of older Python versions send it.
 */
const HOST = /^(?:[\w.~%!$&'()*+,;=-]*|\[[0-9a-f:.]+(?:%[\w.~%-]+)?\])(?::\d*)?$/i

/**
 * Why the `Host` header is rejected (RFC 9112 section 3.2): it is missing, repeated or malformed. Undefined if the
 * header is valid.
 */
function validateHost({ headers: { host }, httpVersion, rawHeaders }: IncomingMessage): KvErrorDetail | undefined {
  if (host === undefined) return httpVersion === '1.1' ? badHost('HTTP/1.1 requires this header') : undefined
  if (!HOST.test(host)) return badHost('must be a host name or an IP address, optionally followed by a port')
  let count = 0
  for (let at = 0; at < rawHeaders.length; at += 2)
    if (rawHeaders[at]?.length === 4 && rawHeaders[at]?.toLowerCase() === 'host') count++
  return count > 1 ? badHost('comes twice') : undefined
}

const badHost = (reason: string): KvErrorDetail => ({ code: 'bad_request', field: 'Host', reason })

/**
 * Returns an error if a write has a header that is unsupported and unsafe to ignore. Ignoring `Content-Range` would let
 * one chunk of a file replace the whole value (RFC 9110 section 14.5). Ignoring `If-Match` or `If-None-Match`, which
 * admin routes do not support, would make a conditional write unconditional (section 13.1).
 */
function validateWriteHeaders(
  { isSafe, request: { headers } }: Exchange,
  found: Route | undefined
): KvErrorDetail | undefined {
  if (isSafe) return undefined
  const unknown = found?.need === 'admin' ? ['Content-Range', 'If-Match', 'If-None-Match'] : ['Content-Range']
  const feature = unknown.find((name) => headers[name.toLowerCase()] !== undefined)
  return feature === undefined ? undefined : { code: 'not_implemented', feature }
}

/** Paths that stand for the server itself. HAProxy and others send `OPTIONS` to them for health checks by default. */
const serverPaths = ['/', '*']

function respondWithoutRoute(exchange: Exchange): void {
  const { method, path } = exchange
  if (method === 'OPTIONS' && serverPaths.includes(path)) return respondToHealthCheck(exchange)
  const byMethod = byPath.get(path)
  if (byMethod === undefined) return exchange.fail({ code: 'route_unknown', method, path: quote(path) })
  if (method === 'OPTIONS') return exchange.succeedEmpty(['Allow', [...byMethod.keys(), method].join(', ')])
  exchange.fail({ code: 'method_not_allowed', method, allowed: [...byMethod.keys()] })
}

/**
 * A health check by `OPTIONS` gets the same result as `/readyz`, because the load balancer sends requests to this node
 * if the check succeeds.
 */
function respondToHealthCheck(exchange: Exchange): void {
  if (exchange.api.readiness().ready) exchange.succeedEmpty(['Allow', 'GET, HEAD, OPTIONS'])
  else respondWithReadiness(exchange, '')
}
