/** CRC-32C, the checksum of LevelDB's files. */
import * as zlib from 'node:zlib'

/** `@types/node` does not declare this function yet. */
export const { crc32c } = zlib as typeof zlib & { crc32c: (bytes: Uint8Array) => number }

const POLYNOMIAL = 0x82f63b78
const MASK_DELTA = 0xa282ead8

const shiftBit = (crc: number): number => ((crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0)) >>> 0

/** Masks a CRC as LevelDB does before storing it: a rotation plus a constant. */
export const maskCrc = (crc: number): number => (((crc >>> 15) | (crc << 17)) + MASK_DELTA) >>> 0

/**
 * Locates a single flipped bit from a checksum mismatch. Below 256 MiB, every one-bit error gives a distinct mismatch,
 * which no two-bit error gives. Other damage to n bytes is mistaken for one flipped bit with a chance of n in 2^29.
 * @param checked bytes that are followed by their masked checksum
 * @returns the bit's position, counted from the lowest bit of the first byte, or undefined if no single bit explains it
 */
export function findFlippedBit(checked: Buffer): number | undefined {
  const sizeBytes = checked.length - 4
  const [actual, stored] = [crc32c(checked.subarray(0, sizeBytes)), checked.readUInt32LE(sizeBytes)]
  const inChecksum = maskCrc(actual) ^ stored
  if ((inChecksum & (inChecksum - 1)) === 0) return 8 * sizeBytes + 31 - Math.clz32(inChecksum)
  const rotated = (stored - MASK_DELTA) >>> 0
  const change = (actual ^ ((rotated >>> 17) | (rotated << 15))) >>> 0
  for (let bit = 8 * sizeBytes - 1, effect = POLYNOMIAL; bit >= 0; bit--, effect = shiftBit(effect))
    if (effect === change) return bit
  return undefined
}
