/** The JSON of `/v1/lab`. Times are in ms since `gokeydb local` started. */

export const FAULT_KINDS = ['kill', 'freeze', 'cut'] as const
export type FaultKind = (typeof FAULT_KINDS)[number]

/** One fault of one node. A node has at most one at a time. */
export interface Fault {
  readonly kind: FaultKind
  readonly node: string
  readonly atMs: number
  /** When the fault ended, or null while it is active. */
  readonly endedAtMs: number | null
  /** When the fault ends by itself, or null if it lasts until it is repaired. */
  readonly dueAtMs: number | null
  /**
   * The longest time that a write through the other nodes took during this fault, including retries, in ms. Null if the
   * consistency check has measured none.
   */
  readonly pauseMs: number | null
}

/**
 * The state of a node in the fault lab. `stopped`: its process has ended, but the lab did not kill it. `by_hand`: the
 * node runs in a process that a user started.
 */
export type LabNodeState = 'running' | 'starting' | 'killed' | 'frozen' | 'cut' | 'stopped' | 'by_hand'

/**
 * `lost`: an acknowledged write is gone. `stale`: a read missed an earlier write. `phantom`: a write that was rejected
 * has taken effect.
 */
export type ViolationKind = 'lost' | 'stale' | 'phantom'

export interface CheckCounts {
  /** The number of acknowledged writes. `rejected` and `unknown` count the writes with the other outcomes. */
  readonly acknowledged: number
  readonly rejected: number
  readonly unknown: number
  /** The number of completed read-after-write checks: reads of a key right after its write was acknowledged. */
  readonly reads: number
  /**
   * Acknowledged writes that a read confirmed some seconds later. `stayedAbsent` counts rejected writes confirmed
   * absent.
   */
  readonly foundAgain: number
  readonly stayedAbsent: number
  /**
   * The number of writes that the consistency check could not read back for confirmation before it ended or their keys
   * expired.
   */
  readonly unverified: number
  readonly violations: Readonly<Record<ViolationKind, number>>
  /** Descriptions of the first consistency violations that were found, one sentence each. */
  readonly examples: readonly string[]
}

export interface CheckReport extends CheckCounts {
  /**
   * The state of the lab's consistency check. While `finishing`, it reads its last writes back. While `cleaning`, its
   * counts are final, and it waits until the cluster lets it delete its keys.
   */
  readonly state: 'running' | 'finishing' | 'cleaning' | 'stopped'
  /** The prefix of all keys that the lab's consistency check writes. */
  readonly prefix: string
}

export interface LabReport {
  readonly available: true
  readonly node: string
  readonly nowMs: number
  /**
   * How long an injected kill or freeze lasts if it targets the node that serves this report (`node`), and the request
   * gives no duration.
   */
  readonly ownFaultSeconds: number
  /** `note` says why a node has stopped by itself, or what the lab can do with one that was started by hand. */
  readonly nodes: ReadonlyArray<{ readonly name: string; readonly state: LabNodeState; readonly note: string | null }>
  /** The faults that the lab has caused, oldest first. */
  readonly faults: readonly Fault[]
  /** The report of the running consistency check, or else of the last one. */
  readonly check: CheckReport | null
  /** The reason why `GET /v1/lab/scenario` would be rejected at the moment, or null if it would succeed. */
  readonly scenarioError: string | null
}

/**
 * The response to `GET /v1/lab`. An unavailable lab is a normal response, not an error, so that the web UI can probe
 * for it.
 */
export type LabStatus = LabReport | { readonly available: false; readonly reason: 'not_local' | 'needs_admin' }
