/** `npm run bench -- calibration`: compares the outages in the simulator's table with those of real processes. */
import { readFileSync } from 'node:fs'
import { parse } from 'yaml'
import { failureJob, runJob } from '../../../sim/cli/jobs.ts'
import { planFailures, readLayout } from '../../../sim/failure-table/index.ts'
import type { Failure } from '../../../sim/failure-table/index.ts'
import { runMain, showProgress } from '../../acceptance/checks.ts'
import { insideNamespace, ip, NamespaceMachine } from '../../process/namespaces.ts'
import { option, parseOptions, UsageError } from '../../support/options.ts'
import { median } from '../../support/statistics.ts'
import { RealCluster } from './real-cluster.ts'
import type { ClusterSection, RealNode } from './real-cluster.ts'

const USAGE = `npm run bench -- calibration [--rounds 5] [--seeds 7] [--only TEXT]
  --rounds N   how often each fault is injected into real processes
  --seeds N    how often it is simulated
  --only TEXT  only the cluster with this text in its name: three, or config`

const TOLERANCE = 0.3
const TOLERANCE_MS = 200

const CLUSTERS: Readonly<Record<string, ClusterSection>> = {
  'three nodes': { nodes: 1, master_slaves: [{ master: 'node1', slaves: ['node2', 'node3'] }] },
  'config.yaml': (parse(readFileSync('config.yaml', 'utf8')) as { cluster: ClusterSection }).cluster
}

/** Measures a fault of the first node. That is then restarted, since a node that was stalled avoids being a master. */
const ofFirstNode =
  (inject: (node: RealNode) => void) =>
  async (cluster: RealCluster): Promise<number> => {
    const node = cluster.nodes[0]!
    const outageMs = await cluster.measure((onStep) => {
      inject(node)
      onStep()
    })
    node.machine.plugIn()
    await node.process.kill()
    await node.start()
    return outageMs
  }

async function restartInTurn({ nodes }: RealCluster, onStep: () => void): Promise<void> {
  for (const node of nodes) {
    node.process.signal('SIGTERM')
    onStep()
    await node.process.exited
    await node.start()
    onStep()
  }
}

/** Each fault with its row in the simulator's table. */
const FAULTS: ReadonlyArray<readonly [name: string, row: string, measure: (cluster: RealCluster) => Promise<number>]> =
  [
    ['kill', 'node1-killed', ofFirstNode(({ process }) => process.signal('SIGKILL'))],
    ['freeze', 'node1-frozen', ofFirstNode(({ process }) => process.signal('SIGSTOP'))],
    ['cut', 'node1-isolated', ofFirstNode(({ machine }) => machine.unplug())],
    ['rolling restart', 'rolling-restart', (cluster) => cluster.measure((onStep) => restartInTurn(cluster, onStep))]
  ]

/** @returns for each of `FAULTS`, its outages in ms */
async function measureFaults(cluster: RealCluster, title: string, rounds: number): Promise<number[][]> {
  const outages = FAULTS.map((): number[] => [])
  try {
    await Promise.all(cluster.nodes.map((node) => node.start()))
    await cluster.settle()
    const noiseMs = await cluster.measure(() => {})
    console.error(`${title}, no fault: ${noiseMs.toFixed(0)} ms; if that is over 50, the machine is too busy`)
    for (let round = 0; round < rounds; round++)
      for (const [index, [name, , measure]] of FAULTS.entries()) {
        await cluster.settle()
        const outageMs = await measure(cluster)
        outages[index]!.push(outageMs)
        console.error(`${title}, round ${round + 1} of ${rounds}, ${name}: ${outageMs.toFixed(0)} ms`)
      }
  } finally {
    await Promise.all(cluster.nodes.map(({ process }) => process.kill()))
  }
  return outages
}

async function simulate(failure: Failure, seeds: number): Promise<number[]> {
  const outages: number[] = []
  for (let seed = 1; seed <= seeds; seed++) {
    showProgress(seed / seeds, `simulating ${failure.id}`)
    const { impact } = await runJob(failureJob(failure, String(seed)), { trace: false })
    outages.push(impact!.writes.ms)
  }
  return outages
}

const describe = (ms: readonly number[]): string =>
  `${median(ms).toFixed(0)} (${Math.min(...ms).toFixed(0)}–${Math.max(...ms).toFixed(0)})`

await runMain(USAGE, async () => {
  const {
    rounds,
    seeds,
    only = ''
  } = parseOptions(
    { rounds: option.number('--rounds', 5), seeds: option.number('--seeds', 7), only: option.text('--only') },
    { args: process.argv.slice(2).filter((word) => word !== 'calibration') }
  )
  const clusters = Object.entries(CLUSTERS).filter(([title]) => title.includes(only))
  if (clusters.length === 0) throw new UsageError(`--only: no cluster is called "${only}"`)
  const unsupported = insideNamespace(import.meta.url)
  if (unsupported !== undefined) throw new Error(`the calibration needs network namespaces: ${unsupported.cannot}`)
  ip('link', 'set', 'lo', 'up')
  const machines: NamespaceMachine[] = []
  let missCount = 0
  console.log('| cluster | fault | simulated write outage, ms | measured, ms | medians within 30 % or 200 ms |')
  console.log('| --- | --- | ---: | ---: | --- |')
  for (const [title, section] of clusters) {
    const nodeCount = section.master_slaves.reduce((sum, { slaves }) => sum + 1 + slaves.length, 0)
    while (machines.length < nodeCount) machines.push(await NamespaceMachine.make(machines.length + 1))
    const cluster = new RealCluster(section, machines)
    const measured = await measureFaults(cluster, title, rounds)
    const failures = await planFailures(readLayout(cluster.configPath), '1')
    for (const [index, [name, row]] of FAULTS.entries()) {
      const real = measured[index]!
      const simulated = await simulate(
        failures.find(({ id }) => id === row)!,
        seeds
      )
      const isClose = Math.abs(median(simulated) - median(real)) <= Math.max(TOLERANCE * median(real), TOLERANCE_MS)
      if (!isClose) missCount++
      showProgress()
      console.log(`| ${title} | ${name} | ${describe(simulated)} | ${describe(real)} | ${isClose ? 'yes' : 'NO'} |`)
    }
  }
  for (const machine of machines) machine.end()
  return missCount === 0 ? 0 : 1
})
