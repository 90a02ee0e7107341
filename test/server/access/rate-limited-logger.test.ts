import { RateLimitedLogger } from '../../../src/server/access/index.ts'
import { silentLogger } from '../../../src/base/index.ts'
import type { Logger } from '../../../src/base/index.ts'
import { accessLog } from '../../../src/server/http/middleware/access-log.ts'
import { expect, suite } from '../../harness.ts'
import { withAuth } from './fixture.ts'

const times = (count: number, text: (at: number) => string): string[] =>
  Array.from({ length: count }, (_, at) => text(at))

function recording(lines: string[]): Logger {
  return {
    ...silentLogger,
    info: (message, fields) => {
      lines.push([message, fields?.['who'], fields?.['times']].join(' ').trim())
    }
  }
}

suite('log lines that clients cause', ({ test }) => {
  test('are written ten times in a period, and then counted', () => {
    const lines: string[] = []
    const log = new RateLimitedLogger(recording(lines))
    for (const count of [1000, 10]) {
      for (let at = 0; at < count; at++) log.info('again')
      log.endPeriod()
    }
    expect.equal(lines, [...times(10, () => 'again'), 'again  990', ...times(10, () => 'again')])
  })

  test("a reader's rejected actions are summarized in both protocols, and hide no action of an administrator", () =>
    withAuth({}, async ({ grant, connect, send, audited }) => {
      const [reader, root] = [grant('reader', { read: ['a'] }), grant('root', { isAdmin: true })]
      const flushes = times(50, (at) => `SELECT ${at}`).flatMap((select) => [select, 'FLUSHDB'])
      await connect().pipeline([`AUTH ${reader}`, ...flushes])
      for (let at = 0; at < 20; at++) await send('POST /v1/tokens', reader)
      await connect().pipeline([`AUTH ${root}`, ...flushes, ...times(50, () => 'FLUSHALL')])
      const acts = [
        ...times(10, (at) => `reader: clear database ${at}: forbidden`),
        ...times(50, (at) => `root: clear database ${at}: done`)
      ]
      expect.equal(audited, [...acts, ...times(10, () => 'root: clear all databases: done')])
    }))

  test('the access log has every request that is served, but only a few unauthenticated or rejected ones', () => {
    const lines: string[] = []
    const log = recording(lines)
    const options = {
      log,
      middleware: [accessLog(log, new RateLimitedLogger(log), 'info')],
      redis: { hasAccessLog: true }
    }
    return withAuth(options, async ({ grant, connect, send, audited }) => {
      const web = grant('web', { read: ['a'] })
      for (let at = 0; at < 30; at++)
        await Promise.all([send('GET /livez'), send('GET /get?key=b', web), send('GET /get?key=a', web)])
      await connect().pipeline(times(30, () => 'PING'))
      await connect().pipeline([`AUTH ${web}`, ...times(30, () => 'GET b'), ...times(30, () => 'GET a')])
      const count = (all: readonly string[], part: string): number => all.filter((line) => line.includes(part)).length
      expect.equal([count(lines, 'http request (anonymous)'), count(lines, 'http request web')], [10, 10 + 30])
      expect.equal([count(audited, 'NOAUTH'), count(audited, 'NOPERM')], [10, 10], "the gate's log has the rejections")
      expect.is(count(lines, 'redis command'), 1 + 30)
    })
  })

  test("the access log has only a few of the requests that a client's rate does not limit", () => {
    const lines: string[] = []
    const log = recording(lines)
    const options = {
      log,
      middleware: [accessLog(log, new RateLimitedLogger(log), 'info')],
      redis: { hasAccessLog: true },
      quota: { requestsPerSecond: 2 }
    }
    return withAuth(options, async ({ grant, connect, send, audited }) => {
      const web = grant('web', { read: ['a'] })
      for (let at = 0; at < 30; at++) await send('GET /livez', web)
      await connect().pipeline([`AUTH ${web}`, ...times(30, () => 'PING')])
      expect.equal([lines.length, audited.length], [10, 10])
    })
  })

  test("a rejected Redis command counts against its client's rate", () =>
    withAuth({ quota: { requestsPerSecond: 2 } }, async ({ grant, connect }) => {
      const replies = await connect().pipeline([
        `AUTH ${grant('reader', { read: ['a'] })}`,
        ...times(20, () => 'FLUSHALL'),
        'GET a'
      ])
      expect.match(replies.at(-1)!, /^-BUSY/)
    }))
})
