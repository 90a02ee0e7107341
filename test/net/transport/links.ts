import { connect, createServer } from 'node:net'
import type { AddressInfo, Server, Socket } from 'node:net'

/**
 * How many bytes a link buffers in each direction of a connection. Beyond that, it stops reading from the sender
 * (back-pressure).
 */
const AHEAD_BYTES_MAX = 64 * 1024

export interface LinkOptions {
  /** The port on this machine that the link leads to. */
  readonly to: number
  /** Bytes per second in each direction; undefined: no limit. */
  readonly rate?: number
}

const links = new Set<FaultyLinkProxy>()

/** Closes all links that were made. */
export async function closeLinks(): Promise<void> {
  await Promise.all(
    [...links].map(async (link) => {
      await link.close()
    })
  )
}

/**
 * A TCP proxy in front of a node on this machine. It simulates a network link that can be slow, drop everything
 * silently, or be cut.
 */
export class FaultyLinkProxy {
  #to: number
  readonly #rate: number
  readonly #sockets = new Set<Socket>()
  readonly #pipes = new Set<ThrottledPipe>()
  #server: Server | undefined
  #port = 0
  #swallows = false

  private constructor({ to, rate = Infinity }: LinkOptions) {
    this.#to = to
    this.#rate = rate
    links.add(this)
  }

  static async make(options: LinkOptions): Promise<FaultyLinkProxy> {
    const link = new FaultyLinkProxy(options)
    await link.listen()
    return link
  }

  /** The port through which the node is reached over this link. It never changes. */
  get port(): number {
    return this.#port
  }

  /**
   * Starts accepting connections, or resumes after `refuse`.
   * @param to the port to which new connections lead from now on
   */
  async listen(to = this.#to): Promise<void> {
    this.#to = to
    const server = createServer((near) => {
      this.#accept(near)
    })
    this.#server = server
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(this.#port, '127.0.0.1', () => {
        resolve()
      })
    })
    this.#port = (server.address() as AddressInfo).port
  }

  /** Refuses new connections, like a machine on which the process has ended. Existing ones are not affected. */
  refuse(): void {
    this.#server?.close()
    this.#server = undefined
  }

  /** Drops all data without notice: existing connections stay open, and new ones get no response. */
  blackhole(): void {
    this.#swallows = true
    for (const pipe of this.#pipes) pipe.stop()
  }

  /** Closes all existing connections at both ends. */
  cut(): void {
    for (const socket of this.#sockets) socket.end()
  }

  async close(): Promise<void> {
    links.delete(this)
    this.blackhole()
    for (const socket of this.#sockets) socket.destroy()
    const server = this.#server
    if (server !== undefined)
      await new Promise<void>((resolve) => {
        server.close(() => {
          resolve()
        })
      })
  }

  #accept(near: Socket): void {
    this.#keep(near)
    if (this.#swallows) {
      near.pause()
      return
    }
    const far = connect(this.#to, '127.0.0.1')
    this.#keep(far)
    near.once('close', () => {
      if (!this.#swallows) far.destroySoon()
    })
    far.once('close', () => {
      if (!this.#swallows) near.destroySoon()
    })
    this.#pipes.add(new ThrottledPipe(near, far, this.#rate))
    this.#pipes.add(new ThrottledPipe(far, near, this.#rate))
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket)
    socket.setNoDelay(true)
    socket.on('error', () => {}) // a reset is handled like any other end
    socket.once('close', () => {
      this.#sockets.delete(socket)
    })
  }
}

/** One direction of one connection. Data are passed on in order, after the time that the link needs for them. */
class ThrottledPipe {
  readonly #from: Socket
  readonly #to: Socket
  readonly #bytesPerMs: number
  readonly #waiting: Array<{ readonly bytes: Buffer; readonly atMs: number }> = []
  #waitingBytes = 0
  /** The time at which the last accepted byte will have been transferred. */
  #freeAtMs = 0
  #timer: NodeJS.Timeout | undefined
  #stopped = false

  constructor(from: Socket, to: Socket, rate: number) {
    this.#from = from
    this.#to = to
    this.#bytesPerMs = rate / 1000
    from.on('data', (bytes: Buffer) => {
      this.#take(bytes)
    })
  }

  stop(): void {
    this.#stopped = true
    clearTimeout(this.#timer)
    this.#from.pause()
  }

  #take(bytes: Buffer): void {
    if (this.#stopped) return
    this.#freeAtMs = Math.max(this.#freeAtMs, performance.now()) + bytes.length / this.#bytesPerMs
    this.#waiting.push({ bytes, atMs: this.#freeAtMs })
    this.#waitingBytes += bytes.length
    if (this.#waitingBytes > AHEAD_BYTES_MAX) this.#from.pause()
    if (this.#waiting.length === 1) this.#deliver()
  }

  #deliver(): void {
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      const waitMs = first.atMs - performance.now()
      if (waitMs > 0) {
        this.#timer = setTimeout(() => {
          this.#deliver()
        }, waitMs)
        return
      }
      this.#waiting.shift()
      this.#waitingBytes -= first.bytes.length
      if (this.#to.writable) this.#to.write(first.bytes)
      if (this.#waitingBytes <= AHEAD_BYTES_MAX) this.#from.resume()
    }
  }
}
