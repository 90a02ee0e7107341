/** The event loop, as far as the node's driver needs it. */
export interface Scheduler {
  /**
   * Runs one turn soon, after the I/O events that are already waiting. Further requests before that turn have no
   * effect.
   */
  requestTurn(): void
  /**
   * Calls back after everything that this turn sends has been handed to the network. To be used at most once per turn,
   * at its end.
   */
  whenSent(call: () => void): void
  /** Schedules a turn at `deadlineMs`, or as soon as possible after it. Replaces the deadline of the previous call. */
  wakeAt(deadlineMs: number): void
}
