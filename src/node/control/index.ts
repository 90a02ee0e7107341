/** Changes the cluster map, and moves the replicas to where it places them. */
import type { Prng } from '../../base/index.ts'
import type { ClusterParts } from '../cluster/index.ts'
import type { IntegrityParts } from '../integrity/index.ts'
import type { StoreParts } from '../store/index.ts'
import { controlFigures } from './figures.ts'
import type { ControlFigures, Sources } from './figures.ts'
import type { PollMembers } from './member/liveness-checker.ts'
import { MapSynchronizer } from './member/map-synchronizer.ts'
import { ScriptReplicator } from './member/script-replicator.ts'
import type { SeenChangeParts } from './member/seen-changes.ts'
import { RecentWriteCounter } from './member/untagged-writes.ts'
import { Rebalancer } from './rebalancer.ts'

export { hasData } from './coordinator/master-report-store.ts'
export type { SettingsResponse } from './coordinator/settings-service.ts'
export { changeAdmission } from './member/admission-changes.ts'
export { changeTokens } from './member/token-changes.ts'
export type { Rebalancer } from './rebalancer.ts'

export interface ControlParts {
  readonly rebalancer: Rebalancer
  readonly scriptReplicator: ScriptReplicator
  /** What `changeTokens` and `changeAdmission` work with. */
  readonly changeParts: SeenChangeParts
  readonly controlFigures: () => ControlFigures
}

type ControlNeeds = Sources &
  Pick<ClusterParts, 'calls' | 'mapWatches'> &
  Pick<IntegrityParts, 'verifier'> &
  Pick<StoreParts, 'gateway' | 'meter'>

export function createControl(needs: ControlNeeds, random: Prng, pollMembers: PollMembers): ControlParts {
  const { cluster, calls, mapWatches, gateway, turn } = needs
  const writes = new RecentWriteCounter(needs.meter, needs.programHost.counts, needs.options.tuning.splitAfterMs)
  const rebalancer = new Rebalancer(needs, calls, needs.verifier, writes, random, pollMembers)
  const changeParts = { cluster, client: rebalancer.client, watches: mapWatches, gateway, turn }
  const scriptReplicator = new ScriptReplicator(changeParts, new MapSynchronizer(needs, calls))
  return { rebalancer, scriptReplicator, changeParts, controlFigures: () => controlFigures(needs, rebalancer) }
}
