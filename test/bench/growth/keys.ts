import { eventually, getKey } from '../../process/processes.js'
import { closedLoop } from './closed-loop.js'
import { checkSamples, setRequest } from '../../acceptance/crashes/data.js'
import type { Part } from './part.js'
import { ThreeNodes } from '../../acceptance/crashes/three-nodes.js'

const PARTITIONS = 4
const VALUE_BYTES = 100
/** With more connections, group commit would not become faster. */
const CONNECTIONS = 256

/** `growth keys`: how write rate, restart time, memory and disk space depend on the number of keys. */
export const keys: Part<'setPerSecond' | 'readySeconds' | 'loadedMib' | 'ownMib' | 'restartedMib' | 'diskMib'> = {
  title: `three nodes, ${PARTITIONS} partitions, values of ${VALUE_BYTES} bytes, loaded through ${CONNECTIONS} connections; then all are killed and started`,
  axis: 'keys',
  sizes: [10_000, 100_000, 1_000_000, 10_000_000],
  sizeMaxDefault: 1_000_000,
  measures: {
    setPerSecond: { label: 'loaded/s', plot: 'load' },
    readySeconds: { label: 'restart, s', plot: 'restart' },
    loadedMib: { label: 'RSS loaded, MiB', plot: 'memory' },
    ownMib: { label: 'without files', plot: 'memory' },
    restartedMib: { label: 'RSS restarted, MiB', plot: 'memory' },
    diskMib: { label: 'disk, MiB', plot: 'disk' }
  },
  plots: {
    load: { label: 'sets per second' },
    restart: { label: 's until every partition has a master and answers', log: true },
    memory: { label: 'MiB resident, largest node', log: true },
    disk: { label: 'MiB on the disk of a node', log: true }
  },
  owed: [
    { size: 1_000_000, measure: 'readySeconds', max: 2 },
    { size: 1_000_000, measure: 'loadedMib', max: 350 }
  ],
  async *measure(sizes) {
    for (const size of sizes) {
      const nodes = await ThreeNodes.start(PARTITIONS)
      try {
        let key = 0
        const { perSecond } = await closedLoop({
          base: nodes.base,
          connections: CONNECTIONS,
          next: () => (key < size ? setRequest(key++, VALUE_BYTES) : undefined)
        })
        const { residentMib: loadedMib, ownMib } = nodes
        await checkSamples(nodes.base, size, VALUE_BYTES)
        await nodes.kill()
        const begunMs = performance.now()
        await nodes.start()
        await eventually('an old key is read', async () => (await getKey(nodes.base, `key-${size - 1}`)).status === 200)
        const readySeconds = (performance.now() - begunMs) / 1000
        const restartedMib = nodes.residentMib
        await checkSamples(nodes.base, size, VALUE_BYTES)
        yield {
          size,
          figures: { setPerSecond: perSecond, readySeconds, loadedMib, ownMib, restartedMib, diskMib: nodes.diskMib }
        }
      } finally {
        await nodes.kill()
      }
    }
  }
}
