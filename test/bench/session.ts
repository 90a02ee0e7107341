import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../process/processes.js'
import { compare } from './compare.js'
import type { Effort, Measurement } from './compare.js'
import { httpContender } from './contender.js'
import type { Contender, Load } from './contender.js'
import type { Options } from '../support/options.js'
import { startEtcd } from './peers/etcd.js'
import { startKadDht } from './peers/kad-dht.js'
import { HEADER, plotsOf, rowsOf } from './report.js'
import { writeResults } from './results-file.js'
import { startGoKeyDb } from '../support/cluster.js'
import type { Layout } from '../support/cluster.js'

export type Say = (line: string) => void

/** How often and how long each load is run, according to the command line. */
export const effortOf = (options: Options, rounds: number, seconds: number, warmUpSeconds = 2): Effort => ({
  rounds: options.number('--rounds', rounds),
  seconds: options.number('--seconds', seconds),
  warmUpSeconds: options.number('--warm-up', warmUpSeconds)
})

export const describeEffort = ({ rounds, seconds, warmUpSeconds }: Effort): string =>
  `${rounds} rounds of ${seconds} s after ${warmUpSeconds} s of warm-up, medians`

export async function gokeydbContender(layout: Layout, valueBytes: number): Promise<Contender> {
  const directory = temporaryDirectory()
  return httpContender(await startGoKeyDb(directory, layout), valueBytes, directory)
}

export async function etcdContender(via: Layout['via'], valueBytes: number): Promise<Contender> {
  const directory = temporaryDirectory()
  return httpContender(await startEtcd(join(directory, 'etcd'), via), valueBytes, directory)
}

/** Runs the loads one after the other on all contenders, prints each comparison, and always stops the contenders. */
export async function measureWith(
  contenders: readonly Contender[],
  effort: Effort,
  say: Say,
  work: (measure: (load: Load) => Promise<Measurement[]>) => Promise<void>
): Promise<Measurement[]> {
  const all: Measurement[] = []
  try {
    for (const contender of contenders) await contender.preload()
    say(HEADER)
    await work(async (load) => {
      const measured = await compare(load, contenders, effort, say)
      for (const line of rowsOf(measured)) say(line)
      all.push(...measured)
      return measured
    })
  } finally {
    await Promise.all(contenders.map((contender) => contender.stop()))
  }
  return all
}

const DHT_NODES = 4
const DHT_IN_FLIGHT = [1, 32]

/** Compares GoKeyDB with kad-dht, on four nodes each, first with one request in flight and then with 32. */
export async function compareWithKadDht(
  works: ReadonlyArray<'set' | 'get'>,
  valueBytes: number,
  effort: Effort,
  say: Say
): Promise<Measurement[]> {
  say(
    `four nodes each, in processes of their own; @libp2p/kad-dht is called inside one of them, keeps values in memory, and promises no order`
  )
  const contenders = [
    await gokeydbContender({ nodes: DHT_NODES, partitions: 4, via: 'master' }, valueBytes),
    await startKadDht(DHT_NODES, valueBytes)
  ]
  return await measureWith(contenders, effort, say, async (measure) => {
    for (const workload of works) for (const connections of DHT_IN_FLIGHT) await measure({ workload, connections })
  })
}

/**
 * Writes the results file and plots of the measurements. Also copies the results file to `copy`, the path given with
 * `--json`.
 */
export function keep(
  name: string,
  results: Readonly<Record<string, unknown>>,
  measurements: readonly Measurement[],
  copy: string | undefined,
  say: Say
): void {
  const path = writeResults(name, { ...results, measurements }, plotsOf(measurements))
  if (copy !== undefined) copyFileSync(path, copy)
  say(`written to ${path}, with a plot of each workload beside it`)
}
