/**
 * Tracks whether a connection's client is still there (`../DESIGN.md`, "Waiting for a master"). A socket cannot
 * distinguish a client that has gone from one that has half-closed and waits for its replies.
 */
export class ClientDisconnectTracker {
  /** The client has closed or half-closed the connection. Its commands continue, but do not wait for a master. */
  hasLeft = false
  /**
   * Whether the client has disconnected, and one of its commands has since failed or been slow. Its remaining commands
   * are then not sent to the store.
   */
  isAbandoned = false

  /**
   * Called when a command has failed or is taking long. If the client has already closed the connection, no further
   * commands are sent to the store.
   */
  recordDelay(): void {
    this.isAbandoned = this.hasLeft
  }

  /** Stops further commands, because the pending commands were failed without waiting for the store. */
  abandon(): void {
    this.hasLeft = this.isAbandoned = true
  }
}
