import type { Epoch, MemberId } from '../types/index.js'

/** The number of partitions, and how their replicas are placed. */
export interface ClusterShape {
  /** A power of two. */
  readonly partitionCount: number
  /**
   * The number of replicas per partition. The coordinator (the leader of the Raft group that replicates the cluster
   * map) chooses their nodes. The special value `PLACED_BY_FILE` means that `groups` dictates the placement instead.
   */
  readonly replicaCount: number
  /**
   * Each group lists the members that hold the same partitions, the preferred master first. Partition i belongs to
   * group i modulo the number of groups. Empty unless `replicaCount` is `PLACED_BY_FILE`.
   */
  readonly groups: ReadonlyArray<readonly MemberId[]>
}

/** A plan (a change to the number of partitions), in the form that the cluster map stores. */
export interface ScalePlan {
  /** The epoch (version) of the cluster map in which the plan began. Serves as the plan's id. */
  readonly epoch: Epoch
  readonly state: Exclude<PlanState, 'none' | 'proposed'>
  readonly from: ClusterShape
  readonly to: ClusterShape
  /** The number of steps and the bytes to be transferred, as estimated when the plan began. */
  readonly stepCount: number
  readonly sizeBytes: number
  /** Why the plan was cancelled; empty if it was not. */
  readonly reason: string
  /**
   * Set if an operator has cancelled the plan, which then must not be restarted automatically. Absent if the
   * coordinator cancelled it, or if it was not cancelled.
   */
  readonly cancelledByOperator?: true
}

/** `none` means that there has never been a plan. `proposed` is a preview, which changes nothing. */
export type PlanState = 'none' | 'proposed' | 'running' | 'cancelling' | 'done' | 'cancelled'

export type PlanStepKind = 'split' | 'move' | 'merge'

export interface PlanStep {
  readonly kind: PlanStepKind
  /**
   * The partition's position in the key space, from 0, at the time of this step. For a merge, the position of the left
   * partition.
   */
  readonly partition: number
  /** The members with replicas before and after the step. Neither list is empty. */
  readonly from: readonly MemberId[]
  readonly to: readonly MemberId[]
  /** Approximate bytes of keys and values to be transferred. */
  readonly bytes: number
}

/** All steps of one kind. */
export interface PlanStage {
  readonly kind: PlanStepKind
  readonly state: 'waiting' | 'running' | 'done'
  /**
   * How long until the plan is cancelled for lack of progress, in ms. Undefined if the stage is not running, or if the
   * plan is already being cancelled.
   */
  readonly deadlineMs: number | undefined
  /** How often a part of the stage had to be restarted. */
  readonly retries: number
}

/** The current state of a plan, as the coordinator sees it. */
export interface PlanView {
  readonly state: PlanState
  /** The number of partitions before the plan (`from`), after it (`to`), and `now`. */
  readonly from: number
  readonly to: number
  readonly now: number
  readonly stepsDone: number
  readonly stepsTotal: number
  readonly bytesDone: number
  readonly bytesTotal: number
  /** Why the plan makes no progress at the moment, as text for people; empty if it makes progress. */
  readonly waitingFor: string
  /** Why the plan was cancelled; empty if it was not. */
  readonly reason: string
  readonly stages: readonly PlanStage[]
  /** The remaining steps, as far as they are known; at most 4096. */
  readonly left: readonly PlanStep[]
}
