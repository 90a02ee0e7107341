import type { KvErrorDetail } from '../../base/index.js'
import type { ClusterTime } from '../cluster/cluster-time.js'
import type { Cluster } from '../cluster/cluster.js'
import type { NodeContext } from '../context/node-context.js'
import type { ReplicaSet } from '../replicas/replica-set.js'
import type { FitnessMonitor } from './fitness-monitor.js'
import type { MemberHealth } from './member-health.js'
import type { PeerHealth } from './peer-health.js'
import type { RelayManager } from './relay-manager.js'

/** `NodeContext` plus access to the cluster, the replicas and the peers, for `peers` and the layers above it. */
export interface ClusterContext extends NodeContext {
  readonly time: ClusterTime
  readonly cluster: Cluster
  readonly replicas: ReplicaSet
  readonly peerManager: PeerHealth
  readonly health: MemberHealth
  readonly fitnessMonitor: FitnessMonitor
  readonly relayManager: RelayManager
  /** `DuplicateClusterDetector`. */
  readonly duplicateClusters: { readonly rejection: string | undefined; readonly conflict: KvErrorDetail | undefined }
}
