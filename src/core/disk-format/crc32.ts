import { crc32 as nativeCrc32 } from 'node:zlib'

/** `crc32OfPart` caches the CRC of buffers of at least this many bytes. */
const CACHED_SIZE_MIN = 16 * 1024

/** The CRC-32 polynomial, bit-reversed: in this file, the highest bit is the coefficient of x^0. */
const POLYNOMIAL = 0xedb88320
const X_TO_THE_8 = 1 << 23
const timesX = (remainder: number): number => (remainder >>> 1) ^ (-(remainder & 1) & POLYNOMIAL)

/** Up to this many bytes, such as a key, a loop over `REMAINDERS` is faster than a call of node:zlib. */
const LOOPED_SIZE_MAX = 32
const REMAINDERS = Int32Array.from({ length: 256 }, (_, byte) => times(byte, X_TO_THE_8))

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

const partCrcs = new WeakMap<Uint8Array, number>()

/**
 * `crc32` for a buffer whose bytes never change. The CRC of a large buffer is cached, because it is needed twice: for
 * the checksum of its record, and for that of its extent in a log segment. Without the cache, CRCs were a tenth of the
 * cost of setting a 64 KiB value.
 */
export function crc32OfPart(part: Uint8Array, before = 0): number {
  if (part.length < CACHED_SIZE_MIN) return crc32(part, before)
  return combine(before, { length: part.length, crc: partCrcs.getOrInsertComputed(part, crc32) })
}

interface Tail {
  readonly length: number
  readonly crc: number
}

const verifiedTails = new WeakMap<Uint8Array, Tail>()

/** Spares `crc32OfRecord` the last bytes of a record, whose CRC the disk has just computed. They must not change. */
export function noteVerifiedTail(record: Uint8Array, { length, crc }: Tail): void {
  if (length >= CACHED_SIZE_MIN) verifiedTails.set(record, { length, crc })
}

/** `crc32` from `start` to the end. */
export function crc32OfRecord(record: Uint8Array, before: number, start: number): number {
  const tail = record.length < CACHED_SIZE_MIN ? undefined : verifiedTails.get(record)
  if (tail === undefined || record.length - tail.length < start) return crc32(record, before, start)
  return combine(crc32(record, before, start, record.length - tail.length), tail)
}

/** CRCs are linear: crc(a ‖ b) = crc(a) · x^(bits of b) + crc(b). */
function combine(before: number, { length, crc }: Tail): number {
  let shifted = before
  for (let rest = length, power = X_TO_THE_8; rest > 0 && shifted !== 0; rest >>>= 1, power = times(power, power))
    if (rest & 1) shifted = times(shifted, power)
  return (shifted ^ crc) >>> 0
}

function times(one: number, other: number): number {
  let product = 0
  for (; one !== 0; one <<= 1, other = timesX(other)) product ^= (one >> 31) & other
  return product
}
