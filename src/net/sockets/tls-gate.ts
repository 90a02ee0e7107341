import type { Socket } from 'node:net'
import type { Logger } from '../../base/index.ts'
import { CredentialsWatcher } from '../certificates/index.ts'
import type { CertificateReport, Credentials } from '../certificates/index.ts'
import { TlsHandshakeQueue } from './tls-handshake-queue.ts'
import { SocketReader } from './socket-reader.ts'
import { isLoopbackAddress } from './loopback.ts'

/** The first byte of every TLS connection. No request of HTTP or Redis begins with it. */
const TLS_HANDSHAKE = 0x16
const NOTHING = Buffer.alloc(0)
/**
 * A rejected client has this many ms to read its error. Its input is discarded meanwhile, since closing with unread
 * input could lose the error.
 */
const LINGER_MS = 1000

export const tlsGateOptionsDefault = {
  /**
   * The timeout of a TLS handshake in ms, counted from accepting the connection. Arriving bytes do not extend it. Equal
   * to the timeout for a request's headers.
   */
  handshakeTimeoutMs: 10_000,
  /** How often the certificate's files are polled, in ms. A change takes effect once two polls have seen it. */
  reloadIntervalMs: 1000,
  /** Whether a client at this address may connect without TLS. */
  mayBePlain: isLoopbackAddress
}

export type TlsGateOptions = Readonly<typeof tlsGateOptionsDefault>

/** The server that receives a port's connections once the TLS handshake is complete, or plain TCP is allowed. */
export interface Destination {
  /**
   * Hands a connection over to the port's server. `socket` is the TLS socket or, without TLS, the TCP socket. `unread`
   * is the input that was read from it but not handled yet.
   */
  open(socket: Socket, unread: Buffer): void
  /**
   * The error for a client that should have used TLS, in the client's own protocol. Undefined while more bytes are
   * needed to recognize the protocol, which takes a few KiB at most.
   */
  plainRejection(bytes: Buffer): string | undefined
}

/**
 * Accepts client connections when `network.tls` is set. It tells from a connection's first byte whether the client
 * speaks TLS.
 */
export class TlsGate {
  readonly #options: TlsGateOptions
  readonly #handshakes: TlsHandshakeQueue
  readonly #watcher: CredentialsWatcher

  /** Watches the credential files until `stop`. */
  constructor(credentials: Credentials, log: Logger, options = tlsGateOptionsDefault) {
    this.#options = options
    this.#handshakes = new TlsHandshakeQueue(credentials, log)
    this.#watcher = new CredentialsWatcher(credentials, (changed) => this.#handshakes.use(changed), log)
    this.#watcher.start(options.reloadIntervalMs)
  }

  report(): CertificateReport {
    return this.#watcher.report()
  }

  stop(): void {
    this.#watcher.stop()
  }

  /**
   * Passes a new connection on to `destination`, or closes it. The caller remains responsible for counting the
   * connection and listening for its errors, and may close it at any time.
   */
  admit(socket: Socket, destination: Destination): void {
    const mayBePlain = (): boolean => this.#options.mayBePlain(socket.remoteAddress ?? '')
    let received: Buffer = NOTHING
    let isRejected = false
    const close = (): void => {
      socket.destroy()
    }
    const stopReading = (): void => {
      incoming.release()
      socket.off('end', close)
    }
    const pass = (passed: Socket, unread: Buffer): void => {
      clearTimeout(timer)
      received = NOTHING
      destination.open(passed, unread)
    }
    // At the timeout, a connection that has sent nothing is passed on as plaintext, if that is allowed. A TLS client
    // would have sent its handshake at once, but a plaintext client may stay silent, as pooled connections do.
    let timer = setTimeout(() => {
      if (socket.destroyed || received.length > 0 || !mayBePlain()) return close()
      stopReading()
      pass(socket, NOTHING)
    }, this.#options.handshakeTimeoutMs)
    const incoming = new SocketReader(socket, (chunk) => {
      if (isRejected) return
      received = received.length === 0 ? chunk : Buffer.concat([received, chunk])
      if (received[0] === TLS_HANDSHAKE) {
        stopReading()
        return this.#handshakes.begin(socket, received, (secure) => {
          pass(secure, NOTHING)
        })
      }
      if (mayBePlain()) {
        stopReading()
        return pass(socket, received)
      }
      const rejection = destination.plainRejection(received)
      if (rejection === undefined) return
      isRejected = true
      clearTimeout(timer)
      timer = setTimeout(close, LINGER_MS)
      socket.end(rejection)
    })
    socket.on('end', close).on('close', () => {
      clearTimeout(timer)
    })
  }
}
