import { crc32 as nativeCrc32 } from 'node:zlib'

/** From this input size on, zlib's CRC is faster than the table below. On Node 20 they break even at 64 bytes: zlib takes 80 ns, the table 81. */
const NATIVE_SIZE_MIN = 64

const TABLE = new Int32Array(256).map((_, byte) => {
  let remainder = byte
  for (let bit = 0; bit < 8; bit++) remainder = remainder & 1 ? (remainder >>> 1) ^ 0xedb88320 : remainder >>> 1
  return remainder
})

/**
 * CRC-32 (ISO-HDLC, as in zlib and gzip) of `bytes[start … end)`, an unsigned 32-bit integer. It detects every single-bit error and every burst
 * error of up to 32 bits, but not deliberate changes.
 * @param before the CRC of earlier bytes, so that the CRC of two buffers can be computed without joining them
 */
export function crc32 (bytes: Uint8Array, before = 0, start = 0, end = bytes.length): number {
  if (end - start >= NATIVE_SIZE_MIN) return nativeCrc32(bytes.subarray(start, end), before)
  let crc = ~before
  for (let at = start; at < end; at++) crc = (TABLE[(crc ^ (bytes[at] as number)) & 0xff] as number) ^ (crc >>> 8)
  return ~crc >>> 0
}
