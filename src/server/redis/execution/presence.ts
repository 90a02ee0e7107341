/**
 * Whether a connection's client is still there (`../DESIGN.md`, "Waiting for a master"). A socket does not tell a
 * client that has gone from one that has only ended its half and waits for its replies.
 */
export class Presence {
  /** The client has closed the connection, or its half. Its commands go on, but do not wait for a master. */
  hasLeft = false
  /** It has left, and a command has failed or taken long. No further write is sent to the store. */
  isAbandoned = false

  /** A command has failed or is taking long. */
  heldUp(): void {
    this.isAbandoned = this.hasLeft
  }

  /** The commands have got an error without the store's answer. */
  abandon(): void {
    this.hasLeft = this.isAbandoned = true
  }
}
