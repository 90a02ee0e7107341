import type { Socket } from 'node:net'
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls'

const certified = new WeakMap<Socket, { readonly name: string; readonly expiresAtMs: number }>()
const rejected = new WeakMap<Socket, string>()

/**
 * Returns the common name (CN) of the client's certificate, if a CA in `network.tls.ca` has signed the certificate.
 * Undefined without such a certificate, if its subject has no CN or several, or once a certificate of its chain has
 * expired. Removing a CA from `ca` revokes the names of all open connections, and closes those connections.
 */
export function certifiedName(socket: Socket): string | undefined {
  const found = certified.get(socket)
  return found !== undefined && Date.now() <= found.expiresAtMs ? found.name : undefined
}

/**
 * Why the certificate that a client has presented gives it no name, such as `CERT_HAS_EXPIRED`. Undefined if it has a
 * name, or has presented none.
 */
export const certificateError = (socket: Socket): string | undefined =>
  rejected.get(socket) ??
  (certified.has(socket) && certifiedName(socket) === undefined ? 'CERT_HAS_EXPIRED' : undefined)

/**
 * The earliest expiry in a certificate chain, as Unix time in ms. The recursion ends at the root, which is its own
 * issuer.
 */
function firstExpiryMs(certificate: Partial<DetailedPeerCertificate>): number {
  const { issuerCertificate: issuer, valid_to: validTo = '' } = certificate
  return Math.min(
    Date.parse(validTo),
    issuer === undefined || issuer === certificate ? Infinity : firstExpiryMs(issuer)
  )
}

/** Tracks the open connections whose client was identified by a TLS client certificate. */
export class ClientCertificateTracker {
  readonly #sockets = new Set<Socket>()

  /** Records the client's certified name, if any, once its handshake has completed. */
  add(socket: TLSSocket): void {
    // Always call `getPeerCertificate`, even for an unauthorized client. The call clears the error that a wrong
    // signature leaves in OpenSSL. Otherwise Node.js may fail the next read with that error.
    const certificate = socket.getPeerCertificate(true) as Partial<DetailedPeerCertificate> | null
    // `authorized` alone proves nothing: it is also true for a resumed TLS 1.3 session that never had a certificate.
    const name: unknown = certificate?.subject?.CN
    if (certificate?.raw === undefined) return
    if (!socket.authorized || typeof name !== 'string')
      return void rejected.set(
        socket,
        socket.authorized ? 'it needs exactly one CN' : String(socket.authorizationError)
      )
    certified.set(socket, { name, expiresAtMs: firstExpiryMs(certificate) })
    this.#sockets.add(socket)
    socket.once('close', () => {
      this.#sockets.delete(socket)
    })
  }

  /**
   * Closes all connections with a client certificate. To be called when a CA is no longer trusted. Node.js does not
   * tell which CA signed each certificate, so all clients must authenticate again.
   */
  revokeAll(): void {
    for (const socket of this.#sockets) {
      certified.delete(socket)
      socket.destroy()
    }
  }
}
