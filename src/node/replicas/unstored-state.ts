import type { MemberId, PartitionId } from '../../base/index.js'
import type { AppliedPosition } from './machine.js'

/**
 * A slave may have no free space for a snapshot. The master offers one again once its state shrinks below
 * this fraction of its peak size.
 */
const SHRUNK_SHARE = 3 / 4
/** The fractional parts of the first n multiples of this number are spread evenly between 0 and 1, for any n. */
const GOLDEN_RATIO = 0.618034
/** Successive members store a partition this share of the period apart. */
const MEMBER_SHARE = 1 / 20

/**
 * Keeps track of the changes that a replica has applied but not stored yet, and of the time at which they have to be
 * stored. Until they are stored, the log still contains them.
 */
export class UnstoredState {
  readonly #delayMs: number
  /** The moment within each period of `delayMs` at which changes are stored. */
  readonly #momentMs: number
  /** The log position of the last unstored change, or undefined if there is none. */
  #upTo: AppliedPosition | undefined
  #dueMs = Infinity
  /** The largest size of the state on the disk since it last shrank. */
  #largestBytes = 0

  /** @param delayMs how long a change may wait, in ms, so that it is stored in one batch with later ones */
  constructor(partition: PartitionId, member: MemberId, delayMs: number) {
    this.#delayMs = delayMs
    this.#momentMs = ((partition * GOLDEN_RATIO + member * MEMBER_SHARE) % 1) * delayMs
  }

  /**
   * The time at which the changes have to be stored. Infinity if there are no changes, or if the time is not set yet.
   */
  get dueMs(): number {
    return this.#dueMs
  }

  get isEmpty(): boolean {
    return this.#upTo === undefined
  }

  applied({ index, term }: AppliedPosition): void {
    this.#upTo = { index, term }
  }

  /**
   * Sets the time at which the changes have to be stored, if it is not set yet. Any further changes that are applied
   * before then join the same batch.
   */
  defer(nowMs: number): void {
    if (this.#dueMs === Infinity) this.#dueMs = this.#nextMs(nowMs)
  }

  /**
   * Called when the changes are being stored.
   * @returns the log position of the last change, or undefined if there is none
   */
  take(): AppliedPosition | undefined {
    const upTo = this.#upTo
    this.forget()
    return upTo
  }

  forget(): void {
    this.#upTo = undefined
    this.#dueMs = Infinity
  }

  /**
   * Whether the state has shrunk by more than a quarter. If so, slaves that had no free space for it may have enough
   * free space now.
   */
  hasShrunk(storedBytes: number): boolean {
    if (storedBytes > this.#largestBytes) this.#largestBytes = storedBytes
    if (storedBytes >= SHRUNK_SHARE * this.#largestBytes) return false
    this.#largestBytes = storedBytes
    return true
  }

  /**
   * Staggers the writes: each partition has its own offset within every period of `delayMs`. If all partitions stored
   * their changes at once, the node would be blocked for tens of ms. Members differ too, because nodes that were
   * started together have the same clock, and may share cores.
   */
  #nextMs(nowMs: number): number {
    const delayMs = this.#delayMs
    if (delayMs === 0) return nowMs
    return nowMs + delayMs - ((nowMs + delayMs - this.#momentMs) % delayMs)
  }
}
