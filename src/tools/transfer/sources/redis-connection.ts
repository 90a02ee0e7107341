/** As much of a Redis client as an import needs: pipelines in RESP2. */
import { connect, isIP } from 'node:net'
import type { Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { VALUE_SIZE_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import { endpointText } from '../../../base/index.ts'
import { explainConnectionError } from './source.ts'
import type { Server, SourceOptions } from './source.ts'

/** An error reply. It is no `Error`, whose stack trace would cost more than all else for a key. */
export class ErrorReply {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** A parsed RESP2 reply. A simple string (status) becomes a `string`, and a bulk string becomes a `Buffer`. */
export type Reply = string | number | Buffer | null | ErrorReply | readonly Reply[]
/** A command and its arguments as Latin-1 strings: one character per byte. */
export type Command = readonly string[]

/** Bulk strings are cut one byte over the store's limit, so they are still rejected as too large. */
const BULK_BYTES_MAX = VALUE_SIZE_BYTES_MAX + 1
const LINE_BYTES_MAX = 64 * 1024
const [CR, LF] = [0x0d, 0x0a]
const NOT_REDIS = 'the reply is not from a Redis server; check the port'

/** An incremental RESP2 reply parser. Chunks may be split anywhere. */
export class ReplyReader {
  /** The replies that have been parsed completely. The caller removes them from this array. */
  readonly replies: Reply[] = []
  readonly #arrays: Array<{ readonly items: Reply[]; readonly length: number }> = []
  #rest: Buffer | undefined
  /** A bulk string that has arrived in part. `sizeBytes` includes the closing line break. */
  #bulk: { readonly kept: Buffer; readonly sizeBytes: number; doneBytes: number } | undefined

  /** Appends the replies that a chunk completes to `replies`. @throws {Error} if it is not RESP2 */
  add(chunk: Buffer): void {
    const bytes = this.#rest === undefined ? chunk : Buffer.concat([this.#rest, chunk])
    this.#rest = undefined
    for (let at = this.#fill(bytes, 0); at < bytes.length;) {
      let end = at
      while (end < bytes.length && bytes[end] !== LF) end++
      if (end === bytes.length) {
        if (end - at > LINE_BYTES_MAX) throw new Error(NOT_REDIS)
        this.#rest = bytes.subarray(at)
        return
      }
      if (bytes[end - 1] !== CR) throw new Error(NOT_REDIS)
      at = this.#begin(String.fromCharCode(bytes[at]!), bytes.toString('latin1', at + 1, end - 1), bytes, end + 1)
    }
  }

  /** Handles a value's first line, and what `bytes` has of a bulk string. @returns the position after that */
  #begin(type: string, line: string, bytes: Buffer, at: number): number {
    const number = Number(line)
    if (type === '+') this.#complete(line)
    else if (type === '-') this.#complete(new ErrorReply(line))
    else if (!Number.isInteger(number) || !':$*'.includes(type)) throw new Error(NOT_REDIS)
    else if (type === ':') this.#complete(number)
    else if (number < 0) this.#complete(null)
    else if (type === '$') {
      this.#bulk = { kept: Buffer.allocUnsafe(Math.min(number, BULK_BYTES_MAX)), sizeBytes: number + 2, doneBytes: 0 }
      return this.#fill(bytes, at)
    } else if (number === 0) this.#complete([])
    else this.#arrays.push({ items: [], length: number })
    return at
  }

  #fill(bytes: Buffer, at: number): number {
    const bulk = this.#bulk
    if (bulk === undefined) return at
    const end = Math.min(bytes.length, at + bulk.sizeBytes - bulk.doneBytes)
    if (bulk.doneBytes < bulk.kept.length) bytes.copy(bulk.kept, bulk.doneBytes, at, end)
    bulk.doneBytes += end - at
    if (bulk.doneBytes === bulk.sizeBytes) {
      this.#bulk = undefined
      this.#complete(bulk.kept)
    }
    return end
  }

  #complete(reply: Reply): void {
    const array = this.#arrays.at(-1)
    if (array === undefined) this.replies.push(reply)
    else if (array.items.push(reply) === array.length) {
      this.#arrays.pop()
      this.#complete(array.items)
    }
  }
}

export class RedisConnection {
  readonly #socket: Socket
  readonly #chunks: AsyncIterator<Buffer>
  readonly #reader = new ReplyReader()
  readonly #server: Server
  readonly #timeoutMs: number

  constructor(server: Server, { ca, certificate, timeoutMs, note }: SourceOptions) {
    const { host, port, isTls } = server
    const tls = certificate && { cert: Buffer.from(certificate.cert), key: Buffer.from(certificate.key) }
    const isVerified = server.isUnverified !== true || ca !== undefined
    if (!isVerified) note("as the address says, the source's certificate is not verified; --source-ca verifies it")
    const name = isIP(host) === 0 && { servername: host }
    this.#socket = isTls
      ? connectTls({ host, port, ca, rejectUnauthorized: isVerified, ...tls, ...name })
      : connect({ host, port })
    this.#socket
      .setNoDelay()
      .on('error', () => {}) // `send` gets the error when it reads
      .on('timeout', () => this.#socket.destroy(new Error(`it was silent for ${timeoutMs / 1000} s`)))
    this.#chunks = this.#socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>
    this.#server = server
    this.#timeoutMs = timeoutMs
  }

  /** Sends a pipeline, and returns its replies. Await it before the next. */
  async send(commands: readonly Command[]): Promise<Reply[]> {
    let text = ''
    for (const words of commands) {
      text += `*${words.length}\r\n`
      for (const word of words) text += `$${word.length}\r\n${word}\r\n`
    }
    this.#socket.setTimeout(this.#timeoutMs).write(text, 'latin1')
    const { replies } = this.#reader
    try {
      while (replies.length < commands.length) {
        const next = await this.#chunks.next()
        if (next.done === true) throw new Error('it has closed the connection')
        this.#reader.add(next.value)
      }
    } catch (cause) {
      const last = replies.at(-1)
      // Redis closes a connection after "DENIED" and "ERR max number of clients reached".
      const error =
        last instanceof ErrorReply && /^(DENIED|ERR max)/.test(last.text) ? last.text : explainConnectionError(cause)
      const [symptom, hint] = this.#server.isTls
        ? [/silent/, 'does it speak TLS, which the address asks for?']
        : [/closed|ECONNRESET/, 'if it wants TLS, write rediss://']
      const advice = this.#socket.bytesRead === 0 && symptom.test(error) ? `; ${hint}` : ''
      throw new Error(`${endpointText(this.#server)}: ${error}${advice}`, { cause })
    }
    this.#socket.setTimeout(0)
    return replies.splice(0, commands.length)
  }

  async request(...command: Command): Promise<Reply> {
    return (await this.send([command]))[0] as Reply
  }

  [Symbol.dispose](): void {
    this.#socket.destroy()
  }
}
