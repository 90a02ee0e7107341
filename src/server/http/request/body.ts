import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from '../../../ports/index.ts'
import type { BodyFormat } from './media.ts'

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

/**
 * Appends to a buffer that doubles when it is full. A list of chunks would cost a hundred bytes per chunk, and a
 * hostile client can send chunks of one byte.
 */
export function append(body: Buffer, length: number, chunk: Buffer, sizeBytesMax: number): Buffer {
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
