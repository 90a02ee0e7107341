import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { DecodeError } from '../../base/index.ts'
import { FormatReader } from './format-reader.ts'
import { parseLogRecords } from './log-file.ts'
import { readEntireFile } from './read-file.ts'
import { TAG_BYTES } from './table-file.ts'

export interface Table {
  readonly number: number
  readonly level: number
  readonly sizeBytes: number
  /** The first and the last key. */
  readonly smallest: Buffer
  readonly largest: Buffer
}

/** The field tags of a manifest record (LevelDB's db/version_edit.cc). Fields with other tags hold a single number. */
const [COMPARATOR, LOG_NUMBER, COMPACT_POINTER, DELETED_TABLE, NEW_TABLE] = [1, 2, 5, 6, 7]

export const fileName = (number: number, extension: string): string => `${String(number).padStart(6, '0')}.${extension}`

/**
 * Reads the manifest in LevelDB's folder, even while LevelDB is appending to it.
 * @returns undefined if the manifest is missing, which LevelDB reports when it opens the database
 * @throws {DecodeError} if the manifest is damaged
 */
export async function readManifest(database: string): Promise<Manifest | undefined> {
  const current = await readEntireFile(join(database, 'CURRENT')).then(String, () => undefined)
  if (current === undefined) return undefined
  if (!/^MANIFEST-\d+\n$/.test(current)) throw new DecodeError('CURRENT names no manifest')
  const file = await readEntireFile(join(database, current.trim())).catch(() => undefined)
  if (file === undefined) return undefined
  const manifest = new Manifest()
  manifest.apply(file, current.trim())
  return manifest
}

/** Which files LevelDB needs. */
export class Manifest {
  /** The number of the oldest write-ahead log whose batches are in no table; 0 in a new database. */
  logNumber = 0
  readonly tables = new Map<number, Table>()
  #appliedBytes = 0

  /** Applies what was appended to the file since the last call. @returns the file's size */
  readMore(path: string): number {
    const descriptor = openSync(path, 'r')
    try {
      const sizeBytes = fstatSync(descriptor).size
      const rest = Buffer.alloc(sizeBytes - this.#appliedBytes)
      this.apply(rest.subarray(0, readSync(descriptor, rest, { position: this.#appliedBytes })), path)
      return sizeBytes
    } finally {
      closeSync(descriptor)
    }
  }

  /** Applies the complete records of the file's next bytes. @throws {DecodeError} */
  apply(bytes: Buffer, name: string): void {
    const parsed = parseLogRecords(bytes, this.#appliedBytes)
    if (parsed === undefined) throw new DecodeError(`${name} lacks a record, although later ones are there`)
    this.#appliedBytes += parsed.endAt
    for (const record of parsed.records) {
      const reader = new FormatReader(record)
      const key = (): Buffer => reader.take(reader.varint()).subarray(0, -TAG_BYTES)
      while (reader.hasMore) {
        const [tag, first] = [reader.varint(), reader.varint()]
        if (tag === COMPARATOR) reader.take(first)
        else if (tag === LOG_NUMBER) this.logNumber = first
        else if (tag === COMPACT_POINTER) key()
        else if (tag === DELETED_TABLE) this.tables.delete(reader.varint())
        else if (tag === NEW_TABLE) {
          const number = reader.varint()
          this.tables.set(number, { number, level: first, sizeBytes: reader.varint(), smallest: key(), largest: key() })
        }
      }
    }
  }
}
