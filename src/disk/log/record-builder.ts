import { crc32OfPart, isDataKey, KEY_PREFIX } from '../../core/disk-format/index.js'
import { MultipartPut } from '../../ports/index.js'
import type { DiskOperation } from '../../ports/index.js'
import type { SegmentLogOptions } from './options.js'
import { HEADER_BYTES } from './record.js'
import { encodeReference, isExtent, isReference } from './reference.js'
import type { Extent, Chunk, Position } from './reference.js'
import type { SegmentManager } from './segment-manager.js'

/**
 * An allowance for the head (metadata) of a client's value, added to `largeValueBytes`. A large value comes in parts,
 * so the database keeps its head. A slightly smaller one shares one buffer with its head, and must stay in the
 * database: damage in a segment could destroy the head, which is needed to recognize an intact replica of the value.
 */
const VALUE_HEAD_BYTES_MAX = 20

/** Maps the buffers of large Raft log payloads to their positions on disk, until they are garbage-collected. */
export class WrittenBufferIndex {
  readonly #places = new WeakMap<ArrayBufferLike, Array<Position & { readonly start: number; readonly end: number }>>()

  add({ buffer, byteOffset, length }: Uint8Array, { segment, offset }: Position): void {
    const place = { segment, offset, start: byteOffset, end: byteOffset + length }
    const places = this.#places.get(buffer)
    if (places === undefined) this.#places.set(buffer, [place])
    else places.push(place)
  }

  /** Where these bytes were last written, alone or within larger ones. */
  find({ buffer, byteOffset, length }: Uint8Array): Position | undefined {
    const place = this.#places
      .get(buffer)
      ?.findLast(({ start, end }) => start <= byteOffset && byteOffset + length <= end)
    return place && { segment: place.segment, offset: place.offset + byteOffset - place.start }
  }
}

/** Divides a batch into the bytes that stay in the segment, and the operations that the database will get. */
export class RecordBuilder {
  readonly extents: Uint8Array[] = []
  readonly operations: DiskOperation[] = []
  readonly #segments: SegmentManager
  readonly #written: WrittenBufferIndex
  readonly #options: SegmentLogOptions
  /** The offset at which the next extent is written. */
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
    else this.operations.push(operation)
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
    this.operations.push({ kind: 'put', key, value: encodeReference(key, placed) })
  }

  #place(key: Uint8Array, bytes: Uint8Array): Extent {
    const isLarge = bytes.length >= this.#options.largeValueBytes
    let at = isLarge ? this.#written.find(bytes) : undefined
    if (at === undefined || !this.#segments.takesReferences(at.segment)) {
      at = { segment: this.#segments.end.segment, offset: this.#offset }
      this.extents.push(bytes)
      this.#offset += bytes.length
      if (isLarge && key[0] === KEY_PREFIX.log) this.#written.add(bytes, at)
    }
    return { segment: at.segment, offset: at.offset, length: bytes.length, crc: crc32OfPart(bytes) }
  }
}
