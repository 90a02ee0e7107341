/**
 * Encodes and decodes references. If a value's bytes are in segment files, the database stores a reference to them in
 * place of the value.
 */
import { PAGE_COUNT_MIN, Reader, unlessUndecodable, type Writer } from '../../base/index.ts'
import { combineCrcs, decodeWithChecksum } from '../../core/disk-format/index.ts'
import type { Damage, DiskEntry, ValueHead } from '../../ports/index.ts'
import { attempt, decodeOrCorrupt } from './errors.ts'

/** A position in the log. Segments are numbered from 1, and no number is used twice. */
export interface Position {
  readonly segment: number
  readonly offset: number
}

export const isBefore = (one: Position, other: Position): boolean =>
  (one.segment - other.segment || one.offset - other.offset) < 0

/** A range of bytes in a segment file of the log, and the CRC-32 of those bytes. */
export interface Extent extends Position {
  readonly length: number
  readonly crc: number
}

/** A part of a stored value: either the bytes themselves, or their location in a segment file. */
export type Chunk = Uint8Array | Extent

export const isExtent = (chunk: Chunk): chunk is Extent => !(chunk instanceof Uint8Array)
export const sizeOf = (chunks: readonly Chunk[]): number => chunks.reduce((sum, { length }) => sum + length, 0)

/** Joins the extents that follow each other in a file, as the pages of a value do until some are replaced. */
export function coalesce<Kind extends Chunk>(chunks: readonly Kind[]): ReadonlyArray<Kind | Extent> {
  if (chunks.length < 3) return chunks // most values are a head and one extent
  const joined: Array<Kind | Extent> = []
  for (const chunk of chunks) {
    const last = joined.at(-1)
    if (
      last &&
      isExtent(last) &&
      isExtent(chunk) &&
      chunk.segment === last.segment &&
      chunk.offset === last.offset + last.length
    ) {
      const { segment, offset, length, crc } = last
      joined[joined.length - 1] = { segment, offset, length: length + chunk.length, crc: combineCrcs(crc, chunk) }
    } else joined.push(chunk)
  }
  return joined
}

/** Whether the chunks are a head and pages, of which only the last may be short. */
export const hasPageLayout = (chunks: readonly Chunk[], pageBytes: number): boolean =>
  chunks.length > PAGE_COUNT_MIN &&
  chunks.every((chunk, at) =>
    at === 0 ? !isExtent(chunk) : at === chunks.length - 1 ? chunk.length <= pageBytes : chunk.length === pageBytes
  )

/**
 * The marker byte that identifies a database value as a reference to data in segment files. A reference is laid out as
 * a 4-byte checksum, `MARK`, and the list of chunks. Other records have a format byte or a protobuf tag at that offset,
 * which never equals `MARK`. A value that has this byte there by chance is itself stored through a reference, however
 * small it is.
 */
const MARK = 0x7f
const MARK_AT = 4

export const isReference = (stored: Uint8Array, start = 0, end = stored.length): boolean =>
  end - start > MARK_AT && stored[start + MARK_AT] === MARK

/** Writes the part of a reference that follows its checksum. */
export function writeReference(writer: Writer, chunks: readonly Chunk[]): void {
  writer.varint(MARK)
  for (const chunk of chunks) {
    if (isExtent(chunk)) writer.uint(2, chunk.segment).varint(chunk.offset).varint(chunk.length).varint(chunk.crc)
    else writer.bytes(1, chunk)
  }
}

/** Decodes a stored value into chunks, whether it is a reference or not. @throws {DiskError} */
export function decodeChunks({ key, value }: DiskEntry): Chunk[] {
  if (!isReference(value)) return [value]
  return decodeOrCorrupt(() => decodeWithChecksum(key, value, readChunks))
}

/** The extents of the reference between `start` and `end`, whose checksum is not verified. @throws {DecodeError} */
export function trustedExtentsOf(bytes: Uint8Array, start: number, end: number): Extent[] {
  const extents: Extent[] = []
  const reader = new Reader(bytes, start + MARK_AT + 1, end)
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) reader.skip()
    else extents.push(readExtent(reader))
  }
  return extents
}

function readExtent(reader: Reader): Extent {
  return { segment: reader.uint(), offset: reader.varint(), length: reader.varint(), crc: reader.varint() }
}

function readChunks(reader: Reader): Chunk[] {
  const chunks: Chunk[] = []
  reader.varint()
  for (let field = reader.field(); field !== 0; field = reader.field())
    chunks.push(field === 1 ? reader.bytes() : readExtent(reader))
  return chunks
}

/**
 * A large value may be stored with its first bytes (its head) in LevelDB and the rest in a segment file. For such a
 * value, returns the head and the size of the rest. Otherwise undefined.
 */
function headOf(stored: DiskEntry): (ValueHead & { readonly chunks: readonly Chunk[] }) | undefined {
  if (!isReference(stored.value)) return undefined
  const chunks = attempt(() => decodeChunks(stored)) // `ValueLoader` reports damage when the value is loaded
  if (!Array.isArray(chunks) || chunks.length < 2 || isExtent(chunks[0]!)) return undefined
  return { head: chunks[0]!, restBytes: sizeOf(chunks) - chunks[0]!.length, chunks }
}

/** Like `headOf`, for a reader that needs no large values: a smaller one is cheap to load, and is often needed later. */
export function largeHeadOf(stored: DiskEntry, bytesMin: number): ReturnType<typeof headOf> {
  const head = headOf(stored)
  return head !== undefined && head.restBytes >= bytesMin ? head : undefined
}

/**
 * Builds the damage report for a database entry that points to a value in a segment file, when that value cannot be
 * loaded.
 */
export function describeDamage(stored: DiskEntry, reason: string): Damage {
  const found = headOf(stored)
  const { key, value: bytes } = stored
  return found === undefined
    ? { key, reason, bytes }
    : { key, reason, head: { head: found.head, restBytes: found.restBytes } }
}

/** Only for limiting a read, so the reference is not verified: `ValueLoader` does that. */
export function loadedSizeOf({ key, value }: DiskEntry): number {
  const chunks = isReference(value) ? unlessUndecodable(() => readChunks(new Reader(value, MARK_AT))) : undefined
  return key.length + (chunks === undefined ? value.length : sizeOf(chunks))
}
