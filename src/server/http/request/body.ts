import type { IncomingMessage } from 'node:http'
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from '../../../ports/index.ts'
import { PROGRESS_BYTES_MIN } from './body-queue.ts'
import type { BodyFormat } from './media.ts'
import type { HttpShared } from '../shared.ts'

/**
 * Maximum bytes of a body in addition to the key and the value: field names, separators, quotes, an encoding, a ttl,
 * and in multipart forms the headers of the parts.
 */
const OVERHEAD_BYTES_MAX: Readonly<Record<BodyFormat, number>> = { form: 1024, json: 1024, multipart: 8192 }
/** Maximum size of one byte of a key or value after escaping: `%XX` in a form, `\u00XX` in JSON. */
const ESCAPED_BYTES_MAX: Readonly<Record<BodyFormat, number>> = { form: 3, json: 6, multipart: 1 }
/** The same for a value as a whole. In JSON, only control characters take more, and base64 can carry those. */
const VALUE_GROWTH_MAX: Readonly<Record<BodyFormat, number>> = { form: 3, json: 3, multipart: 1 }

export function setBodyBytesMax(format: BodyFormat): number {
  return keyBodyBytesMax(format) + VALUE_BYTES_MAX * VALUE_GROWTH_MAX[format]
}

/** The maximum size in bytes of a request body that contains a key but no value. */
export function keyBodyBytesMax(format: BodyFormat): number {
  return KEY_BYTES_MAX * ESCAPED_BYTES_MAX[format] + OVERHEAD_BYTES_MAX[format]
}

/** The part of an `Exchange` that reading its body needs. */
interface BodyOwner {
  readonly request: IncomingMessage
  readonly shared: HttpShared
  readonly settled: boolean
  continueBody(): void
  queueBody(): boolean
  rejectBody(sizeBytesMax: number): void
  reserveBodyBytes(sizeBytes: number): boolean
  run(step: () => void): void
  abandon(): void
}

/**
 * Reads the whole body and calls `done` with it, once. If the body exceeds `sizeBytesMax` or the server's limit on the
 * total size of all bodies, an error is sent instead. A body whose `Content-Length` is too large is rejected before
 * anything is read; otherwise the received bytes are counted. If the client closes the connection, the request is
 * abandoned.
 */
export function readBody(exchange: BodyOwner, sizeBytesMax: number, done: (body: Buffer) => void): void {
  const { request } = exchange
  // Without a `Content-Length`, the number is NaN, so the comparison is false.
  const announcedBytes = Number(request.headers['content-length'])
  if (announcedBytes > sizeBytesMax) {
    exchange.rejectBody(sizeBytesMax)
    return
  }
  exchange.continueBody()
  let body: Buffer | undefined
  let length = 0
  let ended = false
  let mayQueue = exchange.shared.bodyQueue !== undefined
  request.on('data', (chunk: Buffer) => {
    if (exchange.settled) return
    if (length + chunk.length > sizeBytesMax) {
      exchange.rejectBody(sizeBytesMax)
      return
    }
    if (mayQueue && length + chunk.length > PROGRESS_BYTES_MIN) {
      mayQueue = false
      // Only a limited number of large bodies are read at once. If this one has to wait, put the chunk back into the
      // stream, so that it does not count against the limit on buffered body bytes yet.
      if (exchange.queueBody()) return request.unshift(chunk)
    }
    if (!exchange.reserveBodyBytes(chunk.length)) return
    body = body === undefined ? chunk : append(body, length, chunk, announcedBytes || sizeBytesMax)
    length += chunk.length
  })
  request.on('end', () => {
    ended = true
    if (exchange.settled) return
    exchange.run(() => {
      done(body === undefined ? Buffer.alloc(0) : body.subarray(0, length))
    })
    body = undefined // frees the body: a watch keeps this closure for days
  })
  request.on('close', () => {
    if (!ended) exchange.abandon()
  })
}

/**
 * Appends to a buffer that doubles when it is full. A list of chunks would cost a hundred bytes per chunk, and a
 * hostile client can send chunks of one byte.
 */
function append(body: Buffer, length: number, chunk: Buffer, sizeBytesMax: number): Buffer {
  const needed = length + chunk.length
  if (needed <= body.length) {
    chunk.copy(body, length)
    return body
  }
  const grown = Buffer.allocUnsafe(Math.max(needed, Math.min(sizeBytesMax, needed * 2)))
  body.copy(grown, 0, 0, length)
  chunk.copy(grown, length)
  return grown
}
