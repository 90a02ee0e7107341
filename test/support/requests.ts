import { randomBytes } from 'node:crypto'

/**
 * A template for one kind of request to one benchmarked system. The placeholders `{key}` and `{value}` are filled in
 * for each request.
 */
export interface RequestTemplate {
  readonly base: string
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  readonly path: string
  readonly body: string | undefined
}

/** A request in the form that an HTTP client needs. */
export interface Request {
  readonly method: RequestTemplate['method']
  readonly path: string
  readonly body: string | undefined
  /** Default: a form. */
  readonly contentType?: string
}

/** The default size of a value. */
export const VALUE_BYTES = 100
/** The maximum total size, in bytes, of the values that a benchmark prepares in memory for each system under test. */
const DATA_BYTES_MAX = 32 * 1024 ** 2
const KEY_COUNT_MAX = 10_000

/**
 * How many distinct keys a load uses with values of this size: as many as fit in `DATA_BYTES_MAX`, up to
 * `KEY_COUNT_MAX`.
 */
export const keyCountOf = (valueBytes: number): number =>
  Math.min(KEY_COUNT_MAX, Math.floor(DATA_BYTES_MAX / valueBytes))

/**
 * Builds one request. The value is random, so that no system can compress it, and in base64url, so that it needs no
 * escaping in a form.
 */
export function requestOf({ method, path, body }: RequestTemplate, key: number, valueBytes: number): Request {
  const fill = (text: string): string =>
    text
      .replace('{key}', `key-${key}`)
      .replace('{value}', () => randomBytes(valueBytes).toString('base64url').slice(0, valueBytes))
  return { method, path: fill(path), body: body === undefined ? undefined : fill(body) }
}

/** Serializes an HTTP request to raw bytes. */
export function bytesOf({ method, path, body, contentType }: Request, base: string): Buffer {
  const bodyHeaders =
    body === undefined
      ? ''
      : `Content-Type: ${contentType ?? 'application/x-www-form-urlencoded'}\r\nContent-Length: ${Buffer.byteLength(body)}\r\n`
  return Buffer.from(`${method} ${path} HTTP/1.1\r\nHost: ${new URL(base).host}\r\n${bodyHeaders}\r\n${body ?? ''}`)
}
