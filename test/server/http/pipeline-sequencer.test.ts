import { PipelineSequencer } from '../../../src/server/http/connection/pipeline-sequencer.js'
import type { OrderedRequest } from '../../../src/server/http/connection/pipeline-sequencer.js'
import { expect, suite } from '../../harness.js'
import { RawHttpClient, post, withFixture } from './fixture.js'
import { pause, until } from '../../waiting.js'

const get = (key: string): string => `GET /get?key=${key} HTTP/1.1\r\nHost: x\r\n\r\n`

interface Pipeline {
  readonly begun: string[]
  settle(place: number): void
  /** How many times the sequencer has accessed the key of any request so far. */
  keyReads(): number
}

/**
 * Starts pipelined requests, one for each character: `a` reads key a, `A` writes it, and `!` is a change without a key
 * (to the cluster).
 */
function begin(requests: string): Pipeline {
  const order = new PipelineSequencer()
  const begun: string[] = []
  let keyReads = 0
  const all = [...requests].map((each, place) => {
    let key: Uint8Array | undefined
    const request = {
      isSafe: each !== '!' && each === each.toLowerCase(),
      waiting: undefined,
      settled: false,
      run: (step: () => void) => {
        step()
      },
      get key() {
        keyReads++
        return key
      },
      set key(known) {
        key = known
      }
    }
    order.enter(request as unknown as OrderedRequest)
    return { request, each, place }
  })
  for (const { request, each, place } of all)
    order.begin(
      request as unknown as OrderedRequest,
      each === '!' ? undefined : Buffer.from(each.toLowerCase()),
      () => {
        begun.push(`${each}${place}`)
      }
    )
  return {
    begun,
    settle: (place) => {
      const request = all[place]?.request
      if (request !== undefined) request.settled = true
      order.leave(request as unknown as OrderedRequest)
    },
    keyReads: () => keyReads
  }
}

suite('pipelined requests on one connection', ({ test }) => {
  test('do not wait for each other if they are reads or have different keys', () => {
    expect.equal(begin('ABCabab').begun, ['A0', 'B1', 'C2'])
    expect.equal(begin('aabbaC').begun, ['a0', 'a1', 'b2', 'b3', 'a4', 'C5'])
  })

  test('start in their order if they have the same key', () => {
    const { begun, settle } = begin('AaaAB')
    expect.equal(begun, ['A0', 'B4'])
    settle(4)
    settle(0)
    expect.equal(begun, ['A0', 'B4', 'a1', 'a2'])
    settle(2)
    expect.is(begun.length, 4)
    settle(1)
    expect.equal(begun.at(-1), 'A3')
  })

  test('are started up to a limit of 128, however many there are', () => {
    const { begun, settle } = begin('a'.repeat(1000))
    expect.is(begun.length, 128)
    settle(5)
    settle(999)
    expect.equal(begun.slice(128), ['a128'])
  })

  test('wait for an earlier change that concerns no single key', () => {
    const { begun, settle } = begin('a!bC')
    expect.equal(begun, ['a0'])
    settle(0)
    expect.equal(begun, ['a0', '!1'])
    settle(1)
    expect.equal(begun, ['a0', '!1', 'b2', 'C3'])
  })

  test('are not all compared with each other again after each response', () => {
    const keys = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'
    const { begun, settle, keyReads } = begin(keys + 'Z'.repeat(100))
    for (let place = 0; place < 25; place++) settle(place)
    expect.is(begun.length, 26)
    expect.ok(keyReads() < 25_000, `${keyReads()} reads`) // comparing all pairs after each response would take over 100,000 reads
    for (let place = 25; place < 125; place++) settle(place)
    expect.equal(begun.slice(-2), ['Z124', 'Z125'])
  })

  for (const [way, first] of [
    ['fast path', ''],
    ['node:http', 'GET /livez HTTP/1.1\r\nHost: x\r\n\r\n']
  ] as const) {
    test(`all get responses, even if an exception is thrown when one of them starts, through the ${way}`, () =>
      withFixture({}, async ({ port, node, log }) => {
        const client = new RawHttpClient(port)
        if (first !== '') await client.send(first).readResponse()
        node.mode = { kind: 'never' }
        client.send(Buffer.concat([post('/set', 'key=a&value=b'), Buffer.from(get('a') + get('b'))]))
        await until('two wait for the node', () => node.pending.length === 2)
        node.mode = { kind: 'throws', error: new Error('a bug') }
        node.respondToAll()
        expect.equal(
          [
            (await client.readResponse()).status,
            (await client.readResponse()).status,
            (await client.readResponse()).status
          ],
          [200, 500, 404]
        )
        expect.equal(
          log.map(({ fields }) => fields?.['url']),
          ['/get?key=a']
        )
        client.close()
      }))
  }

  for (const [way, first] of [
    ['fast path', ''],
    ['node:http', 'GET /livez HTTP/1.1\r\nHost: x\r\n\r\n']
  ] as const) {
    test(`see the earlier writes, through the ${way}`, () =>
      withFixture({}, async ({ port, node }) => {
        node.mode = { kind: 'later' }
        const client = new RawHttpClient(port)
        if (first !== '') await client.send(first).readResponse()
        client.send(
          Buffer.concat(
            Array.from({ length: 20 }, (_, value) =>
              Buffer.concat([
                post('/set', `key=a&value=${value}`),
                Buffer.from(get('a')),
                post('/set', `key=b${value}&value=`)
              ])
            )
          )
        )
        for (let value = 0; value < 20; value++) {
          expect.is((await client.readResponse()).status, 200)
          expect.is((await client.readResponse()).body.toString(), `${value}`)
          expect.is((await client.readResponse()).status, 200)
        }
        client.close()
      }))
  }

  test('do not start a change of the cluster before the earlier writes have completed', () =>
    withFixture({}, async ({ port, node }) => {
      const client = new RawHttpClient(port)
      await client.send('GET /livez HTTP/1.1\r\nHost: x\r\n\r\n').readResponse()
      node.mode = { kind: 'never' }
      client.send(Buffer.concat([post('/set', 'key=a&value=1'), post('/v1/cluster/scale', 'partitions=8')]))
      await until('the first waits', () => node.calls.length > 0)
      await pause(20)
      expect.equal(
        node.calls.map(({ kind }) => kind),
        ['set']
      )
      node.respondToAll()
      expect.equal([(await client.readResponse()).status, (await client.readResponse()).status], [200, 200])
      client.close()
    }))

  test('continue if their client has disconnected', () =>
    withFixture({}, async ({ port, node }) => {
      node.mode = { kind: 'never' }
      const client = new RawHttpClient(port).send(post('/set', 'key=a&value=1'), post('/set', 'key=a&value=2'))
      await until('the first waits', () => node.calls.length === 1)
      client.close()
      await client.closed
      node.respondToAll()
      await until('the second is begun', () => node.calls.length === 2)
      node.respondToAll()
    }))
})
