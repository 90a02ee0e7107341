import { Buffer, isUtf8 } from 'node:buffer'
import { assert, AssertionError } from './assert.ts'
import type { Bytes } from './bytes.ts'
import { viewOf } from './views.ts'

/**
 * The protobuf wire format (protobuf.dev, "Encoding"), hand-written because protons is several times slower
 * (`docs/internals/measurements.md`, "Protobuf codecs"). Only wire types 0 (varint) and
 * 2 (length-delimited) are used. Unknown fields of types 0, 1, 2 and 5 are skipped, so that newer nodes can add fields.
 */

/**
 * Data from the network or a disk does not match its schema. This is not a bug in this program, so the caller has to
 * handle it.
 */
export class DecodeError extends Error {
  override readonly name = 'DecodeError'
}

/** Returns the result of `decode`, or undefined if it throws a `DecodeError`. */
export function unlessUndecodable<Result>(decode: () => Result): Result | undefined {
  try {
    return decode()
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    return undefined
  }
}

/** The greatest field number of the wire format. */
const FIELD_MAX = 0x1fffffff
/** Bytes of the longest valid varint: a 64-bit number with its top bit set. */
const VARINT_SIZE_BYTES_MAX = 10
/**
 * Size of the longest varint that `Writer` produces. The greatest value, 2^53 - 1, takes eight bytes, at seven bits per
 * byte.
 */
const VARINT_WRITTEN_SIZE_BYTES_MAX = 8

/**
 * The place value of a varint's eighth byte. `Reader.varint` rejects a ninth byte, because numbers up to 2^53 - 1 need
 * at most eight.
 */
const SCALE_MAX = 2 ** 49

const WIRE_VARINT = 0
const WIRE_FIXED64 = 1
const WIRE_BYTES = 2
const WIRE_FIXED32 = 5

/** Bytes that `value`, a non-negative safe integer, takes as a varint: 1 to 8. */
export function varintSizeBytes(value: number): number {
  let size = 1
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size++
  return size
}

/** A value that the writer has not copied, and the position `at` in the writer's buffer where it belongs. */
interface Reference {
  at: number
  readonly value: Uint8Array
}

const referencesAfter = (references: readonly Reference[], position: number): Reference[] =>
  references.slice(references.findLastIndex(({ at }) => at <= position) + 1)

/** Appends fields to one growing buffer. */
export class Writer {
  #buffer: Buffer
  #length = 0
  readonly #referencedBytesMin: number | undefined
  /**
   * The large values that the writer refers to instead of copying them into its buffer, in the order in which they were
   * written.
   */
  #references: Reference[] | undefined
  #referencedBytes = 0

  /**
   * @param capacity initial size in bytes; a good estimate saves copies when the buffer grows
   * @param referencedBytesMin if given, `bytes` does not copy values of this size or more, and the result has to be
   * taken with `finishParts`
   */
  constructor(capacity = 256, referencedBytesMin?: number) {
    this.#buffer = Buffer.allocUnsafe(capacity)
    this.#referencedBytesMin = referencedBytesMin
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#length + this.#referencedBytes
  }

  #reserve(size: number): void {
    const needed = this.#length + size
    if (needed <= this.#buffer.length) return
    const grown = Buffer.allocUnsafe(Math.max(needed, this.#buffer.length * 2))
    this.#buffer.copy(grown, 0, 0, this.#length)
    this.#buffer = grown
  }

  /** A varint without a tag; `value` is a non-negative safe integer. It calls nothing, since every field needs it. */
  varint(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0)
      throw new AssertionError('a varint must be a safe non-negative integer')
    let at = this.#length
    if (at + VARINT_WRITTEN_SIZE_BYTES_MAX > this.#buffer.length) this.#reserve(VARINT_WRITTEN_SIZE_BYTES_MAX)
    const buffer = this.#buffer
    while (value >= 0x80) {
      buffer[at++] = (value & 0x7f) | 0x80 // `&` keeps the low 32 bits of any safe integer
      value = value < 0x80000000 ? value >>> 7 : Math.floor(value / 0x80)
    }
    buffer[at++] = value
    this.#length = at
    return this
  }

  #tag(field: number, wireType: number): void {
    if (field >= 1 && field < 16 && this.#length < this.#buffer.length)
      this.#buffer[this.#length++] = (field << 3) | wireType
    else {
      assert(field >= 1 && field <= FIELD_MAX, 'a field number must be 1 to 2^29 - 1')
      this.varint(field * 8 + wireType)
    }
  }

  /**
   * Writes the tag and the length of a length-delimited field, and claims the next `claimedSize` bytes.
   * @returns their position in the buffer, which may be a new one
   */
  #delimit(field: number, size: number, claimedSize = size): number {
    const at = this.#length
    // Most fields have a tag and a length of one byte each, and need only one check of the capacity.
    if (field >= 1 && field < 16 && (size & 0x7f) === size && at + 2 + claimedSize <= this.#buffer.length) {
      this.#buffer[at] = (field << 3) | WIRE_BYTES
      this.#buffer[at + 1] = size
      this.#length = at + 2
    } else {
      this.#tag(field, WIRE_BYTES)
      this.varint(size).#reserve(claimedSize)
    }
    this.#length += claimedSize
    return this.#length - claimedSize
  }

  raw(bytes: Uint8Array): this {
    this.#reserve(bytes.length)
    this.#buffer.set(bytes, this.#length)
    this.#length += bytes.length
    return this
  }

  /**
   * A varint field. Unlike in proto3's default encoding, zero is written too, because decoders check which fields are
   * present.
   */
  uint(field: number, value: number): this {
    const at = this.#length
    // Most fields have a tag and a value of one byte each.
    if (field >= 1 && field < 16 && (value & 0x7f) === value && at + 2 <= this.#buffer.length) {
      this.#buffer[at] = (field << 3) | WIRE_VARINT
      this.#buffer[at + 1] = value
      this.#length = at + 2
      return this
    }
    this.#tag(field, WIRE_VARINT)
    return this.varint(value)
  }

  bool(field: number, value: boolean): this {
    return this.uint(field, value ? 1 : 0)
  }

  bytes(field: number, value: Uint8Array): this {
    const isCopied = this.#referencedBytesMin === undefined || value.length < this.#referencedBytesMin
    const at = this.#delimit(field, value.length, isCopied ? value.length : 0)
    if (isCopied) this.#buffer.set(value, at)
    else {
      this.#references ??= []
      this.#references.push({ at, value })
      this.#referencedBytes += value.length
    }
    return this
  }

  /** A length-delimited field of UTF-8; an unpaired surrogate becomes U+FFFD. */
  string(field: number, value: string): this {
    const at = this.#delimit(field, Buffer.byteLength(value))
    this.#buffer.write(value, at, 'utf8')
    return this
  }

  /** Writes a length-delimited bytes field from a Latin-1 string (one character per byte). */
  latin1(field: number, value: string): this {
    const at = this.#delimit(field, value.length)
    writeLatin1(this.#buffer, value, at)
    return this
  }

  /** A length-delimited sub-message, written by `write`. */
  message(field: number, write: (writer: Writer) => void): this {
    const begun = this.begin(field)
    write(this)
    return this.end(begun)
  }

  /**
   * Begins a length-delimited sub-message without a closure: write its fields, then pass the returned number to `end`.
   * A message that begins inside another message must end before the outer message.
   * @param sizeGuess the expected size of the message in bytes. It decides how many bytes are reserved for the
   * message's length prefix, a varint. If the actual size needs a longer or shorter prefix, `end` has to move the
   * message
   */
  begin(field: number, sizeGuess = 0): number {
    const lengthSize = varintSizeBytes(sizeGuess)
    return (this.#delimit(field, Math.floor(sizeGuess), 0) - lengthSize) * 8 + lengthSize - 1
  }

  /** Ends the sub-message for which `begin` returned this number. */
  end(begun: number): this {
    const lengthAt = Math.floor(begun / 8)
    const start = lengthAt + (begun & 7) + 1
    const copiedSize = this.#length - start
    assert(copiedSize >= 0, 'a sub-message must end after it began')
    const references = this.#references === undefined ? undefined : referencesAfter(this.#references, start)
    const size = references?.reduce((sum, { value }) => sum + value.length, copiedSize) ?? copiedSize
    const movedStart = lengthAt + varintSizeBytes(size)
    if (movedStart !== start) {
      if (movedStart > start) this.#reserve(movedStart - start)
      this.#buffer.copyWithin(movedStart, start, this.#length)
      if (references !== undefined) for (const reference of references) reference.at += movedStart - start
    }
    let at = lengthAt
    let rest = size
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.#buffer[at++] = (rest % 0x80) | 0x80
    this.#buffer[at] = rest
    this.#length = movedStart + copiedSize
    return this
  }

  /** Returns the written bytes as a view of the writer's buffer, so nothing may be written afterwards. */
  finish(): Buffer {
    assert(this.#references === undefined, 'a writer that refers to values ends with finishParts')
    return this.#view(this.#length)
  }

  #view(length: number): Buffer {
    return viewOf(this.#buffer.buffer, this.#buffer.byteOffset, length)
  }

  /**
   * Returns the encoded bytes, like `finish`. But large values that the writer only refers to are not copied: they
   * become separate parts of the result, and must not be changed while it is in use.
   * @param length an earlier value of `length`, taken between two top-level fields, to leave out all later fields
   */
  finishParts(length = this.length): Bytes {
    if (this.#references === undefined) return this.#view(length)
    const parts: Uint8Array[] = []
    let start = 0
    let end = length
    for (const { at, value } of this.#references) {
      if (at >= end) break
      parts.push(this.#buffer.subarray(start, at), value)
      start = at
      end -= value.length
    }
    if (start < end) parts.push(this.#buffer.subarray(start, end))
    return { parts, length }
  }
}

/**
 * Reads the fields of one message. Every length is checked against the remaining bytes before anything is allocated.
 */
export class Reader {
  readonly #bytes: Uint8Array
  #at: number
  readonly #end: number
  #wireType = WIRE_VARINT
  /**
   * The cached `ArrayBuffer` behind `#bytes`, if that is a `Buffer`. Shared with the readers of sub-messages (see
   * `viewOf`).
   */
  #memory: ArrayBufferLike | undefined

  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.#bytes = bytes
    this.#at = start
    this.#end = end
  }

  /** The next field's number, or 0 at the end. Read or `skip()` its value before the next call. */
  field(): number {
    if (this.#at >= this.#end) return 0
    const tag = this.#bytes[this.#at]! < 0x80 ? this.#bytes[this.#at++]! : this.varint()
    const field = tag < 0x80 ? tag >>> 3 : Math.floor(tag / 8)
    if (field === 0 || field > FIELD_MAX) throw new DecodeError(`field number ${field}`)
    this.#wireType = tag & 7
    return field
  }

  get remaining(): number {
    return this.#end - this.#at
  }

  /** A varint without a tag. @throws {DecodeError} if it is above 2^53 - 1 */
  varint(): number {
    const bytes = this.#bytes
    const end = this.#end
    let at = this.#at
    if (at >= end) throw new DecodeError('truncated varint')
    let byte = bytes[at++]!
    if (byte < 0x80) {
      this.#at = at
      return byte
    }
    let value = byte & 0x7f
    let scale = 0x80
    while (byte >= 0x80) {
      if (at >= end) throw new DecodeError('truncated varint')
      byte = bytes[at++]!
      value += (byte & 0x7f) * scale
      if (scale > SCALE_MAX || value > Number.MAX_SAFE_INTEGER) throw new DecodeError('varint beyond 2^53 - 1')
      scale *= 0x80
    }
    this.#at = at
    return value
  }

  uint(): number {
    if (this.#wireType !== WIRE_VARINT) throw new DecodeError(`expected a varint, wire type ${this.#wireType}`)
    return this.#at < this.#end && this.#bytes[this.#at]! < 0x80 ? this.#bytes[this.#at++]! : this.varint()
  }

  /** Reads a boolean. Any varint except 0 is true, as in every protobuf reader. */
  bool(): boolean {
    return this.uint() !== 0
  }

  /** Skips a length-delimited value after checking its length. Returns the position of its first byte. */
  #span(sizeMax: number): number {
    if (this.#wireType !== WIRE_BYTES) throw new DecodeError(`expected bytes, wire type ${this.#wireType}`)
    const size = this.varint()
    const start = this.#at
    if (size > this.#end - start) throw new DecodeError(`length ${size} beyond the ${this.#end - start} bytes left`)
    if (size > sizeMax) throw new DecodeError(`${size} bytes, at most ${sizeMax} allowed`)
    this.#at = start + size
    return start
  }

  /** Returns a view of the input buffer, not a copy. Copy the bytes if they must outlive that buffer. */
  bytes(sizeMax = Number.MAX_SAFE_INTEGER): Uint8Array {
    const start = this.#span(sizeMax)
    return this.#memory === undefined
      ? this.#bytes.subarray(start, this.#at)
      : viewOf(this.#memory, this.#bytes.byteOffset + start, this.#at - start)
  }

  /**
   * Like `bytes`, but checks that the bytes are valid UTF-8. Use it for text that is only compared and stored, and so
   * need not be decoded.
   */
  utf8(sizeMax: number): Uint8Array {
    const bytes = this.bytes(sizeMax)
    if (!isText(bytes)) throw new DecodeError('malformed UTF-8')
    return bytes
  }

  /** @throws {DecodeError} if the text is not valid UTF-8 */
  string(sizeMax: number): string {
    return decodeUtf8(this.bytes(sizeMax))
  }

  /** Reads a bytes field as a Latin-1 string: one character per byte. */
  latin1(): string {
    const start = this.#span(Number.MAX_SAFE_INTEGER)
    const bytes = this.#bytes
    return (Buffer.isBuffer(bytes) ? bytes : viewOf(bytes.buffer, bytes.byteOffset, bytes.length)).toString(
      'latin1',
      start,
      this.#at
    )
  }

  /** Reads the length of a nested message, and returns a reader for that message's fields. */
  message(): Reader {
    const start = this.#span(Number.MAX_SAFE_INTEGER)
    const inner = new Reader(this.#bytes, start, this.#at)
    inner.#memory = this.#memory ??= Buffer.isBuffer(this.#bytes) ? this.#bytes.buffer : undefined
    return inner
  }

  /** Skips the value of a field that this version does not know. */
  skip(): void {
    switch (this.#wireType) {
      case WIRE_VARINT:
        this.#skipVarint()
        return
      case WIRE_FIXED64:
        this.advance(8)
        return
      case WIRE_BYTES:
        this.#span(Number.MAX_SAFE_INTEGER)
        return
      case WIRE_FIXED32:
        this.advance(4)
        return
      default:
        throw new DecodeError(`unknown wire type ${this.#wireType}`)
    }
  }

  /**
   * Skips a varint. Accepts larger numbers than `varint` does, because the unknown field of a newer version may hold
   * any 64-bit number.
   */
  #skipVarint(): void {
    for (let size = 1; size <= VARINT_SIZE_BYTES_MAX; size++) {
      if (this.#at >= this.#end) throw new DecodeError('truncated varint')
      if (this.#bytes[this.#at++]! < 0x80) return
    }
    throw new DecodeError(`varint longer than ${VARINT_SIZE_BYTES_MAX} bytes`)
  }

  /** Skips `size` bytes. */
  advance(size: number): void {
    if (size > this.#end - this.#at) throw new DecodeError('truncated field')
    this.#at += size
  }
}

export const isText = (bytes: Uint8Array): boolean => isShortAscii(bytes) || isUtf8(bytes)

/** Up to this many bytes are checked in a loop, which saves the call into C++ that `isUtf8` makes. */
const SHORT_TEXT_SIZE_BYTES_MAX = 64

function isShortAscii(bytes: Uint8Array): boolean {
  if (bytes.length > SHORT_TEXT_SIZE_BYTES_MAX) return false
  for (let at = 0; at < bytes.length; at++) if (bytes[at]! >= 0x80) return false
  return true
}

const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Decodes UTF-8 text. @throws {DecodeError} if it is malformed */
export function decodeUtf8(bytes: Uint8Array): string {
  try {
    return strictUtf8.decode(bytes)
  } catch (cause) {
    throw new DecodeError('malformed UTF-8', { cause })
  }
}

/** Up to this length, a loop copies a string faster than a call into Node.js does. */
const SHORT_STRING_BYTES = 48

/** Copies a string with one character for each byte. `target` must have room for it. */
export function writeLatin1(target: Buffer, text: string, offset: number): void {
  if (text.length > SHORT_STRING_BYTES) target.write(text, offset, 'latin1')
  else for (let at = 0; at < text.length; at++) target[offset + at] = text.charCodeAt(at)
}
