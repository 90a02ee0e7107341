import type { ClusterParts, PeerManager } from '../cluster/index.ts'
import type { Environment } from '../environment.ts'
import type { PartitionParts, RecordRepairs } from '../partitions/index.ts'

/** What the store needs from the subsystems below. */
export interface StoreContext
  extends
    Environment,
    PartitionParts,
    Pick<ClusterParts, 'time' | 'outbox' | 'cluster' | 'health' | 'duplicateClusters'> {
  readonly peerManager: PeerManager
  readonly repairs: RecordRepairs
}
