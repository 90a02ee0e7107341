/** The operations of a log record, which stay encoded on their way to the database. */
import { viewOf, Writer } from '../../base/index.ts'
import { fillInChecksumAt } from '../../core/disk-format/index.ts'
import type { DiskOperation } from '../../ports/index.ts'
import { isReference, trustedExtentsOf, writeReference } from './reference.ts'
import type { Chunk, Extent } from './reference.ts'

/** Protobuf field numbers. `PUT` and `DELETE` hold a key; a `VALUE` field follows each `PUT`. */
const [PUT, VALUE, DELETE] = [1, 2, 3]
const CHECKSUM_PLACE = Buffer.alloc(4)
const NO_EXTENTS: readonly Extent[] = []

export class OperationWriter {
  readonly #writer = new Writer(1024)

  /** @param operation must not have a value that looks like a reference */
  add(operation: DiskOperation): this {
    if (operation.kind === 'put') this.#writer.bytes(PUT, operation.key).bytes(VALUE, operation.value)
    else this.#writer.bytes(DELETE, operation.key)
    return this
  }

  addReference(key: Uint8Array, chunks: readonly Chunk[]): void {
    const begun = this.#writer.bytes(PUT, key).begin(VALUE)
    writeReference(this.#writer.raw(CHECKSUM_PLACE), chunks)
    this.#writer.end(begun)
  }

  finish(): Buffer {
    const bytes = this.#writer.finish()
    for (const at = new OperationCursor(bytes); at.next();)
      if (at.isReference) fillInChecksumAt(bytes, at.keyAt, at.keyEnd, at.valueAt, at.end)
    return bytes
  }
}

/** Walks over encoded operations that are known to be intact, without an object for each. */
export class OperationCursor {
  readonly bytes: Buffer
  /** Offsets in `bytes` of the current operation's parts. A deletion has an empty value. */
  start = 0
  keyAt = 0
  keyEnd = 0
  valueAt = 0
  end = 0
  readonly #memory: ArrayBufferLike

  constructor(bytes: Buffer) {
    this.bytes = bytes
    this.#memory = bytes.buffer
  }

  get isReference(): boolean {
    return isReference(this.bytes, this.valueAt, this.end)
  }

  get extents(): readonly Extent[] {
    return this.isReference ? trustedExtentsOf(this.bytes, this.valueAt, this.end) : NO_EXTENTS
  }

  get key(): Uint8Array {
    return viewOf(this.#memory, this.bytes.byteOffset + this.keyAt, this.keyEnd - this.keyAt)
  }

  /** Its key and value are views of `bytes`. */
  get operation(): DiskOperation {
    const { key, valueAt, end } = this
    if (valueAt === this.keyEnd) return { kind: 'delete', key }
    return { kind: 'put', key, value: viewOf(this.#memory, this.bytes.byteOffset + valueAt, end - valueAt) }
  }

  /** Moves to the following operation, unless that begins at `limit`. */
  next(limit = this.bytes.length): boolean {
    if (this.end >= limit) return false
    this.seek(this.end)
    return true
  }

  seek(start: number): this {
    this.start = this.end = start
    this.keyAt = this.#passField()
    this.keyEnd = this.end
    this.valueAt = this.bytes[start]! >> 3 === PUT ? this.#passField() : this.end
    return this
  }

  /** Advances `end` over a field. @returns the offset of its content */
  #passField(): number {
    let at = this.end + 1
    let size = 0
    for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) size |= ((byte = this.bytes[at++]!) & 0x7f) << shift
    this.end = at + size
    return at
  }
}
