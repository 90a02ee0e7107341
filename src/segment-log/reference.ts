/** What the database has in place of a value whose bytes are in segments. */
import { DecodeError } from '../base/index.js'
import { crc32, decodeWithChecksum, describeKey, encodeWithChecksum } from '../disk-format/index.js'
import { DiskError } from '../ports/index.js'
import type { DiskEntry, SegmentFiles, SegmentRead } from '../ports/index.js'

/** A place in the log. Segments are numbered from 1, and no number is used twice. */
export interface Position {
  readonly segment: number
  readonly offset: number
}

export const isBefore = (one: Position, other: Position): boolean => (one.segment - other.segment || one.offset - other.offset) < 0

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
 * A reference is checksum(4) ‖ `MARK` ‖ pieces. Other records have a format byte or a protobuf tag after their checksum, and this is neither. So
 * the records of earlier versions need no conversion. A value that has the mark by chance is stored as a reference, however small it is.
 */
const MARK = 0x7f
const MARK_AT = 4

export const isReference = (stored: Uint8Array): boolean => stored.length > MARK_AT && stored[MARK_AT] === MARK

export const encodeReference = (key: Uint8Array, pieces: readonly Piece[]): Buffer => encodeWithChecksum(key, (writer) => {
  writer.varint(MARK)
  for (const piece of pieces) {
    if (isExtent(piece)) writer.uint(2, piece.segment).varint(piece.offset).varint(piece.length).varint(piece.crc)
    else writer.bytes(1, piece)
  }
})

/** The pieces of a value as the database has it, whether it is a reference or not. @throws {DiskError} */
export function piecesOf ({ key, value }: DiskEntry): Piece[] {
  if (!isReference(value)) return [value]
  return decodeOrCorrupt(() => decodeWithChecksum(key, value, (reader) => {
    const pieces: Piece[] = []
    reader.varint()
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      pieces.push(field === 1 ? reader.bytes() : { segment: reader.uint(), offset: reader.varint(), length: reader.varint(), crc: reader.varint() })
    }
    return pieces
  }))
}

/** Turns a `DecodeError` into a `DiskError`. */
export function decodeOrCorrupt<Value> (decode: () => Value): Value {
  try {
    return decode()
  } catch (error) {
    throw error instanceof DecodeError ? new DiskError('corrupt', error.message, { cause: error }) : error
  }
}

/** Returns a `DiskError` instead of throwing it. */
export function attempt<Value> (work: () => Value): Value | DiskError {
  try {
    return work()
  } catch (error) {
    if (error instanceof DiskError) return error
    throw error
  }
}

/** The bytes of an entry's key and value, once the value is loaded. @throws {DiskError} */
export const loadedSizeOf = (entry: DiskEntry): number => entry.key.length + (isReference(entry.value) ? sizeOf(piecesOf(entry)) : entry.value.length)

/** Reads values from segments. The buffers that it hands out are valid once `now` or `later` has succeeded. */
export class Loader {
  readonly #files: SegmentFiles
  readonly #reads: Array<SegmentRead & { readonly key: Uint8Array, readonly crc: number }> = []

  constructor (files: SegmentFiles) {
    this.#files = files
  }

  get isEmpty (): boolean {
    return this.#reads.length === 0
  }

  /** The entry with its value in place of a reference. @throws {DiskError} */
  entry (stored: DiskEntry): DiskEntry {
    return isReference(stored.value) ? { key: stored.key, value: this.joined(stored.key, piecesOf(stored)) } : stored
  }

  joined (key: Uint8Array, pieces: readonly Piece[]): Uint8Array {
    const value = Buffer.allocUnsafe(sizeOf(pieces))
    let at = 0
    for (const piece of pieces) {
      if (isExtent(piece)) this.#reads.push({ key, segment: piece.segment, offset: piece.offset, crc: piece.crc, into: value.subarray(at, at + piece.length) })
      else value.set(piece, at)
      at += piece.length
    }
    return value
  }

  /** @throws {DiskError} */
  now (): void {
    for (const read of this.#reads) this.#files.read(read)
    const damage = this.#damage()
    if (damage !== undefined) throw damage
  }

  later (done: (error: DiskError | undefined) => void): void {
    this.#files.readLater(this.#reads, (error) => { done(error ?? this.#damage()) })
  }

  #damage (): DiskError | undefined {
    const read = this.#reads.find(({ into, crc }) => crc32(into) !== crc)
    return read && new DiskError('corrupt', `${this.#files.nameOf(read.segment)} is damaged in the ${read.into.length} bytes from ${read.offset} on, which belong to ${describeKey(read.key)}`)
  }
}
