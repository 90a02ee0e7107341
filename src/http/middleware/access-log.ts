import { withoutSecrets } from '../../access/index.js'
import type { Logger } from '../../base/index.js'
import { quote } from '../refusal.js'
import type { AnsweredRequest, Middleware } from './hooks.js'

/** Logs a line for each request, without its key and value. */
export class AccessLog implements Middleware {
  readonly #log: Logger
  readonly #level: 'debug' | 'info'

  constructor (log: Logger, level: 'debug' | 'info' = 'debug') {
    this.#log = log
    this.#level = level
  }

  onAnswer ({ method, path, principal, clientAddress, status, bodyBytes, answerBytes, durationMs }: AnsweredRequest): void {
    this.#log[this.#level]('http request', {
      method, path: quote(withoutSecrets(path)), who: principal.name, clientAddress, status, bodyBytes, answerBytes, durationMs: Math.round(durationMs * 1000) / 1000
    })
  }
}
