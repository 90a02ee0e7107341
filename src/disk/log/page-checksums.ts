import { crc32 } from '../../core/disk-format/index.ts'
import { DiskError } from '../../ports/index.ts'
import type { SegmentFiles } from '../../ports/index.ts'
import { attempt } from './errors.ts'
import type { Extent } from './reference.ts'

/** A shorter extent is read whole, which costs little more than one page does. */
const PAGE_COUNT_MIN = 16
/** Limits the memory to 1 MiB. An extent counts as `OVERHEAD_COUNT` more pages, for its entry in the map. */
const PAGE_COUNT_MAX = 128 * 1024
const OVERHEAD_COUNT = 24

const idOf = ({ segment, offset, length }: Extent): string => `${segment} ${offset} ${length}`

/**
 * An extent has one checksum on the disk, so only a read of all of it can be verified. This class remembers from such
 * a read what the CRC was after each page, and then verifies reads of single pages. An extent's bytes never change.
 */
export class PageChecksums {
  readonly #pageBytes: number
  /** For each extent, the CRC up to the start of each page, and up to its end. Least recently used first. */
  readonly #crcs = new Map<string, readonly number[]>()
  #pageCount = 0

  constructor(pageBytes: number) {
    this.#pageBytes = pageBytes
  }

  /** Whether these are the bytes of the extent. */
  verify(extent: Extent, bytes: Uint8Array): boolean {
    const pageBytes = this.#pageBytes
    if (bytes.length < PAGE_COUNT_MIN * pageBytes || this.#crcs.has(idOf(extent))) return crc32(bytes) === extent.crc
    const crcs = [0]
    for (let at = 0; at < bytes.length; at += pageBytes)
      crcs.push(crc32(bytes, crcs.at(-1), at, Math.min(at + pageBytes, bytes.length)))
    if (crcs.at(-1) !== extent.crc) return false
    this.#crcs.set(idOf(extent), crcs)
    this.#pageCount += crcs.length + OVERHEAD_COUNT
    for (const [id, { length }] of this.#pageCount > PAGE_COUNT_MAX ? this.#crcs : []) {
      this.#crcs.delete(id)
      if ((this.#pageCount -= length + OVERHEAD_COUNT) <= 0.9 * PAGE_COUNT_MAX) break
    }
    return true
  }

  /** The extent's bytes from `start` up to `end`. Undefined if their pages are unknown, unreadable or damaged. */
  read(files: SegmentFiles, extent: Extent, start: number, end: number): Uint8Array | undefined {
    const id = idOf(extent)
    const crcs = this.#crcs.get(id)
    if (crcs === undefined) return undefined
    this.#crcs.delete(id)
    this.#crcs.set(id, crcs)
    const [first, after] = [Math.floor(start / this.#pageBytes), Math.ceil(end / this.#pageBytes)]
    const from = first * this.#pageBytes
    const into = Buffer.allocUnsafe(Math.min(extent.length, after * this.#pageBytes) - from)
    const error = attempt(() => files.read({ segment: extent.segment, offset: extent.offset + from, into }))
    const isIntact = !(error instanceof DiskError) && crc32(into, crcs[first]) === crcs[after]
    return isIntact ? into.subarray(start - from, end - from) : undefined
  }
}
