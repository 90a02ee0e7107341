import { UNTRUSTED_FRAME_SIZE_BYTES_MAX } from '../../../protocols/index.ts'
import { FRAME_LENGTH_BYTES } from '../../ports/index.ts'

/**
 * By default, a long frame's buffer starts with this size and doubles as bytes arrive, so a forged length cannot force
 * a large allocation.
 */
const FIRST_ALLOCATION_BYTES = 64 * 1024

/** Bytes as a stream delivers them: one chunk, or a list of chunks. */
export type Chunks = Uint8Array | Iterable<Uint8Array>

/** Receives one decoded frame, which may share its memory with the received chunk. */
type OnFrame = (payload: Uint8Array) => void

/**
 * Copies bytes into an unpooled buffer. A buffer from Node's pool would keep 8 KiB alive for as long as it is used, for
 * example by a log entry.
 */
export function copyUnpooled(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length)
  copy.set(bytes)
  return copy
}

/** A peer announced a frame above the limit: its stream cannot be read any further. */
export class FrameTooLongError extends Error {
  override readonly name = 'FrameTooLongError'

  constructor(frameBytes: number, frameBytesMax: number) {
    super(`a frame of ${frameBytes} bytes was announced, at most ${frameBytesMax} are allowed`)
  }
}

/**
 * Splits a stream into frames: a big-endian u32 length, then that many bytes. A frame within one chunk is passed on
 * without copying. A frame that spans chunks is copied to a buffer, or skipped if it is longer than
 * `UNTRUSTED_FRAME_SIZE_BYTES_MAX` and the `allows` callback rejects it.
 */
export class FrameDecoder {
  readonly #frameBytesMax: number
  /** How many bytes of the length prefix have arrived. */
  #lengthBytes = 0
  #length = 0
  /** The buffer of the current frame, and how many bytes of that frame have arrived. */
  #gathered: Buffer | undefined
  #gatheredBytes = 0
  readonly #allows: (frameBytes: number) => boolean
  readonly #firstAllocationBytes: number
  #skips = false

  /**
   * @param allows called at the start of a frame that spans chunks and exceeds the size limit for untrusted peers;
   * returns false to skip it
   * @param firstAllocationBytes frames up to this size get their whole buffer with their first byte, and so are copied
   * only once
   */
  constructor(
    frameBytesMax: number,
    allows: (frameBytes: number) => boolean = () => true,
    firstAllocationBytes = FIRST_ALLOCATION_BYTES
  ) {
    this.#firstAllocationBytes = firstAllocationBytes
    this.#frameBytesMax = frameBytesMax
    this.#allows = allows
  }

  /** Whether the stream is between two frames. */
  get atBoundary(): boolean {
    return this.#lengthBytes === 0
  }

  /**
   * Consumes received bytes, and calls `onFrame` for each frame that they complete.
   * @throws {FrameTooLongError} after which the decoder can no longer be used
   */
  push(data: Chunks, onFrame: OnFrame): void {
    if (data instanceof Uint8Array) this.#pushChunk(data, onFrame)
    else for (const chunk of data) this.#pushChunk(chunk, onFrame)
  }

  #pushChunk(chunk: Uint8Array, onFrame: OnFrame): void {
    let at = 0
    while (at < chunk.length) {
      if (this.#lengthBytes < FRAME_LENGTH_BYTES) {
        at = this.#readLength(chunk, at)
        if (at === chunk.length) break // no buffer is allocated yet: the whole frame may come in the next chunk
      }
      if (this.#gatheredBytes === 0 && chunk.length - at >= this.#length) {
        const payload = chunk.subarray(at, at + this.#length)
        at += this.#length
        this.#lengthBytes = 0
        onFrame(payload)
      } else {
        const bytes = chunk.subarray(at, at + this.#length - this.#gatheredBytes)
        at += bytes.length
        if (this.#gatheredBytes === 0)
          this.#skips = this.#length > UNTRUSTED_FRAME_SIZE_BYTES_MAX && !this.#allows(this.#length)
        if (!this.#skips) this.#gather(bytes)
        this.#gatheredBytes += bytes.length
        if (this.#gatheredBytes < this.#length) return
        const payload = this.#gathered
        this.#gathered = undefined
        this.#gatheredBytes = 0
        this.#lengthBytes = 0
        if (payload !== undefined) onFrame(payload)
      }
    }
    // Deliver an empty frame whose length prefix ends exactly at the end of the chunk.
    if (this.#lengthBytes === FRAME_LENGTH_BYTES && this.#length === 0) {
      this.#lengthBytes = 0
      onFrame(chunk.subarray(chunk.length))
    }
  }

  #readLength(chunk: Uint8Array, at: number): number {
    if (this.#lengthBytes === 0) this.#length = 0
    while (this.#lengthBytes < FRAME_LENGTH_BYTES && at < chunk.length) {
      this.#length = this.#length * 256 + (chunk[at++] ?? 0)
      this.#lengthBytes++
    }
    if (this.#lengthBytes === FRAME_LENGTH_BYTES && this.#length > this.#frameBytesMax) {
      throw new FrameTooLongError(this.#length, this.#frameBytesMax)
    }
    return at
  }

  #gather(bytes: Uint8Array): void {
    const needed = this.#gatheredBytes + bytes.length
    if (this.#gathered === undefined || this.#gathered.length < needed) {
      const grown = Buffer.allocUnsafeSlow(
        Math.min(this.#length, Math.max(needed, 2 * this.#gatheredBytes, this.#firstAllocationBytes))
      )
      this.#gathered?.copy(grown, 0, 0, this.#gatheredBytes)
      this.#gathered = grown
    }
    this.#gathered.set(bytes, this.#gatheredBytes)
  }
}

/** An it-pipe transform from a trusted peer's chunks to frames. @throws {Error} if a frame is too long or incomplete */
export function decodeFrames(
  frameBytesMax: number
): (source: AsyncIterable<Chunks>) => AsyncGenerator<Uint8Array, void, undefined> {
  return async function* (source) {
    const decoder = new FrameDecoder(frameBytesMax, undefined, frameBytesMax)
    for await (const data of source) {
      const frames: Uint8Array[] = []
      decoder.push(data, (payload) => {
        frames.push(payload)
      })
      yield* frames
    }
    if (!decoder.atBoundary) throw new Error('the stream ended inside a frame')
  }
}
