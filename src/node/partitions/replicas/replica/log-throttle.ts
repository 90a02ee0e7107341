import type { LogIndex, MemberId } from '../../../../base/index.ts'

/**
 * Client writes are throttled while the Raft log is too large. After they have waited for this many ms, one log entry
 * is let through. With a higher value, slaves catch up even if clients want to write more; with a lower one, clients
 * wait less.
 */
export const WAIT_MS_MAX = 1000
/**
 * Writes stop waiting for a slave that has made no progress in any partition for this many ms, since it may never catch
 * up.
 */
const STALL_MS = 2 * WAIT_MS_MAX
/**
 * A partition's client writes are throttled while a lagging slave catches up. Partitions share the network link to that
 * slave, so throttling continues even without progress in this partition, as long as the slave makes progress in
 * others. It ends once this partition has made no progress for this many ms.
 */
const TURN_MS_MAX = 30_000
/**
 * Writes are held back once the log exceeds a threshold, given as a share of the log's maximum size. While a snapshot
 * is sent to a slave, the threshold rises with the bytes sent, from `SHARE_BEFORE` to `SHARE_AFTER`. If no snapshot is
 * being sent, the threshold is `SHARE_AFTER`. The space above the threshold is needed because writes that are held back
 * are still let through after `WAIT_MS_MAX`.
 */
const SHARE_BEFORE = 0.25
const SHARE_AFTER = 0.9

/** How much of a snapshot has been sent to a slave. */
export interface SnapshotProgress {
  /** The approximate size of the whole snapshot. */
  readonly sizeBytes: number
  sentBytes: number
}

/** The size of the entries that slaves still need, and its limit. */
export interface NeededLog {
  readonly bytes: number
  /** Once `bytes` reaches this limit, entries may be dropped even if slaves still need them. */
  readonly bytesMax: number
  /** Slaves still need the log entries after this index. */
  readonly neededIndex: LogIndex
  /** The slave that is furthest behind. */
  readonly slave: MemberId
}

/**
 * Slows down clients' writes while slaves catch up, so that the master's log can keep the entries that these slaves
 * need. If the log dropped such entries while a slave received a snapshot, that slave would need another snapshot
 * immediately afterwards, and so on indefinitely. Entries that slaves need are dropped only if the log reaches its
 * maximum size in spite of this.
 */
export class LogThrottle {
  readonly #snapshots = new Map<MemberId, SnapshotProgress>()
  readonly #slaveProgressMs: Map<MemberId, number>
  /**
   * A value that changes whenever the lagging slaves make progress in catching up. Undefined until slaves are first
   * seen to lag.
   */
  #progress: number | undefined
  #progressMs = -Infinity
  /** The slave for which `holds` was last called. */
  #slave: MemberId | undefined
  /**
   * The time since which this throttle has been holding back writes. It is reset to Infinity whenever writes are
   * proposed to the log again (`proposed()`).
   */
  #heldMs = Infinity

  /**
   * @param slaveProgressMs shared by all logs of a node: for each lagging slave, the time at which it last made
   * progress in any of them
   */
  constructor(slaveProgressMs: Map<MemberId, number>) {
    this.#slaveProgressMs = slaveProgressMs
  }

  /**
   * Records that a snapshot of about `sizeBytes` bytes begins.
   * @returns an object in which the caller counts the bytes sent, or undefined if a snapshot is already being sent to
   * this slave
   */
  begin(to: MemberId, sizeBytes: number): SnapshotProgress | undefined {
    if (this.#snapshots.has(to)) return undefined
    const snapshot = { sizeBytes, sentBytes: 0 }
    this.#snapshots.set(to, snapshot)
    return snapshot
  }

  /** To be called when the transfer of the snapshot to this slave has ended, successfully or not. */
  end(to: MemberId): void {
    this.#snapshots.delete(to)
  }

  /**
   * To be called when clients' writes have been appended to the log. Resets the timer that limits how long this
   * throttle may hold writes back.
   */
  proposed(): void {
    this.#heldMs = Infinity
  }

  /** To be called when the log no longer has to keep extra entries for any slave that responds to the master. */
  lagEnded(): void {
    this.#progress = undefined
  }

  /** To be called when the lagging slaves have caught up. They then do not count as stalled when they lag again. */
  caughtUp(): void {
    if (this.#slave !== undefined) this.#slaveProgressMs.delete(this.#slave)
    this.#slave = undefined
  }

  /** Whether clients' next writes have to wait for slaves that are catching up. */
  holds({ bytes, bytesMax, neededIndex, slave }: NeededLog, nowMs: number): boolean {
    let sentShare = 1
    let progress: number = neededIndex
    for (const { sizeBytes, sentBytes } of this.#snapshots.values()) {
      sentShare = Math.min(sentShare, sentBytes / Math.max(1, sizeBytes))
      progress += sentBytes
    }
    if (progress !== this.#progress) {
      // When a slave starts to lag, count that as progress, so that writes wait for the slave at first. But update the
      // slave's last-progress time, which all partitions share, only if that time is at least `TURN_MS_MAX` old.
      // Otherwise a slave whose disk hangs would delay writes anew in every partition in which it starts to lag.
      for (const [member, atMs] of this.#slaveProgressMs)
        if (nowMs - atMs >= TURN_MS_MAX) this.#slaveProgressMs.delete(member)
      if (this.#progress !== undefined) this.#slaveProgressMs.set(slave, nowMs)
      this.#progress = progress
      this.#progressMs = nowMs
    }
    if (!this.#slaveProgressMs.has(slave)) this.#slaveProgressMs.set(slave, nowMs)
    this.#slave = slave
    const isAhead = bytes > bytesMax * (SHARE_BEFORE + (SHARE_AFTER - SHARE_BEFORE) * sentShare)
    const isCatchingUp =
      nowMs - (this.#slaveProgressMs.get(slave) ?? -Infinity) < STALL_MS && nowMs - this.#progressMs < TURN_MS_MAX
    if (!isAhead || !isCatchingUp) return false
    this.#heldMs = Math.min(this.#heldMs, nowMs)
    return nowMs - this.#heldMs < WAIT_MS_MAX
  }
}
