import { MIB } from '../../../src/base/index.ts'
import { crc32 } from '../../../src/core/disk-format/index.ts'
import { encodeSavedKeys, encodeSentBlocks, type SentBlock } from '../../../protocols/kv/index.ts'
import { expect, suite } from '../../harness.ts'
import { until } from '../../waiting.ts'
import { withAuth } from './fixture.ts'

const get = (path: string, token?: string): string =>
  `GET ${path} HTTP/1.1\r\nHost: x\r\n${token === undefined ? '' : `Authorization: Bearer ${token}\r\n`}\r\n`

/** Returns a forged scan cursor: `cursor` with its key replaced by `key`, and with a valid checksum. */
function edited(cursor: string, key: string): string {
  const bytes = Buffer.concat([
    Buffer.from(cursor, 'base64url').subarray(0, 11),
    Buffer.from(key, 'latin1'),
    Buffer.alloc(4)
  ])
  bytes.writeUInt32BE(crc32(bytes, 0, 0, bytes.length - 4), bytes.length - 4)
  return bytes.toString('base64url')
}

suite('tokens over HTTP', ({ test }) => {
  test('an idempotency key is shared only by tokens with the same permissions', () =>
    withAuth({}, async ({ grant, send }) => {
      const add = (token: string, key: string): Promise<string> =>
        send('POST /v1/batch', token, JSON.stringify({ db: 1, operations: [{ op: 'add', key, by: 1 }] }), {
          'idempotency-key': 'order-1'
        })
      expect.match(await add(grant('root', { isAdmin: true }), 'x'), /^200/)
      expect.match(await add(grant('all', { write: ['*'] }), 'y'), /^422/)
      expect.match(await add(grant('a', { write: ['a*', 'c*'] }), 'a'), /^200.*"value":"1"/)
      expect.match(await add(grant('b', { write: ['b*'], read: ['*'] }), 'b'), /^200.*"value":"1"/)
      expect.match(await add(grant('successor', { write: ['c*', 'a*'] }), 'a'), /^200.*"value":"1"/)
      expect.match(await add(grant('other', { write: ['a*', 'c*'], read: ['x'] }), 'a'), /^200.*"value":"2"/)
    }))

  test('each batched transaction needs its own permissions, and an idempotency slot is shared only by tokens with the same permissions', () =>
    withAuth({}, async ({ grant, send }) => {
      const add = (token: string, ...keys: string[]): Promise<string> => {
        const transactions = keys.map((key, slot) => ({ slot, sequence: 1, db: 1, operations: [{ op: 'add', key }] }))
        return send('POST /v1/transactions', token, JSON.stringify({ session: 'the-same-session', transactions }))
      }
      const lines = await add(grant('a', { write: ['a*'] }), 'a', 'b')
      expect.match(lines, /"index":0,[^\n]*"value":"1"/)
      expect.match(lines, /"index":1,"error":{"code":"forbidden"/)
      expect.match(await add(grant('successor', { write: ['a*'] }), 'a'), /"value":"1"/)
      expect.match(await add(grant('other', { write: ['a*', 'b*'] }), 'a'), /"value":"2"/)
    }))

  test('commands need the permissions to all their keys, and none of them runs otherwise', () =>
    withAuth({}, async ({ grant, send }) => {
      const token = grant('a', { write: ['a*'], read: ['r*'] })
      const run = (...lines: string[]): Promise<string> =>
        send('POST /v1/commands', token, JSON.stringify({ db: 1, commands: lines.map((line) => line.split(' ')) }))
      for (const line of ['RPUSH r x', 'LLEN b', 'LMOVE a b LEFT LEFT', 'SINTER a b', 'XREAD STREAMS b 0'])
        expect.match(await run('RPUSH a x', line), /^403/)
      const checks = [{ key: 'b', absent: true }]
      expect.match(await send('POST /v1/commands', token, JSON.stringify({ checks, commands: [['GET', 'b']] })), /^403/)
      expect.match(await run('EVAL return 0'), /^400/)
      expect.match(await run('RPUSH a x', 'LLEN r'), /^200.*"replies":\[1,0\]/)
    }))

  test('batched commands share a slot only with the same permissions, and a read leaves its slot unused', () =>
    withAuth({}, async ({ grant, send }) => {
      const run = (token: string, ...words: string[]): Promise<string> => {
        const transactions = [{ slot: 0, sequence: 1, commands: [words] }]
        return send('POST /v1/transactions', token, JSON.stringify({ session: 'the-same-session', transactions }))
      }
      const reader = grant('reader', { read: ['a*'] })
      expect.match(await run(reader, 'GET', 'a'), /"replies":\[null\]/)
      expect.match(await run(reader, 'INCR', 'a'), /"forbidden"/)
      expect.match(await run(grant('a', { write: ['a*'] }), 'INCR', 'a'), /"replies":\[1\]/)
      expect.match(await run(grant('successor', { write: ['a*'] }), 'INCR', 'a'), /"replies":\[1\]/)
      expect.match(await run(grant('other', { write: ['a*', 'b*'] }), 'INCR', 'a'), /"replies":\[2\]/)
      expect.match(await run(reader, 'GET', 'a'), /"replies":\["2"\]/)
    }))

  test('a block needs permission to write each of its keys, and fails alone', () =>
    withAuth({}, async ({ grant, send }) => {
      // Builds a block (a bulk write) of keys in database 1, which is in bucket 512. Its deadline has passed. All its
      // bytes are ASCII, so it can be sent as a string.
      const blockOf = (...names: string[]): SentBlock => {
        const [place, value] = [{ bucket: 512, database: 1, expiresAtMs: undefined }, Buffer.from('v')]
        const keys = encodeSavedKeys(names.map((name) => ({ ...place, key: Buffer.from(name), value })))
        return { slot: 0, sequence: 1, deadlineMs: 1, mode: 'keep', keys }
      }
      const body = encodeSentBlocks([blockOf('a1', 'b'), blockOf('a1', 'a2'), blockOf('a2', 'a1')]).toString()
      const [request, token] = ['POST /v1/blocks?session=the-same-session', grant('a', { write: ['a*'] })]
      expect.match(await send(request, token, body), /^200 .*"forbidden".*"lateAtMs".*key 2 is not above/)
      expect.match(await send(request, token, body.slice(0, -1)), /^400 .*block 3, at byte \d+, is truncated/)
      expect.match(await send('POST /v1/blocks', token, body), /^400 .*session/)
      expect.match(await send(request, grant('reader', { read: ['*'] }), body), /^403/)
    }))

  test('neither bounds nor an edited cursor lead a scan out of its prefix', () =>
    withAuth({}, async ({ grant, send }) => {
      const [root, web] = [grant('root', { isAdmin: true }), grant('web', { read: ['{m}*'] })]
      for (const db of [0, 1]) {
        for (const key of ['a{m}', '{m}1', '{m}2', '~{m}']) await send(`PUT /v1/kv?db=${db}&key=${key}`, root, 'v')
        for (const order of ['order=any', 'reverse=false', 'reverse=true', 'order=any&reverse=true']) {
          const scan = `GET /v1/kv?db=${db}&prefix={m}&from=a&through=~~&${order}`
          const cursor = /"cursor":"(.*)"/.exec(await send(`${scan}&limit=1`, web))?.[1] ?? ''
          for (const key of ['', 'a', '~~', '\xff'.repeat(1024)]) {
            expect.match(
              await send(`${scan}&cursor=${edited(cursor, key)}`, web),
              /^200 {"keys":\[(?:{"key":"{m}\d"[^}]*},?)*\]}$/
            )
          }
        }
      }
    }))

  test('permissions hold only in their databases, a key is no prefix, and a reader clears nothing', () =>
    withAuth({}, async ({ grant, send }) => {
      const [reader, one] = [
        grant('reader', { read: ['*'], write: ['own'], databases: [0] }),
        grant('one', { read: ['motd'] })
      ]
      for (const request of [
        'DELETE /v1/kv?key=a',
        'GET /v1/kv?db=1',
        'GET /v1/databases/1',
        'DELETE /v1/kv?prefix=a',
        'DELETE /v1/kv?prefix=own',
        'DELETE /v1/kv?db=0&all=true'
      ]) {
        expect.match(await send(request, reader), /^403/, request)
      }
      for (const query of ['key=motd', 'prefix=motd'])
        expect.match(await send(`DELETE /v1/kv?${query}`, one), /^403/, query)
      expect.match(await send('GET /v1/watch?prefix=motd&since=wrong', one), /^403/)
    }))

  test('the list of databases and a filtered scan count no key that the token may not read', () =>
    withAuth({}, async ({ grant, send }) => {
      const all = grant('all', { write: ['*'] })
      const second = grant('second', { read: ['*'], databases: [2] })
      const web = grant('web', { read: ['web:*'] })
      for (const target of ['web:a?db=1', 'secret?db=1', 'k?db=2']) await send(`PUT /v1/kv/${target}`, all, 'v')
      expect.is(await send('GET /v1/databases', all), '200 {"databases":[{"db":1,"keys":2},{"db":2,"keys":1}]}')
      expect.is(await send('GET /v1/databases', second), '200 {"databases":[{"db":2,"keys":1}]}')
      expect.is(await send('GET /v1/databases', web), '200 {"databases":[]}')
      for (const query of ['match=*', 'match=web?*', 'type=string', 'prefix=s&match=web:*'])
        expect.match(await send(`GET /v1/kv?db=1&${query}`, web), /^403/, query)
      for (const query of ['match=web:*t', 'prefix=web:&match=secret'])
        expect.is(await send(`GET /v1/kv?db=1&${query}`, web), '200 {"keys":[],"scanned":1}', query)
    }))

  test('a clear of a whole database is audited, whichever permission is missing', () =>
    withAuth({}, async ({ grant, send, audited }) => {
      for (const token of [
        undefined,
        grant('reader', { read: ['*'] }),
        grant('web', { write: ['a'] }),
        grant('all', { write: ['*'] })
      ])
        await send('DELETE /v1/kv?db=1&all=true', token)
      expect.equal(audited, [
        'reader: clear database 1: forbidden',
        'web: clear database 1: forbidden',
        'all: clear database 1: done'
      ])
    }))

  test('a write that has waited, and a pipelined read that has waited for it, are rejected after a revocation', () =>
    withAuth({}, async ({ grant, revoke, connect, node }) => {
      const token = grant('web', { write: ['a'] })
      node.hold()
      const client = connect().write(get('/v1/kv/a', token).replace('GET', 'DELETE') + get('/get?key=a', token))
      await until('the write has begun', () => node.held.length > 0)
      revoke('web')
      node.release()
      await until('both get a response', () => /HTTP.*HTTP.1.1 \d{3}/s.test(client.rest))
      expect.match(client.rest, /^HTTP.1.1 401.*HTTP.1.1 401/s)
    }))

  test('a watch gets no change that follows the revocation, however soon', () =>
    withAuth({}, async ({ grant, revoke, connect, send, node }) => {
      const root = grant('root', { isAdmin: true })
      const client = connect().write(get('/v1/watch?key=a', grant('web', { read: ['a'] })))
      await until('the watch has begun', () => {
        node.advance(10)
        return client.rest.includes('event: mark')
      })
      node.onCall = (call) => {
        revoke('web')
        call.pass()
        node.advance(100)
      }
      await send('PUT /v1/kv/a', root, 'password')
      await until('the watch has ended', () => client.rest.includes('event: ended'))
      expect.not.match(client.rest, /password/)
    }))

  test('channels need their permissions, and a subscription ends with its token', () =>
    withAuth({}, async ({ grant, revoke, connect, send }) => {
      const writer = grant('writer', { write: ['a*'] })
      const reader = grant('web', { read: ['a*'] })
      expect.match(await send('GET /v1/subscribe?channel=a&pattern=*', reader), /^403/)
      expect.match(await send('POST /v1/publish?channel=a', reader, 'x'), /^403/)
      const client = connect().write(get('/v1/subscribe?pattern=a*', reader))
      await until('it is confirmed', () => client.rest.includes('event: subscribed'))
      const messages = ['b', 'a'].map((channel) => ({ channel, value: 'hello' }))
      expect.match(
        await send('POST /v1/publish/batch', writer, JSON.stringify({ messages })),
        /^207.*"forbidden".*\{"receivers":1\}/s
      )
      revoke('web')
      await send('POST /v1/publish?channel=a', writer, 'password')
      await until('it has ended', () => client.rest.includes('event: ended'))
      expect.match(client.rest, /hello.*"unauthorized"/s)
      expect.not.match(client.rest, /password/)
    }))

  test('a wait for the map ends when its token is revoked', () =>
    withAuth({}, async ({ grant, revoke, connect, node }) => {
      const token = grant('web', { read: ['a'] })
      const client = connect().write(get('/v1/cluster/map?after=1000&timeout=60000', token) + get('/get?key=a', token))
      await until('both requests are admitted', () => node.callCount > 0)
      revoke('web')
      await until('the wait ends', () => client.rest.startsWith('HTTP/1.1 401'))
    }))

  test('a request whose body arrives after the revocation is rejected', () =>
    withAuth({}, async ({ grant, revoke, connect }) => {
      const requests = [
        ['PUT /v1/kv/a?db=1', '1'],
        ['POST /set', 'key=a&value=1'],
        ['POST /v1/watch', 'key=a'],
        ['POST /v1/tokens', '{"name":"heir","admin":true}']
      ] as const
      for (const [request, body] of requests) {
        const client = connect().write(
          `${request} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${grant('root', { isAdmin: true })}\r\nExpect: 100-continue\r\n` +
            `Content-Type: application/x-www-form-urlencoded\r\nContent-Length: ${body.length}\r\n\r\n`
        )
        await until('the body is requested', () => client.rest.includes('100 Continue'))
        revoke('root')
        client.write(body)
        await until(`${request} gets a response`, () => /HTTP\/1.1 [2-5]/.test(client.rest))
        expect.match(client.rest, /HTTP\/1.1 401/, request)
      }
    }))

  test('health checks tell their details only to clients that are admitted', () =>
    withAuth({}, async ({ grant, send }) => {
      expect.match(await send('GET /readyz?verbose', grant('web', { read: ['a'] })), /^200.*epoch \d/)
      for (const token of [undefined, 'gkdb_wrong']) {
        const response = await send('GET /readyz?verbose', token)
        expect.match(response, /^200.*"name":"cluster","ok":true/)
        expect.not.match(response, /epoch|member|batch/)
      }
    }))

  test('unauthenticated clients that request the OpenAPI document and do not read it leave room for the responses to others', () =>
    withAuth({ http: { responsesBytesMax: 4 * MIB } }, async ({ grant, send, connect, node }) => {
      const root = grant('root', { isAdmin: true })
      await send('PUT /v1/kv/a', root, 'x'.repeat(MIB))
      node.hold() // the held first request blocks the responses, as full kernel buffers would
      const client = connect().write(get('/v1/databases/0', root))
      await until('the first request is read', () => node.held.length === 1)
      client.write(get('/openapi.json').repeat(80) + get('/v1/databases/1', root)) // node:http receives all requests in one chunk
      await until('all requests are read', () => node.held.length === 2)
      node.onCall = (call) => {
        call.pass()
      }
      expect.match(await send('GET /v1/kv/a', root), /^200/)
      expect.match(await send('GET /openapi.json', root), /^200/)
    }))

  test('any of the headers that proxies add makes a request on this machine need a token, in both parsers', () =>
    withAuth({ trusts: 'local' }, async ({ send }) => {
      for (const request of ['GET /get?key=a', 'HEAD /get?key=a']) {
        expect.match(await send(request), /^404/)
        for (const name of [
          'Forwarded',
          'Via',
          'X-Forwarded-For',
          'X-Forwarded-Host',
          'X-Forwarded-Proto',
          'X-Real-IP'
        ]) {
          for (const value of ['a', ''])
            expect.match(await send(request, undefined, undefined, { [name]: value }), /^401/, name)
        }
      }
    }))

  test('a wrong token is rejected on this machine too, in both parsers', () =>
    withAuth({ trusts: 'local' }, async ({ grant, send }) => {
      grant('web', { write: ['*'] })
      for (const request of ['GET /get?key=a', 'HEAD /get?key=a']) expect.match(await send(request, 'wrong'), /^401/)
    }))

  for (const trusts of ['local', 'first-token'] as const)
    test(`a cluster without tokens ignores the bearer token of a local proxy or scraper (${trusts})`, () =>
      withAuth({ trusts }, async ({ send }) => {
        for (const request of ['GET /status', 'PUT /v1/kv/a'])
          expect.match(await send(request, 'eyJhbGciOiJSUzI1NiJ9.e30.c2ln'), /^20/, request)
        expect.match(await send('GET /status', 'gkdb_wrong'), /^401/)
      }))

  test('a dry run of a plan needs an administrator, and the running plan does not', () =>
    withAuth({}, async ({ grant, send, node }) => {
      const [root, web] = [grant('root', { isAdmin: true }), grant('web', { write: ['*'] })]
      const running = setInterval(() => {
        node.advance(10)
      }, 1)
      const responses = await Promise.all([
        send('GET /v1/cluster/plan?partitions=8', root),
        send('GET /v1/cluster/plan?partitions=8', web),
        send('GET /v1/cluster/plan', web)
      ])
      clearInterval(running)
      expect.equal(
        responses.map((response) => response.slice(0, 3)),
        ['200', '403', '200']
      )
    }))

  test('a token learns its own permissions, and nothing of its secret', () =>
    withAuth({}, async ({ grant, send }) => {
      const response = await send(
        'GET /v1/rights',
        grant('web', { read: ['motd'], write: ['session:*'], databases: [1] })
      )
      expect.match(
        response,
        /^200.*\{"name":"web","admin":false,"read":\["motd"\],"write":\["session:\*"\],"scripts":false,"db":\[1\]\}\s*$/
      )
    }))

  test('no token gets a secret as its name, or all databases from an empty list', () =>
    withAuth({}, async ({ grant, send }) => {
      const root = grant('root', { isAdmin: true })
      expect.match(
        await send('POST /v1/tokens', root, JSON.stringify({ name: root, admin: true })),
        /^400.*looks like a secret/
      )
      expect.match(
        await send('POST /v1/tokens', root, JSON.stringify({ name: 'no name', read: ['*'], db: [] })),
        /^400.*is empty/
      )
    }))
})
