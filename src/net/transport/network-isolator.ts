import type { MessageStream } from '@libp2p/interface'

/**
 * Lets the fault lab isolate a node from all peers. While it is isolated, every byte of every connection is dropped at
 * the socket, in both directions and below the encryption, so handshakes, snapshots and the DHT are lost as well.
 * Neither side is told: both have to find out by their timeouts. Only the opening and closing of a TCP connection still
 * gets through, which is the kernel's work.
 */
export class NetworkIsolator {
  readonly #connections = new Set<MessageStream>()
  #isIsolated = false

  /** Whether the node is isolated from all peers. While it is, `HandshakeGuard` drops all bytes of every connection. */
  get isIsolated(): boolean {
    return this.#isIsolated
  }

  /** To be called with each new connection, before it is used. */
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
  }

  /**
   * Starts or ends the isolation. Ending it resets the connections, because an encrypted stream cannot continue after a
   * gap.
   */
  setIsolated(isIsolated: boolean): void {
    if (isIsolated === this.#isIsolated) return
    this.#isIsolated = isIsolated
    if (isIsolated) return
    for (const connection of this.#connections) connection.abort(new Error('the fault lab had cut this node off'))
  }
}
