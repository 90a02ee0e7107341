import type { PeerId } from '../../src/base/index.ts'
import type { ChannelName } from '../../src/ports/index.ts'
import type { ConnectionEnd } from './connection.ts'
import type { LinkEnd } from './in-flight.ts'
import { VirtualLink } from './link.ts'
import type { LinkHost } from './link.ts'
import { TCP_TIMEOUT_US } from './link-options.ts'

/** Size of the message that ends a relayed connection. */
const RESET_BYTES = 16

/**
 * One direction of a relayed connection. Its bytes travel over two ordinary connections, the legs, and share their
 * delays and faults.
 */
export class RelayedLink extends VirtualLink {
  override readonly relay: PeerId
  /** The sender's end of its connection to the relay, and the relay's end of its connection to the receiver. */
  readonly #legs: readonly [ConnectionEnd, ConnectionEnd]

  constructor(host: LinkHost, seed: string, first: ConnectionEnd, second: ConnectionEnd) {
    super(host, `${seed}/through ${first.link.to}`, first.link.from, second.link.to, first.link.options)
    this.relay = first.peer.id
    this.#legs = [first, second]
  }

  /**
   * Ties a relayed connection, of which `end` is the sender's end, to the two connections with the relay. If either of
   * those closes, so does the relayed connection. If `end` is closed, the receiver is told.
   */
  bind(end: ConnectionEnd): void {
    const [first, second] = this.#legs
    const closeOther = (): void => {
      end.other.close('the relayed connection was closed')
    }
    const whenClosed = (watched: ConnectionEnd, then: () => void): void => {
      watched.streams.push({ receiver: undefined, endClosed: then })
    }
    whenClosed(end, () => {
      this.#relay(RESET_BYTES, closeOther)
    })
    whenClosed(first, () => {
      end.owner.events.after(0, () => {
        end.close('the connection to the relay was closed')
      })
    })
    whenClosed(first.other, () => {
      if (second.isOpen) second.link.carry(second, RESET_BYTES, closeOther)
    })
  }

  /** How long the peer takes to notice that the connection has closed if the relay does not tell it: TCP's timeout. */
  override endDelayUs(): number {
    return TCP_TIMEOUT_US
  }

  override send(end: LinkEnd, channel: ChannelName, payload: Uint8Array): void {
    this.carry(end, payload.length, () => {
      if (channel === 'values') end.other.peer.valueBytes += payload.length
      end.other.receive(channel, payload)
    })
  }

  override carry(end: LinkEnd, sizeBytes: number, onArrival: () => void): void {
    this.#relay(sizeBytes, () => {
      if (!end.isBroken && end.other.isOpen) onArrival()
    })
  }

  #relay(sizeBytes: number, onArrival: () => void): void {
    const [first, second] = this.#legs
    if (!first.isOpen) return
    first.link.carry(first, sizeBytes, () => {
      if (second.isOpen) second.link.carry(second, sizeBytes, onArrival)
    })
  }
}
