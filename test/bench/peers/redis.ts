import { spawn } from 'node:child_process'
import type { Contender } from '../contender.js'
import type { Result } from '../../support/wrk.js'
import { keyCountOf } from '../../support/requests.js'
import { startRedisCluster } from './redis-cluster.js'

/**
 * How many requests a calibration run sends. redis-benchmark takes a count, not a duration, so the measured rate is
 * used to size the next run.
 */
const REQUESTS_FIRST = 20_000
/**
 * The average number of writes per key before the measurement. Keys are picked at random, so about one key in 150 is
 * never written.
 */
const PRELOAD_FACTOR = 5
const PRELOAD_CONNECTIONS = 64

/**
 * Starts three Redis masters with a replica each, and fsync for every write. redis-benchmark generates the load. The
 * work is not the same as for the other systems: redis-benchmark uses another protocol, and connects to every master. A
 * Redis write waits for one disk instead of a majority, and can be lost in a failover.
 */
export async function redisContender(directory: string, valueBytes: number): Promise<Contender> {
  const { pids, masterPorts, stop } = await startRedisCluster(directory)
  const keyCount = keyCountOf(valueBytes)
  const perSecond = new Map<string, number>()
  const bench = (test: string, connections: number, requests: number): Promise<Result> =>
    redisBenchmark(
      [
        '-p',
        String(masterPorts[0]),
        '-t',
        test,
        '-c',
        String(connections),
        '-n',
        String(requests),
        '-r',
        String(Math.ceil(keyCount / masterPorts.length)), // each master has keys of its own
        '-d',
        String(valueBytes)
      ],
      requests
    )
  return {
    name: 'redis',
    pids,
    refusal({ workload, perSecond: due }) {
      if (due !== undefined) return 'redis-benchmark has no open loop'
      return workload === 'set' || workload === 'get' ? undefined : `redis-benchmark has no ${workload}`
    },
    preload: async () => {
      await bench('set', PRELOAD_CONNECTIONS, PRELOAD_FACTOR * keyCount)
    },
    async run({ workload, connections }, seconds) {
      const work = `${workload} ${connections}`
      const rate =
        perSecond.get(work) ??
        (await bench(workload, connections, connections === 1 ? REQUESTS_FIRST / 20 : REQUESTS_FIRST)).perSecond
      const result = await bench(workload, connections, Math.ceil(rate * seconds))
      perSecond.set(work, result.perSecond)
      return result
    },
    stop
  }
}

function redisBenchmark(words: readonly string[], requests: number): Promise<Result> {
  return new Promise((resolve, reject) => {
    const child = spawn('redis-benchmark', ['--cluster', '--csv', ...words], { stdio: ['ignore', 'pipe', 'pipe'] })
    let out = ''
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        out += text
      })
    child.on('error', reject)
    child.on('close', () => {
      // "test","rps","avg_latency_ms","min_latency_ms","p50_latency_ms","p95_latency_ms","p99_latency_ms","max_latency_ms"
      const cells = /^"(?:SET|GET)",(.*)$/m
        .exec(out)?.[1]
        ?.split(',')
        .map((cell) => Number(cell.replaceAll('"', '')))
      if (cells === undefined) return reject(new Error(`redis-benchmark said: ${out}`))
      const [perSecond = NaN, , , p50Ms = NaN, , p99Ms = NaN] = cells
      resolve({ requests, perSecond, p50Ms, p99Ms, failures: 0 })
    })
  })
}
