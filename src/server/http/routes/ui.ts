import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { type Route, route, s } from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { wantsHtml } from '../request/media.ts'
import { CommonHeaders } from '../response/reply.ts'
import { respondWithReadiness } from './readiness.ts'

const TYPES = { 'index.html': 'text/html', 'page.js': 'text/javascript', 'page.css': 'text/css' } as const
type FileName = keyof typeof TYPES

/**
 * The Content Security Policy. The web UI shows untrusted keys and values, and holds a token. So no text may become
 * code or markup, and nothing may be sent to other origins.
 */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "connect-src 'self'",
  'img-src data:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'"
].join('; ')

interface UiFile {
  readonly plain: Buffer
  readonly zipped: Buffer
  /** The ETag. It is weak, because both content encodings share it. */
  readonly tag: string
  readonly headers: CommonHeaders
}

/**
 * The web UI's files. All are read at the first request, so that they match each other even if the package is replaced
 * under the running node.
 */
let files: Readonly<Record<FileName, UiFile>> | undefined

function read(name: FileName): UiFile {
  // The package is resolved by name, because this module's own path is different in the bundle.
  const root = dirname(createRequire(import.meta.url).resolve('gokeydb/package.json'))
  const plain = readFileSync(join(root, 'dist/page', name))
  const headers = new CommonHeaders({
    'Content-Type': `${TYPES[name]}; charset=utf-8`,
    'Content-Security-Policy': POLICY,
    'X-Content-Type-Options': 'nosniff',
    'Referrer-Policy': 'no-referrer'
  })
  return {
    plain,
    zipped: gzipSync(plain),
    tag: `W/"${createHash('sha256').update(plain).digest('base64url').slice(0, 22)}"`,
    headers
  }
}

/** Serves a file built by `build.js`. Browsers revalidate it on each load, so an upgrade shows with the next reload. */
function serveUiFile(exchange: Exchange, name: FileName): void {
  try {
    files ??= { 'index.html': read('index.html'), 'page.js': read('page.js'), 'page.css': read('page.css') }
  } catch (error) {
    exchange.shared.log.warn('the files of the web UI cannot be read', { error: String(error) })
    return exchange.fail({
      code: 'internal',
      reason: 'the files of the web UI cannot be read; "npm run build" makes them'
    })
  }
  const { plain, zipped, tag, headers } = files[name]
  const caching = ['ETag', tag, 'Cache-Control', 'no-cache', 'Vary', 'Accept-Encoding']
  const { 'if-none-match': known, 'accept-encoding': encodings } = exchange.request.headers
  if (known?.includes(tag.slice('W/'.length)) === true) exchange.succeedEmpty(caching, 304)
  else if (/\bgzip\b(?!\s*;\s*q=0(?![.\d]*[1-9]))/i.test(String(encodings)))
    exchange.succeedForAnyone(zipped, headers, [...caching, 'Content-Encoding', 'gzip'])
  else exchange.succeedForAnyone(plain, headers, caching)
}

const fileRoute = (id: string, name: FileName, summary: string): Route =>
  route({
    id,
    endpoint: `GET /${name}`,
    need: 'nothing',
    summary,
    responses: { 200: { description: `${summary}.`, content: { [TYPES[name]]: s.string() } } },
    handle(exchange) {
      serveUiFile(exchange, name)
    }
  })

export const uiRoutes = (allPaths: () => readonly string[]): Route[] => [
  // `GET /` doubles as a health check, because cloud load balancers probe it by default.
  route({
    id: 'home',
    endpoint: 'GET /',
    need: 'nothing',
    summary: 'The paths of a node that is ready; with `Accept: text/html`, the web UI',
    responses: { 200: s.object({ name: s.string(), ready: s.boolean(), paths: s.array(s.string()) }) },
    handle(exchange) {
      exchange.addHeader('Vary', 'Accept')
      if (wantsHtml(exchange)) serveUiFile(exchange, 'index.html')
      else if (exchange.api.readiness().ready)
        exchange.succeedJson(JSON.stringify({ name: 'GoKeyDB', ready: true, paths: allPaths() }))
      else respondWithReadiness(exchange, '')
    }
  }),
  fileRoute('pageScript', 'page.js', 'The script of the web UI'),
  fileRoute('pageStyles', 'page.css', 'The styles of the web UI')
]
