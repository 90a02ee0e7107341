import type { Waiter } from '../../../base/index.ts'
import type { ConnectionPermit } from '../../access/index.ts'
import type { ResourceBudget } from '../../../ports/index.ts'

/** Each connection may hold this many bytes of replies, whatever the others hold. */
const ALLOWANCE_BYTES = 16 * 1024
/**
 * A reply of up to this size bypasses the reply budget, because its command was already charged more memory than that.
 */
const SMALL_REPLY_BYTES = 256
/**
 * While buffered replies use less than this fraction of their memory budget, any read may proceed. From there up to
 * `OLDEST_SHARE`, only the oldest read of each connection may, and only if its client has read all earlier replies.
 */
const ANY_SHARE = 1 / 2
const OLDEST_SHARE = 3 / 4
/** How often waiting reads look whether other connections have released bytes, in ms. */
const RECHECK_MS = 20

/** What a `ReplyBudget` needs from its connection's queue of replies. */
export interface ReplyOrder {
  /** Whether the reply to the command with sequence number `order` is the next to be sent. */
  isNext(order: number): boolean
  /**
   * Tells the connection that a read now waits for reply budget. The connection may need to keep reading input, because
   * a client that is blocked on sending never reads its replies.
   */
  changed(): void
}

/**
 * Bounds the memory of one connection's replies. A reply's size is unknown until the key is read, and replies complete
 * in any order but are sent in command order. So a read whose reply does not fit is discarded, and retried when there
 * is room. Part of the limit is reserved for replies that can be sent at once; otherwise the budget could deadlock.
 */
export class ReplyBudget {
  readonly #shared: ResourceBudget
  readonly #permit: ConnectionPermit
  readonly #waitMsMax: number
  readonly #replies: ReplyOrder
  #heldBytes = 0
  #waiting: Array<{
    readonly order: number
    readonly bytes: number
    readonly waiter: Waiter
    readonly sinceMs: number
  }> = []
  /** The sequence number of the last command whose read has waited longer than `waitMsMax` for the reply budget. */
  #overdueOrder = -1
  /** The reply bytes reserved for each read that is being retried because its reply did not fit the budget. */
  readonly #reserved = new Map<Waiter, number>()
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  /**
   * @param waitMsMax how long, in ms, the read whose reply must be sent next waits for other clients to free memory.
   * After that, the read gets memory if any is left under the hard limit, and otherwise fails
   */
  constructor(shared: ResourceBudget, permit: ConnectionPermit, waitMsMax: number, replies: ReplyOrder) {
    this.#permit = permit
    this.#waitMsMax = waitMsMax
    this.#shared = shared
    this.#replies = replies
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0
  }

  /**
   * Whether the memory budget for unsent replies has room for another `bytes` bytes of the reply to the command with
   * sequence number `order`.
   */
  admits(order: number, bytes: number): boolean {
    const { held: heldBytes, max: bytesMax } = this.#shared
    if (this.#heldBytes + bytes <= ALLOWANCE_BYTES || heldBytes + bytes <= ANY_SHARE * bytesMax || this.#isClosed)
      return true
    if (this.#shared.hasReserve(this.#permit.client, bytes)) return true
    // Admits the read whose reply is the next to be sent. It is admitted even if its connection already holds more than
    // `ALLOWANCE_BYTES`; otherwise a multi-part reply would wait forever for the memory of its own earlier parts.
    // `canKeep` still enforces the hard limit.
    return (
      this.#replies.isNext(order) &&
      (heldBytes < OLDEST_SHARE * bytesMax || this.#heldBytes > ALLOWANCE_BYTES || order === this.#overdueOrder)
    )
  }

  /**
   * Whether a reply of `bytes` can be kept within the hard memory limit for replies. That limit applies to a read that
   * cannot be discarded and retried later.
   */
  canKeep(bytes: number): boolean {
    return (
      bytes <= SMALL_REPLY_BYTES ||
      this.#heldBytes + bytes <= ALLOWANCE_BYTES ||
      this.#shared.held < this.#shared.max ||
      this.#shared.hasReserve(this.#permit.client, bytes)
    )
  }

  /**
   * Whether a reply is too large ever to fit the memory budget for replies, so that a retry is pointless. The threshold
   * is below the budget's limit, because other connections nearly always use part of the budget.
   */
  isTooLarge(heldBytes: number): boolean {
    return heldBytes >= OLDEST_SHARE * this.#shared.max
  }

  /** Charges `bytes` of replies to the budget, or releases them if the number is negative. */
  hold(bytes: number): void {
    this.#heldBytes += bytes
    this.#permit.hold(this.#shared, bytes)
  }

  /**
   * Suspends a read until the memory budget for replies has room for its reply of `bytes`. Once resumed, `waiter` must
   * call `onAttemptEnded` after its read.
   */
  wait(order: number, bytes: number, waiter: Waiter): void {
    if (this.#waiting.push({ order, bytes, waiter, sinceMs: performance.now() }) === 1) this.#replies.changed()
    this.#recheckLater()
  }

  onAttemptEnded(waiter: Waiter): void {
    if (this.#reserved.size === 0) return
    this.hold(-(this.#reserved.get(waiter) ?? 0))
    this.#reserved.delete(waiter)
  }

  /** To be called when replies have been sent. Resumes the reads that fit now, oldest first. */
  wake(): void {
    if (this.#waiting.length === 0) return
    const waiting = this.#waiting.sort((a, b) => a.order - b.order)
    this.#waiting = []
    for (const [at, { order, bytes, waiter, sinceMs }] of waiting.entries()) {
      if (at === 0 && performance.now() - sinceMs >= this.#waitMsMax) this.#overdueOrder = order
      if (!this.admits(order, bytes)) {
        this.#waiting.push(...waiting.slice(at))
        return this.#recheckLater()
      }
      this.#reserved.set(waiter, bytes)
      this.hold(bytes)
      waiter.resume()
    }
  }

  /**
   * Whether this read was resumed after waiting for the budget, so that the bytes for its reply are already reserved.
   */
  isReserved(waiter: Waiter): boolean {
    return this.#reserved.has(waiter)
  }

  /** Call when the client has disconnected. Its commands still run, but their replies are dropped at once. */
  close(): void {
    this.#isClosed = true
    this.wake()
  }

  #recheckLater(): void {
    if (this.#timer !== undefined) return
    this.#timer = setTimeout(() => {
      this.#timer = undefined
      this.wake()
    }, RECHECK_MS)
  }
}
