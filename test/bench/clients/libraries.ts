/** Benchmark loads that use Node.js client libraries, and so run in the benchmark's own process. */
import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import { pathToFileURL } from 'node:url'
import type * as Client from '../../../src/client.ts'
import { loadBullMq } from '../../acceptance/queues/bullmq.ts'
import { each } from '../../process/processes.ts'
import { requireBenchPackage } from '../../support/deno-kv.ts'
import { keyCountOf, VALUE_BYTES } from '../../support/requests.ts'
import { quantile } from '../../support/statistics.ts'
import type { System } from '../../support/system.ts'
import type { Load, Run } from '../runner.ts'
import { range, repeatFor, timeOperations } from './common.ts'
import { keyPairOf } from './transactions.ts'

/** The jobs of one queue. The number is fixed, so that the backlog does not depend on the rate of an earlier run. */
const QUEUE_JOB_COUNT = 1000
const BULK_JOB_COUNT = 500
const WORKER_CONCURRENCY = 50

type LibraryTarget = Pick<System, 'main' | 'url' | 'usesTags'>

interface KeyValueClient {
  set(key: string, value: string): PromiseLike<unknown>
  get(key: string): PromiseLike<unknown>
  setIfAbsent(key: string, value: string): PromiseLike<unknown>
  setAtomically(keys: readonly string[], value: string): PromiseLike<unknown>
  close(): Promise<void>
}

export interface EtcdRange {
  readonly kvs: ReadonlyArray<{ readonly key: Buffer; readonly mod_revision: string }>
}

/** The subset of etcd3's API that the benchmark uses. The package is not installed at compile time. */
export interface Etcd {
  put(key: string): { value(value: string): PromiseLike<unknown> }
  get(key: string): PromiseLike<unknown>
  delete(): { key(key: string): PromiseLike<unknown> }
  lock(key: string): { do(work: () => void): Promise<unknown> }
  readonly kv: {
    txn(request: object): PromiseLike<{ succeeded: boolean; responses: Array<{ response_range: EtcdRange }> }>
    range(request: object): Promise<EtcdRange>
  }
  close(): void
}

export async function connectEtcd(hosts: string): Promise<Etcd> {
  const { Etcd3 } = await requireBenchPackage<{ Etcd3: new (options: { hosts: string }) => Etcd }>('etcd3')
  return new Etcd3({ hosts })
}

export const putRequest = (key: string, value: string): object => ({
  request_put: { key: Buffer.from(key), value: Buffer.from(value) }
})

export const connectBuild = async (main: string, url: string): Promise<Client.Database> =>
  (
    (await import(new URL(main.endsWith('.ts') ? 'client.ts' : 'client.js', pathToFileURL(main)).href)) as typeof Client
  ).connect(url)

/** Connects a client library to the system: etcd3 for etcd, and for GoKeyDB the client of the measured build. */
async function connectTo({ main, url }: LibraryTarget): Promise<KeyValueClient> {
  if (main !== undefined) {
    const db = await connectBuild(main, url)
    return {
      set: (key, value) => db.set(key, value),
      get: (key) => db.get(key),
      setIfAbsent: (key, value) => db.set(key, value, { ifAbsent: true }),
      setAtomically(keys, value) {
        const transaction = db.atomic()
        for (const key of keys) transaction.set(key, value)
        return transaction.commit()
      },
      close: () => db.close()
    }
  }
  const etcd = await connectEtcd(url)
  return {
    set: (key, value) => etcd.put(key).value(value),
    get: (key) => etcd.get(key),
    setIfAbsent: (key, value) =>
      etcd.kv.txn({
        compare: [{ key: Buffer.from(key), target: 'Create', result: 'Equal', create_revision: 0 }],
        success: [putRequest(key, value)]
      }),
    setAtomically: (keys, value) => etcd.kv.txn({ success: keys.map((key) => putRequest(key, value)) }),
    close: async () => etcd.close()
  }
}

export type LibraryOperation = 'set' | 'get' | 'create' | 'transaction'

/** Operations on random keys through the Node.js client of GoKeyDB or etcd. */
export async function libraryLoad(
  system: LibraryTarget,
  operation: LibraryOperation,
  concurrency: number
): Promise<Load> {
  const client = await connectTo(system)
  const values = range(keyCountOf(VALUE_BYTES)).map(() => randomBytes(0.75 * VALUE_BYTES).toString('base64'))
  const calls = {
    set: async (key: number) => void (await client.set(`key-${key}`, values[key]!)),
    get: async (key: number) => void (await client.get(`key-${key}`)),
    create: async (key: number) => void (await client.setIfAbsent(randomUUID(), values[key]!)),
    transaction: async (pair: number) => void (await client.setAtomically(keyPairOf(system, pair), values[pair]!))
  }
  if (operation === 'get') await each(range(values.length), concurrency, calls.set)
  return {
    async run({ count }) {
      const latenciesMs = new Float64Array(count)
      const result = await timeOperations(count, () =>
        each(range(count), concurrency, async (index) => {
          const startMs = performance.now()
          await calls[operation](randomInt(values.length))
          latenciesMs[index] = performance.now() - startMs
        })
      )
      return { ...result, p99Ms: quantile(latenciesMs.sort(), 0.99) }
    },
    close: () => client.close()
  }
}

/** Creates the job queue benchmark. It adds jobs in bulk to a new BullMQ queue, completes them, and begins again. */
export async function jobsLoad(port: number, database: number): Promise<Load> {
  const { Queue, Worker } = await loadBullMq()
  const connection = { host: '127.0.0.1', port, db: database }
  const jobs = range(BULK_JOB_COUNT).map((index) => ({ name: 'job', data: { index }, opts: {} }))
  const measureQueue = async (): Promise<Run> => {
    const name = randomUUID().slice(0, 8)
    const queue = new Queue(name, { connection })
    const worker = new Worker(name, async () => {}, { connection, concurrency: WORKER_CONCURRENCY, autorun: false })
    try {
      await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()])
      return await timeOperations(QUEUE_JOB_COUNT, async () => {
        for (let added = 0; added < QUEUE_JOB_COUNT; added += jobs.length) await queue.addBulk(jobs)
        await new Promise<void>((resolve, reject) => {
          let completed = 0
          worker.on('error', reject).on('completed', () => {
            if (++completed === QUEUE_JOB_COUNT) resolve()
          })
          worker.run().catch(reject)
        })
      })
    } finally {
      await Promise.all([worker.close(), queue.close()])
    }
  }
  return { run: ({ seconds }) => repeatFor(seconds, measureQueue) }
}

/** Adds jobs in bulk to a new queue of `db`, and completes them. It ends when the last completion is committed. */
export async function addAndCompleteJobs(db: Client.Database, count: number): Promise<void> {
  const queue = db.queue(randomUUID().slice(0, 8))
  for (let added = 0; added < count; added += BULK_JOB_COUNT)
    await queue.addMany(range(Math.min(BULK_JOB_COUNT, count - added)).map((index) => ({ index })))
  await new Promise<void>((resolve, reject) => {
    let started = 0
    const handle = (): void => {
      if (++started === count) worker.close().then(resolve, reject)
    }
    const worker = queue.work(handle, { concurrency: WORKER_CONCURRENCY, onError: reject })
  })
}

/** Like `jobsLoad`, with `db.queue`. */
export async function queueLoad(main: string, { url, redisDatabase = 0 }: System): Promise<Load> {
  const db = (await connectBuild(main, url)).database(redisDatabase)
  const measureQueue = (): Promise<Run> =>
    timeOperations(QUEUE_JOB_COUNT, () => addAndCompleteJobs(db, QUEUE_JOB_COUNT))
  return { run: ({ seconds }) => repeatFor(seconds, measureQueue), close: () => db.close() }
}
