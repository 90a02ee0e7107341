import type { PeerId } from '../../src/base/index.ts'
import type { ChannelName, TransportInput } from '../../src/ports/index.ts'
import type { EventQueue } from '../kernel/event-queue.ts'
import type { ChannelQueue, Queued } from './channel-queue.ts'
import { InFlightFrameQueue } from './in-flight.ts'
import type { LinkEnd } from './in-flight.ts'
import type { VirtualLink } from './link.ts'
import { TCP_TIMEOUT_US } from './link-options.ts'

export interface WaitingFrame extends Queued {
  readonly channel: ChannelName
  readonly payload: Uint8Array
}

/** A transport's state for one peer. */
export class PeerState {
  readonly id: PeerId
  /** The peer's known addresses, in the order in which they are dialled. */
  addresses: readonly string[] = []
  /** Connections that this side considers open, the oldest first. The oldest one is used for sending. */
  readonly ends: ConnectionEnd[] = []
  connectionCount = 0
  /**
   * For each channel, the number of the newest connection that has delivered a frame, or 0 if none has. Connections are
   * numbered from 1 as they open.
   */
  readonly newest: Record<ChannelName, number> = {
    cluster: 0,
    membership: 0,
    replication: 0,
    urgent: 0,
    kv: 0,
    values: 0,
    pubsub: 0
  }
  /**
   * Bytes that have arrived from the peer on the `values` channel, including parts of incomplete frames (see
   * `Transport.arrivedValueBytes`). Bytes are counted when they have been transmitted, without the link's delay.
   */
  valueBytes = 0
  /** Frames for the peer that wait for a dial. */
  waiting: ChannelQueue<WaitingFrame> | undefined
  /** Whether the node trusts the peer. An untrusted peer may send neither snapshots nor frames of more than 64 KiB. */
  isTrusted = false
  /** Whether the node trusts the peer as a member. Only members relay for each other. */
  isMember = false
  /** Whether the newest connection was relayed. */
  wasRelayed = false
  /**
   * Whether the peer rejects this process, because the peer is already connected to another process with our peer id.
   * The peer will soon close the connection.
   */
  isRejecting = false

  constructor(id: PeerId) {
    this.id = id
  }
}

/** The process at one end of a connection. `VirtualTransport` implements this interface. */
export interface EndOwner {
  readonly self: PeerId
  readonly events: EventQueue
  readonly isAlive: boolean
  notify(input: TransportInput): void
  receive(peer: PeerId, channel: ChannelName, payload: Uint8Array): void
  onClosed(peer: PeerState, reason: string): void
}

/** A stream on a connection: a `SnapshotStream`, or a relayed connection (`RelayedLink`). */
export interface EndStream {
  /** The end that receives a snapshot; undefined for other streams. */
  readonly receiver: ConnectionEnd | undefined
  /** To be called when one side's connection has closed. */
  endClosed(end: ConnectionEnd): void
}

/** The arguments for creating one end of a connection. `owner` is the process at this end. */
export interface EndParts {
  readonly owner: EndOwner
  /** What the process at this end knows about the process at the other end. */
  readonly peer: PeerState
  /** The link that carries frames from this end of the connection to the other end. */
  readonly link: VirtualLink
}

/** Creates an open connection between two processes, and returns the end that is described by `own`. */
export function connectEnds(own: EndParts, others: EndParts): ConnectionEnd {
  const end = new ConnectionEnd(own, others)
  own.peer.ends.push(end)
  others.peer.ends.push(end.other)
  own.peer.wasRelayed = others.peer.wasRelayed = own.link.relay !== undefined
  return end
}

/**
 * One end of a connection. As with TCP, each side has its own view of whether the connection is open. If one side
 * closes it, the other side learns this after a delay, or notices only that its frames are not acknowledged.
 */
export class ConnectionEnd implements LinkEnd {
  readonly owner: EndOwner
  readonly peer: PeerState
  readonly link: VirtualLink
  readonly other: ConnectionEnd
  readonly inFlight: InFlightFrameQueue
  readonly streams: EndStream[] = []
  /** Whether the process at this end considers the connection open. */
  isOpen = true
  /**
   * Whether all further frames sent from this end are lost. That happens after one frame was lost, because the stream
   * is ordered. Frames in flight still arrive.
   */
  isSilent = false
  /** Whether the connection loses even the frames that are already in flight (compare `isSilent`). */
  isBroken = false
  /**
   * Whether the connection is dead, but the process at this end will notice this only after a fixed time. Until then,
   * the process ignores all other signs that the connection is dead.
   */
  #isHalfOpen = false
  /** The virtual time at which the process at this end will notice that the connection is closed, in µs. */
  #noticeUs = Infinity
  /**
   * The sequence number of this connection among all that this process has had with the peer. A newer connection has a
   * higher number.
   */
  readonly #number: number

  /**
   * Creates one end of a connection from `own`. If `other` is omitted, also creates the opposite end from `others`, and
   * passes `this` as that end's `other`.
   */
  constructor(own: EndParts, others: EndParts, other?: ConnectionEnd) {
    this.owner = own.owner
    this.peer = own.peer
    this.link = own.link
    this.inFlight = new InFlightFrameQueue(own.owner.events, (frame) => {
      own.link.arrive(frame)
    })
    this.#number = ++own.peer.connectionCount
    this.other = other ?? new ConnectionEnd(others, own, this)
  }

  /** Whether both sides consider the connection open, and it has lost no frame. */
  get isHealthy(): boolean {
    return this.isOpen && !this.isSilent && !this.isBroken && !this.#isHalfOpen && this.other.isOpen
  }

  /**
   * Delivers a frame to the process at this end. Does nothing if a newer connection has already delivered a frame of
   * the same channel, because older connections are then no longer used for this channel.
   */
  receive(channel: ChannelName, payload: Uint8Array): void {
    const { newest } = this.peer
    if (this.#number < newest[channel]) return
    newest[channel] = this.#number
    this.owner.receive(this.peer.id, channel, payload)
  }

  /** Makes the process at this end notice after `delayUs` that the connection is closed, unless it notices sooner. */
  noticeIn(delayUs: number, reason: string): void {
    const { events } = this.owner
    const atUs = events.nowUs + delayUs
    if (!this.isOpen || this.#isHalfOpen || atUs >= this.#noticeUs) return
    this.#noticeUs = atUs
    events.after(delayUs, () => {
      if (!this.#isHalfOpen) this.close(reason)
    })
  }

  /** Closes the connection at this end, and notifies the other side. */
  close(reason: string): void {
    if (!this.isOpen) return
    this.#shut()
    this.owner.onClosed(this.peer, reason)
    this.#tellOther(reason)
  }

  /**
   * To be called when the process at this end has exited. Its machine closes the connection and notifies the other
   * side.
   */
  die(): void {
    if (!this.isOpen) return
    this.#shut()
    this.#tellOther('closed')
  }

  /** To be called when the machine at this end has lost power. The other side is told nothing. */
  vanish(): void {
    if (this.isOpen) this.#shut()
  }

  /** Breaks the connection for both sides. Frames in flight are lost. */
  reset(reason: string): void {
    this.isBroken = true
    this.other.isBroken = true
    this.noticeIn(this.link.controlDelayUs(), reason)
    this.other.noticeIn(this.other.link.controlDelayUs(), reason)
  }

  /**
   * Makes the connection half-open: the other end closes it now, but this end notices only after `forUs`. Frames sent
   * from this end until then are lost.
   */
  makeHalfOpen(forUs: number): void {
    this.#isHalfOpen = true
    this.owner.events.after(forUs, () => {
      this.close('half-open')
    })
    this.other.close('half-open')
  }

  /**
   * Simulates a firewall that has forgotten the connection. Nothing gets through, and this end notices only after TCP's
   * timeout of a quarter of an hour.
   */
  blackhole(): void {
    this.isSilent = true
    this.isBroken = true
    this.#isHalfOpen = true
    this.owner.events.after(TCP_TIMEOUT_US, () => {
      if (this.#isHalfOpen) this.close('no response')
    })
  }

  /**
   * To be called when faults have ended. If the connection has lost frames or is half-open, it is reset. Otherwise it
   * continues.
   */
  repair(): void {
    if (this.isHealthy) return
    this.#isHalfOpen = false
    this.noticeIn(this.link.controlDelayUs(), 'reset after a fault')
  }

  #tellOther(reason: string): void {
    this.other.noticeIn(this.link.isCut ? this.other.link.options.cutNoticedUs : this.link.endDelayUs(this), reason)
  }

  #shut(): void {
    this.isOpen = false
    const { ends } = this.peer
    ends.splice(ends.indexOf(this), 1)
    for (const stream of [...this.streams]) stream.endClosed(this)
  }
}

/** Whether the other end of this connection would respond to a ping. */
export const isResponsive = (end: ConnectionEnd): boolean =>
  end.isHealthy && end.other.owner.isAlive && !end.link.isCut && !end.other.link.isCut
