import { isAscii } from 'node:buffer'
import { MultipartParseError, getMultipartBoundary, parseMultipart } from '@remix-run/multipart-parser'
import { type FormFields, fieldIndex } from './form.ts'
import { hasOtherCharset } from './media.ts'
import { type RequestError, badRequest } from './request-error.ts'

/** Maximum bytes of the headers of one part. Browsers send a field name, a file name and a type. */
const HEAD_BYTES_MAX = 8192
/**
 * Maximum number of parts. In practice this limit is never reached, because no route has that many fields. A body with
 * too many parts is rejected earlier, at its first unknown or repeated field.
 */
const PARTS_MAX = 8
/**
 * Encodings that some mail libraries use for parts. RFC 7578 section 4.7 deprecates them. They are rejected, because
 * otherwise the encoded text would be stored instead of the value.
 */
const ENCODED = /^\s*(?:base64|quoted-printable)\s*$/i
/**
 * Detects a part that has a file name. The multipart library's `filename` is not used, because it prints a stack trace
 * for each name in an unknown charset.
 */
const FILE_NAME = /;\s*filename\*?\s*=/i

/**
 * Returns the fields of a `multipart/form-data` body (RFC 7578) as `parseForm` does, each with its bytes unchanged.
 * Browsers send such bodies for forms with files, and so does `curl -F value=@photo.png`. The whole body is parsed at
 * once, so any parse error is caught here, as a `RequestError`.
 */
export function readMultipart(
  contentType: string,
  body: Buffer,
  known: FormFields
): Array<Buffer | undefined> | RequestError {
  const values: Array<Buffer | undefined> = known.names.map(() => undefined)
  const boundary = getMultipartBoundary(contentType)
  if (boundary === null) return broken('its Content-Type has no boundary')
  try {
    let count = 0
    // The library accepts only UTF-8 in the headers of parts, but clients send file names in other charsets too (RFC 7578
    // section 4.2). So it gets each byte as a character.
    const text = Buffer.from(body.toString('latin1'))
    for (const part of parseMultipart(text, {
      boundary,
      maxHeaderSize: HEAD_BYTES_MAX,
      maxFileSize: text.length,
      maxTotalSize: text.length,
      maxParts: PARTS_MAX
    })) {
      count++
      if (part.name === undefined) return broken('a part has no name')
      const index = fieldIndex(part.name, known)
      if (typeof index !== 'number') return index
      if (values[index] !== undefined) return badRequest(part.name, 'comes twice')
      if (ENCODED.test(part.headers['content-transfer-encoding'] ?? ''))
        return badRequest(part.name, 'has a Content-Transfer-Encoding; send its bytes as they are')
      const value = Buffer.from(Buffer.from(part.arrayBuffer).toString(), 'latin1')
      const isFile = FILE_NAME.test(part.headers['content-disposition'] ?? '')
      // The charset only matters for fields that are text, not for files. Apache's HttpClient sends text in ISO-8859-1
      // by default.
      if (!isFile && !isAscii(value) && hasOtherCharset((part.headers['content-type'] ?? '').split(';'))) {
        return badRequest(part.name, 'is text in another charset; send it in UTF-8')
      }
      values[index] = value
    }
    return count === 0 ? broken('it has no parts') : values
  } catch (error) {
    if (error instanceof MultipartParseError) return broken(error.message)
    throw error
  }
}

const broken = (reason: string): RequestError => badRequest('body', `is no multipart form: ${reason}`)
