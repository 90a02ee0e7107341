import type { KvErrorDetail } from '../../../base/index.ts'
import { overloaded } from '../../../base/index.ts'
import { retryAfterSeconds } from './error-status.ts'

/**
 * An element of a flat list of headers, in which each value follows its name. `writeHead` is fastest with such a list.
 */
export type Header = string | number

/** Formats a flat list of header names and values as HTTP/1.1 header lines. */
export function headerLines(headers: readonly Header[]): string {
  let text = ''
  for (let at = 0; at < headers.length; at += 2) text += `${headers[at]}: ${headers[at + 1]}\r\n`
  return text
}

/**
 * Makes a flat string. V8 keeps concatenated strings as a tree and flattens it each time the string is sent, which is
 * half of the cost of sending the headers.
 */
export const flatten = (latin1: string): string => Buffer.from(latin1, 'latin1').toString('latin1')

export class CommonHeaders {
  readonly pairs: readonly Header[]
  readonly lines: string

  constructor(headers: Readonly<Record<string, string>>) {
    this.pairs = Object.entries(headers).flat()
    this.lines = flatten(headerLines(this.pairs))
  }
}

export const noHeaders = new CommonHeaders({})
export const jsonHeaders = new CommonHeaders({ 'Content-Type': 'application/json' })
/**
 * Headers with `no-store`, because a cached response would make a linearizable read stale. Without this header, a
 * caching proxy may store the response: Varnish, for example, caches every response to a GET for two minutes.
 */
export const uncachedHeaders = (contentType: string, more?: Readonly<Record<string, string>>): CommonHeaders =>
  new CommonHeaders({ 'Content-Type': contentType, ...more, 'Cache-Control': 'no-store' })
export const readJsonHeaders = uncachedHeaders('application/json')
export const NDJSON = 'application/x-ndjson'
/** The headers of a response that may be streamed line by line. They keep nginx from buffering the lines. */
export const lineHeaders = uncachedHeaders(NDJSON, { 'X-Accel-Buffering': 'no' })

export interface FailOptions {
  /** Replaces the usual body of the error. */
  readonly text?: string
  readonly more?: readonly Header[]
}

export function errorHeaders(detail: KvErrorDetail, text: string, more: readonly Header[] = []): Header[] {
  const headers: Header[] = [
    'Content-Type',
    'application/json',
    'Content-Length',
    Buffer.byteLength(text),
    'Cache-Control',
    'no-store'
  ]
  const seconds = retryAfterSeconds(detail)
  if (seconds !== undefined) headers.push('Retry-After', seconds)
  headers.push(...more)
  if (detail.code === 'condition_failed' && detail.revision > 0) headers.push('ETag', `"${detail.revision}"`)
  if (detail.code === 'unauthorized') headers.push('WWW-Authenticate', 'Bearer realm="gokeydb"')
  if (detail.code === 'method_not_allowed') headers.push('Allow', detail.allowed.join(', '))
  return headers
}

export const withoutCluster: KvErrorDetail = { code: 'not_ready', reason: 'it belongs to no cluster yet' }

export const requestsOverloaded = overloaded('too many requests are waiting')

export const reportsOverloaded = overloaded('too many report requests are in flight')

export const bodiesOverloaded = overloaded('too many bytes of request bodies at once')

export const responsesOverloaded = overloaded('too many response bytes at once')
