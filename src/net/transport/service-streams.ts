import type { Stream } from '@libp2p/interface'
import { SNAPSHOT_PROTOCOL } from '../../../protocols/snapshot/index.js'
import { channelNames, channelTable } from './channel-table.js'

/**
 * Maximum bytes that a peer may send on a stream that it has opened. The longest request is a DHT record with 16
 * addresses of 256 bytes.
 */
const REQUEST_BYTES_MAX = 8 * 1024
/**
 * Maximum bytes that a peer may send on a stream that this node has opened. The longest answer is a list of peers from
 * the DHT.
 */
const ANSWER_BYTES_MAX = 256 * 1024
/**
 * Added to the size of each received chunk when it is counted against a limit, because even a one-byte chunk has a
 * memory overhead.
 */
const CHUNK_OVERHEAD_BYTES = 128

/** Streams of these protocols have limits of their own. */
const OWN_PROTOCOLS: ReadonlySet<string> = new Set([
  SNAPSHOT_PROTOCOL,
  ...channelNames.map((channel) => channelTable[channel].protocol)
])

/**
 * Limits what a peer can send to libp2p's own services: the DHT, identify, ping, and the negotiation of a stream's
 * protocol. These services answer any peer that can connect, and each of their streams buffers up to 4 MiB. A stream
 * that exceeds its limit is reset.
 */
export class ServiceAllowance {
  readonly #stream: Stream
  #bytes = 0

  constructor(stream: Stream) {
    this.#stream = stream
  }

  /** False once the peer has chosen one of our own protocols for the stream. */
  get applies(): boolean {
    return this.#stream.direction === 'outbound' || !OWN_PROTOCOLS.has(this.#stream.protocol)
  }

  /** Counts a received chunk. @returns whether the stream is still within its limit */
  take(bytes: number): boolean {
    this.#bytes += bytes + CHUNK_OVERHEAD_BYTES
    return this.#bytes <= (this.#stream.direction === 'inbound' ? REQUEST_BYTES_MAX : ANSWER_BYTES_MAX)
  }
}
