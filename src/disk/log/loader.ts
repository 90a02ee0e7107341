import { crc32, describeKey } from '../../core/disk-format/index.js'
import { DiskError } from '../../ports/index.js'
import type { RangeEntry, SegmentFiles, SegmentRead } from '../../ports/index.js'
import { isExtent, isReference, piecesOf, sizeOf } from './reference.js'
import type { Piece } from './reference.js'

/** Reads values from segments. The buffers that it hands out are valid once `now` or `later` has succeeded. */
export class Loader {
  readonly #files: SegmentFiles
  readonly #reads: Array<SegmentRead & { readonly key: Uint8Array; readonly crc: number }> = []

  constructor(files: SegmentFiles) {
    this.#files = files
  }

  get isEmpty(): boolean {
    return this.#reads.length === 0
  }

  /** The entry with its value in place of a reference. @throws {DiskError} */
  entry(stored: RangeEntry): RangeEntry {
    return stored.isHead !== true && isReference(stored.value)
      ? { key: stored.key, value: this.joined(stored.key, piecesOf(stored)) }
      : stored
  }

  joined(key: Uint8Array, pieces: readonly Piece[]): Uint8Array {
    const value = Buffer.allocUnsafe(sizeOf(pieces))
    let at = 0
    for (const piece of pieces) {
      if (isExtent(piece))
        this.#reads.push({
          key,
          segment: piece.segment,
          offset: piece.offset,
          crc: piece.crc,
          into: value.subarray(at, at + piece.length)
        })
      else value.set(piece, at)
      at += piece.length
    }
    return value
  }

  /** @throws {DiskError} */
  now(): void {
    for (const read of this.#reads) this.#files.read(read)
    const damage = this.#damage()
    if (damage !== undefined) throw damage
  }

  later(done: (error: DiskError | undefined) => void): void {
    this.#files.readLater(this.#reads, (error) => {
      done(error ?? this.#damage())
    })
  }

  #damage(): DiskError | undefined {
    const read = this.#reads.find(({ into, crc }) => crc32(into) !== crc)
    return (
      read &&
      new DiskError(
        'corrupt',
        `${this.#files.nameOf(read.segment)} is damaged in the ${read.into.length} bytes from ${read.offset} on, which belong to ${describeKey(read.key)}`
      )
    )
  }
}
