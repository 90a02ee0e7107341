/**
 * The format of LevelDB's write-ahead logs (https://github.com/google/leveldb/blob/main/doc/log_format.md). A batch is
 * stored as one record of type `full`, or as a `first`, any number of `middle` and a `last` record.
 */
const BLOCK_BYTES = 32 * 1024
const HEADER_BYTES = 7
const FULL = 1
const FIRST = 2
const LAST = 4

/**
 * Whether a damaged record is followed by another batch. If so, data is lost: each batch is durable before the next one
 * is written, so the damaged batch must once have been complete. A damaged record at the very end does not prove a
 * loss, because its batch may never have been completed.
 * @param logs in the order in which they were written
 */
export function isBatchMissing(logs: readonly Buffer[]): boolean {
  let isDamaged = false
  for (const log of logs) {
    for (let block = 0; block < log.length; block += BLOCK_BYTES) {
      const end = Math.min(block + BLOCK_BYTES, log.length)
      for (let at = block; at + HEADER_BYTES <= end;) {
        const checksum = log.readUInt32LE(at)
        const next = at + HEADER_BYTES + log.readUInt16LE(at + 4)
        const type = log[at + 6] as number
        if (type === 0 && next === at + HEADER_BYTES) break // space that was never written to
        if (type > LAST || next > end || maskedCrc32c(log.subarray(at + 6, next)) !== checksum) {
          isDamaged = true
          break // the position of the next record in this block is unknown
        }
        if (isDamaged && (type === FULL || type === FIRST)) return true
        at = next
      }
    }
  }
  return false
}

const TABLE = Uint32Array.from({ length: 256 }, (_none, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0)
  return crc
})

/** CRC-32C, rotated and offset as LevelDB stores it. */
function maskedCrc32c(bytes: Uint8Array): number {
  let crc = 0xffffffff
  for (const byte of bytes) crc = (crc >>> 8) ^ (TABLE[(crc ^ byte) & 0xff] as number)
  crc = ~crc >>> 0
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}
