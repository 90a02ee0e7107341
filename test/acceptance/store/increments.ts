import { expect } from '../../harness.js'
import { withCluster } from '../../support/cluster.js'

export interface IncrementSizes {
  readonly increments: number
  readonly clients: number
  readonly kills: number
}

/**
 * Clients add 1 to a counter through all nodes, while the counter's master is killed. The increments are released in
 * batches, and each kill comes in the middle of one, so that every kill hits requests in flight. The final value must
 * be right, and each sum from 1 up must be returned exactly once.
 */
export function countThroughKills({ increments, clients: clientCount, kills }: IncrementSizes): Promise<string> {
  return withCluster(1, async (cluster) => {
    const clients = Array.from({ length: clientCount }, (_, index) => cluster.client(index))
    const sums: number[] = []
    const inFlightAtKills: number[] = []
    let sentCount = 0
    for (let round = 1; round <= kills; round++) {
      const endCount = Math.round((increments * round) / kills)
      const killAtCount = Math.ceil((sentCount + endCount) / 2)
      const master = await cluster.masterOf(0)
      let killed: Promise<void> | undefined
      await Promise.all(
        clients.map(async (client) => {
          while (sentCount < endCount) {
            sentCount++
            const response = await client.transact({ database: 0, operations: [{ op: 'add', key: 'counter', by: 1n }] })
            sums.push(response.kind === 'committed' ? Number(response.results?.[0]?.['value']) : NaN)
            if (sums.length !== killAtCount) continue
            inFlightAtKills.push(sentCount - sums.length)
            killed = cluster.kill(master)
          }
        })
      )
      expect.ok(killed, 'no master was killed; there are too few increments for so many kills')
      await killed
      await cluster.revive(master)
    }
    for (const index of cluster.urls.keys())
      expect.is(
        (await cluster.client(index).get(0, 'counter'))?.value.toString(),
        String(increments),
        `through node${index + 1}`
      )
    expect.equal(
      sums.toSorted((a, b) => a - b),
      Array.from({ length: increments }, (_, index) => index + 1),
      'each sum is returned once'
    )
    return `${increments} by ${clientCount} clients; ${kills} masters killed, with ${inFlightAtKills.join(', ')} requests in flight`
  })
}
