import type { Database } from './level-entries.js'
import type { LevelDiskOptions } from './options.js'

/** LevelDB delays writes once its first level has this many tables, and stops them at 12. Both are constants of LevelDB. */
const FIRST_TABLES_MAX = 8
/** An upper bound of the bytes that an operation takes in a write buffer, besides its key and value. */
const OPERATION_BYTES = 64

/**
 * Tells whether LevelDB's background thread is falling behind. LevelDB stalls all writes if a write buffer is full before the previous one has been
 * written to a table, or if too many tables wait for a compaction. A snapshot arrives fast enough to cause both, and clients' writes would then stall
 * with it.
 */
export class Backlog {
  readonly #database: Database
  /** The memory of a full cache and a full write buffer. */
  readonly #fullBytes: number
  /** A buffer is replaced only when the next write begins, so it may exceed its size by the last batch. */
  #lastBatchBytes = 0

  constructor (database: Database, { cacheBytes, writeBufferBytes }: Pick<LevelDiskOptions, 'cacheBytes' | 'writeBufferBytes'>) {
    this.#database = database
    this.#fullBytes = cacheBytes + writeBufferBytes
  }

  /** To be called for each batch that is written. @param sizeBytes the size of its keys and values */
  wrote (sizeBytes: number, operationCount: number): void {
    this.#lastBatchBytes = sizeBytes + OPERATION_BYTES * operationCount
  }

  /** Whether further bulk writes would soon make LevelDB stall. False while the database is closed. */
  get isLarge (): boolean {
    if (this.#database.status !== 'open') return false
    // LevelDB reports only the total of its cache and its buffers. If that is more than a cache and one buffer can take, a second buffer is filling
    // while the first one is still being written to a table.
    return this.#number('approximate-memory-usage') > this.#fullBytes + this.#lastBatchBytes || this.#number('num-files-at-level0') >= FIRST_TABLES_MAX
  }

  #number (property: string): number {
    return Number(this.#database.getProperty(`leveldb.${property}`))
  }
}
