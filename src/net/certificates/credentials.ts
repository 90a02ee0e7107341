import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { DecodeError, messageOf, orElse } from '../../base/index.ts'

/** The three files of `network.tls`: their paths, or their texts. */
export interface TlsFiles {
  readonly cert: string
  readonly key: string
  /**
   * The path or the content of the file with the CAs for client certificates. Undefined if no client certificates are
   * requested. As content, it holds only the CAs that are trusted, not the file's whole text.
   */
  readonly ca: string | undefined
}

export type TlsFileKind = keyof TlsFiles

/** The loaded and validated TLS files of a server: their paths, their PEM contents, and the parsed certificates. */
export interface Credentials {
  readonly paths: TlsFiles
  readonly texts: TlsFiles
  /** The node's own certificate, the first in its file. */
  readonly certificate: X509Certificate
  /** The rest of the chain: the certificates that follow the node's own in its file. */
  readonly issuers: readonly X509Certificate[]
  /** The SHA-256 fingerprints of the certificates in `ca`. */
  readonly authorities: readonly string[]
}

/** An error in one of the TLS files, with its remedy. Never quotes a file's content. */
export interface CredentialsError {
  readonly file: TlsFileKind
  readonly message: string
}

export type CredentialsResult =
  | { readonly ok: true; readonly credentials: Credentials }
  | { readonly ok: false; readonly errors: readonly CredentialsError[] }

const WHAT: Readonly<Record<TlsFileKind, string>> = {
  cert: 'the certificate file',
  key: 'the key file',
  ca: 'the file of certificate authorities'
}

/** Returns the text of a file, or throws. */
type Read = (path: string) => string

/** The two independent parts of the credentials: the node's own certificate and key, and the CAs for clients. */
type Pair = Pick<TlsFiles, 'cert' | 'key'> & Pick<Credentials, 'certificate' | 'issuers'>
type Trust = Pick<TlsFiles, 'ca'> & Pick<Credentials, 'authorities'>

const NO_ROOT =
  'holds no root, so no client would be accepted; add the root only if all that it signs may choose a name, or else make a root for clients alone'
/**
 * Detects PEM content that was given instead of a path, also in base64 as Kubernetes keeps it. Error messages do not
 * quote it, because it may hold the private key.
 */
const PEM_TEXT = /-----BEGIN|\n|^[A-Za-z\d+][A-Za-z\d+/]{63}/
const NO_TRUST: Trust = { ca: undefined, authorities: [] }

/**
 * Checks that the TLS files are intact and match each other, and reports all errors. An expired certificate is not an
 * error: it affects only clients, and must not keep the node from starting and serving its peers.
 */
export function checkCredentials(paths: TlsFiles, read: Read): CredentialsResult {
  const files = new TlsFileLoader(paths, read)
  const [pair, trust] = [loadKeyPair(files), loadAuthorities(files)]
  const { errors } = files
  return pair === undefined || errors.length > 0
    ? { ok: false, errors }
    : { ok: true, credentials: combine(paths, pair, trust ?? NO_TRUST) }
}

/**
 * Reloads the TLS files. The key pair and the CAs each keep their previous value if their own files are unusable. So a
 * failed renewal does not keep a removed CA trusted, and a missing `ca` does not block a renewal.
 */
export function reloadCredentials(
  previous: Credentials,
  read: Read
): { readonly credentials: Credentials; readonly errors: readonly CredentialsError[] } {
  const files = new TlsFileLoader(previous.paths, read)
  const kept = { ...previous, ...previous.texts }
  return {
    credentials: combine(previous.paths, loadKeyPair(files) ?? kept, loadAuthorities(files) ?? kept),
    errors: files.errors
  }
}

const combine = (
  paths: TlsFiles,
  { cert, key, certificate, issuers }: Pair,
  { ca, authorities }: Trust
): Credentials => ({ paths, texts: { cert, key, ca }, certificate, issuers, authorities })

/** Reads the files, and collects their errors. */
class TlsFileLoader {
  readonly paths: TlsFiles
  readonly errors: CredentialsError[] = []
  readonly #read: Read

  constructor(paths: TlsFiles, read: Read) {
    this.paths = paths
    this.#read = read
  }

  addError(file: TlsFileKind, text: string): undefined {
    this.errors.push({ file, message: `${WHAT[file]} "${this.paths[file] ?? ''}" ${text}` })
  }

  /** Undefined if the file is not configured, or after adding to `errors` why it cannot be used. */
  load<Parsed extends object>(
    file: TlsFileKind,
    parse: (text: string) => Parsed | string
  ): { text: string; parsed: Parsed } | undefined {
    const path = this.paths[file]
    if (path === undefined) return undefined
    let text: string
    try {
      text = this.#read(path).replace(/\r(?!\n)/g, '\n') // RFC 7468 allows a bare CR, but OpenSSL does not
    } catch (error) {
      if (error instanceof DecodeError)
        return this.addError(file, `is not PEM: ${error.message}, or with openssl if it is binary (DER)`)
      if (PEM_TEXT.test(path))
        return void this.errors.push({ file, message: `${WHAT[file]} cannot be read; give its path, not its content` })
      return this.addError(
        file,
        `cannot be read (${messageOf(error)}); check the path, which begins at the working directory, and this user's permission`
      )
    }
    const parsed = parse(text)
    return typeof parsed === 'string' ? this.addError(file, parsed) : { text, parsed }
  }
}

function loadKeyPair(files: TlsFileLoader): Pair | undefined {
  const [cert, key] = [files.load('cert', parseChain), files.load('key', parsePrivateKey)]
  const certificate = cert?.parsed[0]
  if (cert === undefined || certificate === undefined || key === undefined) return undefined
  if (!certificate.checkPrivateKey(key.parsed)) {
    return files.addError(
      'key',
      `does not match the first certificate in "${files.paths.cert}"; give the key that it was made for, and put the node's own certificate before those of its issuers`
    )
  }
  try {
    createSecureContext({ cert: cert.text, key: key.text })
  } catch (error) {
    return files.addError(
      'cert',
      `cannot be used for TLS (${messageOf(error)}); "gokeydb tls self-signed" makes one that can`
    )
  }
  return { cert: cert.text, key: key.text, certificate, issuers: cert.parsed.slice(1) }
}

/**
 * Loads the CAs for client certificates. The intact certificates in the file are used even if the rest is malformed.
 * Otherwise the old CAs would stay in force, and a CA that was removed with a faulty edit would stay trusted. TLS gets
 * only the parsed certificates, not the file's text, in which OpenSSL could find more.
 */
function loadAuthorities(files: TlsFileLoader): Trust | undefined {
  const found = files.load('ca', parseCertificates)?.parsed
  if (found === undefined) return undefined
  const { intact, error } = found
  if (error !== undefined) files.addError('ca', error)
  else if (!intact.some(({ subject, issuer }) => subject === issuer)) files.addError('ca', NO_ROOT)
  // `ca` must never be an empty string: Node.js would then trust its built-in public authorities.
  return intact.length === 0
    ? NO_TRUST
    : { ca: intact.map(String).join(''), authorities: intact.map(({ fingerprint256 }) => fingerprint256) }
}

/**
 * Parses the certificates of a PEM file, and returns the intact ones and any error. As in OpenSSL, a certificate must
 * begin at the start of a line, so a leading `#` comments it out.
 */
function parseCertificates(text: string): { readonly intact: readonly X509Certificate[]; readonly error?: string } {
  const begin = '-----BEGIN CERTIFICATE-----'
  const blocks = text.split(new RegExp(`^${begin}`, 'm')).slice(1)
  const intact = blocks.flatMap((block) => orElse([], () => new X509Certificate(begin + block)))
  if (/^-----BEGIN TRUSTED CERTIFICATE/m.test(text))
    return { intact, error: 'holds a TRUSTED CERTIFICATE; "openssl x509 -in FILE" prints it as a plain one' }
  if (blocks.length === 0)
    return {
      intact,
      error: `is not PEM, or holds no certificate: it needs a line "${begin}"; "openssl x509 -inform der -in FILE" converts a binary one`
    }
  if (intact.length === blocks.length) return { intact }
  return { intact, error: 'holds a certificate that is damaged or cut short; copy the file again' }
}

function parseChain(text: string): readonly X509Certificate[] | string {
  const { intact, error } = parseCertificates(text)
  return error ?? intact
}

/** The private key of a PEM file, or what is wrong with it. */
function parsePrivateKey(text: string): KeyObject | string {
  if (!/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text))
    return 'is not PEM, or holds no private key: it needs a line such as "-----BEGIN PRIVATE KEY-----"'
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(text))
    return 'needs a passphrase; "openssl pkey -in FILE" prints the key without one'
  return orElse('holds a key that is damaged or cut short; copy the file again', () => createPrivateKey(text))
}
