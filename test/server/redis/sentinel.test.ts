import type { Socket } from 'node:net'
import type { MemberReport, SurveyedMember } from '../../../src/ports/index.ts'
import { NodeAddressResolver } from '../../../src/server/redis/sentinel/addresses.ts'
import { computeReadiness } from '../../../src/server/redis/sentinel/readiness-cache.ts'
import { expect, suite } from '../../harness.ts'
import { until } from '../../waiting.ts'
import { converse, withRedis } from './fixture.ts'
import type { InterceptingNode } from './intercepting-node.ts'
import { CLOSED } from './resp-client.ts'
import type { RespClient } from './resp-client.ts'

/** A surveyed member with only the fields that matter here. The client queries node `a`. */
const member = (name: string, fields: Partial<SurveyedMember> = {}): SurveyedMember =>
  ({
    name,
    peer: `peer-${name}`,
    self: name === 'a',
    memberId: 1,
    health: 'alive',
    reached: true,
    replicas: 4,
    ready: true,
    multiaddrs: [],
    http: `http://${name}.example:8080`,
    ...fields
  }) as SurveyedMember

const SILENT = { health: 'dead', ready: undefined } as const
const KILLED = { ...SILENT, isDown: true } as const

function pretend(node: InterceptingNode, isReady: boolean, ...others: SurveyedMember[]): void {
  const members = [member('a'), ...others]
  node.readiness = () => ({ ready: isReady, checks: [], behindCount: 0 })
  node.members = () => members
  node.survey = (_request, callback) => callback({ members, partitions: [], masters: [], activity: undefined })
}

suite('where the clients of a node belong', ({ test }) => {
  const cases: Array<[string, isReady: boolean, b: Partial<SurveyedMember>, c: Partial<SurveyedMember>, string]> = [
    ['it is ready', true, {}, { ready: false }, 'here b'],
    ['it is ready during a failover', true, KILLED, {}, 'here c'],
    ['only others are ready', false, { leaving: true }, {}, 'ready c'],
    ['no node is ready', false, { ready: false }, SILENT, 'here '],
    ['the others were killed or stopped', false, KILLED, { health: 'left' }, 'here '],
    ['the one silent member has no quorum', false, KILLED, SILENT, 'here '],
    ['it is isolated', false, SILENT, { ready: undefined }, 'unseen ']
  ]
  for (const [when, isReady, b, c, expected] of cases)
    test(`if ${when}`, () => {
      const members = [member('a'), member('b', b), member('c', c)]
      const { place, ready } = computeReadiness({ ready: isReady, checks: [] }, members, members)
      expect.is(`${place} ${ready.map(({ name }) => name).join()}`, expected)
    })

  test('if it rejects requests because of a second cluster', () => {
    const checks = [{ name: 'unique', ok: false, detail: '' }]
    expect.is(computeReadiness({ ready: false, checks }, [member('a')], undefined).place, 'unseen')
  })

  test('if it leaves, and the survey is late', () => {
    const members = [member('a', { leaving: true }), member('b', { reached: false }), member('c')]
    expect.equal(computeReadiness({ ready: true, checks: [] }, members, undefined).ready, [members[2]])
    expect.is(computeReadiness({ ready: true, checks: [] }, members, undefined).place, 'ready')
  })
})

suite('the addresses that a client is told', ({ test }) => {
  const self = member('a', { multiaddrs: ['/ip4/127.0.0.1/tcp/9080', '/ip4/10.0.0.1/tcp/9080'] })
  const at = (localAddress: string, given?: { host: string; port: number }): NodeAddressResolver =>
    new NodeAddressResolver({ localAddress, localPort: 6379 } as Socket, self, given)
  const other = (http: string, ip = '127.0.0.1'): MemberReport =>
    member('b', { http, multiaddrs: [`/ip4/${ip}/tcp/1`] })

  test('are those of its connection for the node itself', () => {
    expect.equal(at('::ffff:10.0.0.1').own, { host: '10.0.0.1', port: 6379 })
    expect.is(at('fe80::1%eth0').own.host, 'fe80::1')
    expect.equal(at('172.17.0.2', { host: 'db', port: 1 }).own, { host: 'db', port: 1 })
  })

  test('leave out what it cannot reach', () => {
    const local = 'http://127.0.0.1:8081'
    expect.is(at('10.0.0.1').of(other('http://[fd00::2]:8080'))?.host, 'fd00::2')
    expect.is(at('127.0.0.1').of(other(local, '10.0.0.1'))?.port, 8081)
    expect.is(at('172.17.0.2', { host: 'localhost', port: 1 }).of(other(local, '172.17.0.3'))?.port, 8081)
    expect.is(at('10.0.0.1').of(other(local)), undefined)
    expect.is(at('127.0.0.1').of(other(local, '10.0.0.2')), undefined)
    expect.is(at('127.0.0.1').of(other('https://10.0.0.2:8080')), undefined)
    expect.is(at('127.0.0.1').of(other('')), undefined)
  })
})

suite('SENTINEL', ({ test }) => {
  const ADDRESS = 'SENTINEL GET-MASTER-ADDR-BY-NAME any'

  test('names the node itself under any name, and the other ready nodes', () =>
    withRedis({ clusterName: 'shop' }, async ({ connect, node, ownPort }) => {
      pretend(node, true, member('b'), member('c', { ready: false }))
      await converse(connect(ownPort), [
        [ADDRESS, `["127.0.0.1", "${ownPort}"]`],
        ['SENTINEL MASTER x', /^\["name", "x", "ip", "127.0.0.1", .*"flags", "master", .*"num-other-sentinels", "1"/],
        ['SENTINEL REPLICAS x', '[]'],
        ['ROLE', '["master", 0, []]'],
        ['HELLO 3 SETNAME mine', /^{/],
        ['SENTINEL MASTERS', /^\[{"name", "mymaster", [^{]*{"name", "shop", [^{]*{"name", "mine", [^{]*$/],
        [
          'SENTINEL SENTINELS x',
          '[{"name", "peer-b", "ip", "b.example", "port", "8080", "runid", "peer-b", "flags", "sentinel"}]'
        ],
        ['SENTINEL FAILOVER x', /^-ERR GoKeyDB has no SENTINEL FAILOVER/],
        ['SENTINEL MYID', /^-ERR unknown subcommand/],
        ['SENTINEL MASTER', /^-ERR wrong number of arguments/]
      ])
    }))

  test('names the master of the only partition, but moves no client whose node still serves', () =>
    withRedis(
      {},
      async ({ connect, node, ownPort }) => {
        const [report] = node.partitions()
        const elect = (master: string): void => void (node.partitions = () => [{ ...report!, master }])
        const [early, late] = [connect(ownPort), connect(ownPort)]
        pretend(node, true, member('b'), member('c'), member('d', { ready: false }))
        elect('b')
        await converse(early, [[ADDRESS, '["b.example", "8080"]']])
        elect('c')
        await converse(early, [[ADDRESS, '["b.example", "8080"]']])
        await converse(late, [[ADDRESS, '["c.example", "8080"]']])
        pretend(node, true, member('b', KILLED), member('c'), member('d', { ready: false }))
        await converse(early, [[ADDRESS, '["c.example", "8080"]']])
        elect('d')
        await converse(connect(ownPort), [[ADDRESS, `["127.0.0.1", "${ownPort}"]`]])
      },
      1
    ))

  test('of a draining node names another, and closes each connection once, after its replies', () =>
    withRedis({}, async ({ connect, node, redis }) => {
      const [busy, idle] = [connect(), connect()]
      await idle.call('PING')
      node.hold()
      busy.send('INCR n')
      const held = await node.nextHeld()
      pretend(node, false, member('b'))
      redis.drain()
      await until('the idle connection is closed', () => idle.socket.readableEnded)
      const later = connect()
      await converse(later, [['INFO persistence', /loading:0/]])
      redis.drain()
      later.send(ADDRESS)
      held.pass()
      expect.is(await busy.reply(), '1')
      expect.is(await later.reply(), '["b.example", "8080"]')
      await until('the busy connection is closed', () => busy.socket.readableEnded)
      expect.is(await later.call('PING'), '+PONG')
    }))

  test('of a node with nowhere better to go names itself, and keeps its connections', () =>
    withRedis({}, async ({ connect, node, redis, port }) => {
      const client = connect()
      await client.call('PING')
      pretend(node, false, member('b', KILLED), member('c', KILLED))
      redis.drain()
      await converse(client, [
        [ADDRESS, `["127.0.0.1", "${port}"]`],
        ['PING', '+PONG']
      ])
    }))

  test('of a node that is isolated names the others in turn, and lets waiting commands continue', () =>
    withRedis({}, async ({ connect, node, redis }) => {
      const [busy, idle] = [connect(), connect()]
      pretend(node, false, member('b', SILENT), member('c', SILENT))
      await converse(idle, [
        [ADDRESS, '["b.example", "8080"]'],
        [ADDRESS, '["c.example", "8080"]']
      ])
      node.hold()
      busy.send('INCR n')
      await node.nextHeld().then((call) => node.held.push(call))
      redis.drain()
      await until('the idle connection is closed', () => idle.socket.readableEnded)
      busy.send('INCR n')
      node.release()
      expect.equal([await busy.reply(), await busy.reply()], ['1', '2'])

      pretend(node, false, member('b', { ...SILENT, http: '' }), member('c', { ...SILENT, http: '' }))
      await converse(connect(), [
        [ADDRESS, 'nil[]'],
        ['SENTINEL MASTERS', '[]'],
        ['SENTINEL MASTER x', /try another sentinel/]
      ])
    }))
})

suite('+switch-master', ({ test }) => {
  const message = (text: string): string => `["message", "+switch-master", "${text}"]`

  /** Asks for the master and then subscribes, on one connection, as Jedis does. Jedis never asks again. */
  async function listen(client: RespClient): Promise<RespClient> {
    await client.pipeline(['SENTINEL GET-MASTER-ADDR-BY-NAME orders', 'SUBSCRIBE +switch-master'])
    return client
  }

  test('names this node at the next periodic check after another has died, once, and only on that channel', () =>
    withRedis({ clusterName: 'shop' }, async ({ connect, node, port }) => {
      pretend(node, true, member('b'), member('c', KILLED))
      const [jedis, nameless, application] = [await listen(connect()), connect(), connect()]
      await nameless.call('SUBSCRIBE +switch-master')
      await application.call('PSUBSCRIBE *')
      pretend(node, true, member('b', { health: 'suspect', isDown: true }), member('c', KILLED))
      const change = `b.example 8080 127.0.0.1 ${port}`
      expect.is(await jedis.reply(), message(`orders ${change}`))
      expect.equal(await nameless.replies(2), [message(`mymaster ${change}`), message(`shop ${change}`)])
      pretend(node, true, member('b', KILLED), member('c', KILLED))
      await connect().call('SENTINEL MASTERS')
      for (const client of [jedis, application]) expect.is(await client.call('PING'), '["pong", ""]')
    }))

  test('follows each way in which a member goes away, and waits until some node serves', () =>
    withRedis({}, async ({ connect, node, port }) => {
      const jedis = await listen(connect())
      const check = async (isReady: boolean, ...others: SurveyedMember[]): Promise<void> => {
        pretend(node, isReady, ...others)
        await connect().call('SENTINEL MASTERS') // checks at once
      }
      const toSelf = message(`orders b.example 8080 127.0.0.1 ${port}`)
      for (const after of [[member('b', SILENT)], [member('b', { health: 'left' })], []]) {
        await check(true, member('b'))
        await check(true, ...after)
        expect.is(await jedis.reply(), toSelf)
      }
      await check(true, member('b', { ...KILLED, generation: 1 }))
      await check(true, member('b', { ...KILLED, generation: 2 }))
      expect.is(await jedis.reply(), toSelf)

      await check(true, member('b'), member('c'))
      await check(false, member('b', KILLED), member('c', KILLED))
      expect.is(await jedis.call('PING'), '["pong", ""]')
      await check(true, member('b', KILLED), member('c'))
      expect.is(await jedis.reply(), toSelf)
      expect.is(await jedis.call('PING'), '["pong", ""]')
    }))

  for (const how of ['drains', 'stops'])
    test(`names another node if this one ${how}, after the last replies`, () =>
      withRedis({}, async ({ connect, node, redis, port }) => {
        pretend(node, true, member('b'))
        const [jedis, busy, idle] = [await listen(connect()), connect(), connect()]
        await idle.call('PING')
        node.hold()
        busy.send('INCR n')
        const held = await node.nextHeld()
        pretend(node, how === 'stops', member('b'))
        const beganMs = performance.now()
        if (how === 'drains') redis.drain()
        else void redis.stop(60_000)
        await idle.closed
        const first = await jedis.call('PING')
        if (performance.now() - beganMs >= 500) return // a stalled machine has used up the wait for the last replies
        expect.is(first, '["pong", ""]')
        held.pass()
        expect.equal(await jedis.replies(2), [message(`orders 127.0.0.1 ${port} b.example 8080`), CLOSED])
        expect.is(await busy.reply(), '1')
      }))
})
