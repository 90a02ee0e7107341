import { requireProgram, run } from '../../acceptance/redis/programs.js'
import { temporaryDirectory } from '../../process/processes.js'
import { compare } from '../compare.js'
import type { Effort, Measurement } from '../compare.js'
import { httpContender } from '../contender.js'
import type { Contender, Load } from '../contender.js'
import { VALUE_BYTES } from '../../support/wrk.js'
import type { Options } from '../../support/options.js'
import { preloadGoKeyDb, startPreloadedRedis, underRedisBenchmark } from '../redis/contenders.js'
import { keyCountOf } from '../../support/requests.js'
import { provenanceOf, ROOT, writeResults } from '../results-file.js'
import { describeEffort, effortOf, etcdContender } from '../session.js'
import type { Say } from '../session.js'
import { summarise } from '../../support/statistics.js'
import { startGoKeyDb } from '../../support/cluster.js'
import { FAILOVERS } from './failovers.js'
import { publish, tableOf } from './page.js'
import type { Figure, Report } from './page.js'

const PIPELINE = 16
/** Many sets come first, because they warm up the nodes' compiler best. */
const LOADS: ReadonlyArray<Load & Pick<Figure, 'title' | 'plot'>> = [
  { title: 'Sets, 64 connections', plot: 'requests', workload: 'set', connections: 64 },
  { title: 'Sets, 1 connection', plot: 'requests', workload: 'set', connections: 1 },
  { title: 'Gets, 64 connections (linearizable, except in Redis)', plot: 'requests', workload: 'get', connections: 64 },
  { title: `Redis SET, pipelines of ${PIPELINE}`, plot: 'pipelined', workload: 'set', connections: 64 },
  { title: `Redis GET, pipelines of ${PIPELINE}`, plot: 'pipelined', workload: 'get', connections: 64 }
]

/** `npm run bench -- report`: measures the figures of `docs/benchmarks.md` and the README, and writes them there. */
export async function measureFigures(options: Options, say: Say): Promise<void> {
  const effort = effortOf(options, 5, 3, 6)
  const failoverCount = options.number('--failovers', 5)
  options.end()
  for (const name of ['etcd', 'redis-server', 'redis-cli', 'redis-benchmark', 'wrk']) requireProgram(name)
  const circumstances = await describe(effort, failoverCount)

  const stepCount = 1 + LOADS.length + failoverCount
  const begunMs = performance.now()
  let step = 0
  const progress: Say = (what) => {
    say(`[${++step}/${stepCount}, ${((performance.now() - begunMs) / 1000).toFixed(0)} s] ${what}`)
  }
  const { rates, memory } = await measureLoads(effort, progress)
  const figures = [...rates, await measureFailovers(failoverCount, progress), memory]
  const report = { ...circumstances, figures }
  say(`\n${tableOf(figures, true)}\n\nwritten to ${writeResults('report', report)}`)
  publish(report, ROOT, say)
}

async function measureLoads(effort: Effort, progress: Say): Promise<{ rates: Figure[]; memory: Figure }> {
  progress('starting and filling the three clusters')
  const keyCount = keyCountOf(VALUE_BYTES)
  const directory = temporaryDirectory()
  const gokeydb = await startGoKeyDb(directory)
  const etcd = await etcdContender('master', VALUE_BYTES)
  const redis = await startPreloadedRedis(temporaryDirectory(), keyCount)
  const requests = [httpContender(gokeydb, VALUE_BYTES, directory), etcd, underRedisBenchmark(redis, 1)]
  for (const contender of requests) await contender.preload()
  const pipelined = [await preloadGoKeyDb(gokeydb, keyCount), redis].map((each) => underRedisBenchmark(each, PIPELINE))

  const rates: Figure[] = []
  let first: readonly Measurement[] | undefined
  for (const { title, plot, ...load } of LOADS) {
    progress(title)
    const measured = await measure(load, plot === 'pipelined' ? pipelined : requests, effort)
    first ??= measured
    rates.push({
      title,
      plot,
      unit: '/s',
      values: Object.fromEntries(measured.map(({ system, rate }) => [system, rate]))
    })
  }
  await Promise.all([gokeydb, etcd, redis].map((system) => system.stop()))
  const values = Object.fromEntries(
    (first ?? []).map(({ system, residentMib }) => [system, summarise([Math.round(Math.max(...residentMib))])])
  )
  return { rates, memory: { title: 'Memory of a node after the sets', plot: 'costs', unit: ' MiB', values } }
}

/** A refusal is cheaper than an answer, so a rate with failures must not be published. */
async function measure(load: Load, contenders: readonly Contender[], effort: Effort): Promise<Measurement[]> {
  const measured = await compare(load, contenders, effort, () => {})
  for (const { system, failures } of measured)
    if (failures > 0) throw new Error(`the comparison is void: ${failures} requests to ${system} have failed`)
  return measured
}

async function measureFailovers(count: number, progress: Say): Promise<Figure> {
  const systems = Object.entries(FAILOVERS).map(([name, failover]) => ({ name, failover, timesMs: [] as number[] }))
  for (let round = 1; round <= count; round++) {
    progress(`failover ${round} of ${count}`)
    for (const { failover, timesMs } of systems) timesMs.push(await failover())
  }
  const values = Object.fromEntries(systems.map(({ name, timesMs }) => [name, summarise(timesMs)]))
  return { title: 'Failover after kill -9', plot: 'costs', unit: ' ms', values }
}

async function describe(effort: Effort, failoverCount: number): Promise<Omit<Report, 'figures'>> {
  const { date, commit, isDirty, machine } = provenanceOf('report')
  const versionOf = async (name: string): Promise<string> =>
    /\d+\.\d+\.\d+/.exec((await run(name, ['--version'])).out)?.[0] ?? 'of an unknown version'
  const versions = [
    `GoKeyDB ${commit?.slice(0, 8) ?? 'of an unknown commit'}${isDirty === true ? ' with changes' : ''}`,
    `Node.js ${machine.node.slice(1)}`,
    `etcd ${await versionOf('etcd')}`,
    `Redis ${await versionOf('redis-server')}`,
    `Linux ${machine.kernel}`
  ]
  return {
    where: `Measured by \`npm run bench -- report\` on ${date.slice(0, 10)}, with fsync, all nodes and clients on one machine with ${machine.cores} cores.`,
    details: `${machine.cpu}, ${Math.round(machine.memoryMib / 1024)} GiB; ${versions.join(', ')}.\n${describeEffort(effort)}; ${failoverCount} failovers. ± is the round farthest from the median.`
  }
}
