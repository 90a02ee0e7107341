import type { NodeInput } from './node-input.ts'

/** The current turn, as the node's components see it. `NodeDriver` implements this interface. */
export interface Turn {
  /** The monotonic time of the current turn, in ms. */
  readonly nowMs: number
  /** Whether the node is stopping and accepts no new requests from other nodes. */
  readonly isStopping: boolean
  /** Whether the node was told to stop, but may still serve requests for a while. */
  readonly isDraining: boolean
  /** Queues an input for a later turn. May be called at any time, also between turns. */
  input(input: NodeInput): void
  /**
   * To be called when the node cannot continue: no message or response is sent from now on, and the process must exit.
   */
  fatal(reason: string): void
}
