import { crc32, describeKey, noteVerifiedTail } from '../../core/disk-format/index.ts'
import { DamageError, DiskError } from '../../ports/index.ts'
import type { Damage, DiskDone, DiskEntry, RangeEntry, SegmentFiles, SegmentRead } from '../../ports/index.ts'
import { attempt } from './errors.ts'
import { coalesce, describeDamage, isExtent, isReference, decodeChunks, sizeOf } from './reference.ts'
import type { Chunk, Extent } from './reference.ts'

const EMPTY = new Uint8Array(0)

interface ExtentRead extends SegmentRead, Extent {
  /** The key being loaded, and its stored reference to the value's bytes in the segments. */
  readonly stored: DiskEntry
  /** The whole value, if it ends with this extent. */
  readonly ended: Uint8Array | undefined
}

function isLoaded(read: ExtentRead): boolean {
  const isIntact = crc32(read.into) === read.crc
  if (isIntact && read.ended !== undefined) noteVerifiedTail(read.ended, read)
  return isIntact
}

const describeMismatch = (files: SegmentFiles, { stored, segment, offset, into }: ExtentRead): string =>
  `${files.nameOf(segment)} is damaged in the ${into.length} bytes from ${offset} on, which belong to ${describeKey(stored.key)}`

/** Joins chunks in one buffer. The part of each extent stays uninitialized, and its read is added to `reads`. */
function concatenate(stored: DiskEntry, chunks: readonly Chunk[], reads: ExtentRead[]): Uint8Array {
  const value = Buffer.allocUnsafe(sizeOf(chunks))
  let at = 0
  for (const chunk of coalesce(chunks)) {
    if (isExtent(chunk)) {
      const { segment, offset, length, crc } = chunk
      const ended = at + length === value.length ? value : undefined
      reads.push({ stored, ended, segment, offset, length, crc, into: value.subarray(at, at + length) })
    } else value.set(chunk, at)
    at += chunk.length
  }
  return value
}

/**
 * Reads the value that `stored` refers to, or some of its `chunks`, on the main thread.
 * @throws {DiskError} a `DamageError` if the files work, but the value cannot be read
 */
export function loadSync(files: SegmentFiles, stored: DiskEntry, chunks?: readonly Chunk[]): Uint8Array {
  try {
    const reads: ExtentRead[] = []
    const value = concatenate(stored, chunks ?? decodeChunks(stored), reads)
    for (const read of reads) {
      files.read(read)
      if (!isLoaded(read)) throw new DiskError('corrupt', describeMismatch(files, read))
    }
    return value
  } catch (error) {
    const isDamage = error instanceof DiskError && error.code === 'corrupt'
    throw isDamage ? new DamageError(describeDamage(stored, error.message)) : error
  }
}

/**
 * Reads values from segment files. The buffers that it returns are filled only by `loadAsync`. Values
 * that are listed in `damaged` afterwards could not be read.
 */
export class ValueLoader {
  /** The values that could not be loaded, keyed by the identity of their key buffers. */
  readonly damaged = new Map<Uint8Array, Damage>()
  readonly #files: SegmentFiles
  readonly #reads: ExtentRead[] = []

  constructor(files: SegmentFiles) {
    this.#files = files
  }

  get isEmpty(): boolean {
    return this.#reads.length === 0
  }

  /**
   * If the entry's value is in a segment, queues its read, and returns an entry with the buffer that will receive it.
   */
  entry(stored: RangeEntry): RangeEntry {
    if (stored.isHead === true || !isReference(stored.value)) return stored
    const chunks = attempt(() => decodeChunks(stored))
    if (!(chunks instanceof DiskError)) return { key: stored.key, value: this.concatenate(stored, chunks) }
    this.damaged.set(stored.key, describeDamage(stored, chunks.message))
    return stored
  }

  /**
   * Returns one buffer for the concatenated chunks of a value. Chunks that are in segments are only queued for reading,
   * so the buffer is complete after `loadAsync`.
   * @param chunks a subset of the chunks of `stored`
   */
  concatenate(stored: DiskEntry, chunks: readonly Chunk[]): Uint8Array {
    return concatenate(stored, chunks, this.#reads)
  }

  /** Executes the queued reads asynchronously. Damaged values are recorded in `damaged` and do not fail the call. */
  loadAsync(done: DiskDone): void {
    this.#files.readLater(this.#reads, (error) => {
      if (error?.code === 'corrupt') {
        this.#readEach(this.#reads.filter((read) => !isLoaded(read)).values(), done)
        return
      }
      if (error === undefined) for (const read of this.#reads) this.#check(read, undefined)
      done(error)
    })
  }

  /** Retries the reads of a failed batch one by one, to find out which values are damaged. */
  #readEach(reads: Iterator<ExtentRead, undefined>, done: DiskDone): void {
    const read = reads.next().value
    if (read === undefined) return done(undefined)
    this.#files.readLater([read], (error) => {
      if (error !== undefined && error.code !== 'corrupt') return done(error)
      this.#check(read, error)
      this.#readEach(reads, done)
    })
  }

  #check(read: ExtentRead, error: DiskError | undefined): void {
    if (error === undefined && isLoaded(read)) return
    this.damaged.set(
      read.stored.key,
      describeDamage(read.stored, error?.message ?? describeMismatch(this.#files, read))
    )
  }

  /**
   * Returns `entries`, with a description of the damage in place of each value that could not be loaded. Call it after
   * `loadAsync`.
   * @param givesDamage whether damaged entries are returned to the caller. If false, damage is an error
   * @throws {DamageError} if a value is damaged and `givesDamage` is false
   */
  markDamaged(entries: readonly RangeEntry[], givesDamage = false): readonly RangeEntry[] {
    if (this.damaged.size === 0) return entries
    return entries.map((entry) => {
      const damage = this.damaged.get(entry.key)
      if (damage !== undefined && !givesDamage) throw new DamageError(damage)
      return damage === undefined ? entry : { key: entry.key, value: EMPTY, damage }
    })
  }
}
