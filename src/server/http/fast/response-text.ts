import { STATUS_CODES } from 'node:http'
import { headerLines, flatten } from '../response/reply.ts'
import type { HttpResponse } from '../base-exchange.ts'

/** Writes the status lines and headers of responses, byte for byte as node:http does. */
export class HeadWriter {
  readonly #keepAlive: string
  /**
   * When the cached `Date` header expires: the end of the second that it shows, on the clock of `performance.now()`.
   */
  #secondEndsAtMs = -Infinity
  /** The cached ends of a response head, from the `Date` header on. */
  #endIfKeptOpen = ''
  #endIfClosed = ''

  constructor(keepAliveTimeoutMs: number) {
    this.#keepAlive = `Connection: keep-alive\r\nKeep-Alive: timeout=${Math.floor(keepAliveTimeoutMs / 1000)}\r\n\r\n`
  }

  /** @param nowMs by `performance.now()` */
  write(
    { status, common, headers }: Pick<HttpResponse, 'status' | 'common' | 'headers'>,
    closing: boolean,
    nowMs: number
  ): string {
    const line = status === 200 ? 'HTTP/1.1 200 OK\r\n' : `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n`
    if (nowMs >= this.#secondEndsAtMs) this.#setDate(nowMs)
    return line + common.lines + headerLines(headers) + (closing ? this.#endIfClosed : this.#endIfKeptOpen)
  }

  #setDate(nowMs: number): void {
    const dateMs = Date.now()
    this.#secondEndsAtMs = nowMs + 1000 - (dateMs % 1000)
    const date = `Date: ${new Date(dateMs).toUTCString()}\r\n`
    this.#endIfKeptOpen = flatten(date + this.#keepAlive)
    this.#endIfClosed = flatten(`${date}Connection: close\r\n\r\n`)
  }
}

/**
 * Returns the body's bytes as a Latin-1 string, so that head and body can be written as one string, which is faster
 * than writing two buffers.
 */
export function asLatin1(body: string | Uint8Array, sizeBytes: number): string {
  if (typeof body !== 'string')
    return (Buffer.isBuffer(body) ? body : Buffer.from(body.buffer, body.byteOffset, body.length)).toString('latin1')
  return sizeBytes === body.length ? body : Buffer.from(body).toString('latin1')
}
