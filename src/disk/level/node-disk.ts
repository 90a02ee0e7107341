import { randomInt } from 'node:crypto'
import { silentLogger } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import { DiskError } from '../../ports/index.ts'
import type {
  ClearedRange,
  DiskDone,
  DiskEntry,
  DiskMeasurement,
  DiskOperation,
  DiskUse,
  KeyRange,
  MemoryBudgets
} from '../../ports/index.ts'
import { REFERRERS_RANGE, SegmentLog, segmentLogOptions } from '../log/index.ts'
import type { SegmentLogOptions } from '../log/index.ts'
import { AcknowledgedPositionFile } from './acknowledged.ts'
import { BatchMeter } from './batch-meter.ts'
import { corruptDatabaseError, toDiskError } from './disk-errors.ts'
import type { LevelDisk } from './level-disk.ts'
import { openLevelDisk } from './open-level-disk.ts'
import { SegmentDirectory } from './segment-directory.ts'
import { StartupFileChecker } from './startup-file-checker.ts'

const TICK_MS = 1000
const SCAN_CHUNK_BYTES = 256 * 1024

export interface NodeDiskOptions extends Partial<SegmentLogOptions> {
  /** Undefined if the node has no memory limit. */
  readonly budgets?: MemoryBudgets | undefined
  readonly log?: Logger
}

/**
 * Opens the log and the database in a data directory, exclusively for this process.
 * @throws {DiskError} as `openLevelDisk` does; `corrupt` also if a file of the log is damaged or missing
 */
export async function openNodeDisk(
  directory: string,
  { budgets, log = silentLogger, ...chosen }: NodeDiskOptions = {}
): Promise<NodeDisk> {
  const database = await openLevelDisk(directory, {}, budgets, log)
  let files: SegmentDirectory | undefined
  try {
    files = await SegmentDirectory.open(directory, database)
    return new NodeDisk(directory, database, files, log, {
      ...segmentLogOptions(database.free.capacityBytes, database.batchBytesMax),
      ...chosen
    })
  } catch (thrown) {
    await files?.close()
    await database.close()
    const error = toDiskError(thrown, 'read_failed', `the log in ${directory} cannot be opened`)
    throw error.code === 'corrupt' ? corruptDatabaseError(directory, error) : error
  }
}

/** The `Disk` of a running node: a `SegmentLog` on real files and LevelDB, with a timer for its periodic work. */
export class NodeDisk extends SegmentLog {
  /** The LevelDB database behind the log. Callers may write to it directly only after `finish`. */
  readonly database: LevelDisk
  readonly startupChecker: StartupFileChecker
  readonly #files: SegmentDirectory
  readonly #memtableBytesMax: number
  readonly #acknowledged: AcknowledgedPositionFile
  readonly #meter = new BatchMeter()
  readonly #timer: NodeJS.Timeout
  #closed: Promise<void> | undefined

  constructor(
    directory: string,
    database: LevelDisk,
    files: SegmentDirectory,
    log: Logger,
    options: SegmentLogOptions
  ) {
    super({ database, files, log, freshSalt: randomInt(1, 2 ** 32) }, options)
    this.#acknowledged = new AcknowledgedPositionFile(directory, this.progress)
    this.database = database
    this.startupChecker = new StartupFileChecker(directory, this, log)
    this.#files = files
    this.#memtableBytesMax = options.memtableBytesMax
    this.#timer = setInterval(() => {
      this.tick(database.free.wasShort)
    }, TICK_MS).unref()
  }

  override write(operations: Iterable<DiskOperation>, done: DiskDone): void {
    this.#meter.measure(
      operations,
      (counted, measured) => super.write(counted, measured),
      (error) => {
        if (error === undefined) this.#acknowledged.recordProgress(this.progress)
        done(error)
      }
    )
  }

  override clear(range: ClearedRange, done: DiskDone, isAwaited?: () => boolean): void {
    const cleared: DiskDone = (error) => {
      this.#acknowledged.recordClear(this.progress)
      done(error)
    }
    super.clear(range, cleared, isAwaited)
  }

  verifyFiles(done: (error: string | undefined) => void): void {
    this.database.checkTables()
    void this.startupChecker.run().then(done)
  }

  /**
   * Yields all entries of a range in chunks of bounded size. Used while a node starts. A damaged value does not end the
   * scan (see `loadOrReport`).
   * @throws {DiskError}
   */
  async *scanChunks(range: KeyRange): AsyncIterable<readonly DiskEntry[]> {
    const readView = this.readView([range])
    let chunk: DiskEntry[] = []
    let sizeBytes = 0
    try {
      for await (const stored of readView.storedRange(range, SCAN_CHUNK_BYTES)) {
        for (const entry of stored) {
          const loaded = this.loadOrReport(entry)
          chunk.push(loaded)
          sizeBytes += loaded.value.length
          if (sizeBytes < SCAN_CHUNK_BYTES) continue
          yield chunk
          chunk = []
          sizeBytes = 0
        }
      }
      yield chunk
    } finally {
      readView.close()
    }
  }

  /** Like `scanChunks`, for entries that have to be in memory together anyway. */
  async scan(range: KeyRange): Promise<DiskEntry[]> {
    return (await Array.fromAsync(this.scanChunks(range))).flat()
  }

  /**
   * Starts to free the space of deleted data in the database (`LevelDisk.reclaim`). The log frees its segments by
   * itself.
   */
  reclaim(uses: () => readonly DiskUse[]): void {
    this.database.reclaim(() => [...uses(), { ...REFERRERS_RANGE, neededBytes: Infinity }])
  }

  /** From now on, writes wait for space if the disk is full. See `LevelDisk.reopenWhenFull`. */
  reopenWhenFull(onUnavailable: (isUnavailable: boolean) => void): void {
    this.#files.waitsForSpace = true
    this.database.reopenWhenFull(onUnavailable)
  }

  /** From now on, a write that finds no space fails. */
  stopWaitingForSpace(): void {
    this.#files.waitsForSpace = false
    this.database.stopWaitingForSpace()
  }

  /** Whether LevelDB's background work (flushes and compactions) is so far behind that bulk writes should wait. */
  get isBehind(): boolean {
    return this.waitingBytes > this.#memtableBytesMax / 2 || this.database.isBehind
  }

  measurement(): DiskMeasurement {
    const { durationMs, records, bytes } = this.#meter
    return { durationMs, records, bytes, capacityBytes: this.database.free.capacityBytes, isBehind: this.isBehind }
  }

  /** Waits for earlier writes, and releases the directory. A second call has no further effect. */
  async close(): Promise<void> {
    await (this.#closed ??= this.#close())
  }

  async #close(): Promise<void> {
    clearInterval(this.#timer)
    this.stopWaitingForSpace()
    await new Promise((resolve) => {
      this.finish(new DiskError('write_failed', 'the disk is closed'), resolve)
    }) // on failure, the log still has every batch
    await this.startupChecker.close()
    this.#acknowledged.close()
    await this.#files.close()
    await this.database.close()
  }
}
