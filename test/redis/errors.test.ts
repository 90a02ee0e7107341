import { expect, suite } from '../harness.js'
import { converse, withRedis } from './fixture.js'

suite('what a Redis client gets when the store fails', ({ test }) => {
  test('an unknown outcome is an error of its own, and the connection stays open', () => withRedis({}, async ({ connect, node }) => {
    const client = connect()
    await converse(client, [['SET a 1 PX 1000', '+OK'], ['PTTL a', /^(?:999|1000)$/], ['DBSIZE', '1'], ['KEYS *', '["a"]']])
    node.hold()
    client.send('INCR a')
    const call = await node.nextHeld()
    await call.carryOut()
    call.fail({ code: 'write_unknown', reason: 'the master is gone' })
    expect.is(await client.reply(), '-UNKNOWN the write may or may not take effect: the master is gone')
    node.release()
    expect.is(await client.ask('GET a'), '"2"')
    node.advance(1000)
    expect.is(await client.ask('GET a'), 'nil')
  }))
})
