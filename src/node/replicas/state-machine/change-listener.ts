import type { BucketRange, PartitionId } from '../../../base/index.js'
import type { ChangeSpan } from '../../../../protocols/kv/index.js'

/** Gets the changes that state machines apply, for watches. `WatchService` implements this interface. */
export interface ChangeListener {
  /**
   * Whether the state machine has to report its changes in these buckets, because they are watched. Called before each
   * entry is applied.
   */
  wantsChanges(range: BucketRange): boolean
  /**
   * Reports a partition's applied changes. After a crash, the changes since the last stored state are reported again.
   * Those that a snapshot skips are not reported.
   */
  changed(partition: PartitionId, span: ChangeSpan): void
  /**
   * Called when a partition's state goes into the next disk batch, or is abandoned. A restart will then not replay the
   * changes reported so far.
   */
  storing(partition: PartitionId): void
}
