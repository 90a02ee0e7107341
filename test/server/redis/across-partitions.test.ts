/** Tests how a connection runs commands on keys of several partitions. */
import { expect, suite } from '../../harness.ts'
import { until } from '../../waiting.ts'
import { times } from '../times.ts'
import { converse, startRedis } from './fixture.ts'
import type { RedisFixture } from './fixture.ts'
import type { RespClient } from './resp-client.ts'

const READ_B = ['EVAL', "return redis.call('get', 'b')", 1, 'a']

suite('commands across partitions', ({ test, before, after, beforeEach }) => {
  let fixture: RedisFixture
  let client: RespClient
  before(async () => {
    fixture = await startRedis()
  })
  after(() => fixture.stop())
  beforeEach(() => {
    fixture.node.release()
    client = fixture.connect(fixture.clusterPort) // where other commands do not wait for each other
    return converse(client, [['FLUSHDB', '+OK']])
  })

  /** Passes the held calls on. @returns the commands of each, with a `*` if it spans tags */
  async function passRound(): Promise<string> {
    const { held } = fixture.node
    await until('the store is called', () => held.length > 0)
    await fixture.connect().call('PING')
    const calls = held.splice(0)
    for (const call of calls) call.pass()
    return calls
      .map(({ program, transaction }) => {
        const names =
          program?.steps.map(({ commands }) => commands[0]![0]) ?? transaction!.operations.map(({ op }) => op)
        return names.join('+') + (program?.hasUntaggedKeys === true ? '*' : '')
      })
      .join(' ')
  }

  test('wait for earlier commands, hold up later ones, and share a program, except with MGET and EXISTS', async () => {
    fixture.node.hold()
    client.send('SET a 1', 'SET b 2')
    await until('the burst is in flight', () => fixture.node.held.length === 2)
    client.send('RENAME a c', 'MSET d 3 e 4', 'MGET c e', 'EXISTS a b', 'SUNION x y', 'INCR c', 'GET d', 'DEL c d')
    for (const round of ['set set', 'rename+mset*', 'mget+exists*', 'sunion*', 'incr get', 'del*'])
      expect.is(await passRound(), round)
    expect.is((await client.replies(10)).join(' '), '+OK +OK +OK +OK ["1", "4"] 1 [] 2 "3" 2')
  })

  test('include a script with an undeclared key, which from then on holds up later commands too', async () => {
    const { node } = fixture
    node.hold()
    client.send('INCR b', READ_B, 'INCR a')
    const earlier = await node.nextHeld()
    const deliver = await (await node.nextHeld()).execute()
    deliver()
    await fixture.connect().call('PING')
    expect.is(node.held.length, 0)
    earlier.pass()
    for (const round of ['evalsha_ro*', 'incr']) expect.is(await passRound(), round)
    expect.equal(await client.replies(3), ['1', '"1"', '1'])
    client.send(READ_B, 'INCR b')
    for (const round of ['evalsha_ro', 'incr']) expect.is(await passRound(), round)
    expect.equal(await client.replies(2), ['"1"', '2'])
  })

  test('may watch thousands of keys', async () => {
    const keys = times(2000, (at) => `k${at}`)
    const transaction = ['MULTI', 'INCR k0', 'INCR other', 'EXEC']
    await client.call(['WATCH', ...keys])
    expect.is((await client.pipeline(transaction)).at(-1), '[1, 1]')
    await client.call(['WATCH', ...keys])
    await fixture.connect().pipeline(['SET k777 1', 'DEL k777'])
    await client.pipeline(transaction)
    expect.is(await client.call('MGET k0 other'), '["1", "1"]')
  })

  test('may sort by other keys, and list their own writes', () =>
    converse(client, [
      ['RPUSH ids 1 2 3', '3'],
      ['MSET w1 3 w2 1 w3 2 n1 x n2 y n3 z', '+OK'],
      ['SORT ids BY w* GET n* STORE sorted', '3'],
      ['LRANGE sorted 0 -1', '["y", "z", "x"]'],
      [['EVAL', "redis.call('rename', 'n1', 'n4') return redis.call('keys', 'n*')", 0], '["n2", "n3", "n4"]']
    ]))

  test('are atomic on thousands of keys', async () => {
    const keys = times(2000, (at) => `k${at}`)
    await client.call(['MSET', ...keys.flatMap((key) => [key, 1])])
    const { callCount } = fixture.node
    const [got, ...counts] = await client.pipeline(['MGET', 'EXISTS', 'DEL'].map((name) => [name, ...keys]))
    expect.equal([got!.match(/"1"/g)?.length, ...counts, fixture.node.callCount - callCount], [2000, '2000', '2000', 3])
  })

  test('run key by key, in their place, if they are too large to be atomic', async () => {
    const keys = times(9, (at) => `k${at}`)
    const mset = ['MSET', ...keys.flatMap((key) => [key, 'v'.repeat(1e6)])]
    const [set, got, deleted] = await client.pipeline([mset, ['MGET', ...keys], ['DEL', ...keys]])
    expect.equal([set, got!.length, deleted], ['+OK', 9 * (1e6 + 4), '9'])
  })
})
