/** A machine's wall clock. It may be wrong by any amount, and may jump in both directions. */
export interface WallClock {
  /**
   * What to add to the node's monotonic time to get the wall clock's reading, as Unix time in ms. It changes only if
   * the clock is set or drifts.
   */
  offsetMs(): number
  /**
   * Only for a lone node in an application's tests: the time of its store, as integer Unix time in ms, in place of any
   * estimate. It stands still until the test advances it.
   */
  readonly testTimeMs?: number | undefined
}

/** A node's one estimate of the time, for all its partitions. `ClusterTime` implements this interface. */
export interface TimeEstimate extends Pick<WallClock, 'testTimeMs'> {
  /**
   * Whether enough members' clocks have been sampled to rule out that a minority of wrong clocks decides the estimate.
   * While this is false, `timeMs` is only a guess: a master must not log it, because logged time never goes back, and
   * writes that need the time have to wait.
   */
  readonly isKnown: boolean
  /**
   * The estimated cluster time at the local monotonic time `nowMs`, as integer Unix time in ms, from 0 to
   * `TIME_MS_MAX`. It can go backwards, if most members' clocks are set back.
   */
  timeMs(nowMs: number): number
}
