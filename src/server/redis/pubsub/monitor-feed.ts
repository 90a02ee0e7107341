import type { Principal } from '../../access/index.ts'
import type { SubscriberOutbox } from './outbox.ts'

/** A line shows this many bytes of a command. Escaping megabytes would hold up the node, and overflow the outboxes. */
const SHOWN_BYTES_MAX = 16 * 1024
/**
 * The bytes that quotes and a space add to each argument in a `MONITOR` line. They count towards `SHOWN_BYTES_MAX`, so
 * that the number of empty arguments is limited too.
 */
const ARGUMENT_BYTES = 3
/** Administrative commands, which Redis does not show either. Their arguments may have passwords. */
const HIDDEN: ReadonlySet<string> = new Set(['config', 'sentinel', 'slowlog', 'monitor'])
const REDACTED = Buffer.from('(redacted)')
const ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\',
  '"': '"',
  '\n': 'n',
  '\r': 'r',
  '\t': 't',
  '\x07': 'a',
  '\b': 'b'
}

/** The connection that has sent a command. `Session` implements it. */
interface Sender {
  readonly database: number
  readonly address: string
  readonly subscriptions: { readonly outbox: SubscriberOutbox }
}

/** Sends the commands of this node's clients to the connections that have sent `MONITOR`. */
export class MonitorFeed {
  readonly outboxes = new Map<SubscriberOutbox, { readonly principal: Principal }>()

  get isActive(): boolean {
    return this.outboxes.size > 0
  }

  /**
   * Shows a command to all monitors but its sender.
   * @param name the command's name in lower case
   * @param timeMs Unix time in ms
   */
  publish(name: string, words: readonly Buffer[], { database, address, subscriptions }: Sender, timeMs: number): void {
    if (HIDDEN.has(name)) return
    const head = `+${(timeMs / 1000).toFixed(6)} [${database} ${address}]`
    const body = `${quote(redact(name, words))}\r\n`
    for (const [outbox, { principal }] of this.outboxes)
      if (outbox !== subscriptions.outbox && principal.invalidation?.() === undefined) outbox.add(head, body)
  }
}

/** Hides credentials. A malformed `HELLO` may have them anywhere, so only its version and first option stay. */
function redact(name: string, words: readonly Buffer[]): readonly Buffer[] {
  if (name !== 'auth' && name !== 'hello') return words
  const isKeyword = (word: Buffer): boolean => /^(?:\d|auth|setname)$/i.test(word.toString('latin1', 0, 8))
  return words.map((word, at) => (at === 0 || (name === 'hello' && at <= 2 && isKeyword(word)) ? word : REDACTED))
}

const escapeByte = (byte: string): string =>
  `\\${ESCAPES[byte] ?? `x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`}`

/** Formats words as Redis does, each after a space. What is too long is abbreviated as in Redis' slow log. */
function quote(words: readonly Buffer[]): string {
  let [text, restBytes] = ['', SHOWN_BYTES_MAX]
  for (const [at, word] of words.entries()) {
    if (restBytes <= 0) return `${text} "... (${words.length - at} more arguments)"`
    const shown = word.toString('latin1', 0, restBytes).replaceAll(/[^ -~]|["\\]/g, escapeByte)
    text += word.length > restBytes ? ` "${shown}... (${word.length - restBytes} more bytes)"` : ` "${shown}"`
    restBytes -= ARGUMENT_BYTES + word.length
  }
  return text
}
