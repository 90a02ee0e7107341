import { encodeHeader, FLAG, TYPE, WINDOW_BYTES_MAX } from './yamux-frames.js'

/**
 * Yamux window updates are held back until they grant this many bytes in total. It is a quarter of the smallest window,
 * so a sender never has to wait for them.
 */
export const HELD_WINDOW_BYTES_MAX = 64 * 1024
/**
 * Yamux window updates are also flushed once this many streams have one pending. Most of those streams have probably
 * closed.
 */
const HELD_STREAMS_MAX = 64

/**
 * Batches the yamux window updates of one connection. libp2p's yamux responds to every data frame with an update. Sent
 * alone, an update costs both sides as much as a small frame does: a system call, the cipher and a wake-up. Even if it
 * is sent together with other frames, it costs the peer an event.
 */
export class WindowUpdateBatcher {
  /** The pending yamux window increments in bytes, by stream id. */
  #grants = new Map<number, number>()
  #bytes = 0

  /**
   * Whether the queued flow control window updates should be sent now, because they cover too many bytes or streams.
   */
  get areDue(): boolean {
    return this.#bytes >= HELD_WINDOW_BYTES_MAX || this.#grants.size >= HELD_STREAMS_MAX
  }

  /**
   * Queues a window update. @returns false if the stream's pending updates now exceed a window, which shows that the
   * peer ignores flow control
   */
  add(streamId: number, bytes: number): boolean {
    const heldBytes = (this.#grants.get(streamId) ?? 0) + bytes
    this.#grants.set(streamId, heldBytes)
    this.#bytes += bytes
    return heldBytes <= WINDOW_BYTES_MAX
  }

  /** Removes all updates, and returns one frame for each stream. */
  take(): Uint8Array[] {
    const frames: Uint8Array[] = []
    for (const [streamId, length] of this.#grants)
      frames.push(encodeHeader({ type: TYPE.windowUpdate, flags: FLAG.none, streamId, length }))
    this.#grants = new Map() // `clear` would allocate its new table in the old generation
    this.#bytes = 0
    return frames
  }
}
