import type { Outcome } from '../../base/index.js'

/**
 * A request has failed. `code` is that of the node's answer (`docs/reference/errors.md`), or `unreachable` if no node
 * answered, `tls_failed` if a node's certificate is not trusted or it speaks no TLS, or `unexpected_answer` if the
 * answer is not that of a GoKeyDB node. `outcome` covers all attempts: it is `unknown` if any of them may have changed
 * something.
 */
export class ClientError extends Error {
  override readonly name = 'ClientError'
  readonly code: string
  readonly outcome: Outcome

  constructor(
    message: string,
    { code, outcome, cause }: { readonly code: string; readonly outcome: Outcome; readonly cause?: unknown }
  ) {
    super(message, { cause })
    this.code = code
    this.outcome = outcome
  }
}

/** Codes after which the same request may succeed a little later, or at another node. */
const TEMPORARY_CODES: ReadonlySet<string> = new Set([
  'unreachable',
  'tls_failed',
  'client_limited',
  'overloaded',
  'no_quorum',
  'not_ready',
  'stopping',
  'storage_failed',
  'write_unknown',
  'read_timeout',
  'reader_too_slow'
])

export const isTemporary = (error: unknown): error is ClientError =>
  error instanceof ClientError && TEMPORARY_CODES.has(error.code)

export type JsonObject = Readonly<Record<string, unknown>>

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Undefined unless the text is a JSON object. */
export function parseObject(text: string): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return isObject(value) ? value : undefined
  } catch {
    return undefined
  }
}

/** The error that a node has put under `error` in an answer, or undefined if there is none. */
export function errorIn(body: JsonObject | undefined): ClientError | undefined {
  const { code, message, outcome } = isObject(body?.['error']) ? body['error'] : {}
  if (typeof code !== 'string' || typeof message !== 'string') return undefined
  return new ClientError(message, { code, outcome: outcome === 'unchanged' ? 'unchanged' : 'unknown' })
}

export const unexpectedAnswer = (what: string, outcome: Outcome): ClientError =>
  new ClientError(`the answer is not that of a GoKeyDB node (${what}); check the address`, {
    code: 'unexpected_answer',
    outcome
  })

/** Why no TLS connection to `url` came about, and what to do. Undefined if the error of Node.js has another reason. */
export function tlsProblemOf(url: string, error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined
  const { code = '', message } = error as NodeJS.ErrnoException
  const refused = `the certificate of ${url} is not trusted (${message.split(';')[0]?.trim() ?? ''})`
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return `${refused}; use a name or address that it lists, or give the node a certificate for this one`
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID')
    return `${refused}; give the node a new one, or check this machine's clock`
  if (/^(CERT_|UNABLE_TO_|INVALID_(CA|PURPOSE)$)|SELF_SIGNED/.test(code)) {
    return `${refused}; set NODE_EXTRA_CA_CERTS to the PEM file with that certificate, or with that of its authority`
  }
  return /wrong version number|packet length too long/.test(message)
    ? `${url} does not speak TLS; use http://, or set network.tls on that node`
    : undefined
}
