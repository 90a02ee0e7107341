import { serviceCapabilities, TooManyOutboundProtocolStreamsError } from '@libp2p/interface'
import type { AbortOptions, MessageStream, MessageStreamDirection, StreamMuxerFactory } from '@libp2p/interface'
import { AbstractStreamMuxer } from '@libp2p/utils'
import type { Cable } from '../cable.js'
import { NoiseSocket } from '../noise-socket.js'
import { FrameJoiner } from './frame-joiner.js'
import { FLAG, FrameParser, TYPE } from './frames.js'
import type { Header } from './frames.js'
import { YamuxStream } from './stream.js'
import type { StreamHost } from './stream.js'

const PROTOCOL = '/yamux/1.0.0'
/**
 * Maximum streams per connection and direction. It leaves room for our 6 protocols, snapshots, the DHT's 32 streams,
 * identify and ping.
 */
export const STREAMS_MAX = 128
/**
 * Pings measure the round trip, and keep an idle connection open: libp2p closes a socket after two minutes of silence.
 */
const PING_INTERVAL_MS = 30_000
/** The code of a `goAway` frame that reports no error. */
const NORMAL_END = 0
/**
 * After such a frame, the peer has this many ms to close the socket. Until then it counts as connected, although no
 * stream can be opened.
 */
const GOODBYE_MS = 500
/**
 * How many of a peer's streams may end before their protocol is agreed, per `PING_INTERVAL_MS`. `STREAMS_MAX` does not
 * limit streams that are reset at once, yet libp2p starts a negotiation and a timer for each. Our channels retry with a
 * backoff, and together reach a quarter of this number.
 */
const UNUSED_STREAMS_MAX = 512

/** The stream muxer for libp2p's options. It only works on TCP connections that are encrypted with noise. */
export function yamux(cable: Cable | undefined): () => StreamMuxerFactory {
  return () => ({
    protocol: PROTOCOL,
    [serviceCapabilities]: ['@libp2p/stream-multiplexing'],
    createStreamMuxer: (connection) => new YamuxMuxer(connection, cable)
  })
}

/** Carries the streams of one connection. If the peer violates the protocol, the connection is reset. */
class YamuxMuxer extends AbstractStreamMuxer<YamuxStream> implements StreamHost {
  readonly frames: FrameJoiner
  readonly #socket: NoiseSocket
  readonly #streams = new Map<number, YamuxStream>()
  readonly #counts = { inbound: 0, outbound: 0 }
  #unusedStreams = 0
  /** The side that has dialled uses the odd ids. */
  #nextStreamId: number
  /** The stream of the frame that is being read. Frames of closed streams are skipped. */
  #receiver: YamuxStream | undefined
  #pingId = 0
  /** Undefined if the last ping was answered. */
  #pingSentMs: number | undefined
  #shortestPingMs: number | undefined
  readonly #parser = new FrameParser({
    begin: (header) => {
      this.#beginFrame(header)
    },
    data: (bytes) => {
      this.#receiver?.received(bytes)
    },
    end: (header) => {
      this.#endFrame(header)
    }
  })

  /** @throws {Error} if the connection cannot be used */
  constructor(connection: MessageStream, cable: Cable | undefined) {
    super(connection, { protocol: PROTOCOL, name: 'yamux' })
    this.#nextStreamId = connection.direction === 'outbound' ? 1 : 2
    this.#socket = new NoiseSocket(connection, cable, {
      data: (bytes) => {
        this.onData(bytes)
      },
      full: () => {
        for (const stream of this.streams) stream.onMuxerNeedsDrain()
      },
      drained: () => {
        this.frames.drained()
        for (const stream of this.#streams.values()) stream.onMuxerDrain()
      }
    })
    this.frames = new FrameJoiner(this.#socket)
    this.#socket.start()
    const pings = setInterval(() => {
      this.#unusedStreams = 0
      this.#ping()
    }, PING_INTERVAL_MS).unref()
    connection.addEventListener('close', () => {
      clearInterval(pings)
    })
    this.#ping()
  }

  get isFull(): boolean {
    return this.#socket.isFull
  }

  get roundTripMs(): number {
    return this.#shortestPingMs ?? 0
  }

  enlargeReads(): void {
    this.#socket.enlargeReads()
  }

  onData(bytes: Uint8Array): void {
    this.#parser.push(bytes)
  }

  /** @throws {Error} if too many streams are open */
  onCreateStream(): YamuxStream {
    if (this.#counts.outbound >= STREAMS_MAX)
      throw new TooManyOutboundProtocolStreamsError(`${STREAMS_MAX} streams are open`)
    const streamId = this.#nextStreamId
    this.#nextStreamId += 2
    return this.#addStream(streamId, 'outbound')
  }

  override async close(options?: AbortOptions): Promise<void> {
    if (this.status !== 'open') return
    await super.close(options)
    this.frames.send({ type: TYPE.goAway, flags: FLAG.none, streamId: 0, length: NORMAL_END })
    this.frames.flush()
  }

  override abort(error: Error): void {
    super.abort(error)
    this.#socket.abort(error)
  }

  #addStream(streamId: number, direction: MessageStreamDirection): YamuxStream {
    const stream = new YamuxStream(this, streamId, direction, this.log)
    stream.sendFlags(direction === 'outbound' ? FLAG.syn : FLAG.ack)
    this.#streams.set(streamId, stream)
    this.#counts[direction]++
    stream.addEventListener(
      'close',
      () => {
        this.#streams.delete(streamId)
        this.#counts[direction]--
        if (direction === 'inbound' && stream.protocol === '') this.#unusedStreams++
      },
      { once: true }
    )
    return stream
  }

  #beginFrame({ type, flags, streamId, length }: Header): void {
    if (streamId !== 0 && (flags & FLAG.syn) !== 0) this.#accept(streamId)
    this.#receiver = this.#streams.get(streamId)
    if (type === TYPE.data && length > (this.#receiver?.receiveWindowBytes ?? length))
      throw new Error('the other side sent more than its window allows')
  }

  #endFrame(header: Header): void {
    const { type, flags, length } = header
    const stream = this.#receiver
    this.#receiver = undefined
    if (type === TYPE.ping) this.#onPing(header)
    else if (type === TYPE.goAway) this.#onGoAway(length)
    else if (stream?.status === 'open') {
      if (type === TYPE.windowUpdate && length > 0) stream.granted(length)
      if ((flags & FLAG.reset) !== 0) stream.onRemoteReset()
      else if ((flags & FLAG.fin) !== 0) stream.onRemoteCloseWrite()
    }
  }

  #onGoAway(code: number): void {
    if (code !== NORMAL_END) throw new Error(`the other side ended with the error code ${code}`)
    if (this.status === 'closed') return
    this.onTransportClosed()
    const timer = setTimeout(() => {
      this.abort(new Error('the other side said goodbye, and did not close the connection'))
    }, GOODBYE_MS).unref()
    this.maConn.addEventListener('close', () => {
      clearTimeout(timer)
    })
  }

  #accept(streamId: number): void {
    if (streamId % 2 === this.#nextStreamId % 2)
      throw new Error('the other side opened a stream with an id of this side')
    if (this.#streams.has(streamId)) return
    if (this.#unusedStreams >= UNUSED_STREAMS_MAX)
      throw new Error('the other side keeps opening streams that it does not use')
    if (this.status === 'open' && this.#counts.inbound < STREAMS_MAX)
      this.onRemoteStream(this.#addStream(streamId, 'inbound'))
    else this.frames.send({ type: TYPE.windowUpdate, flags: FLAG.reset, streamId, length: 0 })
  }

  #ping(): void {
    if (this.#pingSentMs !== undefined || this.status !== 'open') return
    this.#pingSentMs = performance.now()
    this.frames.send({ type: TYPE.ping, flags: FLAG.syn, streamId: 0, length: ++this.#pingId })
  }

  #onPing({ flags, length }: Header): void {
    if (flags === FLAG.syn) {
      this.frames.send({ type: TYPE.ping, flags: FLAG.ack, streamId: 0, length })
      return
    }
    if (flags !== FLAG.ack || length !== this.#pingId || this.#pingSentMs === undefined)
      throw new Error('the other side answered a ping that was not sent')
    this.#shortestPingMs = Math.min(performance.now() - this.#pingSentMs, this.#shortestPingMs ?? Infinity)
    this.#pingSentMs = undefined
  }
}
