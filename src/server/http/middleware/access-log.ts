import { ANONYMOUS, type RateLimitedLogger, redactSecrets } from '../../access/index.ts'
import type { Logger } from '../../../base/index.ts'
import { quote } from '../request/request-error.ts'
import type { Middleware } from './hooks.ts'

const REJECTIONS: ReadonlySet<number> = new Set([401, 403, 429])

/**
 * Logs a line for each request, without its key and value. Rejected requests are not bounded by the clients' rate
 * limits, so their lines go through the rate-limited logger, which aggregates them.
 */
export const accessLog = (log: Logger, rateLimitedLog: RateLimitedLogger, level: 'debug' | 'info'): Middleware => ({
  onResponse({ method, path, principal, client, clientAddress, status, bodyBytes, responseBytes, durationMs }) {
    const fields = {
      method,
      path: quote(redactSecrets(path)),
      who: principal.name,
      clientAddress,
      status,
      bodyBytes,
      responseBytes,
      durationMs: Math.round(durationMs * 1000) / 1000
    }
    if (client.name === ANONYMOUS.name || REJECTIONS.has(status))
      rateLimitedLog.write(level, 'http request', fields, `${principal.name} ${status}`)
    else log[level]('http request', fields)
  }
})
