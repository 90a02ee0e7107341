/** The format of LevelDB's tables (https://github.com/google/leveldb/blob/main/doc/table_format.md). */
import { DecodeError } from '../../base/index.js'
import { crc32c, maskCrc, findFlippedBit } from './crc32c.js'
import { FormatReader } from './format-reader.js'

const FOOTER_BYTES = 48
const MAGIC = Buffer.from('57fb808b247547db', 'hex')
/** Each block is followed by its kind of compression and a checksum. */
const TRAILER_BYTES = 5
const SNAPPY = 1

/**
 * Verifies the checksums of all blocks of a table. A block with a single flipped bit is corrected in place, in `file`.
 * @param corrected called with the offset of each byte that was changed
 * @returns a generator that yields each block's size in bytes after checking that block
 * @throws {DecodeError} while iterating, if there is any other damage
 */
export function* checkTable(file: Buffer, corrected: (offset: number) => void): Generator<number, void, undefined> {
  if (!file.subarray(-MAGIC.length).equals(MAGIC)) throw new DecodeError('its footer is damaged')
  const readVerifiedBlock = (handle: FormatReader): Buffer => {
    const [offset, sizeBytes] = [handle.varint(), handle.varint()]
    if (offset + sizeBytes + TRAILER_BYTES > file.length) throw new DecodeError('its footer is damaged')
    const block = file.subarray(offset, offset + sizeBytes + TRAILER_BYTES)
    if (maskCrc(crc32c(block.subarray(0, -4))) === block.readUInt32LE(block.length - 4)) return block
    const bit = findFlippedBit(block)
    if (bit === undefined) throw new DecodeError(`the ${block.length} bytes from ${offset} on have a wrong checksum`)
    block[bit >>> 3] = block[bit >>> 3]! ^ (1 << (bit & 7))
    corrected(offset + (bit >>> 3))
    return block
  }
  const footer = new FormatReader(file.subarray(-FOOTER_BYTES))
  // The metaindex block lists the filter block, and the index block lists the data blocks.
  for (const index of [readVerifiedBlock(footer), readVerifiedBlock(footer)]) {
    const stored = index.subarray(0, -TRAILER_BYTES)
    const entries = index[stored.length] === SNAPPY ? decompressSnappy(stored) : stored
    const restartsBytes = 4 * (1 + entries.readUInt32LE(entries.length - 4))
    for (const reader = new FormatReader(entries.subarray(0, -restartsBytes)); reader.hasMore;) {
      const [, keyBytes, valueBytes] = [reader.varint(), reader.varint(), reader.varint()]
      reader.take(keyBytes)
      yield readVerifiedBlock(new FormatReader(reader.take(valueBytes))).length
    }
  }
}

/**
 * Decompresses a Snappy block. Only for bytes whose checksum is correct
 * (https://github.com/google/snappy/blob/main/format_description.txt).
 */
function decompressSnappy(compressed: Buffer): Buffer {
  const reader = new FormatReader(compressed)
  const bytes = Buffer.alloc(reader.varint())
  for (let at = 0; reader.hasMore;) {
    const tag = reader.fixed(1)
    const [kind, upper] = [tag & 3, tag >>> 2]
    if (kind === 0) at += reader.take(1 + (upper < 60 ? upper : reader.fixed(upper - 59))).copy(bytes, at)
    else {
      const distance = kind === 1 ? ((upper >>> 3) << 8) | reader.fixed(1) : reader.fixed(kind === 2 ? 2 : 4)
      for (const end = at + (kind === 1 ? 4 + (upper & 7) : 1 + upper); at < end; at++)
        bytes[at] = bytes[at - distance]!
    }
  }
  return bytes
}
