import { DiskError } from '../../ports/index.ts'
import type {
  Disk,
  DiskDone,
  DiskEntry,
  ReadView,
  KeyRange,
  RangeEntry,
  RangeRead,
  RangeResult,
  SegmentFiles
} from '../../ports/index.ts'
import { attempt } from './errors.ts'
import { loadSync, ValueLoader } from './loader.ts'
import type { FrozenMemtable } from './memtable.ts'
import { divideAfter, readMerged } from './range-reads.ts'
import type { RangesDone } from './range-reads.ts'
import { isReference } from './reference.ts'

/**
 * Returns what is stored for a key, in the memtable or else in the database: the value itself, or a reference to the
 * value's location in a segment file.
 * @throws {DiskError}
 */
export function getStoredValue(
  memtable: Pick<FrozenMemtable, 'get'>,
  database: Pick<Disk, 'get'>,
  key: Uint8Array
): Uint8Array | undefined {
  const change = memtable.get(key)
  if (change === undefined) return database.get(key)
  return change.kind === 'put' ? change.value : undefined
}

/**
 * Returns `stored` itself if it is a value. If it is a reference to a segment file, reads the value from there
 * synchronously.
 * @throws {DiskError}
 */
export function loadValue(
  files: SegmentFiles,
  key: Uint8Array,
  stored: Uint8Array | undefined
): Uint8Array | undefined {
  if (stored === undefined || !isReference(stored)) return stored
  return loadSync(files, { key, value: stored })
}

/** A consistent snapshot of the database and the memtable, which retains the segments that they refer to. */
export class LogReadView implements ReadView {
  readonly #database: Disk
  readonly #files: SegmentFiles
  readonly #memtable: FrozenMemtable
  readonly #readView: ReadView
  readonly #largeValueBytes: number
  /** Releases this view's hold on the segment files. Undefined once the view is closed. */
  #releaseSegments: (() => void) | undefined

  /**
   * Opens a snapshot of the database, and keeps the current segments from being freed until `close`.
   * @throws {DiskError}
   */
  constructor(
    database: Disk,
    files: SegmentFiles,
    memtable: FrozenMemtable,
    segments: { hold(): () => void },
    largeValueBytes: number
  ) {
    this.#largeValueBytes = largeValueBytes
    this.#database = database
    this.#files = files
    this.#memtable = memtable
    this.#readView = database.readView()
    this.#releaseSegments = segments.hold()
  }

  get #closed(): DiskError | undefined {
    return this.#releaseSegments === undefined ? new DiskError('closed', 'the read view is closed') : undefined
  }

  get(key: Uint8Array): Uint8Array | undefined {
    if (this.#closed !== undefined) throw this.#closed
    return loadValue(this.#files, key, getStoredValue(this.#memtable, this.#readView, key))
  }

  async *range(
    range: KeyRange,
    chunkBytes: number,
    givesDamage = false
  ): AsyncGenerator<readonly RangeEntry[], void, undefined> {
    for await (const stored of this.storedRange(range, chunkBytes)) {
      for (let at = 0; at < stored.length;) {
        const loader = new ValueLoader(this.#files)
        const chunk: DiskEntry[] = []
        for (let sizeBytes = 0; at < stored.length && sizeBytes <= chunkBytes; at++) {
          const entry = loader.entry(stored[at]!)
          sizeBytes += entry.key.length + entry.value.length
          chunk.push(entry)
        }
        const error = await new Promise<DiskError | undefined>((resolve) => {
          this.#load(loader, resolve)
        })
        if (error !== undefined) throw error
        yield loader.markDamaged(chunk, givesDamage)
      }
    }
  }

  /** Like `range`, but does not load values from segments: it yields their stored references instead. */
  async *storedRange(range: KeyRange, chunkBytes: number): AsyncGenerator<readonly DiskEntry[], void, undefined> {
    if (this.#closed !== undefined) throw this.#closed
    let rest = range
    for await (const entries of this.#readView.range(range, chunkBytes)) {
      const [covered, after] = divideAfter(rest, (entries.at(-1) as DiskEntry).key)
      rest = after
      yield this.#memtable.mergeWith(entries, covered)
    }
    yield this.#memtable.mergeWith([], rest)
  }

  /** Implements `Disk.readRanges` on this view, merging the memtable with the database. */
  readRanges(reads: readonly RangeRead[], done: RangesDone): void {
    const read = (next: readonly RangeRead[], callback: RangesDone): void =>
      this.#database.readRanges(next, callback, this.#readView)
    readMerged(reads, this.#memtable, this.#largeValueBytes, read, (stored) => {
      if (stored instanceof DiskError) return done(stored)
      const loader = new ValueLoader(this.#files)
      const loaded = stored.map(({ entries }) => entries.map((entry) => loader.entry(entry)))
      const toResult = ({ isExhausted }: RangeResult, at: number): RangeResult => ({
        entries: loader.markDamaged(loaded[at]!, reads[at]?.givesDamage),
        isExhausted
      })
      this.#load(loader, (error) => done(error ?? attempt(() => stored.map(toResult))))
    })
  }

  /**
   * Loads values from segments. If the read view closes meanwhile, its segments may be recycled, so bad bytes must not
   * be reported as damage.
   */
  #load(loader: ValueLoader, done: DiskDone): void {
    if (loader.isEmpty) done(this.#closed)
    else loader.loadAsync((error) => done(this.#closed ?? error))
  }

  close(): void {
    this.#readView.close()
    this.#releaseSegments?.()
    this.#releaseSegments = undefined
  }
}
