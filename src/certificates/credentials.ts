import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { createSecureContext } from 'node:tls'

/** The three files of `network.tls`: their paths, or their texts. */
export interface TlsFiles {
  readonly cert: string
  readonly key: string
  /** Undefined if clients are not asked for certificates. */
  readonly ca: string | undefined
}

export type TlsFileKind = keyof TlsFiles

/** Files with which a TLS server can start. */
export interface Credentials {
  readonly paths: TlsFiles
  readonly texts: TlsFiles
  /** The node's own certificate, the first in its file. */
  readonly certificate: X509Certificate
  /** The SHA-256 fingerprints of the certificates in `ca`. */
  readonly authorities: readonly string[]
}

/** What is wrong with one of the files, and what to do. It never quotes a file's content. */
export interface CredentialsProblem {
  readonly file: TlsFileKind
  readonly message: string
}

export type CredentialsResult =
  | { readonly ok: true, readonly credentials: Credentials }
  | { readonly ok: false, readonly problems: readonly CredentialsProblem[] }

const WHAT: Readonly<Record<TlsFileKind, string>> = { cert: 'the certificate file', key: 'the key file', ca: 'the file of certificate authorities' }

/**
 * Checks that the files are whole and fit together, and reports all problems. An expired certificate is none: the node also serves its peers.
 * @param read returns the text of a file, or throws
 */
export function checkCredentials (paths: TlsFiles, read: (path: string) => string): CredentialsResult {
  const problems: CredentialsProblem[] = []
  const complain = (file: TlsFileKind, text: string): undefined => {
    problems.push({ file, message: `${WHAT[file]} "${paths[file] ?? ''}" ${text}` })
  }
  const load = <Parsed extends object>(file: TlsFileKind, parse: (text: string) => Parsed | string): { text: string, parsed: Parsed } | undefined => {
    const path = paths[file]
    if (path === undefined) return undefined
    let text: string
    try {
      text = read(path)
    } catch (error) {
      return complain(file, `cannot be read (${messageOf(error)}); check the path, which begins at the working directory, and this user's permission`)
    }
    const parsed = parse(text)
    return typeof parsed === 'string' ? complain(file, parsed) : { text, parsed }
  }
  const [cert, key, ca] = [load('cert', certificatesIn), load('key', keyIn), load('ca', certificatesIn)]
  const certificate = cert?.parsed[0]
  if (certificate !== undefined && key !== undefined && !certificate.checkPrivateKey(key.parsed)) {
    complain('key', `does not match the first certificate in "${paths.cert}"; give the key that it was made for, and put the node's own certificate before those of its issuers`)
  }
  if (problems.length > 0 || cert === undefined || certificate === undefined || key === undefined) return { ok: false, problems }
  const texts = { cert: cert.text, key: key.text, ca: ca?.text }
  try {
    createSecureContext(texts)
  } catch (error) {
    complain('cert', `cannot be used for TLS (${messageOf(error)}); "gokeydb tls self-signed" makes one that can`)
    return { ok: false, problems }
  }
  return { ok: true, credentials: { paths, texts, certificate, authorities: ca?.parsed.map(({ fingerprint256 }) => fingerprint256) ?? [] } }
}

/** The certificates of a PEM file, or what is wrong with it. Each is parsed here, because Node.js ignores the rest of a `ca` after a damaged one. */
function certificatesIn (text: string): X509Certificate[] | string {
  const begin = '-----BEGIN CERTIFICATE-----'
  const blocks = text.split(begin).slice(1)
  if (blocks.length === 0) return `is not PEM, or holds no certificate: it needs a line "${begin}"; "openssl x509 -inform der -in FILE" converts a binary one`
  try {
    return blocks.map((block) => new X509Certificate(begin + block))
  } catch {
    return 'holds a certificate that is damaged or cut short; copy the file again'
  }
}

/** The private key of a PEM file, or what is wrong with it. */
function keyIn (text: string): KeyObject | string {
  if (!/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text)) return 'is not PEM, or holds no private key: it needs a line such as "-----BEGIN PRIVATE KEY-----"'
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(text)) return 'needs a passphrase; "openssl pkey -in FILE" prints the key without one'
  try {
    return createPrivateKey(text)
  } catch {
    return 'holds a key that is damaged or cut short; copy the file again'
  }
}

const messageOf = (error: unknown): string => error instanceof Error ? error.message : String(error)
