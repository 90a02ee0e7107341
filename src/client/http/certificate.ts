import { createPrivateKey, X509Certificate } from 'node:crypto'

/** What a client presents instead of a token, to nodes with `network.tls.ca`. Both are PEM, not paths. */
export interface ClientCertificate {
  /** The client's certificate, followed by those of any intermediate authorities. */
  readonly cert: string | Buffer
  /** Its private key, without a passphrase. */
  readonly key: string | Buffer
}

/** Why a certificate cannot be presented, or undefined if it can. The text never quotes the key. */
export function certificateProblemOf({ cert, key }: ClientCertificate): string | undefined {
  // X509Certificate would also take DER, which node:tls does not.
  const pem = (text: string | Buffer): string => String(text)
  let problem = 'the client certificate is not PEM; it needs a line "-----BEGIN CERTIFICATE-----"'
  try {
    const certificate = new X509Certificate(pem(cert))
    problem =
      'the key of the client certificate is not PEM, or needs a passphrase; "openssl pkey -in FILE" prints it without one'
    return certificate.checkPrivateKey(createPrivateKey(pem(key)))
      ? undefined
      : 'the key does not match the client certificate; give the key that it was made for'
  } catch {
    return problem
  }
}
