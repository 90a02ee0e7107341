import type { Logger } from '../../base/index.js'
import { quote } from '../refusal.js'
import type { AnsweredRequest, Middleware } from './hooks.js'

/** Logs a line for each request, without its key and value. */
export class AccessLog implements Middleware {
  readonly #log: Logger

  constructor (log: Logger) {
    this.#log = log
  }

  onAnswer ({ method, path, clientAddress, status, bodyBytes, answerBytes, durationMs }: AnsweredRequest): void {
    this.#log.debug('http request', { method, path: quote(path), clientAddress, status, bodyBytes, answerBytes, durationMs: Math.round(durationMs * 1000) / 1000 })
  }
}
