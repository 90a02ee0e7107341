import { STATUS_CODES } from 'node:http'
import type { Socket } from 'node:net'
import { ANONYMOUS, NO_CONNECTIONS_LEFT } from '../../access/index.ts'
import type { OtherProtocol } from '../../../net/sockets/index.ts'
import { type Connection, hasEarlierPending } from './connections.ts'
import { errorText } from '../response/error-status.ts'
import type { HttpShared } from '../shared.ts'

/** What middleware is told about a request that could not be parsed. */
const MALFORMED = {
  method: '',
  path: '',
  principal: ANONYMOUS,
  act: undefined,
  outcome: 'bad_request',
  bodyBytes: 0,
  durationMs: 0
}

/** The response to a malformed request: its error code is `bad_request`, its HTTP status is `status`. */
export interface SocketError {
  readonly status: number
  readonly field: string
  readonly reason: string
}

const tooSlow: SocketError = { status: 408, field: 'request', reason: 'did not arrive in time' }

/** The client closed its sending side before the request was complete. */
export const truncatedRequest: SocketError = { status: 400, field: 'request', reason: 'ended before it was complete' }

/**
 * The responses to errors that node:http reports before there is a request object, by error code. All other codes mean
 * that the input is not HTTP.
 */
const errorByCode: ReadonlyMap<unknown, SocketError> = new Map([
  ['HPE_HEADER_OVERFLOW', { status: 431, field: 'headers', reason: 'are larger than this node allows' }],
  [
    'HPE_CHUNK_EXTENSIONS_OVERFLOW',
    { status: 413, field: 'body', reason: 'has chunk extensions larger than this node allows' }
  ],
  ['ERR_HTTP_REQUEST_TIMEOUT', tooSlow],
  ['HPE_INVALID_EOF_STATE', truncatedRequest],
  [
    'HPE_PAUSED_H2_UPGRADE',
    { status: 400, field: 'request', reason: 'is HTTP/2, but this node only supports HTTP/1.1' }
  ],
  ['HPE_INVALID_URL', { status: 400, field: 'url', reason: 'has characters that must be escaped as %XX' }]
])

/** Responds to a request that node:http rejects because it is malformed, too large or too slow. */
export function respondToSocketError(
  error: Error & { readonly code?: unknown },
  socket: Socket,
  shared: HttpShared
): void {
  // Input after a request with `Connection: close` is discarded. The response to that request closes the connection.
  if (error.code === 'HPE_CLOSED_CONNECTION') return
  const known = errorByCode.get(error.code) ?? {
    status: 400,
    field: 'request',
    reason: `is not HTTP: ${error.message}`
  }
  const connection = shared.connections.of(socket)
  // The connection is already closing because of an earlier error. This happens because node:http also reports a
  // timeout for a malformed request whose error response is still waiting to be sent.
  if (connection?.closing === true) return
  if (known === tooSlow && connection !== undefined && hasEarlierPending(connection)) restartTimeout(connection, shared)
  else endWithError(socket, known, shared)
}

/**
 * Writes an error without node:http and ends the connection; input is still read and discarded for a moment. The
 * request was not executed, so the error's `outcome` is `unchanged`. All earlier requests get their responses first. If
 * the error is in the body of a request that already has a response, the connection ends without a second one.
 */
export function endWithError(socket: Socket, { status, field, reason }: SocketError, shared: HttpShared): void {
  const connection = shared.connections.of(socket)
  if (connection?.closing === true) return
  if (connection === undefined) {
    socket.destroy()
    return
  }
  connection.closing = true
  afterEarlierResponses(connection, () => {
    const output = connection.stream ?? socket // node:http's stream may hold bytes that have to go first
    if (!socket.writable || !output.writable) {
      socket.destroy()
      return
    }
    const { newestRequest } = connection
    const unfinished = newestRequest?.isComplete === false ? newestRequest : undefined
    if (unfinished?.settled === true) {
      output.destroySoon()
      return
    }
    const { lingerMs, responseTimeoutMs } = shared.options
    setSocketTimeout(socket, socket.writableLength > 0 ? responseTimeoutMs : lingerMs, () => socket.destroy())
    const body = errorText({ code: 'bad_request', field, reason })
    const sizeBytes = Buffer.byteLength(body)
    // If the error is in the body, the request already has an `Exchange`, which reports it to the middleware. Otherwise
    // it is reported here.
    if (unfinished === undefined)
      shared.middleware.notifyResponse({
        ...MALFORMED,
        client: shared.gate.limits.anonymousClient,
        clientAddress: socket.remoteAddress,
        status,
        responseBytes: sizeBytes
      })
    else unfinished.abandon(status)
    output.end(lastResponse(status, body))
  })
}

const lastResponse = (status: number, json: string, moreLines = ''): string =>
  `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nContent-Type: application/json\r\n` +
  `Content-Length: ${Buffer.byteLength(json)}\r\nCache-Control: no-store\r\n${moreLines}Connection: close\r\n\r\n${json}`

/**
 * The 429 response that is sent on an unauthenticated connection before the server closes it to make room for another.
 */
export const EVICTED = lastResponse(429, errorText(NO_CONNECTIONS_LEFT), 'Retry-After: 1\r\n')

/**
 * The error response for a client that sent plaintext where TLS is required, in the protocol (HTTP or Redis) that its
 * first bytes indicate. Undefined if they do not identify the protocol yet.
 */
export function plainRejection(bytes: Buffer, other: OtherProtocol | undefined): string | undefined {
  const isOther = other === undefined ? false : other.claims(bytes)
  if (isOther === undefined) return undefined
  const reason =
    'is not encrypted, but this port speaks TLS; use https:// (only clients on the same machine may do without)'
  return isOther
    ? other?.plainRejection()
    : lastResponse(400, errorText({ code: 'bad_request', field: 'request', reason }))
}

/**
 * Gives a request that has timed out a new timeout, which starts when all earlier requests have their responses. The
 * client might not be to blame, because the server may have paused reading while the earlier requests were waiting.
 * This function needs its own timer, because node:http reports each request's timeout only once.
 */
function restartTimeout(connection: Connection, shared: HttpShared): void {
  const { socket, requestCount, newestRequest } = connection
  const hasHead = newestRequest !== undefined && !newestRequest.isComplete
  afterEarlierResponses(connection, () => {
    setSocketTimeout(socket, shared.options.requestTimeoutMs, () => {
      const hasArrived = hasHead ? newestRequest.isComplete : connection.requestCount > requestCount
      if (!hasArrived) endWithError(socket, tooSlow, shared)
    })
  })
}

/** Calls `step` after `ms`, unless the socket closes first. */
function setSocketTimeout(socket: Socket, ms: number, step: () => void): void {
  const timer = setTimeout(step, ms)
  socket.once('close', () => clearTimeout(timer))
}

function afterEarlierResponses(connection: Connection, step: () => void): void {
  if (!hasEarlierPending(connection)) return step()
  connection.afterResponse = () => {
    if (hasEarlierPending(connection)) return
    connection.afterResponse = undefined
    step()
  }
}
