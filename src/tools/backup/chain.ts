/** A chain is a full backup, and the incremental ones that were made on top of it, oldest first. */
import { basename, dirname, join } from 'node:path'
import { BackupError } from './errors.ts'
import { BackupFileManager, isMissing } from './backup-file-manager.ts'
import type { OpenFile } from './backup-file-manager.ts'
import { openChainKeys } from './chain-keys.ts'
import { sectionName } from './format.ts'
import type { Header, Section } from './format.ts'
import { KeyDigest } from './key-streams.ts'
import type { LostKeyList } from './lost-keys.ts'
import { countKeys, PageCursor } from './pages.ts'
import type { Pages } from './pages.ts'
import type { ProgressObserver } from './progress.ts'
import { BackupReader } from './reader.ts'

/** A backup file that has been read to its end and found intact. */
export interface Backup extends OpenFile {
  readonly header: Header
  readonly sections: readonly Section[]
  readonly sizeBytes: number
  /** The checksum of the file's last block, in hex. Checksums are chained, so it depends on every byte of the file. */
  readonly checksum: string
  /** The keys of the cluster, and the records of this file, which are fewer in an increment. */
  readonly keyCount: number
  readonly recordCount: number
  readonly lost: LostKeyList
  readonly format: number
  /** Whether its keys are in the buckets of an earlier hash. */
  readonly hasOtherHash: boolean
  /** Only in format 2: whether it was completed by a second run, and so is not of one point in time. */
  readonly isResumed: boolean
}

export type Chain = readonly Backup[]

export const resumedWarning = (name: string): string =>
  `warning: ${name} was resumed, so it is not of one point in time, and may have half of a transaction across partitions`

/** Gets the pages of a full backup while it is verified, which saves reading it again. */
type PageTap = (page: Buffer) => void

/** Reads and verifies a file to its end. @throws {BackupError} */
export async function checkFile(input: OpenFile, observer: ProgressObserver, tap?: PageTap): Promise<Backup> {
  const reader = new BackupReader(input)
  const { size } = await input.file.stat()
  for await (const page of reader.pages()) {
    if (reader.header?.base === undefined) tap?.(page)
    observer.progress(`checking ${input.name}`, reader.mark.sizeBytes, size, 'bytes')
  }
  const { header, sections, format, hasOtherHash } = reader
  const { sizeBytes, checksum } = reader.mark
  const sum = (field: 'keys' | 'records'): number => sections.reduce((total, section) => total + section[field], 0)
  return {
    ...input,
    header: header!,
    sections,
    sizeBytes,
    checksum: checksum.toString('hex'),
    keyCount: sum('keys'),
    recordCount: sum('records'),
    lost: reader.lost,
    format,
    hasOtherHash,
    isResumed: sections.some(({ resumed }) => resumed === true)
  }
}

/** Like `checkFile`, but closes an increment: a chain may have thousands. `openChainKeys` opens it again. */
async function checkLinkFile(input: OpenFile, observer: ProgressObserver, tap?: PageTap): Promise<Backup> {
  const backup = await checkFile(input, observer, tap)
  if (backup.header.base !== undefined && backup.format > 2 && backup.path !== undefined) await backup.file.close()
  return backup
}

/** Verifies files and their links. Missing bases are looked for beside the first. @throws {BackupError} */
export async function openChain(
  files: BackupFileManager,
  paths: readonly string[],
  observer: ProgressObserver,
  tap?: PageTap
): Promise<Chain> {
  const given: Backup[] = []
  for (const path of paths) given.push(await checkLinkFile(await files.input(path), observer, tap))
  return await completeChain(files, given, observer)
}

async function completeChain(files: BackupFileManager, given: Chain, observer: ProgressObserver): Promise<Chain> {
  const chain = [...given]
  for (const [at, backup] of chain.entries()) if (at > 0) checkLink(chain[at - 1]!, backup)
  for (let first = chain[0]; first?.header.base !== undefined; first = chain[0]) {
    const base = await checkLinkFile(await openBase(files, first, first.header.base.file), observer)
    checkLink(base, first)
    chain.unshift({ ...base, sections: [] }) // only the last one's are needed
  }
  return chain
}

/**
 * Verifies backup files. Unlike in a restore, they may come in any order and belong to several chains (a full backup
 * and its incremental ones), as with a shell's `*`.
 * @param intact called for each file that is intact by itself
 * @throws {BackupError} at the first file that cannot be restored
 */
export async function verify(
  files: BackupFileManager,
  paths: readonly string[],
  observer: ProgressObserver,
  intact: (backup: Backup) => void
): Promise<void> {
  const byChecksum = new Map<string, Backup>()
  const add = (backup: Backup): void => {
    if (byChecksum.has(backup.checksum)) return
    byChecksum.set(backup.checksum, backup)
    intact(backup)
  }
  for (const path of paths) add(await checkLinkFile(await files.input(path), observer))
  const baseOf = (backup: Backup): Backup | undefined => byChecksum.get(backup.header.base?.checksum ?? '')
  const bases = new Set(byChecksum.values().map(baseOf))
  // Adding up each chain's last backup applies all changes of the others.
  for (const last of [...byChecksum.values()].filter((backup) => !bases.has(backup))) {
    const given = [last]
    for (let base = baseOf(last); base !== undefined; base = baseOf(base)) given.unshift(base)
    const chain = await completeChain(files, given, observer)
    for (const backup of chain) add(backup)
    await using own = new BackupFileManager()
    await openCheckedKeys(own, chain, observer)
  }
}

async function openBase(files: BackupFileManager, { name, path }: Backup, baseName: string): Promise<OpenFile> {
  const missing = new BackupError(
    `${name} is intact, but it is incremental and needs its base, which was called ${baseName}; name the full backup first, then each incremental one`
  )
  if (path === undefined) throw missing
  return await files.input(join(dirname(path), basename(baseName))).catch((error: unknown) => {
    throw isMissing((error as Error).cause) ? missing : error
  })
}

function checkLink(before: Backup, { name, header: { base, clusterId } }: Backup): void {
  if (base?.checksum === before.checksum) return
  const error =
    base === undefined
      ? 'it is a full backup, which can only come first'
      : clusterId !== before.header.clusterId
        ? 'they are of different clusters'
        : `it was made on top of another backup, which was called ${base.file} then`
  throw new BackupError(
    `${name} does not continue ${before.name}: ${error}; name the full backup first, then each incremental one in its order`
  )
}

/** Like `openChainKeys`, but first checks that the increments fit, and add up to the last one's hashes. */
export async function openCheckedKeys(
  files: BackupFileManager,
  chain: Chain,
  observer: ProgressObserver
): Promise<() => Pages> {
  const pages = await openChainKeys(files, chain)
  if (chain.length === 1) return pages
  const { name, sections, keyCount } = chain.at(-1)!
  const cursor = new PageCursor(pages())
  let doneCount = 0
  for (const section of sections) {
    const tally = new KeyDigest()
    for await (const page of cursor.upTo(section.last)) {
      const count = countKeys(page)
      tally.add(page, count)
      observer.progress(`checking ${name} with its bases`, (doneCount += count), keyCount, 'keys')
    }
    if (section.sha256 !== undefined && tally.sha256() !== section.sha256)
      throw new BackupError(
        `${name} and its bases do not add up to the keys that ${sectionName(section)} had; take a full backup`
      )
  }
  return pages
}
