import type { BucketRange, Catalog, ClusterId, Epoch, LogIndex, PartitionId, Revision, Term } from '../types/index.js'
import type { LoggedConfiguration } from '../replication/index.js'

/** The first frame of a snapshot stream: which partition's state follows, and its log position. */
export interface SnapshotHeader {
  readonly clusterId: ClusterId
  readonly partition: PartitionId
  /** The sending leader's term. */
  readonly term: Term
  /** The index of the last log entry that the state contains. */
  readonly lastIndex: LogIndex
  readonly lastTerm: Term
  readonly revision: Revision
  readonly keyCount: number
  /** The members of the partition's group as of `lastIndex`. */
  readonly configuration: LoggedConfiguration
  /**
   * The partition's buckets (fixed parts of the key space), and whether the partition is sealed. A sealed partition
   * accepts no reads or writes because it is about to be merged. The fields are those of the type `Slice` in src/base,
   * except for the key count of each bucket: the receiver counts the keys itself. Undefined for the system partition,
   * which replicates the cluster map and holds no buckets.
   */
  readonly slice:
    | {
        readonly range: BucketRange
        readonly sizeBytes: number
        readonly sealed: Epoch | undefined
        readonly mapEpoch: Epoch | undefined
        readonly catalog?: Catalog
      }
    | undefined
}

/**
 * A stream consists of one header, any number of frames with records, and an `end` frame with the total number of
 * records.
 */
export type SnapshotFrame =
  | { readonly kind: 'header'; readonly header: SnapshotHeader }
  /** The values are exactly those of the sender's database, including checksums. */
  | { readonly kind: 'records'; readonly records: readonly SnapshotRecord[] }
  | { readonly kind: 'end'; readonly recordCount: number }

export interface SnapshotRecord {
  readonly key: Uint8Array
  readonly value: Uint8Array
}
