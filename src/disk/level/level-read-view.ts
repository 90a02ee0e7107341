import type { GetOptions, Snapshot } from 'classic-level'
import type { DiskEntry, DiskError, ReadView, KeyRange, RangeRead, RangeResult } from '../../ports/index.ts'
import { toDiskError } from './disk-errors.ts'
import { readChunks, readValue } from './level-entries.ts'
import type { Source } from './level-entries.ts'
import { readRanges } from './level-ranges.ts'

/**
 * A LevelDB snapshot. Until it is closed, overwritten data stays on the disk. Range reads that are still in progress
 * fail when it is closed.
 */
export class LevelReadView implements ReadView {
  readonly #source: Source
  readonly #snapshot: Snapshot
  /**
   * The complete options for a read, built once so that the `level` package does not have to add defaults each time.
   */
  readonly #options: GetOptions<Uint8Array, Uint8Array>

  constructor(source: Source) {
    this.#source = source
    try {
      this.#snapshot = source.database.snapshot()
    } catch (thrown) {
      throw toDiskError(thrown, 'read_failed', 'no snapshot can be taken')
    }
    this.#options = { snapshot: this.#snapshot, keyEncoding: 'view', valueEncoding: 'view', fillCache: false }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return readValue(this.#source, key, this.#options)
  }

  range(range: KeyRange, chunkBytes: number): AsyncIterable<readonly DiskEntry[]> {
    return readChunks(this.#source, range, chunkBytes, this.#snapshot)
  }

  /** Implements `Disk.readRanges` on this snapshot. Never rejects: a failure resolves to a `DiskError`. */
  readRanges(reads: readonly RangeRead[]): Promise<readonly RangeResult[] | DiskError> {
    return readRanges(this.#source, reads, this.#snapshot)
  }

  close(): void {
    void this.#snapshot.close() // returns at once; a rejection would be a bug, and stops the process
  }
}
