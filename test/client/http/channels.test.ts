import { createDatabase } from '../../../src/client/database/index.js'
import { HttpBackend } from '../../../src/client/http/index.js'
import { runInProcess } from '../../cli/in-process.js'
import { expect, suite } from '../../harness.js'
import { range, rejects, take } from '../database/check.js'
import { hangUp, UNREACHABLE_URL, rejectWith, reply, withFakeNodes } from './fake-nodes.js'
import type { Reply } from './fake-nodes.js'

const published = (...results: object[]): Reply => reply(200, { results })
const BUSY = { error: { code: 'overloaded', message: 'busy', outcome: 'unchanged' } }

/**
 * A fake response that confirms the subscription, sends one message, and then closes the connection, as if the node had
 * died.
 */
const dyingAfter =
  (value: string): Reply =>
  (response) => {
    response.write(`event: subscribed\ndata: {}\n\n: alive\n\ndata: {"channel":"c","value":"${value}"}\n\n`, () => {
      response.socket?.end()
    })
  }

suite('channels of a connected client', ({ test }) => {
  test('a message is sent again only if it has certainly not been published', () =>
    withFakeNodes(
      2,
      [
        rejectWith(503, 'stopping'),
        published(BUSY),
        published({ receivers: 2 }),
        hangUp,
        published({ receivers: 1 }, BUSY)
      ],
      async (urls, received) => {
        const db = createDatabase(new HttpBackend({ urls }))
        expect.is(await db.publish('c', 'a'), 2)
        await rejects(db.publish('c', 'b'), 'unreachable', /may or may not/, 'unknown')
        const [first] = await Promise.all([db.publish('c', 'c'), rejects(db.publish('c', 'd'), 'overloaded')])
        expect.is(first, 1)
        const values = received.map(({ body }) =>
          [...body.matchAll(/"value":"(.)"/g)].map(([, value]) => value).join('')
        )
        expect.equal(values, ['a', 'a', 'a', 'b', 'cd'])
        await db.close()
      }
    ))

  test('waiting messages fail together if no node takes any', () =>
    withFakeNodes(1, [hangUp], async (urls, received) => {
      const db = createDatabase(new HttpBackend({ urls }))
      await Promise.all(
        range(1000).map((at) => rejects(db.publish('c', ''), 'unreachable', /./, at < 256 ? 'unknown' : 'unchanged'))
      )
      expect.is(received.length, 2)
      await db.close()
    }))

  test('a subscription moves to another node, and reports the gap', () =>
    withFakeNodes(2, [dyingAfter('a'), dyingAfter('b')], async (urls, received) => {
      const db = createDatabase(new HttpBackend({ urls }))
      const events = await take(db.subscribe({ channel: 'c' }), 3)
      expect.equal(
        events.map(({ type, value }) => value ?? type),
        ['a', 'gap', 'b']
      )
      expect.equal(
        received.map(({ node }) => node),
        [0, 1]
      )
      await db.close()
    }))

  test('"gokeydb subscribe" does too, and ends at its limit', () =>
    withFakeNodes(2, [dyingAfter('a'), dyingAfter('b')], async (urls, received) => {
      const line = `subscribe c --pattern n* --limit 2 --json --url ${urls.join()}`
      const { code, out, err } = await runInProcess(line.split(' '))
      const message = (value: string): string => `{"kind":"message","channel":"c","value":"${value}"}\n`
      expect.equal([code, out], [0, `{"kind":"subscribed"}\n${message('a')}{"kind":"gap"}\n${message('b')}`])
      expect.match(err, /^subscribed\n.*\nsubscribed again; messages may have been missed\n$/)
      expect.is(received[0]?.query.toString(), 'channel=c&pattern=n*')
    }))

  test('"gokeydb publish" reads stdin, and its exit code tells the outcome', () =>
    withFakeNodes(1, [published({ receivers: 3 }), hangUp], async ([url = ''], received) => {
      const sent = await runInProcess(['publish', 'c', '--url', url], { stdin: Buffer.from([255]) })
      expect.equal([sent.code, sent.out], [0, '3\n'])
      expect.is(received[0]?.body, '{"messages":[{"channel":"c","value":"/w==","encoding":"base64"}]}')
      expect.is((await runInProcess(['publish', 'c', 'm', '--url', url])).code, 5)
      expect.is((await runInProcess(['publish', 'c', 'm', '--url', UNREACHABLE_URL])).code, 1)
    }))
})
