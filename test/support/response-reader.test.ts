import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, suite } from '../harness.js'
import { slowness } from '../slowness.js'
import { openLoop } from '../bench/open-loop.js'
import { requestsOf } from './requests.js'
import { ResponseReader } from './response-reader.js'
import { stepsOf } from '../bench/workloads.js'

suite('the reader of HTTP answers', ({ test }) => {
  const ANSWERS = [
    'HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 9\r\n\r\nbody\r\n\r\nx',
    'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 404 Not Found\r\ncontent-length:0\r\n\r\n',
    'HTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nab\r\n\r\nA;note=1\r\n0123456789\r\n0\r\nTrailer: x\r\n\r\n',
    'HTTP/1.1 204 No Content\r\n\r\n',
    'HTTP/1.1 503 Service Unavailable\r\nContent-Length: 2\r\n\r\nno'
  ]

  test('finds every answer, however the bytes are divided', () => {
    const bytes = Buffer.from(ANSWERS.join(''))
    for (let size = 1; size <= bytes.length; size++) {
      const found: number[] = []
      let text = ''
      const reader = new ResponseReader(
        (status) => {
          found.push(status)
        },
        (part) => {
          text += `${found.length} ${part.toString()};`
        }
      )
      for (let at = 0; at < bytes.length; at += size) reader.push(bytes.subarray(at, at + size))
      expect.equal(found, [200, 404, 201, 204, 503], `in pieces of ${size} bytes`)
      expect.is(text.replace(/;\d /g, '').replaceAll(';', ''), '0 body\r\n\r\nxno', `in pieces of ${size} bytes`)
    }
  })

  test('reports an answer only when its last byte has arrived', () => {
    for (const answer of ANSWERS) {
      let count = 0
      const reader = new ResponseReader(() => {
        count++
      })
      reader.push(Buffer.from(answer.slice(0, -1)))
      expect.is(count, 0, answer)
      reader.push(Buffer.from(answer.slice(-1)))
      expect.is(count, 1, answer)
    }
  })

  test('refuses an answer without a length', () => {
    expect.throws(() => {
      new ResponseReader(() => {}).push(Buffer.from('HTTP/1.1 200 OK\r\n\r\n'))
    }, /without a length/)
  })
})

suite('an open loop', ({ test }) => {
  /**
   * Sends 100 gets in half a second. The server answers request `number`, counted from 0, after `delayMs(number)`;
   * undefined: never.
   */
  async function run(
    connections: number,
    delayMs: (number: number) => number | undefined,
    status = 200,
    patienceSeconds = 5
  ): Promise<Awaited<ReturnType<typeof openLoop>>> {
    let number = 0
    const server = createServer((_request, response) => {
      const delay = delayMs(number++)
      if (delay !== undefined)
        setTimeout(() => {
          response.writeHead(status, { 'content-length': 2 }).end('ok')
        }, delay)
    })
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', resolve)
    })
    const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const work = { base, method: 'GET', path: '/{key}', body: undefined } as const
    try {
      const requests = requestsOf(stepsOf('get', 10), { set: work, get: work, getLocal: work }, 16)
      return await openLoop({ base, requests, perSecond: 200, connections, seconds: 0.5, patienceSeconds })
    } finally {
      server.close()
    }
  }

  test('measures the time that requests wait for a slow one', async () => {
    const { requests, p50Ms, p99Ms, failures } = await run(1, (number) => (number === 0 ? 400 : 0))
    expect.equal([requests, failures], [100, 0])
    expect.ok(p50Ms > 100, `half of them waited at least 150 ms, not ${p50Ms}`)
    expect.ok(p99Ms > 350, `the first ones waited for nearly 400 ms, not ${p99Ms}`)
  })

  test('sends requests while others are pending, as long as there are connections', async () => {
    const { requests, p50Ms, failures } = await run(64, () => 100)
    expect.equal([requests, failures], [100, 0])
    expect.ok(p50Ms >= 98 && p50Ms < 1000 * slowness(), `${p50Ms} ms`)
  })

  test('counts errors and unanswered requests as failures', async () => {
    expect.is((await run(8, () => 0, 503)).failures, 100)
    const { failures, p50Ms } = await run(1, (number) => (number < 10 ? 0 : undefined), 200, 0.5)
    expect.is(failures, 90)
    expect.ok(p50Ms > 500, `they have waited until the end, not ${p50Ms} ms`)
  })
})
