import type { ReplicaTransfer } from '../../../protocols/cluster/index.ts'
import type { ClusterParts } from '../cluster/index.ts'
import type { ControlParts } from '../control/index.ts'
import type { Environment } from '../environment.ts'
import type { IntegrityParts } from '../integrity/index.ts'
import type { PartitionParts } from '../partitions/index.ts'
import type { StoreParts } from '../store/index.ts'

/**
 * Status takes its numbers from the subsystems' figures. It needs a few parts besides: to query the members, and to
 * combine what the replicas, the masters' reports and the gateway know of each partition's master.
 */
export interface StatusContext
  extends
    Environment,
    Pick<PartitionParts, 'partitionFigures' | 'boot' | 'replicas'>,
    Pick<ClusterParts, 'clusterFigures' | 'cluster' | 'calls' | 'health' | 'peerManager' | 'time'>,
    Pick<IntegrityParts, 'integrityFigures'>,
    Pick<StoreParts, 'storeFigures'>,
    Pick<ControlParts, 'controlFigures'> {
  readonly gateway: Pick<StoreParts['gateway'], 'masterHint'>
  readonly rebalancer: Pick<ControlParts['rebalancer'], 'reports'>
}

/** The node at one moment: the context, and what status itself keeps track of. */
export interface NodeView extends StatusContext {
  readonly transferProgress: { report(nowMs: number): ReplicaTransfer | undefined }
  readonly masterlessTime: { measure(view: NodeView): number }
  readonly surveys: { readonly count: number }
  readonly stopping: boolean
  readonly failed: string | undefined
  readonly startedMs: number
  readonly nowMs: number
}
