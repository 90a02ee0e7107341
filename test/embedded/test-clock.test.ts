import { once } from 'node:events'
import { connect } from 'node:net'
import { open, TestClock } from '../../src/embedded/index.ts'
import { eventually, gate } from '../client/database/check.ts'
import { expect, suite } from '../harness.ts'

const START_MS = 1_000_000_000_000
const YEAR_MS = 365 * 86_400_000

async function sendRedisCommand(url: string, line: string): Promise<string> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1')
  socket.write(`${line}\r\n`)
  const reply = String((await once(socket, 'data'))[0])
  socket.destroy()
  return reply.trim()
}

suite('TestClock', ({ test }) => {
  test('a key expires at exactly its time, for every kind of read and for watches', async () => {
    const clock = new TestClock(START_MS)
    const db = await open({ clock, port: 0, redisPort: 0 })
    try {
      const events = db.watch({ prefix: '' })[Symbol.asyncIterator]()
      const first = events.next()
      await db.get('a') // the watch has begun
      await db.set('a', '1', { ttl: 1000 })
      expect.is((await first).value?.type, 'set')
      expect.is((await db.getEntry('a'))?.expiresAt, START_MS + 1000)
      const seen = async (): Promise<unknown[]> => {
        const keys: string[] = []
        for await (const key of db.keys()) keys.push(key)
        const { status } = await fetch(`${db.url}/v1/kv/a`, { method: 'HEAD' })
        return [keys, await db.get('a'), status, await sendRedisCommand(db.redisUrl ?? '', 'PTTL a')]
      }
      await clock.advance(999)
      expect.equal(await seen(), [['a'], '1', 200, ':1'])
      await clock.advance(1)
      expect.equal(await seen(), [[], undefined, 404, ':-2'])
      expect.is((await events.next()).value?.type, 'expired')

      // The key must expire although nothing reads it.
      for (let round = 0; round < 5; round++) {
        await db.set('b', '1', { ttl: YEAR_MS })
        await events.next()
        await clock.advance(YEAR_MS)
        expect.is((await events.next()).value?.type, 'expired')
      }
      expect.is(clock.now(), START_MS + 1000 + 5 * YEAR_MS)
    } finally {
      await db.close()
    }
  })

  test('a listing or a count right after an advance has no expired key', async () => {
    const clock = new TestClock(START_MS)
    await using db = await open({ clock })
    const list = async () => (await Array.fromAsync(db.keys())).length
    for (const [read, ms] of [
      [list, 1000],
      [() => db.count(), 3000]
    ] as const) {
      await db.set('a', '1', { ttl: 1000 })
      expect.is(await read(), 1)
      // In one tick, so that the read arrives before the reaper has logged the new time.
      const [, count] = await Promise.all([clock.advance(ms), read()])
      expect.is(count, 0)
    }
  })

  test('one clock serves several stores and their workers, also while they open and after one has closed', async () => {
    const clock = new TestClock(0)
    const opening = Promise.all([open({ clock }), open({ clock })])
    await clock.advance(5)
    const [left, right] = await opening
    for (const db of [left, right]) {
      await db.set('a', '1', { ttl: 10 })
      expect.is((await db.getEntry('a'))?.expiresAt, 15)
    }
    await Promise.all([left.close(), clock.advance(10)])
    expect.is(await right.get('a'), undefined)
    const queue = right.queue('later')
    const [first, second] = [gate(), gate()]
    await queue.add(2, { delay: 3_600_000 })
    await queue.add(1)
    queue.work(({ data }) => (data === 1 ? first : second).open())
    await first.opened
    // These round trips let the worker finish its claims, so that only the advance can wake it.
    for (let count = 0; count < 10; count++) await right.incr('b')
    await clock.advance(3_600_000)
    await second.opened
    await right.close()
    await clock.advance(1)
  })

  test('a nightly schedule runs each night, also after a failed one, and an advance takes no lease', async () => {
    const [clock, nights] = [new TestClock(0), [] as number[]]
    const db = await open({ clock })
    const queue = db.queue('nightly')
    await queue.schedule('digest', { cron: '0 0 * * *', attempts: 1 })
    queue.work(
      async ({ scheduledAt }) => {
        if (nights.push(scheduledAt! / 86_400_000) < 3) await clock.advance(86_400_000)
        if (nights.length === 1) throw new Error('the mail server is down')
      },
      { concurrency: 2, onError() {} }
    )
    await clock.advance(86_400_000)
    await eventually(async () => (await queue.schedules())[0]?.nextAt === 4 * 86_400_000)
    expect.equal([nights, (await queue.counts()).failed], [[1, 2, 3], 1])
    await db.close()
  })

  test('a directory, another kind of clock and a step back are rejected', async () => {
    const clock = new TestClock()
    expect.match(
      await open({ clock, path: 'unused' }).then(() => '', String),
      /options.clock is only for a store in memory/
    )
    expect.match(await open({ clock: {} as TestClock }).then(() => '', String), /options.clock must be a TestClock/)
    expect.match(String(await clock.advance(-1).catch(String)), /ms must be an integer/)
  })
})
