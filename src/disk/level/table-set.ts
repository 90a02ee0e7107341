import { constants, existsSync, readFileSync, readSync, statSync } from 'node:fs'
import { link, readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { DecodeError } from '../../base/index.ts'
import { makeDirectory } from '../../runtime/durable-file.ts'
import { ignoreMissing } from './disk-errors.ts'
import { FileDescriptorCache } from './file-descriptor-cache.ts'
import { fileName, Manifest } from './manifest.ts'
import type { Table } from './manifest.ts'
import { databaseDirectory } from './marker.ts'
import { TableIndex } from './table-index.ts'
import { UnflushedKeys } from './unflushed-keys.ts'

/** The manifest is polled at most this often. A younger table is still in the page cache, where no disk can harm it. */
const FOLLOW_MS = 10
const DESCRIPTORS_MAX = 16
const NO_KEY = Buffer.alloc(0)

/**
 * The tables that LevelDB's reads depend on: those in its manifest, and the **retired** ones, which a compaction has
 * replaced and which are not verified yet. A hard link to each table keeps its file when LevelDB deletes it.
 */
export class TableSet {
  /** The tables in groups, each sorted by key and without overlaps. Of two groups with a key, the first is newer. */
  runs: ReadonlyArray<readonly Table[]> = []
  /** The keys that may be in none of `runs`. */
  readonly unflushed = new UnflushedKeys()
  onRetired = (): void => {}
  readonly #database: string
  readonly #links: string
  readonly #indexCountMax: number
  readonly #tables = new Map<number, Table>()
  readonly #indexes = new Map<number, TableIndex>()
  readonly #descriptors = new FileDescriptorCache((number) => this.pathOf(number), constants.O_RDONLY, DESCRIPTORS_MAX)
  #manifest = new Manifest()
  #manifestPath = ''
  #manifestBytes = 0
  #followedMs = -Infinity
  #linking: Promise<void> = Promise.resolve()
  #scratch = Buffer.alloc(0)

  /** @param indexCountMax how many tables have their index and filter in memory */
  constructor(directory: string, indexCountMax: number) {
    this.#database = databaseDirectory(directory)
    this.#links = join(directory, 'table-links')
    this.#indexCountMax = indexCountMax
  }

  /** Takes over the retired tables that an earlier process has left, and links all others. */
  async open(): Promise<void> {
    await makeDirectory(this.#links).catch(() => {}) // a full disk must not prevent a start
    for (const name of (await readdir(this.#links).catch(ignoreMissing)) ?? []) {
      if (!/^\d+\.link$/.test(name)) continue
      const number = Number.parseInt(name, 10)
      const [kept, live] = await Promise.all(
        [this.#linkOf(number), this.#fileOf(number)].map((path) => stat(path).catch(ignoreMissing))
      )
      // In a copy of the directory, a link has become a file of its own.
      if (kept === undefined || (live !== undefined && live.ino !== kept.ino))
        await rm(this.#linkOf(number), { force: true })
      else this.#tables.set(number, { number, level: 0, sizeBytes: kept.size, smallest: NO_KEY, largest: NO_KEY })
    }
    this.follow(true)
    await this.#linking
  }

  #fileOf(number: number): string {
    return join(this.#database, fileName(number, 'ldb'))
  }

  #linkOf(number: number): string {
    return join(this.#links, fileName(number, 'link'))
  }

  pathOf(number: number): string {
    return existsSync(this.#linkOf(number)) ? this.#linkOf(number) : this.#fileOf(number)
  }

  get live(): Table[] {
    return [...this.#manifest.tables.values()]
  }

  get retired(): Table[] {
    return [...this.#tables.values()].filter(({ number }) => !this.#manifest.tables.has(number))
  }

  /** Reads what LevelDB has appended to its manifest. Never throws. */
  follow(isForced = false): void {
    if (!isForced && performance.now() < this.#followedMs + FOLLOW_MS) return
    this.#followedMs = performance.now()
    try {
      this.#update()
    } catch {
      // A later call tries again, and `StartupFileChecker` reports a damaged manifest.
    }
  }

  /** To be called when LevelDB was first opened, which turns its logs into tables. @throws if the manifest is unreadable */
  followOpened(): void {
    this.#manifestPath = ''
    this.#update()
  }

  #update(): void {
    const { logNumber } = this.#manifest
    if (!this.#readManifest()) return
    for (const [number, table] of this.#manifest.tables) {
      // Without a link, as on a file system that has none, a table is verified only while LevelDB has it.
      if (!this.#tables.has(number))
        this.#linking = this.#linking.then(() => link(this.#fileOf(number), this.#linkOf(number)).catch(() => {}))
      this.#tables.set(number, table)
    }
    this.#sort()
    if (this.#manifest.logNumber !== logNumber) this.unflushed.noticeFlush()
    if (this.#tables.size > this.#manifest.tables.size) this.onRetired()
  }

  #readManifest(): boolean {
    const sizeBytes = statSync(this.#manifestPath, { throwIfNoEntry: false })?.size
    if (sizeBytes === this.#manifestBytes) return false
    // LevelDB replaces its manifest whenever it is opened.
    const isNew = sizeBytes === undefined
    const path = isNew
      ? join(this.#database, readFileSync(join(this.#database, 'CURRENT'), 'utf8').trim())
      : this.#manifestPath
    const manifest = isNew ? new Manifest() : this.#manifest
    this.#manifestBytes = manifest.readMore(path)
    this.#manifestPath = path
    this.#manifest = manifest
    return true
  }

  #sort(): void {
    const live = this.live.sort((one, other) => one.level - other.level || other.number - one.number)
    const levels = Map.groupBy(live, ({ level }) => level)
    const overlapping = [...this.retired, ...(levels.get(0) ?? [])]
    levels.delete(0)
    const sorted = levels.values().map((run) => run.sort((one, other) => one.smallest.compare(other.smallest)))
    this.runs = [...overlapping.map((table) => [table]), ...sorted]
  }

  /** @throws {DecodeError} if the table is damaged; the system's error if it cannot be read */
  indexOf({ number, sizeBytes }: Table): TableIndex {
    let index = this.#indexes.get(number)
    if (index !== undefined) return index
    index = new TableIndex((offset, count) => this.#read(number, offset, count), sizeBytes)
    if (this.#indexes.size >= this.#indexCountMax) this.#indexes.delete(this.#indexes.keys().next().value!)
    this.#indexes.set(number, index)
    return index
  }

  #read(number: number, offset: number, sizeBytes: number): Buffer {
    if (this.#scratch.length < sizeBytes) this.#scratch = Buffer.allocUnsafeSlow(sizeBytes)
    const { descriptor, release } = this.#descriptors.use(number)
    try {
      if (readSync(descriptor, this.#scratch, 0, sizeBytes, offset) < sizeBytes) throw new DecodeError('it is cut')
      return this.#scratch.subarray(0, sizeBytes)
    } finally {
      release()
    }
  }

  async drop(number: number): Promise<void> {
    this.#tables.delete(number)
    this.#indexes.delete(number)
    this.#descriptors.forget(number)
    this.#sort()
    await this.#linking
    await rm(this.#linkOf(number), { force: true })
  }

  async close(): Promise<void> {
    this.#followedMs = Infinity
    this.runs = []
    this.#descriptors.forgetAll()
    await this.#linking
  }
}
