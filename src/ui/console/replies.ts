/** Formats Redis replies as redis-cli does. */
import { type Bytes, fromJson, fromText, keyText } from '../keys/bytes.ts'
import type { ReplyJson } from '../keys/database-client.ts'

/** The limits beyond which a reply is cut. */
export const SHOWN_MAX = { lines: 1000, characters: 100_000 }
const ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  ' ': ' '
}

/** Quotes bytes so that they can be pasted into a command. Unlike redis-cli, it leaves visible UTF-8 readable. */
const quote = (bytes: string): string =>
  `"${bytes.replace(/(["\\\n\r\t ])|[^"\\\n\r\t ]+/g, (part, special?: string) => (special === undefined ? keyText(part as Bytes) : ESCAPES[special]!))}"`

function* formatLines(reply: ReplyJson): Generator<string> {
  if (reply === null) yield '(nil)'
  else if (typeof reply === 'number') yield `(integer) ${reply}`
  // JSON does not tell a status from a string.
  else if (reply === 'OK' || reply === 'PONG') yield reply
  else if (typeof reply === 'string') yield quote(fromText(reply.slice(0, SHOWN_MAX.characters)))
  else if ('base64' in reply) yield quote(fromJson(reply.base64, 'base64').slice(0, SHOWN_MAX.characters))
  else if ('error' in reply) yield `(error) ${reply.error}`
  else if (reply.length === 0) yield '(empty array)'
  else
    for (const [at, item] of reply.entries()) {
      let label = `${String(at + 1).padStart(String(reply.length).length)}) `
      for (const line of formatLines(item)) {
        yield label + line
        label = ' '.repeat(label.length)
      }
    }
}

/** Formats a reply. A long one is cut, and its last line says so. */
export function formatReply(reply: ReplyJson): string {
  let text = ''
  let lineCount = 0
  for (const line of formatLines(reply)) {
    if (lineCount++ === SHOWN_MAX.lines || (text += `${line}\n`).length > SHOWN_MAX.characters)
      return `${text.slice(0, SHOWN_MAX.characters).trimEnd()}\n(The rest is not shown. The Keys view reads any amount in pages.)`
  }
  return text.trimEnd()
}
