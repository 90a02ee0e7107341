import { ANONYMOUS, type QuietLog, withoutSecrets } from '../../access/index.js'
import type { Logger } from '../../../base/index.js'
import { quote } from '../request/refusal.js'
import type { AnsweredRequest, Middleware } from './hooks.js'

/** The statuses of rejected requests, whose number no client rate limit bounds. */
const REFUSALS: ReadonlySet<number> = new Set([401, 403, 429])

/**
 * Logs a line for each request, without its key and value. Lines for rejections, which no rate limit bounds, are
 * aggregated.
 */
export class AccessLog implements Middleware {
  readonly #log: Logger
  readonly #quiet: QuietLog
  readonly #level: 'debug' | 'info'

  constructor(log: Logger, quiet: QuietLog, level: 'debug' | 'info' = 'debug') {
    this.#log = log
    this.#quiet = quiet
    this.#level = level
  }

  onAnswer({
    method,
    path,
    principal,
    client,
    clientAddress,
    status,
    bodyBytes,
    responseBytes,
    durationMs
  }: AnsweredRequest): void {
    const fields = {
      method,
      path: quote(withoutSecrets(path)),
      who: principal.name,
      clientAddress,
      status,
      bodyBytes,
      responseBytes,
      durationMs: Math.round(durationMs * 1000) / 1000
    }
    if (client.name === ANONYMOUS.name || REFUSALS.has(status))
      this.#quiet.write(this.#level, 'http request', fields, `${principal.name} ${status}`)
    else this.#log[this.#level]('http request', fields)
  }
}
