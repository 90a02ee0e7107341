import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { expect, skipped, suite } from '../../harness.js'
import type { Result } from '../../support/wrk.js'
import { redisBenchmark } from '../../support/redis-cli.js'

const isInstalled = spawnSync('redis-benchmark', ['--version']).status === 0

/** Runs redis-benchmark for half a second against a server that answers each GET with `answer()`. */
async function runAgainst(answer: () => string): Promise<Result> {
  const server = createServer((socket) => {
    socket.on('error', () => {
      socket.destroy()
    }) // redis-benchmark is killed at the end
    socket.on('data', (bytes) => {
      socket.write(bytes.includes('CONFIG') ? '*0\r\n*0\r\n' : answer())
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    return await redisBenchmark(['-p', String((server.address() as AddressInfo).port), '-t', 'get', '-c', '2'], 0.5)
  } finally {
    server.close()
  }
}

suite('a run of redis-benchmark', ({ test }) => {
  test('ends by time, and reports about as many requests as the server answered', async () => {
    if (!isInstalled) return skipped('redis-benchmark is not installed')
    let answered = 0
    const { requests } = await runAgainst(() => `$1\r\n${answered++ % 10}\r\n`)
    expect.ok(requests > answered / 2 && requests < answered * 2, `${requests} reported, ${answered} answered`)
  })

  test('gives no rate after an error reply', async () => {
    if (!isInstalled) return skipped('redis-benchmark is not installed')
    let answered = 0
    const said = await runAgainst(() => (answered++ < 100 ? '$-1\r\n' : '-UNKNOWN planted\r\n')).then(
      JSON.stringify,
      String
    )
    expect.match(said, /redis-benchmark failed: [^]*UNKNOWN planted/)
  })
})
