/** Tests how each of a node's interfaces treats a collection. */
import { GoKeyDbLevel } from '../../../src/client/level/index.ts'
import { connect, open } from '../../../src/index.ts'
import type { Database } from '../../../src/index.ts'
import { runInProcess } from '../../cli/in-process.ts'
import { equal, eventually, rejects, take } from '../../client/database/check.ts'
import { expect, suite } from '../../harness.ts'
import { samplesOf } from '../metrics/samples.ts'
import { RespClient } from '../redis/resp-client.ts'

suite('a collection', ({ test, before, after }) => {
  let node: Awaited<ReturnType<typeof open>>
  let connected: Database
  let redis: RespClient
  let url = ''
  before(async () => {
    node = await open({ port: 0, partitions: 2 })
    url = node.url ?? ''
    connected = await connect(url)
    redis = new RespClient(Number(new URL(url).port))
  })
  after(async () => {
    redis.socket.destroy()
    await connected.close()
    await node.close()
  })

  /** Sends a GET, or a POST if there is a `body`. Returns the status and the response body as one string. */
  async function send(path: string, body?: object): Promise<string> {
    const response = await fetch(url + path, body && { method: 'POST', body: JSON.stringify(body) })
    return `${response.status} ${await response.text()}`
  }
  const commands = (...all: unknown[][]): Promise<string> => send('/v1/commands', { commands: all })

  test('is found by a scan with a pattern and a type, whose limit counts the examined keys', async () => {
    await send('/v1/commands', {
      db: 9,
      commands: [
        ['MSET', 'a1', 1, 'b1', 1],
        ['SADD', 'b2', 1],
        ['SADD', 'c1', 1]
      ]
    })
    const scan = async (query: string, accept = '*/*'): Promise<string> =>
      (await fetch(`${url}/v1/kv?db=9&${query}`, { headers: { accept } })).text()
    const summarize = (text: string): string => (text.match(/(?<="key":"|"scanned":)\w+|cursor/g) ?? []).join(' ')
    const { cursor } = JSON.parse(await scan('type=set&limit=2')) as { cursor: string }
    for (const [query, expected] of Object.entries({
      'match=?1&reverse=true': 'c1 b1 a1 4',
      'match=b*&type=string': 'b1 2',
      'match=*1&prefix=b': 'b1 2',
      'type=set&limit=2': '2 cursor',
      [`type=set&cursor=${cursor}`]: 'b2 c1 2'
    }))
      expect.is(summarize(await scan(query)), expected, query)
    expect.is(summarize(await scan('match=*1&limit=3', 'application/x-ndjson')), 'a1 b1 cursor')
    expect.match(await scan('type=tree'), /bad_request.*zset/)
    expect.match(await scan(`match=${'a'.repeat(4097)}`), 'at most 4096')
    await node.database(9).clear()
  })

  test('is read and written by POST /v1/commands, with any bytes', async () => {
    expect.match(
      await commands(['hset', '{c}h', 'ü', { base64: '/w==' }], ['HGETALL', '{c}h'], ['BLPOP', '{c}l', 0]),
      /^200 {"revision":\d+,"replies":\[1,\["ü",{"base64":"\/w=="}\],null\]}$/
    )
    expect.match(
      await commands(['LPOP', '{c}h'], ['INCRBY', '{c}n', '9007199254740993']),
      /^207 .*\[{"error":"WRONGTYPE [^"]+"},"9007199254740993"\]/
    )
    const checks = [
      { key: '{c}h', present: true },
      { key: '{c}n', absent: true }
    ]
    expect.match(await send('/v1/commands', { checks, commands: [['DEL', '{c}h']] }), /^412 .*"check":1,"revision":\d/)
    for (const [command, error] of [
      [['FLUSHALL'], /commands\[1\]: begins with/],
      [['HGET', '{c}h'], /wrong number of arguments; usage: HGET key field/],
      [['HGET', '{c}h', null], /commands\[1\]\[2\]: must be a string/],
      [['HGET', '{c}h', { base64: '*' }], /is not base64/],
      [['HGET', '{c}h', 2 ** 60], /send it as a string/],
      [['PEXPIREAT', '{c}s', 1_800_000_000], /commands: the expire time .* not seconds/],
      [['SRANDMEMBER', '{c}s', -1e9], /exceed a limit/]
    ] as const) {
      const response = await commands(['SADD', '{c}s', 'x'], [...command])
      expect.match(response, /^400/)
      expect.match(response, error)
    }
    expect.match(await commands(['EXISTS', '{c}h', '{c}s']), /\[1\]/)
    expect.match(await commands(['COPY', '{c}h', 'other'], ['HLEN', 'other'], ['DEL', 'other']), /^200 .*\[1,1,1\]/)
  })

  test('is changed all or nothing with `rollback`, and once with an Idempotency-Key', async () => {
    const sendOnce = async (key: string, body: object): Promise<string> => {
      const headers = { 'idempotency-key': key }
      const response = await fetch(`${url}/v1/commands`, { method: 'POST', headers, body: JSON.stringify(body) })
      return `${response.status} ${await response.text()}`
    }
    const push = ['RPUSH', 'once', 'x']
    const bodies = [
      [{ commands: [push], checks: [{ key: 'once', present: true }] }, /^412 .*"check":0,"revision":0/],
      [{ commands: [push, ['LSET', 'once', 1, 'y']], rollback: true }, /^409 .*"operation":1,"reply":"ERR index/],
      [{ commands: [push, ['GET', 'once']] }, /^207 .*\[1,{"error"/]
    ] as const
    const first: string[] = []
    for (const [at, [body, due]] of bodies.entries()) expect.match((first[at] = await sendOnce(`${at}`, body)), due)
    expect.match(await commands(push), /\[2\]/)
    for (const [at, [body]] of bodies.entries()) expect.is(await sendOnce(`${at}`, body), first[at])
    expect.match(await sendOnce('2', { commands: [push] }), /^422/)
    expect.match(await commands(['LLEN', 'once'], ['DEL', 'once']), /\[2,1\]/)
  })

  test('is not changed beside a stale QUEUE.ACK, and a job is not completed beside a failed write', async () => {
    const [ack, stale, push] = ['QUEUE.ACK {w} a new', 'QUEUE.ACK {w} a old', 'RPUSH {w}done a']
    await redis.pipeline(['QUEUE.ADD {w} 0 1 0 a 1', 'QUEUE.CLAIM {w} new 999999 1'])
    const post = (...lines: string[]): Promise<string> => commands(...lines.map((line) => line.split(' ')))
    expect.match(await post(push, stale), /^409 .*"operation":1,"reply":"LEASELOST/)
    expect.match(await post(stale, push), /^409 .*"operation":0,"reply":"LEASELOST/)
    expect.match(await post(ack, 'LSET {w}done 0 a'), /^409/)
    expect.match((await redis.pipeline(['MULTI', push, stale, 'EXEC'])).at(-1)!, /^-.*LEASELOST/)
    expect.match((await redis.pipeline(['MULTI', ack, `EVALSHA ${'0'.repeat(40)} 0`, 'EXEC'])).at(-1)!, /^-NOSCRIPT/)
    const script = "redis.call('RPUSH','{w}done','a');redis.call('QUEUE.ACK','{w}','a','old')"
    expect.match(await redis.call(`EVAL ${script} 1 {w}done`), /^-.*LEASELOST/)
    expect.match(await post(ack, push, 'DEL {w}done'), /^200 .*\["OK",1,1]/)
  })

  test('is no value over HTTP, for GET or a level database, and is listed by the command line', async () => {
    await redis.call('RPUSH list secret')
    for (const path of ['/get?key=list', '/get?key=list&consistency=local', '/v1/kv/list', '/v1/kv/list?wait=5'])
      expect.match(await send(path), /^409 .*"wrong_type".*holds a list.*"type":"list"}$/)
    const batch = (operation: object, checks?: object[]): Promise<string> =>
      send('/v1/batch', { checks, operations: [{ key: 'list', ...operation }] })
    expect.match(await batch({ op: 'get' }), /^200 .*\[{"type":"list","revision":\d+}\]/)
    expect.match(await batch({ op: 'add' }), /^409/)
    expect.match(await batch({ op: 'delete' }, [{ key: 'list', value: '' }]), /^412/)
    for (const order of ['bytes', 'any', 'bytes'])
      expect.match(await send(`/v1/kv?prefix=list&order=${order}`), /\[{"key":"list","revision":\d+,"type":"list"}\]/)

    for (const reply of await redis.pipeline(['GET list', 'GET list', 'GET list'])) expect.match(reply, /^-WRONGTYPE/)
    expect.is(await redis.call('MGET list'), '[nil]')
    expect.is(await redis.call('SCAN 0 TYPE list COUNT 1000'), '["0", ["list"]]')
    expect.is(await redis.call('SCAN 0 TYPE string MATCH list COUNT 1000'), '["0", []]')

    const command = async (line: string): Promise<string> => {
      const { code, out, err } = await runInProcess([...line.split(' '), '--url', url])
      return `${code} ${out}${err}`
    }
    await redis.pipeline(['HSET shown:h f v', 'ZADD shown:z 1.5 m', 'SADD shown:s m', 'XADD shown:x 1-1 f v'])
    const shown = await Promise.all(
      ['list', 'shown:h', 'shown:z', 'shown:s', 'shown:x'].map((key) => command(`get ${key}`))
    )
    expect.equal(shown, ['0 secret\n', '0 f\tv\n', '0 m\t1.5\n', '0 m\n', '0 1-1\tf\tv\n'])
    expect.match(await command('get list --json'), /^0 {"key":"list","revision":\d+,"type":"list"}/)
    expect.match(await command('scan list'), /\(list\)/)
    const stdin = '{"operations":[{"op":"get","key":"list"}]}'
    expect.match((await runInProcess(['batch', '--url', url], { stdin })).out, /\(list\)/)

    await send('/v1/commands', { db: 1, commands: [['SADD', 'set', 'x']] })
    const level = new GoKeyDbLevel({ urls: [url], database: 1 })
    await rejects(level.get('set'), 'wrong_type')
    await rejects(level.iterator().all(), 'wrong_type')
    equal([await level.has('set'), await level.keys().all()], [true, ['set']])
    await level.close()
  })

  for (const way of ['opened', 'connected']) {
    test(`is no entry of a database that is ${way}, which can replace, expire and delete it`, async () => {
      const db = way === 'opened' ? node : connected
      await redis.call(['ZADD', way, 1, 'secret'])
      await db.setMany([1, 2].map((index) => [`${way}:${index}`, 'text']))
      equal([await db.has(way), await take(db.keys({ prefix: way, limit: 1 }))], [true, [way]])
      equal(await take(db.list({ prefix: way, limit: 1 })), [await db.getEntry(`${way}:1`)])
      await rejects(db.getEntry(way), 'wrong_type')
      await rejects(db.atomic().get(way).commit(), 'wrong_type')
      await rejects(db.get(way), 'wrong_type', /holds a zset/)
      await rejects(db.get(way, { consistency: 'local' }), 'wrong_type')
      await rejects(db.getMany([way, 'other']), 'wrong_type')
      await rejects(
        db.update(way, () => 'text'),
        'wrong_type'
      )
      await rejects(db.incr(way), 'operation_invalid')

      const stop = new AbortController()
      const watch = db.watch({ key: way, previous: true, since: 'start', signal: stop.signal })
      const events: string[] = []
      const watching = (async () => {
        for await (const event of watch)
          events.push(
            `${'collectionType' in event ? event.collectionType : event.type} ${event.value} ${'previous' in event ? event.previous : undefined}`
          )
      })()
      await eventually(() => Promise.resolve(events.some((event) => event.startsWith('current'))))
      await db.expire(way, 60_000)
      expect.is(await redis.call(['ZADD', way, 2, 'more']), '1')
      await db.set(way, 'text')
      await commands(['DEL', way], ['SADD', way, 'x'])
      equal(await db.delete(way), true)
      await eventually(() => Promise.resolve(events.some((event) => event.startsWith('delete'))))
      stop.abort()
      await watching
      equal(
        events.filter((event) => !/^(reset|current)/.test(event)),
        [
          'zset undefined undefined',
          'zset undefined undefined',
          'set text undefined',
          'set undefined text',
          'delete undefined undefined'
        ]
      )
    })
  }

  test('has keyspace notifications of its type', async () => {
    const subscriber = new RespClient(Number(new URL(url).port))
    await redis.call('CONFIG SET notify-keyspace-events Kh')
    await subscriber.call('SUBSCRIBE __keyspace@0__:told')
    await redis.pipeline(['SADD told x', 'DEL told', 'HSET told f v'])
    expect.is(await subscriber.reply(), '["message", "__keyspace@0__:told", "hchange"]')
    subscriber.socket.destroy()
  })

  test('shows in the metrics, as do its commands', async () => {
    const first = samplesOf(await send('/metrics'))
    const growth = async (series: string): Promise<number> =>
      (samplesOf(await send('/metrics')).get(`gokeydb_${series}`) ?? NaN) - (first.get(`gokeydb_${series}`) ?? NaN)
    const [worker, leaver] = [0, 1].map(() => new RespClient(Number(new URL(url).port))) as [RespClient, RespClient]
    const popped = worker.call('BLPOP queue 0')
    void leaver.call('BLPOP never 0')
    await eventually(async () => (await growth('blocked_commands')) === 2)
    leaver.socket.destroy()
    await redis.call(['RPUSH', 'queue', 'job', 'x'.repeat(5000)])
    await popped
    worker.socket.destroy()
    await redis.call('HLEN queue')
    // The loop's counted work exceeds that of a step, so the script runs in the worker on any machine.
    const script = 'local s = ("x"):rep(2^20) for i = 1, 100 do redis.sha1hex(s) end return #s:rep(1024)'
    expect.match(await redis.call(['EVAL', script, 0]), /MiB of memory/)
    await commands(['SADD', 'few', 'x'], ['SRANDMEMBER', 'few', -1e9])
    await eventually(async () => (await growth('blocked_commands')) === 0)
    const expected = {
      'requests_total{kind="program",outcome="ok"}': 1,
      'requests_total{kind="read_program",outcome="invalid"}': 2, // the script only reads
      'requests_total{kind="blocking",outcome="ok"}': 1,
      'requests_total{kind="blocking",outcome="unavailable"}': 0,
      'program_limits_exceeded_total{limit="work"}': 1,
      'program_limits_exceeded_total{limit="memory"}': 1,
      program_long_runs_total: 1,
      redis_limit_errors_total: 1,
      program_scripts_total: 2, // the first attempt counts too
      program_commands_total: 5
    }
    for (const [series, count] of Object.entries(expected)) expect.is(await growth(series), count, series)
    expect.ok((await growth('collection_bytes{role="master"}')) > 5000)
    await node.delete('queue')
    await eventually(async () => (await growth('collection_bytes{role="master"}')) === 0)
  })
})
