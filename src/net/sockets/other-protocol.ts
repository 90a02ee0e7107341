import type { Socket } from 'node:net'

/**
 * A second protocol on a server's port. The first bytes of a connection decide for its whole life which of the two it
 * speaks.
 */
export interface OtherProtocol {
  /**
   * The number of open connections that speak this protocol. They count against the connection limit of the server
   * whose port it shares.
   */
  readonly connectionCount: number
  /**
   * Whether the connection is for this protocol, or undefined if more bytes are needed to tell.
   * @param bytes all input so far, from the first byte that is not a line break
   */
  claims(bytes: Buffer): boolean | undefined
  /**
   * Hands a connection over to this protocol. `unread` is the input that was read from the socket but not handled yet.
   */
  open(socket: Socket, unread: Buffer): void
  /** This protocol's error for a client that should have used TLS. */
  plainRejection(): string
}
