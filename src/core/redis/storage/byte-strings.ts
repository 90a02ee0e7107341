import { writeLatin1 } from '../../../../protocols/types/index.ts'
import { lengthPrefix } from '../../../../protocols/kv/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'

export function bytesOf(text: ByteString): Buffer {
  const bytes = Buffer.allocUnsafe(text.length)
  writeLatin1(bytes, text, 0)
  return bytes
}

/** Encodes an integer in `width` bytes, big-endian, so that byte order equals numeric order. */
export function encodeFixedUint(number: number, width: number): ByteString {
  if (width === 4) return String.fromCharCode(number >>> 24, (number >>> 16) & 255, (number >>> 8) & 255, number & 255)
  let text = ''
  for (let rest = number; text.length < width; rest = Math.floor(rest / 256))
    text = String.fromCharCode(rest % 256) + text
  return text
}

export function readFixedUint(text: ByteString, start: number, width: number): number {
  let number = 0
  for (let at = start; at < start + width; at++) number = number * 256 + text.charCodeAt(at)
  return number
}

/** A length byte with this value means that the actual length follows in three bytes. */
const LONG = 255

/** A string with its length before it, so that several can follow each other. */
export const withLengthPrefix = (text: ByteString): ByteString => lengthPrefix(text.length) + text

/** Splits a text into the length-prefixed string that begins it (see `withLengthPrefix`), and the rest. */
export function takeLengthPrefixed(text: ByteString): [first: ByteString, rest: ByteString] {
  const isLong = text.charCodeAt(0) === LONG
  const end = isLong ? 4 + readFixedUint(text, 1, 3) : 1 + text.charCodeAt(0)
  return [text.slice(isLong ? 4 : 1, end), text.slice(end)]
}

export function splitLengthPrefixed(text: ByteString): ByteString[] {
  const parts: ByteString[] = []
  for (let rest = text; rest !== '';) {
    const pair = takeLengthPrefixed(rest)
    parts.push(pair[0])
    rest = pair[1]
  }
  return parts
}
