import { crc32 as nativeCrc32 } from 'node:zlib'
import { VALUE_PAGE_BYTES } from '../../base/index.ts'

/** The CRC-32 polynomial, bit-reversed: in this file, the highest bit is the coefficient of x^0. */
const POLYNOMIAL = 0xedb88320
const X_TO_THE_8 = 1 << 23
const timesX = (remainder: number): number => (remainder >>> 1) ^ (-(remainder & 1) & POLYNOMIAL)

/** Up to this many bytes, such as a key, a loop over `REMAINDERS` is faster than a call of node:zlib. */
const LOOPED_SIZE_MAX = 32
const REMAINDERS = Int32Array.from({ length: 256 }, (_, byte) => times(byte, X_TO_THE_8))
const PAGE_SHIFT = shiftOf(VALUE_PAGE_BYTES)

/**
 * CRC-32 (ISO-HDLC, as in zlib and gzip) of `bytes[start … end)`, an unsigned 32-bit integer. It detects every
 * single-bit error and every burst error of up to 32 bits, but not deliberate changes.
 * @param before the CRC of earlier bytes, so that the CRC of two buffers can be computed without concatenating them
 */
export function crc32(bytes: Uint8Array, before = 0, start = 0, end = bytes.length): number {
  if (end - start > LOOPED_SIZE_MAX)
    return nativeCrc32(end - start === bytes.length ? bytes : bytes.subarray(start, end), before)
  let crc = ~before
  for (let at = start; at < end && at < bytes.length; at++) crc = (crc >>> 8) ^ REMAINDERS[(crc ^ bytes[at]!) & 0xff]!
  return ~crc >>> 0
}

const pageCrcs = new WeakMap<Uint8Array, readonly number[]>()

/**
 * The CRC of each page of a buffer whose bytes never change. They are cached, because they are needed twice: for the
 * checksum of its record, and for those of its extents in a log segment. Without the cache, CRCs were a tenth of the
 * cost of setting a 64 KiB value.
 */
export function crc32OfPages(part: Uint8Array, pageBytes = VALUE_PAGE_BYTES): readonly number[] {
  const compute = (): number[] =>
    Array.from({ length: Math.ceil(part.length / pageBytes) }, (_, page) =>
      crc32(part, 0, page * pageBytes, Math.min(part.length, (page + 1) * pageBytes))
    )
  return pageBytes === VALUE_PAGE_BYTES ? pageCrcs.getOrInsertComputed(part, compute) : compute()
}

/** `crc32` for a buffer whose bytes never change. */
export function crc32OfPart(part: Uint8Array, before = 0): number {
  if (part.length < VALUE_PAGE_BYTES) return crc32(part, before)
  return crc32OfPages(part).reduce(
    (sum, crc, page) =>
      combineCrcs(sum, { crc, length: Math.min(VALUE_PAGE_BYTES, part.length - page * VALUE_PAGE_BYTES) }),
    before
  )
}

/** The length and the CRC of some bytes. */
export interface Digest {
  readonly length: number
  readonly crc: number
}

const verifiedTails = new WeakMap<Uint8Array, Digest>()

/** Spares `crc32OfRecord` the last bytes of a record, whose CRC the disk has just computed. They must not change. */
export function noteVerifiedTail(record: Uint8Array, { length, crc }: Digest): void {
  if (length > VALUE_PAGE_BYTES) verifiedTails.set(record, { length, crc })
}

/** `crc32` from `start` to the end. */
export function crc32OfRecord(record: Uint8Array, before: number, start: number): number {
  const tail = record.length < VALUE_PAGE_BYTES ? undefined : verifiedTails.get(record)
  if (tail === undefined || record.length - tail.length < start) return crc32(record, before, start)
  return combineCrcs(crc32(record, before, start, record.length - tail.length), tail)
}

/** The CRC of two runs of bytes, one after the other. CRCs are linear: crc(a ‖ b) = crc(a) · x^(bits of b) + crc(b). */
export function combineCrcs(before: number, { length, crc }: Digest): number {
  return before === 0 ? crc : (times(before, length === VALUE_PAGE_BYTES ? PAGE_SHIFT : shiftOf(length)) ^ crc) >>> 0
}

/** x^(8 · length) */
function shiftOf(length: number): number {
  let shift = 1 << 31
  for (let rest = length, power = X_TO_THE_8; rest > 0; rest >>>= 1, power = times(power, power))
    if (rest & 1) shift = times(shift, power)
  return shift
}

function times(one: number, other: number): number {
  let product = 0
  for (; one !== 0; one <<= 1, other = timesX(other)) product ^= (one >> 31) & other
  return product
}
