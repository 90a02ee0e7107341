/** The limit for the head of a response, far more than any system here sends. */
const HEAD_BYTES_MAX = 64 * 1024
const NOTHING: Buffer = Buffer.alloc(0)

/**
 * Parses the responses on one HTTP/1.1 connection incrementally, so the bytes can arrive in chunks of any size. Only
 * the status is kept.
 */
export class ResponseReader {
  readonly #onResponse: (status: number) => void
  readonly #onBody: (part: Buffer) => void
  /**
   * What comes next, once `#skip` more bytes have been skipped: a head, the end of a body, a chunk's size, or a trailer
   * (RFC 9112 section 7.1).
   */
  #next: 'head' | 'end' | 'size' | 'trailer' = 'head'
  #skip = 0
  #status = 0
  /** The beginning of an incomplete line or head. */
  #rest: Buffer = NOTHING

  /**
   * @param onResponse called with the status when the last byte of a response has arrived
   * @param onBody called with each chunk of the body, before `onResponse`; only for responses with a Content-Length
   * header
   */
  constructor(onResponse: (status: number) => void, onBody: (part: Buffer) => void = () => {}) {
    this.#onResponse = onResponse
    this.#onBody = onBody
  }

  /** Reads the next received bytes. Throws an error if a response's body has no Content-Length and is not chunked. */
  push(received: Buffer): void {
    const bytes = this.#rest.length === 0 ? received : Buffer.concat([this.#rest, received])
    this.#rest = NOTHING
    let at = 0
    for (;;) {
      const skipped = Math.min(this.#skip, bytes.length - at)
      if (skipped > 0 && this.#next === 'end') this.#onBody(bytes.subarray(at, at + skipped))
      at += skipped
      this.#skip -= skipped
      if (this.#skip > 0) return
      if (this.#next === 'end') {
        this.#finish()
        continue
      }
      const mark = this.#next === 'head' ? '\r\n\r\n' : '\r\n'
      const end = bytes.indexOf(mark, at, 'latin1')
      if (end === -1) {
        if (bytes.length - at > HEAD_BYTES_MAX) throw new Error(`a head of more than ${HEAD_BYTES_MAX} bytes`)
        this.#rest = bytes.subarray(at)
        return
      }
      this.#read(bytes.toString('latin1', at, end))
      at = end + mark.length
    }
  }

  /** Handles a complete head or line, given without its terminator. */
  #read(text: string): void {
    if (this.#next === 'head') this.#readHead(text)
    else if (this.#next === 'trailer') {
      if (text === '') this.#finish()
    } else {
      const size = Number.parseInt(text, 16)
      if (size === 0) this.#next = 'trailer'
      else this.#skip = size + '\r\n'.length
    }
  }

  #readHead(head: string): void {
    this.#status = Number(head.slice('HTTP/1.1 '.length, 'HTTP/1.1 200'.length))
    if (this.#status < 200) return // an interim response: the final one follows
    const length = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1]
    if (length === undefined && this.#status !== 204 && this.#status !== 304) {
      if (!/\r\ntransfer-encoding: *chunked/i.test(head)) throw new Error(`a response without a length: ${head}`)
      this.#next = 'size'
    } else {
      this.#next = 'end'
      this.#skip = Number(length ?? 0)
    }
  }

  #finish(): void {
    this.#next = 'head'
    this.#onResponse(this.#status)
  }
}
