// Generated from the .proto files of this folder by `npm run suite -- messages`. Do not edit.

/**
 * A node's answer to the question what time it is. The question is the field `askedMs` of a handshake or a ping, and
 * the answer comes with the `welcome` or the `ack`, so the clocks cost no frames of their own.
 */
export interface ClockReading {
  /**
   * Repeats the question: the asking node's monotonic time, in whole ms. The clock was read between then and the
   * arrival of this answer.
   */
  readonly askedMs: number
  /** The sender's wall clock, in ms since 1970. */
  readonly clockMs: number
  /**
   * The median of the members' clocks as the sender knows it, in ms since 1970. Absent if the sender does not know it.
   */
  readonly estimateMs?: number
}
