import { RateLimitedLogger } from '../../../src/server/access/index.ts'
import type { KvErrorDetail } from '../../../src/base/index.ts'
import { corsGuard, HttpServer, httpOptionsDefault } from '../../../src/server/http/index.ts'
import { accessLog } from '../../../src/server/http/middleware/access-log.ts'
import type { CompletedRequest, ArrivingRequest, Middleware } from '../../../src/server/http/middleware/hooks.ts'
import { expect, suite } from '../../harness.ts'
import { FakeNode } from './fake-node.ts'
import { RawHttpClient, post } from './fixture.ts'
import { pause, until } from '../../waiting.ts'

/**
 * A stand-in for future middlewares (access tokens, quotas, metrics). It rejects requests without the right token, and
 * records all responses.
 */
class RecordingMiddleware implements Middleware {
  readonly responded: string[] = []
  readonly durationsMs: number[] = []

  onRequest(request: ArrivingRequest): KvErrorDetail | undefined {
    request.addHeader('X-Planted', request.path)
    return request.header('authorization') === 'Bearer right'
      ? undefined
      : { code: 'origin_rejected', origin: 'nowhere' }
  }

  onResponse({ method, path, status, durationMs }: CompletedRequest): void {
    this.responded.push(`${method} ${path} ${status}`)
    this.durationsMs.push(durationMs)
  }
}

interface Parts {
  readonly planted: RecordingMiddleware
  readonly node: FakeNode
  readonly port: number
  readonly lines: string[]
}

async function withMiddleware(body: (parts: Parts) => Promise<void>): Promise<void> {
  const planted = new RecordingMiddleware()
  const node = new FakeNode()
  const lines: string[] = []
  const say = (message: string, fields: object = {}): void => {
    lines.push(`${message} ${JSON.stringify(fields)}`)
  }
  const log = { debug: say, info: say, warn: say, error: say }
  const server = new HttpServer(node, { ...httpOptionsDefault, lingerMs: 50 }, log, [
    corsGuard([], []),
    planted,
    accessLog(log, new RateLimitedLogger(log), 'debug')
  ])
  const { port } = await server.listen('127.0.0.1', 0)
  try {
    await body({ planted, node, port, lines })
  } finally {
    await server.stop(0)
  }
}

const RIGHT = { Authorization: 'Bearer right' }
const get = (line: string, headers: Readonly<Record<string, string>> = {}): string =>
  `${line} HTTP/1.1\r\nHost: x\r\n${Object.entries(headers)
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join('')}\r\n`
const chunked = 'POST /set HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nd\r\nkey=a&value=b\r\n0\r\n\r\n'

suite('a middleware', ({ test }) => {
  test('can reject, count and measure the requests of both paths', () =>
    withMiddleware(async ({ planted, node, port }) => {
      const requests = [
        // The following requests are served by the server's own fast parser, which bypasses node:http.
        get('GET /get?key=a'),
        post('/set', 'key=a&value=b'),
        // The following requests are served by node:http, not by the server's own fast parser.
        chunked,
        get('HEAD /get?key=a'),
        get('DELETE /delete?key=a'),
        post('/v1/cluster/leave', ''),
        get('GET /status'),
        get('GET /nowhere'),
        get('PUT /set')
      ]
      for (const request of requests) {
        const client = new RawHttpClient(port)
        const { status, headers } = await client.send(request).readResponse({ head: request.includes('HEAD') })
        client.close()
        expect.is(status, 403, String(request))
        expect.is(headers.get('x-planted'), /\/[^ ?]*/.exec(String(request))?.[0])
      }
      expect.equal(node.calls, [])
      expect.equal(planted.responded, [
        'GET /get 403',
        'POST /set 403',
        'POST /set 403',
        'HEAD /get 403',
        'DELETE /delete 403',
        'POST /v1/cluster/leave 403',
        'GET /status 403',
        'GET /nowhere 403',
        'PUT /set 403'
      ])
    }))

  test('lets accepted requests through, on both paths', () =>
    withMiddleware(async ({ planted, port }) => {
      const client = new RawHttpClient(port).send(
        post('/set', 'key=a&value=b', RIGHT),
        get('GET /get?key=a', RIGHT),
        get('GET /livez', RIGHT),
        get('GET /get?key=none', RIGHT)
      )
      for (const status of [200, 200, 200, 404]) expect.is((await client.readResponse()).status, status)
      expect.equal(planted.responded, ['POST /set 200', 'GET /get 200', 'GET /livez 200', 'GET /get 404'])
      client.close()
    }))

  test('receives one report for each request, even if the request was malformed or the client has disconnected', () =>
    withMiddleware(async ({ planted, node, port }) => {
      const malformed = [
        'nonsense\r\n\r\n',
        get('CONNECT /'),
        // A request whose headers are valid, so that node:http has read them, but whose chunked body is malformed.
        `${get('POST /set', { ...RIGHT, 'Transfer-Encoding': 'chunked' })}nonsense\r\n`
      ]
      for (const request of malformed) {
        const client = new RawHttpClient(port).send(request)
        await client.readResponse()
        await client.closed
      }
      expect.equal(planted.responded.splice(0), ['  400', '  405', 'POST /set 400'])
      node.mode = { kind: 'never' }
      for (const before of ['', get('GET /livez', RIGHT)]) {
        const client = new RawHttpClient(port)
        if (before !== '') await client.send(before).readResponse()
        client.send(get('GET /get?key=a', RIGHT))
        await until('the node receives the request', () => node.pending.length === 1)
        client.socket.resetAndDestroy()
        await pause(50)
        node.respondToAll()
      }
      expect.equal(planted.responded, ['GET /get 499', 'GET /livez 200', 'GET /get 499'])
    }))

  test('receives the time that the node took', () =>
    withMiddleware(async ({ planted, node, port }) => {
      node.mode = { kind: 'never' }
      const client = new RawHttpClient(port)
      for (const request of [get('GET /get?key=a', RIGHT), get('HEAD /get?key=a', RIGHT)]) {
        client.send(request)
        await until('the node receives the request', () => node.pending.length === 1)
        await pause(30)
        node.respondToAll()
        await client.readResponse({ head: request.startsWith('HEAD') })
      }
      expect.ok(
        planted.durationsMs.length === 2 && planted.durationsMs.every((ms) => ms >= 25),
        planted.durationsMs.join()
      )
      client.close()
    }))
})

suite('the access log', ({ test }) => {
  test('has a line for each request, without keys and values', () =>
    withMiddleware(async ({ port, lines }) => {
      const client = new RawHttpClient(port).send(
        post('/set', 'key=secret&value=secret', RIGHT),
        get('GET /get?key=secret', RIGHT),
        get('HEAD /get?key=secret', RIGHT)
      )
      for (const head of [false, false, true]) await client.readResponse({ head })
      client.close()
      expect.is(lines.length, 3)
      expect.ok(lines.every((line) => !line.includes('secret')))
      expect.match(
        lines[0] ?? '',
        /^http request \{"method":"POST","path":"\/set","who":"\(local\)","clientAddress":"127\.0\.0\.1","status":200,"bodyBytes":23,"responseBytes":\d+,"durationMs":[\d.]+\}$/
      )
    }))

  test('counts the bytes of an error, not its characters', () =>
    withMiddleware(async ({ node, port, lines }) => {
      node.mode = { kind: 'fails', detail: { code: 'read_timeout', reason: 'zu spät' } }
      const client = new RawHttpClient(port).send(get('GET /get?key=a', RIGHT))
      const { headers } = await client.readResponse()
      client.close()
      expect.match(lines[0] ?? '', `"responseBytes":${headers.get('content-length')},`)
    }))
})
