import type { LogIndex, PartitionId, Revision, Slice, Term } from '../../../base/index.js'
import type { LogEntry } from '../../../../protocols/replication/index.js'
import type { ReplicaStateRecord } from '../../../core/disk-format/index.js'
import type { SnapshotHeader } from '../../../../protocols/snapshot/index.js'
import type { WriteBack } from './write-back.js'

/** The log position that a replica's state has reached. */
export interface AppliedPosition {
  readonly index: LogIndex
  readonly term: Term
  /**
   * The log's last index and the Raft configuration. They are stored with the state, so that the replica can start even
   * if the applied part of its log is damaged.
   */
  readonly log?: ReplicaStateRecord['log']
}

/**
 * The state machine of a partition. It holds the keys of an ordinary partition, or the cluster map of the system
 * partition. Applied changes can wait in memory for several turns. They are then stored all at once, together with the
 * applied position. Until then, only the log has them on disk.
 */
export interface Machine {
  readonly partition: PartitionId
  readonly revision: Revision
  readonly keyCount: number
  /**
   * The partition's hash buckets, with the number of keys in each. While a snapshot replaces the state, the slice
   * covers all buckets that may have data on the disk. Undefined for the system partition, which has no buckets.
   */
  readonly slice: Slice | undefined
  /**
   * Approximate bytes of the state on the disk, plus the part of a snapshot that has arrived. It is 0 if the size is
   * negligible.
   */
  readonly storedBytes: number
  /**
   * Changes whenever the partition's buckets change, or the partition is sealed (closed to requests before a merge) or
   * unsealed.
   */
  readonly sliceVersion: number
  /**
   * `dirtyCount`: the distinct records that have changed since the last `store` or `freeze`. `dirtyBytes`: the memory
   * that they take.
   */
  readonly dirtyCount: number
  readonly dirtyBytes: number
  /**
   * Applies one committed entry. Every replica must come to the same result.
   * @returns false if the entry cannot be executed on this node, usually because the node lacks the data. The replica
   * then has to get a snapshot instead
   * @throws {UndecodableEntry} before anything is changed
   */
  apply(entry: LogEntry): boolean
  /** Whether changes that are applied but not stored have to be stored in this turn, by `store`. */
  isStoreUrgent(): boolean
  /**
   * Like `store`, but the changes go into a disk batch only when the caller commits the result. The caller has to do
   * that, or call `discard`, before the next `freeze` or `store`. Not allowed while `isStoreUrgent`.
   */
  freeze?(applied: AppliedPosition): WriteBack
  /** Puts all changes since the last call into the next disk batch, with the log position that they reached. */
  store(applied: AppliedPosition): void
  /** Drops all changes that are not stored, frozen ones too, because the state is abandoned, replaced or read again. */
  discard(): void
  /**
   * To be called after `discard`: returns to the state that was stored last.
   * @returns its applied index
   * @throws {DiskError | DecodeError}
   */
  reread(): LogIndex
  /**
   * Begins to install a received snapshot.
   * @param keepsState if true, the old state stays in use until the snapshot is complete. If false, nothing may be read
   * or applied until then.
   */
  beginInstall(header: SnapshotHeader, keepsState: boolean): void
  /**
   * Checks and counts one record of a snapshot. If the record holds a client's key and value, the caller writes it to
   * the disk.
   * @throws {DecodeError}
   */
  installRecord(key: Uint8Array, value: Uint8Array): void
  /**
   * Prepares the new state after the last record. The old one does not change yet.
   * @throws {DecodeError} if header and records disagree
   */
  checkInstall(header: SnapshotHeader): void
  /** Replaces the old state with the one that was checked. The caller then calls `store`. */
  finishInstall(): void
  /** The snapshot was abandoned, and the old state stays. */
  endInstall(): void
}
