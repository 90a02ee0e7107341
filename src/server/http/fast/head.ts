import { KEY_PATH } from '../paths.ts'
import { type ParseResult, IN, isNameAt, isPlainHost, match, readLength, skip } from './bytes.ts'

/**
 * Parses the request line and headers of a simple request without node:http: one of `ROUTES`, and with a
 * `Content-Length` if it has a body. Everything else is `unsupported` and left to node:http. This parser must never be
 * more lenient than node:http, because that would allow request smuggling (RFC 9112 section 11.2).
 */

const CR = 0x0d
const LF = 0x0a
const SPACE = 0x20
const QUESTION_MARK = 0x3f
const COLON = 0x3a
const ZERO = 0x30
const M = 0x6d
const LOWER_CASE = 0x20
const ONE = 0x31

/** A kind of request (a method and a path) that the fast path parses without node:http. */
export interface FastRoute {
  readonly method: string
  readonly path: string
  readonly hasBody: boolean
  /** The bytes that a request for this route begins with: its method and the fixed part of its URL. */
  readonly start: Buffer
  /**
   * The offset within the HTTP request at which the URL's path ends. For a route whose path contains a key
   * (`KEY_PATH`), the offset at which that key begins.
   */
  readonly pathEnd: number
}

function fastRoute(start: string, path: string): FastRoute {
  const method = start.slice(0, start.indexOf(' '))
  const queryAt = start.indexOf('?')
  return {
    method,
    path,
    hasBody: method === 'POST' || method === 'PUT',
    start: Buffer.from(start),
    pathEnd: queryAt < 0 ? start.length : queryAt
  }
}

/** The routes of the fast path, the most frequent first. */
const ROUTES = [
  fastRoute('GET /get?', '/get'),
  fastRoute('POST /set', '/set'),
  fastRoute('POST /v1/transactions', '/v1/transactions'),
  fastRoute('POST /v1/batch', '/v1/batch'),
  ...['PUT', 'GET', 'DELETE'].flatMap((method) => [
    fastRoute(`${method} /v1/kv/`, KEY_PATH),
    fastRoute(`${method} /v1/kv?key=`, '/v1/kv')
  ])
]

const VERSION = Buffer.from(' HTTP/1.')
const LINE_END = Buffer.from('\r\n')

/**
 * How this parser treats each header. It ignores headers that are not listed, so the list must include every header
 * that is read by node:http, by the handlers of `ROUTES`, or by middleware. A header marked `text`, `term` or `proxy`
 * may have any value. A request is left to node:http if it has a header marked `unsupported`, or has any listed header
 * twice.
 */
const meanings = {
  host: 'host',
  accept: 'text',
  'accept-encoding': 'text',
  authorization: 'text',
  'x-cluster-id': 'text',
  // A request with one of the following six headers has come through a proxy. Envoy as a sidecar adds only
  // `X-Forwarded-Proto`.
  forwarded: 'proxy',
  via: 'proxy',
  'x-forwarded-for': 'proxy',
  'x-forwarded-host': 'proxy',
  'x-forwarded-proto': 'proxy',
  'x-real-ip': 'proxy',
  referer: 'text',
  connection: 'connection',
  'content-type': 'type',
  'content-length': 'length',
  'content-encoding': 'unsupported',
  'content-range': 'unsupported',
  // Requests from browsers are left to node:http: they are rare, and their responses need extra headers (CORS).
  origin: 'unsupported',
  'access-control-request-headers': 'unsupported',
  'access-control-request-method': 'unsupported',
  'access-control-request-private-network': 'unsupported',
  'sec-fetch-site': 'unsupported',
  'accept-language': 'text',
  'sec-fetch-mode': 'text',
  expect: 'unsupported',
  'if-match': 'term',
  'if-none-match': 'term',
  'idempotency-key': 'term',
  'x-timing': 'term',
  'proxy-connection': 'unsupported',
  trailer: 'unsupported',
  'transfer-encoding': 'unsupported',
  upgrade: 'upgrade'
} as const

type ConnectionOption = 'keep' | 'close' | 'nothing'

/** The `Connection` header options that this parser ignores, because they only name other headers. */
const NAMES = new Set(['te', 'upgrade', 'http2-settings'])

function parseConnectionOption(connection: string): ConnectionOption | undefined {
  if (connection === 'keep-alive') return 'keep'
  if (connection === 'close') return 'close'
  let option: ConnectionOption = 'nothing'
  for (const word of connection.split(',').map((each) => each.trim())) {
    if (NAMES.has(word)) continue
    if (option !== 'nothing' || (word !== 'close' && word !== 'keep-alive')) return undefined
    option = word === 'close' ? 'close' : 'keep'
  }
  return option
}

/** The name of a header that handlers can look up, whether the request was parsed here or by node:http. */
export type HeaderName = keyof typeof meanings

/** A get or set with one of these headers cannot take the node's fast path. */
export const TERM_HEADERS = (Object.keys(meanings) as HeaderName[]).filter((name) => meanings[name] === 'term')
export const PROXY_HEADERS = (Object.keys(meanings) as HeaderName[]).filter((name) => meanings[name] === 'proxy')

interface KnownHeader {
  readonly name: Buffer
  readonly meaning: (typeof meanings)[HeaderName]
  readonly index: number
}

const indexes = Object.fromEntries(Object.keys(meanings).map((name, index) => [name, index])) as Readonly<
  Record<HeaderName, number>
>
const { host: HOST, 'accept-language': LANGUAGE, 'sec-fetch-mode': MODE } = indexes

/** The headers in `meanings`, indexed by the length of their names. The length alone rules out most unknown headers. */
const knownByLength: Array<KnownHeader[] | undefined> = Array.from({ length: 64 }, () => undefined)
for (const [index, [name, meaning]] of Object.entries(meanings).entries())
  (knownByLength[name.length] ??= []).push({ name: Buffer.from(name), meaning, index })

/**
 * The largest incomplete request for which this parser waits for the rest (result `unfinished`), because many clients
 * send the head and a small body separately. A larger incomplete request is reported as `unsupported`. If only its body
 * is missing, `bodyEnd` is still set, so that the caller can collect it in a `LargeRequestBuffer`.
 */
const UNFINISHED_BYTES_MAX = 4096

/**
 * The values of `Content-Type` and `Accept` that most clients send. Comparing bytes is quicker than making a new string
 * for each request.
 */
const usualValues = ['application/x-www-form-urlencoded', 'application/json', '*/*'].map((text) => ({
  text,
  bytes: Buffer.from(text)
}))

/** Parses the heads (request line and headers) of requests, one after another. The fields describe the last head. */
export class HeadReader {
  readonly #sizeBytesMax: number
  route = ROUTES[0]!
  /** Whether the request has one of the `TERM_HEADERS`. */
  hasTerms = false
  isForwarded = false
  /** The offsets of the still-escaped key in the request's path. The range is empty if there is no key. */
  keyStart = 0
  keyEnd = 0
  /** The offsets of the query string in the input, without its `?`. */
  queryStart = 0
  queryEnd = 0
  /** The offsets of the body in the input. The next request begins at `bodyEnd`. */
  bodyStart = 0
  bodyEnd = 0
  /** Whether the client wants the connection closed after this response. */
  isLast = false
  /** Whether the request is HTTP/1.0. If so, the connection is closed unless the client requests keep-alive. */
  #isHttp10 = false
  #connection: ConnectionOption | undefined
  #bodySizeBytes = -1
  #bytes: Buffer = Buffer.alloc(0)
  /** Start and end of each known header's value in `#bytes`. If the end is 0, the header is absent. */
  readonly #starts = new Uint32Array(Object.keys(meanings).length)
  readonly #ends = new Uint32Array(Object.keys(meanings).length)

  /**
   * @param sizeBytesMax heads of this size or larger are left to node:http. It might still accept them, because it
   * measures a head as slightly smaller than this parser does
   */
  constructor(sizeBytesMax: number) {
    this.#sizeBytesMax = sizeBytesMax
  }

  /** A header of the head that was parsed last. */
  header(name: HeaderName): string | undefined {
    const index = indexes[name]
    const end = this.#ends[index]!
    if (end === 0) return undefined
    const start = this.#starts[index]!
    for (const { text, bytes } of usualValues)
      if (bytes.length === end - start && match(this.#bytes, start, bytes) === 'plain') return text
    return this.#bytes.toString('latin1', start, end)
  }

  read(bytes: Buffer, start: number): ParseResult {
    const found = this.#read(bytes, start)
    return found === 'unfinished' && Math.max(this.bodyEnd, bytes.length) - start > UNFINISHED_BYTES_MAX
      ? 'unsupported'
      : found
  }

  #read(bytes: Buffer, start: number): ParseResult {
    this.#bytes = bytes
    // This loop is faster than `fill`, which calls into C++.
    for (let index = 0; index < this.#ends.length; index++) this.#ends[index] = 0
    this.#bodySizeBytes = -1
    this.#connection = undefined
    this.hasTerms = false
    this.isForwarded = false
    this.bodyEnd = 0
    const line = this.#readLine(bytes, start)
    if (line !== 'plain') return line
    const headers = this.#readHeaders(bytes, this.queryEnd + VERSION.length + 1 + LINE_END.length)
    if (headers !== 'plain') return headers
    if ((!this.#has(HOST) && !this.#isHttp10) || this.bodyStart - start >= this.#sizeBytesMax) return 'unsupported'
    if (this.route.hasBody ? this.#bodySizeBytes < 0 : this.#bodySizeBytes > 0) return 'unsupported'
    // `Accept-Language` indicates a browser, whose response needs extra headers (CORS). The fetch of Node.js also sends
    // it, but together with `Sec-Fetch-Mode`.
    if (this.#has(LANGUAGE) && !this.#has(MODE)) return 'unsupported'
    this.isLast = this.#isHttp10 ? this.#connection !== 'keep' : this.#connection === 'close'
    this.bodyEnd = this.route.hasBody ? this.bodyStart + this.#bodySizeBytes : this.bodyStart
    return this.bodyEnd <= bytes.length ? 'plain' : 'unfinished'
  }

  #has(index: number): boolean {
    return this.#ends[index] !== 0
  }

  #readRoute(bytes: Buffer, start: number): ParseResult {
    for (const route of ROUTES) {
      const found = match(bytes, start, route.start)
      if (found === 'unsupported') continue
      this.route = route
      return found
    }
    return 'unsupported'
  }

  #readLine(bytes: Buffer, start: number): ParseResult {
    const found = this.#readRoute(bytes, start)
    if (found !== 'plain') return found
    let at = start + this.route.pathEnd
    this.keyStart = at
    if (this.route.path === KEY_PATH) at = skip(bytes, at, bytes.length, IN.path)
    this.keyEnd = at
    if (bytes[at] === QUESTION_MARK) at++
    else if (at < bytes.length && bytes[at] !== SPACE) return 'unsupported'
    this.queryStart = at
    at = skip(bytes, at, bytes.length, IN.query)
    this.queryEnd = at
    const version = match(bytes, at, VERSION)
    if (version !== 'plain') return version
    at += VERSION.length
    if (at === bytes.length) return 'unfinished'
    this.#isHttp10 = bytes[at] === ZERO
    if (this.#isHttp10 && this.route.path === '/v1/transactions') return 'unsupported' // it has no chunked responses
    return this.#isHttp10 || bytes[at] === ONE ? match(bytes, at + 1, LINE_END) : 'unsupported'
  }

  #readHeaders(bytes: Buffer, start: number): ParseResult {
    const size = bytes.length
    for (let at = start; at + 1 < size; at += 2) {
      if (bytes[at] === CR) {
        this.bodyStart = at + 2
        return bytes[at + 1] === LF ? 'plain' : 'unsupported'
      }
      const name = at
      at = skip(bytes, at, size, IN.name)
      const nameSize = at - name
      if (at === size) break
      if (bytes[at] !== COLON || nameSize === 0) return 'unsupported'
      at++
      if (bytes[at] === SPACE) at++
      const value = at
      at = skip(bytes, at, size, IN.text)
      if (at + 1 >= size) break
      if (bytes[at] !== CR || bytes[at + 1] !== LF) return 'unsupported'
      const known = knownByLength[nameSize]
      if (known !== undefined && !this.#note(known, bytes, name, value, at)) return 'unsupported'
    }
    return 'unfinished'
  }

  /**
   * Records the position of a header's value if the header is among the `known` ones. Returns false if the fast parser
   * cannot handle the request because of it.
   */
  #note(known: readonly KnownHeader[], bytes: Buffer, nameStart: number, start: number, end: number): boolean {
    for (const { name, meaning, index } of known) {
      if (!isNameAt(bytes, nameStart, name)) continue
      if (start === end || bytes[start] === SPACE || bytes[end - 1] === SPACE || this.#ends[index] !== 0) return false
      this.#starts[index] = start
      this.#ends[index] = end
      switch (meaning) {
        case 'unsupported':
          return false
        case 'text':
          return true
        case 'term': {
          this.hasTerms = true
          return true
        }
        case 'proxy': {
          this.isForwarded = true
          return true
        }
        case 'host':
          return isPlainHost(bytes, start, end)
        case 'type':
          return (bytes[start]! | LOWER_CASE) !== M // a type that starts with "m" may be multipart/form-data
        case 'connection': {
          this.#connection = parseConnectionOption(bytes.toString('latin1', start, end).toLowerCase())
          return this.#connection !== undefined
        }
        // Java's HTTP client sends `Upgrade: h2c` (an offer to switch to HTTP/2) with each request, and node:http
        // ignores the offer.
        case 'upgrade':
          return end - start === 3 && bytes.toString('latin1', start, end) === 'h2c'
        case 'length': {
          this.#bodySizeBytes = readLength(bytes, start, end)
          return this.#bodySizeBytes >= 0
        }
      }
    }
    return true
  }
}
