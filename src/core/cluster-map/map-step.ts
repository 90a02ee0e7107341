import { toEpoch } from '../../base/index.ts'
import { validateClusterMap } from '../../../protocols/cluster/index.ts'
import type { ClusterMap, RejectionCode } from '../../../protocols/cluster/index.ts'

export type MapOutcome =
  | 'changed'
  /** The map is already as the command requests, for instance because the command was retried. */
  | 'unchanged'
  | { readonly rejected: RejectionCode; readonly reason: string }

export interface MapStep {
  /**
   * The cluster map after the command, with its epoch incremented. If the command changed nothing, the same object as
   * before.
   */
  readonly map: ClusterMap
  readonly outcome: MapOutcome
}

export function changed(map: ClusterMap, change: Partial<ClusterMap>): MapStep {
  return { map: { ...map, ...change, epoch: toEpoch(map.epoch + 1) }, outcome: 'changed' }
}

export const unchanged = (map: ClusterMap): MapStep => ({ map, outcome: 'unchanged' })

export function reject(map: ClusterMap, rejected: RejectionCode, reason: string): MapStep {
  return { map, outcome: { rejected, reason } }
}

/** Returns `step` if the map that it leads to is valid. Otherwise it rejects the command, and keeps `map`. */
export function ifValid(map: ClusterMap, step: MapStep): MapStep {
  const error = validateClusterMap(step.map)
  return error === undefined ? step : reject(map, 'placement_impossible', error)
}
