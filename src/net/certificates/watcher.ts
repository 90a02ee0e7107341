import { readFile } from 'node:fs/promises'
import { decodeText } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import { reloadCredentials } from './credentials.ts'
import type { Credentials } from './credentials.ts'

const DAY_MS = 86_400_000
/**
 * A certificate counts as expiring soon in its last two weeks, or in the last sixth of its life if that is shorter.
 * Tools renew it when a third is left, so the warning means that renewal has failed.
 */
const NEAR_MS_MAX = 14 * DAY_MS
const NEAR_SHARE = 1 / 6

/** The certificate that new connections get, as `/status` shows it. */
export interface CertificateReport {
  /** The earliest expiry among the certificate and its issuers in the same file, as Unix time in ms. */
  readonly expiresAtMs: number
  /** SHA-256, as `openssl x509 -fingerprint -sha256` prints it. */
  readonly fingerprint: string
  readonly clientCertificates: boolean
  /** Set if the certificate is not valid now, or expires soon. */
  readonly warning: string | undefined
  /** Why the TLS files that are now on the disk could not be loaded. Undefined if they are in use. */
  readonly reloadError: string | undefined
}

/** The text of each file by its path, or why it cannot be read. */
type Reading = ReadonlyMap<string, string | Error>

/**
 * Watches the files of `network.tls`. It polls them, since notifications of the file system miss swapped symbolic links
 * and network disks. A change counts once two readings in a row agree, so files that are being written one after the
 * other cause no warning.
 */
export class CredentialsWatcher {
  readonly #log: Logger
  readonly #onChange: (credentials: Credentials) => void
  #credentials: Credentials
  /**
   * `#seen` summarizes (`summaryOf`) the certificate and key files as of the last poll, to detect changes. `#checked`
   * is the summary of the last version that was validated.
   */
  #seen = ''
  #checked = ''
  #reloadError: string | undefined
  #warned: { readonly text: string; readonly atMs: number } | undefined
  #timer: NodeJS.Timeout | undefined

  /** @param onChange gets new credentials that have passed the checks */
  constructor(credentials: Credentials, onChange: (credentials: Credentials) => void, log: Logger) {
    this.#credentials = credentials
    this.#onChange = onChange
    this.#log = log
    this.#warnOfExpiry()
  }

  /** Calls `check` every `intervalMs` until `stop`. */
  start(intervalMs: number): void {
    this.#timer = setTimeout(() => {
      void this.check().finally(() => this.#timer?.refresh())
    }, intervalMs).unref()
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  report(): CertificateReport {
    const { certificate, paths } = this.#credentials
    return {
      expiresAtMs: Date.parse(firstToExpireOf(this.#credentials).validTo),
      fingerprint: certificate.fingerprint256,
      clientCertificates: paths.ca !== undefined,
      warning: this.#expiryWarning(),
      reloadError: this.#reloadError
    }
  }

  /**
   * Polls the TLS files once, and reloads them if they have changed. An unusable version of the files is logged only
   * once, and an upcoming expiry once a day.
   */
  async check(): Promise<void> {
    const { cert, key, ca } = this.#credentials.paths
    const reading = new Map<string, string | Error>()
    for (const path of ca === undefined ? [cert, key] : [cert, key, ca])
      reading.set(path, await readText(path).catch((error: unknown) => error as Error))
    const summary = summaryOf(reading)
    if (summary === this.#seen && summary !== this.#checked) {
      this.#checked = summary
      this.#load(reading)
    }
    this.#seen = summary
    this.#warnOfExpiry()
  }

  #load(reading: Reading): void {
    const { credentials, errors } = reloadCredentials(this.#credentials, (path) => {
      const text = reading.get(path) ?? ''
      if (text instanceof Error) throw text
      return text
    })
    this.#reloadError = errors.length === 0 ? undefined : errors.map(({ message }) => message).join('. ')
    if (this.#reloadError !== undefined)
      this.#log.warn('the TLS files have changed, but not all of them can be used (docs/how-to/tls.md)', {
        error: this.#reloadError
      })
    if (JSON.stringify(credentials.texts) === JSON.stringify(this.#credentials.texts)) return
    this.#credentials = credentials
    this.#onChange(credentials)
    const { validTo, fingerprint256 } = credentials.certificate
    this.#log.info('the TLS files were reloaded', { expires: validTo, fingerprint: fingerprint256 })
  }

  #expiryWarning(): string | undefined {
    const { certificate, paths } = this.#credentials
    const firstToExpire = firstToExpireOf(this.#credentials)
    const { validFrom, validTo, subject } = firstToExpire
    const which =
      firstToExpire === certificate
        ? 'the TLS certificate'
        : `the TLS certificate's issuer ${subject.replaceAll('\n', ', ')}`
    const [fromMs, toMs, nowMs] = [Date.parse(validFrom), Date.parse(validTo), Date.now()]
    const advice = `replace "${paths.cert}" and its key; no restart is needed`
    if (nowMs < Date.parse(certificate.validFrom))
      return `the TLS certificate is not valid before ${certificate.validFrom}, so clients may reject it; check the clocks`
    if (nowMs > toMs) return `${which} expired on ${validTo}, so clients reject it; ${advice}`
    return toMs - nowMs < Math.min(NEAR_MS_MAX, NEAR_SHARE * (toMs - fromMs))
      ? `${which} expires on ${validTo}; ${advice}`
      : undefined
  }

  #warnOfExpiry(): void {
    const [text, atMs] = [this.#expiryWarning(), performance.now()]
    if (text === undefined || (text === this.#warned?.text && atMs - this.#warned.atMs < DAY_MS)) return
    this.#warned = { text, atMs }
    this.#log.warn(text)
  }
}

/** The certificate of the chain that expires first. Clients reject the whole chain from then on. */
const firstToExpireOf = ({ certificate, issuers }: Credentials): Credentials['certificate'] =>
  issuers.reduce((first, each) => (Date.parse(each.validTo) < Date.parse(first.validTo) ? each : first), certificate)

const readText = async (path: string): Promise<string> => decodeText(await readFile(path))

const summaryOf = (reading: Reading): string => [...reading.values()].map(String).join('\0')
