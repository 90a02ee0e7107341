import {
  BUCKET_COUNT,
  PARTITION_ID_MAX,
  assert,
  toBucket,
  type Bucket,
  type BucketRange,
  type LogIndex,
  type PartitionId,
  type PeerId
} from '../../base/index.ts'

/**
 * Each hash bucket has two storage areas in the database, called its front and back side. One side holds the bucket's
 * data. The other is empty, except while a snapshot replaces the data (`BucketDoubleBuffer`). This array says for each
 * bucket whether its data is on the back side (`KEY_PREFIX.backData`).
 */
export type Sides = readonly boolean[]

export const ALL_BUCKETS: BucketRange = { first: toBucket(0), last: toBucket(BUCKET_COUNT - 1) }

export const ALL_FRONT: Sides = Object.freeze(new Array<boolean>(BUCKET_COUNT).fill(false))

/**
 * The first byte of each key in a node's database, which says what the record is. The comments show the other bytes:
 * `‖` means "followed by", and the number of bytes is in parentheses. Numbers are big-endian, so that byte order is
 * numeric order. Clients' data has the highest prefixes, so that a node can read all other records with one range scan
 * when it starts. A prefix is never reused for another kind of record.
 */
export const KEY_PREFIX = {
  /** The key prefix of the record that holds the node's identity. */
  node: 0x01,
  /** The number of the newest batch (atomic, synced write). Every batch contains this record. */
  batch: 0x02,
  /**
   * The key prefix of the record with the cluster ids that this node has proposed or accepted while a cluster was being
   * bootstrapped.
   */
  bootstrap: 0x03,
  /** This node's copy of the cluster map. */
  map: 0x04,
  /** The state machine of the system partition: the cluster map at this node's last applied entry. */
  systemMap: 0x06,
  /** The buckets whose data is on their back side. Missing if there are none. */
  sides: 0x07,
  /**
   * The cluster version (feature level) that a GoKeyDB release must support to start on this disk. The record is absent
   * at cluster version 1.
   */
  clusterVersion: 0x08,
  /** The buckets whose changes are kept for watches, and for how long. Missing if there are none. */
  watched: 0x09,
  /** The position up to which the log's segment files are checkpointed into the database (`src/disk/log`). */
  checkpoint: 0x0a,
  /** For each bucket, when this node last scrubbed it, and whether it found a fault (`src/node/integrity/scrub`). */
  scrub: 0x0e,
  /** `‖ peer id`: another node's last known addresses, generation and newest batch. */
  peer: 0x10,
  /** Key prefix, followed by a 4-byte partition id. The record holds the Raft term, vote and commit index. */
  hardState: 0x21,
  /**
   * Key prefix, followed by a 4-byte partition id. The record identifies the last log entry that was removed by
   * compaction or replaced by a snapshot.
   */
  logStart: 0x22,
  /** `‖ partition(4)`: the index of the last applied log entry, and the state machine's counters. */
  replicaState: 0x23,
  /**
   * `‖ partition(4)`: a snapshot is being installed, and the replica's data is invalid until the snapshot is complete.
   */
  installing: 0x24,
  /**
   * `‖ partition(4)`: the partition's Raft group has removed this node's replica, so the replica's data is no longer
   * valid.
   */
  retired: 0x25,
  /** `‖ partition(4)`: marks buckets that store a draft. */
  draft: 0x26,
  /** `‖ partition(4) ‖ first index(8)`: log entries that were appended together. */
  log: 0x30,
  /**
   * `‖ partition(4) ‖ peer id`: a session, which ensures that each write from the peer is applied at most once.
   */
  session: 0x41,
  /**
   * Key prefix, followed by an 8-byte sequence number. The record says which buckets and revisions are covered by one
   * chunk of the history of key changes that is kept for watches.
   */
  historyLabel: 0x50,
  /**
   * `‖ bucket(2) ‖ record key`: a value with its revision. `src/core/kv/record-keys.ts` says what the record key is.
   */
  data: 0x80,
  /** `‖ bucket(2) ‖ key`: like `data`, but in the bucket's back side. */
  backData: 0x81,
  /** `‖ shard(1) ‖ key ‖ generation`: an empty record of the key index (`src/node/partitions/persistence/key-index.ts`). */
  index: 0x82,
  /** Like `index`, for a record in its bucket's back side. */
  backIndex: 0x83,
  /**
   * Key prefix, followed by an 8-byte sequence number. The record holds one chunk of the history of key changes that is
   * kept for watches. Like clients' data, these records are not read when the node starts.
   */
  historyChanges: 0x90,
  /**
   * Key prefix, followed by a 4-byte segment number and an 8-byte checkpoint position. The record lists the keys whose
   * values are stored in that log segment file.
   */
  referrers: 0xa0
} as const

export const DATA_KEY_OVERHEAD_BYTES = 3
/**
 * How many consecutive buckets share a shard of the key index. A page of keys takes one seek in each shard, and a
 * partition that has part of a shard skips the keys of the others.
 */
export const INDEX_SHARD_BUCKETS = 128

/** The keys from `from` (included) to `to` (excluded), in byte order. */
export interface KeyRange {
  readonly from: Buffer
  readonly to: Buffer
}

const single = (prefix: number): Buffer => Buffer.of(prefix)
const NODE_KEY = single(KEY_PREFIX.node)
const BATCH_KEY = single(KEY_PREFIX.batch)
const BOOTSTRAP_KEY = single(KEY_PREFIX.bootstrap)
const MAP_KEY = single(KEY_PREFIX.map)
const SYSTEM_MAP_KEY = single(KEY_PREFIX.systemMap)
const SIDES_KEY = single(KEY_PREFIX.sides)

const dataPrefix = (isBack: boolean): number => (isBack ? KEY_PREFIX.backData : KEY_PREFIX.data)

/**
 * The prefix of all data keys in one of a bucket's two sides (front or back). `bucket` may be `BUCKET_COUNT`, which
 * gives a key after the data of all buckets on that side.
 */
const bucketPrefix = (bucket: number, isBack: boolean): Buffer =>
  Buffer.of(dataPrefix(isBack), bucket >>> 8, bucket & 0xff)

/** A prefix and a partition id. `partition` may be 2^32, which gives a key after all others with this prefix. */
function partitionKey(prefix: number, partition: number): Buffer {
  if (partition > PARTITION_ID_MAX) return Buffer.of(prefix + 1)
  return Buffer.of(prefix, partition >>> 24, (partition >>> 16) & 0xff, (partition >>> 8) & 0xff, partition & 0xff)
}

function withText(prefix: Buffer, text: string): Buffer {
  return Buffer.concat([prefix, Buffer.from(text, 'utf8')])
}

export const nodeKey = (): Buffer => NODE_KEY
export const batchKey = (): Buffer => BATCH_KEY
export const bootstrapKey = (): Buffer => BOOTSTRAP_KEY
export const mapKey = (): Buffer => MAP_KEY
export const systemMapKey = (): Buffer => SYSTEM_MAP_KEY
export const sidesKey = (): Buffer => SIDES_KEY
export const clusterVersionKey = (): Buffer => single(KEY_PREFIX.clusterVersion)
export const peerKey = (peer: PeerId): Buffer => withText(single(KEY_PREFIX.peer), peer)
export const hardStateKey = (partition: PartitionId): Buffer => partitionKey(KEY_PREFIX.hardState, partition)
export const logStartKey = (partition: PartitionId): Buffer => partitionKey(KEY_PREFIX.logStart, partition)
export const replicaStateKey = (partition: PartitionId): Buffer => partitionKey(KEY_PREFIX.replicaState, partition)
export const installingKey = (partition: PartitionId): Buffer => partitionKey(KEY_PREFIX.installing, partition)
export const retiredKey = (partition: PartitionId): Buffer => partitionKey(KEY_PREFIX.retired, partition)
export const draftKey = (partition: PartitionId): Buffer => partitionKey(KEY_PREFIX.draft, partition)
export const sessionKey = (partition: PartitionId, peer: PeerId): Buffer =>
  withText(partitionKey(KEY_PREFIX.session, partition), peer)

/** The key of the log record whose first entry has `firstIndex`. */
export function logKey(partition: PartitionId, firstIndex: LogIndex): Buffer {
  const key = Buffer.allocUnsafe(13)
  const fields = new DataView(key.buffer, key.byteOffset, key.length)
  fields.setUint8(0, KEY_PREFIX.log)
  fields.setUint32(1, partition)
  fields.setUint32(5, Math.floor(firstIndex / 0x100000000))
  fields.setUint32(9, firstIndex % 0x100000000)
  return key
}

function sequenceKey(prefix: number, sequence: number): Buffer {
  const key = Buffer.alloc(9, prefix)
  key.writeBigUInt64BE(BigInt(sequence), 1)
  return key
}

export const scrubKey = (): Buffer => single(KEY_PREFIX.scrub)
export const watchedKey = (): Buffer => single(KEY_PREFIX.watched)
export const historyLabelKey = (sequence: number): Buffer => sequenceKey(KEY_PREFIX.historyLabel, sequence)
export const historyChangesKey = (sequence: number): Buffer => sequenceKey(KEY_PREFIX.historyChanges, sequence)
export const historyChangesRange = (): KeyRange => ({
  from: single(KEY_PREFIX.historyChanges),
  to: single(KEY_PREFIX.historyChanges + 1)
})

/**
 * The storage key for a client's key. Each bucket has two key ranges on disk, front and back, so that a snapshot can be
 * written into one while the other is in use. `isBack` selects the range.
 */
export function dataKey(bucket: Bucket, key: Uint8Array, isBack = false): Buffer {
  const stored = Buffer.allocUnsafe(DATA_KEY_OVERHEAD_BYTES + key.length)
  stored[0] = dataPrefix(isBack)
  stored[1] = bucket >>> 8
  stored[2] = bucket & 0xff
  stored.set(key, DATA_KEY_OVERHEAD_BYTES)
  return stored
}

export const indexPrefix = (isBack: boolean): number => (isBack ? KEY_PREFIX.backIndex : KEY_PREFIX.index)
export const indexShardOf = (bucket: number): number => Math.floor(bucket / INDEX_SHARD_BUCKETS)

export const isIndexKey = (key: Uint8Array): boolean => key[0] === KEY_PREFIX.index || key[0] === KEY_PREFIX.backIndex

/** The key range of the index shards that have these buckets, on one side. */
export const indexRange = ({ first, last }: BucketRange, isBack = false): KeyRange => ({
  from: Buffer.of(indexPrefix(isBack), indexShardOf(first)),
  to: Buffer.of(indexPrefix(isBack), indexShardOf(last) + 1)
})

/** Whether this is the key of a client's value. All other keys are parsed by `parseMetaKey`. */
export const isDataKey = (key: Uint8Array): boolean => key[0] === KEY_PREFIX.data || key[0] === KEY_PREFIX.backData

/**
 * Each bucket has two key ranges on disk, called front and back, so that a snapshot can be written beside the old data.
 * Returns the storage key that corresponds to `key` in the back range if `isBack`, otherwise in the front range. The
 * record's checksum stays valid.
 */
export function dataKeyOn(isBack: boolean, key: Uint8Array): Uint8Array {
  const prefix = dataPrefix(isBack)
  if (key[0] === prefix) return key
  const moved = Buffer.from(key)
  moved[0] = prefix
  return moved
}

/** The range of the system partition's state, which is a single record. */
export const systemMapRange = (): KeyRange => ({ from: SYSTEM_MAP_KEY, to: single(KEY_PREFIX.systemMap + 1) })

/** The range of all storage keys except those of client data and of the changes that are kept for watches. */
export const metaRange = (): KeyRange => ({ from: single(0), to: single(KEY_PREFIX.data) })

/**
 * The key ranges of the metadata records (all but client data and logs), which are bounded in size and often
 * overwritten.
 */
export const recordRanges = (): readonly KeyRange[] => [
  { from: single(0), to: single(KEY_PREFIX.log) },
  { from: single(KEY_PREFIX.log + 1), to: single(KEY_PREFIX.data) }
]

export const allLogsRange = (): KeyRange => ({ from: single(KEY_PREFIX.log), to: single(KEY_PREFIX.log + 1) })

export const logRange = (partition: PartitionId): KeyRange => ({
  from: partitionKey(KEY_PREFIX.log, partition),
  to: partitionKey(KEY_PREFIX.log, partition + 1)
})

export const sessionRange = (partition: PartitionId): KeyRange => ({
  from: partitionKey(KEY_PREFIX.session, partition),
  to: partitionKey(KEY_PREFIX.session, partition + 1)
})

/** The key range of buckets `first` to `last`, inclusive, on one side. */
export function dataRange({ first, last }: BucketRange, isBack = false): KeyRange {
  assert(first <= last && last < BUCKET_COUNT, `an invalid bucket range: ${first} to ${last}`)
  return { from: bucketPrefix(first, isBack), to: bucketPrefix(last + 1, isBack) }
}
