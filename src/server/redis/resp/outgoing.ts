/**
 * The reply types of the Redis server: those of `src/core/redis`, plus the text and pre-encoded forms that
 * `reply-writer.ts` sends.
 */
import { errorReply, isList } from '../../../core/redis/index.ts'
import type { Reply as ReplyWith } from '../../../core/redis/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'

/** A reply with human-readable text. It is sent as a verbatim string in RESP3, and as a bulk string in RESP2. */
export class VerbatimReply {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/**
 * The replies to one or more commands, already encoded as RESP. If given as a string, it has one character for each
 * byte.
 */
export class EncodedReply {
  readonly bytes: Uint8Array | string

  constructor(bytes: Uint8Array | string) {
    this.bytes = bytes
  }
}

/** A reply of the Redis port. A `Uint8Array` is sent as a bulk string. */
export type Reply = ReplyWith<Uint8Array | VerbatimReply | EncodedReply>

export const mapReply = (entries: Readonly<Record<string, Reply>>): Reply => ({
  kind: 'map',
  flat: Object.entries(entries).flat(1)
})

/**
 * Encodes text as UTF-8, one character for each byte. Strings in replies are byte strings, so any text that may not be
 * ASCII needs this.
 */
export const utf8 = (text: string): ByteString => Buffer.from(text).toString('latin1')

/** What each element of a reply is assumed to take in memory besides its bytes. */
const ELEMENT_BYTES = 16

/** About how much memory a reply takes. */
export function replyBytes(reply: Reply): number {
  if (reply instanceof Uint8Array || typeof reply === 'string') return ELEMENT_BYTES + reply.length
  if (reply === null || typeof reply !== 'object') return ELEMENT_BYTES
  if (reply instanceof EncodedReply) return ELEMENT_BYTES + reply.bytes.length
  if ('text' in reply) return ELEMENT_BYTES + reply.text.length
  let bytes = ELEMENT_BYTES
  for (const each of isList(reply) ? reply : reply.flat) bytes += replyBytes(each)
  return bytes
}

/** Converts a RESP-encoded reply from the store (an element of `ProgramOutput.replies`) to a `Reply`. */
export const programReply = (text: string): Reply =>
  text.startsWith('-') ? errorReply(text.slice(1, -2)) : new EncodedReply(text)

export function elementsOf(reply: Reply): readonly Reply[] | undefined {
  if (isList(reply)) return reply
  const text = reply instanceof EncodedReply ? reply.bytes : ''
  if (typeof text !== 'string' || !/^\*\d/.test(text)) return undefined
  const elements: Reply[] = []
  for (let at = text.indexOf('\n') + 1; at < text.length;) {
    const start = at
    for (let openCount = 1; openCount > 0; openCount--) {
      const [type, end] = [text[at], text.indexOf('\r\n', at)]
      const count = Number(text.slice(at + 1, end))
      at = end + 2
      if ((type === '$' || type === '=') && count >= 0) at += count + 2
      else if ((type === '*' || type === '~' || type === '%') && count > 0)
        openCount += type === '%' ? 2 * count : count
    }
    elements.push(new EncodedReply(text.slice(start, at)))
  }
  return elements
}
