import { isAscii } from 'node:buffer'
import { RequestError } from './request-error.ts'

export type BodyFormat = 'form' | 'json' | 'multipart'

export const FORM = 'application/x-www-form-urlencoded'
const JSON_TYPE = 'application/json'
const MULTIPART = 'multipart/form-data'
const FORMATS = new Map(
  Object.entries({ '': 'form', [FORM]: 'form', [JSON_TYPE]: 'json', [MULTIPART]: 'multipart' } as const)
)
const EXPECTED = `the header "Content-Type: ${FORM}", or ${JSON_TYPE}, in UTF-8`
/** Media ranges in `Accept` that request a key's raw value instead of JSON, whether the value is text or binary. */
const RAW_RANGES = ['*/*', 'application/*', 'application/octet-stream', 'text/*', 'text/plain']

interface HasHeaders {
  header(name: 'accept' | 'content-type' | 'content-encoding'): string | undefined
}

const mediaTypeOf = (contentType: string): string => contentType.split(';', 1)[0]!.trim().toLowerCase()

/**
 * The format that the headers announce. Without a `Content-Type` it is a form, which is what `curl -d` sends. Charsets
 * are checked together with the body, by `validateCharset`.
 */
export function bodyFormat(
  contentType: string | undefined,
  contentEncoding: string | undefined
): BodyFormat | RequestError {
  const error = validateEncoding(contentEncoding)
  if (error !== undefined) return error
  if (contentType === undefined || contentType === FORM) return 'form'
  if (contentType === JSON_TYPE) return 'json'
  return FORMATS.get(mediaTypeOf(contentType)) ?? unsupported(contentType, EXPECTED)
}

/**
 * Types that say nothing about a body, because clients send them by default: `curl -d` a form, and `fetch` plain text.
 */
const DEFAULT_TYPES = ['', FORM, 'text/plain']

/** Validates the `Content-Type` and `Content-Encoding` of a request to a route that accepts only one body format. */
export function validateFormat(format: 'form' | 'json', request: HasHeaders): RequestError | undefined {
  const expected = format === 'json' ? JSON_TYPE : FORM
  const contentType = request.header('content-type') ?? expected
  const type = contentType === expected ? expected : mediaTypeOf(contentType)
  if (type !== expected && !DEFAULT_TYPES.includes(type))
    return unsupported(contentType, `the header "Content-Type: ${expected}"`)
  return validateEncoding(request.header('content-encoding'))
}

/** Rejects a compressed body. */
export function validateEncoding(contentEncoding: string | undefined): RequestError | undefined {
  if (contentEncoding === undefined || contentEncoding.trim().toLowerCase() === 'identity') return undefined
  return unsupported(`Content-Encoding: ${contentEncoding}`, 'the body without Content-Encoding')
}

/** A percent-encoded byte that is not ASCII. */
const ESCAPED_BYTE = /%[89a-f]/i

/**
 * Rejects a body in a charset other than UTF-8, because values are stored unchanged, and readers decode them as UTF-8.
 * Returns undefined if the body is accepted. A pure ASCII body is accepted with any charset, because it means the same
 * in UTF-8. The client library REST-assured needs this: it declares ISO-8859-1 for every form.
 */
export function validateCharset(
  contentType: string | undefined,
  format: BodyFormat,
  body: Buffer
): RequestError | undefined {
  if (contentType === undefined || contentType === FORM || contentType === JSON_TYPE) return undefined
  // The charset has no meaning for multipart bodies (RFC 7578 section 8), and Apache's HttpClient sends ISO-8859-1.
  if (format === 'multipart') return undefined
  if (!hasOtherCharset(contentType.split(';').slice(1))) return undefined
  const same = isAscii(body) && !(format === 'form' && ESCAPED_BYTE.test(body.toString('latin1')))
  return same ? undefined : unsupported(contentType, EXPECTED)
}

/** Whether the parameters of a `Content-Type` name a charset whose bytes may differ from UTF-8. */
export function hasOtherCharset(parameters: readonly string[]): boolean {
  return parameters.some((parameter) => {
    // Quotes and spaces are stripped separately, because matching them in the same regex would take cubic time.
    const charset = /^\s*charset\s*=(.*)/i.exec(parameter)?.[1]?.trim().replaceAll('"', '').toLowerCase()
    return charset !== undefined && charset !== 'utf-8' && charset !== 'utf8' && charset !== 'us-ascii'
  })
}

/** Returns the format of a request's body, according to its headers. Unlike `bodyFormat`, it rejects multipart. */
export function formatOf(request: HasHeaders): Exclude<BodyFormat, 'multipart'> | RequestError {
  const format = bodyFormat(request.header('content-type'), request.header('content-encoding'))
  return format === 'multipart' ? unsupported(MULTIPART, EXPECTED) : format
}

function unsupported(mediaType: string, expected: string): RequestError {
  return new RequestError({ code: 'unsupported_media_type', mediaType: mediaType.slice(0, 128), expected })
}

/**
 * Whether an `Accept` header gives `application/json` a higher weight than every range in `RAW_RANGES` (RFC 9110
 * section 12.5.1). The order within the header is ignored: axios lists JSON first, but expects the raw value.
 */
export function wantsJson(accept: string | undefined): boolean {
  if (accept === undefined || accept === '*/*') return false
  if (accept === JSON_TYPE) return true
  let jsonWeight = 0
  let rawWeight = 0
  for (const range of accept.split(',')) {
    const [type = '', ...parameters] = range.split(';')
    const name = type.trim().toLowerCase()
    if (name === JSON_TYPE) jsonWeight = Math.max(jsonWeight, weight(parameters))
    if (RAW_RANGES.includes(name)) rawWeight = Math.max(rawWeight, weight(parameters))
  }
  return jsonWeight > rawWeight
}

function weight(parameters: readonly string[]): number {
  for (const parameter of parameters) {
    const digits = /^\s*q\s*=\s*([01](?:\.\d{0,3})?)\s*$/i.exec(parameter)?.[1]
    if (digits !== undefined) return Number(digits)
  }
  return 1
}

/**
 * Whether `Accept` begins with HTML, as it does when a browser opens an address. The default `Accept` of Java's
 * `HttpURLConnection` also begins with HTML, but must not count, because health checks use that client. It is
 * recognized by the `image/gif` that follows.
 */
export const wantsHtml = (request: HasHeaders): boolean =>
  /^text\/html\b(?!, image\/gif)/i.test(request.header('accept') ?? '')
