import { existsSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextPass, setTimeout as pause } from 'node:timers/promises'
import { DecodeError } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import { DiskError } from '../../ports/index.ts'
import { corruptDatabaseError, hasCode } from './disk-errors.ts'
import type { Table } from './manifest.ts'
import { ReadVerifier } from './read-verifier.ts'
import type { TableSet } from './table-set.ts'
import { checkTable } from './table-file.ts'
import { readEntireFile } from './read-file.ts'

/** At startup, only the newest tables are checked, up to this many bytes. That takes less than a second. */
const START_BYTES_MAX = 256 * 1024 * 1024
/** A background check pauses after this many bytes, which take about 1 ms. With the pauses, it reads 10 MB/s. */
const STEP_BYTES = 256 * 1024
const PAUSE_MS = 25
/** While a file of this name is in the data directory, damage that cannot be corrected is only logged. */
const IGNORE_FILE = 'ignore-damaged-tables'

/** `closed` means that LevelDB is not open. Only then are bits corrected. */
type Mode = 'closed' | 'urgent' | 'background'

const isDamage = (thrown: unknown): thrown is Error => thrown instanceof DecodeError || hasCode(thrown, 'EIO')

/**
 * Verifies the checksums of LevelDB's tables, which LevelDB does not. The checksums of our records cannot replace that:
 * if a key, an index or a filter is damaged, a lookup finds no record, or an older one that is intact.
 */
export class TableVerifier {
  readonly set: TableSet
  readonly reads: ReadVerifier
  /** Called when `checkSuspects` has work. */
  onSuspect = (): void => {}
  readonly #directory: string
  readonly #log: Logger
  /** The numbers of the tables that were already checked in the current pass over all tables. */
  readonly #checked = new Set<number>()
  /** The numbers of the tables in which a read has found damage. */
  readonly #suspects = new Set<number>()
  readonly #correctable = new Set<number>()
  #isClosed = false

  constructor(directory: string, set: TableSet, log: Logger) {
    this.#directory = directory
    this.#log = log
    this.set = set
    set.onRetired = () => this.onSuspect()
    this.reads = new ReadVerifier(set, ({ number }, thrown) => {
      if (hasCode(thrown, 'ENOENT')) return // it was retired before it got its link
      if (!isDamage(thrown)) throw thrown
      if (existsSync(join(directory, IGNORE_FILE))) return
      this.#suspects.add(number)
      this.onSuspect()
      throw new DiskError('corrupt', `${set.pathOf(number)} is damaged: ${thrown.message}`)
    })
  }

  /** Whether a table has a wrong bit, so that LevelDB should be closed for `correct`. */
  get needsCorrection(): boolean {
    return this.#correctable.size > 0
  }

  /**
   * Continues the current pass over all tables: checks those not checked yet, the newest first.
   * @param mode `closed` is for the start, and leaves the pass unfinished if the database is large; `urgent` begins a
   * new pass
   * @throws {DiskError} `corrupt`, with the remedy
   */
  async run(mode: Mode): Promise<void> {
    if (mode === 'urgent') this.#checked.clear()
    this.set.follow(true)
    let leftBytes = mode === 'closed' ? START_BYTES_MAX : Infinity
    for (const table of this.set.live.sort((one, other) => other.number - one.number)) {
      if (this.#isClosed || (leftBytes -= table.sizeBytes) < 0) return
      if (!this.#checked.has(table.number)) await this.#check(table, mode)
      this.#checked.add(table.number)
    }
    if (mode !== 'closed') this.#checked.clear()
  }

  /**
   * Checks the tables in which a read has found damage, and the retired ones, which are then deleted. One that fails
   * stays, so that the next start fails too.
   * @throws {DiskError} `corrupt`, with the remedy
   */
  async checkSuspects(): Promise<void> {
    for (;;) {
      const [retired] = this.set.retired
      const table = retired ?? this.set.live.find(({ number }) => this.#suspects.has(number))
      if (table === undefined) return
      await this.#check(table, 'urgent', retired !== undefined)
      this.#suspects.delete(table.number)
      if (retired !== undefined) await this.set.drop(retired.number)
    }
  }

  /**
   * Corrects the wrong bits that are known. LevelDB must be closed: its caches or a compaction may have the wrong bit,
   * which no check would find any more.
   * @throws {DiskError} `corrupt`, with the remedy
   */
  async correct(): Promise<void> {
    this.set.follow(true)
    await this.checkSuspects()
    for (const table of this.set.live) if (this.#correctable.has(table.number)) await this.#check(table, 'closed')
    this.#correctable.clear()
  }

  async #check({ number, sizeBytes }: Table, mode: Mode, isRetired = false): Promise<void> {
    const path = this.set.pathOf(number)
    try {
      const file = await readEntireFile(path)
      if (file.length !== sizeBytes) throw new DecodeError(`it has ${file.length} bytes instead of ${sizeBytes}`)
      const offsets: number[] = []
      const corrected = (offset: number, keepsKeys: boolean): void => {
        // A wrong bit in a value is left to the record's checksum.
        if (!isRetired) offsets.push(offset)
        else if (!keepsKeys) throw new DecodeError('a compaction has copied a wrong bit of its keys')
      }
      // The steps grow with the backlog of retired tables, so that a busy node keeps up with its compactions.
      const stepBytesMax = STEP_BYTES * (isRetired ? this.set.retired.length : 1)
      let stepBytes = 0
      for (const blockBytes of checkTable(file, corrected)) {
        if ((stepBytes += blockBytes) < stepBytesMax) continue
        stepBytes = 0
        await (mode === 'background' ? pause(PAUSE_MS) : nextPass())
        if (this.#isClosed && mode === 'background') return
      }
      if (mode === 'closed') for (const offset of offsets) await this.#correct(path, file, offset)
      else if (offsets.length > 0) this.#correctable.add(number)
    } catch (thrown) {
      // Ignore a missing file: a compaction has replaced this table. If LevelDB still needs the table, it reports the
      // loss itself.
      if (hasCode(thrown, 'ENOENT')) return
      if (!isDamage(thrown)) throw thrown
      const reason = `${path}: ${thrown.message}`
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
    await using handle = await open(path, 'r+')
    await handle.write(file, offset, 1, offset)
    await handle.datasync()
    this.#log.warn('a table of the database had a wrong bit, which is corrected', { file: path, offset })
  }

  close(): void {
    this.#isClosed = true
  }
}
