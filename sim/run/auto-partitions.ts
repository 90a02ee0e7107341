import type { VirtualNode } from '../world/world.js'

/**
 * Finds what a healed cluster with `partitions: auto` has yet to do: split for its size, or give a member its share of
 * the replicas and masters. Returns undefined if nothing is left, or if `auto` was turned off. The rule is stated here
 * again, so that a bug in the product's does not go unnoticed.
 * @param isEven whether the shares are checked. Zones may rule out even ones
 */
export function findGrowthViolation(nodes: readonly VirtualNode[], isEven: boolean): string | undefined {
  for (const { name, driver } of nodes) {
    const map = driver?.map()
    if (driver === undefined || map === undefined) return `${name} has no map`
    const { auto, untaggedTransactions } = driver.status().partitioning
    const count = map.partitions.length
    if (!auto || (untaggedTransactions && count === 1) || nodes.length <= (map.replicas ?? 0)) continue
    if (count < Math.max(16, 2 * nodes.length) || map.plan?.state === 'running')
      return `${name} knows ${count} partitions for ${nodes.length} members, and the plan is ${map.plan?.state}`
    const { replicas, masters } = driver.status().partitions
    const isShare = (own: number, total: number): boolean => Math.abs(own - total / nodes.length) < 1
    if (isEven && !(isShare(replicas, count * (map.replicas ?? 0)) && isShare(masters, count)))
      return `${name} has ${replicas} replicas and ${masters} masters of ${count} partitions, among ${nodes.length} members`
  }
  return undefined
}
