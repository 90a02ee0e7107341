import type { LogIndex, MemberId, PartitionId, Revision, Term } from '../types/index.js'

/**
 * A node's description of itself. When an operator asks a node for a report, that node collects these descriptions from
 * the other members. No decision of the cluster depends on them.
 */
export interface NodeCondition {
  /** The version of the node's program, as text for people. */
  readonly version: string
  /** Whether the node's `/readyz` would answer 200. */
  readonly isReady: boolean
  /** From 0 (healthy) to 8 (the node's event loop is busy, or its network is bad). */
  readonly localHealth: number
  /** How much free space the node's disk has. The values mean the same as `DiskRoom` in the replication protocol. */
  readonly room: 'ample' | 'short' | 'none'
  readonly freeBytes: number
  /** Members that the node has been unable to connect to for a long time, unless it knows that they died or left. */
  readonly unreached: readonly MemberId[]
}

/** A partition whose master (Raft leader) is the sender, with the progress of the sender's replica. */
export interface MasteredPartition {
  readonly partition: PartitionId
  readonly term: Term
  readonly commitIndex: LogIndex
  readonly appliedIndex: LogIndex
  readonly revision: Revision
  readonly keyCount: number
}

/**
 * A partition's master, according to the last report that the sender received from a master. Another member may have
 * taken over since.
 */
export interface ReportedMaster {
  readonly partition: PartitionId
  readonly term: Term
  readonly master: MemberId
  /**
   * The members that are to get a replica, and do not have all of it yet. Absent if there are none, or if the sender's
   * version does not tell.
   */
  readonly arriving?: readonly MemberId[]
}

/**
 * Asks a member for its `NodeCondition`, and which partitions it is the master of. Versions that do not know this
 * message skip it, and never answer.
 */
export interface SurveyRequest {
  readonly kind: 'survey-request'
  readonly id: number
  /** Whether the answer should also name the masters that have reported to the receiver. */
  readonly wantsReported: boolean
}

/** The answer to the survey request with this `id`. */
export interface SurveyReply {
  readonly kind: 'survey-reply'
  readonly id: number
  readonly condition: NodeCondition
  readonly mastered: readonly MasteredPartition[]
  /** The list is empty unless the request asked for it. */
  readonly reported: readonly ReportedMaster[]
}
