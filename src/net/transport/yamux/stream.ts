import type { Logger, MessageStreamDirection, Stream } from '@libp2p/interface'
import { AbstractStream } from '@libp2p/utils'
import type { SendResult } from '@libp2p/utils'
import { assert } from '../../../base/index.js'
import type { ByteParts } from '../../../base/index.js'
import { copyOf } from '../free-buffers.js'
import { ServiceAllowance } from '../service-streams.js'
import type { FrameJoiner } from './frame-joiner.js'
import { FLAG, TYPE, WINDOW_BYTES } from './frames.js'
import { WireLimit } from './wire-limit.js'

/**
 * The read buffer must be larger than the window. Otherwise a full window that arrives while the reader is paused would
 * overflow it, and the stream would be reset (`docs/internals/measured.md`, "A paused reader").
 */
const READ_BUFFER_BYTES_MAX = 2 * WINDOW_BYTES
/**
 * Unread pieces are joined when there are this many. Each costs some 200 bytes, and a peer could fill the window with
 * pieces of one byte.
 */
const UNREAD_PIECES_MAX = 256
/**
 * This is larger than any of our queues. Our writers wait for `drain`, so they can reach this limit only because of a
 * bug.
 */
const WRITE_BUFFER_BYTES_MAX = 16 * 1024 * 1024

/** What a stream needs from its connection. */
export interface StreamHost {
  readonly frames: FrameJoiner
  /** Whether the socket takes no more data at present. */
  readonly isFull: boolean
  /** The time of a round trip on the idle link, or 0 if it is not known yet. */
  readonly roundTripMs: number
  enlargeReads(): void
}

/**
 * A libp2p stream with yamux's flow control. Our channels use `sendParts` and `readWith`, which bypass libp2p's lists
 * of buffers and its events.
 */
export class YamuxStream extends AbstractStream {
  readonly #streamId: number
  readonly #host: StreamHost
  readonly #wire = new WireLimit(WINDOW_BYTES)
  readonly #allowance = new ServiceAllowance(this)
  #sendWindowBytes = WINDOW_BYTES
  /** Bytes that have arrived, and were not granted again because the reader is paused, or there is none yet. */
  #ungrantedBytes = 0
  #unreadPieces = 0
  #reader: ((bytes: Uint8Array) => void) | undefined

  constructor(host: StreamHost, streamId: number, direction: MessageStreamDirection, log: Logger) {
    super({
      id: String(streamId),
      direction,
      log,
      maxReadBufferLength: READ_BUFFER_BYTES_MAX,
      maxWriteBufferLength: WRITE_BUFFER_BYTES_MAX
    })
    this.#host = host
    this.#streamId = streamId
  }

  /** How many bytes the peer may send now. */
  get receiveWindowBytes(): number {
    return WINDOW_BYTES - this.#ungrantedBytes
  }

  get #sendableBytes(): number {
    return Math.min(this.#sendWindowBytes, this.#wire.sendableBytes)
  }

  /** Like `send`. The parts must not be changed afterwards. @throws {Error} if the writing end is closed */
  sendParts({ parts, length }: ByteParts): void {
    if (this.writeStatus !== 'writable') throw new Error(`the stream is ${this.writeStatus}`)
    if (length <= this.#sendableBytes && this.writeBufferLength === 0 && !this.#host.isFull) {
      this.#sendFrame(parts, length)
      return
    }
    this.writeBuffer.appendAll([...parts])
    this.processSendQueue()
  }

  /**
   * Passes all bytes to `reader` instead of `message` events, beginning with those that are waiting. The stream must
   * never be paused.
   * @param reader has to copy the bytes that it needs after the call
   */
  readWith(reader: (bytes: Uint8Array) => void): void {
    this.#reader = reader
    this.addEventListener('message', ({ data }) => {
      reader(data.subarray())
    })
    this.dispatchReadBuffer()
  }

  /** Makes the whole connection read more at a time. See `enlargeReads` in `sockets`. */
  enlargeReads(): void {
    this.#host.enlargeReads()
  }

  /** Takes a piece of a data frame, which is only valid during the call. */
  received(bytes: Uint8Array): void {
    if (this.readStatus === 'closed' || this.remoteWriteStatus === 'closed') return
    this.#ungrantedBytes += bytes.length
    if (this.#reader !== undefined) this.#reader(bytes)
    else if (!this.#allowance.applies || this.#allowance.take(bytes.length)) this.#buffer(bytes)
    else this.abort(new Error('too many bytes were sent to a service'))
    this.#grant()
  }

  /** Takes a window update. */
  granted(bytes: number): void {
    this.#sendWindowBytes += bytes
    if (this.#wire.confirmed(bytes))
      this.#wire.adapt(this.#host.roundTripMs, this.writeBufferLength > 0, performance.now())
    if (this.writableNeedsDrain && !this.#host.isFull) this.onMuxerDrain()
  }

  sendData(data: Parameters<AbstractStream['sendData']>[0]): SendResult {
    const sentBytes = Math.min(data.byteLength, this.#sendableBytes)
    if (sentBytes > 0) this.#sendFrame(data.sublist(0, sentBytes), sentBytes)
    const isAllSent = sentBytes === data.byteLength
    if (!isAllSent) this.#wire.reached(performance.now())
    return { sentBytes, canSendMore: isAllSent && !this.#host.isFull }
  }

  sendReset(): void {
    this.sendFlags(FLAG.reset)
  }

  async sendCloseWrite(): Promise<void> {
    this.sendFlags(FLAG.fin)
  }

  /** Yamux has no frame for this. */
  async sendCloseRead(): Promise<void> {}

  /** The peer stops when it has used up its window. */
  sendPause(): void {}

  sendResume(): void {
    this.#grant()
  }

  sendFlags(flags: number): void {
    this.#host.frames.send({ type: TYPE.windowUpdate, flags, streamId: this.#streamId, length: 0 })
  }

  protected override dispatchReadBuffer(): void {
    super.dispatchReadBuffer()
    this.#grant()
  }

  #buffer(bytes: Uint8Array): void {
    if (this.readBufferLength === 0) this.#unreadPieces = 0
    if (++this.#unreadPieces % UNREAD_PIECES_MAX === 0) {
      const joined = this.readBuffer.subarray()
      this.readBuffer.consume(joined.length)
      this.readBuffer.append(joined)
    }
    this.onData(copyOf(bytes))
  }

  #sendFrame(content: Iterable<Uint8Array>, length: number): void {
    this.#sendWindowBytes -= length
    this.#wire.sent(length)
    this.#host.frames.send({ type: TYPE.data, flags: FLAG.none, streamId: this.#streamId, length }, content)
  }

  #grant(): void {
    if (this.readStatus === 'paused' || this.readBufferLength > 0 || this.#ungrantedBytes === 0) return
    this.#host.frames.grant(this.#streamId, this.#ungrantedBytes)
    this.#ungrantedBytes = 0
  }
}

/** libp2p hands out the muxer's streams under its general type. */
export function toYamuxStream(stream: Stream): YamuxStream {
  assert(stream instanceof YamuxStream, 'all streams come from our muxer')
  return stream
}
