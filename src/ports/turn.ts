import type { DiskError } from './disk.js'
import type { NodeInput } from './node-input.js'

/** The current turn (one pass of the node's main loop), as the parts of a node see it. The main loop, `NodeDriver`, implements it. */
export interface Turn {
  /** The monotonic time of the turn. */
  readonly nowMs: number
  /** Whether the node is stopping and accepts no new requests from other nodes. */
  readonly isStopping: boolean
  /** Queues an input for a later turn. May be called at any time, also between turns. */
  input (input: NodeInput): void
  /** The node cannot continue: nothing is sent or answered from now on, and the process must exit. */
  fatal (reason: string): void
  /** Stops the node like `fatal`, because after a disk error it no longer knows what the disk contains. */
  diskFailed (error: DiskError): void
}
