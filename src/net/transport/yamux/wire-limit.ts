import { HELD_WINDOW_BYTES_MAX } from './frame-joiner.js'

/**
 * How much queueing delay the bytes in flight may add to a round trip, in ms. With a higher value, votes, heartbeats
 * and probes wait longer on a slow link. With a lower value, even a short stall of either node reduces the number of
 * bytes that may be in flight (`WireLimit`).
 */
const QUEUE_MS = 150
/**
 * The limit is lowered only if all measurements for this many ms have called for a lower one. A slow link delays every
 * round trip, but a busy node delays only some.
 */
const KEPT_MS = 1000

/**
 * Limits the bytes of one stream that are on the wire: passed to the socket, and not yet confirmed by a window update.
 * No message can overtake these bytes, whatever its priority. So the limit is what the link can carry in one round-trip
 * time plus `QUEUE_MS`. It is never below `HELD_WINDOW_BYTES_MAX`, because the receiver may hold back its window update
 * until it has received that many bytes.
 */
export class WireLimit {
  readonly #bytesMax: number
  #bytesAllowed = HELD_WINDOW_BYTES_MAX
  #supportedMs = -Infinity
  #bytes = 0
  /**
   * The current measurement. It begins when the limit is reached, and ends when all bytes that were then on the wire
   * are confirmed.
   */
  #sample: { readonly beganMs: number; readonly bytes: number; leftBytes: number } | undefined

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** The bytes that may be sent now. */
  get sendableBytes(): number {
    return Math.max(0, this.#bytesAllowed - this.#bytes)
  }

  sent(bytes: number): void {
    this.#bytes += bytes
  }

  /** To be called when data have to wait for the limit. */
  reached(nowMs: number): void {
    this.#sample ??= { beganMs: nowMs, bytes: this.#bytes, leftBytes: this.#bytes }
  }

  /** @returns whether this ends a measurement. The caller then has to call `adapt` */
  confirmed(bytes: number): boolean {
    this.#bytes = Math.max(0, this.#bytes - bytes)
    if (this.#sample === undefined) return false
    this.#sample.leftBytes -= bytes
    return this.#sample.leftBytes <= 0
  }

  /**
   * @param roundTripMs the time of a round trip on the idle link
   * @param isWaiting whether data still wait. If not, the limit is not lowered, because the receiver may have held back
   * its last confirmation.
   */
  adapt(roundTripMs: number, isWaiting: boolean, nowMs: number): void {
    if (this.#sample === undefined) return
    const { bytes, beganMs } = this.#sample
    this.#sample = undefined
    const carriedBytes = Math.floor((bytes * (roundTripMs + QUEUE_MS)) / Math.max(1, nowMs - beganMs))
    if (carriedBytes >= this.#bytesAllowed) this.#supportedMs = nowMs
    const bytesMin = isWaiting && nowMs - this.#supportedMs >= KEPT_MS ? HELD_WINDOW_BYTES_MAX : this.#bytesAllowed
    this.#bytesAllowed = Math.min(Math.max(carriedBytes, bytesMin), 2 * this.#bytesAllowed, this.#bytesMax)
  }
}
