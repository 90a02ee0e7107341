/** Helpers for responses with server-sent events (WHATWG HTML, section 9.2). */
import type { KvErrorDetail } from '../../../base/index.ts'
import type { Exchange } from '../exchange.ts'
import { ResponseStream } from './response-stream.ts'
import { errorObject } from './error-status.ts'
import { uncachedHeaders } from './reply.ts'
import { admitLongLived } from '../connection/long-lived-requests.ts'

/** The response headers of an event stream. `X-Accel-Buffering` keeps nginx from buffering the events. */
export const eventHeaders = uncachedHeaders('text/event-stream', { 'X-Accel-Buffering': 'no' })

/** An SSE comment, which clients ignore. Clients and proxies time out a silent connection. */
const KEEP_ALIVE = ': alive\n\n'

/**
 * Admits a long-lived request, which runs until its client disconnects, its token becomes invalid or the server stops.
 * @returns false if the request has already ended, for example because it was rejected as one long-lived request too
 * many
 */
export function admitEventStream(exchange: Exchange): boolean {
  const isAdmitted = admitLongLived(exchange, () => {
    exchange.fail({ code: 'stopping' })
  })
  // A half-close by the client also ends the event stream, because it cannot be told apart from an orderly disconnect.
  exchange.abandonOnDisconnect(() => {
    exchange.request.socket.destroy()
  })
  return isAdmitted
}

/**
 * Begins the response with an event stream, which gets a comment whenever it is idle at a multiple of `keepAliveMs`. If
 * the request fails from now on, the stream ends with the error.
 */
export function openEventStream(
  exchange: Exchange,
  onDrain: () => void,
  keepAliveMs = exchange.shared.options.checkIntervalMs
): ResponseStream {
  const stream = new ResponseStream(exchange, eventHeaders, {
    onDrain,
    onFail: (detail) => endEventStream(stream, detail)
  })
  const keepAlive = setInterval(() => stream.writeIfIdle(KEEP_ALIVE), keepAliveMs)
  exchange.whenSettled(() => clearInterval(keepAlive))
  return stream
}

/**
 * Ends an event stream with a final `ended` event that carries the error.
 * @param position the position from which the client can resume
 */
export function endEventStream(stream: ResponseStream | undefined, detail: KvErrorDetail, position?: string): void {
  const data = Buffer.from(JSON.stringify({ error: errorObject(detail), position })).toString('latin1')
  stream?.writeText(`event: ended\n${position === undefined ? '' : `id: ${position}\n`}data: ${data}\n\n`)
  stream?.end('complete')
}
