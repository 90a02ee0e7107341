/** The wire format of yamux: https://github.com/libp2p/specs/blob/master/yamux/README.md. */

/**
 * A header has a version (1 byte, always 0), a type (1), flags (2), a stream id (4) and a length (4), all big-endian.
 */
export const HEADER_BYTES = 12
export const TYPE = { data: 0, windowUpdate: 1, ping: 2, goAway: 3 } as const
export const FLAG = { none: 0, syn: 1, ack: 2, fin: 4, reset: 8 } as const

/**
 * The largest receive window of a stream. libp2p's yamux starts at 256 KiB, and doubles a window while data keep
 * arriving. A stream carries one window per round trip, which is 14 MB/s at 150 ms. With a higher value, long links are
 * faster, and a stream that is not read holds more memory.
 */
export const WINDOW_BYTES_MAX = 2 * 1024 * 1024

export interface Header {
  readonly type: number
  readonly flags: number
  /** The id of the stream that the frame belongs to, or 0 if the frame is about the whole connection. */
  readonly streamId: number
  /** Depending on the type: the bytes that follow, the bytes that are granted, the id of a ping, or an error code. */
  readonly length: number
}

export function encodeHeader({ type, flags, streamId, length }: Header): Buffer {
  const bytes = Buffer.allocUnsafe(HEADER_BYTES)
  bytes.writeInt32BE((type << 16) | flags, 0)
  bytes.writeUInt32BE(streamId, 4)
  bytes.writeUInt32BE(length, 8)
  return bytes
}

const decodeHeader = (bytes: DataView): Header => ({
  type: bytes.getUint8(1),
  flags: bytes.getUint16(2),
  streamId: bytes.getUint32(4),
  length: bytes.getUint32(8)
})

/** For each frame, `begin` is called, then `data` for each chunk of its content, and then `end`. */
export interface FrameListener {
  begin(header: Header): void
  /**
   * Called with each chunk of a frame's content.
   * @param frame the header and all content, if they have arrived in one chunk
   */
  data(bytes: Uint8Array, header: Header, frame: Uint8Array | undefined): void
  end(header: Header): void
}

/**
 * Splits the bytes of a connection into frames. Their content is passed on as it arrives, so nothing but a header is
 * ever buffered.
 */
export class FrameParser {
  readonly #listener: FrameListener
  readonly #headerBuffer = new DataView(new ArrayBuffer(HEADER_BYTES))
  #headerBytes = 0
  /** The header of the current frame, once it is complete. */
  #header: Header | undefined
  #missingBytes = 0

  constructor(listener: FrameListener) {
    this.#listener = listener
  }

  /**
   * Parses the next received bytes, and passes the frames in them to the listener.
   * @throws {Error} if a header is invalid, or the listener throws. The parser can then no longer be used
   */
  push(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length;) {
      const start = at
      if (this.#header === undefined) {
        while (this.#headerBytes < HEADER_BYTES && at < chunk.length)
          this.#headerBuffer.setUint8(this.#headerBytes++, chunk[at++]!)
        if (this.#headerBytes < HEADER_BYTES) return
        this.#header = this.#takeHeader()
        this.#listener.begin(this.#header)
      }
      const size = Math.min(this.#missingBytes, chunk.length - at)
      if (size > 0) {
        const isComplete = at - start === HEADER_BYTES && size === this.#missingBytes
        const frame = isComplete ? chunk.subarray(start, at + size) : undefined
        this.#listener.data(chunk.subarray(at, at + size), this.#header, frame)
      }
      at += size
      this.#missingBytes -= size
      if (this.#missingBytes > 0) return
      this.#listener.end(this.#header)
      this.#header = undefined
    }
  }

  #takeHeader(): Header {
    const bytes = this.#headerBuffer
    const header = decodeHeader(bytes)
    const isAboutConnection = header.type === TYPE.ping || header.type === TYPE.goAway
    if (bytes.getUint8(0) !== 0 || header.type > TYPE.goAway || isAboutConnection !== (header.streamId === 0))
      throw new Error('an invalid yamux header')
    this.#headerBytes = 0
    this.#missingBytes = header.type === TYPE.data ? header.length : 0
    if (this.#missingBytes > WINDOW_BYTES_MAX)
      throw new Error(`a yamux frame above ${WINDOW_BYTES_MAX} bytes was announced`)
    return header
  }
}
