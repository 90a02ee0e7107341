// Generated from the .proto files of this folder by `npm run suite -- messages`. Do not edit.
import type { Generation, Incarnation, PeerId } from '../types/index.js'

/**
 * A node's response to a clock request. The request is the field `requestedMs` of a handshake or a ping, and the
 * response comes with the `welcome` or the `ack`, so the clocks cost no frames of their own.
 */
export interface ClockReading {
  /**
   * Echoes the request: the requesting node's monotonic time, in integer ms. The clock was read between then and the
   * arrival of this response.
   */
  readonly requestedMs: number
  /** The sender's wall clock, as Unix time in ms. */
  readonly clockMs: number
  /**
   * The median of the members' clocks as the sender knows it, as Unix time in ms. Absent if the sender does not know
   * it.
   */
  readonly estimateMs?: number
}

/**
 * A member's state according to the failure detector (SWIM sections 4.2 and 4.3; `left` is serf's graceful leave).
 */
export type MemberHealth = 'alive' | 'suspect' | 'dead' | 'left'

/** A `MemberRecord` without name, addresses and signature: enough to see which of two nodes has the newer record. */
export interface MemberVersion {
  readonly peer: PeerId
  readonly generation: Generation
  readonly incarnation: Incarnation
  readonly health: MemberHealth
}

/**
 * Anti-entropy (Scuttlebutt, van Renesse et al. 2008): the versions of the sender's records. Node A sends node B a
 * digest with the versions of all A's records, and sets `reply` to true. B responds with two messages: a `sync` with
 * the records that are newer on B, and a digest that requests the records that are newer on A. In this second digest,
 * `reply` is false.
 */
export interface Digest {
  readonly kind: 'digest'
  readonly reply: boolean
  /** Current members, whose records can be requested. */
  readonly listed: readonly MemberVersion[]
  /**
   * Former members. The receiver sends its record of one only if that record is newer than the version here, or has the
   * same version and says `alive` or `suspect`.
   */
  readonly remembered: readonly MemberVersion[]
}
