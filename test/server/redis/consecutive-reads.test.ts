/** Tests the keyspace that consecutive reads share (`src/node/store/operations/programs/read-keyspace-cache.ts`). */
import { mock } from 'node:test'
import { ProgramStateReader } from '../../../src/node/partitions/index.ts'
import { expect, suite } from '../../harness.ts'
import { converse, withRedis } from './fixture.ts'

suite('consecutive reads', ({ test }) => {
  test('they load a collection once', () =>
    withRedis({}, async ({ connect }) => {
      await converse(connect(), [['HSET h a 1 b 2', '2']])
      const loads = mock.method(ProgramStateReader.prototype, 'key')
      try {
        await converse(connect(), [['HGET h a', '"1"']])
        await converse(connect(), [['HGET h b', '"2"']])
        expect.is(loads.mock.callCount(), 1)
      } finally {
        loads.mock.restore()
      }
    }))

  test('they see each write, flush, database and expiry in between', () =>
    withRedis(
      {},
      async ({ connect, node }) => {
        const client = connect()
        await converse(client, [
          ['HGET h a', 'nil'],
          ['HSET h a 1', '1'],
          ['HGET h a', '"1"'],
          ['SELECT 1', '+OK'],
          ['HGET h a', 'nil'],
          ['SELECT 0', '+OK'],
          ['HGET h a', '"1"'],
          ['FLUSHDB', '+OK'],
          ['HGET h a', 'nil'],
          ['HSET h a 2', '1'],
          ['PEXPIRE h 300', '1'],
          ['PTTL h', /^(?:300|2\d\d)$/]
        ])
        node.advance(150)
        await converse(client, [['PTTL h', /^1[0-5]\d$/]])
        node.advance(151)
        await converse(client, [['HGET h a', 'nil']])
      },
      1
    ))
})
