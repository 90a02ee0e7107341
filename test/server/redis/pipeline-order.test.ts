/** Tests which commands of a pipeline wait for earlier writes if the cluster has several partitions. */
import { bucketOf } from '../../../src/core/placement/index.js'
import { expect, suite } from '../../harness.js'
import { until } from '../../waiting.js'
import { times } from '../times.js'
import { withRedis } from './fixture.js'
import type { RedisFixture } from './fixture.js'
import type { StoreCall } from './intercepting-node.js'
import type { RespClient, Words } from './resp-client.js'

const script = (text: string, ...args: string[]): Words => ['EVAL', text, 1, 'q', ...args]
const keyOf = ({ transaction, program }: StoreCall): string =>
  program?.steps[0]?.tag ?? String(transaction?.operations[0]?.key ?? 'other database')

/** Sends the commands, and waits until the server has dispatched them all. Holds the calls to the store. */
async function sendHeld({ connect, node, redis }: RedisFixture, commands: readonly Words[]): Promise<RespClient> {
  const client = connect()
  await client.call('PING')
  const { commandCount } = redis.counts
  node.hold()
  client.send(...commands)
  await until('all are taken', () => redis.counts.commandCount === commandCount + commands.length)
  return client
}

/** Completes the held calls in rounds, as a cluster commits them. @returns the keys of each round's calls */
async function runRounds({ node, redis }: RedisFixture): Promise<string[][]> {
  const rounds: string[][] = []
  for (;;) {
    await until('the next round', () => node.held.length > 0 || redis.held.commandCount === 0)
    const calls = node.held.splice(0)
    if (calls.length === 0) return rounds
    rounds.push(calls.map(keyOf))
    for (const deliver of await Promise.all(calls.map((call) => call.execute()))) deliver()
  }
}

suite('a pipeline on several partitions', ({ test }) => {
  const roundsOf = async (fixture: RedisFixture, commands: readonly Words[]): Promise<string[][]> => {
    const client = await sendHeld(fixture, commands)
    const rounds = await runRounds(fixture)
    expect.not.match((await client.replies(commands.length)).join('\n'), /^-/m)
    fixture.node.release()
    await client.call('DEL q')
    return rounds
  }

  test('delays a command that may wake another client until the earlier writes are done', () =>
    withRedis({}, async (fixture) => {
      const table: Words[][] = [
        ['RPUSH q 1'],
        ['LPUSH q 1'],
        ['XADD q * f 1'],
        ['ZADD q 1 m'],
        ['LMOVE q q LEFT LEFT'],
        ['MULTI', 'DEL q', 'RPUSH q 1', 'EXEC'],
        ['MULTI', script("redis.call('zadd', KEYS[1], 1, 1)"), 'EXEC'],
        [script('redis.call(\'GET\', KEYS[1]) redis.pcall( "RPUSH" , KEYS[1], 1)')],
        [script('redis.call(ARGV[1], KEYS[1], 1)', 'RPUSH')],
        [script("redis.call('r' .. 'push', KEYS[1], 1)")],
        [script("local call = redis.call call('rpush', KEYS[1], 1)")],
        [script("local r = redis r.call('rpush', KEYS[1], 1)")],
        [script("_G['re' .. 'dis'].call('rpush', KEYS[1], 1)")]
      ]
      for (const commands of table)
        expect.equal(
          await roundsOf(fixture, ['SET a 1', 'HSET b f 1', ...commands, 'SET c 1']),
          [['a', 'b', 'c'], ['q']],
          String(commands)
        )
      expect.equal(await roundsOf(fixture, ['SET a 1', 'SELECT 1', 'RPUSH q 1']), [['a'], ['other database']])
      expect.equal(await roundsOf(fixture, ['RPUSH q 1', 'RPUSH r 1', 'RPUSH q 2']), [['q'], ['r'], ['q']])
    }))

  test('delays a push behind a burst of SETs', () =>
    withRedis({}, async (fixture) => {
      const client = await sendHeld(fixture, ['SET a 1', 'SET b 1'])
      client.send('RPUSH q 1')
      await until('the push is taken', () => fixture.redis.held.commandCount === 3)
      expect.equal(await runRounds(fixture), [['a', 'b'], ['q']])
    }))

  test('delays a push behind a script that turns out to span partitions', () =>
    withRedis({}, async (fixture) => {
      const { node, redis } = fixture
      const client = await sendHeld(fixture, ['TYPE c', ['EVAL', "redis.call('SET', 'b', 1)", 1, 'a'], 'RPUSH q 1'])
      ;(await node.held.pop()!.execute())() // the script now waits outside the lanes, for the read
      const { commandCount } = redis.counts
      client.send('PING')
      await until('the connection has checked its lanes', () => redis.counts.commandCount > commandCount)
      expect.equal(await runRounds(fixture), [['c'], ['a'], ['q']])
    }))

  test('delays a message, also one of a script or transaction', () =>
    withRedis({}, async (fixture) => {
      const subscriber = fixture.connect()
      await subscriber.call('SUBSCRIBE news')
      const publishing = script("redis.call('PUBLISH', 'news', 'late')")
      for (const commands of [['PUBLISH news late'], ['MULTI', 'PUBLISH news late', 'EXEC'], [publishing]]) {
        await sendHeld(fixture, ['SET a 1', ...commands])
        for (const call of fixture.node.held.splice(1)) (await call.execute())()
        await fixture.connect().call('PUBLISH news early')
        fixture.node.release()
        expect.match((await subscriber.replies(2)).join(), /early.*late/)
      }
    }))

  test('starts all other writes at once, and does not delay a push for a read', () =>
    withRedis({}, async (fixture) => {
      const counting = script("if redis.call('INCR', KEYS[1]) > 9 then return redis.error_reply('no') end")
      expect.equal(await roundsOf(fixture, ['RPUSH r 1', 'SET a 1', 'HSET b f 1', counting]), [['r', 'a', 'b', 'q']])
      expect.equal(await roundsOf(fixture, ['TYPE a', 'RPUSH q 1']), [['a', 'q']])
    }))

  test('takes one round for 100 SETs, and one more for a push after each', () =>
    withRedis({}, async (fixture) => {
      const keys = times(200, (at) => `row:${at}`)
      const byBucket = new Map(['q', ...keys].toReversed().map((key) => [bucketOf(Buffer.from(key)), key]))
      const sets = [...byBucket.values()].flatMap((key) => (key === 'q' ? [] : `SET ${key} 1`)).slice(0, 100)
      expect.is((await roundsOf(fixture, sets)).length, 1)
      const rounds = await roundsOf(
        fixture,
        sets.flatMap((set) => [set, 'RPUSH q 1'])
      )
      expect.equal(rounds.slice(1), [['q']])
    }))

  test('fails the pushes that have waited behind a failed write for the whole timeout', () =>
    withRedis({ timeoutMs: 1 }, async (fixture) => {
      const client = await sendHeld(fixture, ['SET a 1', 'RPUSH q 1', 'RPUSH r 1'])
      const overdueMs = performance.now() + 1
      await until('the timeout has passed', () => performance.now() > overdueMs)
      fixture.node.held.pop()!.fail({ code: 'write_unknown', reason: 'test' })
      expect.match((await client.replies(3)).join('\n'), /^-UNKNOWN .*(\n-TRYAGAIN .*too long.*){2}$/)
    }))
})
