/**
 * Compares this build's plain sets and gets with another build's, precisely enough to see a few per cent. Two things
 * are in the way of that. The speed of a shared machine changes from second to second, so the two loads alternate
 * several times a second. And two clusters of the same build differ, so many pairs of clusters are started, and each
 * pair counts as one measurement.
 */
import type { ChildProcess } from 'node:child_process'
import { resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { MAIN, temporaryDirectory } from '../process/processes.js'
import { httpContender } from './contender.js'
import type { Contender } from './contender.js'
import { hasWrk, VALUE_BYTES } from '../support/wrk.js'
import { UsageError } from '../support/options.js'
import type { Options } from '../support/options.js'
import { withToken } from './security.js'
import { LAYOUT_DEFAULT, startGoKeyDb } from '../support/cluster.js'
import { usageOf } from '../support/usage.js'

/** How long one load runs before it is suspended for the other one, in ms. */
const SLICE_MS = 200
const CONNECTIONS = 64
/** Seconds of warm-up for two clusters together. With less, V8 has not optimized all that is hot. */
const WARM_UP_SECONDS = { set: 36, get: 14 } as const

export async function measureAgainst(options: Options, say: (line: string) => void): Promise<void> {
  const pairCount = options.number('--clusters', 12, { min: 2 })
  const seconds = options.number('--seconds', 10)
  const hasToken = options.flag('--token')
  const [checkout] = options.words()
  if (checkout === undefined) throw new UsageError('name the folder of another checkout that is built')
  const mains = [MAIN, resolve(checkout, 'dist/src/main.js')]
  if (!hasWrk()) throw new UsageError('this measurement needs wrk')
  const ratios = new Map<string, number[]>()
  const note = (what: string, ratio: number): void => {
    ratios.set(what, [...(ratios.get(what) ?? []), ratio])
  }
  for (let pair = 0; pair < pairCount; pair++) {
    const isSwapped = pair % 2 === 1
    const clusters: Contender[] = []
    for (const main of isSwapped ? mains.toReversed() : mains) clusters.push(await start(main, hasToken))
    for (const workload of ['set', 'get'] as const) {
      await alternate(clusters, workload, WARM_UP_SECONDS[workload])
      const results = await alternate(clusters, workload, seconds)
      const [own, other] = (isSwapped ? results.toReversed() : results) as [Measured, Measured]
      note(`${workload}s a second`, own.perSecond / other.perSecond)
      note(`processor time for a ${workload}`, own.cpuUs / other.cpuUs)
      say(
        `pair ${pair + 1}, ${workload}: ${Math.round(own.perSecond)} a second against ${Math.round(other.perSecond)}, ${Math.round(own.cpuUs)} µs each against ${Math.round(other.cpuUs)}`
      )
    }
    for (const cluster of clusters) await cluster.stop()
  }
  for (const [what, found] of ratios) say(`${what}: ${describe(found)}`)
}

async function start(main: string, hasToken: boolean): Promise<Contender> {
  const directory = temporaryDirectory()
  const system = await startGoKeyDb(directory, { ...LAYOUT_DEFAULT, main })
  const contender = httpContender(hasToken ? await withToken(system) : system, VALUE_BYTES, directory)
  await contender.preload()
  return contender
}

interface Measured {
  /** Counts only the time in which its load ran. */
  readonly perSecond: number
  /** For one request, in all nodes together. */
  readonly cpuUs: number
}

/** Runs one load generator for each cluster, and suspends all but one at any time. */
async function alternate(clusters: readonly Contender[], workload: string, seconds: number): Promise<Measured[]> {
  const loads = clusters.map((cluster) => {
    const load = {
      generator: undefined as ChildProcess | undefined,
      ranMs: 0,
      isDone: false,
      pids: cluster.pids,
      before: usageOf(cluster.pids)
    }
    const onStart = (generator: ChildProcess): void => {
      load.generator = generator
      generator.kill('SIGSTOP')
    }
    return Object.assign(load, {
      result: cluster.run({ workload, connections: CONNECTIONS, onStart }, seconds).finally(() => {
        load.isDone = true
      })
    })
  })
  while (loads.some(({ isDone }) => !isDone)) {
    for (const load of loads) {
      const fromMs = performance.now()
      load.generator?.kill('SIGCONT')
      await Promise.race([delay(SLICE_MS), load.result])
      load.generator?.kill('SIGSTOP')
      load.ranMs += performance.now() - fromMs
    }
  }
  return Promise.all(
    loads.map(async ({ result, ranMs, pids, before }) => {
      const { requests, failures } = await result
      if (failures > 0) throw new Error(`${failures} of ${requests} requests failed`)
      return {
        perSecond: (1000 * requests) / ranMs,
        cpuUs: (1e6 * (usageOf(pids).cpuSeconds - before.cpuSeconds)) / requests
      }
    })
  )
}

/** The geometric mean of the ratios, with two standard errors. */
function describe(ratios: readonly number[]): string {
  const logs = ratios.map(Math.log)
  const mean = logs.reduce((sum, each) => sum + each) / logs.length
  const error = Math.sqrt(logs.reduce((sum, each) => sum + (each - mean) ** 2, 0) / (logs.length - 1) / logs.length)
  return `${Math.exp(mean).toFixed(3)} × the other build (± ${(2 * error).toFixed(3)}, ${logs.length} pairs of clusters)`
}
