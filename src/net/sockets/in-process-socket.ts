import { Duplex } from 'node:stream'

/**
 * One end of a connection within this process, with the parts of `net.Socket` that the HTTP server uses. It has no
 * backpressure and no timeout, so it suits only a client that reads each response at once.
 */
export class InProcessSocket extends Duplex {
  /** Not that of any client, whose quota it would share. */
  readonly remoteAddress = '0.0.0.0'
  readonly peer: InProcessSocket
  bytesRead = 0
  bytesWritten = 0

  constructor(peer?: InProcessSocket) {
    super()
    this.peer = peer ?? new InProcessSocket(this)
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.bytesWritten += chunk.length
    this.peer.bytesRead += chunk.length
    // The writer may reuse its buffer.
    this.peer.push(Buffer.from(chunk))
    done()
  }

  override _final(done: () => void): void {
    this.peer.push(null)
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (!this.writableFinished) this.peer.push(null)
    done(error)
  }

  destroySoon(): void {
    this.end(() => this.destroy())
  }

  setNoDelay(): this {
    return this
  }

  setKeepAlive(): this {
    return this
  }

  setTimeout(): this {
    return this
  }
}
