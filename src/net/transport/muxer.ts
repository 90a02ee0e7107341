import { serviceCapabilities } from '@libp2p/interface'
import type { MessageStream, Stream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'
import type { SendResult } from '@libp2p/utils'
import { Uint8ArrayList } from 'uint8arraylist'
import { concatBytes } from '../../base/index.ts'
import { toError } from './errors.ts'
import { copyUnpooled } from './frame-decoder.ts'
import type * as Packages from './libp2p-packages.ts'
import { inMicrotask } from './microtask.ts'
import { StreamReceiveLimiter } from './service-streams.ts'
import { WrappedConnection } from './wrapped-connection.ts'
import { encodeHeader, FLAG, FrameParser, TYPE, WINDOW_BYTES_MAX } from './yamux-frames.ts'
import type { Header } from './yamux-frames.ts'

/**
 * Maximum streams per connection and direction. It leaves room for our own protocols, snapshots, the DHT's 32 streams,
 * identify and ping.
 */
export const STREAMS_MAX = 128
/** A stream's read buffer must hold a whole window, or yamux would keep the window smaller. */
export const READ_BUFFER_BYTES_MAX = 2 * WINDOW_BYTES_MAX
/**
 * The limit of a stream's write buffer, larger than any of our queues. Our writers wait for `drain`, so only a bug lets
 * them reach it.
 */
const WRITE_BUFFER_BYTES_MAX = 16 * 1024 * 1024
/**
 * Outgoing frames are batched, but written at once when they add up to this many bytes. So back-pressure from the
 * connection reaches the streams in time.
 */
export const COALESCED_BYTES_MAX = 192 * 1024
/** Outgoing data up to this size is copied into one buffer, which costs less than calling the cipher for each part. */
const COPIED_BYTES_MAX = 32 * 1024
/**
 * A connection is reset if this many frames are sent while its write buffer is full. Stream data obeys back-pressure,
 * but window updates and responses to pings and to new streams do not, and would pile up for a peer that never reads.
 */
export const FRAMES_WHILE_FULL_MAX = 4096
/**
 * How many streams a peer may open without using them, per `UNUSED_STREAMS_MS`. The limit on concurrent streams
 * (`STREAMS_MAX`) misses streams that are reset at once, yet libp2p starts a negotiation and a timer for each. A
 * well-behaved node reopens its streams with a backoff, and reaches at most a quarter of this number.
 */
export const UNUSED_STREAMS_MAX = 512
const UNUSED_STREAMS_MS = 30_000
/**
 * Once the muxer has ended, the peer has this many ms to close the connection. Until then it counts as connected,
 * although no stream can be opened.
 */
const CLOSE_GRACE_MS = 500
/**
 * A received chunk is a view that keeps its whole underlying buffer alive. The chunk is copied if that buffer is larger
 * than twice the chunk's size plus this many bytes.
 */
const SLACK_BYTES = 256

/** The stream muxer for libp2p's options: libp2p's own yamux, on a connection that is wrapped in `MuxedConnection`. */
export function muxer({ yamux }: Pick<typeof Packages, 'yamux'>): () => StreamMuxerFactory {
  const factory = yamux({
    // SWIM detects failures, but the keep-alive must stay on: its pings are yamux 8's only measure of the round-trip
    // time, without which it never grows a stream's window beyond 256 KiB.
    enableKeepAlive: true,
    maxInboundStreams: STREAMS_MAX,
    maxOutboundStreams: STREAMS_MAX,
    maxEarlyStreams: STREAMS_MAX,
    streamOptions: {
      maxStreamWindowSize: WINDOW_BYTES_MAX,
      maxReadBufferLength: READ_BUFFER_BYTES_MAX,
      maxWriteBufferLength: WRITE_BUFFER_BYTES_MAX
    }
  })()
  return () => ({
    protocol: factory.protocol,
    [serviceCapabilities]: ['@libp2p/stream-multiplexing'],
    createStreamMuxer: (connection) => new MuxedConnection(connection, factory).muxer
  })
}

/**
 * The encrypted connection as yamux sees it. Outgoing frames of one microtask are coalesced, so that they share a noise
 * message and a system call. An incoming data frame is passed on chunk by chunk as it arrives, with each chunk as a
 * frame of its own. So yamux never buffers a partial frame, and each chunk can first be counted against the limits of
 * its stream.
 */
class MuxedConnection extends WrappedConnection {
  readonly muxer: StreamMuxer
  #unsent: { readonly parts: Uint8Array[]; length: number } = { parts: [], length: 0 }
  #isFlushRequested = false
  #framesWhileFull = 0
  /** By stream id. */
  readonly #allowances = new Map<number, StreamReceiveLimiter>()
  /**
   * The number of streams that the peer has opened since `#countedSinceMs`, not counting those that it has both used
   * and closed.
   */
  #unusedStreams = 0
  #countedSinceMs = performance.now()
  #goodbyeTimer: NodeJS.Timeout | undefined
  readonly #parser = new FrameParser({
    begin: (header) => {
      this.#beginFrame(header)
    },
    data: (bytes, header, frame) => {
      this.#passData(header.streamId, bytes, header.flags === FLAG.none ? frame : undefined)
    },
    end: (header) => {
      if (header.type === TYPE.data) this.#passFlags(header, FLAG.fin | FLAG.reset)
    }
  })

  constructor(inner: MessageStream, factory: StreamMuxerFactory) {
    super(inner)
    this.muxer = factory.createStreamMuxer(this)
    this.addEventListener('close', () => {
      clearTimeout(this.#goodbyeTimer)
    })
  }

  /** Takes one complete frame from yamux. Never throws, because yamux also sends from callbacks that catch nothing. */
  override send(frame: Parameters<MessageStream['send']>[0]): boolean {
    if (this.writeStatus !== 'writable') return true
    if (this.writableNeedsDrain && ++this.#framesWhileFull > FRAMES_WHILE_FULL_MAX) {
      this.abort(new Error('the other side sends requests, and does not read the responses'))
    } else {
      for (const part of frame instanceof Uint8Array ? [frame] : frame) this.#unsent.parts.push(part)
      this.#unsent.length += frame.length
      if (this.#unsent.length >= COALESCED_BYTES_MAX) this.#flush()
      else this.#requestFlush()
    }
    return !this.writableNeedsDrain
  }

  sendData(data: Parameters<MessageStream['send']>[0]): SendResult {
    this.inner.send(data)
    const canSendMore = this.inner.writeBufferLength === 0
    if (!canSendMore) this.inner.addEventListener('idle', this.#drain, { once: true }) // it fires after every send
    return { sentBytes: data.byteLength, canSendMore }
  }

  readonly #drain = (): void => {
    this.#framesWhileFull = 0
    this.safeDispatchEvent('drain')
    this.#requestFlush()
  }

  #requestFlush(): void {
    if (this.#isFlushRequested) return
    this.#isFlushRequested = true
    inMicrotask(this.#flush)
  }

  /** Writes the buffered frames, unless the connection's send buffer is full. */
  readonly #flush = (): void => {
    this.#isFlushRequested = false
    if (this.writableNeedsDrain || this.writeStatus !== 'writable') return
    const { parts, length } = this.#unsent
    if (length === 0) return
    const data = length <= COPIED_BYTES_MAX ? concatBytes(this.#unsent) : Uint8ArrayList.fromUint8Arrays(parts, length)
    this.#unsent = { parts: [], length: 0 }
    try {
      this.writableNeedsDrain = !this.sendData(data).canSendMore
    } catch (error) {
      this.abort(toError(error))
    }
  }

  protected read(chunk: Uint8Array): void {
    if (this.muxer.status !== 'closed') this.#parser.push(chunk)
    if (this.muxer.status !== 'closed' || this.status !== 'open') return
    this.#goodbyeTimer ??= setTimeout(() => {
      this.abort(new Error('the other side said goodbye, and did not close the connection'))
    }, CLOSE_GRACE_MS).unref()
  }

  #beginFrame(header: Header): void {
    const isOpening = header.streamId !== 0 && (header.flags & FLAG.syn) !== 0
    if (isOpening) this.#countOpening()
    if (header.type === TYPE.data) this.#passFlags(header, FLAG.syn | FLAG.ack)
    else this.pass(encodeHeader(header))
    if (isOpening) this.#allowanceOf(header.streamId)
  }

  #countOpening(): void {
    const nowMs = performance.now()
    if (nowMs - this.#countedSinceMs >= UNUSED_STREAMS_MS) {
      this.#countedSinceMs = nowMs
      this.#unusedStreams = 0
    }
    if (++this.#unusedStreams > UNUSED_STREAMS_MAX)
      throw new Error('the other side keeps opening streams that it does not use')
  }

  /**
   * Passes a data frame's flags, filtered by `mask`, on to yamux. They are sent in an empty window update, because
   * yamux treats flags alike in both frame types.
   */
  #passFlags({ flags, streamId }: Header, mask: number): void {
    if ((flags & mask) !== 0)
      this.pass(encodeHeader({ type: TYPE.windowUpdate, flags: flags & mask, streamId, length: 0 }))
  }

  /**
   * Passes a chunk of stream data on to yamux as a data frame of its own.
   * @param frame `bytes` together with their original header, if the frame arrived in one piece. It is then passed on
   * whole, which is cheaper than passing a new header and the bytes separately
   */
  #passData(streamId: number, bytes: Uint8Array, frame: Uint8Array | undefined): void {
    if (this.#allowanceOf(streamId)?.take(bytes.length) !== true) return
    if (frame === undefined)
      this.pass(encodeHeader({ type: TYPE.data, flags: FLAG.none, streamId, length: bytes.length }))
    const chunk = frame ?? bytes
    this.pass(chunk.buffer.byteLength > 2 * chunk.length + SLACK_BYTES ? copyUnpooled(chunk) : chunk)
  }

  /** Returns the stream's receive limiter, creating it if needed. Undefined if no stream with this id is open. */
  #allowanceOf(streamId: number): StreamReceiveLimiter | undefined {
    const known = this.#allowances.get(streamId)
    if (known !== undefined) return known
    const stream = this.muxer.streams.find(({ id }) => id === String(streamId))
    return stream === undefined ? undefined : this.#watch(streamId, stream)
  }

  #watch(streamId: number, stream: Stream): StreamReceiveLimiter {
    const allowance = new StreamReceiveLimiter(stream)
    this.#allowances.set(streamId, allowance)
    stream.addEventListener('close', () => {
      this.#allowances.delete(streamId)
      if (stream.direction === 'inbound' && stream.protocol !== '' && this.#unusedStreams > 0) this.#unusedStreams--
    })
    return allowance
  }
}
