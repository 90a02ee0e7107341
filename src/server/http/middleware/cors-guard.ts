import { isIP } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { KvErrorDetail } from '../../../base/index.ts'
import { wantsHtml } from '../request/media.ts'
import { quote } from '../request/request-error.ts'
import type { ArrivingRequest, Middleware } from './hooks.ts'

/** Names of the response headers that an allowed page's script may read. */
const READABLE_HEADERS =
  'ETag, Retry-After, X-Max-Age-Ms, X-Expires-At, X-Cluster-Time, X-Cluster-Id, X-Cluster-Restore, Server-Timing'
/** How long a browser may cache the response to a preflight request (`OPTIONS`), in seconds. */
const PREFLIGHT_SECONDS = 7200

/**
 * Decides which web pages may use a node from a browser. Without this check, a page of any site could write to a node
 * on its visitor's machine, even if the node listens only on localhost. If the site also pointed its own host name at
 * that machine (DNS rebinding), its page could read all data too.
 * @param origins origins of allowed pages, such as `https://shop.example`; `*` allows every page
 * @param hosts host names of this node, besides `localhost` and IP addresses. The host names in `origins` are accepted
 * too, because a proxy may serve a page and the node under one name
 */
export function corsGuard(
  origins: readonly string[],
  hosts: readonly string[]
): Required<Pick<Middleware, 'onRequest'>> {
  const listed = new Set<string | undefined>(origins)
  const ofPages = origins.filter((origin) => /^https?:/.test(origin)).map((origin) => new URL(origin).hostname)
  const ownHosts = new Set([...hosts, ...ofPages].map((host) => host.toLowerCase()))
  const isAllowed = (origin: string | undefined): boolean => listed.has('*') || listed.has(origin)

  function onRequest(request: ArrivingRequest): KvErrorDetail | undefined {
    if (!isFromBrowser(request)) return undefined
    const origin = request.header('origin')
    // An allowed `Origin` needs no check of `Host`, because the browser sets `Origin` and no page can forge it.
    if (isAllowed(origin)) {
      if (origin !== undefined) addCorsHeaders(request, origin, listed.has(origin))
      return undefined
    }
    const host = request.header('host') ?? ''
    if (!isOwnHost(host, ownHosts)) return { code: 'host_unknown', host: quote(host) }
    if (isLinkToUi(request, origin)) return undefined
    // Browsers send no `Origin` for links and pictures, so only `Referer` names the page. `Host` is checked above even
    // if `Referer` is allowed, because an allowed page could link to an attacker's host name that resolves to this
    // node. The browser would treat the response as part of the attacker's site, and let that site's pages read it.
    const referer = originOf(request.header('referer'))
    if (isFromOwnPage(request, host, origin) || (origin === undefined && isAllowed(referer))) return undefined
    const from = origin ?? referer ?? 'null' // browsers send the text `null` for a page that hides its origin
    return { code: 'origin_rejected', origin: from === 'null' ? undefined : quote(from) }
  }

  return { onRequest }
}

/**
 * Adds the headers that let an allowed page's script read the response. For a preflight request, they also list what
 * the script may send.
 */
function addCorsHeaders(request: ArrivingRequest, origin: string, isListed: boolean): void {
  request.addHeader('Access-Control-Allow-Origin', origin)
  request.addHeader('Access-Control-Expose-Headers', READABLE_HEADERS)
  request.addHeader('Vary', 'Origin')
  // Scripts need this header for requests with cookies, and `sendBeacon` always sends cookies. Only pages that are
  // listed by name get the header, not those allowed by `*`. GoKeyDB itself ignores cookies, but a proxy in front of
  // it may use them to authenticate visitors.
  if (isListed) request.addHeader('Access-Control-Allow-Credentials', 'true')
  const method = request.header('access-control-request-method')
  if (request.method !== 'OPTIONS' || method === undefined) return
  const headers = request.header('access-control-request-headers') ?? 'Content-Type'
  request.addHeader('Access-Control-Allow-Methods', method)
  request.addHeader('Access-Control-Allow-Headers', headers)
  request.addHeader('Access-Control-Max-Age', PREFLIGHT_SECONDS)
  // Browsers request this permission before a page from the public internet may use a server in a private network.
  if (request.header('access-control-request-private-network') !== undefined)
    request.addHeader('Access-Control-Allow-Private-Network', 'true')
}

function isOwnHost(host: string, ownHosts: ReadonlySet<string>): boolean {
  const name = host
    .replace(/:\d*$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/\.$/, '')
    .toLowerCase()
  return isIP(name) !== 0 || name === 'localhost' || name.endsWith('.localhost') || ownHosts.has(name)
}

/**
 * Whether a browser sent the request. `Origin` and `Sec-Fetch-Site` prove it, but browsers do not always send them.
 * `Sec-Fetch-Site` is sent only to HTTPS addresses and localhost, and some `GET` requests have no `Origin`. However,
 * browsers always send `Accept-Language`, and no script can remove that header.
 *
 * Two clients that are not browsers also send `Accept-Language`, and are recognised by other headers:
 * - The fetch of Node.js sends `Sec-Fetch-Mode` without `Sec-Fetch-Site`. Browsers send both or neither.
 * - The fetch of Deno accepts `br` but not `deflate`. Browsers that accept `br` also accept `deflate`.
 */
function isFromBrowser(request: ArrivingRequest): boolean {
  if (request.header('origin') !== undefined || request.header('sec-fetch-site') !== undefined) return true
  if (request.header('accept-language') === undefined || request.header('sec-fetch-mode') !== undefined) return false
  const encodings = request.header('accept-encoding') ?? ''
  return !(/\bbr\b/.test(encodings) && !encodings.includes('deflate'))
}

/**
 * Whether the request comes from following a link to the web UI. That is safe to allow: the page is the same for
 * everyone, and the linking site can neither read nor frame it.
 */
const isLinkToUi = (request: ArrivingRequest, origin: string | undefined): boolean =>
  origin === undefined &&
  request.method === 'GET' &&
  request.path === '/' &&
  request.header('sec-fetch-mode') === 'navigate' &&
  wantsHtml(request)

/** The origin of a URL, or undefined if the URL is missing or invalid. */
const originOf = (url: string | undefined): string | undefined => URL.parse(url ?? '')?.origin

/**
 * Whether the request comes from a page with the same origin as this node, or directly from the user, for example from
 * the address bar. A request with neither `Sec-Fetch-Site` nor `Origin` also counts as such, because pages of other
 * sites cannot read its response.
 */
function isFromOwnPage(request: ArrivingRequest, host: string, origin: string | undefined): boolean {
  const site = request.header('sec-fetch-site')
  if (site !== undefined) return site === 'same-origin' || site === 'none'
  return (
    origin === undefined ||
    origin.toLowerCase() === `${request.caller.socket instanceof TLSSocket ? 'https' : 'http'}://${host.toLowerCase()}`
  )
}
