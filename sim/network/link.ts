import { assert } from '../../src/base/index.ts'
import type { PeerId } from '../../src/base/index.ts'
import type { ChannelLimits, ChannelName } from '../../src/ports/index.ts'
import { exponential, heavyTail, KeyedRandom } from '../kernel/keyed-random.ts'
import type { EventQueue } from '../kernel/event-queue.ts'
import { ChannelQueue } from './channel-queue.ts'
import { Frame } from './in-flight.ts'
import type { LinkEnd } from './in-flight.ts'
import type { LinkOptions } from './link-options.ts'
import { FrameReplayer } from './frame-replayer.ts'
import { StreamScheduler } from './stream-scheduler.ts'
import type { Chunk } from './stream-scheduler.ts'

/** The parts of the network that a link uses. */
export interface LinkHost {
  readonly events: EventQueue
  readonly limits: ChannelLimits
  /** Whether the machine at an address has no power, so that it does not even reset connections. */
  isPoweredOff(address: string): boolean
  /** The one-way delay between the zones of two addresses, in µs. Undefined if all are in one place. */
  readonly distanceUs: ((from: string, to: string) => number) | undefined
  /** Whether a test wants this frame to be lost. */
  isLost(from: PeerId, to: PeerId, channel: ChannelName): boolean
  /**
   * Delivers an extra frame, such as a replayed one. Does nothing unless the peers `from` and `to` still run at the
   * link's two ends, and are connected.
   */
  inject(link: VirtualLink, from: PeerId, to: PeerId, channel: ChannelName, payload: Uint8Array): void
}

/**
 * An id for each kind of random choice about a frame. A choice's random value is computed from the seed, the frame's
 * number and this id. Add new kinds at the end, because changing an existing id changes the simulation of every seed.
 */
const PURPOSE = {
  jitter: 0,
  tail: 1,
  tailLength: 2,
  loss: 3,
  drop: 4,
  duplicate: 5,
  duplicateDelay: 6,
  reorder: 7,
  reorderDelay: 8,
  corrupt: 9
} as const
/**
 * A link numbers its events, and derives each event's random values from that number. Frames are numbered from 0. Dial
 * steps and connection closes are numbered from this constant, so that the two sequences do not influence each other.
 */
const CONTROLS_FROM = 2 ** 31

/**
 * Overhead of a frame in bytes: its length prefix, and the headers of libp2p's multiplexer (yamux) and encryption
 * (noise).
 */
const FRAME_OVERHEAD_BYTES = 32
/** The mean time between the two deliveries of a duplicated frame, in µs. */
const DUPLICATE_US = 20_000
/** The mean extra delay of a reordered frame, in µs. */
const REORDER_US = 10_000
/**
 * How long a sender takes at most to notice that its stream has lost a frame, in µs. This is TCP's shortest
 * retransmission timeout on Linux.
 */
const LOSS_NOTICED_US = 200_000

/**
 * The simulated one-way network path from one address to another. The link and its faults outlive connections and
 * processes.
 */
export class VirtualLink {
  readonly from: string
  readonly to: string
  /** The peer that relays this link's traffic; undefined for a direct link. */
  readonly relay: PeerId | undefined = undefined
  /** Whether the link is cut, so that no frame gets through. */
  isCut = false
  #options: LinkOptions
  #override: Partial<LinkOptions> | undefined
  readonly #host: LinkHost
  readonly #events: EventQueue
  readonly #chance: KeyedRandom
  #frameCount = 0
  #controlCount = 0
  /** Frames that wait until the limited bandwidth allows their transmission. */
  readonly #waiting: StreamScheduler
  /**
   * Frames that were sent at the current instant (one turn of the sender's event loop) on a link without a bandwidth
   * limit. The real transport queues frames until the turn ends, and drops those that exceed its limits. This queue
   * only simulates those drops, and delays nothing.
   */
  readonly #turn: ChannelQueue<Frame>
  /**
   * The virtual time, in µs, of the sender's latest event loop iteration that sent frames. `#turn` holds those frames.
   */
  #turnUs = -1
  /** The chunk of a frame that is currently being transmitted with limited bandwidth. */
  #transmitting: Chunk | undefined
  readonly #replayer: FrameReplayer

  constructor(host: LinkHost, seed: string, from: string, to: string, options: LinkOptions) {
    this.from = from
    this.to = to
    this.#host = host
    this.#events = host.events
    this.#chance = new KeyedRandom(`${seed}/link ${from} ${to}`)
    this.#options = validateOptions(options)
    this.#waiting = new StreamScheduler(host.limits)
    this.#turn = new ChannelQueue(host.limits, true, (frame) => {
      frame.isDropped = true
    })
    this.#replayer = new FrameReplayer(host.events, (sender, receiver, channel, payload) => {
      host.inject(this, sender, receiver, channel, payload)
    })
  }

  get options(): LinkOptions {
    return this.#options
  }

  /**
   * @param override options that replace the common ones on this link; they are merged with earlier overrides.
   * Undefined removes all overrides.
   */
  configure(common: LinkOptions, override: Partial<LinkOptions> | undefined): void {
    this.#override = override === undefined ? undefined : { ...this.#override, ...override }
    this.#options = validateOptions({ ...common, ...this.#override })
  }

  /**
   * Recomputes this link's options after the network-wide defaults (`common`) have changed. The link's own overrides
   * still apply.
   */
  rebase(common: LinkOptions): void {
    this.#options = validateOptions({ ...common, ...this.#override })
  }

  /** The delay of anything other than a frame: a step of a dial, or the end of a connection. */
  controlDelayUs(): number {
    return this.#delayUs(CONTROLS_FROM + this.#controlCount++)
  }

  /**
   * The delay until the other side notices that a connection has ended. It never notices before all frames in flight
   * have arrived.
   */
  endDelayUs(end: LinkEnd): number {
    return Math.max(this.controlDelayUs(), end.inFlight.lastArrivalUs - this.#events.nowUs)
  }

  send(end: LinkEnd, channel: ChannelName, payload: Uint8Array): void {
    if (this.#replayer.isRecording) this.#replayer.take(end.owner.self, end.peer.id, channel, payload)
    this.#enqueue(new Frame(end, channel, payload, payload.length + FRAME_OVERHEAD_BYTES, undefined))
  }

  /**
   * Sends data other than frames, in order with the frames. No queue limits apply, so the sender must wait for each
   * arrival before it sends more.
   */
  carry(end: LinkEnd, sizeBytes: number, onArrival: () => void): void {
    this.#enqueue(new Frame(end, undefined, undefined, sizeBytes + FRAME_OVERHEAD_BYTES, onArrival))
  }

  /**
   * Replays the frames that are sent on the channel within `forUs`: each is delivered a second time, `delayUs` after it
   * was sent.
   */
  record(channel: ChannelName, forUs: number, delayUs: number): void {
    this.#replayer.record(channel, forUs, delayUs)
  }

  #enqueue(frame: Frame): void {
    if (this.#options.bandwidth === 0 && this.#transmitting === undefined) {
      if (this.#turnUs !== this.#events.nowUs) this.#turn.clear()
      this.#turnUs = this.#events.nowUs
      if (!this.#turn.push(frame)) return
      this.#count(frame, frame.sizeBytes)
      this.#launch(frame)
      return
    }
    this.#waiting.push(frame)
    if (this.#transmitting === undefined) this.#transmitNext()
  }

  #transmitNext(): void {
    const chunk = this.#waiting.nextChunk()
    this.#transmitting = chunk
    if (chunk === undefined) return
    const { bandwidth } = this.#options
    this.#events.after(bandwidth === 0 ? 0 : Math.ceil((chunk.sizeBytes * 1_000_000) / bandwidth), this.#onTransmitted)
  }

  readonly #onTransmitted = (): void => {
    const chunk = this.#transmitting
    if (chunk !== undefined) this.#count(chunk.frame, chunk.sizeBytes)
    if (chunk?.isLast === true) this.#launch(chunk.frame)
    this.#transmitNext()
  }

  /**
   * Adds a transmitted chunk to the receiver's `valueBytes` if its frame is on the `values` channel. The receiver can
   * so see progress before a large value has arrived completely.
   */
  #count({ channel, end }: Frame, sizeBytes: number): void {
    if (channel === 'values' && !this.isCut && !end.isSilent && !end.isBroken) end.other.peer.valueBytes += sizeBytes
  }

  /**
   * Transmits a frame. Its random faults are decided here. Other faults, such as cuts, may still affect it on the way.
   */
  #launch(frame: Frame): void {
    const number = this.#frameCount++
    const { end, channel } = frame
    if (this.isCut || end.isSilent || end.isBroken || !end.other.isOpen) {
      this.#loseFrame(end)
      return
    }
    const options = this.#options
    const chance = this.#chance
    if (chance.oneIn(options.lossOneIn, number, PURPOSE.loss)) {
      end.isSilent = true
      end.noticeIn(Math.min(options.cutNoticedUs, LOSS_NOTICED_US), 'a frame was lost')
      return
    }
    if (
      channel !== undefined &&
      (chance.oneIn(options.dropOneIn, number, PURPOSE.drop) || this.#host.isLost(end.owner.self, end.peer.id, channel))
    )
      return
    frame.isCorrupt = chance.oneIn(options.corruptOneIn, number, PURPOSE.corrupt)
    const { nowUs } = this.#events
    const delayUs = this.#delayUs(number)
    let arrivalUs = nowUs + delayUs
    if (isRepeatable(channel) && chance.oneIn(options.reorderOneIn, number, PURPOSE.reorder)) {
      arrivalUs += exponential(REORDER_US + options.delayUs, chance.uint32(number, PURPOSE.reorderDelay))
      this.#events.after(arrivalUs - nowUs, () => {
        this.arrive(frame)
      })
    } else arrivalUs = end.inFlight.push(frame, arrivalUs)
    if (isRepeatable(channel) && chance.oneIn(options.duplicateOneIn, number, PURPOSE.duplicate)) {
      const laterUs = exponential(DUPLICATE_US, chance.uint32(number, PURPOSE.duplicateDelay))
      this.#events.after(arrivalUs - nowUs + laterUs, () => {
        this.arrive(frame)
      })
    }
  }

  /**
   * Handles a frame that was not delivered. If the link is cut or the other end is closed, the sender notices after a
   * delay that the connection is dead.
   */
  #loseFrame(end: LinkEnd): void {
    if (this.isCut) {
      end.isSilent = true
      end.noticeIn(this.#options.cutNoticedUs, 'no response')
    } else if (!end.other.isOpen) {
      const back = end.other.link
      end.noticeIn(
        back.isCut || this.#host.isPoweredOff(this.to)
          ? this.#options.cutNoticedUs
          : this.controlDelayUs() + back.controlDelayUs(),
        'the other side knows nothing of this connection'
      )
    }
  }

  /**
   * Called when a frame reaches the receiving end of the link. Delivers it, unless it was dropped or corrupted, or the
   * link is cut.
   */
  arrive(frame: Frame): void {
    const { end, channel, payload } = frame
    if (frame.isDropped || end.isBroken || !end.other.isOpen) return
    if (this.isCut) {
      end.isBroken = true
      end.noticeIn(this.#options.cutNoticedUs, 'no response')
    } else if (frame.isCorrupt) {
      end.isBroken = true
      end.other.close('a frame was corrupted in transit')
    } else if (channel !== undefined && payload !== undefined) end.other.receive(channel, payload)
    else frame.onArrival?.()
  }

  #delayUs(number: number): number {
    const { delayUs, jitterUs, tailOneIn, tailUs } = this.#options
    const chance = this.#chance
    let total = delayUs + (this.#host.distanceUs?.(this.from, this.to) ?? 0)
    if (jitterUs > 0) total += exponential(jitterUs, chance.uint32(number, PURPOSE.jitter))
    if (chance.oneIn(tailOneIn, number, PURPOSE.tail))
      total += heavyTail(tailUs, chance.uint32(number, PURPOSE.tailLength))
    return total
  }
}

/**
 * Maximum delay in µs, almost nine minutes. Up to this limit, drawing a random delay needs only exact integer
 * arithmetic.
 */
const DELAY_US_MAX = 2 ** 29 - 1

function validateOptions(options: LinkOptions): LinkOptions {
  for (const value of Object.values(options))
    assert(Number.isSafeInteger(value) && value >= 0, "a link's options must be non-negative integers")
  assert(
    options.delayUs <= DELAY_US_MAX && options.jitterUs <= DELAY_US_MAX && options.tailUs <= DELAY_US_MAX,
    `a delay is at most ${DELAY_US_MAX} µs`
  )
  return options
}

/**
 * Whether frames of a channel may be duplicated and reordered. This is allowed only for Raft, SWIM and
 * publish/subscribe, which must work on such a network. Client requests and handshakes rely on the transport's streams.
 * These streams never repeat or reorder anything, because libp2p's encryption (noise) numbers every message.
 */
const isRepeatable = (channel: ChannelName | undefined): boolean =>
  channel === 'replication' || channel === 'urgent' || channel === 'membership' || channel === 'pubsub'
