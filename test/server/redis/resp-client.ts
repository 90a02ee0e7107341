import { connect } from 'node:net'
import type { Socket } from 'node:net'

/** One word of a command. Strings are Latin-1: one character is one byte. */
export type Word = string | number | bigint | Uint8Array
/** A command, as a list of words or as a string that is split at its spaces. */
export type Words = string | readonly Word[]

/** Commands as arrays of bulk strings. */
export function encodeCommands(...commands: readonly Words[]): Buffer {
  const bulk = (word: Word): string => {
    const text = word instanceof Uint8Array ? Buffer.from(word).toString('latin1') : String(word)
    return `$${text.length}\r\n${text}\r\n`
  }
  return Buffer.from(
    commands
      .map((command) => {
        const words = typeof command === 'string' ? command.split(' ') : command
        return `*${words.length}\r\n${words.map(bulk).join('')}`
      })
      .join(''),
    'latin1'
  )
}

/**
 * A parsed reply. `shown` is its short text form, such as `+OK`, `-ERR text`, `12`, `"bulk"`, `nil`, `nil[]` (RESP2's
 * null array), `[1, "a"]`, `{"key", 1}` (a map), `>[1]` (a push), `="txt:text"`.
 */
interface Parsed {
  readonly shown: string
  readonly end: number
}

/** Parses the reply that begins at `at`. If it is incomplete, returns the minimum length that the input needs. */
function parse(text: string, at: number): Parsed | number {
  const lineEnd = text.indexOf('\r\n', at)
  if (lineEnd < 0) return text.length + 1
  const [type = '', line] = [text[at], text.slice(at + 1, lineEnd)]
  let end = lineEnd + 2
  if (type === '+' || type === '-' || type === ',') return { shown: type + line, end }
  if (type === ':') return { shown: line, end }
  if (type === '_' || (type === '$' && line === '-1')) return { shown: 'nil', end }
  if (type === '*' && line === '-1') return { shown: 'nil[]', end }
  if (!'$=*%~>'.includes(type) || !/^\d+$/.test(line))
    throw new Error(`this is no reply: ${JSON.stringify(text.slice(at, at + 100))}`)
  if (type === '$' || type === '=') {
    const last = end + Number(line)
    if (last + 2 > text.length) return last + 2
    if (!text.startsWith('\r\n', last)) throw new Error('a bulk string is longer than its length says')
    return { shown: `${type === '=' ? '=' : ''}"${text.slice(end, last)}"`, end: last + 2 }
  }
  const elements: string[] = []
  while (elements.length < Number(line) * (type === '%' ? 2 : 1)) {
    const element = parse(text, end)
    if (typeof element === 'number') return element
    elements.push(element.shown)
    end = element.end
  }
  return {
    shown: type === '%' ? `{${elements.join(', ')}}` : `${type === '>' ? '>' : ''}[${elements.join(', ')}]`,
    end
  }
}

/** What `reply` returns once the connection is closed and all replies are read. */
export const CLOSED = 'closed'

/**
 * A client that sends exactly what it is given. Replies are returned as short texts (see `Parsed`), or as their bytes.
 */
export class RespClient {
  readonly socket: Socket
  /** Resolves when the connection has closed, for any reason. */
  readonly closed: Promise<void>
  #received = ''
  #isClosed = false
  #wake: () => void = () => {}

  /** @param to a port of the loopback address, or a connection */
  constructor(to: number | Socket) {
    this.socket = (typeof to === 'number' ? connect({ port: to, host: '127.0.0.1', noDelay: true }) : to).on(
      'error',
      () => {}
    )
    this.socket.on('data', (chunk) => {
      this.#received += chunk.toString('latin1')
      this.#wake()
    })
    this.closed = new Promise((resolve) => {
      this.socket.on('close', () => {
        this.#isClosed = true
        this.#wake()
        resolve()
      })
    })
  }

  /** The received bytes that have not been returned as a reply yet. */
  get rest(): string {
    return this.#received
  }

  /** Sends bytes as they are. */
  write(bytes: string | Uint8Array): this {
    this.socket.write(typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes)
    return this
  }

  /** Sends commands in one write. */
  send(...commands: readonly Words[]): this {
    return this.write(encodeCommands(...commands))
  }

  async call(command: Words): Promise<string> {
    return await this.send(command).reply()
  }

  /** Sends all commands in one write, and returns their replies. */
  async pipeline(commands: readonly Words[]): Promise<string[]> {
    return await this.write(Buffer.concat(commands.map((command) => encodeCommands(command)))).replies(commands.length)
  }

  async replies(count: number): Promise<string[]> {
    const replies: string[] = []
    while (replies.length < count) replies.push(await this.reply())
    return replies
  }

  async reply(): Promise<string> {
    return (await this.next()).shown
  }

  /** Waits for the next reply, and returns it both as short text (`shown`, see `Parsed`) and as raw RESP (`raw`). */
  async next(): Promise<{ readonly shown: string; readonly raw: string }> {
    for (let needed = 1; ;) {
      const found = this.#received.length < needed ? needed : parse(this.#received, 0)
      if (typeof found !== 'number') {
        const raw = this.#received.slice(0, found.end)
        this.#received = this.#received.slice(found.end)
        return { shown: found.shown, raw }
      }
      if (this.#isClosed) return { shown: CLOSED, raw: '' }
      needed = found
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }
}
