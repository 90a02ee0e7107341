import type { MemberRecord } from '../../../protocols/membership/index.ts'
import type { Member } from './member-list.ts'

/** A member as this node sees it now. */
export interface MemberView {
  readonly record: MemberRecord
  /** The time at which this node last saw a change in the member's health or generation. */
  readonly sinceMs: number
  /**
   * Smoothed round-trip time to the member in ms (RFC 6298), from pings that the member itself acked. Undefined before
   * the first such ack, and for this node.
   */
  readonly rttMs: number | undefined
  /**
   * This node's estimate of its own health, as in the Lifeguard extension of the SWIM membership protocol. 0 is
   * healthy, and a higher score suggests that the node is slow. Undefined for other members, which do not report their
   * scores.
   */
  readonly localHealth: number | undefined
}

export const viewOf = ({ record, sinceMs, rttMs }: Member): MemberView => ({
  record,
  sinceMs,
  rttMs,
  localHealth: undefined
})
