import { closedLoop, closedLoopFor } from './closed-loop.js'
import { getRequest, setRequest } from '../../acceptance/crashes/data.js'
import type { Part } from './part.js'
import { ThreeNodes } from '../../acceptance/crashes/three-nodes.js'

const PARTITIONS = 4
const CONNECTIONS = 64
const KEY_COUNT_MAX = 10_000
/**
 * The maximum size of all values together. With large values there are fewer keys, so that writing them does not take
 * too long.
 */
const DATA_BYTES_MAX = 64 * 1024 ** 2

/** `growth values`: how throughput depends on the size of the values. */
export const values: Part<'setPerSecond' | 'getPerSecond' | 'setMbPerSecond' | 'getMbPerSecond' | 'refusedPercent'> = {
  title: `three nodes, ${PARTITIONS} partitions, ${CONNECTIONS} connections`,
  axis: 'bytes per value',
  sizes: [16, 64, 256, 1024, 4096, 16_384, 65_536, 262_144],
  measures: {
    setPerSecond: { label: 'set/s', plot: 'throughput' },
    getPerSecond: { label: 'get/s', plot: 'throughput' },
    setMbPerSecond: { label: 'set MB/s', plot: 'bytes' },
    getMbPerSecond: { label: 'get MB/s', plot: 'bytes' },
    refusedPercent: { label: 'refused sets, %' }
  },
  plots: { throughput: { label: 'per second', log: true }, bytes: { label: 'MB of values per second', log: true } },
  async *measure(sizes, { seconds }) {
    for (const size of sizes) {
      const nodes = await ThreeNodes.start(PARTITIONS)
      try {
        const { base } = nodes
        const keyCount = Math.min(KEY_COUNT_MAX, Math.floor(DATA_BYTES_MAX / size))
        const randomKey = (): number => Math.floor(Math.random() * keyCount)
        let key = 0
        await closedLoop({
          base,
          connections: CONNECTIONS,
          next: () => (key < keyCount ? setRequest(key++, size) : undefined)
        })
        const sets = await closedLoopFor(seconds, {
          base,
          connections: CONNECTIONS,
          request: () => setRequest(randomKey(), size)
        })
        const gets = await closedLoopFor(seconds, {
          base,
          connections: CONNECTIONS,
          request: () => getRequest(randomKey())
        })
        yield {
          size,
          figures: {
            setPerSecond: sets.perSecond,
            getPerSecond: gets.perSecond,
            setMbPerSecond: (sets.perSecond * size) / 1e6,
            getMbPerSecond: (gets.perSecond * size) / 1e6,
            refusedPercent: (sets.refused / (sets.refused + sets.answered)) * 100
          }
        }
      } finally {
        await nodes.kill()
      }
    }
  }
}
