import type {
  BatchNumber,
  Bucket,
  BucketRange,
  ClusterId,
  Epoch,
  Generation,
  Lineage,
  LineageMark,
  LogIndex,
  MemberId,
  Multiaddr,
  NodeName,
  PartitionId,
  PeerId,
  Term
} from '../types/index.js'
import type { ClockReading } from '../clock.js'
import type { AdmissionCommand, InviteProof, MapAdmission } from './admission-messages.js'
import type { PlanView, ScalePlan } from './plan-messages.js'
import type { ConfiguredPlacement, SettingRequest, SettingsReply, SettingsRequest } from './settings-messages.js'
import type { ActivityReply, ActivityRequest } from './activity-messages.js'
import type { SurveyReply, SurveyRequest } from './survey-messages.js'

export type * from './activity-messages.js'
export type * from './admission-messages.js'
export type * from './plan-messages.js'
export type * from './settings-messages.js'
export type * from './survey-messages.js'

/** A member in the cluster map. */
export interface MapMember {
  readonly id: MemberId
  readonly name: NodeName
  /** Undefined if the configuration file lists the name, but no process has joined with it yet. */
  readonly peer: PeerId | undefined
  /** The member is leaving: it gets no new replicas, and is removed from the map once it holds none. */
  readonly leaving: boolean
  /**
   * The generation (start count) of the process that asked to leave the cluster while shutting down. If this process
   * exits before the member has left, the member stays. Absent if the member is not leaving, or is leaving at an
   * operator's request.
   */
  readonly leavingProcess?: Generation
}

/** A range of buckets and its replica set. */
export interface MapPartition {
  readonly id: PartitionId
  /**
   * The buckets (fixed parts of the key space) that the partition should hold. Their number is a power of two. The
   * partition's own log decides which buckets it actually holds: the partition splits, or takes over its right
   * neighbour's buckets, once its master has this map.
   */
  readonly range: BucketRange
  /**
   * The members that should hold replicas, the preferred master first. The partition's master moves the replicas there,
   * one at a time.
   */
  readonly replicas: readonly MemberId[]
  /**
   * The voters with which the partition's Raft group started. Later voters follow from the configuration entries in its
   * log.
   */
  readonly initialVoters: readonly MemberId[]
  /** Present while the partition is being merged into its left neighbour, which has the same replicas. */
  readonly merge: PartitionMerge | undefined
  /** How the group continued after it had lost its quorum permanently. Absent if this has never happened. */
  readonly recovery?: GroupRecovery
}

/**
 * How a group continues after its quorum is lost permanently: with one member as its only voter, until others are
 * added.
 */
export interface GroupRecovery {
  readonly member: MemberId
  /**
   * The group's first term after the recovery, higher than any term of the lost replicas. A member has carried out the
   * recovery once its replica has this term or a later one.
   */
  readonly term: Term
  /** True if no copy was left, so that the partition starts again without keys. */
  readonly isEmpty: boolean
  /**
   * The last bucket that the partition has after the recovery. The copy on `member` can end at a different bucket, if
   * it predates a split or a merge. Defaults to the last bucket of `MapPartition.range`.
   */
  readonly lastBucket?: Bucket
}

/** One attempt to merge a partition into its left neighbour. */
export interface PartitionMerge {
  /** The epoch of the map that began the attempt. It identifies the attempt. */
  readonly epoch: Epoch
  /**
   * The log position as of which the left neighbour takes over the partition's state. A merge first seals the partition
   * with a log entry, after which the partition accepts no reads or writes. This field is undefined until that entry is
   * on the disks of all replicas that are expected to return. Once the field is set, the merge cannot be revoked.
   */
  readonly sealedAt: SealPosition | undefined
}

/**
 * A position in the log of a sealed partition, at or after the entry that sealed it. The partition's keys no longer
 * change from there on.
 */
export interface SealPosition {
  readonly index: LogIndex
  readonly term: Term
}

/**
 * The cluster map. It is replicated by a Raft group of its own, the system partition, whose master is called the
 * coordinator. Every node keeps a copy. The `epoch` is the map's version number.
 */
export interface ClusterMap {
  readonly clusterId: ClusterId
  readonly clusterName: string
  readonly epoch: Epoch
  readonly members: readonly MapMember[]
  /** The highest member id assigned so far. Ids are never reused, even after a member has left. */
  readonly memberIdMax: MemberId
  /** The desired voters of the system partition, up to five. */
  readonly systemVoters: readonly MemberId[]
  /** The initial voters of the system partition's group. */
  readonly systemInitialVoters: readonly MemberId[]
  /**
   * How many replicas of each partition the coordinator should place. With the value `PLACED_BY_FILE`, the
   * configuration file places them, and the coordinator does not move them.
   */
  readonly replicaCount: number
  /**
   * In the order of their buckets; together they have all buckets. Their number is a power of two, and all have the
   * same size, except while a plan changes the number.
   */
  readonly partitions: readonly MapPartition[]
  /** The highest partition id assigned so far, except the system partition's. */
  readonly partitionIdMax: PartitionId
  /**
   * How many partitions the cluster was founded with. These have the lowest ids, and started without keys. All others
   * were created by splits.
   */
  readonly foundingPartitionCount: number
  /** The current or the last change of the number of partitions, or undefined if there has never been one. */
  readonly plan: ScalePlan | undefined
  /**
   * The latest requests to change a setting, made by editing a configuration file or by an operator's command. Oldest
   * first; absent if there are none. The list changes without a new epoch, so only the system partition's own state has
   * all of it. The effect of a `MapCommand` must not depend on the list.
   */
  readonly requests?: readonly SettingRequest[]
  /**
   * The level of commands that all members know and that logs may contain (`COMMAND_LEVEL_KNOWN`). It never falls.
   * Absent at level 1.
   */
  readonly level?: number
  /** The tokens of clients, oldest first, with unique names and hashes. Absent if there are none. */
  readonly tokens?: readonly MapToken[]
  /** The last epoch in which a token or a node was revoked. Absent if none ever was. */
  readonly revokedEpoch?: Epoch
  /** Absent until the first invite or revocation of a node. */
  readonly admission?: MapAdmission
}

/** What the cluster knows about a client's token. The secret itself is stored nowhere. */
export interface MapToken {
  readonly name: string
  /** The SHA-256 of the secret, in hexadecimal. */
  readonly hash: string
  /** In ms since 1970, by the cluster's time. */
  readonly createdAtMs: number
  readonly expiresAtMs: number | undefined
  /** An administrator may do everything. The three lists are then empty. */
  readonly isAdmin: boolean
  /**
   * The keys that may be read, and those that may be written and read. One that ends with `*` stands for all keys with
   * that prefix.
   */
  readonly read: readonly string[]
  readonly write: readonly string[]
  /** The databases in which `read` and `write` hold. Empty for all. */
  readonly databases: readonly number[]
}

/** A change of the map, one log entry of the system partition. */
export type MapCommand =
  /**
   * Binds a name from the configuration file to the first peer that joins with this name. `invite` is the key of the
   * invite that this uses up.
   */
  | { readonly kind: 'bind'; readonly name: NodeName; readonly peer: PeerId; readonly invite?: PeerId }
  /**
   * Admits a peer as a new member. The name is new to the map, or belongs to a leaving member, which the peer then
   * replaces.
   */
  | { readonly kind: 'admit'; readonly name: NodeName; readonly peer: PeerId; readonly invite?: PeerId }
  | AdmissionCommand
  /**
   * Changes the desired replicas of a partition, or the desired voters of the system partition, from `from` to `to`.
   * Has no effect if the present ones differ from `from`.
   */
  | {
      readonly kind: 'place'
      readonly partition: PartitionId
      readonly from: readonly MemberId[]
      readonly to: readonly MemberId[]
    }
  /**
   * The member is lost permanently, so it cannot hand over its data. If the configuration file places replicas on this
   * member's name, the next node that joins with the name gets them.
   */
  | { readonly kind: 'lose'; readonly member: MemberId }
  /** The member starts to leave. `generation` becomes its `MapMember.leavingProcess`. */
  | { readonly kind: 'leave'; readonly member: MemberId; readonly generation?: Generation }
  /** Cancels a member's request to leave. */
  | { readonly kind: 'stay'; readonly member: MemberId }
  /** Removes a member that has finished leaving: the map places no replicas on it any more. */
  | { readonly kind: 'remove'; readonly member: MemberId }
  /** Begins a plan to change the number of partitions. Without `placement`, replicas are placed as before. */
  | {
      readonly kind: 'scale'
      /** A power of two. */
      readonly partitionCount: number
      readonly placement: ConfiguredPlacement | undefined
      /** `stepCount` and `sizeBytes` are estimates of the coordinator; both are 0 in a request. */
      readonly stepCount: number
      readonly sizeBytes: number
    }
  /**
   * Cancels and reverts the plan that began with `epoch`, or the current plan if `epoch` is undefined. Without
   * `byOperator`, it is the coordinator that abandons the plan.
   */
  | { readonly kind: 'cancel'; readonly epoch: Epoch | undefined; readonly reason: string; readonly byOperator?: true }
  /** The plan that began with `epoch` has been carried out, or reverted. */
  | { readonly kind: 'finish'; readonly epoch: Epoch }
  /** Halves every partition that is too large for a cluster of `partitionCount` equal partitions. */
  | { readonly kind: 'split'; readonly partitionCount: number }
  /** Begins a merge: the partition should be sealed, and then merged into its left neighbour. */
  | { readonly kind: 'seal'; readonly partition: PartitionId }
  /**
   * Makes the merge with this `epoch` final, so that it can no longer be revoked: the seal is on the disks of all
   * replicas that are expected to return.
   */
  | {
      readonly kind: 'commit-merge'
      readonly partition: PartitionId
      readonly epoch: Epoch
      readonly sealedAt: SealPosition
    }
  /** Revokes the merge. */
  | { readonly kind: 'unseal'; readonly partition: PartitionId; readonly epoch: Epoch }
  /** Completes the merge: the left neighbour has absorbed the partition. */
  | { readonly kind: 'merged'; readonly partition: PartitionId; readonly epoch: Epoch }
  /**
   * Raises `ClusterMap.level`. All members of the map with this `epoch` have promised the level, so any other map
   * refuses the command.
   */
  | { readonly kind: 'raise'; readonly level: number; readonly epoch: Epoch }
  /**
   * `epoch` is that of the asking node's map. The command is refused if a token was revoked since, so that a late copy
   * brings none back.
   */
  | { readonly kind: 'add-token'; readonly token: MapToken; readonly epoch: Epoch }
  /** The hash says which token, so that a late copy of the command spares a newer token of the same name. */
  | { readonly kind: 'revoke-token'; readonly name: string; readonly hash: string }
  /**
   * Removes permanently lost members from the map. `groups` are the groups that have no quorum without these members,
   * and continue from remaining copies. In a request, `groups` is empty: only the coordinator can fill it in.
   */
  | {
      readonly kind: 'recover'
      readonly lost: readonly MemberId[]
      readonly groups: ReadonlyArray<{ readonly partition: PartitionId; readonly recovery: GroupRecovery }>
    }

/**
 * A master's report about its group: the members with replicas, and the partition's buckets, according to the group's
 * log.
 */
export interface GroupPlacement {
  readonly partition: PartitionId
  /** The reporting master's term. Of two reports, the one with the higher (term, index) is newer and counts. */
  readonly term: Term
  /** The index of the log entry that contains the group's current, committed configuration. */
  readonly index: LogIndex
  readonly voters: readonly MemberId[]
  readonly learners: readonly MemberId[]
  /** Undefined for the system partition, which replicates the cluster map and holds no buckets. */
  readonly slice: SliceReport | undefined
  /**
   * The epoch of the map from which the master took the desired placement, or 0 if the master's version does not report
   * it.
   */
  readonly mapEpoch: Epoch
  /** Replicas that report a nearly full disk. Absent if there are none. */
  readonly full?: readonly MemberId[]
  /** Replicas that have not answered their master for `replace_after_ms`. Absent if there are none. */
  readonly silent?: readonly MemberId[]
  /**
   * Replicas on live nodes that have not answered their master for some seconds, or that vote although their data is
   * incomplete. The group cannot count on them for a quorum if another replica is lost. Absent if there are none.
   */
  readonly unavailable?: readonly MemberId[]
  /**
   * Replicas whose nodes the master can reach, but whose data has been unusable for `replace_after_ms`: the data cannot
   * be read, contradicts the master's log, or has not arrived, for example because it does not fit on the disk. Absent
   * if there are none.
   */
  readonly unusable?: readonly MemberId[]
  /**
   * Learners that do not have all of the partition's data yet. They may be on nodes that were lost meanwhile, or have
   * not joined the cluster yet. Absent if there are none, or if the master's version does not report them.
   */
  readonly incomplete?: readonly MemberId[]
}

/** A member's replica of one partition, as it is reported after quorums were lost. */
export interface GroupCopy {
  readonly partition: PartitionId
  readonly term: Term
  /**
   * `lastTerm` and `lastIndex`: the last entry of the copy's log. The copy with the newest last entry has all committed
   * entries of the others.
   */
  readonly lastTerm: Term
  readonly lastIndex: LogIndex
  /**
   * False if the group cannot continue from this replica, because it has no complete state. True if the state exists,
   * even if it is old, or cannot be read at the moment.
   */
  readonly hasState: boolean
  /**
   * True if the copy is the group's master and has no stuck voter, which shows that the group still has a quorum. A
   * voter is stuck if it waits for a snapshot on a full disk: it still answers the master, but stores no entries.
   */
  readonly isMaster: boolean
  /**
   * Whether the group cannot count on this copy to elect a master, for one of three reasons:
   * - The copy has stopped at a log entry that its version cannot decode.
   * - The group has removed an earlier replica from this member, and the copy's log has not reached the position of
   *   that removal yet.
   * - The copy could not carry out a merge, because this member does not have the state of the other partition. Such a
   *   copy cannot become the master, but a recovery can continue from its state before the merge.
   */
  readonly isBarred: boolean
  /** The group's voters according to the newest configuration in the copy's log. */
  readonly voters: readonly MemberId[]
  /** The buckets that the copy holds; undefined for the system partition, which holds none. */
  readonly range: BucketRange | undefined
  /** The epoch of the map on which the copy's last split or merge was based, or undefined if there was none. */
  readonly mapEpoch: Epoch | undefined
}

/** The buckets that a partition holds, and how much data is in them. */
export interface SliceReport {
  readonly range: BucketRange
  readonly keyCount: number
  /** Approximate bytes of keys and values. */
  readonly sizeBytes: number
  /** Undefined if the partition is not sealed for a merge, or if the seal is not on the disks of a majority yet. */
  readonly seal: SealReport | undefined
}

/** The replication progress of the log entry that sealed a partition for a merge. */
export interface SealReport {
  /** The epoch of the map that began the merge. */
  readonly epoch: Epoch
  readonly at: SealPosition
  /**
   * Replicas that have not confirmed yet that the log up to `at` is on their disks. The partition is merged once they
   * have all confirmed it, except those that are not expected to return.
   */
  readonly unconfirmed: readonly MemberId[]
}

/**
 * Why a node refuses a peer, or a change that the peer requested. The connection stays open long enough for the peer to
 * read the reason.
 */
export type RefusalCode =
  /**
   * The peer speaks another version of the protocol: one of the two nodes does not know the level of the other's
   * cluster.
   */
  | 'version'
  /** The peer belongs to another cluster. */
  | 'foreign_cluster'
  /** The `cluster` section of the peer's configuration differs. */
  | 'configuration_differs'
  /** The sender has accepted the id of another cluster, or takes no part in founding a cluster. */
  | 'founding_refused'
  /**
   * The peer accepted a proposed cluster id, but that cluster will never be founded: the proposer now belongs to
   * another cluster.
   */
  | 'founding_withdrawn'
  /** The peer's name is bound to another peer id. */
  | 'name_taken'
  /** The peer's disk no longer contains writes that the peer has announced as durable. */
  | 'disk_rolled_back'
  /** The cluster has as many members as it can have. */
  | 'cluster_full'
  /** There is no such member. */
  | 'unknown_member'
  /** The state that the change was based on has changed. */
  | 'outdated'
  /** The change would leave a partition with fewer copies than desired, or without a quorum. */
  | 'placement_impossible'
  /** Another process has the peer's identity: one of the two runs on a copy of the other's disk. */
  | 'identity_in_use'
  /** The cluster admits only invited nodes, and the peer is no member and has no valid invite. */
  | 'not_invited'
  /** An operator has shut the peer out. */
  | 'revoked'

/**
 * A new kind of message also needs an entry in `cluster.proto` and in `codec.ts`, and a handler in
 * `src/node/cluster/cluster.ts`.
 */
export type ClusterMessage =
  /** The first message in each direction of every connection. */
  | {
      readonly kind: 'hello'
      /**
       * The level of the sender's cluster, or 1 if it has none. A receiver that does not know this level refuses the
       * sender.
       */
      readonly version: number
      /** The highest level of commands that the sender knows. Absent if that is 1. */
      readonly level?: number
      readonly clusterName: string
      /** Undefined if the sender belongs to no cluster yet. */
      readonly clusterId: ClusterId | undefined
      readonly name: NodeName
      readonly generation: Generation
      readonly multiaddrs: readonly Multiaddr[]
      readonly http: string
      readonly epoch: Epoch
      readonly durableBatch: BatchNumber
      /**
       * The highest `durableBatch` (number of the newest synced disk write) that the sender has ever heard from the
       * receiver. If the receiver's current `durableBatch` is lower, its disk was rolled back.
       */
      readonly heardBatch: BatchNumber
      /**
       * The marks of the sender's disk: random numbers that its processes wrote when they started. They distinguish the
       * disk from copies of it. Absent if the sender's version has no marks.
       */
      readonly lineage?: Lineage
      /** Asks for the receiver's clock, which comes with its `welcome`. */
      readonly askedMs?: number
      /** Present if the sender has joined with an invite, or wants to. */
      readonly invite?: InviteProof
    }
  /** The sender has accepted the receiver's identity. */
  | { readonly kind: 'welcome'; readonly clock?: ClockReading }
  /** Another process connected to the sender with the receiver's identity, from this address, and was refused. */
  | { readonly kind: 'doubled'; readonly multiaddr: Multiaddr }
  /**
   * The newest known mark (see `lineage` in `hello`) of the disk of member `peer`. The receiver needs the mark to
   * recognize a copy of that disk, and may not have it yet if it has not been connected to `peer` since `peer` last
   * started.
   */
  | { readonly kind: 'mark'; readonly peer: PeerId; readonly mark: LineageMark }
  | {
      readonly kind: 'refuse'
      readonly code: RefusalCode
      readonly reason: string
      readonly clusterId: ClusterId | undefined
      /**
       * Present only if the peer is refused because of its disk: the newest mark of that disk. When the refusal
       * arrives, the connection may already lead to another process with the same identity. That process ignores the
       * refusal if the newest mark of its own disk is different.
       */
      readonly mark?: number
    }
  /**
   * When a cluster is founded, the first-listed node of the configuration file asks the other nodes of the file to
   * accept its new cluster id. Normally, the sender founds the cluster once a majority of the other nodes has accepted.
   * `supersedes` is an earlier cluster id that the receiver accepted, and should now give up. If there is such an
   * earlier id, all other nodes have to accept the new one first, because some may already belong to a cluster with the
   * earlier id.
   */
  | {
      readonly kind: 'found-propose'
      readonly clusterId: ClusterId
      readonly configuration: string
      readonly supersedes: ClusterId | undefined
    }
  | { readonly kind: 'found-accept'; readonly clusterId: ClusterId }
  /**
   * Requests the changes of the cluster map after an epoch, or the whole map if `epoch` is undefined. There is no
   * answer if the receiver's map is not newer.
   */
  | {
      readonly kind: 'map-request'
      readonly epoch: Epoch | undefined
      /**
       * Applies if the receiver no longer has all of these changes. If true, it then does not answer. If false, it
       * sends the whole map.
       */
      readonly changesOnly: boolean
    }
  | { readonly kind: 'map'; readonly map: ClusterMap }
  /**
   * The changes of the map after epoch `after`, each of which led to the next epoch. Changes that only a newer version
   * understands are not decoded.
   */
  | { readonly kind: 'map-changes'; readonly after: Epoch; readonly commands: readonly MapCommand[] }
  /** Asks the coordinator to make the sender a member with this name. */
  | { readonly kind: 'admit-request'; readonly name: NodeName }
  /**
   * Reports where the groups that the sender leads have their replicas. Sent to all members that may become the
   * coordinator.
   */
  | {
      readonly kind: 'placement-report'
      readonly placements: readonly GroupPlacement[]
      /** How long the sender's current disk write has been overdue, in ms. Absent if the disk works. */
      readonly diskHangsMs?: number
    }
  /** Asks the coordinator to make a change that was requested at the sender. */
  | {
      readonly kind: 'change-request'
      readonly id: number
      readonly command: MapCommand
      readonly revokedEpoch?: Epoch
    }
  /**
   * The answer to the change request with this `id`. `done` means that the change is in effect, and on the disks of a
   * majority.
   */
  | { readonly kind: 'change-reply'; readonly id: number; readonly outcome: ChangeOutcome }
  /**
   * Asks the coordinator for a preview of a plan for `partitionCount` partitions or, if that is undefined, for the
   * progress of the current plan.
   */
  | { readonly kind: 'plan-request'; readonly id: number; readonly partitionCount: number | undefined }
  /** The coordinator's answer to a plan request. */
  | {
      readonly kind: 'plan-reply'
      readonly id: number
      readonly plan: PlanView
      /**
       * How many partitions have fewer copies than desired although more could be made. Includes the system partition.
       * Absent if there are none.
       */
      readonly underReplicatedCount?: number
      /**
       * How many nodes may fail, no matter which ones, while everything can still be read and written. Absent if the
       * sender's version does not report it.
       */
      readonly tolerance?: number
    }
  /** Requests a list of the receiver's replicas, after quorums were lost. */
  | { readonly kind: 'copies-request'; readonly id: number }
  /**
   * The answer to a copies request: all replicas that the sender has. `epoch` is that of the sender's copy of the
   * cluster map.
   */
  | { readonly kind: 'copies-reply'; readonly id: number; readonly epoch: Epoch; readonly copies: readonly GroupCopy[] }
  /**
   * The coordinator asks a member about its level of commands. If the member knows the level `promise`, it first
   * records on its disk that no version below that level may start there.
   */
  | { readonly kind: 'level-request'; readonly promise: number }
  /**
   * `known`: the highest level that the sender's version knows. `promised`: no version that knows less can start on the
   * sender's disk.
   */
  | { readonly kind: 'level-reply'; readonly known: number; readonly promised: number }
  | SurveyRequest
  | SurveyReply
  | ActivityRequest
  | ActivityReply
  | SettingsRequest
  | SettingsReply
  /**
   * Carries `message` to the members `to`, which `from` cannot connect to. A third member acts as a relay, and passes
   * it on once to each of them.
   */
  | {
      readonly kind: 'forward'
      readonly to: readonly MemberId[]
      readonly from: MemberId
      readonly message: ForwardableMessage
    }

/** Messages that another member may pass on. */
export type ForwardableMessage = Extract<ClusterMessage, { readonly kind: (typeof FORWARDABLE_KINDS)[number] }>

/**
 * Messages between nodes about the placement of replicas, about members that leave, and for the reports that operators
 * ask for.
 */
export type RebalancingMessage = Extract<ClusterMessage, { readonly kind: ForwardableMessage['kind'] | 'forward' }>

export const FORWARDABLE_KINDS = [
  'placement-report',
  'change-request',
  'change-reply',
  'plan-request',
  'plan-reply',
  'copies-request',
  'copies-reply',
  'survey-request',
  'survey-reply',
  'settings-request',
  'settings-reply',
  'level-request',
  'level-reply',
  'activity-request',
  'activity-reply'
] as const

export type ChangeOutcome =
  | { readonly kind: 'done' }
  | { readonly kind: 'not-coordinator' }
  | { readonly kind: 'refused'; readonly code: RefusalCode; readonly reason: string }
