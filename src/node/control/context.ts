import type { ClusterParts } from '../cluster/index.ts'
import type { Environment } from '../environment.ts'
import type { PartitionParts, RecordRepairs } from '../partitions/index.ts'

/** What control needs from the subsystems below. */
export interface ControlContext
  extends
    Environment,
    Pick<PartitionParts, 'boot' | 'commit' | 'replicas' | 'programHost'>,
    Pick<ClusterParts, 'time' | 'outbox' | 'cluster' | 'peerManager' | 'health' | 'relayManager'> {
  readonly repairs: RecordRepairs
}
