// Generated from the .proto files of this folder by `npm run suite -- messages`. Do not edit.
import type {
  Bucket,
  BucketRange,
  Epoch,
  LogIndex,
  MemberId,
  PartitionId,
  PeerId,
  Revision,
  Term
} from '../types/index.js'
import type { ChangeSpan } from './changes.js'

/**
 * Requests the changes of `bucket` after a revision, for watches. Any node may have them (src/node/watches/DESIGN.md).
 * The response also covers the other buckets that its partition had at that revision.
 */
export interface PullRequest {
  readonly kind: 'pull'
  readonly id: number
  /** `recoveryCountOf` of the sender's map. Revisions before and after a recovery cannot be compared. */
  readonly recoveryCount: number
  readonly bucket: Bucket
  readonly after: Revision
  /** If there are no changes yet, a replica may wait for some, but only while it has all of `range`. */
  readonly mayWait: boolean
  /** The buckets that a replica must have in order to wait for changes (`mayWait`). They include `bucket`. */
  readonly range: BucketRange
}

export interface Pulled {
  readonly kind: 'pulled'
  readonly id: number
  /**
   * The requested changes. If the span's `after` equals its `upTo`, nothing has changed, and the replica has a master.
   */
  readonly span: ChangeSpan
}

/** Why a node has no changes for a pull. */
export type PullRejection =
  /** The node's replica is past the revision, and its history does not go back that far. */
  | 'forgotten'
  /** The node's replica has not heard from a master for some seconds. */
  | 'masterless'
  /** The node has no replica of the bucket. */
  | 'elsewhere'

export interface PullRejected {
  readonly kind: 'pull-rejected'
  readonly id: number
  readonly reason: PullRejection
}

/** Buckets whose history has to be kept for another `forMs`. */
export interface WatchedRange {
  readonly forMs: number
  readonly range: BucketRange
}

/** These buckets are watched, so their changes have to be kept. A node also stores this message. */
export interface KeepHistory {
  readonly kind: 'keep-history'
  readonly watched: readonly WatchedRange[]
}

/** Request ids, with which a node checks whether forwarded requests were lost. */
export interface RequestIds {
  readonly ids: readonly number[]
}

export interface WantedRecord {
  readonly bucket: Bucket
  readonly key: Uint8Array
}

/** Requests a member's copies of records that are damaged at the sender (`src/node/repair/DESIGN.md`). */
export interface RecordsRequest {
  readonly kind: 'records-request'
  readonly id: number
  readonly records: readonly WantedRecord[]
}

/** The last log entry that a replica has applied. */
export interface ReplicaPosition {
  readonly partition: PartitionId
  readonly index: LogIndex
  readonly term: Term
}

/** A replica's version of one record. Records are encoded as on the disk. */
export interface ReplicaRecord {
  readonly bucket: Bucket
  readonly key: Uint8Array
  /**
   * The newest record, or a hole (a placeholder without the value) if only its header is known. Undefined if there is
   * no record, or nothing of it is known.
   */
  readonly record: Uint8Array | undefined
  readonly isAbsent: boolean
  /**
   * The older version on the disk, if a write has replaced the record in memory. Or else a hole (a placeholder without
   * the value), if the sender has found that version lost.
   */
  readonly older: Uint8Array | undefined
  /**
   * The last log entry that the sender's replica has applied. Undefined unless the record belongs to a usable state.
   */
  readonly position: ReplicaPosition | undefined
}

/** The requested records. Omits records for which the sender has no time, or which it cannot read at the moment. */
export interface RecordsReply {
  readonly kind: 'records-reply'
  readonly id: number
  readonly records: readonly ReplicaRecord[]
}

/** Requests a member's log entries from `index` on, because they are damaged at the sender. */
export interface EntriesRequest {
  readonly kind: 'entries-request'
  readonly partition: PartitionId
  readonly index: LogIndex
}

export interface EntriesReply {
  readonly kind: 'entries-reply'
  readonly partition: PartitionId
  /** One entry or more, encoded as a record on the disk. They may be damaged too. */
  readonly entries: Uint8Array
  /** Whether the sender's record has a valid checksum. */
  readonly isIntact: boolean
}

/** Some kinds of `KvMessage`. */
export type SideMessage =
  | PullRequest
  | Pulled
  | PullRejected
  | KeepHistory
  /** Lists pending requests that were sent earlier on the same stream. */
  | ({ readonly kind: 'inquiry' } & RequestIds)
  /**
   * Lists the inquired requests that are not pending at the sender of this reply: they have never arrived, or got a
   * response. If there are any, the reply is sent on both streams, behind their responses.
   */
  | ({ readonly kind: 'inquiry-reply' } & RequestIds)
  | RecordsRequest
  | RecordsReply
  | EntriesRequest
  | EntriesReply

/** How a replica served a request, for the HTTP header Server-Timing. It is sent if the request has `isTraced`. */
export interface ReplicaTrace {
  /** Integer µs from the request's arrival at the replica's node to the response. */
  readonly micros: number
  readonly term: Term
  /** Undefined if the replica knows no master. */
  readonly master: MemberId | undefined
  /** How many voters the master knew to have the write on their disks. 0 for a read. */
  readonly acknowledgements: number
  readonly voters: number
}

/** Counts a database's keys in a range of buckets. It is routed like `ScanQuery`. */
export interface CountQuery {
  readonly kind: 'count'
  readonly database: number
  readonly buckets: BucketRange
}

/**
 * Resolves a scan's numeric cursor to its key, at the node that issued the cursor. Unlike other queries, it needs no
 * replica.
 */
export interface PlaceQuery {
  readonly kind: 'place'
  readonly bucket: Bucket
  /** A checksum of the scan's database, range, direction and order. */
  readonly subject: number
  readonly place: number
}

export interface HeadQuery {
  readonly kind: 'head'
}

/**
 * Starts a partition's export for a backup. It is a linearizable read: the serving replica keeps its state at that
 * point of the log, under an export number.
 */
export interface HoldQuery {
  readonly kind: 'hold'
}

/** Requests a page from the node that holds an export. That node needs no replica. */
export interface HeldQuery {
  readonly kind: 'held'
  readonly exportNumber: number
  /** The export is released, and the result has no keys. */
  readonly isRelease: boolean
  /** The cursor from the previous page. Empty for the first page. */
  readonly cursor: Uint8Array
  readonly database: number | undefined
  readonly prefix: Uint8Array
  /** Only keys in these buckets, of this database, and with this prefix are read. */
  readonly buckets: BucketRange
}

export interface AwaitedKey {
  readonly key: Uint8Array
}

/**
 * Makes a blocking Redis command wait at the master until one of its keys has data for it. This query replaces an
 * earlier one with the same `peer` and `ticket`.
 */
export interface WaitQuery {
  readonly kind: 'wait'
  readonly database: number
  /** The keys that the blocking command waits for. An empty list means that it has stopped waiting. */
  readonly keys: readonly AwaitedKey[]
  /** The type that the command reads. */
  readonly typeTag: number
  /**
   * Only for a blocking command that reads without removing (`XREAD`): it waits until one of its keys has a revision
   * above this one.
   */
  readonly after: Revision | undefined
  /** The node whose client sent the blocking command. */
  readonly peer: PeerId
  /** See `Program.ticket`. */
  readonly ticket: number
  /**
   * When the blocking command arrived at `peer`, in ms before this request's deadline. `endsBeforeMs` gives the end of
   * the wait in the same way.
   */
  readonly arrivedBeforeMs: number
  readonly endsBeforeMs: number
  /** Whether the command waits again when this wait has ended. */
  readonly isRenewed: boolean
}

/** Some kinds of `Query`. */
export type InfrequentQuery = CountQuery | PlaceQuery | HeadQuery | HoldQuery | HeldQuery | WaitQuery

/** The number of the database's keys in the buckets up to `last`, and the bytes of these keys and their values. */
export interface CountResult {
  readonly kind: 'count'
  readonly last: Bucket
  readonly keyCount: number
  readonly sizeBytes: number
}

export interface PlaceResult {
  readonly kind: 'place'
  /** The key after which the scan continues. Undefined if the node no longer remembers it. */
  readonly after: Uint8Array | undefined
}

/** A partition's buckets and its newest revision, from which a watch begins. */
export interface HeadResult {
  readonly kind: 'head'
  readonly revision: Revision
  readonly range: BucketRange
}

export interface HoldResult {
  readonly kind: 'hold'
  /** The member id of the node that holds the export. */
  readonly member: number
  /** Identifies the export on that node. */
  readonly exportNumber: number
  readonly partition: number
  /** The last log entry that the export contains. */
  readonly index: number
  readonly revision: number
  /** The cluster's time when the export was taken, as Unix time in ms. */
  readonly timeMs: number
  /** The number of exported keys, including expired ones that are not removed yet. */
  readonly keyCount: number
  /** The databases that have keys in the export, in rising order. Each is sent as two bytes, big-endian. */
  readonly databases: readonly number[]
  /** The exported buckets: from the bucket of the query to the partition's last one. */
  readonly buckets: BucketRange
}

/** `HoldResult` as it is sent. */
export interface EncodedHoldResult {
  readonly kind: 'hold'
  readonly member: number
  readonly exportNumber: number
  readonly partition: number
  readonly index: number
  readonly revision: number
  readonly timeMs: number
  readonly keyCount: number
  readonly databases: Uint8Array
  /** The exported buckets: from the bucket of the query to the partition's last one. */
  readonly buckets: BucketRange
}

export interface HeldResult {
  readonly kind: 'held'
  /** The CRC-32 of `keys`, which the backup command checks. */
  readonly checksum: number
  /** The page's keys, encoded by `encodeSavedKeys`. May be empty although more pages follow. */
  readonly keys: Uint8Array
  /** Undefined if this is the last page. */
  readonly cursor: Uint8Array | undefined
}

export interface WaitResult {
  readonly kind: 'wait'
  /**
   * Whether the blocking command should be retried now. If not, the wait has ended, and a linearizable read has found
   * nothing.
   */
  readonly isReady: boolean
}

/** Some kinds of `QueryResult`. */
export type InfrequentQueryResult = CountResult | PlaceResult | HeadResult | HoldResult | HeldResult | WaitResult

/**
 * Bucket `at` and those after it become the new partition `right`, which inherits the members, revision and sessions
 * (results of recent writes).
 */
export interface SliceSplit {
  readonly kind: 'split'
  readonly mapEpoch: Epoch
  readonly at: Bucket
  readonly right: PartitionId
  /** The member that proposed the entry. Applying the entry counts as a vote for it as the first master of `right`. */
  readonly master: MemberId
}

export interface SliceSeal {
  readonly mapEpoch: Epoch
  /** The epoch that began the merge. */
  readonly seal: Epoch
}

/**
 * The partition takes over the buckets of the sealed partition `right`, up to bucket `last`. It takes the state that
 * `right` had at the entry (`index`, `term`) of `right`'s log.
 */
export interface SliceAbsorb {
  readonly kind: 'absorb'
  readonly mapEpoch: Epoch
  readonly right: PartitionId
  /** The epoch that began the merge. */
  readonly seal: Epoch
  readonly last: Bucket
  readonly index: LogIndex
  readonly term: Term
}

/**
 * The payload of a `slice` log entry: a split of the partition, or a step of a merge with its neighbour. A partition
 * holds a range of buckets, which are fixed parts of the key space. Its master is its Raft leader.
 * In all kinds, `mapEpoch` is the epoch of the cluster map that the master acted on when it proposed the entry. The
 * entry is ignored if an earlier `slice` entry has a higher epoch.
 */
export type SliceCommand =
  | SliceSplit
  /** The partition accepts no more reads or writes, because it will be merged into its left neighbour. */
  | ({ readonly kind: 'seal' } & SliceSeal)
  /** The partition accepts reads and writes again, because the merge was revoked. */
  | ({ readonly kind: 'unseal' } & SliceSeal)
  | SliceAbsorb
