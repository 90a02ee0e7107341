import { messageOf, viewOf } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import type { Stream } from '@libp2p/interface'
import type { ChannelName } from '../../ports/index.ts'
import { channelTable } from './channel-table.ts'
import type { Counters } from './counters.ts'
import { KV_FRAME_SIZE_BYTES_MAX } from '../../../protocols/index.ts'
import { toError } from './errors.ts'
import { copyUnpooled, FrameDecoder, FrameTooLongError } from './frame-decoder.ts'

/**
 * The buffer space for partly received long frames (over 64 KiB), shared by all peers that are allowed to send such
 * frames (see `trust`) but are not listed in the cluster map. It is large enough for any frame that such a peer needs
 * to send.
 */
export const NON_MEMBER_FRAME_BYTES_MAX = KV_FRAME_SIZE_BYTES_MAX

/**
 * The largest buffer that is allocated up front for an incoming frame: enough for a frame with the largest value. Only
 * members can cause this allocation freely. Long frames of untrusted peers are skipped, and those of trusted
 * non-members count in full against `NON_MEMBER_FRAME_BYTES_MAX`.
 */
const FIRST_ALLOCATION_BYTES = 1280 * 1024

/**
 * Frames shorter than this, such as acknowledgements, are copied to Node's buffer pool. The overhead of a separate
 * allocation would exceed their size.
 */
const UNPOOLED_FRAME_BYTES_MIN = 64

/** A frame that arrived alone shares its memory only with the headers of the layers below: 34 bytes without a relay. */
const SLACK_BYTES = 64

/** Returns the frame in memory that holds little else, because the node may keep it for long. */
function detach(frame: Uint8Array): Buffer {
  const { buffer, length } = frame
  if (buffer.byteLength <= length + SLACK_BYTES) return viewOf(buffer, frame.byteOffset, length)
  return length < UNPOOLED_FRAME_BYTES_MIN ? Buffer.from(frame) : copyUnpooled(frame)
}

/**
 * The buffer space that is still free for long frames from non-members, out of `NON_MEMBER_FRAME_BYTES_MAX`. One object
 * is shared by all peers.
 */
export interface NonMemberSpace {
  freeBytes: number
}

/** What `ChannelReceiver` needs from the object that owns it. */
export interface InboundHost {
  readonly counters: Counters
  readonly log: Logger
  readonly nonMemberSpace: NonMemberSpace
  /** Passes a frame to the node; never throws. */
  receive(channel: ChannelName, payload: Uint8Array): void
}

/**
 * The receiving half of a peer's channels: each channel has one stream, which the peer opens. A newer stream replaces
 * and resets the older one, because a peer opens a second stream only if it has lost the first. Idle streams cost
 * nothing.
 */
export class ChannelReceiver {
  readonly #host: InboundHost
  readonly #streams = new Map<ChannelName, Stream>()
  /**
   * Whether a warning about invalid data was logged. There is only one warning per peer, because a hostile peer could
   * otherwise fill the log.
   */
  #hasWarned = false
  #isTrusted = false
  #isMember = false
  /** Bytes received on the `values` channel so far, including those of incomplete frames. */
  valueBytes = 0

  constructor(host: InboundHost) {
    this.#host = host
  }

  accept(channel: ChannelName, stream: Stream): void {
    if (stream.status !== 'open') return
    const older = this.#streams.get(channel)
    this.#streams.set(channel, stream)
    older?.abort(new Error('replaced by a newer stream'))
    const space = this.#host.nonMemberSpace
    let takenBytes = 0
    const release = (): void => {
      space.freeBytes += takenBytes
      takenBytes = 0
    }
    const decoder = new FrameDecoder(
      channelTable[channel].frameBytesMax,
      (frameBytes) => {
        if (!this.#isTrusted || this.#isMember) return this.#isTrusted
        if (frameBytes > space.freeBytes) return false
        space.freeBytes -= frameBytes
        takenBytes = frameBytes
        return true
      },
      FIRST_ALLOCATION_BYTES
    )
    const onFrame = (payload: Uint8Array): void => {
      if (takenBytes > 0) release()
      if (this.#streams.get(channel) !== stream) return
      const { counters } = this.#host
      counters.framesReceived++
      counters.bytesReceived += payload.length
      this.#host.receive(channel, detach(payload))
    }
    stream.addEventListener('close', () => {
      release()
      if (this.#streams.get(channel) === stream) this.#streams.delete(channel)
    })
    // an error thrown by a listener would be an uncaught exception (docs/internals/measurements.md,
    // "A listener that throws")
    stream.addEventListener('message', ({ data }) => {
      try {
        if (this.#streams.get(channel) !== stream) return
        if (channel === 'values') this.valueBytes += data.byteLength
        decoder.push(data, onFrame)
      } catch (error) {
        this.#reject(channel, stream, error)
      }
    })
    // the stream is one-way: our writing end is closed at once, so that the stream ends when the peer closes its own
    stream.close().catch((error: unknown) => {
      stream.abort(toError(error))
    })
  }

  /** The peer has disconnected: further bytes from its streams are ignored. */
  clear(): void {
    this.#streams.clear()
    this.#isTrusted = false
    this.#isMember = false
  }

  /** Whether the peer is trusted, so that it may send snapshots and frames over 64 KiB. */
  get isTrusted(): boolean {
    return this.#isTrusted
  }

  /** Whether the peer is both trusted and listed in the cluster map. */
  get isMember(): boolean {
    return this.#isMember
  }

  /**
   * Marks the peer as trusted: from now on, it may also send snapshots and long frames (over 64 KiB).
   * @param isMember whether the cluster map lists the peer
   */
  trust(isMember: boolean): void {
    this.#isTrusted = true
    this.#isMember = isMember
  }

  #reject(channel: ChannelName, stream: Stream, error: unknown): void {
    this.#streams.delete(channel)
    if (error instanceof FrameTooLongError) this.#host.counters.framesTooLong++
    if (!this.#hasWarned)
      this.#host.log.warn('a peer sent invalid data; its stream was reset', { channel, reason: messageOf(error) })
    this.#hasWarned = true
    stream.abort(toError(error))
  }
}
