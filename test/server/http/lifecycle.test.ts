import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { AssertionError, silentLogger } from '../../../src/base/index.ts'
import { HttpServer, httpOptionsDefault } from '../../../src/server/http/index.ts'
import { ListenError } from '../../../src/net/sockets/index.ts'
import { expect, skipped, suite } from '../../harness.ts'
import { skipWithout } from '../../platform.ts'
import { FakeNode } from './fake-node.ts'
import { RawHttpClient, errorOf, post, startFixture, withFixture } from './fixture.ts'
import { pause, until } from '../../waiting.ts'

const COUNT = 1000
/** The code of a thread that opens connections, counts them and keeps them open. */
const CONNECTING = `
const { connect } = require('node:net')
const { port, count, connected } = require('node:worker_threads').workerData
const total = new Int32Array(connected)
for (let i = 0; i < count; i++) connect(port, '127.0.0.1', () => { Atomics.add(total, 0, 1); Atomics.notify(total, 0) })
`

const get = (key: string): string => `GET /get?key=${key} HTTP/1.1\r\nHost: x\r\n\r\n`
/**
 * A request that the server's own parser (the fast path) leaves to node:http, which then handles all later requests of
 * the connection.
 */
const livez = 'GET /livez HTTP/1.1\r\nHost: x\r\n\r\n'

async function listenError(host: string, port: number): Promise<ListenError> {
  const server = new HttpServer(new FakeNode(), httpOptionsDefault, silentLogger)
  try {
    await server.listen(host, port)
  } catch (error) {
    await server.stop(0)
    if (error instanceof ListenError) return error
    throw error
  }
  await server.stop(0)
  throw new Error('it listens')
}

suite('listening', ({ test }) => {
  test('with port 0 the server uses a free port, and reports it in the address', async () => {
    const server = new HttpServer(new FakeNode(), httpOptionsDefault, silentLogger)
    const address = await server.listen('127.0.0.1', 0)
    expect.is(address.host, '127.0.0.1')
    expect.ok(address.port > 0)
    expect.is((await fetch(`http://127.0.0.1:${address.port}/livez`)).status, 200)
    await server.stop(0)
  })

  test('an address that is in use, or belongs to another machine, causes an error that names the address', () =>
    withFixture({}, async ({ port }) => {
      const taken = await listenError('127.0.0.1', port)
      expect.is(taken.code, 'EADDRINUSE')
      expect.match(taken.message, `127.0.0.1:${port}`)
      expect.match(taken.message, 'another process')
      const foreign = await listenError('192.0.2.1', 0)
      expect.is(foreign.code, 'EADDRNOTAVAIL')
      expect.match(foreign.message, '192.0.2.1:0')
      expect.match((await listenError('2001:db8::1', 80)).message, '[2001:db8::1]:80')
    }))

  test('options that contradict each other are rejected', () => {
    const create = (options: object) => () =>
      new HttpServer(new FakeNode(), { ...httpOptionsDefault, ...options }, silentLogger)
    const rejected = (error: Error): boolean => error instanceof AssertionError
    expect.throws(create({ headersTimeoutMs: 40_000 }), rejected)
    expect.throws(create({ checkIntervalMs: 20_000 }), rejected)
    expect.throws(create({ connectionsMax: 0 }), rejected)
    expect.throws(create({ bodiesBytesMax: Number.NaN }), rejected)
  })

  for (const path of ['/get?key=a', '/livez']) {
    test(`at the maximum, connections that have been idle since ${path} are closed to admit new ones`, () =>
      withFixture({ connectionsMax: 2 }, async ({ port, log }) => {
        const idle = [new RawHttpClient(port), new RawHttpClient(port)] as const
        for (const client of idle) await client.send(`GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).readResponse()
        await new RawHttpClient(port).send(get('a')).readResponse()
        await Promise.race(idle.map(({ closed }) => closed))
        expect.is(idle.filter(({ socket }) => socket.writable).length, 1)
        expect.equal(
          log.map(({ level }) => level),
          ['warn']
        )
      }))
  }

  const strays = {
    'a line end': [livez, '\r\n'],
    'the body of a rejected request': ['POST /nowhere HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\n', 'a=b']
  } as const
  for (const [what, [request, stray]] of Object.entries(strays)) {
    test(`at the maximum, idle connections are also closed if the last input was ${what}`, () =>
      withFixture({ connectionsMax: 2, headersTimeoutMs: 20, checkIntervalMs: 5 }, async ({ port }) => {
        const idle = [new RawHttpClient(port), new RawHttpClient(port)] as const
        for (const client of idle) {
          await client.send(request).readResponse()
          client.send(stray)
        }
        await until('one is closed for a new connection', () => {
          new RawHttpClient(port).send(get('a'))
          return idle.some(({ socket }) => !socket.writable)
        })
        expect.equal(
          idle.map(({ rest }) => rest.length),
          [0, 0]
        )
      }))
  }

  test('if all connections are busy, a few more connections are served, and any further ones are closed', () =>
    withFixture({ connectionsMax: 1 }, async ({ port, node }) => {
      node.mode = { kind: 'never' }
      const busy: RawHttpClient[] = []
      let isFull = false
      while (!isFull) {
        const client = new RawHttpClient(port).send(get('a'))
        void client.closed.then(() => {
          isFull = true
        })
        await until('the request waits, or its connection is closed', () => isFull || node.pending.length > busy.length)
        if (!isFull) busy.push(client)
      }
      expect.ok(busy.length > 1 && busy.length < 100, `${busy.length} were served`)
      node.respondToAll()
      for (const client of busy) await client.readResponse()
      node.mode = { kind: 'at-once' }
      const next = new RawHttpClient(port).send(get('a'))
      await next.readResponse()
      for (const client of [next, ...busy]) client.close()
    }))
})

suite('connections', ({ test }) => {
  test('get all responses after the client has closed its side, and then end', () =>
    withFixture({}, async ({ port, node }) => {
      for (const first of ['', livez]) {
        node.mode = { kind: 'never' }
        const client = new RawHttpClient(port).send(first, get('a'), get('b'))
        client.socket.end()
        await until('both wait', () => node.pending.length === 2)
        await pause(20)
        for (const respond of node.pending.splice(0)) respond()
        if (first !== '') await client.readResponse()
        expect.equal([(await client.readResponse()).status, (await client.readResponse()).status], [404, 404])
        await client.closed
      }
    }))

  for (const [way, first] of [
    ['fast path', ''],
    ['node:http', livez]
  ] as const) {
    test(`get an error if the client closes its side in the middle of a request, however long the previous request takes, through the ${way}`, () =>
      withFixture({ headersTimeoutMs: 20, checkIntervalMs: 5 }, async ({ port, node }) => {
        const client = new RawHttpClient(port)
        if (first !== '') await client.send(first).readResponse()
        node.mode = { kind: 'never' }
        client.send(get('a'), 'GET /get?key=b')
        client.socket.end()
        await until('the first waits', () => node.pending.length === 1)
        await pause(50)
        node.respondToAll()
        expect.equal([(await client.readResponse()).status, (await client.readResponse()).status], [404, 400])
        await client.closed
      }))
  }

  test('may be opened by a thousand clients while the process is busy', async () => {
    if (skipWithout('/proc')) return
    if (Number(readFileSync('/proc/sys/net/core/somaxconn', 'utf8')) < COUNT)
      return skipped(`the system queues fewer than ${COUNT} connections (net.core.somaxconn)`)
    await withFixture({}, async ({ port }) => {
      const connected = new SharedArrayBuffer(4)
      const clients = new Worker(CONNECTING, { eval: true, workerData: { port, count: COUNT, connected } })
      const count = new Int32Array(connected)
      // This blocks the event loop, so the server accepts no connection, and all must fit into the listen backlog. A
      // client that did not fit would never connect: it retries after a second, and would find the backlog still full.
      for (let at = 0; at < COUNT; at = Atomics.load(count, 0))
        if (Atomics.wait(count, 0, at, 30_000) === 'timed-out') break
      expect.is(Atomics.load(count, 0), COUNT)
      await clients.terminate()
    })
  })

  test('of node:http serve a request that came just before the end of the idle time, and are closed later', () =>
    withFixture({ keepAliveTimeoutMs: 60 }, async ({ port }) => {
      const client = new RawHttpClient(port)
      await client.send(livez).readResponse()
      client.send(get('a'))
      const endMs = performance.now() + 1200 // node:http adds a second to the idle time
      while (performance.now() < endMs); // the server is busy, so it checks the idle time before it reads the request
      expect.is((await client.readResponse()).status, 404)
      await client.closed
    }))

  const kinds = { 'after a response': get('a'), 'after one of node:http': livez, 'before their first request': '' }
  for (const [kind, request] of Object.entries(kinds)) {
    test(`use TCP keep-alive while they are idle ${kind}`, () =>
      withFixture(request === '' ? { checkIntervalMs: 5 } : {}, async ({ port }) => {
        if (skipWithout('/proc')) return
        const client = new RawHttpClient(port).send(request)
        if (request !== '') await client.readResponse()
        else await once(client.socket, 'connect')
        const sides = [port, client.socket.localPort ?? 0]
          .map((side) => `0100007F:${side.toString(16).toUpperCase().padStart(4, '0')}`)
          .join(' ')
        const line = (): string =>
          readFileSync('/proc/net/tcp', 'utf8')
            .split('\n')
            .find((each) => each.includes(sides)) ?? ''
        await until('the timer for probes runs', () => / 01 \w+:\w+ 02:/.test(line()))
        client.close()
      }))
  }

  test('that have been idle for longest are closed first', () =>
    withFixture({ connectionsMax: 3, checkIntervalMs: 5 }, async ({ port }) => {
      const clients = [new RawHttpClient(port), new RawHttpClient(port), new RawHttpClient(port)]
      for (const index of [0, 1, 2, 0, 1]) {
        await clients[index]?.send(get('a')).readResponse()
        await pause(30)
      }
      const next = new RawHttpClient(port).send(get('a'))
      await next.readResponse()
      await clients[2]?.closed
      expect.equal(
        clients.map(({ socket }) => socket.writable),
        [true, true, false]
      )
      for (const client of [next, ...clients]) client.close()
    }))
})

suite('stopping', ({ test }) => {
  test('a server that never listened can be stopped, and a second stop has no further effect', async () => {
    const server = new HttpServer(new FakeNode(), httpOptionsDefault, silentLogger)
    const stopped = server.stop(1000)
    expect.is(server.stop(1000), stopped)
    await stopped
  })

  test('a draining server serves all requests, and closes each connection after its response', async () => {
    const { server, port } = await startFixture()
    const kept = new RawHttpClient(port).send(get('a'))
    await kept.readResponse()
    server.drain()
    for (const [client, request] of [
      [kept, get('a')],
      [new RawHttpClient(port), get('a')],
      [new RawHttpClient(port), `${get('a')}\r\n`]
    ] as const) {
      client.send(request)
      expect.is((await client.readResponse()).headers.get('connection'), 'close')
      await client.closed
    }
    await server.stop(1000)
  })

  test('connections that open after a limited drain stay open, and are closed after their last response when the server stops', async () => {
    const { server, port } = await startFixture()
    const client = new RawHttpClient(port).send(get('a'))
    await client.readResponse()
    server.drain(20)
    expect.is((await client.send(get('a')).readResponse()).headers.get('connection'), 'close')
    await pause(50)
    const back = [get('a'), livez].map((request) => new RawHttpClient(port).send(request))
    for (const each of back) expect.is((await each.readResponse()).headers.get('connection'), 'keep-alive')
    const stopped = server.stop(10_000, 5000)
    await pause(200)
    for (const each of back) expect.is((await each.send(get('a')).readResponse()).headers.get('connection'), 'close')
    await stopped
  })

  test('idle connections are closed at once, used or not', async () => {
    const { server, port } = await startFixture()
    const [used, fresh] = [new RawHttpClient(port).send(get('a')), new RawHttpClient(port)]
    await used.readResponse()
    const startMs = performance.now()
    await server.stop(10_000)
    await Promise.all([used.closed, fresh.closed])
    expect.ok(performance.now() - startMs < 10_000, 'the server does not wait for the end of the grace period')
    expect.is(
      await fetch(`http://127.0.0.1:${port}/livez`).then(
        () => 'responded',
        () => 'refused'
      ),
      'refused'
    )
  })

  test('the end of a limited drain does not end an unlimited drain that began later', () =>
    withFixture({}, async ({ server, port }) => {
      server.drain(20)
      server.drain()
      await pause(60)
      expect.is((await new RawHttpClient(port).send(get('a')).readResponse()).headers.get('connection'), 'close')
    }))

  test('a line end without a request does not delay the stop', async () => {
    const { server, port } = await startFixture()
    const client = new RawHttpClient(port)
    await client.send(post('/delete', 'key=a')).readResponse()
    client.send('\r\n')
    await pause(20)
    const startMs = performance.now()
    await server.stop(60_000)
    expect.ok(performance.now() - startMs < 60_000, 'the server does not wait for the end of the grace period')
  })

  test('a client that connected before the port was closed can still send a request', async () => {
    const { server, port } = await startFixture()
    const client = new RawHttpClient(port)
    await once(client.socket, 'connect')
    const stopped = server.stop(10_000)
    expect.is((await client.send(get('a')).readResponse()).headers.get('connection'), 'close')
    await stopped
  })

  test('received requests are served, and then their connections end', async () => {
    const { server, port, node } = await startFixture()
    node.mode = { kind: 'never' }
    const [setting, reading] = [
      new RawHttpClient(port).send(post('/set', 'key=a&value=b')),
      new RawHttpClient(port).send(get('a'))
    ]
    const half = post('/set', 'key=half&value=1')
    const sending = new RawHttpClient(port).send(half.subarray(0, half.length - 1))
    await until('two requests wait', () => node.calls.length === 2)
    await pause(20)
    const stopped = server.stop(10_000)
    sending.send(half.subarray(half.length - 1))
    await until('three requests wait', () => node.calls.length === 3)
    node.respondToAll()
    for (const client of [setting, reading, sending]) {
      const response = await client.readResponse()
      expect.is(response.status, 200)
      expect.is(response.headers.get('connection'), 'close')
      await client.closed
    }
    await stopped
  })

  test('all pipelined requests get responses, even if the node completes the last one first', async () => {
    const { server, port, node } = await startFixture()
    node.mode = { kind: 'never' }
    const client = new RawHttpClient(port).send(post('/set', 'key=a&value=b'), get('z'), get('a'))
    await until('the write waits', () => node.calls.length === 1)
    const stopped = server.stop(10_000)
    node.respondToAll()
    await until('the reads wait', () => node.calls.length === 3)
    for (const respond of node.pending.splice(0).toReversed()) respond()
    expect.match((await client.readResponse()).body.toString(), '"revision":1')
    expect.is((await client.readResponse()).status, 404)
    expect.is((await client.readResponse()).body.toString(), 'b')
    await client.closed
    await stopped
  })

  test('slow readers get all of their large responses, and then their connections end', async () => {
    const size = 1024 * 1024
    const { server, port, node } = await startFixture()
    const setter = new RawHttpClient(port).send(post('/set', `key=a&value=${'v'.repeat(size)}`)) // from here on node:http handles this connection
    await setter.readResponse()
    node.mode = { kind: 'never' }
    const readers = [setter, new RawHttpClient(port)]
    for (const { socket } of readers) socket.pause()
    for (const reader of readers) reader.send(...Array.from({ length: 8 }, () => get('a')))
    await until('all wait', () => node.pending.length === 16)
    node.respondToAll()
    const stopped = server.stop(60_000)
    await pause(200)
    const startMs = performance.now()
    for (const reader of readers) {
      reader.socket.resume()
      for (let responses = 0; responses < 8; responses++) expect.is((await reader.readResponse()).body.length, size)
      await reader.closed
    }
    await stopped
    expect.ok(performance.now() - startMs < 60_000, 'the server does not wait for the end of the grace period')
  })

  test('a CONNECT does not delay the stop, even if the client has not read the responses before it', async () => {
    const responseTimeoutMs = 60_000
    const { server, port, node } = await startFixture({ responseTimeoutMs })
    const client = new RawHttpClient(port)
    await client.send(livez, post('/set', `key=a&value=${'v'.repeat(1024 * 1024)}`)).readResponse()
    await client.readResponse()
    client.socket.pause()
    client.send(`${get('a').repeat(16)}CONNECT somewhere:443 HTTP/1.1\r\nHost: somewhere:443\r\n\r\n`)
    await until('all are read', () => node.calls.length === 17)
    const startMs = performance.now()
    await server.stop(100)
    expect.ok(
      performance.now() - startMs < responseTimeoutMs,
      'the server does not wait until the client has read its responses'
    )
    client.close()
  })

  test('requests that are pending after the grace period are aborted, and the responses say whether they may have taken effect', async () => {
    const { server, port, node } = await startFixture()
    node.mode = { kind: 'never' }
    const first = new RawHttpClient(port).send(post('/set', 'key=a&value=1'), get('a'), post('/set', 'key=a&value=2'))
    const second = new RawHttpClient(port).send(post('/delete', 'key=b'), 'HEAD /get?key=b HTTP/1.1\r\nHost: x\r\n\r\n')
    const sending = new RawHttpClient(port).send('POST /set HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nkey')
    await until('two wait', () => node.calls.length === 2)
    const startMs = performance.now()
    await server.stop(200)
    const tookMs = performance.now() - startMs
    expect.ok(tookMs >= 190, `${tookMs} ms`)
    const outcomes = [
      await first.readResponse(),
      await first.readResponse(),
      await first.readResponse(),
      await second.readResponse()
    ].map(({ status, body }) => [status, errorOf(body).outcome])
    expect.equal(outcomes, [
      [504, 'unknown'],
      [503, 'unchanged'],
      [503, 'unchanged'],
      [504, 'unknown']
    ])
    expect.is((await second.readResponse({ head: true })).status, 503)
    await Promise.all([first, second, sending].map(({ closed }) => closed))
    expect.is(node.calls.length, 2)
    node.respondToAll()
  })

  for (const [way, first] of [
    ['fast path', ''],
    ['node:http', livez]
  ] as const) {
    test(`no further request is started after the grace period, through the ${way}`, async () => {
      const { server, port, node } = await startFixture()
      const client = new RawHttpClient(port)
      if (first !== '') await client.send(first).readResponse()
      node.mode = { kind: 'never' }
      client.send(Buffer.concat(Array.from({ length: 300 }, (_, index) => post('/set', `key=${index}&value=`))))
      await until('the first waits', () => node.calls.length === 1)
      await server.stop(50)
      await client.closed
      expect.is(node.calls.length, 1)
      expect.is((await client.readResponse()).status, 504)
    })
  }

  test('a response for a disconnected client has no effect', () =>
    withFixture({}, async ({ port, url, node, log }) => {
      node.mode = { kind: 'never' }
      const clients = [
        new RawHttpClient(port).send(get('a')),
        new RawHttpClient(port).send(post('/set', 'key=a&value=b')),
        new RawHttpClient(port).send(get('a'), get('b'))
      ]
      await until('all wait', () => node.calls.length === 4)
      for (const client of clients) client.close()
      await Promise.all(clients.map((client) => client.closed))
      node.respondToAll()
      node.mode = { kind: 'at-once' }
      expect.is((await fetch(`${url}/livez`)).status, 200)
      node.respondToAll()
      expect.equal(log, [])
    }))
})
