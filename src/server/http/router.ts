import type { IncomingMessage } from 'node:http'
import type { KvErrorDetail } from '../../base/index.js'
import { activity } from './activity-route.js'
import { keyBodyBytesMax } from './body.js'
import { cancelPlan, config, leave, plan, recover, scale, stay } from './cluster-routes.js'
import { type Route, deleteByBody, deleteByQuery, get, queryBytes, set } from './data-routes.js'
import type { Exchange } from './exchange.js'
import { cancelInvites, createInvite, listInvites, revokeNode } from './invite-routes.js'
import { causeFault, clearFaults, labReport, repair, scenario, startCheck, stopCheck } from './lab-routes.js'
import { map } from './map-routes.js'
import { wantsPage } from './media.js'
import type { Need } from './middleware/access-control.js'
import { openApiDocument } from './openapi/document.js'
import { pageFile, servePage } from './page-routes.js'
import { health, overview } from './overview-routes.js'
import { DATABASE_PATH, KEY_PATH, WATCH_PATH } from './paths.js'
import { badRequest, quote } from './refusal.js'
import { readJsonHeaders } from './reply.js'
import { livez, members, metrics, partitions, readyz, status } from './report-routes.js'
import { batch } from './store/batch-route.js'
import { clear, count } from './store/database-routes.js'
import { keyRequest, namesKey } from './store/key-routes.js'
import { scan } from './store/scan-route.js'
import { holdSnapshot, readSnapshot, releaseSnapshot } from './store/snapshot-routes.js'
import { watch, watchByForm } from './store/watch-route.js'
import { createToken, listTokens, ownRights, revokeToken } from './token-routes.js'

const oneKey: Route = (exchange, query) => {
  keyRequest(exchange, queryBytes(exchange.pathParameter), queryBytes(query))
}
/** `/v1/kv?key=…` is the same as `/v1/kv/{key}`. */
const oneKeyOr =
  (manyKeys: Route): Route =>
  (exchange, query) => {
    ;(namesKey(query) ? oneKey : manyKeys)(exchange, query)
  }
/** Refuses a body, because `curl -X DELETE … -d db=1` would otherwise delete in database 0. */
const withoutBody =
  (deleting: Route): Route =>
  (exchange, query) => {
    const { headers } = exchange.request
    const proceed = (sizeBytes: number): void => {
      if (sizeBytes === 0) deleting(exchange, query)
      else exchange.fail(badRequest('body', 'must be empty in a DELETE; its parameters belong into the URL').detail)
    }
    // Only reading tells whether a chunked body is empty.
    if (headers['transfer-encoding'] === undefined) proceed(Number(headers['content-length'] ?? 0))
    else
      exchange.withBody(keyBodyBytesMax('form'), (body) => {
        proceed(body.length)
      })
  }

/** A route cannot be listed without saying what a client needs for it. */
type Entry = readonly [need: Need, route: Route]

const methods = (byMethod: Readonly<Record<string, Entry>>): ReadonlyMap<string, Entry> =>
  new Map(Object.entries(byMethod))
const getting = (need: Need, route: Route): Record<string, Entry> => ({ GET: [need, route], HEAD: [need, route] })

/** The routes, by path and method. Every token has `read` for something, so every token may see the reports. */
const routes: ReadonlyMap<string, ReadonlyMap<string, Entry>> = new Map([
  ['/', methods(getting('nothing', home))],
  ['/page.js', methods(getting('nothing', pageFile('page.js')))],
  ['/page.css', methods(getting('nothing', pageFile('page.css')))],
  ['/set', methods({ POST: ['write', set] })],
  ['/get', methods(getting('read', get))],
  ['/delete', methods({ POST: ['write', deleteByBody], DELETE: ['write', deleteByQuery] })],
  [
    '/v1/kv',
    methods({
      ...getting('read', oneKeyOr(scan)),
      PUT: ['write', oneKey],
      DELETE: ['read', withoutBody(oneKeyOr(clear))]
    })
  ],
  [KEY_PATH, methods({ ...getting('read', oneKey), PUT: ['write', oneKey], DELETE: ['write', withoutBody(oneKey)] })],
  [
    '/v1/batch',
    methods({
      POST: [
        'read',
        (exchange, query) => {
          batch(exchange, queryBytes(query))
        }
      ]
    })
  ],
  [WATCH_PATH, methods({ GET: ['read', watch], POST: ['read', watchByForm] })],
  [DATABASE_PATH, methods(getting('read', count))],
  [
    '/v1/snapshots',
    methods({
      ...getting('admin', readSnapshot),
      POST: ['admin', holdSnapshot],
      DELETE: ['admin', withoutBody(releaseSnapshot)]
    })
  ],
  ['/status', methods(getting('read', status))],
  ['/metrics', methods(getting('read', metrics))],
  ['/v1/health', methods(getting('read', health))],
  ['/v1/overview', methods(getting('read', overview))],
  ['/v1/activity', methods(getting('read', activity))],
  ['/v1/members', methods(getting('read', members))],
  ['/v1/partitions', methods(getting('read', partitions))],
  ['/v1/cluster/leave', methods({ POST: ['admin', leave] })],
  ['/v1/cluster/stay', methods({ POST: ['admin', stay] })],
  ['/v1/cluster/recover', methods({ POST: ['admin', recover] })],
  ['/v1/cluster/revoke', methods({ POST: ['admin', revokeNode] })],
  ['/v1/cluster/scale', methods({ POST: ['admin', scale] })],
  ['/v1/cluster/cancel', methods({ POST: ['admin', cancelPlan] })],
  ['/v1/cluster/plan', methods(getting('read', plan))],
  ['/v1/cluster/config', methods(getting('read', config))],
  ['/v1/cluster/map', methods(getting('read', map))],
  ['/v1/rights', methods(getting('read', ownRights))],
  [
    '/v1/tokens',
    methods({
      ...getting('admin', listTokens),
      POST: ['admin', createToken],
      DELETE: ['admin', withoutBody(revokeToken)]
    })
  ],
  [
    '/v1/invites',
    methods({ ...getting('admin', listInvites), POST: ['admin', createInvite], DELETE: ['admin', cancelInvites] })
  ],
  ['/v1/lab', methods(getting('read', labReport))],
  ['/v1/lab/faults', methods({ POST: ['admin', causeFault], DELETE: ['admin', clearFaults] })],
  ['/v1/lab/repair', methods({ POST: ['admin', repair] })],
  ['/v1/lab/check', methods({ POST: ['admin', startCheck], DELETE: ['admin', stopCheck] })],
  ['/v1/lab/scenario', methods(getting('admin', scenario))],
  ['/openapi.json', methods(getting('nothing', openApi))],
  ['/livez', methods(getting('nothing', livez))],
  ['/readyz', methods(getting('nothing', readyz))]
])

/** The paths of all routes. */
export const paths = (): Iterable<string> => routes.keys()

/**
 * `OPTIONS` runs no route, and neither browsers nor load balancers send a token with it. Even the error for an unknown
 * route needs a token.
 */
export const needOf = (method: string, path: string): Need =>
  method === 'OPTIONS' ? 'nothing' : (routes.get(path)?.get(method)?.[0] ?? 'read')

/** Paths of the HTTP contract that are not implemented yet. These paths, and all paths below them, get 501. */
const notImplementedPaths = ['/v1/cluster/transfer']

/** Sends a request to its route. */
export function route(exchange: Exchange): void {
  const { method, path, query, request } = exchange
  const problem = hostProblem(request) ?? writeProblem(exchange)
  if (problem !== undefined) {
    exchange.fail(problem)
  } else if (isPreflight(request)) {
    // A preflight succeeds even if the path or method is wrong. Browsers hide a preflight's error from the web page, so
    // the error is left to the real request that follows.
    exchange.succeedEmpty([])
  } else if (path === '/set' && method === 'POST') {
    set(exchange, query)
  } else if (path === '/get' && method === 'GET') {
    get(exchange, query)
  } else {
    routeOther(exchange)
  }
}

/**
 * Whether this is a CORS preflight. The `WebPages` middleware has already refused preflights from pages that are not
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
 * Why the `Host` header is refused (RFC 9112 section 3.2): it is missing, repeated or malformed. Undefined if the
 * header is valid.
 */
function hostProblem({ headers: { host }, httpVersion, rawHeaders }: IncomingMessage): KvErrorDetail | undefined {
  if (host === undefined) return httpVersion === '1.1' ? badHost('HTTP/1.1 requires this header') : undefined
  if (!HOST.test(host)) return badHost('must be a host name or an IP address, optionally followed by a port')
  let count = 0
  for (let at = 0; at < rawHeaders.length; at += 2)
    if (rawHeaders[at]?.length === 4 && rawHeaders[at]?.toLowerCase() === 'host') count++
  return count > 1 ? badHost('comes twice') : undefined
}

const badHost = (reason: string): KvErrorDetail => ({ code: 'bad_request', field: 'Host', reason })

/**
 * Refuses a write with a header that changes its meaning, and that its route does not know. If `Content-Range` were
 * ignored, the last piece of a file sent in pieces would replace the whole value (RFC 9110 section 14.5). If a
 * condition were ignored, the write would succeed whatever it says (section 13.1).
 */
function writeProblem({ isSafe, path, request: { headers } }: Exchange): KvErrorDetail | undefined {
  if (isSafe) return undefined
  const unknown =
    path.startsWith('/v1/cluster/') || path.startsWith('/v1/lab/') || path === '/v1/tokens' || path === '/v1/invites'
      ? ['Content-Range', 'If-Match', 'If-None-Match']
      : ['Content-Range']
  const feature = unknown.find((name) => headers[name.toLowerCase()] !== undefined)
  return feature === undefined ? undefined : { code: 'not_implemented', feature }
}

/** Paths that stand for the server itself. HAProxy and others send `OPTIONS` to them for health checks by default. */
const serverPaths = ['/', '*']

function routeOther(exchange: Exchange): void {
  const { method, path, query } = exchange
  if (method === 'OPTIONS' && serverPaths.includes(path)) return answerHealthCheck(exchange)
  const byMethod = routes.get(path)
  if (byMethod === undefined) {
    const feature = notImplementedPaths.find((known) => path === known || path.startsWith(`${known}/`))
    if (feature !== undefined) return exchange.fail({ code: 'not_implemented', feature })
    return exchange.fail({ code: 'route_unknown', method, path: quote(path) })
  }
  if (method === 'OPTIONS') return exchange.succeedEmpty(['Allow', [...byMethod.keys(), method].join(', ')])
  const found = byMethod.get(method)
  if (found === undefined) return exchange.fail({ code: 'method_not_allowed', method, allowed: [...byMethod.keys()] })
  found[1](exchange, query)
}

/**
 * A health check by `OPTIONS` gets the same result as `/readyz`, because the load balancer sends requests to this node
 * if the check succeeds.
 */
function answerHealthCheck(exchange: Exchange): void {
  if (exchange.api.readiness().ready) exchange.succeedEmpty(['Allow', 'GET, HEAD, OPTIONS'])
  else readyz(exchange, '')
}

let openApiBytes: Buffer | undefined

/** `GET /openapi.json` */
function openApi(exchange: Exchange): void {
  exchange.succeedForAnyone((openApiBytes ??= Buffer.from(JSON.stringify(openApiDocument()))), readJsonHeaders)
}

/**
 * `GET /`: the page for browsers, and JSON for all others, such as cloud load balancers, which send their health checks
 * here by default.
 */
function home(exchange: Exchange): void {
  exchange.addHeaders('Vary', 'Accept')
  if (wantsPage(exchange)) servePage(exchange, 'index.html')
  else if (exchange.api.readiness().ready)
    exchange.succeedJson(JSON.stringify({ name: 'GoKeyDB', ready: true, paths: [...routes.keys()] }))
  else readyz(exchange, '')
}
