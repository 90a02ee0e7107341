/**
 * The messages of noise after its handshake: a big-endian u16 length, the ciphertext, and its authentication tag
 * (https://github.com/libp2p/specs/blob/master/noise/README.md, "Wire Format").
 */
import { Uint8ArrayList } from 'uint8arraylist'
import { freeBuffers } from './free-buffers.js'

const LENGTH_BYTES = 2
const TAG_BYTES = 16
const MESSAGE_BYTES_MAX = 65_535
/**
 * From this size on, @chainsafe/libp2p-noise 17 uses node:crypto, which allocates its results itself. Given a list, it
 * then returns ciphertext and tag without joining them. Only speed depends on this number.
 */
const NATIVE_BYTES_MIN = 1200

/**
 * The result of the library's handshake. Keys, nonces and the choice of the cipher stay in there. Both methods return
 * new memory, or `into`.
 */
export interface Ciphers {
  /** @throws {Error} if the nonces are used up */
  encrypt(plaintext: Uint8Array | Uint8ArrayList): Uint8Array | Uint8ArrayList
  /** @throws {Error} if the message is not authentic, or not the next one */
  decrypt(message: Uint8Array, into?: Uint8Array): Uint8Array
}

/**
 * Each message of any connection is put together here. A copy to memory that is in the cache costs less than a call of
 * the cipher for each part.
 */
const plaintext = Buffer.allocUnsafeSlow(MESSAGE_BYTES_MAX - TAG_BYTES)
/** Short messages of any connection are decrypted into this buffer. */
const shortContent = Buffer.allocUnsafeSlow(NATIVE_BYTES_MIN)

/**
 * Encrypts the parts in as few messages as possible.
 * @returns the bytes for the socket
 * @throws {Error} if the nonces are used up
 */
export function seal(ciphers: Ciphers, parts: readonly Uint8Array[]): Uint8Array[] {
  const sealed: Uint8Array[] = []
  let size = 0
  for (let rest of parts) {
    while (size + rest.length > plaintext.length) {
      plaintext.set(rest.subarray(0, plaintext.length - size), size)
      rest = rest.subarray(plaintext.length - size)
      sealMessage(ciphers, plaintext, sealed)
      size = 0
    }
    plaintext.set(rest, size)
    size += rest.length
  }
  if (size > 0) sealMessage(ciphers, plaintext.subarray(0, size), sealed)
  return sealed
}

function sealMessage(ciphers: Ciphers, content: Uint8Array, sealed: Uint8Array[]): void {
  const message = ciphers.encrypt(content.length < NATIVE_BYTES_MIN ? content : new Uint8ArrayList(content))
  const isFlat = message instanceof Uint8Array
  const first = Buffer.allocUnsafe(LENGTH_BYTES + (isFlat ? message.length : 0))
  first.writeUInt16BE(message.byteLength)
  sealed.push(first)
  if (isFlat) first.set(message, LENGTH_BYTES)
  else for (const piece of message) sealed.push(piece)
}

/** Splits the bytes of a socket into messages, and decrypts them. */
export class MessageOpener {
  readonly #ciphers: Ciphers
  readonly #onPlaintext: (bytes: Uint8Array) => void
  /** How many bytes of the length prefix have arrived. */
  #lengthBytes = 0
  #length = 0
  /** Holds a message that arrives in several reads. It grows to the longest such message, and is used again. */
  #partial = Buffer.alloc(0)
  #partialBytes = 0

  /** @param onPlaintext gets the content of each authentic message. It is only valid during the call */
  constructor(ciphers: Ciphers, onPlaintext: (bytes: Uint8Array) => void) {
    this.#ciphers = ciphers
    this.#onPlaintext = onPlaintext
  }

  /**
   * Takes the first `size` bytes of `buffer`, which may be overwritten after the call.
   * @throws {Error} if a message is not authentic, after which the opener must not be used
   */
  push(buffer: Uint8Array, size: number): void {
    for (let at = 0; at < size;) {
      if (this.#lengthBytes < LENGTH_BYTES) {
        this.#length = (this.#length << 8) | (buffer[at++] as number)
        if (++this.#lengthBytes === LENGTH_BYTES && this.#length < TAG_BYTES)
          throw new Error('a noise message without an authentication tag')
        continue
      }
      const bytes = buffer.subarray(at, Math.min(size, at + this.#length - this.#partialBytes))
      at += bytes.length
      if (bytes.length === this.#length) this.#open(bytes)
      else this.#gather(bytes)
    }
  }

  #gather(bytes: Uint8Array): void {
    if (this.#partial.length < this.#length) this.#partial = Buffer.allocUnsafeSlow(this.#length)
    this.#partial.set(bytes, this.#partialBytes)
    this.#partialBytes += bytes.length
    if (this.#partialBytes === this.#length) this.#open(this.#partial.subarray(0, this.#length))
  }

  #open(message: Uint8Array): void {
    this.#lengthBytes = this.#length = this.#partialBytes = 0
    const content = this.#ciphers.decrypt(
      message,
      message.length < NATIVE_BYTES_MIN ? shortContent.subarray(0, message.length - TAG_BYTES) : undefined
    )
    this.#onPlaintext(content)
    freeBuffers([content])
  }
}
