import type { Bucket, LogIndex, PartitionId, PeerId, Revision, Slice, Term } from '../../../../base/index.ts'
import type { LogEntry } from '../../../../../protocols/replication/index.ts'
import type { ReplicaStateRecord } from '../../../../core/disk-format/index.ts'
import type { KvState } from '../../../../core/kv/index.ts'
import type { SnapshotHeader } from '../../../../../protocols/snapshot/index.ts'
import type { WriteBack } from './write-back.ts'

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
  readonly installer: SnapshotInstaller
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
  /** Changes whenever the partition's buckets change, or the partition is sealed or unsealed. */
  readonly sliceVersion: number
  /**
   * `dirtyCount`: how many distinct records have changed in memory and have not been passed on to the disk yet (by
   * `store` or `freeze`). `dirtyBytes`: the memory that they take.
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
  /**
   * Whether the changes that are applied but not on disk yet must be written at once, by `store`, rather than later.
   */
  isStoreUrgent(): boolean
  /**
   * Sets aside all applied changes that are not on disk yet, as a `WriteBack`. Unlike with `store`, they go into a disk
   * batch only when the caller commits that object. The caller has to do so, or call `discard`, before the next
   * `freeze` or `store`. Not allowed while `isStoreUrgent`.
   */
  freeze?(applied: AppliedPosition): WriteBack
  /** Puts all changes since the last call into the next disk batch, with the log position that they reached. */
  store(applied: AppliedPosition): void
  /**
   * Drops all changes that are not on disk yet, including those set aside (frozen) for a flush. Called when the
   * replica's state is abandoned, replaced, or read from the disk again.
   */
  discard(): void
  /**
   * Reloads the state machine's last stored state from the disk. To be called after `discard`.
   * @returns the applied log index of that state
   * @throws {DiskError | DecodeError}
   */
  reread(): LogIndex
}

/** The members of `KvMachine` that its slice changer and its installer use. They are documented there. */
export interface KvMachineCore extends Machine {
  readonly slice: Slice
  readonly origins: PeerId[]
  readonly changedSessions: Set<PeerId>
  readonly skippedBuckets: Set<Bucket>
  state: KvState
  onSliceChanged(): void
}

/** Replaces the state of a `Machine` with a snapshot from the master. */
export interface SnapshotInstaller {
  /**
   * Begins to install a received snapshot.
   * @param keepsState if true, the old state stays in use until the snapshot is complete. If false, nothing may be read
   * or applied until then.
   */
  beginInstall(header: SnapshotHeader, keepsState: boolean): void
  /**
   * Checks and counts one record of a snapshot. If the record holds a client's key and value, the caller verifies it
   * and writes it to the disk.
   * @throws {DecodeError}
   */
  installRecord(key: Uint8Array, value: Uint8Array): void
  /**
   * Called after the last record of an incoming snapshot: validates the snapshot and builds the new state from it. The
   * old state does not change yet.
   * @throws {DecodeError} if header and records disagree
   */
  checkInstall(header: SnapshotHeader): void
  /**
   * Replaces the old state with the received snapshot that `checkInstall` has validated. The caller then calls `store`.
   */
  finishInstall(): void
  /** Called when the installation of a snapshot was abandoned, so that the old state stays in use. */
  endInstall(): void
}
