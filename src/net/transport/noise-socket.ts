import type { Socket } from 'node:net'
import type { MessageStream } from '@libp2p/interface'
import type { Uint8ArrayList } from 'uint8arraylist'
import { enlargeReads, readBorrowed } from '../sockets/index.js'
import type { Cable } from './cable.js'
import { toError } from './errors.js'
import { freeBuffers } from './free-buffers.js'
import { MessageOpener, seal } from './noise-messages.js'
import type { Ciphers } from './noise-messages.js'

/** The private fields of a connection of @chainsafe/libp2p-noise 17 over @libp2p/tcp 11. Both versions are pinned. */
interface NoiseConnection extends MessageStream {
  readonly handshake: Ciphers
  /** What is decrypted, but was not read yet. */
  readonly readBuffer: Uint8ArrayList
  /** Holds the beginning of the next message. */
  readonly decoder: { readonly buffer: Uint8ArrayList }
  /** The TCP connection, with the bytes that it has not passed on yet. */
  readonly stream: MessageStream & { readonly socket: Socket; readonly readBuffer: Uint8ArrayList }
}

export interface SocketListener {
  /** Gets decrypted bytes, which are only valid during the call. If it throws, the connection is reset. */
  data(bytes: Uint8Array): void
  /** Writers should wait until `drained` is called. */
  full(): void
  drained(): void
}

/**
 * Reads and writes the socket of a connection once libp2p has finished the handshake. The bytes no longer pass through
 * libp2p's streams for TCP and noise, each of which has lists of buffers and events of its own. libp2p still closes the
 * connection, and reports its end.
 */
export class NoiseSocket {
  readonly #connection: NoiseConnection
  readonly #cable: Cable | undefined
  readonly #listener: SocketListener
  readonly #opener: MessageOpener
  #isFull = false

  constructor(connection: MessageStream, cable: Cable | undefined, listener: SocketListener) {
    this.#connection = connection as NoiseConnection
    this.#cable = cable
    this.#listener = listener
    this.#opener = new MessageOpener(this.#connection.handshake, listener.data)
  }

  get isFull(): boolean {
    return this.#isFull
  }

  /**
   * Takes the socket over, and passes on what has arrived since the handshake.
   * @throws {Error} if the connection cannot be used
   */
  start(): void {
    const { readBuffer, decoder, stream: tcp } = this.#connection
    if (tcp.writableNeedsDrain || this.#connection.writeBufferLength > 0)
      throw new Error('the other side has not read the handshake')
    tcp.socket.removeAllListeners('drain').on('drain', () => {
      if (!this.#isFull) return
      this.#isFull = false
      this.#listener.drained()
    })
    this.#listener.data(takeAll(readBuffer))
    for (const bytes of [takeAll(decoder.buffer), takeAll(tcp.readBuffer)]) this.#read(bytes, bytes.length)
    if (tcp.status !== 'open') throw new Error('the connection closed at once')
    readBorrowed(tcp.socket.removeAllListeners('data'), (buffer, size) => {
      this.#read(buffer, size)
    })
  }

  /** Reads more at a time from now on. Only for members. */
  enlargeReads(): void {
    enlargeReads(this.#connection.stream.socket)
  }

  /**
   * Encrypts and writes the parts, even if the socket is full. Does nothing if it is closed.
   * @throws {Error} if the nonces are used up
   */
  write(parts: readonly Uint8Array[]): void {
    const {
      handshake,
      stream: { socket }
    } = this.#connection
    if (!socket.writable || this.#cable?.isCut === true) return
    const sealed = seal(handshake, parts)
    socket.cork()
    for (const buffer of sealed) socket.write(buffer)
    socket.uncork()
    if (socket.writableLength === 0) return freeBuffers(sealed) // the kernel has taken it all
    if (!socket.writableNeedDrain) return
    this.#isFull = true
    this.#listener.full()
  }

  /** Resets the connection. */
  abort(error: Error): void {
    this.#connection.abort(error)
  }

  #read(buffer: Uint8Array, size: number): void {
    if (this.#connection.status !== 'open' || this.#cable?.isCut === true) return
    try {
      this.#opener.push(buffer, size)
    } catch (error) {
      this.abort(toError(error))
    }
  }
}

function takeAll(list: Uint8ArrayList): Uint8Array {
  const bytes = list.subarray()
  list.consume(bytes.length)
  return bytes
}
