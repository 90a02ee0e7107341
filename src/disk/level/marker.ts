import { access, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DiskError } from '../../ports/index.ts'
import { hasCode, ignoreMissing } from './disk-errors.ts'
import { writeFileDurably } from '../../runtime/durable-file.ts'

const MARKER_TEXT = `{
  "note": "The database beside this file was written to at least once. If the database is missing, this node's data is lost, and the node must not start empty under its old identity. To give the node up, remove the whole directory, never this file alone."
}
`

/** The format version of the data directory. A release that increments it must still open the earlier formats. */
const FORMAT = 2
const FORMAT_TEXT = `{ "format": ${FORMAT} }\n`

const formatFile = (directory: string): string => join(directory, 'format.json')
const markerFile = (directory: string): string => join(directory, 'database-exists.json')

export const databaseDirectory = (directory: string): string => join(directory, 'db')

/** The subdirectory of the data directory that holds the segment files of the node's own write-ahead log. */
export const logDirectory = (directory: string): string => join(directory, 'log')

/**
 * Writes the marker, a file beside the database which says that the database contains a durable batch. The marker is
 * written after the first batch has become durable, and before that batch is acknowledged. So if the marker exists and
 * the database is missing or empty, data was lost, no matter when the process crashed.
 */
export async function writeMarker(directory: string): Promise<void> {
  await writeFileDurably(markerFile(directory), MARKER_TEXT)
}

/** Writes the format version into a new directory. To be called before anything else is stored in it. */
export async function writeFormat(directory: string): Promise<void> {
  await writeFileDurably(formatFile(directory), FORMAT_TEXT)
}

/**
 * The error texts for a data directory in a format that this version cannot read (`isForeign`): why it cannot be used,
 * and what to do.
 */
export const FOREIGN_FORMAT = {
  unusable:
    'another version of GoKeyDB wrote it, in a format that this one does not read (format.json is missing or differs)',
  advice:
    'Start the cluster with that version, run "gokeydb backup FILE", and then "gokeydb restore FILE" on a new cluster of this version. If this version has run here, that file is damaged: copy it from another node, or move the data directory away.'
}

/** What the files in a directory say about its history. Has to be read before LevelDB opens the database. */
export interface DirectoryState {
  /** Whether the marker file exists, which records that the database contains data. */
  readonly marked: boolean
  /** Whether LevelDB's CURRENT file exists. Without it, LevelDB would create a new, empty database. */
  readonly current: boolean
  /**
   * Whether any of LevelDB's log or table files exist. LevelDB creates them only after CURRENT, so if CURRENT is
   * missing, they are the remains of a damaged database.
   */
  readonly remains: boolean
  /** Whether the directory has the file with its format version, which `writeFormat` creates. */
  readonly hasFormat: boolean
  /** Whether the directory has a database in a format that this version must not open. */
  readonly isForeign: boolean
}

export async function inspectDirectory(directory: string): Promise<DirectoryState> {
  const [marked = false, files = [], format] = await Promise.all([
    access(markerFile(directory)).then(() => true, ignoreMissing),
    readdir(databaseDirectory(directory)).catch(ignoreMissing),
    readFile(formatFile(directory), 'utf8').catch(ignoreMissing)
  ])
  const [current, hasFormat] = [files.includes('CURRENT'), format === FORMAT_TEXT]
  return {
    marked,
    current,
    hasFormat,
    isForeign: current && !hasFormat,
    remains: files.some((file) => /\.(ldb|sst|log)$/.test(file))
  }
}

/**
 * Checks that an open database, and the `others` of the node's files, were not deleted or moved. LevelDB would not
 * notice for a long time: it continues to write to its open log file, which no later process can find.
 * @throws {DiskError} if one is gone
 */
export async function checkExistence(directory: string, ...others: readonly string[]): Promise<void> {
  const paths = [join(databaseDirectory(directory), 'CURRENT'), ...others]
  const results = await Promise.allSettled(paths.map((path) => access(path)))
  if (results.some((result) => result.status === 'rejected' && hasCode(result.reason, 'ENOENT')))
    throw new DiskError('lost', `the database in ${directory} was deleted or moved while this node was running`)
}
