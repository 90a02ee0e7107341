import { writeKeys } from '../../support/all-keys.js'
import { JoinedNodes } from '../../support/joined-nodes.js'
import { Ledger } from '../../support/ledger.js'
import { SteadyLoad } from '../../support/steady-load.js'
import type { Part } from './part.js'
import { cpuPercent, pause } from '../../acceptance/crashes/three-nodes.js'

const PARTITIONS = 16
const KEY_COUNT = 1000
/** Far below the rate that this machine can handle with sixteen nodes. */
const REQUESTS_PER_SECOND = 100
const SPREAD_LIMIT_MS = 600_000

/** `growth nodes`: how the time for joining, idle CPU and latency depend on the number of nodes. */
export const nodes: Part<'joinSeconds' | 'spreadSeconds' | 'idlePercent' | 'p50Ms' | 'p99Ms'> = {
  title: `${PARTITIONS} partitions, three copies of each, one process per node; ${REQUESTS_PER_SECOND} sets and gets per second through all nodes`,
  axis: 'nodes',
  sizes: [3, 4, 6, 8, 12, 16],
  measures: {
    joinSeconds: { label: 'one joins, s', plot: 'join' },
    spreadSeconds: { label: 'copies spread, s', plot: 'join' },
    idlePercent: { label: 'idle CPU per node, %', plot: 'idle' },
    p50Ms: { label: 'p50 ms', plot: 'latency' },
    p99Ms: { label: 'p99 ms', plot: 'latency' }
  },
  plots: {
    join: { label: 's from a process starts until it is ready, and until copies are even' },
    idle: { label: '% of one core per node' },
    latency: { label: 'ms from when a request was due', log: true }
  },
  async *measure(sizes, { seconds, settleSeconds }) {
    const cluster = new JoinedNodes(PARTITIONS)
    const ledger = new Ledger(KEY_COUNT)
    try {
      for (const size of sizes) {
        const joinSeconds: number[] = []
        while (cluster.names.length < size)
          joinSeconds.push(await secondsOf(() => cluster.start(`n${cluster.names.length + 1}`)))
        const spreadSeconds = await secondsOf(() => cluster.settle(PARTITIONS, SPREAD_LIMIT_MS))
        if (size === sizes[0]) await writeKeys(cluster.urls, ledger)
        await pause(settleSeconds)
        const idlePercent = (await cpuPercent(cluster.processes, Math.max(10, seconds))) / size
        const load = new SteadyLoad({
          ledger,
          perSecond: REQUESTS_PER_SECOND,
          targets: () => cluster.urls,
          refuges: () => cluster.urls
        })
        const phase = load.begin(`${size} nodes`)
        await pause(Math.max(10, seconds)) // at least a thousand requests, as otherwise p99 has no meaning
        await load.stop()
        if (phase.failedTwice + phase.wrong > 0)
          throw new Error(`with ${size} nodes: ${[...phase.reasons.keys()].join('; ')}`)
        yield {
          size,
          figures: {
            joinSeconds: Math.max(...joinSeconds),
            spreadSeconds,
            idlePercent,
            p50Ms: phase.quantile(0.5),
            p99Ms: phase.quantile(0.99)
          }
        }
      }
    } finally {
      await cluster.stop()
    }
  }
}

async function secondsOf(work: () => Promise<void>): Promise<number> {
  const begunMs = performance.now()
  await work()
  return (performance.now() - begunMs) / 1000
}
