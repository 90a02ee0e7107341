/** Replies as values. `reply-writer.ts` encodes them in RESP2 or RESP3. */

export type Protocol = 2 | 3

/** A simple string, such as `OK`. */
export class Status {
  readonly line: string

  constructor(text: string) {
    this.line = `+${text}\r\n`
  }
}

/** An error. Its first word is its code, such as `ERR`. */
export class ErrorReply {
  readonly text: string

  constructor(text: string) {
    this.text = text.replace(/[\r\n]/g, ' ') // a line break would end the reply early
  }
}

/** A map in RESP3, and a flat array in RESP2. */
export class MapReply {
  /** Keys and values in turn. */
  readonly flat: readonly Reply[]

  constructor(entries: Readonly<Record<string, Reply>>) {
    this.flat = Object.entries(entries).flat(1)
  }
}

/** Text for people: a verbatim string in RESP3, and a bulk string in RESP2. */
export class TextReply {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** The replies to one or more commands, encoded already. A string has one character for each byte. */
export class EncodedReply {
  readonly bytes: Uint8Array | string

  constructor(bytes: Uint8Array | string) {
    this.bytes = bytes
  }
}

/** RESP2 has a null of its own for arrays. */
export const NO_ARRAY = Symbol('no array')

/** Numbers are integers. Strings are sent in UTF-8, and like bytes as bulk strings. */
export type Reply =
  | null
  | number
  | bigint
  | string
  | Uint8Array
  | Status
  | ErrorReply
  | MapReply
  | TextReply
  | EncodedReply
  | typeof NO_ARRAY
  | readonly Reply[]

export const OK = new Status('OK')

/** What each element of a reply is assumed to take in memory besides its bytes. */
const ELEMENT_BYTES = 16

export const isList = (reply: Reply): reply is readonly Reply[] => Array.isArray(reply)

/** About how much memory a reply takes. */
export function replyBytes(reply: Reply): number {
  if (reply instanceof Uint8Array || typeof reply === 'string') return ELEMENT_BYTES + reply.length
  if (reply instanceof ErrorReply || reply instanceof TextReply) return ELEMENT_BYTES + reply.text.length
  if (reply instanceof EncodedReply) return ELEMENT_BYTES + reply.bytes.length
  if (reply instanceof MapReply) return replyBytes(reply.flat)
  let bytes = ELEMENT_BYTES
  if (isList(reply)) for (const each of reply) bytes += replyBytes(each)
  return bytes
}

/** @param text one character for each byte */
export const programError = (text: string): ErrorReply => new ErrorReply(Buffer.from(text, 'latin1').toString())

/** One of `ProgramOutput.replies`. */
export const programReply = (text: string): Reply =>
  text.startsWith('-') ? programError(text.slice(1, -2)) : new EncodedReply(text)

/** The elements of a program's reply to a transaction, or undefined if it is no array. */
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
