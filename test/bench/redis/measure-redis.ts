import { join } from 'node:path'
import { temporaryDirectory } from '../../process/processes.js'
import { compare } from '../compare.js'
import type { Effort, Measurement } from '../compare.js'
import type { Contender } from '../contender.js'
import { hasWrk, VALUE_BYTES } from '../../support/wrk.js'
import { UsageError } from '../../support/options.js'
import type { Options } from '../../support/options.js'
import { HEADER, LEGEND, rowsOf } from '../report.js'
import { writeResults } from '../results-file.js'
import { describeEffort, effortOf } from '../session.js'
import type { Say } from '../session.js'
import { LAYOUT_DEFAULT, startGoKeyDb } from '../../support/cluster.js'
import { preloadGoKeyDb, startPreloadedRedis, underRedisBenchmark, underWrk } from './contenders.js'
import type { RedisServer } from './contenders.js'

const CONNECTIONS = 64
const PIPELINE = 16
const WORKLOADS = ['set', 'get'] as const
/**
 * The targets. `owed` is the rate that GoKeyDB must reach through the Redis protocol, as a multiple of the other
 * side's.
 */
const PARTS = {
  cluster: { title: `${PIPELINE} commands at a time, beside Redis Cluster`, owed: 0.5 },
  http: { title: "one command at a time, beside GoKeyDB's HTTP", owed: 1.2 }
} as const

interface Verdict {
  readonly text: string
  readonly isReached: boolean
  readonly measurements: readonly Measurement[]
}

/**
 * `npm run bench -- redis`: SET and GET through the Redis protocol, beside Redis Cluster and beside HTTP. Returns
 * whether all targets were met.
 */
export async function measureRedis(options: Options, say: Say): Promise<boolean> {
  const effort = effortOf(options, 5, 3, 10)
  const keyCount = options.number('--keys', 100_000, { max: 1_000_000 })
  const partitions = options.number('--partitions', LAYOUT_DEFAULT.partitions, { max: 64 })
  const layout = { ...LAYOUT_DEFAULT, partitions, via: options.choice('--via', ['master', 'other']) }
  const { parts, workloads } = chosenBy(options.words())
  if (parts.includes('http') && !hasWrk()) throw new UsageError('the part "http" needs wrk')

  say(
    `three nodes, ${partitions} partitions, fsync on, gets linearizable, asked through ${layout.via === 'master' ? 'the master' : 'another node than the master'}`
  )
  say(`${keyCount} preloaded keys with values of ${VALUE_BYTES} bytes on all sides; ${describeEffort(effort)}`)
  for (const line of LEGEND) say(line)
  const directory = temporaryDirectory()
  const system = await startGoKeyDb(directory, layout)
  const verdicts: Verdict[] = []
  const measure = async (
    part: keyof typeof PARTS,
    contenders: readonly Contender[],
    servers: readonly RedisServer[]
  ): Promise<void> => {
    say(`\n${PARTS[part].title}\n${HEADER}`)
    for (const workload of workloads) verdicts.push(await judge(workload, part, contenders, effort, say))
    for (const server of servers) await checkKeys(server, keyCount)
  }
  try {
    const own = await preloadGoKeyDb(system, keyCount)
    if (parts.includes('cluster')) {
      say(
        'redis: three masters with a replica each, appendfsync always; a write waits for one disk, a read for no other node'
      )
      const redis = await startPreloadedRedis(join(temporaryDirectory(), 'redis'), keyCount)
      await measure('cluster', [underRedisBenchmark(own, PIPELINE), underRedisBenchmark(redis, PIPELINE)], [own, redis])
      await redis.stop() // after an error, it ends with this process
    }
    if (parts.includes('http'))
      await measure('http', [underRedisBenchmark(own, 1), underWrk(system, keyCount, directory)], [own])
  } finally {
    await system.stop()
  }
  say('')
  for (const { text, isReached } of verdicts) say(`${text}: ${isReached ? 'reached' : 'NOT REACHED'}`)
  say(`written to ${writeResults('redis', { effort, layout, keyCount, valueBytes: VALUE_BYTES, verdicts })}`)
  return verdicts.every(({ isReached }) => isReached)
}

/** The parts and the workloads that the arguments name. If they name no part, or no workload, all are measured. */
function chosenBy(words: readonly string[]): {
  readonly parts: readonly string[]
  readonly workloads: readonly string[]
} {
  const known = [...Object.keys(PARTS), ...WORKLOADS]
  const unknown = words.find((word) => !known.includes(word))
  if (unknown !== undefined) throw new UsageError(`redis has the parts ${known.join(', ')}, not "${unknown}"`)
  const among = (all: readonly string[]): readonly string[] =>
    all.some((word) => words.includes(word)) ? all.filter((word) => words.includes(word)) : all
  return { parts: among(Object.keys(PARTS)), workloads: among(WORKLOADS) }
}

/**
 * Measures one workload in alternating rounds. A failed request on either side means that the target is not reached.
 */
async function judge(
  workload: string,
  part: keyof typeof PARTS,
  contenders: readonly Contender[],
  effort: Effort,
  say: Say
): Promise<Verdict> {
  const { title, owed } = PARTS[part]
  const work = `${workload.toUpperCase()}, ${title}`
  let measurements: Measurement[]
  try {
    measurements = await compare({ workload, connections: CONNECTIONS }, contenders, effort, say)
  } catch (error) {
    return {
      text: `${work}: ${error instanceof Error ? error.message : String(error)}`,
      isReached: false,
      measurements: []
    }
  }
  for (const line of rowsOf(measurements)) say(line)
  const [own = NaN, other = NaN] = measurements.map(({ rate }) => rate.median)
  const failureCount = measurements.reduce((total, { failures }) => total + failures, 0)
  const rates = `${own.toFixed(0)} against ${other.toFixed(0)} a second${failureCount > 0 ? ` with ${failureCount} failures` : ''}`
  return {
    text: `${work}: ${rates}, ${(own / other).toFixed(2)} ×, owed ≥ ${owed} ×`,
    isReached: failureCount === 0 && own / other >= owed,
    measurements
  }
}

/**
 * If sets have added keys, the load used other keys than the preload, and its gets found nothing. Redis may have two
 * more, from rounding.
 */
async function checkKeys(server: RedisServer, keyCount: number): Promise<void> {
  const count = await server.countKeys()
  if (!(count >= keyCount && count <= keyCount + 2))
    throw new Error(`the comparison is void: ${server.name} has ${count} keys instead of ${keyCount}`)
}
