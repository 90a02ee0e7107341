import type { ClientCertificate } from '../../../client/http/index.ts'
import type { ImportBatch, Selection } from '../import-batch.ts'

export interface Server {
  /** The server's host name, or its IP address without brackets. */
  readonly host: string
  readonly port: number
  readonly isTls: boolean
  /** Whether the address turns off the verification of the server's certificate. A given CA turns it on again. */
  readonly isUnverified?: boolean
  /** The user name for logging in at the server. Empty if none is given. */
  readonly user: string
  readonly password: string
  /** The number of the only database to read from the server. Undefined means all databases. */
  readonly database: number | undefined
}

export interface SourceOptions extends Selection {
  readonly stdin: AsyncIterable<Buffer>
  /** An idle timeout. */
  readonly timeoutMs: number
  /** The PEM certificates of the CAs that verify a TLS server. They replace the system's CAs. */
  readonly ca?: string | undefined
  readonly certificate?: ClientCertificate | undefined
  /** Reports something unusual to the user. A repeated sentence is shown once. */
  readonly note: (sentence: string) => void
}

/** Batches, read only as fast as they are consumed. The messages of its errors have no password. */
export type Batches = AsyncGenerator<ImportBatch, void>

export const PASSWORD_VARIABLE = 'GOKEYDB_SOURCE_PASSWORD'
export const PASSWORD_ADVICE = `give the user and the password in the address, as USER:PASSWORD@HOST, or the password in ${PASSWORD_VARIABLE}`

/** The message of a socket's error, with advice if TLS has failed. */
export function explainConnectionError(error: unknown): string {
  const { code = '', message } = error as NodeJS.ErrnoException
  if (/CERT|SIGNATURE/.test(code) && !code.startsWith('ERR_SSL'))
    return `${message}; give the authority of its certificate with --source-ca, and a host name that the certificate has`
  if (code.startsWith('ERR_SSL') || code === 'EPROTO')
    return `TLS has failed (${code}); does the server speak TLS, and does it want --source-cert?`
  return message === '' ? code : message
}
