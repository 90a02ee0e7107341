/** Tests that common variants of commands take the path of their plain forms, and reply as the interpreter would. */
import { expect, suite } from '../../harness.ts'
import { converse, withRedis } from './fixture.ts'
import type { InterceptingNode, StoreCall } from './intercepting-node.ts'

/** Records the node's store calls from now on. It then serves no `tryMultiGet`. */
function recordCalls(node: InterceptingNode): StoreCall[] {
  const calls: StoreCall[] = []
  node.onCall = (call) => {
    calls.push(call)
    call.pass()
  }
  return calls
}

suite('variants of Redis commands', ({ test }) => {
  test('a SET with only a TTL needs no program', () =>
    withRedis({}, async ({ connect, node }) => {
      const [client, calls] = [connect(), recordCalls(node)]
      for (const command of ['SET a 1 EX 100', 'SET a 1 px 100000', 'SETEX a 100 1', 'PSETEX a 100000 1']) {
        await converse(client, [
          ['HSET a f v', '1'],
          [command, '+OK']
        ])
        expect.is(calls.at(-1)!.kind, 'transact')
        await converse(client, [
          ['TTL a', '100'],
          ['GETDEL a', '"1"']
        ])
      }
      await converse(client, [
        ['SET a 1 EX 0', /^-ERR invalid expire time in 'set'/],
        ['SETEX a 01 1', /^-ERR value is not an integer/],
        ['SET a 1 EX 9999999999', '+OK'],
        ['TTL a', '9999999999'],
        ['SET a 2 XX GET', '"1"']
      ])
      await client.pipeline(['MULTI', 'SETEX a 100 3', 'EXEC'])
      await converse(client, [['TTL a', '100']])
    }))

  test('an EVAL goes into the log unless its text shows that it only reads', () =>
    withRedis({}, async ({ connect, node }) => {
      const [client, calls] = [connect(), recordCalls(node)]
      const scripts = [
        ['return 1', '1', false],
        ["return redis.call('EXISTS', KEYS[1])", '0', false],
        ['#!lua\nreturn 1', '1', true],
        ["return #redis.call('time')", '2', true],
        ["redis.call('get', KEYS[1]) return redis.pcall('incr', KEYS[1])", '1', true],
        ["local r = redis return r.call('incr', KEYS[1])", '2', true],
        ["return redis.call('get' and 'incr', KEYS[1])", '3', true],
        ["return _G['red' .. 'is'].call('incr', KEYS[1])", '4', true]
      ] as const
      for (const [script, reply, isWrite] of scripts) {
        await converse(client, [[['EVAL', script, '1', 'n'], reply]])
        expect.is(calls.at(-1)!.isWrite, isWrite, script)
      }
    }))

  test('an MGET is read like a burst of GETs, and as a program if that leaves out a key', () =>
    withRedis({}, async ({ connect, node }) => {
      const client = connect()
      await client.pipeline(['SET a 1', 'SET b 2', 'HSET h f v'])
      const { callCount } = node
      const values = await client.call('MGET a none b')
      expect.is(node.callCount, callCount + 1)
      expect.is(await client.call('MGET a h b'), values)
      expect.is(node.callCount, callCount + 3)
      expect.match(await client.call('INFO stats'), /keyspace_hits:4\b.*keyspace_misses:2\b/s)
    }))
})
