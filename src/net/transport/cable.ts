import type { MessageStream } from '@libp2p/interface'

/** The two methods through which a connection of @libp2p/tcp 11 passes the handshake to and from its socket. */
interface SocketConnection {
  sendData?(data: { readonly byteLength: number }): { sentBytes: number; canSendMore: boolean }
  onData?(data: unknown): void
}

/**
 * Lets the fault lab cut a node off from all peers. While it is cut, every byte of every connection is dropped at the
 * socket, in both directions and below the encryption, so handshakes, snapshots and the DHT are lost as well. Neither
 * side is told: both have to find out by their timeouts. Only the opening and closing of a TCP connection still gets
 * through, which is the kernel's work. Until the first cut, no byte passes through this class.
 */
export class Cable {
  readonly #connections = new Set<MessageStream>()
  #isCut = false

  /** After the handshake, `NoiseSocket` drops the bytes while this is true. */
  get isCut(): boolean {
    return this.#isCut
  }

  /** To be called with each new TCP connection, before it is used. */
  add(connection: MessageStream): void {
    if (connection.status !== 'open') return
    this.#connections.add(connection)
    connection.addEventListener(
      'close',
      () => {
        this.#connections.delete(connection)
      },
      { once: true }
    )
    if (this.#isCut) silence(connection)
  }

  /** When the cut ends, its connections are reset: an encrypted stream cannot go on after a gap. */
  setCut(isCut: boolean): void {
    if (isCut === this.#isCut) return
    this.#isCut = isCut
    for (const connection of this.#connections) {
      if (isCut) silence(connection)
      else connection.abort(new Error('the fault lab had cut this node off'))
    }
  }
}

function silence(connection: MessageStream): void {
  const ofSocket = connection as SocketConnection
  ofSocket.sendData = ({ byteLength }) => ({ sentBytes: byteLength, canSendMore: true })
  ofSocket.onData = () => {}
}
