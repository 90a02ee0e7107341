import { BUCKET_COUNT, DecodeError } from '../../../base/index.ts'
import type { BucketRange } from '../../../base/index.ts'
import { decodeScrubMarks, encodeScrubMarks, SCRUB_MARK_COUNT, scrubKey } from '../../../core/disk-format/index.ts'
import type { IntegrityContext } from '../context.ts'
import { DEFERRABLE, type Timer } from '../../timers.ts'

/** The pseudo-bucket under which the ledger tracks the node's own metadata: all records that belong to no bucket. */
export const OWN_RECORDS = BUCKET_COUNT

/** Bucket flag: the bucket has damage that no later scan has found repaired. */
export const DAMAGED = 1
/**
 * Bucket flag: the bucket's records are well-formed, but differ from those of another replica, or contradict the key
 * count stored for the bucket.
 */
export const DIFFERS = 2
/**
 * Bucket flag, only set together with `DIFFERS`: a majority of the replicas agrees on a hash of the bucket that is not
 * this replica's.
 */
export const OUTVOTED = 4
/**
 * Bucket flag: at the bucket's last scrub, too few replicas sent their hash of the bucket for a majority to confirm its
 * contents.
 */
export const UNCOMPARED = 8
/** Bucket flag: the bucket has not been scrubbed since it arrived on this node. */
export const UNREAD = 16

/** The minimum interval in ms between routine saves of the scrub's progress. A restart repeats the unsaved work. */
const STORE_EVERY_MS = 5000

/**
 * For each bucket, when this node last read it, and what was wrong with it. Times are monotonic. Only the record on
 * disk has wall-clock times, because no other clock survives a restart.
 */
export class ScrubLedger {
  readonly #node: IntegrityContext
  /** When each bucket was last scrubbed. NaN for a bucket without a replica on this node. */
  readonly #readMs = new Float64Array(SCRUB_MARK_COUNT).fill(NaN)
  readonly #flags = new Uint8Array(SCRUB_MARK_COUNT)
  /**
   * For each bucket, the time before which the scrubber does not read it again, so that a persistent fault does not
   * cause constant rescans. Not persisted.
   */
  readonly retryMs = new Float64Array(SCRUB_MARK_COUNT).fill(-Infinity)
  /** Runs while there are changes to store. */
  readonly #timer: Timer

  constructor(node: IntegrityContext) {
    this.#node = node
    const { boot, time, turn, options, timers } = node
    this.#timer = timers.add('store the scrub', () => this.#store())
    if (boot.scrub === undefined) return
    try {
      const timeMs = time.timeMs(turn.nowMs)
      for (const [at, mark] of decodeScrubMarks(boot.scrub).entries()) {
        // Treat a future timestamp as equally far in the past, so that a once-wrong clock cannot postpone the scrub.
        if (mark.timeMs !== 0) this.#readMs[at] = turn.nowMs - Math.abs(timeMs - mark.timeMs)
        this.#flags[at] = mark.flags
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      this.#readMs.fill(turn.nowMs - options.tuning.scrubIntervalMs)
      this.#flags.fill(UNREAD)
    }
  }

  readMs(at: number): number {
    return this.#readMs[at]!
  }

  holds(at: number): boolean {
    return !Number.isNaN(this.#readMs[at])
  }

  /** Whether the bucket `at` has any of these flags. */
  has(at: number, flags: number): boolean {
    return (this.#flags[at]! & flags) !== 0
  }

  /** The buckets in the range that have one of these flags. */
  bucketsWith(flags: number, { first, last }: BucketRange): number[] {
    const found: number[] = []
    for (let at: number = first; at <= last; at++) if (this.has(at, flags)) found.push(at)
    return found
  }

  /** Sets the flags of bucket `at` that `mask` selects to their values in `flags`. Other flags stay as they are. */
  set(at: number, mask: number, flags: number): void {
    const before = this.#flags[at]!
    const after = (before & ~mask) | flags
    if (after === before) return
    this.#flags[at] = after
    this.storeSoon(((before ^ after) & (DAMAGED | DIFFERS | OUTVOTED)) !== 0)
  }

  /**
   * Records that bucket `at` has arrived on this node with a new replica. Its data was verified during the transfer, so
   * the time until its next scrub counts from now.
   */
  recordArrival(at: number): void {
    this.#readMs[at] = this.#node.turn.nowMs
    this.#flags[at] = this.#flags[at]! | UNREAD
    if (this.#node.options.tuning.scrubIntervalMs > 0) this.storeSoon()
  }

  /** Records that the bucket `at` was scrubbed. @param beganMs when the scan's point-in-time view was taken */
  recordRead(at: number, beganMs: number): void {
    if (!(this.readMs(at) > beganMs)) this.#readMs[at] = beganMs
    this.set(at, UNREAD, 0)
    this.storeSoon()
  }

  forget(at: number): void {
    if (this.holds(at) && this.#node.options.tuning.scrubIntervalMs > 0) this.storeSoon()
    this.#readMs[at] = NaN
    this.retryMs[at] = -Infinity
    this.set(at, ~UNREAD, 0)
  }

  storeSoon(isUrgent = false): void {
    this.#timer.startBy(isUrgent ? -Infinity : this.#timer.firedMs + STORE_EVERY_MS, DEFERRABLE)
  }

  /** Adds the ledger to the next disk batch, unless it has not changed. */
  store(): void {
    if (this.#timer.dueMs !== Infinity) this.#store()
  }

  #store(): void {
    const { commit, time, turn } = this.#node
    this.#timer.stop()
    const offsetMs = time.timeMs(turn.nowMs) - turn.nowMs
    const marks = Array.from(this.#readMs, (readMs, at) => ({
      timeMs: this.holds(at) ? Math.max(1, Math.floor(readMs + offsetMs)) : 0,
      flags: this.#flags[at]!
    }))
    commit.put(scrubKey(), encodeScrubMarks(marks))
  }
}
