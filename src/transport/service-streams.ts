import type { Stream, StreamMuxer } from '@libp2p/interface'
import { SNAPSHOT_PROTOCOL } from '../../protocols/snapshot/index.js'
import { channelNames, channelTable } from './channel-table.js'

/** Maximum bytes that a peer may send on a stream that it has opened. The longest request is a DHT record with 16 addresses of 256 bytes. */
const REQUEST_BYTES_MAX = 8 * 1024
/** Maximum bytes that a peer may send on a stream that this node has opened. The longest answer is a list of peers from the DHT. */
const ANSWER_BYTES_MAX = 256 * 1024
/** Added to the size of each received chunk when it is counted against a limit, because even a one-byte chunk has a memory overhead. */
const CHUNK_OVERHEAD_BYTES = 128

/** Streams of these protocols have limits of their own. */
const OWN_PROTOCOLS: ReadonlySet<string> = new Set([SNAPSHOT_PROTOCOL, ...channelNames.map((channel) => channelTable[channel].protocol)])

/** The internal method with which yamux passes received data to a stream. */
interface ReceivingStream extends Stream {
  onData (data: { readonly byteLength: number, subarray (): Uint8Array }): void
}

/** The internal method with which yamux announces a stream that the peer has opened. */
interface AcceptingMuxer extends StreamMuxer {
  onRemoteStream (stream: Stream): void
}

/**
 * Limits what a peer can send to libp2p's own services: the DHT, identify, ping, and the negotiation of a stream's protocol. These services answer
 * any peer that can connect, and each of their streams buffers up to 4 MiB. A stream that exceeds its limit is reset.
 */
export function limitServiceStreams (muxer: StreamMuxer): StreamMuxer {
  const accepting = muxer as AcceptingMuxer
  const onRemoteStream = accepting.onRemoteStream.bind(muxer)
  const createStream = muxer.createStream.bind(muxer)
  accepting.onRemoteStream = (stream) => { onRemoteStream(limited(stream, REQUEST_BYTES_MAX)) }
  muxer.createStream = async (options) => limited(await createStream(options), ANSWER_BYTES_MAX)
  return muxer
}

/** Counts bytes by wrapping `onData`. A `message` listener would not work: a stream that has a listener stops buffering data for its real reader. */
function limited (stream: Stream, bytesMax: number): Stream {
  const receiving = stream as ReceivingStream
  const { onData } = receiving
  let bytes = 0
  receiving.onData = (data) => {
    if (stream.direction === 'inbound' && OWN_PROTOCOLS.has(stream.protocol)) {
      receiving.onData = onData
      receiving.onData(data)
      return
    }
    bytes += data.byteLength + CHUNK_OVERHEAD_BYTES
    if (bytes > bytesMax) stream.abort(new Error(`more than ${bytesMax} bytes were sent to a service`))
    else onData.call(stream, new Uint8Array(data.subarray())) // a copy, because a view would keep the whole decrypted message in memory
  }
  return stream
}
