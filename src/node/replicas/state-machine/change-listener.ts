import type { BucketRange, PartitionId } from '../../../base/index.js'
import type { ChangeSpan } from '../../../../protocols/kv/index.js'

/** Gets the changes that state machines apply, for watches. `WatchService` implements this interface. */
export interface ChangeListener {
  /** Called before each entry. Changes are only listed if the partition is watched. */
  wantsChanges(range: BucketRange): boolean
  /**
   * Reports a partition's applied changes. After a crash, the changes since the last stored state are reported again.
   * Those that a snapshot skips are not reported.
   */
  changed(partition: PartitionId, span: ChangeSpan): void
  /**
   * The changes so far will not be reported again: the partition's state goes into the next disk batch, or is
   * abandoned.
   */
  storing(partition: PartitionId): void
}
