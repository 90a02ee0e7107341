import { readUints } from './fields.js'
import type { Reader, Writer } from './types/index.js'

/**
 * A node's answer to the question what time it is. The question is the field `askedMs` of a handshake or a ping, and
 * the answer comes with the `welcome` or the `ack`, so the clocks cost no frames of their own. Versions without these
 * fields skip them.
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

export function writeClockReading(writer: Writer, field: number, { askedMs, clockMs, estimateMs }: ClockReading): void {
  const begun = writer.begin(field)
  writer.uint(1, askedMs).uint(2, clockMs)
  if (estimateMs !== undefined) writer.uint(3, estimateMs)
  writer.end(begun)
}

/** @throws {DecodeError} */
export function readClockReading(reader: Reader): ClockReading {
  const [askedMs, clockMs, estimateMs] = readUints('clock reading', reader, 3, 2)
  return { askedMs, clockMs, ...(estimateMs === 0 ? {} : { estimateMs }) }
}
