import type { Connection } from '@libp2p/interface'
import { DHT_PROTOCOL } from './channel-table.ts'
import type { Node } from './libp2p-node.ts'

const CLOSE_TIMEOUT_MS = 300
const STOP_TIMEOUT_MS = 600
/** libp2p's ping protocol: the other side echoes the bytes. */
const PING_PROTOCOL = '/ipfs/ping/1.0.0'
const PING_BYTES = 32
/**
 * The timeout of the ping that `respondsWithin` sends, in ms. The next constant is how often it polls for the result.
 */
const RESPONSE_MS_MAX = 10_000
const RESPONSE_CHECK_INTERVAL_MS = 100

/**
 * Closes every connection and stops the node within `CLOSE_TIMEOUT_MS + STOP_TIMEOUT_MS`, even if peers do not respond.
 * Connections are closed first, because `node.stop()` destroys inbound sockets even if they have unsent bytes.
 */
export async function stopLibp2p(node: Node): Promise<void> {
  await Promise.all(node.getConnections().map(closeConnection))
  await waitAtMost(STOP_TIMEOUT_MS, node.stop())
  for (const connection of node.getConnections()) connection.abort(new Error('this node is stopping'))
}

/**
 * Waits for at most `timeoutMs` until the peers have read everything that was sent to them. If this node closes a
 * socket while the peer is still sending on it (for example the stream muxer's window updates), this node's kernel
 * resets the connection. The peer then loses all data that it has not read yet.
 */
export async function awaitPeersRead(connections: readonly Connection[], timeoutMs: number): Promise<void> {
  const written = connections.filter(({ streams }) =>
    streams.some(({ direction, protocol }) => direction === 'outbound' && protocol.startsWith('/gokeydb/'))
  )
  // A connection that has closed has nothing to wait for.
  await Promise.allSettled(written.map((connection) => waitAtMost(timeoutMs, roundTrip(connection, timeoutMs))))
}

/**
 * Whether the other end responds to a ping in time. Time in which this process was blocked does not count, because a
 * response may already be waiting to be read.
 * @param start the timeout starts when this has resolved
 */
export async function respondsWithin(
  connection: Connection,
  timeoutMs: number,
  start?: Promise<unknown>
): Promise<boolean> {
  let outcome: 'responded' | 'failed' | undefined
  const ping = roundTrip(connection, RESPONSE_MS_MAX).then(
    () => {
      outcome = connection.status === 'open' ? 'responded' : 'failed'
    },
    () => {
      outcome = 'failed'
    }
  )
  await Promise.race([start, ping])
  for (let waitedMs = 0; waitedMs < timeoutMs && outcome === undefined; waitedMs += RESPONSE_CHECK_INTERVAL_MS)
    await waitAtMost(RESPONSE_CHECK_INTERVAL_MS, ping)
  return outcome === 'responded'
}

/** The latest ping of each connection. libp2p allows one at a time, and a rejected one would look like a dead peer. */
const latestPings = new WeakMap<Connection, Promise<void>>()

/**
 * Pings the peer and waits for the response. A connection's bytes are read in order, so the peer has then read all
 * earlier bytes.
 */
function roundTrip(connection: Connection, timeoutMs: number): Promise<void> {
  const send = (): Promise<void> => sendPing(connection, timeoutMs)
  const ping = latestPings.get(connection)?.then(send, send) ?? send()
  latestPings.set(connection, ping)
  return ping
}

async function sendPing(connection: Connection, timeoutMs: number): Promise<void> {
  const stream = await connection.newStream(PING_PROTOCOL, { signal: AbortSignal.timeout(timeoutMs) })
  await new Promise((resolve) => {
    for (const type of ['message', 'close'] as const) stream.addEventListener(type, resolve)
    stream.send(new Uint8Array(PING_BYTES))
  })
  stream.abort(new Error('the ping was acknowledged')) // frees the connection's only ping stream
}

/** Closes a connection once its streams are flushed; resets it if that takes too long. */
export async function closeConnection(connection: Connection): Promise<void> {
  try {
    await waitAtMost(CLOSE_TIMEOUT_MS, connection.close({ signal: AbortSignal.timeout(CLOSE_TIMEOUT_MS) }))
  } catch {
    // Ignore the error: if the peer does not close its side, the connection is reset below.
  }
  if (connection.status !== 'closed') connection.abort(new Error('closed by this node'))
}

/**
 * Whether the connection has a stream of one of GoKeyDB's own protocols, such as a channel or a snapshot, in either
 * direction. DHT streams do not count.
 */
export const hasOwnStreams = ({ streams }: Connection): boolean =>
  streams.some(({ protocol }) => protocol.startsWith('/gokeydb/') && protocol !== DHT_PROTOCOL)

export async function waitAtMost(timeoutMs: number, work: void | Promise<unknown>): Promise<void> {
  const timeout = Promise.withResolvers<void>()
  using _timer = setTimeout(timeout.resolve, timeoutMs)
  await Promise.race([work, timeout.promise])
}
