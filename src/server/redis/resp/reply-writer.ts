import { keyText } from '../../../base/index.ts'
import { encodeReply, isList, OK } from '../../../core/redis/index.ts'
import type { Protocol } from '../../../core/redis/index.ts'
import { EncodedReply, VerbatimReply } from './outgoing.ts'
import type { Reply } from './outgoing.ts'

/**
 * Values smaller than this many bytes are copied into the surrounding reply text. Values of this size or more are
 * written to the socket as separate buffers, without a copy.
 */
export const COPIED_BYTES_MAX = 16 * 1024

/**
 * Encodes replies (https://redis.io/docs/latest/develop/reference/protocol-spec/). All strings that it returns are
 * Latin-1: one character is one byte.
 */
export class ReplyWriter {
  #parts: Array<string | Uint8Array> = []
  #text = ''

  add(reply: Reply, protocol: Protocol): void {
    if (reply === OK) this.#text += '+OK\r\n'
    else if (reply instanceof Uint8Array) this.#bulk('$', reply)
    else if (reply instanceof EncodedReply) this.#pass(reply.bytes)
    else if (reply instanceof VerbatimReply) this.#verbatim(reply, protocol)
    else if (isList(reply)) this.#list(`*${reply.length}`, reply, protocol)
    else if (typeof reply !== 'object' || reply === null || 'text' in reply) this.#text += encodeReply(reply, protocol)
    // The remaining case is a map, because the commands that the Redis front end runs itself never reply with sets or
    // pairs.
    else this.#list(protocol === 3 ? `%${reply.flat.length / 2}` : `*${reply.flat.length}`, reply.flat, protocol)
  }

  /**
   * Removes and returns the encoded replies that were added since the last call, as parts to write to the socket in
   * order.
   */
  take(): ReadonlyArray<string | Uint8Array> {
    const parts = this.#parts
    if (this.#text !== '') parts.push(this.#text)
    this.#parts = []
    this.#text = ''
    return parts
  }

  #verbatim({ text }: VerbatimReply, protocol: Protocol): void {
    if (protocol === 3) this.#bulk('=', Buffer.from(`txt:${text}`))
    else this.#bulk('$', Buffer.from(text))
  }

  #list(head: string, elements: readonly Reply[], protocol: Protocol): void {
    this.#text += `${head}\r\n`
    for (const each of elements) this.add(each, protocol)
  }

  #bulk(type: string, bytes: Uint8Array): void {
    if (bytes.length < COPIED_BYTES_MAX) this.#text += `${type}${bytes.length}\r\n${latin1(bytes)}\r\n`
    else {
      this.#text += `${type}${bytes.length}\r\n`
      this.#pass(bytes)
      this.#text = '\r\n'
    }
  }

  #pass(bytes: Uint8Array | string): void {
    if (typeof bytes === 'string' && bytes.length < COPIED_BYTES_MAX) {
      this.#text += bytes
      return
    }
    if (this.#text !== '') this.#parts.push(this.#text)
    this.#parts.push(bytes)
    this.#text = ''
  }
}

/** Encodes a reply in RESP2, as a Latin-1 string (one character per byte). */
export function encodedText(reply: Reply): string {
  const writer = new ReplyWriter()
  writer.add(reply, 2)
  return writer
    .take()
    .map((part) => (typeof part === 'string' ? part : latin1(part)))
    .join('')
}

/** What a string takes in memory besides its bytes. */
const STRING_BYTES = 32
/** The most bytes that RESP adds to a bulk string. */
const FRAMING_BYTES_MAX = 16
const [DOLLAR, CR, LF] = [0x24, 0x0d, 0x0a]

/**
 * Builds a long array of short bulk strings, such as keys, directly in its encoded form, which is the same in RESP2 and
 * RESP3. Kept as a separate `Buffer`, a short string would take six times as much memory.
 */
export class EncodedList {
  #text = ''
  #count = 0

  /**
   * Encodes the strings as RESP bulk strings, and appends them to the list.
   * @returns the bytes of memory that they take
   */
  add(strings: readonly Uint8Array[]): number {
    if (strings.length === 0) return 0
    const encoded = Buffer.allocUnsafe(strings.reduce((sum, { length }) => sum + FRAMING_BYTES_MAX + length, 0))
    let end = 0
    for (const bytes of strings) {
      const length = String(bytes.length)
      encoded[end++] = DOLLAR
      for (let at = 0; at < length.length; at++) encoded[end++] = length.charCodeAt(at)
      encoded[end++] = CR
      encoded[end++] = LF
      for (let at = 0; at < bytes.length; at++) encoded[end++] = bytes[at]!
      encoded[end++] = CR
      encoded[end++] = LF
    }
    this.#text += encoded.toString('latin1', 0, end)
    this.#count += strings.length
    return STRING_BYTES + end
  }

  reply(): EncodedReply {
    return new EncodedReply(`*${this.#count}\r\n${this.#text}`)
  }
}

/** Decodes bytes as Latin-1, one character for each byte. */
export const latin1 = keyText
