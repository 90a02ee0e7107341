/** The sweep's rows of HTTP routes, beside etcd's v2 API for single keys, and the JSON gateway of v3 for the others. */
import { sendHttp } from '../../process/processes.ts'
import { bytesOf, VALUE_BYTES } from '../../support/requests.ts'
import type { Request } from '../../support/requests.ts'
import type { System } from '../../support/system.ts'
import { chunks, range, runClients } from '../clients/common.ts'
import { http, socketLoad } from '../clients/sockets.ts'
import type { Step } from '../clients/sockets.ts'
import type { Load } from '../runner.ts'
import { formatCount, padded, randomBelow, randomText } from './inputs.ts'
import type { Inputs } from './inputs.ts'
import { memoized } from './part.ts'
import type { Part, SweepWorkload, Untimed } from './part.ts'

/** What the requests of one cycle may use. */
interface Words {
  readonly prefix: string
  /** Draws one of the keys that exist. */
  readonly key: () => string
  /** A key that does not exist, the same within the cycle. */
  readonly fresh: string
  readonly value: string
  /** The keys of a page or a large batch. */
  readonly count: number
}

type Requests = (words: Words) => Request | Request[]

interface HttpRow {
  /** Begins with the endpoints that the row times, as in the table of routes. */
  readonly title: string
  readonly ours: Requests
  readonly etcd?: Requests
  /** Whether the row also runs with large values. */
  readonly hasLarge?: true
  readonly figure?: 'set'
}

const KEY_COUNT = 10_000
const LARGE = { valueBytes: 65_536, keyCount: 100 }
/** etcd takes at most 128 operations in a transaction. */
const PAGE_COUNT = 90

const bare = (method: Request['method'], path: string): Request => ({ method, path, body: undefined })
const form = (method: Request['method'], path: string, body: string): Request => ({ method, path, body })
const json = (path: string, body: object): Request => ({
  ...form('POST', path, JSON.stringify(body)),
  contentType: 'application/json'
})

const batch = (operations: readonly object[], more = {}): Request => json('/v1/batch', { operations, ...more })
const sets = (count: number, { key, value }: Words): object[] =>
  range(count).map(() => ({ op: 'set', key: key(), value }))
const etcdSet = (key: string, value: string, query = ''): Request =>
  form('PUT', `/v2/keys/${key}${query}`, `value=${value}`)
const etcdGet: Requests = ({ key }) => bare('GET', `/v2/keys/${key()}?quorum=true`)
const etcdSetAndDelete: Requests = ({ fresh, value }) => [etcdSet(fresh, value), bare('DELETE', `/v2/keys/${fresh}`)]
const etcdPut = (key: string, value: string): object => ({ requestPut: { key: btoa(key), value: btoa(value) } })
/** etcd rejects a transaction that writes a key twice. */
const etcdPuts = (count: number, { key, value }: Words): Request =>
  json('/v3/kv/txn', { success: [...new Set(range(count).map(key))].map((name) => etcdPut(name, value)) })
const etcdRange = (from: string, prefix: string, more: object): Request =>
  json('/v3/kv/range', { key: btoa(from), range_end: btoa(`${prefix}~`), ...more })

const ROWS: readonly HttpRow[] = [
  { title: 'GET /get', ours: ({ key }) => bare('GET', `/get?key=${key()}`), etcd: etcdGet, hasLarge: true },
  { title: 'GET /v1/kv/{key}', ours: ({ key }) => bare('GET', `/v1/kv/${key()}`), etcd: etcdGet, hasLarge: true },
  {
    title: 'POST /set',
    ours: ({ key, value }) => form('POST', '/set', `key=${key()}&value=${value}`),
    etcd: ({ key, value }) => etcdSet(key(), value),
    hasLarge: true,
    figure: 'set'
  },
  {
    title: 'PUT /v1/kv/{key}',
    ours: ({ key, value }) => form('PUT', `/v1/kv/${key()}`, value),
    etcd: ({ key, value }) => etcdSet(key(), value),
    hasLarge: true
  },
  {
    title: 'PUT /v1/kv; DELETE /v1/kv/{key}, with a ttl',
    ours: ({ fresh, value }) => [form('PUT', `/v1/kv?key=${fresh}&ttl=60`, value), bare('DELETE', `/v1/kv/${fresh}`)],
    etcd: ({ fresh, value }) => [etcdSet(fresh, value, '?ttl=60'), bare('DELETE', `/v2/keys/${fresh}`)]
  },
  {
    title: 'POST /set; POST /delete',
    ours: ({ fresh, value }) => [
      form('POST', '/set', `key=${fresh}&value=${value}`),
      form('POST', '/delete', `key=${fresh}`)
    ],
    etcd: etcdSetAndDelete
  },
  {
    title: 'POST /set; DELETE /delete',
    ours: ({ fresh, value }) => [
      form('POST', '/set', `key=${fresh}&value=${value}`),
      bare('DELETE', `/delete?key=${fresh}`)
    ],
    etcd: etcdSetAndDelete
  },
  {
    title: 'PUT /v1/kv/{key}; DELETE /v1/kv, by prefix',
    ours: ({ fresh, value }) => [form('PUT', `/v1/kv/${fresh}-1`, value), bare('DELETE', `/v1/kv?prefix=${fresh}-`)],
    etcd: ({ fresh, value }) => [
      json('/v3/kv/txn', { success: [etcdPut(`${fresh}-1`, value)] }),
      json('/v3/kv/deleterange', { key: btoa(`${fresh}-`), range_end: btoa(`${fresh}.`) })
    ]
  },
  {
    title: 'GET /v1/kv, a page',
    ours: ({ prefix, key, count }) => bare('GET', `/v1/kv?prefix=${prefix}&from=${key()}&limit=${count}`),
    etcd: ({ prefix, key, count }) => etcdRange(key(), prefix, { limit: count })
  },
  {
    title: 'GET /v1/kv, a page without values',
    ours: ({ prefix, key, count }) => bare('GET', `/v1/kv?prefix=${prefix}&from=${key()}&limit=${count}&values=false`),
    etcd: ({ prefix, key, count }) => etcdRange(key(), prefix, { limit: count, keys_only: true })
  },
  {
    title: 'GET /v1/databases; GET /v1/databases/{db}',
    ours: () => [bare('GET', '/v1/databases'), bare('GET', '/v1/databases/0')],
    etcd: ({ prefix }) => etcdRange(prefix, prefix, { count_only: true })
  },
  { title: 'POST /v1/batch, 2 sets', ours: (words) => batch(sets(2, words)), etcd: (words) => etcdPuts(2, words) },
  {
    title: 'POST /v1/batch, a check and a set',
    ours: (words) => batch(sets(1, words), { checks: [{ key: words.fresh, absent: true }] }),
    etcd: ({ key, fresh, value }) =>
      json('/v3/kv/txn', {
        compare: [{ key: btoa(fresh), target: 'CREATE', create_revision: 0 }],
        success: [etcdPut(key(), value)]
      })
  },
  {
    title: 'POST /v1/batch, many gets',
    ours: ({ key, count }) => batch(range(count).map(() => ({ op: 'get', key: key() }))),
    etcd: ({ key, count }) =>
      json('/v3/kv/txn', { success: range(count).map(() => ({ requestRange: { key: btoa(key()) } })) })
  },
  {
    title: 'POST /v1/batch, many sets',
    ours: (words) => batch(sets(words.count, words)),
    etcd: (words) => etcdPuts(words.count, words)
  },
  {
    title: 'POST /v1/commands, HSET and HDEL',
    ours: ({ prefix, fresh, value }) =>
      json('/v1/commands', {
        commands: [
          ['HSET', `hash-${prefix}`, fresh, value],
          ['HDEL', `hash-${prefix}`, fresh]
        ]
      })
  },
  { title: 'POST /v1/publish', ours: ({ value }) => form('POST', '/v1/publish?channel=news', value) },
  {
    title: 'POST /v1/publish/batch',
    ours: ({ value, count }) =>
      json('/v1/publish/batch', { messages: range(count).map(() => ({ channel: 'news', value })) })
  },
  {
    title: 'GET /livez; GET /readyz; GET /status',
    ours: () => ['/livez', '/readyz', '/status'].map((path) => bare('GET', path))
  },
  { title: 'GET /metrics', ours: () => bare('GET', '/metrics') }
]

/** For each stream of events: its path, and the request that causes an event. */
const STREAMS: Readonly<Record<string, (name: string, value: string) => readonly [path: string, cause: Request]>> = {
  'GET /v1/watch, from a set to its event': (name, value) => [
    `/v1/watch?key=${name}`,
    form('PUT', `/v1/kv/${name}`, value)
  ],
  'GET /v1/subscribe, from a message to its event': (name, value) => [
    `/v1/subscribe?channel=${name}`,
    form('POST', `/v1/publish?channel=${name}`, value)
  ]
}

export const TIMED_ROUTES = [...ROWS.map(({ title }) => title), ...Object.keys(STREAMS)].flatMap((title) =>
  title.split(',')[0]!.split('; ')
)

export const UNTIMED_ROUTES: Untimed = {
  'carries the calls of `connect`, whose rows time it': 'POST /v1/transactions, GET /v1/watches, POST /v1/watches',
  'is the same stream as with GET': 'POST /v1/watch, POST /v1/subscribe',
  'carries backups, restores, imports and exports, whose rows time it':
    'POST /v1/blocks, GET /v1/exports, POST /v1/exports, POST /v1/exports/all, DELETE /v1/exports, ' +
    'POST /v1/restores/revisions, POST /v1/restores/tokens',
  'serves a fixed document': 'GET /, GET /page.js, GET /page.css, GET /openapi.json',
  'describes the cluster to an operator':
    'GET /v1/health, GET /v1/overview, GET /v1/activity, GET /v1/members, GET /v1/partitions, GET /v1/cluster/plan, ' +
    'GET /v1/cluster/config, GET /v1/cluster/map, GET /v1/rights, GET /v1/directory',
  'changes the cluster; `npm run bench -- targets` times what follows':
    'POST /v1/cluster/leave, POST /v1/cluster/stay, POST /v1/cluster/recover, POST /v1/cluster/scale, ' +
    'POST /v1/cluster/cancel, POST /v1/cluster/scrub',
  'administers access':
    'GET /v1/tokens, POST /v1/tokens, DELETE /v1/tokens, GET /v1/invites, POST /v1/invites, DELETE /v1/invites, ' +
    'POST /v1/cluster/revoke',
  'belongs to the fault lab':
    'GET /v1/lab, POST /v1/lab/faults, DELETE /v1/lab/faults, POST /v1/lab/repair, POST /v1/lab/check, ' +
    'DELETE /v1/lab/check, GET /v1/lab/scenario'
}

const LOAD_BATCH_BYTES = 100_000
const loadOnce = memoized<void>()
let serial = 0

const portOf = ({ url }: System): number => Number(new URL(url).port)
const stepsOf = ({ url }: System, requests: Request | Request[]): Step[] =>
  [requests].flat().map((request) => ({ text: bytesOf(request, url).toString('latin1'), responseCount: 1 }))

/** etcd's two APIs have separate keys. */
async function loadKeys(system: System, keys: readonly string[], valueBytes: number): Promise<void> {
  const value = (): string => randomText(valueBytes)
  const requests = chunks(keys, Math.min(PAGE_COUNT, Math.ceil(LOAD_BATCH_BYTES / valueBytes))).flatMap((some) =>
    system.main === undefined
      ? [
          ...some.map((key) => etcdSet(key, value())),
          json('/v3/kv/txn', { success: some.map((key) => etcdPut(key, value())) })
        ]
      : batch(some.map((key) => ({ op: 'set', key, value: value() })))
  )
  const connectionCount = Math.min(64, Math.ceil(requests.length / 50)) // many only for many small requests
  const shares = Object.groupBy(requests, (_, index) => index % connectionCount)
  const load = await socketLoad(portOf(system), http, connectionCount, (at) => stepsOf(system, shares[at] ?? []))
  await load.run({ seconds: 0, count: 1 }).finally(load.close)
}

/** Each client causes an event in a stream of its own, and waits for it. */
async function streamLoad({ url }: System, streams: ReadonlyArray<readonly [string, Request]>): Promise<Load> {
  const stop = new AbortController()
  const readers = await Promise.all(
    streams.map(async ([path]) => {
      const response = await fetch(url + path, { signal: stop.signal })
      if (!response.ok) throw new Error(`${path} has the status ${response.status}`)
      const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
      await reader.read() // the first event confirms the stream
      return reader
    })
  )
  const deliver = async (client: number): Promise<number> => {
    const { method, path, body } = streams[client]![1]
    const { status } = await sendHttp(url, method, path, body)
    if (status >= 300) throw new Error(`${path} has the status ${status}`)
    for (;;) {
      const { value } = await readers[client]!.read()
      if (value === undefined) throw new Error('a stream has ended')
      if (value.includes('"value"')) return 1
    }
  }
  return { run: ({ seconds }) => runClients(streams.length, seconds, deliver), close: async () => stop.abort() }
}

function workloads(inputs: Inputs, clientCount: number): SweepWorkload[] {
  const toWorkload = (row: HttpRow, nominal: typeof LARGE): SweepWorkload => {
    const [valueBytes, keyCount, count] = [nominal.valueBytes, nominal.keyCount, PAGE_COUNT].map((size) =>
      inputs.size(size)
    ) as [number, number, number]
    const prefix = `${inputs.prefix}${valueBytes}-`
    const key = (): string => prefix + padded(randomBelow(keyCount))
    const isLarge = nominal === LARGE
    return {
      family: 'request',
      title: `\`${row.title}\`${isLarge ? `, ${formatCount(valueBytes)} bytes` : ''}`,
      ...(row.figure && !isLarge && { figure: row.figure }),
      async prepare(system) {
        const requests = system.main === undefined ? system.http && row.etcd : row.ours
        if (requests === undefined) return undefined
        const keys = (): string[] => range(keyCount).map((index) => prefix + padded(index))
        await loadOnce(system, prefix, () => loadKeys(system, keys(), valueBytes))
        return socketLoad(portOf(system), http, clientCount, () =>
          stepsOf(
            system,
            requests({ prefix, key, count, fresh: `fresh-${inputs.prefix}${serial++}`, value: randomText(valueBytes) })
          )
        )
      }
    }
  }
  const streams = Object.entries(STREAMS).map(([title, streamOf]): SweepWorkload => {
    const all = (): Array<readonly [string, Request]> =>
      range(clientCount).map((client) =>
        streamOf(`stream-${inputs.prefix}${client}`, randomText(inputs.size(VALUE_BYTES)))
      )
    return {
      family: 'stream',
      title: `\`${title}\``,
      prepare: (system) => (system.main === undefined ? undefined : streamLoad(system, all()))
    }
  })
  return [
    ...ROWS.map((row) => toWorkload(row, { valueBytes: VALUE_BYTES, keyCount: KEY_COUNT })),
    ...streams,
    ...ROWS.filter(({ hasLarge }) => hasLarge).map((row) => toWorkload(row, LARGE))
  ]
}

export const httpPart: Part = {
  about: 'the routes of the store',
  peers: ['etcd'],
  nodes: 3,
  clients: [1, 64],
  workloads
}
