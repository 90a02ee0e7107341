import { assert, MIB } from '../../base/index.ts'
import type { MemoryBudgets } from '../../ports/index.ts'

/**
 * The sizes that determine a database's memory and disk space. LevelDB uses at most two write buffers, the cache, and
 * about 70 KiB of index and filter for each open table (SSTable file) of 4 MiB, of which `TableIndex` has a copy. Open
 * tables are also memory-mapped; those pages count as resident but can be reclaimed. With buffers of 24 MiB, a process
 * that did nothing but load or read 100,000 keys (22-byte keys, 100-byte values) took at most 94 MiB. With 1,000,000
 * keys it took 226 MiB, of which 160 MiB were mapped files. (Node.js alone takes 51 MiB.)
 */
export interface LevelDiskOptions {
  /**
   * Memory for decompressed blocks. With a higher value, compressed tables are read less often; a lower one takes less
   * memory. Tables whose data cannot be compressed are read through the page cache and do not use this memory.
   */
  readonly cacheBytes: number
  /**
   * This many bytes are collected in memory and in one log file before they are written to a table. With a higher
   * value, there are fewer compactions. With a lower value, LevelDB's two write buffers take less memory, and a start
   * after a crash is faster (`docs/internals/measurements.md`, "Memory settings").
   */
  readonly writeBufferBytes: number
  /**
   * Size of a table. A higher value means fewer tables and descriptors. With a lower one, compactions are shorter and
   * need less space: up to 25 tables exist twice until a compaction has finished.
   */
  readonly tableBytes: number
  /**
   * How many tables are kept open. If the database has more tables, writes and reads have to open tables first, which
   * in one measurement reduced the writes per second to a quarter. A lower value takes less memory and fewer
   * descriptors. LevelDB's minimum is 74.
   */
  readonly openFilesMax: number
  /**
   * Free space that is reserved to compact and open the database and to delete data. `LevelDisk.freeBytes` does not
   * count it. With a lower value, more of a small disk can be used.
   */
  readonly reserveBytes: number
  /**
   * How often to search for space that deleted data still occupies, in ms, as long as the database is being written to.
   * A higher value means fewer queries to LevelDB. With a lower one, the space is freed sooner.
   */
  readonly reclaimIntervalMs: number
}

/**
 * By default, a LevelDB write buffer is 1/256 of the disk and a table file is 1/512, each clamped to a fixed range. The
 * free space that the node reserves by default depends on the size of the write buffer, so it is also smaller on a
 * small disk.
 */
const BUFFERS_PER_DISK = 256
const TABLES_PER_DISK = 512
/**
 * Beyond 8 MiB, a write buffer grows with the database, to 1/32 of its size at the start, but to at most 1/1024 of the
 * disk and 64 MiB. That saves a large database some compactions, and costs a small one no memory.
 */
const LARGE_BUFFER = { perDatabase: 32, perDisk: 1024, bytesMax: 64 * MIB } as const

/**
 * An upper bound on the size of LevelDB's level 1 at the time when level 0 is compacted into it. The bound allows for
 * records with large values, which make tables larger than usual.
 */
const SECOND_LEVEL_BYTES = 16 * MIB

/**
 * The space that LevelDB needs to open a database after a crash. The write buffers of the crashed process are in two
 * log files. Their contents are written to tables before the log files are deleted.
 */
export const startBytesOf = ({ writeBufferBytes }: LevelDiskOptions): number => 3 * writeBufferBytes + 4 * MIB

/**
 * The space that a compaction needs, plus the space for a start after a crash. A compaction needs as much space as
 * LevelDB's first two levels occupy. The first level is compacted once it has four tables. Each table is counted as two
 * write buffers, because it holds a full buffer plus the batch that made the buffer overflow.
 */
const compactionBytesOf = (options: LevelDiskOptions): number =>
  8 * options.writeBufferBytes + SECOND_LEVEL_BYTES + startBytesOf(options)

/**
 * The share of the reserve that is held as ballast (a file that keeps other programs from taking the space). This share
 * is enough for a start after a crash and one compaction. A second, equal share of the reserve is kept free for the
 * next compaction.
 */
export const BALLAST_SHARE = 0.4

export function defaultLevelDiskOptions(capacityBytes: number, databaseBytes = 0): LevelDiskOptions {
  const { perDatabase, perDisk, bytesMax } = LARGE_BUFFER
  const largeBytes = Math.floor(Math.min(databaseBytes / perDatabase, capacityBytes / perDisk, bytesMax))
  const options = {
    cacheBytes: 8 * MIB,
    writeBufferBytes: Math.max(largeBytes, clamp(Math.floor(capacityBytes / BUFFERS_PER_DISK), MIB, 8 * MIB)),
    tableBytes: clamp(Math.floor(capacityBytes / TABLES_PER_DISK), MIB, 4 * MIB),
    openFilesMax: 50_000, // LevelDB's maximum. Only tables that exist take memory
    reserveBytes: 0,
    reclaimIntervalMs: 10_000
  }
  return { ...options, reserveBytes: Math.ceil(compactionBytesOf(options) / BALLAST_SHARE) }
}

const clamp = (value: number, min: number, max: number): number => Math.min(max, Math.max(min, value))

/**
 * Lowers the options to fit a memory limit. `reserveBytes` is not lowered, because an earlier process may have left
 * larger write buffers on disk.
 */
const withinBudgets = (options: LevelDiskOptions, budgets: MemoryBudgets): LevelDiskOptions => ({
  ...options,
  cacheBytes: budgets.blockCacheBytes,
  writeBufferBytes: Math.min(options.writeBufferBytes, budgets.writeBufferBytes),
  openFilesMax: Math.min(options.openFilesMax, budgets.openTablesMax)
})

/** Fills in the defaults and asserts the relations between the sizes. */
export function toLevelDiskOptions(
  chosen: Partial<LevelDiskOptions>,
  capacityBytes: number,
  budgets?: MemoryBudgets,
  databaseBytes = 0
): LevelDiskOptions {
  const defaults = defaultLevelDiskOptions(capacityBytes, databaseBytes)
  const options = { ...(budgets === undefined ? defaults : withinBudgets(defaults, budgets)), ...chosen }
  for (const [name, value] of Object.entries(options)) {
    assert(
      Number.isSafeInteger(value) && value >= 0,
      `${name} must be a safe non-negative integer, got ${String(value)}`
    )
  }
  assert(
    options.writeBufferBytes >= 64 * 1024,
    `writeBufferBytes must be at least 64 KiB, got ${options.writeBufferBytes}`
  )
  assert(options.openFilesMax >= 74, `openFilesMax must be at least 74, got ${options.openFilesMax}`)
  assert(
    options.reserveBytes >= 8 * options.writeBufferBytes,
    `reserveBytes (${options.reserveBytes}) must hold eight write buffers of ${options.writeBufferBytes}`
  )
  assert(options.tableBytes >= 1024 * 1024, `tableBytes must be at least 1 MiB, got ${options.tableBytes}`)
  return options
}
