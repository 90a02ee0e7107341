import { keyText, PAGE_COUNT_MIN } from '../../base/index.ts'
import {
  combineCrcs,
  crc32OfPages,
  crc32OfPart,
  describeKey,
  isDataKey,
  KEY_PREFIX
} from '../../core/disk-format/index.ts'
import { DiskError, MultipartPut, PagePut } from '../../ports/index.ts'
import type { DiskOperation } from '../../ports/index.ts'
import { attempt, UNREADABLE } from './errors.ts'
import type { SegmentLogOptions } from './options.ts'
import { OperationWriter } from './operations.ts'
import { HEADER_BYTES } from './record.ts'
import { decodeChunks, hasPageLayout, isExtent, isReference, sizeOf } from './reference.ts'
import type { Chunk, Position } from './reference.ts'
import type { SegmentManager } from './segment-manager.ts'

/**
 * The maximum size of the head (metadata) of a client's value. For clients' keys, it is added to `largeValueBytes`, the
 * size from which a buffer is stored in a segment file instead of the database. Otherwise a value just below that size,
 * which shares a buffer with its head, would take the head out of the database. The head is needed there to recognize
 * an intact replica of the value if a segment is damaged.
 */
const VALUE_HEAD_BYTES_MAX = 20

/**
 * Remembers where on disk the buffers of large Raft log payloads were written, so that a later write of the same bytes
 * can refer to them. An entry lasts until its buffer is garbage-collected.
 */
export class WrittenBufferIndex {
  readonly #places = new WeakMap<ArrayBufferLike, Array<Position & { readonly start: number; readonly end: number }>>()

  add({ buffer, byteOffset, length }: Uint8Array, { segment, offset }: Position): void {
    const place = { segment, offset, start: byteOffset, end: byteOffset + length }
    this.#places.getOrInsert(buffer, []).push(place)
  }

  /**
   * The position on disk at which these bytes were last written, alone or as part of a larger payload. Undefined if
   * that is not known.
   */
  find({ buffer, byteOffset, length }: Uint8Array): Position | undefined {
    const place = this.#places
      .get(buffer)
      ?.findLast(({ start, end }) => start <= byteOffset && byteOffset + length <= end)
    return place && { segment: place.segment, offset: place.offset + byteOffset - place.start }
  }
}

/**
 * Builds the log record for one batch. It splits the batch into extents (large values, which stay in the segment file)
 * and the operations that the database will get, which refer to the extents.
 */
export class RecordBuilder {
  readonly extents: Uint8Array[] = []
  readonly operations = new OperationWriter()
  /** For each key whose new value may keep extents of the old one: the chunks that it had before this record. */
  readonly replaced = new Map<string, readonly Chunk[]>()
  /** The paged values that this record has written so far. */
  readonly #paged = new Map<string, readonly Chunk[]>()
  readonly #getStored: (key: Uint8Array) => Uint8Array | undefined
  readonly #segments: SegmentManager
  readonly #written: WrittenBufferIndex
  readonly #options: SegmentLogOptions
  /** The offset in the segment at which the next extent is written. */
  #offset: number

  /**
   * Begins the record that will be written at `segments.end`.
   * @param getStored returns a key's value or reference after all earlier records
   */
  constructor(
    segments: SegmentManager,
    written: WrittenBufferIndex,
    options: SegmentLogOptions,
    getStored: (key: Uint8Array) => Uint8Array | undefined
  ) {
    this.#getStored = getStored
    this.#segments = segments
    this.#written = written
    this.#options = options
    this.#offset = segments.end.offset + HEADER_BYTES
  }

  /** @throws {DiskError} if a `PagePut` cannot look up its value */
  add(operation: DiskOperation): void {
    if (operation instanceof MultipartPut) this.#addReference(operation.key, operation.parts)
    else if (operation instanceof PagePut) this.#addPages(operation)
    else if (operation.kind === 'put' && this.#staysInSegment(operation.key, operation.value))
      this.#addReference(operation.key, [operation.value])
    else this.operations.add(operation)
  }

  #staysInSegment(key: Uint8Array, value: Uint8Array): boolean {
    const isLog = key[0] === KEY_PREFIX.log || key[0] === KEY_PREFIX.historyChanges
    const { extentBytesMin, largeValueBytes } = this.#options
    const bytesMin = isLog ? extentBytesMin : largeValueBytes + (isDataKey(key) ? VALUE_HEAD_BYTES_MAX : 0)
    return value.length >= bytesMin || isReference(value)
  }

  /**
   * Replaces some chunks of a key's current value, which may have none.
   * @param edit returns the new chunks, or undefined to write nothing
   * @throws {DiskError}
   */
  change(key: Uint8Array, edit: (chunks: readonly Chunk[]) => readonly Chunk[] | undefined): void {
    const text = keyText(key)
    let before = this.#paged.get(text)
    if (before === undefined) {
      const value = this.#getStored(key)
      before = value === undefined ? [] : decodeChunks({ key, value })
      if (before.length > 2) this.replaced.set(text, before)
    }
    const after = edit(before)
    if (after !== undefined) this.#addReference(key, after)
  }

  #addPages(put: PagePut): void {
    const error = attempt(() => this.change(put.key, (chunks) => this.#replacePages(put, chunks)))
    if (!(error instanceof DiskError)) return
    if (error.code !== 'corrupt') throw error
    // Only this value is affected. Its remains are replaced too, or a repair could match them with an outdated copy.
    this.operations.add({ kind: 'put', key: put.key, value: UNREADABLE })
  }

  #replacePages({ key, pages, encodeHead }: PagePut, chunks: readonly Chunk[]): Chunk[] {
    if (!hasPageLayout(chunks, this.#options.pageBytes))
      throw new DiskError('corrupt', `${describeKey(key)} has no pages`)
    const rest = chunks.slice(1)
    for (const [index, page] of pages) rest[index] = page
    const crc = rest.reduce((sum, page) => (isExtent(page) ? combineCrcs(sum, page) : crc32OfPart(page, sum)), 0)
    return [encodeHead({ length: sizeOf(rest), crc }), ...rest]
  }

  /** @param chunks may have extents only of the key's current value, which is a referrer of their segments already */
  #addReference(key: Uint8Array, chunks: readonly Chunk[]): void {
    const { extentBytesMin, pageBytes } = this.#options
    const placed: Chunk[] = []
    for (const chunk of chunks) {
      if (isExtent(chunk) || chunk.length < extentBytesMin) {
        placed.push(chunk)
        continue
      }
      const { segment, offset } = this.#place(key, chunk)
      if (chunk.length < PAGE_COUNT_MIN * pageBytes || !isDataKey(key))
        placed.push({ segment, offset, length: chunk.length, crc: crc32OfPart(chunk) })
      else
        for (const [page, crc] of crc32OfPages(chunk, pageBytes).entries()) {
          const start = page * pageBytes
          placed.push({ segment, offset: offset + start, length: Math.min(pageBytes, chunk.length - start), crc })
        }
    }
    if (placed.length > PAGE_COUNT_MIN) this.#paged.set(keyText(key), placed)
    this.operations.addReference(key, placed)
  }

  #place(key: Uint8Array, bytes: Uint8Array): Position {
    const isLarge = bytes.length >= this.#options.largeValueBytes
    let at = this.#written.find(bytes)
    if (at === undefined || !this.#segments.takesReferences(at.segment)) {
      at = { segment: this.#segments.end.segment, offset: this.#offset }
      this.extents.push(bytes)
      this.#offset += bytes.length
      if (isLarge && key[0] === KEY_PREFIX.log) this.#written.add(bytes, at)
    }
    this.#segments.referTo(at.segment)
    return at
  }
}
