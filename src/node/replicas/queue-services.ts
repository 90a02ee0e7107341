import type { PartitionId } from '../../base/index.js'
import type { Query } from '../../../protocols/kv/index.js'
import type { TimeEstimate } from '../../ports/index.js'
import type { TimeLogging } from './late-reads.js'
import type { PendingRead } from './pending-request.js'

/** How a read is answered. A local one may be stale by `ageMsMax`, in ms. */
export interface ReadMoment {
  readonly isLocal: boolean
  readonly ageMsMax: number
}

/**
 * What request queues need from parts of the node that are created after them. `NodeParts` implements this interface.
 */
export interface QueueServices extends TimeLogging {
  readonly time: TimeEstimate
  /** The monotonic time of this turn. */
  readonly nowMs: number
  /** The epoch of the last revocation in this node's map, or 0. */
  readonly revokedEpoch: number
  /** See `Queries.answer`. */
  answerQuery(partition: PartitionId, work: PendingRead, query: Query, moment: ReadMoment): void
}
