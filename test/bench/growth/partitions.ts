import { closedLoop, closedLoopFor } from './closed-loop.js'
import { getRequest, setRequest } from '../../acceptance/crashes/data.js'
import type { Part } from './part.js'
import { pause, ThreeNodes } from '../../acceptance/crashes/three-nodes.js'

const VALUE_BYTES = 100
const KEY_COUNT = 10_000
const CONNECTIONS = 64

const randomKey = (): number => Math.floor(Math.random() * KEY_COUNT)

/** `growth partitions`: how throughput, memory, idle CPU and restart time depend on the number of partitions. */
export const partitions: Part<'setPerSecond' | 'getPerSecond' | 'idlePercent' | 'residentMib' | 'electedSeconds'> = {
  title: `three nodes, ${CONNECTIONS} connections, ${KEY_COUNT} keys of ${VALUE_BYTES} bytes; idle CPU of all nodes; then all are killed and started`,
  axis: 'partitions',
  sizes: [1, 4, 16, 64, 256, 1024],
  measures: {
    setPerSecond: { label: 'set/s', plot: 'throughput' },
    getPerSecond: { label: 'get/s', plot: 'throughput' },
    residentMib: { label: 'RSS, MiB', plot: 'memory' },
    idlePercent: { label: 'idle CPU, %', plot: 'idle' },
    electedSeconds: { label: 'all mastered, s', plot: 'restart' }
  },
  plots: {
    throughput: { label: 'per second' },
    memory: { label: 'MiB resident after the load, largest node' },
    idle: { label: '% of one core, all nodes' },
    restart: { label: 's from the start until every partition has a master' }
  },
  async *measure(sizes, { seconds, settleSeconds }) {
    for (const size of sizes) {
      const nodes = await ThreeNodes.start(size)
      try {
        const { base } = nodes
        let key = 0
        await closedLoop({
          base,
          connections: CONNECTIONS,
          next: () => (key < KEY_COUNT ? setRequest(key++, VALUE_BYTES) : undefined)
        })
        const sets = await closedLoopFor(seconds, {
          base,
          connections: CONNECTIONS,
          request: () => setRequest(randomKey(), VALUE_BYTES)
        })
        const gets = await closedLoopFor(seconds, {
          base,
          connections: CONNECTIONS,
          request: () => getRequest(randomKey())
        })
        const { residentMib } = nodes
        await pause(settleSeconds)
        // At least 10 s, because the kernel reports CPU time in ticks of 10 ms, and an idle process uses only a few
        // ticks.
        const idlePercent = await nodes.cpuPercent(Math.max(10, seconds))
        await nodes.kill()
        const electedSeconds = (await nodes.start()) / 1000
        yield {
          size,
          figures: {
            setPerSecond: sets.perSecond,
            getPerSecond: gets.perSecond,
            residentMib,
            idlePercent,
            electedSeconds
          }
        }
      } finally {
        await nodes.kill()
      }
    }
  }
}
