import { isUtf8 } from 'node:buffer'
import { assert } from '../../../base/index.ts'

/** Text of up to this many bytes is sent as text, however many escapes it needs. */
export const ALWAYS_TEXT_BYTES_MAX = 1024 * 1024

const QUOTE = 0x22
const BACKSLASH = 0x5c
const ZERO = 0x30
const NOT_ASCII = 0xff

/**
 * A lookup table of JSON escapes by byte: 0 if the byte needs no escape, `NOT_ASCII` if it is above 0x7f, and otherwise
 * the letter that follows the backslash in its escape.
 */
const escapes = new Uint8Array(256).fill('u'.charCodeAt(0), 0, 0x20).fill(NOT_ASCII, 0x80)
for (const [byte, letter] of ['""', '\\\\', '\nn', '\rr', '\tt']) escapes[byte!.charCodeAt(0)] = letter!.charCodeAt(0)

/**
 * Keys and values of up to this many bytes are copied by a loop, which is faster for them than a call that copies.
 * Longer ones are copied in one call, and then checked for characters that need escaping, four bytes at a time.
 */
const LOOPED_BYTES_MAX = 32
/**
 * Only buffers of at least this many bytes get a `DataView` for scanning several bytes at a time, because creating one
 * costs as much as a loop over a few hundred bytes.
 */
const VIEWED_BYTES_MIN = 1024
const LITERAL_BYTES_MAX = 16

/**
 * Tests the four bytes of a 32-bit word at once, and sets the high bit of each that needs a JSON escape or is not
 * ASCII. The first term finds control characters and quotes, because flipping bit 1 moves the quote below 0x21 and the
 * space above it. The second finds backslashes. Every byte that is not ASCII keeps its high bit in one of the terms. A
 * borrow in a subtraction may also mark the next byte, but only if the word has a real match anyway.
 */
const specialsOf = (word: number): number => ((word ^ 0x02020202) - 0x21212121) | ((word ^ 0x5c5c5c5c) - 0x01010101)

/**
 * Whether `size` bytes (at least 8) at `start` are ASCII that needs no JSON escape. Checks 8 bytes at a time; the last
 * 8 may overlap.
 */
function isPlain(view: DataView, start: number, size: number): boolean {
  const last = start + size - 8
  let found = specialsOf(view.getInt32(last, true)) | specialsOf(view.getInt32(last + 4, true))
  for (let at = start; at < last; at += 8)
    found |= specialsOf(view.getInt32(at, true)) | specialsOf(view.getInt32(at + 4, true))
  return (found & 0x80808080) === 0
}

/**
 * ASCII text of up to 16 characters that `JsonWriter.literal` writes as four 32-bit words. That is several times
 * quicker than a loop over the characters.
 */
export class JsonLiteral {
  readonly length: number
  readonly first: number
  readonly second: number
  readonly third: number
  readonly fourth: number

  constructor(text: string) {
    const bytes = Buffer.alloc(LITERAL_BYTES_MAX)
    this.length = bytes.write(text, 'latin1')
    assert(this.length === text.length, 'a literal is too long')
    this.first = bytes.readInt32LE(0)
    this.second = bytes.readInt32LE(4)
    this.third = bytes.readInt32LE(8)
    this.fourth = bytes.readInt32LE(12)
  }
}

/**
 * Writes JSON with keys and values straight into a buffer. Making a string of each for `JSON.stringify`, and bytes of
 * the result, would cost three calls into C++ for each of the 20,000 keys and values of a page.
 */
export class JsonWriter {
  #buffer: Buffer
  #view: DataView | undefined
  #size = 0

  /** @param sizeBytes the expected size; the buffer grows if that is too little */
  constructor(sizeBytes = 256) {
    this.#buffer = Buffer.allocUnsafe(sizeBytes)
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#size)
  }

  get size(): number {
    return this.#size
  }

  back(sizeBytes: number): this {
    this.#size -= sizeBytes
    return this
  }

  /** Appends short ASCII text as it is. */
  ascii(text: string): this {
    const buffer = this.#reserve(text.length)
    const start = this.#size
    for (let at = 0; at < text.length; at++) buffer[start + at] = text.charCodeAt(at)
    this.#size = start + text.length
    return this
  }

  /**
   * Writes a short pre-encoded ASCII text. This is faster than `ascii` for text that is repeated many times in a large
   * response.
   */
  literal({ length, first, second, third, fourth }: JsonLiteral): this {
    this.#reserve(LITERAL_BYTES_MAX)
    const view = this.#view ?? this.#newView()
    const start = this.#size
    view.setInt32(start, first, true)
    view.setInt32(start + 4, second, true)
    view.setInt32(start + 8, third, true)
    view.setInt32(start + 12, fourth, true)
    this.#size = start + length
    return this
  }

  /** Appends text as UTF-8, without quoting or escaping it. */
  text(text: string): this {
    const written = this.#reserve(Buffer.byteLength(text)).write(text, this.#size)
    this.#size += written
    return this
  }

  /** Appends an integer from 0 to 2^53. */
  integer(number: number): this {
    let digitCount = 1
    for (let limit = 10; limit <= number; limit *= 10) digitCount++
    const buffer = this.#reserve(digitCount)
    for (let at = digitCount - 1, rest = number; at >= 0; at--) {
      const digit = rest % 10
      buffer[this.#size + at] = ZERO + digit
      rest = (rest - digit) / 10
    }
    this.#size += digitCount
    return this
  }

  /** Appends `"key":…`, and `keyEncoding` if the key is not UTF-8. */
  key(key: Uint8Array): this {
    return this.ascii('"key":').string(key, 'keyEncoding')
  }

  /** Appends `"value":…`, and `encoding` if the value is not UTF-8. */
  value(value: Uint8Array): this {
    return this.ascii('"value":').string(value, 'encoding')
  }

  /** Appends `,"expiresAt":…` if there is such a time. */
  expiresAt(expiresAtMs: number | undefined): this {
    return expiresAtMs === undefined ? this : this.ascii(',"expiresAt":').integer(expiresAtMs)
  }

  /**
   * Appends bytes as a string. Unless `isJsonText`, the string has them in base64, and is followed by the field
   * `encodingField`.
   */
  string(bytes: Uint8Array, encodingField: string): this {
    const { length } = bytes
    const buffer = this.#reserve(length + 2)
    const start = this.#size + 1
    let needsCare = 0
    if (length > LOOPED_BYTES_MAX && buffer.length >= VIEWED_BYTES_MIN) {
      buffer.set(bytes, start)
      needsCare = isPlain(this.#view ?? this.#newView(), start, length) ? 0 : 1
    } else {
      for (let at = 0; at < length; at++) needsCare |= escapes[(buffer[start + at] = bytes[at]!)]!
    }
    if (needsCare !== 0) return this.#escaped(bytes, encodingField)
    buffer[start - 1] = QUOTE
    buffer[start + length] = QUOTE
    this.#size = start + length + 1
    return this
  }

  /**
   * The slow path of `string`, for bytes that need escapes or are not ASCII. The caller has reserved space for the
   * bytes and the quotes.
   */
  #escaped(bytes: Uint8Array, encodingField: string): this {
    const { length } = bytes
    if (length > ALWAYS_TEXT_BYTES_MAX && !isJsonText(bytes)) return this.#base64(bytes, encodingField)
    let buffer = this.#buffer
    let size = this.#size
    let isText = false
    buffer[size++] = QUOTE
    for (let at = 0; at < length; at++) {
      const byte = bytes[at]!
      const escape = escapes[byte]!
      if (escape === 0 || (escape === NOT_ASCII && (isText ||= isUtf8(bytes)))) buffer[size++] = byte
      else if (escape === NOT_ASCII) return this.#base64(bytes, encodingField)
      else {
        buffer = this.#reserve(size - this.#size + 6 + length - at)
        buffer[size++] = BACKSLASH
        buffer[size++] = escape
        if (escape === escapes[0]) size = writeCodePoint(buffer, size, byte)
      }
    }
    buffer[size++] = QUOTE
    this.#size = size
    return this
  }

  #newView(): DataView {
    const buffer = this.#buffer
    return (this.#view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length))
  }

  #base64(bytes: Uint8Array, encodingField: string): this {
    return this.text(
      `"${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64')}","${encodingField}":"base64"`
    )
  }

  /**
   * Returns the buffer, with space for `sizeBytes` after what is written. If it has to grow, it keeps all its contents.
   */
  #reserve(sizeBytes: number): Buffer {
    return this.#size + sizeBytes <= this.#buffer.length ? this.#buffer : this.#grow(sizeBytes)
  }

  #grow(sizeBytes: number): Buffer {
    const grown = Buffer.allocUnsafe(Math.ceil((this.#size + sizeBytes) * 1.5))
    this.#buffer.copy(grown)
    this.#buffer = grown
    this.#view = undefined
    return grown
  }
}

/**
 * Whether bytes are sent as a JSON string, not in base64: if they are UTF-8, unless they are large and more than a
 * fifth of them are control characters, which take up to six bytes each.
 */
export function isJsonText(bytes: Uint8Array): boolean {
  if (!isUtf8(bytes)) return false
  if (bytes.length <= ALWAYS_TEXT_BYTES_MAX) return true
  let controlCount = 0
  for (let at = 0; at < bytes.length; at++) if (bytes[at]! < 0x20) controlCount++
  return 5 * controlCount <= bytes.length
}

/** Writes the four hex digits of a control character, and returns their end. */
function writeCodePoint(buffer: Buffer, at: number, byte: number): number {
  buffer[at] = ZERO
  buffer[at + 1] = ZERO
  buffer[at + 2] = ZERO + (byte >> 4)
  buffer[at + 3] = '0123456789abcdef'.charCodeAt(byte & 15)
  return at + 4
}
