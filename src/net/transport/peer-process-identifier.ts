import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '../../base/index.ts'
import { FRAME_LENGTH_BYTES } from '../../ports/index.ts'
import { toMultiaddr } from './addresses.ts'
import { channelTable } from './channel-table.ts'
import type { Node } from './libp2p-node.ts'
import type { TransportLimits } from './options.ts'
import { respondsWithin, awaitPeersRead, closeConnection } from './stop-node.ts'

/**
 * How long, in ms, the process on an older connection has to respond to a ping. Without a response, the newer
 * connection replaces the older one.
 */
const INCUMBENT_RESPONSE_MS = 1500
/** How long, in ms, a rejected process has to read the reason before its connection is closed. */
const REJECTION_READ_MS = 500

/**
 * Whether a peer's second connection leads to the same process as the first. `same`: it does. `successor`: it leads to
 * a later process, because the first process is dead. `rival`: it leads to another process, and both are alive.
 * `silent`: unknown, because one of the two processes does not identify itself.
 */
export type Relation = 'same' | 'successor' | 'rival' | 'silent'

/**
 * The process at the other end of a connection, as reported by libp2p's identify protocol, which runs on every
 * connection anyway.
 */
interface Identity {
  readonly agent: string
  readonly listening: Multiaddr | undefined
}

/**
 * Tells apart processes with the same libp2p private key, by the random number at the end of each process's user agent.
 * The key alone is not enough, because a process that is started from a copy of a node's disk has the same key as that
 * node.
 */
export class PeerProcessIdentifier {
  readonly #limits: TransportLimits
  readonly #identities = new WeakMap<Connection, Identity>()
  /**
   * One callback for each pending call of `#agentOf`. Whenever a process identifies itself, every callback is called
   * with that process's connection.
   */
  readonly #waiting = new Set<(connection: Connection) => void>()

  constructor(node: Node, limits: TransportLimits) {
    this.#limits = limits
    node.addEventListener('peer:identify', ({ detail: { connection, agentVersion, listenAddrs } }) => {
      const [listening] = listenAddrs
      this.#identities.set(connection, {
        agent: agentVersion ?? '',
        listening: listening === undefined ? undefined : toMultiaddr(listening)
      })
      for (const identified of this.#waiting) identified(connection)
    })
  }

  /**
   * Determines whether a second connection from a peer (`candidate`) comes from the same process as the connection in
   * use (`incumbent`), from a restarted process, or from a second live process with the same peer id.
   */
  async compare(incumbent: Connection, candidate: Connection): Promise<Relation> {
    const agent = await this.#agentOf(candidate)
    if (agent === undefined) return 'silent'
    if (agent === this.#identities.get(incumbent)?.agent) return 'same'
    if (await this.isDead(incumbent, candidate)) return 'successor'
    // Wait for the result of libp2p's identify protocol on the existing connection. It runs only once per connection,
    // and a busy process can respond late.
    const known = await this.#agentOf(incumbent)
    return known === undefined ? 'silent' : agent === known ? 'same' : 'rival'
  }

  /**
   * Whether `older` does not respond to a ping. The timeout starts when `newer` has responded, so that a slow process
   * keeps both connections.
   */
  async isDead(older: Connection, newer: Connection): Promise<boolean> {
    return !(await respondsWithin(older, INCUMBENT_RESPONSE_MS, respondsWithin(newer, this.#limits.handshakeTimeoutMs)))
  }

  /** Whether the process at the other end of a connection still responds to a ping. */
  async isResponsive(connection: Connection): Promise<boolean> {
    return await respondsWithin(connection, INCUMBENT_RESPONSE_MS)
  }

  /** The address on which a process listens or, if that is unknown, the address from which it connected. */
  addressOf(connection: Connection): Multiaddr {
    return this.#identities.get(connection)?.listening ?? toMultiaddr(connection.remoteAddr)
  }

  async reject(connection: Connection, frame: Uint8Array): Promise<void> {
    const { protocol } = channelTable.cluster
    try {
      const stream = await connection.newStream(protocol, {
        signal: AbortSignal.timeout(this.#limits.streamOpenTimeoutMs)
      })
      const chunk = Buffer.alloc(FRAME_LENGTH_BYTES + frame.length)
      chunk.writeUInt32BE(frame.length)
      chunk.set(frame, FRAME_LENGTH_BYTES)
      stream.send(chunk)
      await awaitPeersRead([connection], REJECTION_READ_MS)
    } catch {
      // Ignore a failure to send the rejection: the peer's process has exited, or will reconnect and be rejected then.
    }
    await closeConnection(connection)
  }

  /** The user agent of the process on a connection, or undefined if it does not identify itself in time. */
  async #agentOf(connection: Connection): Promise<string | undefined> {
    if (!this.#identities.has(connection) && connection.status === 'open') {
      await new Promise<void>((resolve) => {
        const over = (other: Connection): void => {
          if (other !== connection) return
          clearTimeout(timer)
          this.#waiting.delete(over)
          resolve()
        }
        const timer = setTimeout(over, this.#limits.handshakeTimeoutMs, connection)
        this.#waiting.add(over)
        connection.addEventListener('close', () => {
          over(connection)
        })
      })
    }
    return this.#identities.get(connection)?.agent
  }
}
