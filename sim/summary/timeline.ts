import type { Scenario } from '../scenario/scenario.ts'

/** A write or a linearizable read, as its client saw it. */
export interface ClientRequest {
  readonly isWrite: boolean
  readonly partition: number
  /** The node that got the request. Undefined if no node was running. */
  readonly through: string | undefined
  readonly calledUs: number
  /** When the client got a response or lost its connection. Infinity if it never did. */
  readonly endedUs: number
  /** A `rejected` request has changed nothing. An `unknown` one may have taken effect. */
  readonly outcome: 'succeeded' | 'rejected' | 'unknown'
}

/** What happened between the warm-up and the healing. Times count from the end of the warm-up, as in the file. */
export interface Timeline {
  readonly scenario: Scenario
  /** In the order in which they were sent. */
  readonly requests: readonly ClientRequest[]
  /** What the steps did, and to which nodes. */
  readonly faults: ReadonlyArray<{
    readonly atUs: number
    readonly step: number
    readonly text: string
    readonly nodes: readonly string[]
  }>
  /** The elections that nodes won, except those of the coordinator. */
  readonly elections: ReadonlyArray<{ readonly atUs: number; readonly node: string }>
}
