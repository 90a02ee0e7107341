import type { MessageStream } from '@libp2p/interface'

/** The data type of libp2p's streams: one array, or a list of them. */
type Data = Parameters<MessageStream['send']>[0]

/** The yamux header: version (1 byte), type (1), flags (2), stream id (4), length (4); https://github.com/hashicorp/yamux/blob/master/spec.md. */
const HEADER_BYTES = 12
const TYPE_WINDOW_UPDATE = 1
const NOISE_LENGTH_BYTES = 2
/**
 * The largest payload of one message of noise (the encryption layer): 65,535 bytes minus the authentication tag. A larger yamux frame is not joined
 * with other frames.
 */
const JOINED_BYTES_MAX = 65_519
/**
 * Window updates are held back until another frame is sent, or until they grant the peer this many bytes in total. This is a quarter of a stream's
 * window. The value must never be raised: a peer that still uses the old value may stop after sending that many bytes (`WireLimit`), and wait for an
 * update that this node is still holding back.
 */
export const HELD_WINDOW_BYTES_MAX = 64 * 1024
/**
 * A connection is closed if yamux sends this many frames while the socket is full. The data of streams wait until the socket has room, but yamux
 * immediately answers each ping and each request to open a stream. Without this limit, a peer that keeps sending pings or such requests and never
 * reads would make this node buffer all the answers.
 */
export const FRAMES_WHILE_FULL_MAX = 4096

/**
 * Passes every noise message to the socket in one piece. @libp2p/tcp 11 makes one system call for each chunk of a list, and
 * noise sends a message's length as a separate chunk.
 */
export function writeInOnePiece (connection: MessageStream): void {
  const send = connection.send.bind(connection)
  connection.send = (data) => send(data.subarray())
}

/**
 * A single frame of at least this size is passed on as a list of chunks, without a copy: copies of bulk data make V8 collect its whole heap more
 * often.
 */
const LIST_BYTES_MIN = 8 * 1024

/** The internal decoder of a noise stream, which finds the end of each message. */
interface Decoding {
  readonly decoder?: { lengthDecoder?: (data: Data) => number }
}

/**
 * Stops the noise decoder from throwing an error at the end of each read. The decoder of @libp2p/utils 7 uses a RangeError to detect that no data are
 * left, and the error's stack trace costs more than the decryption (measured here: 85 µs per client request to set a value). With this patch, an
 * incomplete length prefix is read as a length of 1 instead of throwing. The decoder then considers the message incomplete, and waits for more data.
 */
export function avoidLengthErrors (connection: MessageStream): void {
  const { decoder } = connection as Decoding
  const decode = decoder?.lengthDecoder
  if (decoder !== undefined && decode !== undefined) decoder.lengthDecoder = (data) => data.byteLength < NOISE_LENGTH_BYTES ? 1 : decode(data)
}

/**
 * Joins everything that yamux sends within one microtask into one noise message, including window updates. Yamux 8 answers each data frame with an
 * immediate window update, which costs both sides a message, its encryption and a wake-up. At low rates, the updates cost as much as the data
 * (measured here: a Raft leader wrote to its sockets 14 times for one client request to set a value, 10 of them for window updates and the length
 * prefixes of noise messages).
 */
export function joinFrames (connection: MessageStream): void {
  const send = connection.send.bind(connection)
  const joiner = new FrameJoiner((joined) => {
    try {
      return send(joined)
    } catch (error) {
      // the socket may close before this connection notices, and an error thrown in a microtask would be uncaught
      connection.abort(error instanceof Error ? error : new Error(String(error)))
      return false
    }
  }, () => connection.status === 'open')
  connection.addEventListener('drain', () => { joiner.drained() })
  connection.addEventListener('close', () => { joiner.close() })
  connection.send = (data) => {
    if (joiner.framesWhileFull < FRAMES_WHILE_FULL_MAX) return joiner.send(data)
    connection.abort(new Error('the other side sends requests, and does not read the answers'))
    return false
  }
}

/** Collects the yamux frames of one connection, and sends them together at the end of the microtask (see `joinFrames`). */
export class FrameJoiner {
  readonly #send: (data: Data) => boolean
  readonly #isWritable: () => boolean
  /** The buffered frame if there is exactly one, otherwise undefined. */
  #onlyFrame: Data | undefined
  #chunks: Uint8Array[] = []
  #bytes = 0
  #isFlushDue = false
  #isFull = false
  /** Number of frames, except window updates, that were accepted since the connection became full. */
  framesWhileFull = 0
  /** Window updates that are held back, by stream id. Updates of one stream are added up in one header. */
  #windowUpdates = new Map<number, Buffer>()
  #windowUpdateBytes = 0

  constructor (send: (data: Data) => boolean, isWritable: () => boolean) {
    this.#send = send
    this.#isWritable = isWritable
  }

  /** Accepts one frame. Returns false if the connection accepts no more until it drains. */
  send (frame: Data): boolean {
    if (frame instanceof Uint8Array && frame.length === HEADER_BYTES && frame[1] === TYPE_WINDOW_UPDATE && frame[2] === 0 && frame[3] === 0) {
      this.#holdWindowUpdate(frame)
      return !this.#isFull
    }
    if (this.#isFull) this.framesWhileFull++
    if (this.#bytes + frame.byteLength > JOINED_BYTES_MAX) this.#flush()
    this.#onlyFrame = this.#bytes === 0 ? frame : undefined
    if (frame instanceof Uint8Array) this.#chunks.push(frame)
    else this.#chunks.push(...frame)
    this.#bytes += frame.byteLength
    this.#flushSoon()
    return !this.#isFull
  }

  drained (): void {
    this.#isFull = false
    this.framesWhileFull = 0
  }

  /** Drops everything that is not sent yet. */
  close (): void {
    this.#onlyFrame = undefined
    this.#chunks = []
    this.#windowUpdates.clear()
  }

  #holdWindowUpdate (frame: Uint8Array): void {
    const header = Buffer.from(frame)
    const stream = header.readUInt32BE(4)
    const bytes = header.readUInt32BE(8)
    const earlier = this.#windowUpdates.get(stream)
    if (earlier === undefined) this.#windowUpdates.set(stream, header)
    else earlier.writeUInt32BE(earlier.readUInt32BE(8) + bytes, 8)
    this.#windowUpdateBytes += bytes
    if (this.#windowUpdateBytes >= HELD_WINDOW_BYTES_MAX) this.#flushSoon()
  }

  #flushSoon (): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    queueMicrotask(() => {
      this.#isFlushDue = false
      this.#flush()
    })
  }

  #flush (): void {
    for (const header of this.#windowUpdates.values()) {
      this.#chunks.push(header)
      this.#bytes += header.length
    }
    if (this.#windowUpdates.size > 0) this.#windowUpdates = new Map() // `clear` would keep the headers in memory until the next full garbage collection
    this.#windowUpdateBytes = 0
    const [first] = this.#chunks
    if (first === undefined) return
    const only = this.#bytes >= LIST_BYTES_MIN && this.#onlyFrame?.byteLength === this.#bytes ? this.#onlyFrame : undefined
    const joined = only ?? (this.#chunks.length === 1 ? first : Buffer.concat(this.#chunks, this.#bytes))
    this.#onlyFrame = undefined
    this.#chunks = []
    this.#bytes = 0
    if (this.#isWritable() && !this.#send(joined)) this.#isFull = true
  }
}
