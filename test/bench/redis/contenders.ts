import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Contender } from '../contender.js'
import { closedLoop, VALUE_BYTES } from '../../support/wrk.js'
import type { ClosedLoop, Result } from '../../support/wrk.js'
import { startRedisCluster } from '../peers/redis-cluster.js'
import type { Work } from '../../support/requests.js'
import type { GoKeyDb } from '../../support/cluster.js'
import { usageOf } from '../../support/usage.js'
import { redisBenchmark, redisCli } from '../../support/redis-cli.js'

/**
 * redis-benchmark writes one random value to all keys. The preload and HTTP do so too, since equal values are cheaper
 * for a disk that compresses.
 */
const VALUE = randomBytes(VALUE_BYTES).toString('base64url').slice(0, VALUE_BYTES)
/** redis-benchmark's keys are a prefix and a number of this many digits. */
const KEY_DIGITS = 12
const KEY_PREFIX = 'key:'
/**
 * wrk cycles through keys that were drawn in advance, this many for each key. Then all but one key in 20,000 are among
 * them.
 */
const DRAWS_PER_KEY = 10
/**
 * Servers are at rest if together they use at most `cpuShareMax` of a core for `sampleMs`. After `limitMs` the next
 * round begins anyway.
 */
const REST = { sampleMs: 250, cpuShareMax: 0.15, limitMs: 10_000 } as const

const keyOf = (prefix: string, index: number): string => prefix + String(index).padStart(KEY_DIGITS, '0')

/** A system whose keys are preloaded, and which redis-benchmark can load. */
export interface RedisServer {
  readonly name: string
  readonly pids: readonly number[]
  /** The arguments of redis-benchmark that select the system and its keys. */
  readonly words: readonly string[]
  /** The number of keys that the system holds now. */
  countKeys(): Promise<number>
}

/** Preloads GoKeyDB through the Redis protocol on its HTTP port. */
export async function preloadGoKeyDb({ name, pids, set }: GoKeyDb, keyCount: number): Promise<RedisServer> {
  const port = Number(new URL(set.base).port)
  const countBefore = await countKeysAt([port]) // `startGoKeyDb` has written a key
  await preload(port, KEY_PREFIX, keyCount)
  return {
    name,
    pids,
    words: ['-p', String(port), '-r', String(keyCount)],
    countKeys: async () => (await countKeysAt([port])) - countBefore
  }
}

/**
 * Starts and preloads Redis Cluster. redis-benchmark gives each master keys of its own, and `-r` counts those of one
 * master. So `-r` is a third of `keyCount` here, rounded up.
 */
export async function startPreloadedRedis(
  directory: string,
  keyCount: number
): Promise<RedisServer & { stop(): Promise<void> }> {
  const { pids, masterPorts, stop } = await startRedisCluster(directory)
  const perMaster = Math.ceil(keyCount / masterPorts.length)
  const cluster = ['--cluster', '-p', String(masterPorts[0])]
  // The keys of each master have a {tag} that redis-benchmark chooses. Let it write key 0 at each, to see the tags.
  await redisBenchmark([...cluster, '-t', 'set', '-r', '1'], 0.1)
  for (const port of masterPorts)
    await preload(port, (await redisCli(port, ['randomkey'])).slice(0, -KEY_DIGITS), perMaster)
  return {
    name: 'redis',
    pids,
    words: [...cluster, '-r', String(perMaster)],
    countKeys: () => countKeysAt(masterPorts),
    stop
  }
}

async function countKeysAt(ports: readonly number[]): Promise<number> {
  const counts = await Promise.all(ports.map((port) => redisCli(port, ['dbsize'])))
  return counts.reduce((total, count) => total + Number(count), 0)
}

/** Writes each key once. */
async function preload(port: number, prefix: string, keyCount: number): Promise<void> {
  const command = (...words: readonly string[]): string =>
    `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`
  await redisCli(
    port,
    ['--pipe'],
    Array.from({ length: keyCount }, (_, index) => command('SET', keyOf(prefix, index), VALUE)).join('')
  )
}

/** A system under redis-benchmark, whose connections each send `pipeline` commands at a time. */
export function underRedisBenchmark({ name, pids, words }: RedisServer, pipeline: number): Contender {
  return contenderOf(name, pids, ({ workload, connections }, seconds) =>
    redisBenchmark(
      [...words, '-t', workload, '-c', String(connections), '-P', String(pipeline), '-d', String(VALUE_BYTES)],
      seconds
    )
  )
}

/** GoKeyDB's HTTP under wrk, with the keys that redis-benchmark uses. wrk keeps its files in `directory`. */
export function underWrk(system: GoKeyDb, keyCount: number, directory: string): Contender {
  const { base } = system.set
  const loopOf = (name: string, { method, path, body }: Work): ClosedLoop => {
    const distinct = Array.from({ length: keyCount }, (_, index) => {
      const fill = (text: string): string => text.replace('{key}', keyOf(KEY_PREFIX, index)).replace('{value}', VALUE)
      return { method, path: fill(path), body: body === undefined ? undefined : fill(body) }
    })
    const order = Uint32Array.from({ length: DRAWS_PER_KEY * keyCount }, () => Math.floor(Math.random() * keyCount))
    return closedLoop({ distinct, order }, base, directory, name)
  }
  const [set, get] = [loopOf('set', system.set), loopOf('get', system.get)]
  return contenderOf('http', system.pids, ({ workload, connections }, seconds) =>
    (workload === 'set' ? set : get).run({ base, connections, seconds })
  )
}

/** One way to load a system. Several may share a system, so the caller preloads and stops the system. */
function contenderOf(name: string, pids: readonly number[], run: Contender['run']): Contender {
  return {
    name,
    pids,
    refusal: () => undefined,
    preload: async () => {},
    async run(load, seconds): Promise<Result> {
      const result = await run(load, seconds)
      await comeToRest(pids)
      return result
    },
    stop: async () => {}
  }
}

/**
 * Waits for work that a round left behind (LevelDB's compactions, Redis' rewrite of its log), which would slow down the
 * other system's round.
 */
export async function comeToRest(pids: readonly number[]): Promise<void> {
  for (let waitedMs = 0; waitedMs < REST.limitMs; waitedMs += REST.sampleMs) {
    const before = usageOf(pids).cpuSeconds
    await sleep(REST.sampleMs)
    if ((usageOf(pids).cpuSeconds - before) * 1000 <= REST.cpuShareMax * REST.sampleMs) return
  }
}
