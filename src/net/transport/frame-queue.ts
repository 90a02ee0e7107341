import { concatBytes } from '../../base/index.ts'
import type { ByteParts, Bytes } from '../../base/index.ts'
import { FRAME_LENGTH_BYTES } from '../../ports/index.ts'

/** The least number of consumed slots at which the array is compacted. */
const COMPACT_AT = 1024

/**
 * A queue of frames waiting to be sent on one stream. It tracks how much of the first frame was already sent. `take`
 * returns many frames at once, or a chunk of a long one, so that no frame fills the stream multiplexer's buffer. It
 * copies nothing.
 */
export class FrameQueue {
  /** The queued frames. Those that `take` has consumed are replaced by undefined, so that their memory can be freed. */
  #frames: Array<Bytes | undefined> = []
  #head = 0
  /** Bytes of the first frame, including its length prefix, that were already taken. */
  #headTaken = 0
  #bytes = 0

  /** Number of queued frames that `take` has not completely returned yet. */
  get count(): number {
    return this.#frames.length - this.#head
  }

  /** Number of queued bytes that `take` has not returned yet, including length prefixes. */
  get bytes(): number {
    return this.#bytes
  }

  /** Appends a frame to the queue. The frame is not copied, so the caller must not change it. */
  push(frame: Bytes): void {
    this.#frames.push(frame)
    this.#bytes += FRAME_LENGTH_BYTES + frame.length
  }

  /**
   * Drops the oldest frame whose sending has not begun. Frames that `keeps` selects are dropped only if there are no
   * others. Returns false if no frame can be dropped.
   */
  dropOldest(keeps: (frame: Uint8Array) => boolean = () => false): boolean {
    const first = this.#headTaken === 0 ? this.#head : this.#head + 1
    const other = this.#frames.findIndex(
      (frame, index) => index >= first && frame !== undefined && !keeps(concatBytes(frame))
    )
    const index = other === -1 ? first : other
    const frame = this.#frames[index]
    if (frame === undefined) return false
    this.#bytes -= FRAME_LENGTH_BYTES + frame.length
    if (index === this.#head) this.#advance()
    else this.#frames.splice(index, 1)
    return true
  }

  /** Returns the number of dropped frames. */
  clear(): number {
    const { count } = this
    this.#frames = []
    this.#head = 0
    this.#headTaken = 0
    this.#bytes = 0
    return count
  }

  /**
   * To be called when the stream has ended. A frame that was only partly sent will be sent again from its beginning.
   */
  rewind(): void {
    this.#bytes += this.#headTaken
    this.#headTaken = 0
  }

  /**
   * Returns the next bytes to send: complete frames if they fit, otherwise a chunk of the first frame. The result has
   * at most `bytesMax` bytes, and `bytesMax` must be greater than 4.
   */
  take(bytesMax: number): ByteParts {
    const parts: Uint8Array[] = []
    let size = 0
    for (let frame = this.#frames[this.#head]; frame !== undefined; frame = this.#frames[this.#head]) {
      const { length } = frame
      const start = this.#headTaken
      const rest = FRAME_LENGTH_BYTES + length - start
      if (size > 0 && size + rest > bytesMax) break
      if (start === 0) parts.push(Uint8Array.of(length >>> 24, length >>> 16, length >>> 8, length))
      this.#headTaken += Math.min(rest, bytesMax)
      addRange(parts, frame, Math.max(0, start - FRAME_LENGTH_BYTES), this.#headTaken - FRAME_LENGTH_BYTES)
      size += this.#headTaken - start
      if (rest <= bytesMax) this.#advance()
    }
    this.#bytes -= size
    return { parts, length: size }
  }

  #advance(): void {
    this.#frames[this.#head++] = undefined
    this.#headTaken = 0
    if (this.#head === this.#frames.length) {
      this.#frames = []
      this.#head = 0
    } else if (this.#head >= COMPACT_AT && this.#head * 2 >= this.#frames.length) {
      this.#frames = this.#frames.slice(this.#head)
      this.#head = 0
    }
  }
}

/** Adds views of a frame's bytes from `start` up to `end` to `parts`. */
function addRange(parts: Uint8Array[], frame: Bytes, start: number, end: number): void {
  let at = 0
  for (const part of frame instanceof Uint8Array ? [frame] : frame.parts) {
    if (at >= end) return
    if (at >= start && at + part.length <= end) parts.push(part)
    else if (at + part.length > start) parts.push(part.subarray(Math.max(0, start - at), end - at))
    at += part.length
  }
}
