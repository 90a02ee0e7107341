/** References: the database stores one in place of a value whose bytes are in segments. */
import { Reader } from '../../base/index.js'
import { decodeWithChecksum, encodeWithChecksum } from '../../core/disk-format/index.js'
import type { Damage, DiskEntry, ValueHead } from '../../ports/index.js'
import { attempt, decodeOrCorrupt } from './errors.js'

/** A position in the log. Segments are numbered from 1, and no number is used twice. */
export interface Position {
  readonly segment: number
  readonly offset: number
}

export const isBefore = (one: Position, other: Position): boolean =>
  (one.segment - other.segment || one.offset - other.offset) < 0

/** Consecutive bytes of a segment, and their CRC-32. */
export interface Extent extends Position {
  readonly length: number
  readonly crc: number
}

/** A part of a value: its bytes, or where they are. */
export type Piece = Uint8Array | Extent

export const isExtent = (piece: Piece): piece is Extent => !(piece instanceof Uint8Array)
export const sizeOf = (pieces: readonly Piece[]): number => pieces.reduce((sum, { length }) => sum + length, 0)

/**
 * A reference is checksum(4), `MARK`, then the chunks. Other records have a format byte or a protobuf tag after their
 * checksum, and `MARK` is neither. So other values need no mark. A value that has the mark by chance is stored as a
 * reference, however small it is.
 */
const MARK = 0x7f
const MARK_AT = 4

export const isReference = (stored: Uint8Array): boolean => stored.length > MARK_AT && stored[MARK_AT] === MARK

export const encodeReference = (key: Uint8Array, pieces: readonly Piece[]): Buffer =>
  encodeWithChecksum(key, (writer) => {
    writer.varint(MARK)
    for (const piece of pieces) {
      if (isExtent(piece)) writer.uint(2, piece.segment).varint(piece.offset).varint(piece.length).varint(piece.crc)
      else writer.bytes(1, piece)
    }
  })

/** Decodes a stored value into chunks, whether it is a reference or not. @throws {DiskError} */
export function piecesOf({ key, value }: DiskEntry): Piece[] {
  if (!isReference(value)) return [value]
  return decodeOrCorrupt(() => decodeWithChecksum(key, value, readPieces))
}

/** The extents of a reference that was just encoded, or is in a verified record. Skips its own checksum. */
export const trustedExtentsOf = (reference: Uint8Array): Extent[] =>
  readPieces(new Reader(reference.subarray(MARK_AT))).filter(isExtent)

function readPieces(reader: Reader): Piece[] {
  const pieces: Piece[] = []
  reader.varint()
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    pieces.push(
      field === 1
        ? reader.bytes()
        : { segment: reader.uint(), offset: reader.varint(), length: reader.varint(), crc: reader.varint() }
    )
  }
  return pieces
}

/** Like `piecesOf`, but a damaged reference counts as plain bytes. `Loader` reports it. */
function piecesOrBytes(stored: DiskEntry): Piece[] {
  const pieces = attempt(() => piecesOf(stored))
  return Array.isArray(pieces) ? pieces : [stored.value]
}

/** Undefined unless the database has the value's first part, and the rest is in a segment. */
export function headOf(stored: DiskEntry): ValueHead | undefined {
  if (!isReference(stored.value)) return undefined
  const [head, ...rest] = piecesOrBytes(stored)
  return head === undefined || isExtent(head) || rest.length === 0 ? undefined : { head, restBytes: sizeOf(rest) }
}

/** Describes a reference whose value cannot be loaded. */
export function damageOf(stored: DiskEntry, reason: string): Damage {
  const head = headOf(stored)
  return { key: stored.key, reason, ...(head === undefined ? { bytes: stored.value } : { head }) }
}

/** The bytes of an entry's key and value, once the value is loaded. */
export const loadedSizeOf = (entry: DiskEntry): number =>
  entry.key.length + (isReference(entry.value) ? sizeOf(piecesOrBytes(entry)) : entry.value.length)
