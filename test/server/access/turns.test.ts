/**
 * Tests that no non-admin client can stall a node. Each route and command that needs no administrator is sent in a
 * pipeline of 128, with its costliest arguments, while another client writes. Nothing here depends on the machine's
 * speed: the clock moves only when the node reads it, so any work that the node fails to meter shows up as a whole
 * pipeline running in one turn.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { requiredPermissionOf } from '../../../src/server/http/router.ts'
import { paths } from '../../../src/server/http/routes/index.ts'
import { splitPath } from '../../../src/server/http/paths.ts'
import { SCAN_LIMIT_MAX, WATCH_TARGET_COUNT_MAX } from '../../../src/ports/index.ts'
import { COMMANDS } from '../../../src/server/redis/commands/table.ts'
import { expect, suite } from '../../harness.ts'
import { RawHttpClient } from '../http/fixture.ts'
import { converse, startInterceptingNode } from '../redis/fixture.ts'
import { InterceptingNode } from '../redis/intercepting-node.ts'
import { until } from '../../waiting.ts'
import { times } from '../times.ts'
import { withAuth } from './fixture.ts'
import type { AuthFixture } from './fixture.ts'
import { commandsOf } from './fuzz-mutants.ts'
import { REDIS_SAMPLES } from './fuzz-samples.ts'

const PIPELINE_COUNT = 128
/**
 * How far the fake clock advances each time it is read. A time slice of 10 ms thus allows 20 readings, and each request
 * takes at least one.
 */
const MS_PER_READING = 0.5
const PER_TURN_MAX = 24
/**
 * The most event loop turns that the well-behaved client's write may take during a flood: one to arrive, and two to be
 * served.
 */
const WRITE_TURNS_MAX = 3

const KEYS = times(128, (at) => `k${at}`)
const FORM = 'Content-Type: application/x-www-form-urlencoded'

interface Flood {
  /** The HTTP method and request target, such as `GET /status`. */
  readonly request: string
  readonly header?: string
  readonly body?: string
  /** How many calls to the node's API one HTTP request causes. Default: 1. */
  readonly callCount?: number
  /** Set for a long-lived request, which never completes. */
  readonly isLongLived?: true
}

const HTTP_FLOODS: readonly Flood[] = [
  ...[
    '/',
    '/page.js',
    '/page.css',
    '/openapi.json',
    '/livez',
    '/readyz?verbose&caught-up',
    '/status',
    '/get?key=big',
    '/v1/kv/big'
  ].map((target) => ({ request: `GET ${target}` })),
  ...[
    'health',
    'overview',
    'activity',
    'members',
    'members?verbose',
    'partitions',
    'rights',
    'lab',
    'cluster/config',
    'cluster/plan',
    'cluster/map',
    'cluster/map?after=0',
    'directory?challenge=1&machine=0',
    'databases',
    'databases/0',
    'kv?limit=4&match=*k*k*x',
    `kv?limit=${SCAN_LIMIT_MAX}`,
    `kv?limit=${SCAN_LIMIT_MAX}&order=any`
  ].map((target) => ({ request: `GET /v1/${target}` })),
  { request: 'GET /metrics', callCount: 2 },
  { request: 'GET /v1/kv?prefix=k', header: 'Accept: application/x-ndjson' },
  { request: 'GET /v1/kv/absent?wait=600', header: 'If-None-Match: "0"', callCount: 3, isLongLived: true },
  { request: 'GET /v1/overview', header: 'Accept: text/event-stream', isLongLived: true },
  { request: 'GET /v1/cluster/map?after=1000&timeout=60000', isLongLived: true },
  { request: 'GET /v1/watch?since=start', isLongLived: true },
  { request: 'GET /v1/watches', isLongLived: true },
  { request: 'POST /v1/watches', body: JSON.stringify({ stream: 's', sequence: 1, close: times(1000, (at) => at) }) },
  { request: 'GET /v1/subscribe?channel=a', isLongLived: true },
  {
    request: 'POST /v1/subscribe',
    header: FORM,
    body: KEYS.map((key) => `pattern=${key}*`).join('&'),
    isLongLived: true
  },
  { request: 'POST /v1/publish?channel=b', body: 'v' },
  {
    request: 'POST /v1/publish/batch',
    body: JSON.stringify({ messages: KEYS.map((channel) => ({ channel, value: 'v' })) }),
    callCount: KEYS.length
  },
  {
    request: 'POST /v1/watch?since=start',
    header: FORM,
    body: times(WATCH_TARGET_COUNT_MAX, (at) => `prefix=${at}`).join('&'),
    isLongLived: true
  },
  {
    request: 'POST /v1/batch',
    body: JSON.stringify({ atomic: false, operations: KEYS.map((key) => ({ op: 'get', key })) }),
    callCount: KEYS.length
  },
  { request: 'POST /v1/commands', body: JSON.stringify({ db: 1, commands: KEYS.map((key) => ['SADD', 'set', key]) }) },
  {
    request: 'POST /v1/batch',
    body: JSON.stringify({ db: 1, operations: KEYS.map((key) => ({ op: 'set', key, value: 'v' })) })
  },
  {
    request: 'POST /v1/transactions',
    body: JSON.stringify({ transactions: KEYS.map((key) => ({ operations: [{ op: 'set', key, value: 'v' }] })) }),
    callCount: KEYS.length
  },
  {
    request: 'POST /v1/blocks?session=the-greedy-session',
    // The body is 16 blocks (bulk writes), each with the key `k` of database 1, in bucket 512. All bytes are ASCII.
    body: '\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\0\0\0\x0c\0\x02\0\0\x01\0\x01\0\0\x01kv'.repeat(16),
    callCount: 16
  },
  { request: 'POST /set', header: FORM, body: `key=x&value=${'%41'.repeat(1000)}` },
  { request: 'POST /delete', header: FORM, body: 'key=x' },
  ...['PUT /v1/kv/x', 'PUT /v1/kv?key=x'].map((request) => ({ request, body: 'v'.repeat(3000) })),
  ...['/delete?key=x', '/v1/kv/x', '/v1/kv?prefix=x', '/v1/kv?db=2&all=true'].map((target) => ({
    request: `DELETE ${target}`
  }))
]

const PATTERN = `${'*k'.repeat(50)}x`
const REDIS_FLOODS: ReadonlyArray<ReadonlyArray<readonly string[]>> = [
  ...[
    ['KEYS', PATTERN],
    ['SCAN', '0', 'COUNT', '1000', 'MATCH', PATTERN],
    ['INFO', 'everything'],
    ['COMMAND'],
    ['COMMAND', 'DOCS'],
    ['MGET', ...KEYS],
    ['WATCH', ...KEYS],
    ['CONFIG', 'GET', ...times(64, () => PATTERN)],
    ['GETRANGE', 'big', '0', '-1']
  ].map((command) => [command]),
  // Append an ECHO to each sample, because consecutive plain GETs or SETs would be batched and count as one command.
  // Skip QUIT, which ends a pipeline.
  ...REDIS_SAMPLES.filter((sample) => !/^QUIT|\$/.test(sample)).map((sample) => [...commandsOf(sample), ['ECHO', 'a']]),
  [['HELLO', '2', 'AUTH', 'default', 'gkdb_wrong']],
  [['AUTH', 'gkdb_wrong']]
]

/**
 * Counts the node API calls that the greedy (flooding) client causes. The write of the well-behaved client, which sets
 * the key `mine`, is counted separately as `mine`.
 */
class CountingNode extends InterceptingNode {
  readonly calls = new Map<string, number>()
  workCount = 0

  override get api(): InterceptingNode['api'] {
    const counting = <Api extends object>(api: Api): Api =>
      new Proxy(api, {
        get: (target, name) => {
          const found: unknown = Reflect.get(target, name)
          if (name === 'store' || name === 'pubsub') return counting(found as object)
          return (...args: Array<{ readonly key?: Uint8Array }>): unknown => {
            const what = String(args[0]?.key) === 'mine' ? 'mine' : String(name)
            this.calls.set(what, (this.calls.get(what) ?? 0) + 1)
            if (what !== 'mine') this.workCount++
            return Reflect.apply(found as () => unknown, target, args)
          }
        }
      })
    return counting(super.api)
  }
}

interface Scene extends AuthFixture {
  readonly node: CountingNode
  readonly greedy: string
  /** How many HTTP requests of the greedy (flooding) client have got a response so far, and how many of them failed. */
  readonly counts: { responded: number; failed: number }
  /**
   * Runs the event loop until `isOver`, while a second, well-behaved client keeps writing. The fake clock advances only
   * when it is read.
   * @param spent functions that each return how many of the greedy (flooding) client's requests were handled so far
   */
  readonly watch: (
    what: string,
    spent: ReadonlyArray<() => number>,
    isOver: () => boolean,
    msPerReading?: number
  ) => Promise<void>
}

async function withScene(body: (scene: Scene) => Promise<void>): Promise<void> {
  const node = new CountingNode((await startInterceptingNode()).world)
  const counts = { responded: 0, failed: 0 }
  const middleware = [
    {
      onResponse: ({
        principal,
        status
      }: {
        readonly principal: { readonly name: string }
        readonly status: number
      }) => {
        if (principal.name !== 'greedy') return
        counts.responded++
        if (status >= 400 && status !== 429 && status !== 499) counts.failed++
      }
    }
  ]
  const { now } = performance
  await withAuth({ node, middleware }, async (guarded) => {
    const [greedy, modest] = [guarded.grant('greedy', { write: ['*'] }), guarded.grant('modest', { write: ['mine'] })]
    await converse(guarded.connect(), [
      [`AUTH ${greedy}`, '+OK'],
      [['MSET', 'big', 'x'.repeat(20_000), ...KEYS.flatMap((key) => [key, 'v'])], '+OK']
    ])
    const writer = new RawHttpClient(guarded.port)
    const write = (): Promise<{ readonly status: number }> =>
      writer
        .send(`DELETE /delete?key=mine HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${modest}\r\n\r\n`)
        .readResponse()
    await write()
    let nowMs = performance.now()
    const watch: Scene['watch'] = async (what, spent, isOver, msPerReading = MS_PER_READING) => {
      performance.now = () => (nowMs += msPerReading)
      let before = spent.map((count) => count())
      for (let round = 0; !isOver(); round++) {
        expect.ok(round < 5000, `${what}: it never ends`)
        const writtenCount = node.calls.get('mine')
        let status: number | undefined
        write().then(
          (response) => {
            status = response.status
          },
          () => {
            status = 0
          }
        )
        for (let turn = 1; status === undefined; turn++) {
          await nextTurn()
          node.advance(10)
          const after = spent.map((count) => count())
          for (const [at, count] of after.entries())
            expect.ok(count - before[at]! <= PER_TURN_MAX, `${what}: ${count - before[at]!} in one turn`)
          before = after
          expect.ok(
            turn < WRITE_TURNS_MAX || node.calls.get('mine') !== writtenCount,
            `${what}: the other client's write still waits after ${turn} turns`
          )
        }
        expect.is(status, 200, what)
      }
    }
    try {
      await body({ ...guarded, node, greedy, counts, watch })
    } finally {
      performance.now = now
      writer.close()
    }
  })
}

const bytesOf = ({ request, header, body = '' }: Flood, token: string): string =>
  `${request} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${token}\r\n${header === undefined ? '' : `${header}\r\n`}Content-Length: ${body.length}\r\n\r\n${body}`

suite('a pipeline of 128 requests', ({ test }) => {
  test('is tried for every route and command that needs no administrator', () =>
    withAuth({}, async ({ port }) => {
      const tried = new Set(
        HTTP_FLOODS.map(({ request }) => request.split(/[ ?]/)).map(
          ([method, path = '']) => `${method} ${splitPath(path)[0]}`
        )
      )
      const client = new RawHttpClient(port)
      for (const path of paths) {
        const { headers } = await client.send(`OPTIONS ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).readResponse()
        const methods =
          headers
            .get('allow')
            ?.split(', ')
            .filter((method) => method !== 'HEAD' && method !== 'OPTIONS') ?? []
        expect.ok(methods.length > 0, path)
        expect.equal(
          methods.filter((method) => requiredPermissionOf(method, path) !== 'admin' && !tried.has(`${method} ${path}`)),
          [],
          path
        )
      }
      client.close()
      const sent = new Set(REDIS_FLOODS.flat().map(([name]) => name?.toLowerCase()))
      expect.equal(
        [...COMMANDS.keys()].filter((name) => !sent.has(name)),
        ['quit']
      )
    }))

  test("over HTTP is spread over many turns, and another client's write waits for two at most", () =>
    withScene(async ({ node, counts, connect, limits, watch, grant, revoke }) => {
      for (const flood of HTTP_FLOODS) {
        const { request, callCount = 1, isLongLived = false } = flood
        const first = { ...counts }
        const { socket } = connect().write(bytesOf(flood, grant('greedy', { write: ['*'] })).repeat(PIPELINE_COUNT))
        socket.removeAllListeners('data').resume()
        let roundCount = 0
        // For long-lived requests, stop after 50 checks instead of waiting for all streams to begin. Some never do:
        // node:http stops reading requests once the queued responses of the pipelined streams fill its buffer.
        const isOver = (): boolean =>
          isLongLived
            ? heldStreams(limits) > 0 && ++roundCount > 50
            : counts.responded - first.responded === PIPELINE_COUNT
        await watch(request, [() => node.workCount / callCount, () => counts.responded], isOver)
        expect.is(counts.failed, first.failed, request)
        revoke('greedy')
        await until('all requests have ended', () => heldStreams(limits) === 0)
        socket.destroy()
      }
    }))

  test('over the Redis protocol is too', () =>
    withScene(async ({ greedy, connect, redis, watch }) => {
      for (const commands of REDIS_FLOODS) {
        const pipeline = times(Math.ceil(PIPELINE_COUNT / commands.length), () => commands).flat()
        const client = connect().send(`AUTH ${greedy}`, ...pipeline)
        const endCount = redis.counts.commandCount + 1 + pipeline.length
        client.socket.removeAllListeners('data').resume()
        await watch(
          commands.flat().join(' ').slice(0, 60),
          [() => redis.counts.commandCount],
          () => redis.counts.commandCount === endCount && redis.held.commandCount === 0
        )
        client.socket.destroy()
      }
    }))

  test('for a report is computed once, if all of it arrives within one slice', () =>
    withScene(async ({ node, greedy, counts, connect, watch }) => {
      const calls = {
        '/metrics': 'measurements',
        '/status': 'status',
        '/v1/members': 'members',
        '/v1/members?verbose': 'survey',
        '/v1/partitions': 'survey',
        '/v1/cluster/plan': 'plan',
        '/v1/cluster/config': 'settings',
        '/v1/cluster/map': 'map'
      }
      for (const [target, call] of Object.entries(calls)) {
        const endCount = counts.responded + PIPELINE_COUNT
        node.calls.delete(call)
        connect()
          .write(bytesOf({ request: `GET ${target}` }, greedy).repeat(PIPELINE_COUNT))
          .socket.removeAllListeners('data')
          .resume()
        await watch(target, [], () => counts.responded === endCount, 0)
        expect.equal([node.calls.get(call), counts.failed], [1, 0], target)
      }
    }))
})

const heldStreams = (limits: AuthFixture['limits']): number =>
  limits.uses().find(({ name }) => name === 'http_streams')?.used ?? 0
