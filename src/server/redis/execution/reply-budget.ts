import type { Waiter } from '../../../base/index.js'
import type { ConnectionPermit } from '../../access/index.js'
import type { ResourceBudget } from '../../../ports/index.js'

/** Each connection may hold this many bytes of replies, whatever the others hold. */
const ALLOWANCE_BYTES = 16 * 1024
/** A reply of up to this size is always kept. Its command was already charged more than that. */
const SMALL_REPLY_BYTES = 256
/**
 * While replies take less than this share of their budget, any read may proceed. Below `OLDEST_SHARE`, only each
 * connection's oldest read may, if its client has read all earlier replies.
 */
const ANY_SHARE = 1 / 2
const OLDEST_SHARE = 3 / 4
/** How often waiting reads look whether other connections have released bytes, in ms. */
const RECHECK_MS = 20

/** The order of a connection's replies. */
export interface ReplyOrder {
  /** Whether nothing has to be sent before the reply to this command. */
  isNext(order: number): boolean
  /**
   * Tells the connection that `hasWaiting` has become true. It may have to read ahead now, or its client would never
   * get to reading.
   */
  changed(): void
}

/**
 * Bounds the memory of one connection's replies. The size of a reply is not known before the key is read, and replies
 * come in any order but leave in that of their commands. So a read whose reply does not fit is dropped, and done again
 * when that size fits. Part of the limit is reserved for the replies that can be sent at once, without
 * which nothing would ever be released.
 */
export class ReplyBudget {
  /** The reply budget that all connections share. */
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
  /** The sequence number of the last command that has waited for too long. */
  #overdueOrder = -1
  /** The bytes that are set aside for reads that are being done again. */
  readonly #reserved = new Map<Waiter, number>()
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  /**
   * @param waitMsMax after this many ms, a read whose reply is next stops waiting for other clients. It gets what
   * is left, or an error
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

  /** Whether a read waits for the budget. */
  get hasWaiting(): boolean {
    return this.#waiting.length > 0
  }

  /** Whether this many more bytes of the reply to a command fit. */
  admits(order: number, bytes: number): boolean {
    const { held: heldBytes, max: bytesMax } = this.#shared
    if (this.#heldBytes + bytes <= ALLOWANCE_BYTES || heldBytes + bytes <= ANY_SHARE * bytesMax || this.#isClosed)
      return true
    if (this.#shared.hasReserve(this.#permit.client, bytes)) return true
    // The read whose reply is next also proceeds if its connection holds more than a few small replies, because a
    // multi-part reply must not wait for its own bytes. It continues until `canKeep` rejects a part.
    return (
      this.#replies.isNext(order) &&
      (heldBytes < OLDEST_SHARE * bytesMax || this.#heldBytes > ALLOWANCE_BYTES || order === this.#overdueOrder)
    )
  }

  /** Whether this many more bytes fit under the hard limit, which applies to a read that cannot be postponed. */
  canKeep(bytes: number): boolean {
    return (
      bytes <= SMALL_REPLY_BYTES ||
      this.#heldBytes + bytes <= ALLOWANCE_BYTES ||
      this.#shared.held < this.#shared.max ||
      this.#shared.hasReserve(this.#permit.client, bytes)
    )
  }

  /**
   * Whether a reply that `canKeep` has rejected at this size is itself the cause, so that a retry would fail too. Other
   * connections nearly always hold something, so the threshold is below the limit.
   */
  isTooLarge(heldBytes: number): boolean {
    return heldBytes >= OLDEST_SHARE * this.#shared.max
  }

  /** Counts bytes, or stops counting them if the number is negative. */
  hold(bytes: number): void {
    this.#heldBytes += bytes
    this.#permit.hold(this.#shared, bytes)
  }

  /** Resumes `waiter` once `admits` holds. It must then call `onAttemptEnded` when its read has ended. */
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

  /** Whether this read was resumed, and so has its bytes reserved. */
  isReserved(waiter: Waiter): boolean {
    return this.#reserved.has(waiter)
  }

  /** The client is gone. Its commands continue, and their replies are dropped at once. */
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
