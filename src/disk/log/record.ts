/**
 * The format of one batch in a segment: header, extents (the bytes of large values), operations. In the operations,
 * large values are replaced by references, as in the database. The header holds the operations' checksum, and the
 * references hold those of the extents.
 */
import { crc32 } from '../../core/disk-format/index.ts'
import { OperationCursor } from './operations.ts'
import { isBefore } from './reference.ts'
import type { Position } from './reference.ts'

/** The offsets of the header's numbers, which have four bytes each. */
const [SALT, SEGMENT, OFFSET, EXTENTS_BYTES, OPERATIONS_BYTES, IS_LAST, OPERATIONS_CRC, HEADER_CRC] = [
  0, 4, 8, 12, 16, 20, 24, 28
]
export const HEADER_BYTES = 32

export interface LogRecord {
  readonly at: Position
  readonly next: Position
  readonly operations: Buffer
  /** The whole encoded record, as a list of consecutive buffers. */
  readonly parts: readonly Uint8Array[]
}

const after = (segment: number, end: number, isLast: boolean): Position =>
  isLast ? { segment: segment + 1, offset: 0 } : { segment, offset: end }

/**
 * Encodes a log record.
 * @param salt this log's random number. Clients do not know it, so they cannot store a value that looks like a record
 * header
 * @param endsAt the record is the last one of its segment if it reaches this offset
 */
export function encodeRecord(
  salt: number,
  at: Position,
  extents: readonly Uint8Array[],
  operations: Buffer,
  endsAt: number
): LogRecord {
  const extentsBytes = extents.reduce((sum, { length }) => sum + length, 0)
  const end = at.offset + HEADER_BYTES + extentsBytes + operations.length
  const header = Buffer.allocUnsafe(HEADER_BYTES)
  const fields = new DataView(header.buffer, header.byteOffset, HEADER_BYTES)
  fields.setUint32(SALT, salt)
  fields.setUint32(SEGMENT, at.segment)
  fields.setUint32(OFFSET, at.offset)
  fields.setUint32(EXTENTS_BYTES, extentsBytes)
  fields.setUint32(OPERATIONS_BYTES, operations.length)
  fields.setUint32(IS_LAST, Number(end >= endsAt))
  fields.setUint32(OPERATIONS_CRC, crc32(operations))
  fields.setUint32(HEADER_CRC, crc32(header, 0, 0, HEADER_CRC))
  return { at, next: after(at.segment, end, end >= endsAt), operations, parts: [header, ...extents, operations] }
}

/**
 * Returns the log position (segment and offset) that is stored in the record header at `offset` of `file`. Undefined if
 * no intact header of this log is there.
 */
function claimedPosition(salt: number, file: Buffer, offset: number): Position | undefined {
  if (offset + HEADER_BYTES > file.length || file.readUInt32BE(offset + SALT) !== salt) return undefined
  if (file.readUInt32BE(offset + HEADER_CRC) !== crc32(file, 0, offset, offset + HEADER_CRC)) return undefined
  return { segment: file.readUInt32BE(offset + SEGMENT), offset: file.readUInt32BE(offset + OFFSET) }
}

/**
 * Decodes the log record at position `at` of a segment file. Undefined if none is there, or it is incomplete, damaged,
 * misplaced, or left from the file's earlier use.
 * @param wasDurable whether the record is known not to be a torn write. If so, damage in its extents (large values)
 * does not reject the record, and is only reported when those values are read
 */
export function decodeRecord(
  salt: number,
  file: Buffer,
  at: Position,
  wasDurable: () => boolean
): LogRecord | undefined {
  const claimed = claimedPosition(salt, file, at.offset)
  if (claimed === undefined || claimed.segment !== at.segment || claimed.offset !== at.offset) return undefined
  const start = at.offset + HEADER_BYTES + file.readUInt32BE(at.offset + EXTENTS_BYTES)
  const end = start + file.readUInt32BE(at.offset + OPERATIONS_BYTES)
  if (end > file.length || crc32(file, 0, start, end) !== file.readUInt32BE(at.offset + OPERATIONS_CRC))
    return undefined
  const operations = file.subarray(start, end)
  let hasDamagedValue = false
  for (const cursor = new OperationCursor(operations); cursor.next();) {
    const own = cursor.extents.filter(({ segment, offset }) => segment === at.segment && offset > at.offset)
    hasDamagedValue ||= own.some(({ offset, length, crc }) => crc32(file, 0, offset, offset + length) !== crc)
  }
  if (hasDamagedValue && !wasDurable()) return undefined
  return {
    at,
    next: after(at.segment, end, file.readUInt32BE(at.offset + IS_LAST) === 1),
    operations,
    parts: [file.subarray(at.offset, end)]
  }
}

/** Whether the file has, anywhere, the header of a record that was written after the one at `end`. */
export function hasRecordAfter(salt: number, file: Buffer, end: Position): boolean {
  const sought = Buffer.allocUnsafe(4)
  sought.writeUInt32BE(salt)
  for (let offset = file.indexOf(sought); offset >= 0; offset = file.indexOf(sought, offset + 1)) {
    const claimed = claimedPosition(salt, file, offset)
    if (claimed !== undefined && isBefore(end, claimed)) return true
  }
  return false
}

/** Whether `header` is an intact header of the first record of `segment`. The log's salt is not checked. */
export function beginsSegment(header: Buffer, segment: number): boolean {
  const claimed = claimedPosition(header.readUInt32BE(SALT), header, 0)
  return claimed?.segment === segment && claimed.offset === 0
}
