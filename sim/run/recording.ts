import type { Fact, Violation } from '../observe/facts.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { Timeline } from '../summary/index.ts'

/** One client operation, from the history. */
export interface RecordedOperation {
  readonly number: number
  readonly kind: 'set' | 'delete' | 'get'
  readonly key: string
  /**
   * The value that was set, or that a get returned. Undefined for a delete, a missing key, or a get without a
   * successful response.
   */
  readonly value: string | undefined
  readonly through: string
  readonly calledUs: number
  /** When the operation returned successfully, in µs. Undefined if it got no response, or an error. */
  readonly returnedUs: number | undefined
  /** When the client got any response, or lost its connection. */
  readonly endedUs?: number | undefined
  /** Whether it is a local read, which may return a stale value. */
  readonly isLocal?: boolean
  /**
   * `ok`, `missing`, `unavailable` (nothing was changed), `unknown`, `open` (in flight), `lost` (the node's process
   * ended) or `refused` (the node took no connections).
   */
  readonly response: string
}

export interface RecordedMessage {
  readonly sentUs: number
  /** When the frame was delivered, in µs. Undefined if the frame was lost. */
  readonly deliveredUs: number | undefined
  readonly from: string
  readonly to: string
  readonly channel: string
  /** The decoded messages of the frame, as readable text, e.g. `append p0 t3 prev 5/3 commit 5 2 entries`. */
  readonly text: string
}

/** A fault, or the end of one. */
export interface RecordedFault {
  readonly atUs: number
  /** The step of the scenario that caused the fault or its end. */
  readonly step: number
  readonly text: string
  /** The nodes that the fault affects. An empty list means all nodes. */
  readonly nodes: readonly string[]
}

/** Everything that the report of one run shows. */
export interface Recording {
  readonly seed: string
  readonly commit: string
  readonly scenario: Scenario
  readonly traceHash: string
  readonly violations: readonly Violation[]
  readonly facts: readonly Fact[]
  readonly messages: readonly RecordedMessage[]
  readonly faults: readonly RecordedFault[]
  readonly operations: readonly RecordedOperation[]
  /**
   * For each key: the linearizability checker's verdict, and a valid sequential order of the key's operations, given as
   * operation numbers. If no valid order contains all operations, `order` is the longest one that was found.
   */
  readonly linearizations: ReadonlyMap<
    string,
    { readonly verdict: 'ok' | 'illegal' | 'unknown'; readonly order: readonly number[] }
  >
  readonly warmUpEndUs: number
  /** The time that the report gives as 0: for a scenario file, the end of the warm-up. */
  readonly originUs?: number
  /** What clients saw, for the summary. */
  readonly timeline?: Timeline
  /** The time at which the faults ended, or undefined if they never ended. */
  readonly healedUs: number | undefined
  readonly endUs: number
  /**
   * The number of network frames and node events that were not recorded, because the recorder had reached its size
   * limit.
   */
  readonly omitted: number
}
