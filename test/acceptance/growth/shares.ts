import { eventually } from '../../process/processes.js'
import { getStatus } from '../../support/cluster.js'
import type { JoinedCluster } from '../../support/joined-cluster.js'

export const REPLICA_COUNT = 3
/**
 * The time limit, in ms, for balancing replicas and masters across the nodes. It excludes the delay before an automatic
 * partition split.
 */
export const SPREAD_MS_MAX = 600_000

/** Waits until each node has its share of the replicas and of the masters. @returns the shares, as text */
export async function waitForShares(cluster: JoinedCluster, partitions: number, limitMs: number): Promise<string> {
  await cluster.settle(partitions, limitMs)
  let shares = ''
  const hasShares = async (): Promise<boolean> => {
    const held = (await Promise.all(cluster.urls.map(getStatus))).map((status) => status.partitions)
    shares = held.map(({ replicas, masters }) => `${replicas}/${masters}`).join(' ')
    if (held.every(({ count, masters }) => count === partitions && Math.abs(masters - partitions / held.length) < 1))
      return true
    throw new Error(`replicas/masters are ${shares}`)
  }
  await eventually('every node has its share of the masters', hasShares, SPREAD_MS_MAX, cluster.surveyEveryMs)
  return `replicas/masters ${shares}`
}

/** Starts nodes, one after the other, until `count` are running. */
export async function growTo(cluster: JoinedCluster, count: number): Promise<void> {
  while (cluster.names.length < count) await cluster.start(`node${cluster.names.length + 1}`)
}
