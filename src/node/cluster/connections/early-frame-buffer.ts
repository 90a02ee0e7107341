import type { PeerId } from '../../../base/index.ts'
import type { ChannelName } from '../../../ports/index.ts'

/** How many frames of one peer are kept until its handshake arrives. Further ones are dropped. */
const FRAMES_PER_PEER_MAX = 8
/**
 * The maximum number of bytes kept per peer. This is enough for the member list of the largest cluster. It equals the
 * most that a sender queues on the membership channel while it waits for a connection (`waitingBytesMax`).
 */
const BYTES_PER_PEER_MAX = 256 * 1024
/** The maximum number of bytes kept for all peers together. */
const BYTES_MAX = 4 * 1024 * 1024

export interface EarlyFrame {
  readonly channel: ChannelName
  readonly payload: Uint8Array
}

interface Kept {
  readonly frames: EarlyFrame[]
  sizeBytes: number
}

/**
 * Holds frames that arrived before their sender's handshake. Each channel is a separate stream, so frames on other
 * channels can overtake the handshake. Such a frame is usually the ping or client request for which the peer opened the
 * connection. If the frame were dropped, the peer would suspect this node of having failed, or the client would wait a
 * second longer. A frame also waits here if its sender knows of revoked permissions that this node's cluster map does
 * not show yet.
 */
export class EarlyFrameBuffer {
  readonly #keptByPeer = new Map<PeerId, Kept>()
  #sizeBytes = 0

  get peerCount(): number {
    return this.#keptByPeer.size
  }

  get peers(): PeerId[] {
    return [...this.#keptByPeer.keys()]
  }

  /**
   * Keeps a copy of a frame if there is capacity. The payload is copied because it may be a small view of a 64 KiB
   * buffer, and would keep that whole buffer in memory. The frames of all channels share one list, since the order of
   * frames from different channels does not matter.
   */
  keep(peer: PeerId, { channel, payload }: EarlyFrame): void {
    const kept = this.#keptByPeer.get(peer) ?? { frames: [], sizeBytes: 0 }
    const sizeBytes = payload.length
    if (
      kept.frames.length >= FRAMES_PER_PEER_MAX ||
      kept.sizeBytes + sizeBytes > BYTES_PER_PEER_MAX ||
      this.#sizeBytes + sizeBytes > BYTES_MAX
    )
      return
    kept.frames.push({ channel, payload: new Uint8Array(payload) })
    kept.sizeBytes += sizeBytes
    this.#sizeBytes += sizeBytes
    this.#keptByPeer.set(peer, kept)
  }

  /**
   * Removes the frames of a peer, and returns them in the order of arrival. Also called to drop the frames of a peer
   * that has disconnected.
   */
  take(peer: PeerId): readonly EarlyFrame[] {
    const kept = this.#keptByPeer.get(peer)
    if (kept === undefined) return []
    this.#keptByPeer.delete(peer)
    this.#sizeBytes -= kept.sizeBytes
    return kept.frames
  }
}
