import type { Stream } from '@libp2p/interface'
import { toError } from './errors.ts'
import type { Chunks } from './frame-decoder.ts'

/**
 * Async iteration over a libp2p stream buffers without limit (`docs/internals/measurements.md`, "Back-pressure on
 * streams"). So the transport reads by `message` events, and pauses the stream itself.
 */

/**
 * Maximum bytes passed to the muxer in one send. Together with the muxer's 12-byte header and the authentication tag,
 * they fill exactly one message of the Noise encryption protocol.
 * A higher value would need two Noise messages; a lower one costs throughput
 * (`docs/internals/measurements.md`, "Message batching").
 */
export const CHUNK_BYTES = 65_519 - 12
/** Number of unsent bytes that a stream may hold before a writer waits. */
const UNSENT_BYTES_MAX = 64 * 1024
/** A reader pauses its stream once it has buffered more than this many bytes. */
const READ_HIGH_BYTES = 256 * 1024
/**
 * A reader pauses its stream once it has buffered this many chunks, however small, because even a chunk of one byte
 * takes some 300 bytes of memory.
 */
const READ_HIGH_CHUNKS = 256
/** A reader resumes its paused stream once its buffer has shrunk to this many bytes and chunks. */
const READ_LOW_BYTES = 64 * 1024
const READ_LOW_CHUNKS = 4

/**
 * Whether a writer should wait for the stream's `drain` event before sending more. A writer that passes 0 as
 * `unsentBytesMax` should wait for the `idle` event instead, which means that all bytes are sent.
 */
export const isFull = (stream: Stream, unsentBytesMax = UNSENT_BYTES_MAX): boolean =>
  stream.writableNeedsDrain || stream.writeBufferLength > unsentBytesMax

/**
 * An it-pipe source that reads a stream only on demand, and buffers at most about `READ_HIGH_BYTES` plus the stream's
 * window. It listens as soon as it is created, so that no data accumulate in the stream before the first read. Call
 * `detach` when done.
 */
export class StreamSource implements AsyncIterable<Chunks> {
  readonly #stream: Stream
  readonly #chunks: Array<Chunks & { readonly byteLength: number }> = []
  #bytes = 0
  /** The writer has closed its end, so no more data will follow. */
  #ended = false
  #error: Error | undefined
  #wake: (() => void) | undefined

  constructor(stream: Stream) {
    this.#stream = stream
    stream.addEventListener('message', this.#onMessage)
    stream.addEventListener('remoteCloseWrite', this.#onEnd)
    stream.addEventListener('close', this.#onClose)
    if (stream.status !== 'open') this.#error = new Error('the stream closed')
    else if (stream.remoteWriteStatus === 'closed') this.#ended = true
  }

  detach(): void {
    this.#stream.removeEventListener('message', this.#onMessage)
    this.#stream.removeEventListener('remoteCloseWrite', this.#onEnd)
    this.#stream.removeEventListener('close', this.#onClose)
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Chunks, void, undefined> {
    const stream = this.#stream
    for (;;) {
      for (let chunk = this.#chunks.shift(); chunk !== undefined; chunk = this.#chunks.shift()) {
        this.#bytes -= chunk.byteLength
        yield chunk
        if (this.#bytes <= READ_LOW_BYTES && this.#chunks.length <= READ_LOW_CHUNKS && stream.readStatus === 'paused')
          this.#resume()
      }
      if (stream.readStatus === 'paused') {
        this.#resume()
        continue
      }
      if (this.#error !== undefined) throw this.#error
      if (this.#ended && stream.readBufferLength === 0) return
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }

  readonly #onMessage = (event: { readonly data: Chunks & { readonly byteLength: number } }): void => {
    this.#chunks.push(event.data)
    this.#bytes += event.data.byteLength
    this.#pauseIfFull()
    this.#notify()
  }

  readonly #onEnd = (): void => {
    this.#ended = true
    this.#notify()
  }

  readonly #onClose = (event: { readonly error?: Error }): void => {
    // When a connection ends, its streams close without an error. So the data is complete only if the sender closed its
    // end of the stream before that.
    if (event.error !== undefined || !this.#ended)
      this.#error = event.error ?? new Error('the connection closed before the end')
    this.#notify()
  }

  #pauseIfFull(): void {
    if (
      (this.#bytes > READ_HIGH_BYTES || this.#chunks.length >= READ_HIGH_CHUNKS) &&
      this.#stream.readStatus === 'readable'
    )
      this.#stream.pause()
  }

  #resume(): void {
    try {
      this.#stream.resume()
    } catch (error) {
      this.#error ??= toError(error)
    }
  }

  #notify(): void {
    const wake = this.#wake
    this.#wake = undefined
    wake?.()
  }
}
