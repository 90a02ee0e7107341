import { crc32 as nativeCrc32 } from 'node:zlib'

/**
 * From this input size on, zlib computes the CRC, which needs a view of the bytes and a call into C++. Both thresholds
 * are estimates.
 */
const NATIVE_SIZE_MIN = 256
/** From this size on, the CRC of a part is cached. */
const REMEMBERED_SIZE_MIN = 16 * 1024

/** Polynomials over GF(2) have the coefficient of x^0 in their highest bit. */
const POLYNOMIAL = 0xedb88320
const X_TO_THE_8 = 1 << 23
const timesX = (remainder: number): number => (remainder >>> 1) ^ (-(remainder & 1) & POLYNOMIAL)

/**
 * Four tables: the remainder of each byte, followed by 0 to 3 zero bytes ("slicing-by-4", Kounavis and Berry, ISCC
 * 2005).
 */
const TABLE = new Int32Array(4 * 256).map((_, at) => {
  let remainder = at & 0xff
  for (let bit = 8 * (1 + (at >> 8)); bit > 0; bit--) remainder = timesX(remainder)
  return remainder
})
const lookUp = (table: number, byte: number): number => TABLE[(table << 8) | (byte & 0xff)] as number

/**
 * CRC-32 (ISO-HDLC, as in zlib and gzip) of `bytes[start … end)`, an unsigned 32-bit integer. It detects every
 * single-bit error and every burst error of up to 32 bits, but not deliberate changes.
 * @param before the CRC of earlier bytes, so that the CRC of two buffers can be computed without joining them
 */
export function crc32(bytes: Uint8Array, before = 0, start = 0, end = bytes.length): number {
  if (end - start >= NATIVE_SIZE_MIN)
    return nativeCrc32(end - start === bytes.length ? bytes : bytes.subarray(start, end), before)
  let crc = ~before
  let at = start
  for (; at + 4 <= end; at += 4) {
    crc =
      lookUp(3, crc ^ (bytes[at] as number)) ^
      lookUp(2, (crc >>> 8) ^ (bytes[at + 1] as number)) ^
      lookUp(1, (crc >>> 16) ^ (bytes[at + 2] as number)) ^
      lookUp(0, (crc >>> 24) ^ (bytes[at + 3] as number))
  }
  for (; at < end; at++) crc = lookUp(0, crc ^ (bytes[at] as number)) ^ (crc >>> 8)
  return ~crc >>> 0
}

const partCrcs = new WeakMap<Uint8Array, number>()

/**
 * `crc32` for bytes that never change. A large part is read only once, although both its record and its extent in a
 * segment have a checksum.
 */
export function crc32OfPart(part: Uint8Array, before = 0): number {
  if (part.length < REMEMBERED_SIZE_MIN) return crc32(part, before)
  const own = partCrcs.get(part) ?? crc32(part)
  partCrcs.set(part, own)
  // CRCs are linear: crc(a ‖ b) = crc(a) · x^(bits of b) + crc(b).
  let shifted = before
  for (let rest = part.length, power = X_TO_THE_8; rest > 0 && shifted !== 0; rest >>>= 1, power = times(power, power))
    if (rest & 1) shifted = times(shifted, power)
  return (shifted ^ own) >>> 0
}

function times(one: number, other: number): number {
  let product = 0
  for (; one !== 0; one <<= 1, other = timesX(other)) product ^= (one >> 31) & other
  return product
}
