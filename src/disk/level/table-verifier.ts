import { existsSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextPass, setTimeout as pause } from 'node:timers/promises'
import { DecodeError } from '../../base/index.js'
import type { Logger } from '../../base/index.js'
import { DiskError } from '../../ports/index.js'
import { corruptDatabaseError, hasCode } from './disk-errors.js'
import { fileName, readManifest } from './manifest.js'
import { databaseDirectory } from './marker.js'
import { checkTable } from './table-file.js'
import { readEntireFile } from './read-file.js'

/** At startup, only the newest tables are checked, up to this many bytes. That takes less than a second. */
const START_BYTES_MAX = 256 * 1024 * 1024
/** A background check pauses after this many bytes, which take about 1 ms. With the pauses, it reads 10 MB/s. */
const STEP_BYTES = 256 * 1024
const PAUSE_MS = 25
/** While a file of this name is in the data directory, damage that cannot be corrected is only logged. */
const IGNORE_FILE = 'ignore-damaged-tables'

/**
 * Verifies the checksums of LevelDB's tables, which LevelDB does not. The checksums of our records cannot replace that:
 * if a key, an index or a filter is damaged, a lookup finds no record, or an older one that is intact.
 */
export class TableVerifier {
  /**
   * Whether a table file was corrected since LevelDB was opened. If so, LevelDB may still have the wrong bytes in
   * memory.
   */
  hasCorrected = false
  readonly #directory: string
  readonly #log: Logger
  /** The numbers of the tables that were already checked in the current pass over all tables. */
  readonly #checked = new Set<number>()
  #isClosed = false

  constructor(directory: string, log: Logger) {
    this.#directory = directory
    this.#log = log
  }

  /**
   * Continues the current pass over all tables: checks those not checked yet, the newest first. The only change that it
   * makes is to correct single flipped bits.
   * @param mode `start` leaves the pass unfinished if the database is large; `urgent` begins a new pass
   * @throws {DiskError} `corrupt`, with the remedy
   */
  async run(mode: 'start' | 'urgent' | 'background'): Promise<void> {
    if (mode === 'urgent') this.#checked.clear()
    const manifest = await readManifest(databaseDirectory(this.#directory)).catch((thrown: unknown) => {
      throw corruptDatabaseError(this.#directory, thrown)
    })
    let leftBytes = mode === 'start' ? START_BYTES_MAX : Infinity
    for (const [number, sizeBytes] of [...(manifest?.tables ?? [])].sort(([one], [other]) => other - one)) {
      if (this.#isClosed || (leftBytes -= sizeBytes) < 0) return
      if (!this.#checked.has(number)) await this.#check(number, sizeBytes, mode === 'background')
      this.#checked.add(number)
    }
    if (mode !== 'start') this.#checked.clear()
  }

  async #check(number: number, sizeBytes: number, isThrottled: boolean): Promise<void> {
    const path = join(databaseDirectory(this.#directory), fileName(number, 'ldb'))
    try {
      const file = await readEntireFile(path)
      if (file.length !== sizeBytes) throw new DecodeError(`it has ${file.length} bytes instead of ${sizeBytes}`)
      const offsets: number[] = []
      let stepBytes = 0
      for (const blockBytes of checkTable(file, (offset) => offsets.push(offset))) {
        if ((stepBytes += blockBytes) < STEP_BYTES) continue
        stepBytes = 0
        await (isThrottled ? pause(PAUSE_MS) : nextPass())
        if (this.#isClosed) return
      }
      for (const offset of offsets) await this.#correct(path, file, offset)
    } catch (thrown) {
      // Ignore a missing file: a compaction has replaced this table. If LevelDB still needs the table, it reports the
      // loss itself.
      if (hasCode(thrown, 'ENOENT')) return
      if (!(thrown instanceof DecodeError) && !hasCode(thrown, 'EIO')) throw thrown
      const reason = `${path}: ${(thrown as Error).message}`
      const ignoreFile = join(this.#directory, IGNORE_FILE)
      if (!existsSync(ignoreFile))
        throw new DiskError(
          'corrupt',
          `${corruptDatabaseError(this.#directory, new Error(reason)).message}. If it has the only replica, create the file ${ignoreFile}, start the node, and back up what can be read: keys may be missing or out of date`
        )
      this.#log.error('a table of the database is damaged, so keys may be missing or out of date', { reason })
    }
  }

  async #correct(path: string, file: Buffer, offset: number): Promise<void> {
    const handle = await open(path, 'r+')
    try {
      await handle.write(file, offset, 1, offset)
      this.hasCorrected = true
      await handle.datasync()
    } finally {
      await handle.close()
    }
    this.#log.warn('a table of the database had a wrong bit, which is corrected', { file: path, offset })
  }

  close(): void {
    this.#isClosed = true
  }
}
