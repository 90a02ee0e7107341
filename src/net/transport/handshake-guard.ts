import type { AbortOptions, ConnectionProtector, MessageStream } from '@libp2p/interface'
import type { Cable } from './cable.js'

/**
 * A libp2p node that encrypts with Noise first sends these bytes, in one write: the multistream-select header and one
 * protocol proposal.
 */
const HANDSHAKE_START = Buffer.from('\x13/multistream/1.0.0\n\x07/noise\n')

/**
 * Rejects connections that do not start like those of a libp2p node. libp2p's own reader parses a length prefix one
 * byte at a time, without yielding to the event loop (@libp2p/utils 7.4.1, `lpStream`). In a measurement here, one
 * megabyte of 0xff from an unknown client blocked the process for five seconds, and no timeout could fire. After the 28
 * bytes of `HANDSHAKE_START`, the noise layer takes over. Its length prefixes always have two bytes, so they cannot
 * block the process. This class plugs into libp2p as a `ConnectionProtector`, a hook that is meant for pre-shared keys.
 */
export class HandshakeGuard implements ConnectionProtector {
  readonly #cable: Cable | undefined

  constructor(cable?: Cable) {
    this.#cable = cable
  }

  /** @throws {Error} if the first bytes differ, or do not arrive in time; libp2p then closes the connection */
  async protect(connection: MessageStream, options?: AbortOptions): Promise<MessageStream> {
    this.#cable?.add(connection)
    if (connection.direction === 'inbound') await readHandshakeStart(connection, options?.signal)
    writeInOnePiece(connection)
    return connection
  }
}

/**
 * @libp2p/tcp 11 makes one system call for each chunk of a list, and the handshake sends the length of a message as a
 * separate chunk.
 */
function writeInOnePiece(connection: MessageStream): void {
  const send = connection.send.bind(connection)
  connection.send = (data) => send(data.subarray())
}

async function readHandshakeStart(connection: MessageStream, signal: AbortSignal | undefined): Promise<void> {
  let seen = Buffer.alloc(0)
  await new Promise<void>((resolve, reject) => {
    const finish = (error: Error | undefined): void => {
      connection.removeEventListener('message', onMessage)
      connection.removeEventListener('close', onClose)
      signal?.removeEventListener('abort', onAbort)
      if (error === undefined) resolve()
      else reject(error)
    }
    const onMessage = (event: { readonly data: { subarray(): Uint8Array } }): void => {
      seen = Buffer.concat([seen, event.data.subarray()])
      const expected = HANDSHAKE_START.subarray(0, Math.min(seen.length, HANDSHAKE_START.length))
      if (!seen.subarray(0, expected.length).equals(expected)) finish(new Error('not a libp2p handshake'))
      else if (seen.length >= HANDSHAKE_START.length) finish(undefined)
    }
    const onClose = (): void => {
      finish(new Error('the connection closed'))
    }
    const onAbort = (): void => {
      finish(new Error('no handshake in time'))
    }
    connection.addEventListener('message', onMessage)
    connection.addEventListener('close', onClose)
    signal?.addEventListener('abort', onAbort)
    if (signal?.aborted === true) onAbort()
  })
  connection.unshift(seen) // puts the bytes back for multistream-select, which reads them next
}
