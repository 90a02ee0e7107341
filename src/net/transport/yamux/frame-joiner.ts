import { toError } from '../errors.js'
import { inMicrotask } from '../microtask.js'
import { encodeHeader, FLAG, HEADER_BYTES, TYPE, WINDOW_BYTES } from './frames.js'
import type { Header } from './frames.js'

/**
 * Frames are written as soon as they add up to this many bytes, so that the streams learn in time that the socket is
 * full.
 */
export const JOINED_BYTES_MAX = 192 * 1024
/**
 * Window updates are held back until another frame is sent, or until they grant the peer this many bytes in total. This
 * is a quarter of a stream's window. The value must never be raised: a peer that still uses the old value may stop
 * after sending that many bytes (`WireLimit`), and wait for an update that this node is still holding back.
 */
export const HELD_WINDOW_BYTES_MAX = 64 * 1024
/**
 * A connection is closed if this many frames are sent while the socket is full. The data of streams wait until the
 * socket has capacity, but each ping and each request to open a stream is answered immediately. Without this limit, a
 * peer that keeps sending pings or such requests and never reads would make this node buffer all the answers.
 */
export const FRAMES_WHILE_FULL_MAX = 4096

/** Where the frames go. */
export interface FrameSink {
  readonly isFull: boolean
  write(parts: readonly Uint8Array[]): void
  abort(error: Error): void
}

/**
 * Collects the frames of one connection, and writes those of one microtask together. Window updates wait for other
 * frames: on its own, an update costs both sides as much as a small frame does, namely a system call, the cipher and a
 * wake-up.
 */
export class FrameJoiner {
  readonly #sink: FrameSink
  #parts: Uint8Array[] = []
  #bytes = 0
  #framesWhileFull = 0
  /** The bytes to be granted, by stream id. */
  #grants = new Map<number, number>()
  #grantedBytes = 0
  #grantsFlush: NodeJS.Immediate | undefined

  constructor(sink: FrameSink) {
    this.#sink = sink
  }

  /** Queues a frame. Never throws. @param content the bytes of a data frame, which must not be changed afterwards */
  send(header: Header, content?: Iterable<Uint8Array>): void {
    if (this.#sink.isFull && ++this.#framesWhileFull > FRAMES_WHILE_FULL_MAX) {
      this.#sink.abort(new Error('the other side sends requests, and does not read the answers'))
      return
    }
    if (this.#bytes === 0) inMicrotask(this.flush)
    this.#parts.push(encodeHeader(header))
    this.#bytes += HEADER_BYTES
    if (content !== undefined) {
      for (const part of content) this.#parts.push(part)
      this.#bytes += header.length
    }
    if (this.#bytes >= JOINED_BYTES_MAX) this.flush()
  }

  /**
   * Allows the peer to send `bytes` more on a stream. All that is read in one pass of the event loop shares one update.
   * If that update would exceed the window, the peer has not waited for it, and the connection is reset.
   */
  grant(streamId: number, bytes: number): void {
    const heldBytes = (this.#grants.get(streamId) ?? 0) + bytes
    if (heldBytes > WINDOW_BYTES) {
      this.#sink.abort(new Error('the other side sent more than its window allows'))
      return
    }
    this.#grants.set(streamId, heldBytes)
    this.#grantedBytes += bytes
    this.#scheduleGrants()
  }

  /** Not while the socket is full: the updates for a peer that never reads would pile up there. */
  #scheduleGrants(): void {
    if (this.#grantedBytes >= HELD_WINDOW_BYTES_MAX && !this.#sink.isFull)
      this.#grantsFlush ??= setImmediate(this.flush)
  }

  drained(): void {
    this.#framesWhileFull = 0
    this.#scheduleGrants()
  }

  /** Writes everything now. Never throws. */
  readonly flush = (): void => {
    const parts = this.#parts
    if (this.#grantedBytes > 0) {
      for (const [streamId, length] of this.#grants)
        parts.push(encodeHeader({ type: TYPE.windowUpdate, flags: FLAG.none, streamId, length }))
      this.#grants = new Map() // `clear` would allocate its new table in the old generation
      this.#grantedBytes = 0
      clearImmediate(this.#grantsFlush)
      this.#grantsFlush = undefined
    }
    if (parts.length === 0) return
    this.#parts = []
    this.#bytes = 0
    try {
      this.#sink.write(parts)
    } catch (error) {
      this.#sink.abort(toError(error))
    }
  }
}
