import { resultValueBytes } from '../../../protocols/kv/index.js'
import { expect, suite } from '../../harness.js'
import { until } from '../../waiting.js'
import { withRedis } from './fixture.js'
import type { RedisFixture } from './fixture.js'
import type { GatedNode } from './gated-node.js'
import type { Words } from './resp-client.js'

const KIB = 1024
const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_each, at) => make(at))
const short = (replies: readonly string[]): string[] =>
  replies.map((reply) => (reply.length > 200 ? `${reply.length - 2} bytes` : reply))

/** Answers each write as a full session does if it is asked again: without results if these have values. */
function answerWritesFromSession(node: GatedNode): void {
  const { transact } = node.store
  Object.assign(node.store, {
    transact: ((transaction, options, answer) => {
      const isWrite = transaction.operations.some(({ op }) => op !== 'get')
      transact(transaction, options, (given) => {
        answer(
          isWrite && given.kind === 'committed' && resultValueBytes(given) > 0
            ? { ...given, results: undefined }
            : given
        )
      })
    }) satisfies typeof transact
  })
}

/**
 * Lets the commands wait behind another on the key `a`, so that their lane has them all when it goes on. `then` is
 * called just before that.
 */
async function together(
  { connect, node, redis }: RedisFixture,
  commands: readonly Words[],
  then = (): void => {}
): Promise<string[]> {
  node.hold()
  const client = connect().send('TYPE a')
  const first = await node.nextHeld()
  const replies = client.send(...commands).replies(commands.length + 1)
  await until('all are taken', () => redis.held.commandCount === commands.length + 1)
  node.release()
  then()
  first.pass()
  return (await replies).slice(1)
}

suite('a Redis pipeline of reads and writes', ({ test }) => {
  for (const [read, valueBytes] of [
    ['GET', 300],
    ['GET', 100 * KIB],
    ['GETEX', 300]
  ] as const) {
    test(`logs no ${read} of ${valueBytes} bytes with an EXPIRE, whose reply a session would then not keep`, () =>
      withRedis({ database: 1 }, async (fixture) => {
        const { connect, node } = fixture
        const client = connect()
        await client.pipeline(times(3, (at) => ['SET', `k${at}`, 'v'.repeat(valueBytes)]))
        answerWritesFromSession(node)
        const callsBefore = node.callCount + 1
        const replies = await together(
          fixture,
          times(12, (at) => [`EXPIRE k${at % 3} 100`, `${read} k${at % 3}`]).flat()
        )
        expect.equal(short(replies), times(12, () => ['1', `${valueBytes} bytes`]).flat())
        expect.ok(node.callCount - callsBefore <= (valueBytes < KIB ? 2 : 26), `${node.callCount - callsBefore} calls`)
      }))
  }

  test('shows a value that another client has written between the read and the transaction', () =>
    withRedis({ database: 1 }, async (fixture) => {
      const { connect, node } = fixture
      const other = connect()
      await other.ask(['SET', 'a', 'v'.repeat(300)])
      const replies = together(fixture, times(4, () => ['INCR n', 'STRLEN a']).flat(), () => {
        node.hold(({ isWrite }) => isWrite)
      })
      await until('the transaction is sent', () => node.held[0]?.isWrite === true)
      const write = await node.nextHeld()
      node.release()
      await other.ask('APPEND a v')
      write.pass()
      expect.equal(await replies, times(4, (at) => [String(at + 1), '301']).flat())
    }))

  test('shows the time at which the store ends a key, and no estimate', () =>
    withRedis({ database: 1 }, async ({ connect, node }) => {
      const client = connect()
      node.onCall = (call) => {
        node.advance(10)
        call.pass()
      }
      const replies = await client.pipeline([
        ['SET', 'a', 'v'.repeat(300), 'EX', 100],
        ...times(8, () => 'PEXPIRETIME a')
      ])
      expect.equal(replies.slice(1), Array<string>(8).fill(await client.ask('PEXPIRETIME a')))
    }))

  for (const write of ['EXPIRE a 100', 'SETNX a v']) {
    test(`lets large values wait for capacity, also behind ${write}`, () =>
      withRedis({ repliesBytesMax: 512 * KIB }, async ({ connect, node, redis }) => {
        const client = connect()
        await client.ask(['SET', 'a', 'v'.repeat(100 * KIB)])
        node.hold(({ transaction }) => String(transaction?.operations[0]?.key) === 'slow')
        const replies = client.pipeline(['INCR slow', write, ...times(12, () => 'GET a')])
        await until('the replies fill their share', () => redis.held.replyBytes > 200 * KIB)
        node.release()
        expect.equal(
          short(await replies).slice(2),
          times(12, () => `${100 * KIB} bytes`)
        )
      }))
  }
})
