import { JoinedCluster } from '../../support/joined-cluster.js'
import { waitUntilReady } from '../../support/cluster.js'
import { risingFigures } from '../matrix/workloads/resources/figures.js'
import type { Figures } from '../matrix/workloads/resources/figures.js'
import { measure, PROBED, formatFigures } from './soak.js'

const SAY_EVERY = 10

/**
 * Kills and restarts one of two nodes again and again, as fast as it starts. Measures the other node's memory and data
 * after each restart, and returns a line for each figure that grew (`docs/internals/measurements.md`,
 * "Memory after restarts of other nodes").
 */
export async function restart(count: number, say: (line: string) => void): Promise<string[]> {
  const nodes = new JoinedCluster(4, PROBED)
  const samples: Figures[] = []
  try {
    for (const name of ['a', 'b']) await nodes.start(name)
    while (samples.length < count) {
      await nodes.node('b').kill()
      await nodes.start('b')
      for (const url of nodes.urls) await waitUntilReady(url)
      const figures = await measure(nodes, 'a', 0)
      samples.push(figures)
      if (samples.length % SAY_EVERY === 0)
        say(`${samples.length} restarts: the other node holds ${formatFigures(figures)}`)
    }
  } finally {
    await nodes.killAll()
  }
  return risingFigures(samples, ['residentMib', 'diskMib'])
}
