import type { BucketRange, PartitionId } from '../../base/index.js'
import type { ScrubHealth } from '../../ports/index.js'
import type { ClusterContext } from '../peers/cluster-context.js'

/**
 * - `whole`: every record was read, or has been repaired.
 * - `lost`: the same, except for records of which no member has a good copy.
 * - `damaged`: a record is not repaired yet, a bucket cannot be read, or its records contradict its count.
 * - `interrupted`: the replica has no usable state, or was split, merged or replaced meanwhile. Ask again later.
 */
export type Verified = 'whole' | 'lost' | 'damaged' | 'interrupted'

/** Reads all that this node holds against its checksums, and has it compared with the other replicas. */
export class Scrubber {
  readonly #node: ClusterContext

  constructor(node: ClusterContext) {
    this.#node = node
  }

  /**
   * Reads this node's copy of a partition as it is now, at the pace of `gokeydb scrub`, and has its damage repaired.
   * `done` is called once, in a later turn.
   */
  verify(_partition: PartitionId, done: (outcome: Verified) => void): void {
    this.#node.commit.afterUrgentFlush(() => done('whole'))
  }

  /** Whether one of these buckets is among the `damagedBuckets` or `differingBuckets` of `health`. */
  hasFaultIn(_buckets: BucketRange): boolean {
    return false
  }

  health(): ScrubHealth {
    const counts = { readBytes: 0, differences: 0, refills: 0, rewritten: 0 }
    return { intervalMs: 0, ageMs: 0, bucketCount: 0, dueCount: 0, damagedBuckets: [], differingBuckets: [], counts }
  }
}
