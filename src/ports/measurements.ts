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

type Counts<Name extends string> = Readonly<Record<Name, number>>

/** This node's replica of a partition. */
export interface ReplicaMeasurement extends Counts<'term' | 'keyCount' | 'storedBytes' | 'unappliedEntries'> {
  /** The partition's position in the key space. */
  readonly partition: number
  readonly role: ReplicaRole
  /** Keys that have expired or were cleared, and are not removed yet. They are not in `keyCount`. */
  readonly deadKeyCount: number
  /** The part of `storedBytes` that is in the B-trees of collections, including deleted ones that are still there. */
  readonly treeBytes: number
  readonly garbageCount: number
  readonly aheadMs: number
  /** This and the next two are 0 except on a master. */
  readonly lagEntries: number
  /** The voting slaves that do not respond, or lack entries that were committed a heartbeat ago. */
  readonly slavesBehind: number
  readonly slavesFilling: number
}

/**
 * What a node measures beyond its `StatusReport`. Each figure is explained by the help text of its metric, in
 * `src/server/metrics/topics.ts`. Counts are since the start, and histograms are live objects that keep changing. The
 * methods are for figures that are costly, or visit every replica or member.
 */
export interface Measurements extends Counts<'flushingMs' | 'scanReadBytes' | 'blockedCommands'> {
  /** `outcomes` is in the order of `REQUEST_OUTCOMES`. */
  readonly requests: ReadonlyArray<{
    readonly kind: RequestKind
    readonly outcomes: readonly number[]
    readonly latencyMs: Histogram
  }>
  readonly blockKeys: Counts<'written' | 'kept' | 'expired' | 'deleted'>
  readonly queues: readonly QueueUse[]
  /** The system partition is included. */
  readonly masterships: Counts<'won' | 'lost'>
  readonly isFit: boolean
  readonly isScaling: boolean
  readonly pubsub: PubSubMeasurement
  readonly crossPartition: TransactionMeasurement
  readonly programs: Counts<'commands' | 'scripts' | 'longRuns'> & { readonly limitsExceeded: Counts<string> }
  rates(): Rates
  replicas(): readonly ReplicaMeasurement[]
  gossip(): GossipMeasurement
  /** The continuous backup's newest point, if a replica on this node has its record. */
  backup(): BackupAge | undefined
}

/** This node's part in transactions across partitions (`src/core/transactions/DESIGN.md`). */
export interface TransactionMeasurement
  extends
    Counts<'batchesLockingAll' | 'passes' | 'waiting' | 'pendingCommits'>,
    Counts<'lockWaits' | 'lockWaitMs' | 'lockedPartitions' | 'lockAgeMsMax'> {
  /** The requests that it has executed and committed as the coordinator, including reads and failed checks. */
  readonly transactions: number
  /** A batch is in neither count if the mastership ended while its commit record was being replicated. */
  readonly batches: Counts<'committed' | 'aborted'>
}

export type PubSubMeasurement = Counts<
  'published' | 'delivered' | 'sent' | 'received' | 'linksGivenUp' | 'topics' | 'subscriptions'
>

export interface GossipMeasurement extends Counts<'otherClusters' | 'connectedPeers' | 'localHealth' | 'rttMsMax'> {
  /** Those of the cluster map, including this node. */
  readonly members: Counts<MemberReport['health']>
  /** The members that this node has failed to connect to for ten seconds, although they respond to others. */
  readonly separated: number
  readonly events: Counts<string>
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
