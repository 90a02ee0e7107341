import type { ConnectionProtector, MessageStream } from '@libp2p/interface'
import type { SendResult } from '@libp2p/utils'
import { concatBytes } from '../../base/index.ts'
import type { NetworkIsolator } from './network-isolator.ts'
import { setStackTraces } from './stack-traces.ts'
import { WrappedConnection } from './wrapped-connection.ts'

/** The header line of multistream-select, which both sides send first. Like every line, it begins with its length. */
const FIRST_LINE = Buffer.from('\x13/multistream/1.0.0\n')
/** The dialling side proposes noise with this line, and the other side accepts with the same. */
const NOISE_LINE = Buffer.from('\x07/noise\n')
/**
 * The most multistream-select lines that a peer may send until Noise is negotiated. go-libp2p proposes TLS first, and
 * so needs three.
 */
const LINES_MAX = 8
/** The size limit of a multistream-select line. A longer one would need a two-byte length prefix. */
const LINE_BYTES_MAX = 128
/** A noise message has a big-endian u16 length, and at least an authentication tag. */
const LENGTH_BYTES = 2
const TAG_BYTES = 16

/**
 * Wraps every connection, below its encryption, in a `GuardedConnection`, which resets it if the handshake bytes are
 * malformed. It plugs into libp2p as a `ConnectionProtector`, a hook that is meant for pre-shared keys.
 */
export class HandshakeGuard implements ConnectionProtector {
  readonly #isolator: NetworkIsolator | undefined

  constructor(isolator?: NetworkIsolator) {
    this.#isolator = isolator
  }

  async protect(connection: MessageStream): Promise<MessageStream> {
    if (connection.status !== 'open') throw new Error('the connection closed')
    this.#isolator?.add(connection)
    return new GuardedConnection(connection, this.#isolator)
  }
}

/**
 * Passes on a few short lines of multistream-select, and after that only complete noise messages. Anything else resets
 * the connection. So libp2p never negotiates without end, and never keeps a message in thousands of small buffers.
 */
class GuardedConnection extends WrappedConnection {
  /**
   * The peer's address. The Noise encrypter uses it to decide whether to try the fallback cluster secret instead of the
   * current one.
   */
  readonly remoteAddr: unknown
  readonly #isolator: NetworkIsolator | undefined
  #lines = 0
  #isNoiseAgreed = false
  /** The first byte of a two-byte length prefix that was split across chunks. */
  #halfLength: Uint8Array | undefined
  /** Buffers an incomplete line or message of the connection's handshake until the rest arrives. */
  #partial: Buffer | undefined
  #partialBytes = 0

  constructor(inner: MessageStream, isolator: NetworkIsolator | undefined) {
    super(inner)
    this.remoteAddr = 'remoteAddr' in inner ? inner.remoteAddr : ''
    this.#isolator = isolator
    inner.addEventListener('drain', () => {
      this.safeDispatchEvent('drain')
    })
  }

  /**
   * Sends the bytes as one buffer, because @libp2p/tcp calls `socket.write` for each buffer, and Noise uses three for a
   * message. If the connection is closing, the bytes are dropped silently: an error would reset the connection, and
   * earlier bytes might be lost.
   */
  override send(data: Parameters<MessageStream['send']>[0]): boolean {
    if (this.#isolator?.isIsolated === true || this.inner.status === 'closing') return true
    return this.inner.send(data instanceof Uint8Array ? data : concatBytes({ parts: [...data], length: data.length }))
  }

  sendData(data: Parameters<WrappedConnection['sendData']>[0]): SendResult {
    return { sentBytes: data.byteLength, canSendMore: this.send(data) }
  }

  protected read(bytes: Uint8Array): void {
    if (this.#isolator?.isIsolated === true) return
    const chunk = this.#halfLength === undefined ? bytes : Buffer.concat([this.#halfLength, bytes])
    this.#halfLength = undefined
    for (let at = 0; at < chunk.length && this.status === 'open';) {
      if (this.#partial === undefined) {
        if (this.#isNoiseAgreed && chunk.length - at < LENGTH_BYTES) {
          this.#halfLength = chunk.subarray(at)
          return
        }
        const size = this.#sizeAt(chunk, at)
        if (at + size <= chunk.length) {
          const end = this.#findEndOfCompleteMessages(chunk, at + size)
          // Not a `Buffer`: noise and yamux make ten views of each message, which then take half as long.
          this.#passComplete(new Uint8Array(chunk.buffer, chunk.byteOffset + at, end - at))
          at = end
          continue
        }
        this.#partial = Buffer.allocUnsafeSlow(size)
        this.#partialBytes = 0
      }
      const partial = this.#partial
      const part = chunk.subarray(at, at + partial.length - this.#partialBytes)
      partial.set(part, this.#partialBytes)
      at += part.length
      this.#partialBytes += part.length
      if (this.#partialBytes < partial.length) return
      this.#partial = undefined
      this.#passComplete(partial)
    }
  }

  /** The size of the multistream-select line or Noise message that begins at `at`, including its length prefix. */
  #sizeAt(chunk: Uint8Array, at: number): number {
    const first = chunk[at]!
    if (this.#isNoiseAgreed) {
      const length = (first << 8) | chunk[at + 1]!
      if (length < TAG_BYTES) throw new Error('a noise message without an authentication tag')
      return LENGTH_BYTES + length
    }
    const isValid = this.#lines === 0 ? first === FIRST_LINE[0] : first < LINE_BYTES_MAX && this.#lines < LINES_MAX
    if (!isValid) throw new Error('not a libp2p handshake')
    return 1 + first
  }

  /** Returns the end of the complete noise messages that begin at `start`. Passing them on together is cheaper. */
  #findEndOfCompleteMessages(chunk: Uint8Array, start: number): number {
    let end = start
    while (this.#isNoiseAgreed && end + LENGTH_BYTES <= chunk.length) {
      const next = end + this.#sizeAt(chunk, end)
      if (next > chunk.length) break
      end = next
    }
    return end
  }

  #passComplete(complete: Uint8Array): void {
    if (!this.#isNoiseAgreed) {
      if (this.#lines++ === 0 && !FIRST_LINE.equals(complete)) throw new Error('not a libp2p handshake')
      this.#isNoiseAgreed = NOISE_LINE.equals(complete)
    }
    const hadTraces = setStackTraces(false)
    try {
      this.pass(complete)
    } finally {
      setStackTraces(hadTraces)
    }
  }
}
