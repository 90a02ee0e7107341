/**
 * The time at which the leader began one numbered round of heartbeats to its followers. Kept only for rounds begun with
 * `beginTimed`, and only for `rememberMs`.
 */
interface Checkpoint {
  readonly round: number
  readonly beganMs: number
}

/**
 * Numbers a leader's rounds of messages in one term. Each append carries the number of its round. Followers echo that
 * number in their replies, which proves that they were in the leader's term at some time after the round began. Read
 * indexes and check-quorum need this proof. The arrival time of a reply proves nothing, because the reply may have been
 * delayed (thesis sections 6.2, 6.4).
 */
export class HeartbeatRoundCounter {
  #newest = 0
  readonly #checkpoints: Checkpoint[] = []
  readonly #rememberMs: number

  /** @param rememberMs how long the time at which each numbered heartbeat round began is remembered, in ms */
  constructor(rememberMs: number) {
    this.#rememberMs = rememberMs
  }

  get newest(): number {
    return this.#newest
  }

  begin(): number {
    return ++this.#newest
  }

  /** Begins a new heartbeat round, stores its start time for `beganMs`, and returns its number. */
  beginTimed(nowMs: number): number {
    const round = this.begin()
    const checkpoints = this.#checkpoints
    checkpoints.push({ round, beganMs: nowMs })
    while (checkpoints.length > 1 && checkpoints[0]!.beganMs < nowMs - this.#rememberMs) checkpoints.shift()
    return round
  }

  /**
   * Whether the start time of heartbeat round `round` is known exactly: the round was begun with `beginTimed`, and its
   * time is still remembered.
   */
  isTimed(round: number): boolean {
    return this.#checkpointOf(round)?.round === round
  }

  /**
   * The time at which heartbeat round `round` began. Start times are stored only for some rounds. For any other round,
   * returns the stored start of the last round before it, or -Infinity if that is no longer known either.
   */
  beganMs(round: number): number {
    return this.#checkpointOf(round)?.beganMs ?? -Infinity
  }

  #checkpointOf(round: number): Checkpoint | undefined {
    return this.#checkpoints.findLast((checkpoint) => checkpoint.round <= round)
  }
}
