import type { RecordedOperation } from '../run/recording.ts'

/**
 * The JSON data of the simulator's report page. Nodes and texts are given as indexes into `nodes` and `texts`, with -1
 * for none. Times are in µs.
 */
export interface PageData {
  readonly nodes: readonly string[]
  /**
   * For each node, the partitions of which it had a replica, with the system partition first. The page draws one row
   * for each replica.
   */
  readonly replicas: readonly (readonly number[])[]
  readonly warmUpEndUs: number
  /** The time that the page shows as 0. */
  readonly originUs: number
  /** When all faults were repaired, or -1 if they never were. */
  readonly healedUs: number
  readonly endUs: number
  readonly texts: readonly string[]
  readonly violations: readonly PageViolation[]
  readonly processes: readonly ProcessSpan[]
  readonly roles: readonly RoleSpan[]
  readonly faults: readonly FaultSpan[]
  readonly facts: FactColumns
  readonly messages: MessageColumns
  readonly operations: readonly RecordedOperation[]
  readonly keys: readonly KeyVerdict[]
}

export interface PageViolation {
  readonly atUs: number
  readonly invariant: string
  readonly node: number
  readonly partition: number
  /** The number of the operation that violates linearizability, or -1 for any other kind of violation. */
  readonly operation: number
  readonly text: string
}

/** A period during which a process is running or paused. */
export interface ProcessSpan {
  readonly kind: 'up' | 'paused'
  readonly node: number
  readonly fromUs: number
  readonly toUs: number
}

/** A replica's role for some time. Outside these spans, a replica of a running node is a slave. */
export interface RoleSpan {
  readonly kind: 'master' | 'candidate' | 'installing'
  readonly node: number
  readonly partition: number
  /** The Raft term of a master or candidate; 0 for `installing` (a replica that is installing a snapshot). */
  readonly term: number
  readonly fromUs: number
  readonly toUs: number
}

/** An injected fault. If it is instantaneous, start and end are the same. */
export interface FaultSpan {
  readonly fromUs: number
  readonly toUs: number
  readonly step: number
  readonly text: string
  /** The affected nodes. An empty list means all nodes. */
  readonly nodes: readonly number[]
}

/**
 * Facts (events on nodes), stored by column. `atUs` holds the time since the previous fact. The meaning of `a` and `b`
 * depends on the kind (`columns.ts`).
 */
export interface FactColumns {
  readonly kind: readonly number[]
  readonly atUs: readonly number[]
  readonly node: readonly number[]
  readonly partition: readonly number[]
  readonly term: readonly number[]
  readonly a: readonly number[]
  readonly b: readonly number[]
}

/** The frames that nodes sent over the network, stored by column, in the order in which they were sent. */
export interface MessageColumns {
  /** How long after the previous frame this one was sent, in µs. */
  readonly sentUs: readonly number[]
  /** How long delivery took, in µs, or -1 if the frame was lost. */
  readonly tookUs: readonly number[]
  readonly from: readonly number[]
  readonly to: readonly number[]
  readonly channel: readonly number[]
  readonly text: readonly number[]
}

/** The linearizability checker's result for one key. */
export interface KeyVerdict {
  readonly key: string
  /** `unchecked` means that the run ended before the histories were checked. */
  readonly verdict: 'ok' | 'illegal' | 'unknown' | 'unchecked'
  /**
   * Numbers of the key's operations in a valid order. If no valid order contains all operations, this is the longest
   * one that was found.
   */
  readonly order: readonly number[]
  /**
   * The number of the first operation that cannot be appended to `order`, the partial linearization that was found, or
   * -1 if there is none.
   */
  readonly blocked: number
  /** An explanation of the linearizability violation, as readable text; empty if no violation was found. */
  readonly text: string
}
