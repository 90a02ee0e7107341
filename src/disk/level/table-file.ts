/** The format of LevelDB's tables (https://github.com/google/leveldb/blob/main/doc/table_format.md). */
import { isDeepStrictEqual } from 'node:util'
import { DecodeError, orElse } from '../../base/index.ts'
import { crc32c, maskCrc, findFlippedBit } from './crc32c.ts'
import { FormatReader } from './format-reader.ts'

export const FOOTER_BYTES = 48
/** Each key ends with its sequence number and its kind: a value or a deletion. */
export const TAG_BYTES = 8
const MAGIC = Buffer.from('57fb808b247547db', 'hex')
/** Each block is followed by its kind of compression and a checksum. Here, a block includes that trailer. */
const TRAILER_BYTES = 5
const SNAPPY = 1

/** Reads where a block is in a file of `fileBytes`. @throws {DecodeError} */
export function readHandle(reader: FormatReader, fileBytes: number): [offset: number, sizeBytes: number] {
  const [offset, sizeBytes] = [reader.varint(), reader.varint() + TRAILER_BYTES]
  if (offset + sizeBytes > fileBytes) throw new DecodeError('its footer is damaged')
  return [offset, sizeBytes]
}

export const isIntact = (block: Buffer): boolean =>
  block.length >= TRAILER_BYTES && maskCrc(crc32c(block.subarray(0, -4))) === block.readUInt32LE(block.length - 4)

export function contentsOf(block: Buffer): Buffer {
  const stored = block.subarray(0, -TRAILER_BYTES)
  return block[stored.length] === SNAPPY ? decompressSnappy(stored) : stored
}

/** The entries of a block. Each key is the first `sharedBytes` of the key before, followed by `suffix`. */
export function* entriesOf(contents: Buffer): Generator<{ sharedBytes: number; suffix: Buffer; value: Buffer }> {
  const restartsBytes = 4 * (1 + contents.readUInt32LE(contents.length - 4))
  for (const reader = new FormatReader(contents.subarray(0, -restartsBytes)); reader.hasMore;) {
    const [sharedBytes, suffixBytes, valueBytes] = [reader.varint(), reader.varint(), reader.varint()]
    yield { sharedBytes, suffix: reader.take(suffixBytes), value: reader.take(valueBytes) }
  }
}

export function keysOf(block: Buffer): string[] {
  let key = ''
  return Array.from(
    entriesOf(contentsOf(block)),
    (entry) => (key = key.slice(0, entry.sharedBytes) + entry.suffix.toString('latin1'))
  )
}

/**
 * Corrects a block's single wrong bit in place. If only a value had it, the record's checksum reveals it too.
 * @returns the position of the changed byte, and whether the block had the right keys
 * @throws {DecodeError} if the damage is worse
 */
export function correctBit(block: Buffer): { readonly at: number; readonly keepsKeys: boolean } {
  const bit = block.length < TRAILER_BYTES ? undefined : findFlippedBit(block)
  if (bit === undefined) throw new DecodeError(`a block of ${block.length} bytes has a wrong checksum`)
  const [at, damaged] = [bit >>> 3, Buffer.from(block)]
  block[at] = block[at]! ^ (1 << (bit & 7))
  // The damaged block may be impossible to decode.
  return { at, keepsKeys: orElse(false, () => isDeepStrictEqual(keysOf(damaged), keysOf(block))) }
}

/**
 * Verifies the checksums of all blocks of a table. A block with a single flipped bit is corrected in place, in `file`.
 * @param corrected called with the offset of each byte that was changed, and whether a compaction has still seen all
 * keys
 * @returns a generator that yields each block's size in bytes after checking that block
 * @throws {DecodeError} while iterating, if there is any other damage
 */
export function* checkTable(
  file: Buffer,
  corrected: (offset: number, keepsKeys: boolean) => void
): Generator<number, void, undefined> {
  if (!file.subarray(-MAGIC.length).equals(MAGIC)) throw new DecodeError('its footer is damaged')
  const readVerifiedBlock = (handle: FormatReader, kind: 'meta' | 'index' | 'data'): Buffer => {
    const [offset, sizeBytes] = readHandle(handle, file.length)
    const block = file.subarray(offset, offset + sizeBytes)
    if (isIntact(block)) return block
    const { at, keepsKeys } = correctBit(block)
    corrected(offset + at, kind === 'meta' || (kind === 'data' && keepsKeys))
    return block
  }
  const footer = new FormatReader(file.subarray(-FOOTER_BYTES))
  // The metaindex block lists the filter block, and the index block lists the data blocks.
  for (const isMeta of [true, false])
    for (const { value } of entriesOf(contentsOf(readVerifiedBlock(footer, isMeta ? 'meta' : 'index'))))
      yield readVerifiedBlock(new FormatReader(value), isMeta ? 'meta' : 'data').length
}

/**
 * Decompresses a Snappy block (https://github.com/google/snappy/blob/main/format_description.txt).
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
