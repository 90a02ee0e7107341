/** The wire format of yamux: https://github.com/libp2p/specs/blob/master/yamux/README.md. */

/**
 * A header has a version (1 byte, always 0), a type (1), flags (2), a stream id (4) and a length (4), all big-endian.
 */
export const HEADER_BYTES = 12
export const TYPE = { data: 0, windowUpdate: 1, ping: 2, goAway: 3 } as const
export const FLAG = { none: 0, syn: 1, ack: 2, fin: 4, reset: 8 } as const

/**
 * The receive window of one stream, which limits its bytes in flight. It stays at yamux's initial 256 KiB, so that SWIM
 * probes are not delayed for long. A probe cannot overtake bytes that are already in the kernel's buffers, and the
 * kernel accepts megabytes. So a probe may have to wait until a full window of every bulk stream on its connection is
 * sent (replication, kv and 4 snapshots: 1.5 MiB in all). This takes 126 ms at 100 Mb/s. With windows of up to 1 MiB,
 * we measured 430 ms. With 512 KiB, masters changed when a fast link suddenly fell to 4 Mb/s
 * (`docs/internals/measured.md`, "A wider window"). Raising the window speeds up single streams over long distances,
 * which transfer one window per round trip (5 MB/s at 50 ms). The window cannot be lowered, because the other side
 * assumes 256 KiB. On slow links, the sender uses only a part of it (`wire-limit.ts`).
 */
export const WINDOW_BYTES = 256 * 1024

export interface Header {
  readonly type: number
  readonly flags: number
  /** 0 in frames about the whole connection. */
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

/** For each frame, `begin` is called, then `data` for each piece of its content, and then `end`. */
export interface FrameListener {
  begin(header: Header): void
  data(bytes: Uint8Array): void
  end(header: Header): void
}

/**
 * Splits the bytes of a connection into frames. Their content is passed on as it arrives, so nothing but a header is
 * ever buffered.
 */
export class FrameParser {
  readonly #listener: FrameListener
  readonly #headerBuffer = Buffer.alloc(HEADER_BYTES)
  #headerBytes = 0
  /** The header of the current frame, once it is complete. */
  #header: Header | undefined
  #missingBytes = 0

  constructor(listener: FrameListener) {
    this.#listener = listener
  }

  /** @throws {Error} if a header is invalid, or the listener throws. The parser can then no longer be used */
  push(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length;) {
      if (this.#header === undefined) {
        while (this.#headerBytes < HEADER_BYTES && at < chunk.length)
          this.#headerBuffer[this.#headerBytes++] = chunk[at++] as number
        if (this.#headerBytes < HEADER_BYTES) return
        this.#header = this.#takeHeader()
        this.#listener.begin(this.#header)
      }
      const size = Math.min(this.#missingBytes, chunk.length - at)
      if (size > 0) this.#listener.data(chunk.subarray(at, at + size))
      at += size
      this.#missingBytes -= size
      if (this.#missingBytes > 0) return
      this.#listener.end(this.#header)
      this.#header = undefined
    }
  }

  #takeHeader(): Header {
    const bytes = this.#headerBuffer
    const header = {
      type: bytes.readUInt8(1),
      flags: bytes.readUInt16BE(2),
      streamId: bytes.readUInt32BE(4),
      length: bytes.readUInt32BE(8)
    }
    const isAboutConnection = header.type === TYPE.ping || header.type === TYPE.goAway
    if (bytes[0] !== 0 || header.type > TYPE.goAway || isAboutConnection !== (header.streamId === 0))
      throw new Error('an invalid yamux header')
    this.#headerBytes = 0
    this.#missingBytes = header.type === TYPE.data ? header.length : 0
    if (this.#missingBytes > WINDOW_BYTES) throw new Error(`a yamux frame above ${WINDOW_BYTES} bytes was announced`)
    return header
  }
}
