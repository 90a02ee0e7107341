import type { ClusterMap } from '../../../protocols/cluster/index.js'
import { changed, reject, unchanged } from './map-step.js'
import type { MapStep } from './map-step.js'
import { goalOf, runningPlan } from './plan-commands.js'

/**
 * Records that untagged transactions are in use. They stop automatic splits, so if this command races with the start of
 * a split, whichever is later in the map's log is rejected.
 */
export function applyRecordUntagged(map: ClusterMap): MapStep {
  if (map.hasUntaggedTransactions === true) return unchanged(map)
  const plan = runningPlan(map)
  if (map.partitions.length > 1 || (plan !== undefined && goalOf(plan).partitionCount > 1))
    return reject(map, 'placement_impossible', 'the cluster has several partitions, or is scaling to several')
  return changed(map, { hasUntaggedTransactions: true })
}
