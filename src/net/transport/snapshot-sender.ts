import { pipe } from 'it-pipe'
import type { Stream } from '@libp2p/interface'
import { FRAME_LENGTH_BYTES } from '../../ports/index.ts'
import { CHUNK_BYTES } from './backpressure.ts'
import { SNAPSHOT_FRAME_SIZE_BYTES_MAX } from '../../../protocols/snapshot/index.ts'
import { toError } from './errors.ts'
import { ChunkWriter } from './snapshot-sink.ts'
import type { WriteScheduler } from './write-scheduler.ts'

/**
 * How a snapshot stream ends: the sender closes its writing end after the last frame. The receiver responds with one
 * byte, followed by the reason in case of an error, and closes its own end. If the stream ends without a response, the
 * sender treats the transfer as failed.
 */
export const RESPONSE_OK = 0
export const RESPONSE_FAILED = 1
/** Maximum UTF-8 bytes of the error text with which a receiver rejects a snapshot. Longer texts are truncated. */
export const REASON_BYTES_MAX = 512

/**
 * Sends frames over a fresh stream with back-pressure and resolves once the receiver has confirmed the end.
 * @throws {Error} if either side aborted, with the receiver's reason if it gave one; the stream is then reset, and
 * `frames` is closed
 */
export async function sendSnapshot(
  stream: Stream,
  frames: AsyncIterable<Uint8Array>,
  writeScheduler: WriteScheduler,
  stallMs: number
): Promise<void> {
  const response = new SnapshotAckReader(stream)
  using watchdog = setTimeout(() => stream.abort(new Error(`no progress for ${stallMs} ms`)), stallMs).unref()
  try {
    const sent = pipe(
      frames,
      (source) => lengthPrefixed(source, () => watchdog.refresh()),
      (chunks) => new ChunkWriter(stream, writeScheduler).sendAll(chunks, stallMs)
    )
    // A response that arrives before the last frame was sent is a rejection. Fail with its reason, which says more than
    // the error from the stream reset that follows.
    await Promise.race([sent, response.received.then(() => sent)])
    watchdog.refresh()
    await response.received
  } catch (error) {
    const failure = response.reason ?? toError(error)
    stream.abort(failure)
    throw failure
  }
}

/** Prefixes each frame with its length, and fills every chunk but the last, because each has a high fixed cost. */
async function* lengthPrefixed(source: AsyncIterable<Uint8Array>, onProgress: () => void): AsyncGenerator<Uint8Array> {
  let chunk = Buffer.allocUnsafe(CHUNK_BYTES)
  let filledBytes = 0
  for await (const frame of source) {
    if (frame.length > SNAPSHOT_FRAME_SIZE_BYTES_MAX) {
      throw new Error(
        `a snapshot frame of ${frame.length} bytes was produced, at most ${SNAPSHOT_FRAME_SIZE_BYTES_MAX} are allowed`
      )
    }
    onProgress()
    const prefix = Buffer.allocUnsafe(FRAME_LENGTH_BYTES)
    prefix.writeUInt32BE(frame.length)
    for (let rest of [prefix, frame]) {
      while (filledBytes + rest.length >= CHUNK_BYTES) {
        const part = rest.subarray(0, CHUNK_BYTES - filledBytes)
        if (filledBytes === 0) yield part
        else {
          chunk.set(part, filledBytes)
          yield chunk
          chunk = Buffer.allocUnsafe(CHUNK_BYTES)
        }
        onProgress()
        filledBytes = 0
        rest = rest.subarray(part.length)
      }
      chunk.set(rest, filledBytes)
      filledBytes += rest.length
    }
  }
  if (filledBytes > 0) yield chunk.subarray(0, filledBytes)
}

/** Reads the receiver's response, which comes at the end of the snapshot, or earlier if there is an error. */
class SnapshotAckReader {
  /** Resolves once the receiver has acknowledged the complete snapshot. */
  readonly received: Promise<void>
  /** The error that the receiver reported when it aborted the snapshot transfer, if it did. */
  reason: Error | undefined

  constructor(stream: Stream) {
    let bytes = Buffer.alloc(0)
    this.received = new Promise((resolve, reject) => {
      stream.addEventListener('message', (event) => {
        const remainingBytes = 1 + REASON_BYTES_MAX - bytes.length
        bytes = Buffer.concat([bytes, event.data.subarray(0, Math.min(remainingBytes, event.data.byteLength))])
        if (bytes[0] === RESPONSE_OK) resolve()
        else this.reason = new Error(`the receiver aborted: ${bytes.subarray(1).toString()}`)
      })
      stream.addEventListener('remoteCloseWrite', () => {
        reject(this.reason ?? new Error('the receiver closed the stream without confirming the end'))
      })
      stream.addEventListener('close', (event) => {
        reject(this.reason ?? event.error ?? new Error('the connection closed before the receiver confirmed the end'))
      })
    })
  }
}
