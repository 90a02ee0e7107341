/**
 * The result of parsing a request, or a part of it. A `plain` request is complete, and simple enough to be handled
 * without node:http. An `unfinished` one is simple so far, but incomplete. An `unsupported` one is left to node:http.
 */
export type ParseResult = 'plain' | 'unfinished' | 'unsupported'

const ZERO = 0x30
const COLON = 0x3a
/** Setting this bit turns an ASCII letter into lower case. It leaves a hyphen unchanged. */
const LOWER_CASE = 0x20
/**
 * Maximum number of digits in a `Content-Length`. A longer body cannot arrive in one read, and is left to node:http.
 */
const LENGTH_DIGITS_MAX = 7

/** The classes of bytes: those of a header's name, of a host, a path and a query, and any printable ASCII. */
export const IN = { name: 1, host: 2, path: 4, query: 8, text: 16 } as const
const PATTERNS = { name: /[\w-]/, host: /[\w.-]/, path: /[!->@-~]/, query: /[!-~]/, text: /[ -~]/ }
const classes = new Uint8Array(256)
for (const [name, pattern] of Object.entries(PATTERNS))
  for (let byte = 0; byte < 0x80; byte++)
    if (pattern.test(String.fromCharCode(byte))) classes[byte]! |= IN[name as keyof typeof IN]

/** The first position from `at` on whose byte is not of the class, or `end`. */
export function skip(bytes: Buffer, at: number, end: number, byteClass: number): number {
  while (at < end && (classes[bytes[at]!]! & byteClass) !== 0) at++
  return at
}

/**
 * Whether the bytes are a plain host name or IPv4 address, with an optional port. A request with any other host is left
 * to node:http, and its `Host` header is then validated in ../router.ts.
 */
export function isPlainHost(bytes: Buffer, start: number, end: number): boolean {
  const at = skip(bytes, start, end, IN.host)
  return at === end || (bytes[at] === COLON && readLength(bytes, at + 1, end) >= 0)
}

/** Parses a decimal length. Returns -1 if it has too many digits, or contains a character that is not a digit. */
export function readLength(bytes: Buffer, start: number, end: number): number {
  if (end - start > LENGTH_DIGITS_MAX) return -1
  let length = 0
  for (let at = start; at < end; at++) {
    const digit = bytes[at]! - ZERO
    if (digit < 0 || digit > 9) return -1
    length = length * 10 + digit
  }
  return length
}

/** Compares the bytes at `start` with `expected`, as far as they have arrived. */
export function match(bytes: Buffer, start: number, expected: Buffer): ParseResult {
  const size = Math.min(expected.length, bytes.length - start)
  for (let at = 0; at < size; at++) if (bytes[start + at] !== expected[at]) return 'unsupported'
  return size === expected.length ? 'plain' : 'unfinished'
}

/**
 * Whether the bytes at `start` spell the name `lowerCase`, ignoring case. The caller must already have checked that they
 * are a name.
 */
export function isNameAt(bytes: Buffer, start: number, lowerCase: Buffer): boolean {
  for (let at = 0; at < lowerCase.length; at++) if ((bytes[start + at]! | LOWER_CASE) !== lowerCase[at]) return false
  return true
}
