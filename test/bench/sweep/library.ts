/** The sweep's rows of the library: through `open` beside Deno KV, and through `connect` beside etcd3. */
import { equal } from 'node:assert/strict'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Library from '../../../src/index.ts'
import { each } from '../../process/processes.ts'
import { startGoKeyDb } from '../../support/gokeydb-system.ts'
import { VALUE_BYTES } from '../../support/requests.ts'
import type { System } from '../../support/system.ts'
import { chunks, range, runClients } from '../clients/common.ts'
import { addAndCompleteJobs, connectBuild, connectEtcd, putRequest } from '../clients/libraries.ts'
import type { Etcd, EtcdRange } from '../clients/libraries.ts'
import type { DenoKv } from '../../support/deno-kv.ts'
import type { Load } from '../runner.ts'
import type { StartBuild } from '../systems.ts'
import { formatCount, padded, randomBelow, randomText } from './inputs.ts'
import type { Inputs } from './inputs.ts'
import { memoized } from './part.ts'
import type { Part, SweepWorkload, Untimed } from './part.ts'

type Database = Library.Database

/** What one call may use. */
interface Words {
  /** The beginning of the keys that exist, and their number. */
  readonly prefix: string
  readonly keyCount: number
  /** Draws one of these keys. */
  readonly key: () => string
  /** Draws a batch of different ones. */
  readonly keys: () => string[]
  /** A key with at least `count` keys behind it. */
  readonly start: string
  /** The keys of a page. */
  readonly count: number
  /** A key that only this client uses. */
  readonly own: string
  readonly value: string
  /** A random element of the collections. */
  readonly index: number
}

type Call<Store, Given = Words> = (store: Store, given: Given) => PromiseLike<unknown>

/** The same work in each library that can do it. */
interface Calls<Given> {
  readonly ours: Call<Database, Given>
  readonly deno?: Call<DenoKv, Given>
  readonly etcd?: Call<Etcd, Given>
}

interface LibraryRow extends Calls<Words> {
  readonly title: string
  /** Whether the row also runs with large values. */
  readonly hasLarge?: true
  /** Runs before each round of GoKeyDB, and is not timed. */
  readonly reset?: Call<Database>
  readonly figure?: 'count' | 'listing'
}

const SMALL = { valueBytes: VALUE_BYTES, keyCount: 20_000 }
/** Deno KV takes values of up to 64 KiB, which no seed exceeds. */
const LARGE = { valueBytes: 32_768, keyCount: 200 }
const [PAGE_COUNT, BATCH_COUNT, ELEMENT_COUNT] = [100, 10, 10_000]
const DAY_MS = 86_400_000

/** Reads a listing to its end. @throws {Error} unless it has `count` items */
async function drain(items: AsyncIterable<unknown> | Iterable<unknown>, count: number): Promise<void> {
  const { length } = await Array.fromAsync(items)
  if (length !== count) throw new Error(`a listing has ${length} of ${count} items`)
}

/** Deno KV lists by whole parts of keys, so a key's prefix is a part of its own. */
const parts = (key: string): string[] => [key.slice(0, key.lastIndexOf(':') + 1), key.slice(key.lastIndexOf(':') + 1)]

/** Deno KV's optimistic transaction: reads the keys, and writes them if none has changed. */
async function denoUpdate(kv: DenoKv, keys: readonly string[], value: string): Promise<void> {
  for (;;) {
    const atomic = kv.atomic().check(...(await kv.getMany(keys.map(parts))))
    for (const key of keys) atomic.set(parts(key), value)
    if ((await atomic.commit()).ok) return
  }
}

const etcdGetAll = (etcd: Etcd, keys: readonly string[]): ReturnType<Etcd['kv']['txn']> =>
  etcd.kv.txn({ success: keys.map((key) => ({ request_range: { key: Buffer.from(key) } })) })

/** Like `denoUpdate`. The keys must exist. */
async function etcdUpdate(etcd: Etcd, keys: readonly string[], value: string): Promise<void> {
  for (;;) {
    const entries = (await etcdGetAll(etcd, keys)).responses.flatMap(({ response_range }) => response_range.kvs)
    const compare = entries.map(({ key, mod_revision }) => ({ key, target: 'Mod', result: 'Equal', mod_revision }))
    if ((await etcd.kv.txn({ compare, success: keys.map((key) => putRequest(key, value)) })).succeeded) return
  }
}

const denoSetAll = (kv: DenoKv, keys: readonly string[], value: () => string): Promise<unknown> =>
  keys.reduce((atomic, key) => atomic.set(parts(key), value()), kv.atomic()).commit()
const etcdSetAll = (etcd: Etcd, keys: readonly string[], value: () => string): PromiseLike<unknown> =>
  etcd.kv.txn({ success: keys.map((key) => putRequest(key, value())) })
const etcdRange = (etcd: Etcd, from: string, prefix: string, more: object): Promise<EtcdRange> =>
  etcd.kv.range({ key: Buffer.from(from), range_end: Buffer.from(`${prefix}~`), ...more })

const denoPage: Call<DenoKv> = (kv, { prefix, start, count }) =>
  drain(kv.list({ prefix: [prefix], start: parts(start) }, { limit: count, batchSize: count }), count)
const etcdPage: Call<Etcd> = async (etcd, { prefix, start, count }) =>
  drain((await etcdRange(etcd, start, prefix, { limit: count })).kvs, count)

/** Opens a stream, waits for an event after each of several calls of `cause`, and closes it. */
async function followEvents(
  events: AsyncIterable<unknown> & { ready: Promise<void> },
  cause: () => Promise<unknown>
): Promise<void> {
  await events.ready
  const iterator = events[Symbol.asyncIterator]()
  for (let count = 0; count < BATCH_COUNT; count++) await Promise.all([iterator.next(), cause()])
  await iterator.return?.()
}

/** A row with several calls counts them as one operation. Each leaves the data as large as it was. */
const FAMILIES: Readonly<Record<string, readonly LibraryRow[]>> = {
  keys: [
    {
      title: 'get',
      ours: (db, { key }) => db.get(key()),
      deno: (kv, { key }) => kv.get(parts(key())),
      etcd: (etcd, { key }) => etcd.get(key()),
      hasLarge: true
    },
    {
      title: 'getEntry; has',
      ours: (db, { key }) => db.getEntry(key()).then(() => db.has(key())),
      deno: (kv, { key }) => kv.get(parts(key())).then(() => kv.get(parts(key())))
    },
    {
      title: 'getMany, 10 keys',
      ours: (db, { keys }) => db.getMany(keys()),
      deno: (kv, { keys }) => kv.getMany(keys().map(parts)),
      etcd: (etcd, { keys }) => etcdGetAll(etcd, keys())
    },
    {
      title: 'set',
      ours: (db, { key, value }) => db.set(key(), value),
      deno: (kv, { key, value }) => kv.set(parts(key()), value),
      etcd: (etcd, { key, value }) => etcd.put(key()).value(value),
      hasLarge: true
    },
    {
      title: 'set with a ttl',
      ours: (db, { own, value }) => db.set(own, value, { ttl: DAY_MS }),
      deno: (kv, { own, value }) => kv.set(parts(own), value, { expireIn: DAY_MS })
    },
    {
      title: 'setMany, 10 keys',
      ours: (db, { keys, value }) => db.setMany(keys().map((key) => [key, value])),
      deno: (kv, { keys, value }) => denoSetAll(kv, keys(), () => value),
      etcd: (etcd, { keys, value }) => etcdSetAll(etcd, keys(), () => value)
    },
    {
      title: 'set; delete',
      ours: (db, { own, value }) => db.set(own, value).then(() => db.delete(own)),
      deno: (kv, { own, value }) => kv.set(parts(own), value).then(() => kv.delete(parts(own))),
      etcd: (etcd, { own, value }) =>
        etcd
          .put(own)
          .value(value)
          .then(() => etcd.delete().key(own))
    },
    {
      title: 'setMany; deleteMany, 10 keys',
      async ours(db, { own, value }) {
        const keys = range(BATCH_COUNT).map((index) => `${own}-${index}`)
        await db.setMany(keys.map((key) => [key, value]))
        await db.deleteMany(keys)
      }
    },
    {
      title: 'set; clear of a prefix',
      ours: (db, { own, value }) => db.set(`${own}-1`, value).then(() => db.clear({ prefix: `${own}-` }))
    },
    {
      title: 'incr',
      ours: (db, { own }) => db.incr(own),
      deno: (kv, { own }) => kv.atomic().sum(parts(own), 1n).commit()
    },
    { title: 'rateLimit', ours: (db, { own }) => db.rateLimit(own, { limit: 1e9, window: DAY_MS }) },
    {
      title: 'expire; persist',
      ours: (db, { start }) => db.expire(start, DAY_MS).then(() => db.persist(start)),
      hasLarge: true
    }
  ],
  transactions: [
    {
      title: 'update',
      ours: (db, { key, value }) => db.update(key(), () => value),
      deno: (kv, { key, value }) => denoUpdate(kv, [key()], value),
      etcd: (etcd, { key, value }) => etcdUpdate(etcd, [key()], value)
    },
    {
      title: 'atomic, 2 sets',
      ours: (db, { key, value }) => db.atomic().set(key(), value).set(key(), value).commit(),
      deno: (kv, { key, value }) => denoSetAll(kv, [key(), key()], () => value),
      etcd: (etcd, { keys, value }) => etcdSetAll(etcd, keys().slice(0, 2), () => value)
    },
    {
      title: 'transaction that reads and writes 2 keys',
      ours(db, { key, value }) {
        const pair = [key(), key()]
        return db.transaction(async (tx) => {
          await tx.getMany(pair)
          for (const name of pair) tx.set(name, value)
        })
      },
      deno: (kv, { key, value }) => denoUpdate(kv, [key(), key()], value),
      etcd: (etcd, { keys, value }) => etcdUpdate(etcd, keys().slice(0, 2), value)
    }
  ],
  listings: [
    {
      title: 'list, a page',
      ours: (db, { prefix, start, count }) => drain(db.list({ prefix, gte: start, limit: count }), count),
      deno: denoPage,
      etcd: etcdPage
    },
    {
      title: 'keys, a page',
      ours: (db, { prefix, start, count }) => drain(db.keys({ prefix, gte: start, limit: count }), count),
      deno: denoPage
    },
    {
      title: 'page',
      ours: (db, { prefix, start, count }) => db.page({ prefix, gte: start, limit: count }),
      deno: denoPage,
      etcd: etcdPage
    },
    {
      title: 'list, all keys of a prefix',
      ours: (db, { prefix, keyCount }) => drain(db.list({ prefix }), keyCount),
      deno: (kv, { prefix, keyCount }) => drain(kv.list({ prefix: [prefix] }, { batchSize: 500 }), keyCount),
      figure: 'listing'
    },
    {
      title: 'count, all keys of a prefix',
      ours: async (db, { prefix, keyCount }) => equal(await db.count({ prefix }), keyCount),
      etcd: (etcd, { prefix }) => etcdRange(etcd, prefix, prefix, { count_only: true }),
      figure: 'count'
    }
  ],
  collections: [
    {
      title: 'hash: set; get',
      ours: (db, { index, value }) =>
        db
          .hash('hash')
          .set(`${index}`, value)
          .then(() => db.hash('hash').get(`${index}`))
    },
    {
      title: 'sortedSet: set; rank',
      ours: (db, { index }) =>
        db
          .sortedSet('zset')
          .set(`${index}`, Math.random())
          .then(() => db.sortedSet('zset').rank(`${index}`))
    },
    {
      title: 'listView: push; shift',
      ours: (db, { value }) =>
        db
          .listView('list')
          .push(value)
          .then(() => db.listView('list').shift())
    },
    {
      title: 'setView: add; delete',
      ours: (db, { own }) =>
        db
          .setView('set')
          .add(own)
          .then(() => db.setView('set').delete(own))
    },
    { title: 'command: HLEN', ours: (db) => db.command(['HLEN', 'hash']) }
  ],
  coordination: [
    {
      title: 'lock',
      ours: (db, { own }) => db.lock(own, () => {}),
      etcd: (etcd, { own }) => etcd.lock(own).do(() => {})
    },
    { title: 'acquire; release', ours: async (db, { own }) => (await db.acquire(own)).release() },
    {
      title: 'lease; set; release',
      async ours(db, { own, value }) {
        const lease = await db.lease()
        await lease.set(own, value)
        await lease.release()
      }
    },
    {
      title: 'watch of 10 sets',
      ours: (db, { own, value }) => followEvents(db.watch({ key: own }), () => db.set(own, value))
    },
    {
      title: 'subscribe to 10 messages',
      ours: (db, { own, value }) => followEvents(db.subscribe({ channel: own }), () => db.publish(own, value))
    }
  ],
  queues: [
    { title: 'queue: addMany; work, a page of jobs', ours: (db, { count }) => addAndCompleteJobs(db, count) },
    {
      title: 'queue: add',
      ours: (db, { value }) => db.queue('added').add(value),
      // Deno KV cannot delete its messages, so this row is the last with small values.
      deno: (kv, { value }) => kv.enqueue(value),
      reset: (db) => db.clear({ prefix: 'queue:{added}:' })
    }
  ]
}

const ROWS = Object.entries(FAMILIES).flatMap(([family, rows]) => rows.map((row) => ({ family, ...row })))

/** The methods of `Database` that the rows' code calls. */
export const TIMED_METHODS = ROWS.flatMap(({ ours }) =>
  [...String(ours).matchAll(/\bdb\s*\.(\w+)\(/g)].map(([, name]) => name!)
)

export const UNTIMED_METHODS: Untimed = {
  'returns a view or a property, without a request':
    'constructor, database, prefix, bytes, byteKeys, json, ~scope, ~bind, multiaddrs, url, redisUrl, closed',
  'describes the cluster to an operator': 'members, watchMembers, health, metrics',
  'runs the code of the command line, whose rows time it': 'backup, restore',
  'ends the node or the client': 'leave, close'
}

const loadOnce = memoized<void>()
const etcdClients = memoized<Etcd>()
const LOAD_TIMEOUT_MS = 60_000
/** Within the limits of a transaction in etcd and Deno KV. */
const LOAD_BATCH = { keyCount: 100, bytes: 100_000 }

/** The call on this system, or undefined if the system lacks the feature. */
async function bind<Given>(
  system: System,
  { ours, deno, etcd }: Calls<Given>
): Promise<((given: Given) => PromiseLike<unknown>) | undefined> {
  const { db, denoKv } = system
  if (db !== undefined) return (given) => ours(db, given)
  if (denoKv !== undefined) return deno && ((given) => deno(denoKv, given))
  if (system.http === undefined || etcd === undefined) return undefined
  const client = await etcdClients(system, 'client', () => connectEtcd(system.url))
  return (given) => etcd(client, given)
}

async function loadKeys(system: System, keys: readonly string[], valueBytes: number): Promise<void> {
  const value = (): string => randomText(valueBytes)
  const write = await bind<readonly string[]>(system, {
    ours: (db, batch) =>
      db.setMany(
        batch.map((key) => [key, value()]),
        { timeout: LOAD_TIMEOUT_MS }
      ),
    deno: (kv, batch) => denoSetAll(kv, batch, value),
    etcd: (etcd, batch) => etcdSetAll(etcd, batch, value)
  })
  const count = Math.min(LOAD_BATCH.keyCount, Math.floor(LOAD_BATCH.bytes / valueBytes))
  await each(chunks(keys, count), 4, async (batch) => void (await write?.(batch)))
}

async function loadCollections(db: Database, count: number): Promise<void> {
  const names = range(count).map(String)
  await db.hash('hash').setMany(names.map((name) => [name, randomText(VALUE_BYTES)]))
  await db.sortedSet('zset').setMany(names.map((name) => [name, Math.random()]))
  await db.listView('list').pushMany(names)
  await db.setView('set').addMany(names)
}

function workloads(inputs: Inputs, clientCount: number): SweepWorkload[] {
  const [count, elementCount] = [inputs.size(PAGE_COUNT), inputs.size(ELEMENT_COUNT)]
  const toWorkload = (row: (typeof ROWS)[number], nominal: typeof SMALL, rowIndex: number): SweepWorkload => {
    const [valueBytes, keyCount] = [inputs.size(nominal.valueBytes), inputs.size(nominal.keyCount)]
    const prefix = `${inputs.prefix}item${valueBytes}:`
    const keyAt = (index: number): string => prefix + padded(index)
    const key = (): string => keyAt(randomBelow(keyCount))
    const keys = (): string[] => {
      const [first, step] = [randomBelow(keyCount), 1 + randomBelow(keyCount / BATCH_COUNT - 1)]
      return range(BATCH_COUNT).map((at) => keyAt((first + at * step) % keyCount))
    }
    const wordsOf = (client: number): Words => ({
      prefix,
      keyCount,
      key,
      keys,
      count,
      start: keyAt(randomBelow(keyCount - count)),
      own: `${inputs.prefix}own${rowIndex}:${client}`,
      value: randomText(valueBytes),
      index: randomBelow(elementCount)
    })
    async function prepare(system: System): Promise<Load | undefined> {
      const [call, { db }] = [await bind(system, row), system]
      if (call === undefined) return undefined
      await loadOnce(system, prefix, () => loadKeys(system, range(keyCount).map(keyAt), valueBytes))
      if (db !== undefined && row.family === 'collections')
        await loadOnce(system, 'collections', () => loadCollections(db, elementCount))
      const step = async (client: number): Promise<number> => {
        await call(wordsOf(client))
        return 1
      }
      return {
        async run({ seconds }) {
          if (db !== undefined) await row.reset?.(db, wordsOf(0))
          // Many clients that each list all keys would only make the round long.
          return runClients(row.figure === undefined ? clientCount : 1, seconds, step)
        }
      }
    }
    const size =
      nominal === LARGE
        ? `, ${formatCount(valueBytes)} bytes`
        : row.figure
          ? `, ${formatCount(keyCount)} keys, 1 client`
          : ''
    return { family: row.family, title: `\`${row.title}\`${size}`, ...(row.figure && { figure: row.figure }), prepare }
  }
  return [
    ...ROWS.map((row, index) => toWorkload(row, SMALL, index)),
    ...ROWS.filter(({ hasLarge }) => hasLarge).map((row, index) => toWorkload(row, LARGE, index))
  ]
}

/** One durable node in a thread of this process. */
const startEmbedded: StartBuild = async (directory, { main, partitions }) => {
  const entry = new URL(main.endsWith('.ts') ? 'index.ts' : 'index.js', pathToFileURL(main))
  const db = await ((await import(entry.href)) as typeof Library).open({ path: join(directory, 'data'), partitions })
  return { pids: [process.pid], url: directory, main, db, stop: () => db.close() }
}

const startConnected: StartBuild = async (directory, layout) => {
  const system = await startGoKeyDb(directory, layout)
  const db = await connectBuild(layout.main, system.url)
  return { ...system, db, stop: () => db.close().finally(() => system.stop()) }
}

export const libraryPart: Part = {
  about: 'the library through `open`',
  peers: ['deno-kv'],
  nodes: 1,
  hasFixedNodes: true,
  clients: [1, 64],
  headline: { clients: 1, rows: 'all' },
  start: startEmbedded,
  workloads
}

export const connectPart: Part = {
  about: 'the library through `connect`',
  peers: ['etcd'],
  nodes: 3,
  clients: [1, 64],
  start: startConnected,
  workloads
}
