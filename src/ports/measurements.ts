import type { Histogram } from '../base/index.ts'
import type { BackupAge } from '../../protocols/cluster/messages.ts'
import type { RequestKind } from './activity.ts'
import type { MemberReport, Rates, ReplicaRole } from './reports/index.ts'

/** How much of a bounded resource is in use. */
export interface QueueUse {
  readonly name: string
  readonly unit: 'items' | 'bytes'
  readonly used: number
  readonly limit: number
}

/** This node's replica of a partition. */
export interface ReplicaMeasurement {
  /** The partition's position in the key space. */
  readonly partition: number
  readonly role: ReplicaRole
  readonly term: number
  readonly keyCount: number
  /** Keys that have expired or were cleared, and are not removed yet. They are not in `keyCount`. */
  readonly deadKeyCount: number
  readonly storedBytes: number
  /**
   * The part of the stored bytes that is in the B-trees of Redis collections, including deleted collections that are
   * not cleaned up yet.
   */
  readonly treeBytes: number
  /** The number of deleted collections, or parts of them, that wait for garbage collection. */
  readonly garbageCount: number
  /** How far the partition's time is ahead of the cluster's, in ms. */
  readonly aheadMs: number
  /** Entries that are committed, but not applied here. */
  readonly unappliedEntries: number
  /** Only on a master, otherwise 0: the committed entries that its slowest voting slave lacks. */
  readonly lagEntries: number
  /**
   * Only on a master. `slavesBehind`: the voting slaves that do not respond, or lack entries that were committed a
   * heartbeat ago. `slavesFilling`: the slaves that are receiving a snapshot.
   */
  readonly slavesBehind: number
  readonly slavesFilling: number
}

/**
 * What a node measures beyond its `StatusReport`, for monitoring. Counts are since its start, and histograms are live
 * objects that keep changing.
 */
export interface Measurements {
  /** Counts and latencies of client requests, by kind. `outcomes` is in the order of `REQUEST_OUTCOMES`. */
  readonly requests: ReadonlyArray<{
    readonly kind: RequestKind
    readonly outcomes: readonly number[]
    readonly latencyMs: Histogram
  }>
  /** How many keys this node's clients have sent in bulk writes (`StoreApi.writeBlock`), by outcome. */
  readonly blockKeys: Readonly<Record<'written' | 'kept' | 'expired' | 'deleted', number>>
  readonly queues: readonly QueueUse[]
  /**
   * How often a replica here has become the master of its partition, and has ceased to be. The system partition is
   * included.
   */
  readonly masterships: { readonly won: number; readonly lost: number }
  /** Whether the disk and the event loop keep up well enough for a master. */
  readonly isFit: boolean
  /** For how long the disk has been writing the present batch, in ms; 0 if there is none. */
  readonly flushingMs: number
  readonly isScaling: boolean
  /** The keys and values that scans have read from this node's disk. */
  readonly scanReadBytes: number
  readonly pubsub: PubSubMeasurement
  readonly crossPartition: TransactionMeasurement
  /** Counts of the Redis commands and Lua scripts that the replicas on this node have run (`ProgramCounters`). */
  readonly programs: {
    readonly commands: number
    readonly scripts: number
    readonly longRuns: number
    readonly limitsExceeded: Readonly<Record<string, number>>
  }
  /** The number of blocking commands of this node's clients that are waiting. */
  readonly blockedCommands: number
  /**
   * This and the following measurements are methods, computed only on demand, because they are costly or iterate over
   * every replica or member.
   */
  rates(): Rates
  replicas(): readonly ReplicaMeasurement[]
  gossip(): GossipMeasurement
  /** The continuous backup's newest point, if a replica on this node has its record. */
  backup(): BackupAge | undefined
}

/** This node's part in transactions across partitions (`src/core/transactions/DESIGN.md`). */
export interface TransactionMeasurement {
  /** The requests that it has executed and committed as the coordinator, including reads and failed checks. */
  readonly transactions: number
  /** A batch is in neither count if the mastership ended while its commit record was being replicated. */
  readonly batches: Readonly<Record<'committed' | 'aborted', number>>
  readonly batchesLockingAll: number
  readonly passes: number
  /** The requests that it has accepted as the coordinator, and that have no response yet. */
  readonly waiting: number
  readonly pendingCommits: number
  /** The requests that have finished waiting for a lock at a master on this node, and their total wait. */
  readonly lockWaits: number
  readonly lockWaitMs: number
  /** The masters on this node that hold a lock, and the longest time for which one has held its lock. */
  readonly lockedPartitions: number
  readonly lockAgeMsMax: number
}

export interface PubSubMeasurement {
  /** The number of messages that this node's clients have published. */
  readonly published: number
  /** Publications given to this node's subscribers, once for each matching subscription. */
  readonly delivered: number
  /**
   * `sent`: publications sent to other nodes, counted once for each node. `received`: publications received from them.
   */
  readonly sent: number
  readonly received: number
  /** How often the connection to a node was closed because that node did not keep up with publications. */
  readonly linksGivenUp: number
  /**
   * `topics`: the distinct topics that this node's clients subscribe to now. `subscriptions`: the pairs of subscriber
   * and topic.
   */
  readonly topics: number
  readonly subscriptions: number
}

export interface GossipMeasurement {
  /** How many members of the cluster map, including this node, are in each state of health. */
  readonly members: Readonly<Record<MemberReport['health'], number>>
  /**
   * The number of members that this node has failed to connect to for ten seconds, although they respond to other
   * members.
   */
  readonly separated: number
  /** Other clusters with the same name and secret that a member has met lately. */
  readonly otherClusters: number
  readonly connectedPeers: number
  readonly localHealth: number
  /** The longest smoothed round trip to a member that is alive. */
  readonly rttMsMax: number
  /** How often this node has seen a member's state change, by the kind of change. */
  readonly events: Readonly<Record<string, number>>
}

/** The batches that a disk has written since the start. */
export interface DiskMeasurement {
  /** How long each batch of disk writes took, from the write request until its fsync completed. */
  readonly durationMs: Histogram
  readonly records: Histogram
  readonly bytes: Histogram
  /** The capacity of the file system. */
  readonly capacityBytes: number
  /** Whether compaction is so far behind that bulk writes wait. */
  readonly isBehind: boolean
}
