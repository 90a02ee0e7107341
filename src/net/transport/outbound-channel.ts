import { assert, Backoff, exponentialDelays, concatBytes, messageOf } from '../../base/index.ts'
import type { Bytes, Logger } from '../../base/index.ts'
import type { Connection, Stream } from '@libp2p/interface'
import { Uint8ArrayList } from 'uint8arraylist'
import { FRAME_LENGTH_BYTES } from '../../ports/index.ts'
import { isFull } from './backpressure.ts'
import type { ChannelRules } from './channel-table.ts'
import type { Counters } from './counters.ts'
import { toError } from './errors.ts'
import { FrameQueue } from './frame-queue.ts'
import type { TransportLimits } from './options.ts'
import type { Priority, WriteScheduler, Writer } from './write-scheduler.ts'

/**
 * A chunk of up to this many parts is sent without a copy. That covers one frame with a large value. With more parts,
 * a copy costs less than calling the cipher for each.
 */
const UNCOPIED_PARTS_MAX = 4

/** What a channel needs from its owner, the `PeerLink` to its peer. */
export interface ChannelHost {
  readonly limits: TransportLimits
  readonly counters: Counters
  readonly log: Logger
  readonly connected: boolean
  /** Decides which of the streams to this peer writes next. */
  readonly writeScheduler: WriteScheduler
  /** Opens a stream on any open connection. @throws {Error} if that fails */
  openStream(protocol: string): Promise<Stream>
}

/**
 * The sending half of one channel to one peer: a bounded queue in front of one stream, which is opened once there are
 * frames and a connection. `send` only queues a frame; queued frames are written in batches when the `WriteScheduler`
 * picks this channel.
 */
export class OutboundChannel implements Writer {
  readonly priority: Priority
  readonly #host: ChannelHost
  readonly #rules: ChannelRules
  readonly #queue = new FrameQueue()
  readonly #backoff: Backoff
  #stream: Stream | undefined
  #openedAtMs = 0
  #opening = false
  #reopenTimer: NodeJS.Timeout | undefined
  /** Runs while the stream accepts no data; when it fires, the stream is reset. */
  #drainTimer: NodeJS.Timeout | undefined

  constructor(host: ChannelHost, rules: ChannelRules) {
    this.#host = host
    this.#rules = rules
    this.#backoff = new Backoff(exponentialDelays(host.limits.backoffMsMin, host.limits.backoffMsMax))
    this.priority = rules.priority
  }

  get hasData(): boolean {
    return this.#stream !== undefined && this.#queue.count > 0
  }

  get queued(): number {
    return this.#queue.count
  }

  /** Total size of the waiting frames. */
  get queuedBytes(): number {
    return this.#queue.bytes
  }

  /** The limit of `queuedBytes` while the peer is connected. */
  get queuedBytesMax(): number {
    return this.#rules.queueBytesMax
  }

  /**
   * Queues a frame, which must not be changed afterwards. If the queue is full, the channel's `overflow` rule decides
   * which frames are dropped.
   */
  send(frame: Bytes): void {
    assert(
      frame.length <= this.#rules.frameBytesMax,
      `a frame of ${frame.length} bytes for ${this.#rules.protocol}, at most ${this.#rules.frameBytesMax} are allowed`
    )
    if (!this.#freeCapacity(frame)) return
    this.#queue.push(frame)
    if (this.#stream === undefined) this.open()
    else this.#host.writeScheduler.request(this)
  }

  /** Opens the stream if there are frames and a connection. */
  open(): void {
    if (this.#stream !== undefined || this.#opening || this.#queue.count === 0 || !this.#host.connected) return
    const waitMs = Math.max(0, this.#backoff.untilMs - performance.now())
    if (waitMs === 0) void this.#open()
    else this.#reopenIn(waitMs)
  }

  write(bytesMax: number): number {
    const stream = this.#stream
    if (stream === undefined || this.#queue.count === 0) return 0
    if (isFull(stream)) {
      this.#drainTimer ??= this.#awaitDrain(stream)
      stream.addEventListener('idle', this.#requestWrite, { once: true }) // it fires after nearly every send
      return 0
    }
    clearTimeout(this.#drainTimer)
    this.#drainTimer = undefined
    try {
      const before = this.#queue.count
      const chunk = this.#queue.take(bytesMax)
      stream.send(chunk.parts.length > UNCOPIED_PARTS_MAX ? concatBytes(chunk) : new Uint8ArrayList(...chunk.parts))
      this.#host.counters.bytesSent += chunk.length
      this.#host.counters.framesSent += before - this.#queue.count
      return chunk.length
    } catch (error) {
      stream.abort(toError(error))
      this.#detach(stream)
      return 0
    }
  }

  /**
   * To be called when a connection has opened. Sends the waiting frames right away, ignoring any backoff from earlier
   * failures.
   */
  reconnected(): void {
    this.#backoff.reset()
    clearTimeout(this.#reopenTimer)
    this.#reopenTimer = undefined
    this.open()
  }

  /**
   * Closes this channel's stream if it belongs to `connection`, so that the channel can move to another connection.
   * Complete frames in the stream are still sent, and the next stream continues after them.
   * @returns a promise for the closing of the stream, or undefined if there is no such stream
   */
  leave(connection: Connection): Promise<void> | undefined {
    const stream = this.#stream
    if (stream === undefined || !connection.streams.includes(stream)) return undefined
    this.#release()
    return stream.close()
  }

  /** Drops all queued frames and resets the stream, because the peer has disconnected or this node is stopping. */
  drop(): void {
    this.#dropQueue()
    clearTimeout(this.#reopenTimer)
    this.#reopenTimer = undefined
    this.#stream?.abort(new Error('the channel was dropped'))
  }

  async #open(): Promise<void> {
    this.#opening = true
    try {
      this.#attach(await this.#host.openStream(this.#rules.protocol))
    } catch (error) {
      this.#host.log.debug('a stream could not be opened', { protocol: this.#rules.protocol, reason: messageOf(error) })
      this.#backoff.recordFailure(performance.now(), Math.random())
    } finally {
      this.#opening = false
    }
    if (this.#stream === undefined) this.open()
    else this.#host.writeScheduler.request(this)
  }

  readonly #requestWrite = (): void => {
    this.#host.writeScheduler.request(this)
  }

  #attach(stream: Stream): void {
    stream.addEventListener('message', () => {
      stream.abort(new Error('nothing may be sent back on this stream'))
    })
    stream.addEventListener('drain', this.#requestWrite)
    stream.addEventListener('close', () => {
      this.#detach(stream)
    })
    if (stream.status !== 'open') throw new Error(`the stream is ${stream.status}`)
    this.#stream = stream
    this.#openedAtMs = performance.now()
  }

  #detach(stream: Stream): void {
    if (this.#stream !== stream) return
    this.#release()
    this.#host.counters.streamsLost++
    const nowMs = performance.now()
    if (nowMs - this.#openedAtMs > this.#host.limits.backoffMsMax) this.#backoff.reset()
    this.#backoff.recordFailure(nowMs, Math.random())
    this.open()
  }

  #release(): void {
    this.#stream = undefined
    clearTimeout(this.#drainTimer)
    this.#drainTimer = undefined
    this.#queue.rewind()
  }

  #reopenIn(waitMs: number): void {
    if (this.#reopenTimer !== undefined) return
    this.#reopenTimer = setTimeout(() => {
      this.#reopenTimer = undefined
      this.open()
    }, waitMs)
    this.#reopenTimer.unref()
  }

  /** Makes room for a frame in a full queue. Returns false if the frame itself must be dropped. */
  #freeCapacity(frame: Bytes): boolean {
    const { counters } = this.#host
    const size = FRAME_LENGTH_BYTES + frame.length
    if (this.#fits(size)) return true
    switch (this.#rules.overflow) {
      case 'drop-oldest':
        while (!this.#fits(size) && this.#queue.dropOldest(this.#rules.keeps)) counters.framesDropped++
        return true
      case 'drop-newest':
        counters.framesDropped++
        return false
      case 'restart':
        counters.framesDropped++
        this.#dropQueue()
        this.#stream?.abort(new Error('the peer reads too slowly; its queue was full'))
        return false
    }
  }

  #fits(size: number): boolean {
    const { count, bytes } = this.#queue
    if (count === 0) return true
    if (this.#host.connected) return count < this.#rules.queueFramesMax && bytes + size <= this.#rules.queueBytesMax
    return count < this.#rules.waitingFramesMax && bytes + size <= this.#rules.waitingBytesMax
  }

  #dropQueue(): void {
    this.#host.counters.framesDropped += this.#queue.clear()
  }

  #awaitDrain(stream: Stream): NodeJS.Timeout {
    const timer = setTimeout(() => {
      stream.abort(new Error(`the other side has read nothing for ${this.#host.limits.drainTimeoutMs} ms`))
    }, this.#host.limits.drainTimeoutMs)
    timer.unref()
    return timer
  }
}
