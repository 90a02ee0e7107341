import { link, mkdir, readFile, readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { PRIVATE_DIRECTORY_MODE } from '../../base/index.js'
import { hasCode } from './disk-errors.js'
import { isBatchMissing } from './log-file.js'
import { databaseDirectory } from './marker.js'

/** The message in LevelDB's LOG file when it skips a part of a write-ahead log. */
const LEFT_OUT = /dropping \d+ bytes/

/**
 * The space that LevelDB needs to open a database, in addition to the size of its logs: for a new manifest and log, and
 * for the tables' indexes.
 */
const OPENING_BYTES = 256 * 1024

const isLog = (file: string): boolean => file.endsWith('.log')

/**
 * The space that LevelDB needs to open the database in a node's data directory. It includes the size of the logs, which
 * are only deleted after their contents are in tables.
 */
export async function measureOpeningBytes(directory: string): Promise<number> {
  const database = databaseDirectory(directory)
  const logs = (await readdir(database).catch(() => [])).filter(isLog)
  const sizes = await Promise.all(logs.map(async (name) => (await stat(join(database, name))).size))
  return sizes.reduce((sum, size) => sum + size, OPENING_BYTES)
}

/**
 * The write-ahead logs that LevelDB replays and deletes when it opens a database. If a log is damaged, LevelDB skips
 * batches and continues with later ones. Acknowledged keys and Raft votes would then be missing. So each log gets a
 * hard link, which preserves it until it has been checked. The check tolerates damage only in the last batch, because a
 * power failure may have interrupted that batch before it was acknowledged.
 */
export class ReplayedLogs {
  readonly #directory: string
  readonly #database: string
  /** Whether an earlier process hard-linked logs but exited before it had checked them. */
  readonly #isOverdue: boolean

  private constructor(directory: string, database: string, isOverdue: boolean) {
    this.#directory = directory
    this.#database = database
    this.#isOverdue = isOverdue
  }

  /** Creates the hard links to the logs. Has to be called before LevelDB opens the database. */
  static async keep(directory: string): Promise<ReplayedLogs> {
    const database = databaseDirectory(directory)
    const kept = join(directory, 'replayed')
    const before = await readdir(kept).catch(() => [])
    const logs = (await readdir(database).catch(() => [])).filter(isLog)
    if (logs.length > 0) await mkdir(kept, { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
    for (const log of logs) {
      await link(join(database, log), join(kept, log)).catch((error: unknown) => {
        if (!hasCode(error, 'EEXIST')) throw error
      })
    }
    return new ReplayedLogs(kept, database, before.length > 0)
  }

  /**
   * Whether a batch is missing in the logs although later ones are there. Has to be called after LevelDB has opened the
   * database.
   */
  async lackBatches(): Promise<boolean> {
    const isDoubtful =
      this.#isOverdue ||
      (await readFile(join(this.#database, 'LOG'), 'utf8').then(
        (text) => LEFT_OUT.test(text),
        () => true
      ))
    if (!isDoubtful) return false
    const logs = (await readdir(this.#directory)).filter(isLog).sort()
    return isBatchMissing(await Promise.all(logs.map((log) => readFile(join(this.#directory, log)))))
  }

  /** Deletes the hard links. To be called once the logs have been checked. */
  async release(): Promise<void> {
    await rm(this.#directory, { recursive: true, force: true })
  }
}
