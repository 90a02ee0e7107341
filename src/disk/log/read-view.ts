import { DiskError } from '../../ports/index.js'
import type {
  Disk,
  DiskDone,
  DiskEntry,
  ReadView,
  KeyRange,
  RangeEntry,
  RangeRead,
  SegmentFiles
} from '../../ports/index.js'
import { attempt } from './errors.js'
import { Loader } from './loader.js'
import type { FrozenOverlay } from './overlay.js'
import { divideAfter, readMerged } from './range-reads.js'
import type { RangesDone } from './range-reads.js'
import { isReference, loadedSizeOf } from './reference.js'

/** Looks up a key's stored form: its value or a reference. @throws {DiskError} */
export function storedValue(
  overlay: Pick<FrozenOverlay, 'get'>,
  database: Pick<Disk, 'get'>,
  key: Uint8Array
): Uint8Array | undefined {
  const change = overlay.get(key)
  if (change === undefined) return database.get(key)
  return change.kind === 'put' ? change.value : undefined
}

/** Resolves a stored form to its value. Blocks while a reference is loaded. @throws {DiskError} */
export function loadedValue(
  files: SegmentFiles,
  key: Uint8Array,
  stored: Uint8Array | undefined
): Uint8Array | undefined {
  if (stored === undefined || !isReference(stored)) return stored
  const loader = new Loader(files)
  const { value } = loader.entry({ key, value: stored })
  loader.now()
  return value
}

/** A consistent snapshot of the database and the memtable, which retains the segments that they refer to. */
export class LogReadView implements ReadView {
  readonly #database: Disk
  readonly #files: SegmentFiles
  readonly #overlay: FrozenOverlay
  readonly #readView: ReadView
  /** Undefined once the read view is closed. */
  #releaseSegments: (() => void) | undefined

  /** @throws {DiskError} */
  constructor(database: Disk, files: SegmentFiles, overlay: FrozenOverlay, segments: { hold(): () => void }) {
    this.#database = database
    this.#files = files
    this.#overlay = overlay
    this.#readView = database.readView()
    this.#releaseSegments = segments.hold()
  }

  get #closed(): DiskError | undefined {
    return this.#releaseSegments === undefined ? new DiskError('closed', 'the read view is closed') : undefined
  }

  get(key: Uint8Array): Uint8Array | undefined {
    if (this.#closed !== undefined) throw this.#closed
    return loadedValue(this.#files, key, storedValue(this.#overlay, this.#readView, key))
  }

  async *range(
    range: KeyRange,
    chunkBytes: number,
    givesDamage = false
  ): AsyncGenerator<readonly RangeEntry[], void, undefined> {
    for await (const stored of this.storedRange(range, chunkBytes)) {
      for (let at = 0; at < stored.length;) {
        const loader = new Loader(this.#files)
        const chunk: DiskEntry[] = []
        for (let sizeBytes = 0; at < stored.length && sizeBytes <= chunkBytes; at++) {
          sizeBytes += loadedSizeOf(stored[at] as DiskEntry)
          chunk.push(loader.entry(stored[at] as DiskEntry))
        }
        const error = await new Promise<DiskError | undefined>((resolve) => {
          this.#load(loader, resolve)
        })
        if (error !== undefined) throw error
        yield loader.checked(chunk, givesDamage)
      }
    }
  }

  /** Like `range`, but leaves references as they are. */
  async *storedRange(range: KeyRange, chunkBytes: number): AsyncGenerator<readonly DiskEntry[], void, undefined> {
    if (this.#closed !== undefined) throw this.#closed
    let rest = range
    for await (const entries of this.#readView.range(range, chunkBytes)) {
      const [covered, after] = divideAfter(rest, (entries.at(-1) as DiskEntry).key)
      rest = after
      yield this.#overlay.layOver(entries, covered)
    }
    yield this.#overlay.layOver([], rest)
  }

  /** For `Disk.readRanges`. */
  readRanges(reads: readonly RangeRead[], done: RangesDone): void {
    readMerged(
      reads,
      this.#overlay,
      (next, answer) => {
        this.#database.readRanges(next, answer, this.#readView)
      },
      (stored) => {
        if (stored instanceof DiskError) return done(stored)
        const loader = new Loader(this.#files)
        const loaded = stored.map(({ entries }) => entries.map((entry) => loader.entry(entry)))
        this.#load(loader, (error) => {
          done(
            error ??
              attempt(() =>
                stored.map(({ isExhausted }, at) => ({
                  entries: loader.checked(loaded[at] as RangeEntry[], reads[at]?.givesDamage),
                  isExhausted
                }))
              )
          )
        })
      }
    )
  }

  /**
   * Once the read view is closed, its segments may be recycled. What is read there then must not be taken for damage.
   */
  #load(loader: Loader, done: DiskDone): void {
    if (loader.isEmpty) done(this.#closed)
    else
      loader.later((error) => {
        done(this.#closed ?? error)
      })
  }

  close(): void {
    this.#readView.close()
    this.#releaseSegments?.()
    this.#releaseSegments = undefined
  }
}
