import { crc32OfPart, isDataKey, KEY_PREFIX } from '../../core/disk-format/index.ts'
import { MultipartPut } from '../../ports/index.ts'
import type { DiskOperation } from '../../ports/index.ts'
import type { SegmentLogOptions } from './options.ts'
import { OperationWriter } from './operations.ts'
import { HEADER_BYTES } from './record.ts'
import { isExtent, isReference } from './reference.ts'
import type { Extent, Chunk, Position } from './reference.ts'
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
  readonly #segments: SegmentManager
  readonly #written: WrittenBufferIndex
  readonly #options: SegmentLogOptions
  /** The offset in the segment at which the next extent is written. */
  #offset: number

  /** Begins the record that will be written at `segments.end`. */
  constructor(segments: SegmentManager, written: WrittenBufferIndex, options: SegmentLogOptions) {
    this.#segments = segments
    this.#written = written
    this.#options = options
    this.#offset = segments.end.offset + HEADER_BYTES
  }

  add(operation: DiskOperation): void {
    if (operation instanceof MultipartPut) this.addReference(operation.key, operation.parts)
    else if (operation.kind === 'put' && this.#staysInSegment(operation.key, operation.value))
      this.addReference(operation.key, [operation.value])
    else this.operations.add(operation)
  }

  #staysInSegment(key: Uint8Array, value: Uint8Array): boolean {
    const isLog = key[0] === KEY_PREFIX.log || key[0] === KEY_PREFIX.historyChanges
    const { extentBytesMin, largeValueBytes } = this.#options
    const bytesMin = isLog ? extentBytesMin : largeValueBytes + (isDataKey(key) ? VALUE_HEAD_BYTES_MAX : 0)
    return value.length >= bytesMin || isReference(value)
  }

  addReference(key: Uint8Array, chunks: readonly Chunk[]): void {
    const placed = chunks.map((chunk) =>
      isExtent(chunk) || chunk.length < this.#options.extentBytesMin ? chunk : this.#place(key, chunk)
    )
    for (const chunk of placed) if (isExtent(chunk)) this.#segments.referTo(chunk.segment)
    this.operations.addReference(key, placed)
  }

  #place(key: Uint8Array, bytes: Uint8Array): Extent {
    const isLarge = bytes.length >= this.#options.largeValueBytes
    let at = this.#written.find(bytes)
    if (at === undefined || !this.#segments.takesReferences(at.segment)) {
      at = { segment: this.#segments.end.segment, offset: this.#offset }
      this.extents.push(bytes)
      this.#offset += bytes.length
      if (isLarge && key[0] === KEY_PREFIX.log) this.#written.add(bytes, at)
    }
    return { segment: at.segment, offset: at.offset, length: bytes.length, crc: crc32OfPart(bytes) }
  }
}
