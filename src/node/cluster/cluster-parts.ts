import type { Logger, Signatures } from '../../base/index.js'
import type { Effects, TransportReader, Turn } from '../../ports/index.js'
import type { Outbox } from '../connections/outbox.js'
import type { GroupCommit } from '../persistence/group-commit.js'
import type { SystemPartition } from '../replicas/system-partition.js'
import type { ClusterTime } from './cluster-time.js'

/** The parts of the node that `Cluster` works with. */
export interface ClusterParts {
  readonly system: SystemPartition
  readonly time: ClusterTime
  readonly commit: GroupCommit
  readonly outbox: Outbox
  readonly transport: TransportReader
  readonly effects: Effects
  readonly signatures: Signatures
  readonly log: Logger
  readonly turn: Turn
}
