import { describeKvError, silentLogger } from '../../../src/base/index.ts'
import { corsGuard, HttpServer, httpOptionsDefault } from '../../../src/server/http/index.ts'
import { expect, suite } from '../../harness.ts'
import { FakeNode } from './fake-node.ts'
import { RawHttpClient, errorOf } from './fixture.ts'

const SHOP = 'https://shop.example'

/**
 * Sends a request with these headers on a new connection, and returns the status. Connections are not reused: after one
 * request that the server's own fast parser does not support, node:http handles all later requests on that connection.
 */
type Send = (headers: Readonly<Record<string, string>>, line?: string) => Promise<number>

async function withPages(
  origins: readonly string[],
  body: (send: Send, client: RawHttpClient) => Promise<void>
): Promise<void> {
  const server = new HttpServer(new FakeNode(), httpOptionsDefault, silentLogger, [corsGuard(origins, ['db.internal'])])
  const { port } = await server.listen('127.0.0.1', 0)
  const client = new RawHttpClient(port)
  try {
    await body(async (headers, line = 'GET /get?key=a') => {
      const requester = new RawHttpClient(port).send(
        `${line} HTTP/1.1\r\n${Object.entries({ Host: `127.0.0.1:${port}`, 'Content-Length': '0', ...headers })
          .map(([name, value]) => `${name}: ${value}\r\n`)
          .join('')}\r\n`
      )
      const response = await requester.readResponse()
      requester.close()
      if (response.status === 403 || response.status === 421) expect.is(errorOf(response.body).outcome, 'unchanged')
      return response.status
    }, client)
  } finally {
    client.close()
    await server.stop(0)
  }
}

const FOUND = 404 // the request was allowed; the key just does not exist

suite('web pages', ({ test }) => {
  test('of other sites can neither read nor write', () =>
    withPages([], async (send) => {
      for (const line of [
        'GET /get?key=a',
        'POST /set',
        'POST /v1/cluster/leave',
        'GET /status',
        'OPTIONS /set',
        'DELETE /delete?key=a'
      ]) {
        expect.is(await send({ 'Sec-Fetch-Site': 'cross-site' }, line), 403, line)
        expect.is(await send({ 'Sec-Fetch-Site': 'same-site', Origin: 'http://127.0.0.1:1' }, line), 403, line)
        expect.is(await send({ Origin: 'http://evil.example' }, line), 403, line)
        expect.is(await send({ Origin: 'null' }, line), 403, line)
      }
    }))

  test('that are rejected are named in the error, or the error says that they hide their origin', () =>
    withPages([], async (_send, client) => {
      for (const [header, named] of [
        ['Origin: http://a.example', 'http://a.example'],
        ['Referer: http://a.example/b', 'http://a.example'],
        ['Origin: null', undefined],
        ['X: y', undefined]
      ] as const) {
        const { body } = await client
          .send(`GET /get?key=a HTTP/1.1\r\nHost: localhost\r\nSec-Fetch-Site: cross-site\r\n${header}\r\n\r\n`)
          .readResponse()
        expect.is(errorOf(body).message, describeKvError({ code: 'origin_rejected', origin: named }), header)
        expect.ok(
          errorOf(body).message.startsWith(
            named === undefined ? 'web pages that hide their origin ' : `web pages of ${named} may not use this node`
          ),
          header
        )
      }
    }))

  test('of this node itself are allowed, and so are requests that a user makes in a browser', () =>
    withPages([], async (send) => {
      expect.is(await send({ 'Sec-Fetch-Site': 'none', 'Accept-Language': 'de' }), FOUND)
      expect.is(await send({ 'Sec-Fetch-Site': 'same-origin' }), FOUND)
      expect.is(await send({ Host: '10.0.0.7:8080', Origin: 'http://10.0.0.7:8080', 'Accept-Language': 'de' }), FOUND)
    }))

  test('can use this node only under its own names, since any other name could be made to point to it', () =>
    withPages([], async (send) => {
      for (const browser of [
        { 'Accept-Language': 'en' },
        { 'Sec-Fetch-Site': 'same-origin' },
        { Origin: 'http://evil.example' }
      ]) {
        for (const host of ['evil.example', 'evil.example:80', 'localhost.evil.example', '127.0.0.1.evil.example', ''])
          expect.is(await send({ Host: host, ...browser }), 421, host)
      }
      for (const host of [
        'localhost',
        'LOCALHOST:8080',
        'a.localhost',
        'localhost.',
        '10.0.0.7',
        '[::1]:8080',
        'db.internal:8080'
      ])
        expect.is(await send({ Host: host, 'Accept-Language': 'en' }), FOUND, host)
    }))

  test('are recognised by their headers, so other clients may use any host name', () =>
    withPages([], async (send) => {
      expect.is(await send({ Host: 'gokeydb' }), FOUND)
      expect.is(
        await send({ Host: 'gokeydb', 'accept-language': '*', 'sec-fetch-mode': 'cors' }),
        FOUND,
        'the fetch of Node.js'
      )
      expect.is(
        await send({
          Host: 'gokeydb',
          accept: '*/*',
          'accept-language': '*',
          'user-agent': 'Deno/2.9.6',
          'accept-encoding': 'gzip,br'
        }),
        FOUND,
        'the fetch of Deno'
      )
      for (const encodings of ['gzip, deflate', 'gzip, deflate, br', 'identity', 'gzip'])
        expect.is(await send({ Host: 'gokeydb', 'accept-language': '*', 'accept-encoding': encodings }), 421, encodings)
      expect.is(await send({ Host: 'gokeydb', 'User-Agent': 'Mozilla/5.0', Referer: 'http://x' }), FOUND)
    }))

  test('that are allowed can read a stream', async () => {
    const node = new FakeNode()
    const server = new HttpServer(node, httpOptionsDefault, silentLogger, [corsGuard([SHOP], [])])
    const { port } = await server.listen('127.0.0.1', 0)
    const pending = fetch(`http://127.0.0.1:${port}/v1/watch`, { headers: { origin: SHOP } })
    await node.scripted.watch({ kind: 'mark', position: '1' })
    const { headers } = await pending
    await server.stop(0)
    expect.is(headers.get('access-control-allow-origin'), SHOP)
  })

  test('that are allowed can read all responses including errors, and learn what they may send', () =>
    withPages([SHOP], async (send, client) => {
      const headersOf = async (
        line: string,
        headers: Readonly<Record<string, string>>
      ): Promise<ReadonlyMap<string, string>> => {
        client.send(
          `${line} HTTP/1.1\r\nHost: 127.0.0.1\r\nSec-Fetch-Site: cross-site\r\n${Object.entries(headers)
            .map(([name, value]) => `${name}: ${value}\r\n`)
            .join('')}\r\n`
        )
        return (await client.readResponse()).headers
      }
      const read = await headersOf('GET /get?key=a', { Origin: SHOP })
      expect.equal(
        [read.get('access-control-allow-origin'), read.get('vary'), read.get('access-control-expose-headers')],
        [
          SHOP,
          'Origin',
          'ETag, Retry-After, X-Max-Age-Ms, X-Expires-At, X-Cluster-Time, X-Cluster-Id, X-Cluster-Restore, Server-Timing'
        ]
      )
      expect.is(read.get('access-control-allow-credentials'), 'true')
      const preflight = await headersOf('OPTIONS /delete', {
        Origin: SHOP,
        'Access-Control-Request-Method': 'DELETE',
        'Access-Control-Request-Headers': 'content-type',
        'Access-Control-Request-Private-Network': 'true'
      })
      expect.equal(
        ['methods', 'headers', 'private-network', 'credentials'].map((name) =>
          preflight.get(`access-control-allow-${name}`)
        ),
        ['DELETE', 'content-type', 'true', 'true']
      )
      expect.is(
        await send({ Origin: SHOP, 'Access-Control-Request-Method': 'PUT' }, 'OPTIONS /nowhere'),
        204,
        'so that the page can read the 404'
      )
      expect.is(
        await send({ Host: 'shop.example', 'Sec-Fetch-Site': 'same-origin' }),
        FOUND,
        'behind a proxy that keeps the host name'
      )
      for (const line of ['GET /get?key=a', 'OPTIONS /delete'])
        expect.ok(
          (await send(
            {
              Host: 'db.example',
              Origin: SHOP,
              'Sec-Fetch-Site': 'cross-site',
              'Access-Control-Request-Method': 'DELETE'
            },
            line
          )) !== 421,
          'with any host name of this node'
        )
      expect.is(
        await send({ Host: 'db.example', 'Accept-Language': 'en' }),
        421,
        'the request does not say which page it is from'
      )
      expect.is(
        await send({ 'Sec-Fetch-Site': 'cross-site', Referer: `${SHOP}/a` }),
        FOUND,
        'a link or an image, for which browsers send no Origin'
      )
      expect.is(
        await send({ Host: 'evil.example', 'Sec-Fetch-Site': 'cross-site', Referer: `${SHOP}/a` }),
        421,
        'a link to a host name that may have been made to point here: other pages of that name could read the response'
      )
      expect.is(await send({ 'Sec-Fetch-Site': 'cross-site', Referer: `http://evil.example/${SHOP}` }), 403)
      expect.is(await send({ Origin: 'null', Referer: SHOP }, 'POST /set'), 403)
      expect.is(await send({ Origin: 'https://shop.example.evil.example' }), 403)
      expect.is(await send({ Origin: 'http://shop.example' }), 403)
    }))

  test('are rejected for a `Referer` that is no URL, also when the check has been optimized', () => {
    const pages = corsGuard([], [])
    // The bytes of this host name would be valid as UTF-8, but headers are Latin-1.
    const headers: Record<string, string> = {
      host: 'localhost',
      'sec-fetch-site': 'cross-site',
      referer: 'http://\xc3\x80/'
    }
    const request = { method: 'GET', path: '/get', header: (name: string) => headers[name] } as Parameters<
      typeof pages.onRequest
    >[0]
    for (let count = 0; count < 50_000; count++) expect.is(pages.onRequest(request)?.code, 'origin_rejected')
  })

  test('of an app can be allowed, although its origin names no host', () =>
    withPages(['app://notes.example'], async (send) => {
      expect.is(await send({ Origin: 'app://notes.example' }), FOUND)
      expect.is(await send({ Host: 'notes.example', 'Accept-Language': 'en' }), 421)
    }))

  test('can all be allowed', () =>
    withPages(['*'], async (send, client) => {
      const { headers } = await client
        .send('GET /get?key=a HTTP/1.1\r\nHost: a\r\nOrigin: http://evil.example\r\n\r\n')
        .readResponse()
      expect.equal(
        ['origin', 'credentials'].map((name) => headers.get(`access-control-allow-${name}`)),
        ['http://evil.example', undefined],
        'but without the credentials by which a proxy recognises users'
      )
      expect.is(
        await send({ Host: 'any.example', Origin: 'http://evil.example', 'Sec-Fetch-Site': 'cross-site' }),
        FOUND
      )
      expect.is(await send({ Host: 'any.example', 'Sec-Fetch-Site': 'cross-site' }), FOUND, 'a link')
    }))
})

suite('the Host header', ({ test }) => {
  test('must occur once, and be a host', () =>
    withPages([], async (send) => {
      for (const host of ['bad host', 'a/b', 'a@b', '[::1', '::1', 'a:b', 'a:1:2', 'a\r\nhost: a'])
        expect.is(await send({ Host: host }), 400, host)
      for (const host of ['a_b.c-d:1', '[fe80::1]', '[fe80::1%eth0]:80', 'xn--mnchen-3ya.de', 'a:'])
        expect.is(await send({ Host: host }), FOUND, host)
    }))
})
