/** The benchmark's workloads. To add one, add an entry to `WORKLOADS`. */
import { VALUE_BYTES } from '../support/requests.ts'
import { importLoad, scanLoad } from './clients/command-line.ts'
import { failoverLoad, httpLoad } from './clients/http.ts'
import { jobsLoad, libraryLoad, queueLoad, type LibraryOperation } from './clients/libraries.ts'
import { pubSubLoad } from './clients/pubsub.ts'
import { commandLoad, missLoad, multiKeyLoad, stringLoad } from './clients/redis-benchmark.ts'
import { transactionLoad } from './clients/transactions.ts'
import type { Workload } from './runner.ts'

type Prepare = Workload['prepare']

/**
 * Builds a non-pipelined set or get workload. It uses HTTP if the benchmarked system supports that, and otherwise the
 * Redis protocol.
 */
const plain =
  (operation: 'set' | 'get', connections: number, valueBytes = VALUE_BYTES): Prepare =>
  ({ http, redisPorts }) => {
    const shape = { operation, connections, valueBytes }
    return http ? httpLoad(http, shape) : redisPorts && stringLoad(redisPorts[0], shape, 1)
  }

const pipelined =
  (operation: 'set' | 'get'): Prepare =>
  ({ redisPorts }) =>
    redisPorts && stringLoad(redisPorts[0], { operation, connections: 64, valueBytes: VALUE_BYTES }, 16)

const command =
  (words: string): Prepare =>
  ({ redisPorts, redisDatabase = 0 }) =>
    redisPorts && commandLoad(redisPorts[0], `--dbnum ${redisDatabase} -c 50 -r 100000 ${words}`)

const multiKey =
  (name: 'mset' | 'mget'): Prepare =>
  ({ redisPorts }) =>
    redisPorts && multiKeyLoad(redisPorts[0], name, 64)

const library =
  (operation: LibraryOperation, concurrency = 64): Prepare =>
  (system) =>
    system.http && libraryLoad(system, operation, concurrency)

const failover =
  (signal: NodeJS.Signals): Prepare =>
  ({ http, masterPid }) =>
    http && masterPid !== undefined ? failoverLoad(http.set, masterPid, signal) : undefined

export const WORKLOADS: Readonly<Record<string, Workload>> = {
  set: { title: 'Sets, 64 connections', prepare: plain('set', 64) },
  'set-1': { title: 'Sets, 1 connection', prepare: plain('set', 1) },
  'set-512': { title: 'Sets, 512 connections', prepare: plain('set', 512) },
  'set-large': { title: 'Sets of 64 KiB, 16 connections', prepare: plain('set', 16, 65_536) },
  get: { title: 'Gets, 64 connections', prepare: plain('get', 64) },
  'get-1': { title: 'Gets, 1 connection', prepare: plain('get', 1) },
  'set-pipelined': { title: 'Redis SET, pipelines of 16', prepare: pipelined('set') },
  'get-pipelined': { title: 'Redis GET, pipelines of 16', prepare: pipelined('get') },
  'get-missing': {
    title: 'Redis GET of missing keys, pipelines of 16',
    prepare: ({ redisPorts }) => redisPorts && missLoad(redisPorts[0])
  },
  'set-library': { title: 'Sets by connect() or etcd3 (gRPC), 64 at a time', prepare: library('set') },
  'set-library-1': { title: 'Sets by connect() or etcd3 (gRPC), one at a time', prepare: library('set', 1) },
  'get-library': { title: 'Gets by connect() or etcd3 (gRPC), 64 at a time', prepare: library('get') },
  'create-library': { title: 'Sets if absent by connect() or etcd3 (gRPC), 64 at a time', prepare: library('create') },
  txn: {
    title: 'Two-key transactions, 64 connections',
    prepare: (system) => system.http && transactionLoad(system, 64)
  },
  'txn-library': {
    title: 'Two-key transactions by connect() or etcd3 (gRPC), 64 at a time',
    prepare: library('transaction')
  },
  mset: { title: 'MSET of 10 keys, 64 connections', prepare: multiKey('mset') },
  mget: { title: 'MGET of 10 keys, 64 connections', prepare: multiKey('mget') },
  hset: { title: 'HSET, 50 connections', prepare: command('hset h __rand_int__ value') },
  zadd: { title: 'ZADD, 50 connections', prepare: command('zadd z __rand_int__ __rand_int__') },
  lpush: { title: 'LPUSH, 50 connections', prepare: command('lpush l value') },
  jobs: {
    title: 'BullMQ jobs, added and completed',
    needsNewSystems: true,
    prepare: ({ redisPorts, redisDatabase = 0 }) => redisPorts && jobsLoad(redisPorts[0], redisDatabase)
  },
  queue: {
    title: 'Jobs of db.queue, added and completed',
    needsNewSystems: true,
    prepare: (system) => (system.main === undefined ? undefined : queueLoad(system.main, system))
  },
  'jobs-db0': {
    title: 'BullMQ jobs in database 0, without a tag',
    needsNewSystems: true,
    prepare: ({ redisPorts }) => redisPorts && jobsLoad(redisPorts[0], 0)
  },
  pubsub: {
    title: 'Messages received by 100 subscribers',
    prepare: ({ redisPorts }) => redisPorts && pubSubLoad(redisPorts, { subscriberCount: 100, pipeline: 16 })
  },
  import: {
    title: 'Keys imported',
    prepare: ({ main, url }) => (main === undefined ? undefined : importLoad({ main, url }))
  },
  scan: {
    title: 'Keys scanned in order',
    prepare: ({ main, url }) => (main === undefined ? undefined : scanLoad({ main, url }))
  },
  failover: { title: 'Failover after kill -9', isFault: true, prepare: failover('SIGKILL') },
  'failover-frozen': { title: 'Failover after SIGSTOP', isFault: true, prepare: failover('SIGSTOP') }
}

/** The workloads that run by default: those in the README's table. */
export const DEFAULT_WORKLOADS = ['set', 'set-1', 'get', 'get-1', 'hset', 'zadd', 'lpush', 'jobs']
/**
 * The workloads that are compared with the baseline commit. Large values come last, because the cleanup of their
 * segments would slow down the next workload.
 */
export const RATCHET_WORKLOADS = [...DEFAULT_WORKLOADS, 'set-large']
