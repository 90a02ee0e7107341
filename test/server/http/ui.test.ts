import { gunzipSync } from 'node:zlib'
import { silentLogger } from '../../../src/base/index.ts'
import { corsGuard, HttpServer, httpOptionsDefault } from '../../../src/server/http/index.ts'
import { expect, suite } from '../../harness.ts'
import { FakeNode } from './fake-node.ts'
import { type RawResponse, RawHttpClient } from './fixture.ts'

const BROWSER = { Accept: 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8' }
const LINK = { ...BROWSER, 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Mode': 'navigate' }

suite('the files of the web UI', ({ before, after, test }) => {
  const node = new FakeNode()
  const server = new HttpServer(node, httpOptionsDefault, silentLogger, [corsGuard([], [])])
  let port = 0
  before(async () => {
    ;({ port } = await server.listen('127.0.0.1', 0))
  })
  after(async () => {
    await server.stop(0)
  })

  async function get(path: string, headers: Readonly<Record<string, string>> = {}): Promise<RawResponse> {
    const lines = Object.entries({ Host: 'localhost', ...headers })
      .map(([name, value]) => `${name}: ${value}\r\n`)
      .join('')
    const client = new RawHttpClient(port).send(`GET ${path} HTTP/1.1\r\n${lines}\r\n`)
    try {
      return await client.readResponse()
    } finally {
      client.close()
    }
  }

  test('come with their types, and a policy that allows nothing inline and nothing from elsewhere', async () => {
    for (const [path, type] of [
      ['/', 'text/html'],
      ['/page.js', 'text/javascript'],
      ['/page.css', 'text/css']
    ] as const) {
      const { status, headers } = await get(path, BROWSER)
      expect.equal(
        [status, headers.get('content-type'), headers.get('x-content-type-options')],
        [200, `${type}; charset=utf-8`, 'nosniff']
      )
      const policy = headers.get('content-security-policy') ?? ''
      for (const part of ["default-src 'none'", "frame-ancestors 'none'", "require-trusted-types-for 'script'"])
        expect.match(policy, part)
      expect.not.match(policy, /unsafe|\*|https?:/)
    }
  })

  test('are compressed if the client allows it, and not sent again if it has them', async () => {
    const plain = await get('/page.js', { 'Accept-Encoding': 'gzip;q=0' })
    const zipped = await get('/page.js', { 'Accept-Encoding': 'br, gzip;q=0.5' })
    expect.equal([plain.headers.get('content-encoding'), zipped.headers.get('content-encoding')], [undefined, 'gzip'])
    expect.ok(gunzipSync(zipped.body).equals(plain.body))
    const known = { 'If-None-Match': plain.headers.get('etag') ?? '' }
    expect.equal([(await get('/page.js', known)).status, (await get('/page.css', known)).status], [304, 200])
  })

  test('open by a link from another site, which gets nothing else', async () => {
    expect.is((await get('/', LINK)).status, 200)
    expect.is((await get('/', { ...LINK, Host: 'rebound.example' })).status, 421)
    expect.is((await get('/', { ...LINK, Accept: '*/*' })).status, 403)
    expect.is((await get('/', { ...LINK, 'Sec-Fetch-Mode': 'no-cors' })).status, 403)
    for (const path of ['/status', '/v1/overview', '/get?key=a', '/page.js'])
      expect.is((await get(path, LINK)).status, 403, path)
  })

  test('are there for a browser while the node is not ready, and health checks still get 503', async () => {
    node.readiness = () => ({ ready: false, checks: [], behindCount: 0 })
    expect.is((await get('/', BROWSER)).status, 200)
    for (const headers of [{}, { Accept: '*/*' }, { Accept: 'text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2' }]) {
      const response = await get('/', headers)
      expect.equal(
        [response.status, response.headers.get('content-type'), response.headers.get('vary')],
        [503, 'application/json', 'Accept']
      )
    }
  })
})
