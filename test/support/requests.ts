import { randomBytes } from 'node:crypto'
import type { Kind, Step } from '../bench/workloads.js'

/**
 * A template for one kind of request to one benchmarked system. The placeholders `{key}` and `{value}` are filled in
 * for each request.
 */
export interface Work {
  readonly base: string
  readonly method: 'GET' | 'POST' | 'PUT'
  readonly path: string
  readonly body: string | undefined
  readonly token?: string
}

/** A request in the form that an HTTP client needs. */
export interface Request {
  readonly method: Work['method']
  readonly path: string
  readonly body: string | undefined
  readonly token?: string
}

/** Requests that are prepared in advance, so that building them takes no CPU time during a measurement. */
export interface Requests {
  readonly distinct: readonly Request[]
  /** Indexes of `distinct`, in the order of sending. */
  readonly order: Uint32Array
}

/** The maximum total size of the values that are prepared in memory for each system. */
const DATA_BYTES_MAX = 32 * 1024 ** 2
const KEY_COUNT_MAX = 10_000

/** The number of keys for values of this size. */
export const keyCountOf = (valueBytes: number): number =>
  Math.min(KEY_COUNT_MAX, Math.floor(DATA_BYTES_MAX / valueBytes))

/**
 * Builds one request. The value is random, so that no system can compress it, and in base64url, so that it needs no
 * escaping in a form.
 */
export function requestOf({ method, path, body, token }: Work, key: number, valueBytes: number): Request {
  const fill = (text: string): string =>
    text
      .replace('{key}', `key-${key}`)
      .replace('{value}', () => randomBytes(valueBytes).toString('base64url').slice(0, valueBytes))
  return {
    method,
    path: fill(path),
    body: body === undefined ? undefined : fill(body),
    ...(token === undefined ? {} : { token })
  }
}

/** The requests of a workload's steps for one system. */
export function requestsOf(steps: readonly Step[], works: Readonly<Record<Kind, Work>>, valueBytes: number): Requests {
  const distinct: Request[] = []
  const indexes = new Map<string, number>()
  const order = Uint32Array.from(steps, ({ kind, key }) => {
    const name = `${kind} ${key}`
    const index = indexes.get(name) ?? distinct.push(requestOf(works[kind], key, valueBytes)) - 1
    indexes.set(name, index)
    return index
  })
  return { distinct, order }
}

/** The bytes of a request. */
export function bytesOf({ method, path, body, token }: Request, base: string): Buffer {
  const form =
    body === undefined
      ? ''
      : `Content-Type: application/x-www-form-urlencoded\r\nContent-Length: ${Buffer.byteLength(body)}\r\n`
  return Buffer.from(
    `${method} ${path} HTTP/1.1\r\nHost: ${new URL(base).host}\r\n${token === undefined ? '' : `Authorization: Bearer ${token}\r\n`}${form}\r\n${body ?? ''}`
  )
}
