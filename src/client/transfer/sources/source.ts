import type { ClientCertificate } from '../../http/index.js'
import type { ImportBatch, Selection } from '../import-batch.js'

/** A server's address and credentials. */
export interface Server {
  /** A name, or an IP address without brackets. */
  readonly host: string
  readonly port: number
  readonly isTls: boolean
  /** Empty if none is given. */
  readonly user: string
  readonly password: string
  /** The one database to read. Undefined for all. */
  readonly database: number | undefined
}

export interface SourceOptions extends Selection {
  readonly stdin: AsyncIterable<Buffer>
  /** The idle timeout of a connection to the server. */
  readonly timeoutMs: number
  /** PEM of the authorities that a server with TLS is checked against, instead of the system's. */
  readonly ca?: string | undefined
  readonly certificate?: ClientCertificate | undefined
  /** Reports something unusual to the user. */
  readonly note: (sentence: string) => void
}

/**
 * A source's stream of batches, which reads only as fast as they are consumed. It throws an `Error` whose message has
 * no password.
 */
export type Batches = AsyncGenerator<ImportBatch, void>

export const PASSWORD_VARIABLE = 'GOKEYDB_SOURCE_PASSWORD'
export const PASSWORD_ADVICE = `give the user and the password in the address, as USER:PASSWORD@HOST, or the password in ${PASSWORD_VARIABLE}`

export const hostText = ({ host, port }: Server): string => `${host.includes(':') ? `[${host}]` : host}:${port}`

/** The message of a socket's error, with advice if TLS has failed. */
export function explainConnectionError(error: unknown): string {
  const { code = '', message } = error as NodeJS.ErrnoException
  if (/CERT|SIGNATURE/.test(code) && !code.startsWith('ERR_SSL'))
    return `${message}; give the authority of its certificate with --source-ca, and a host name that the certificate has`
  if (code.startsWith('ERR_SSL') || code === 'EPROTO')
    return `TLS has failed (${code}); does the server speak TLS, and does it want --source-cert?`
  return message === '' ? code : message
}
