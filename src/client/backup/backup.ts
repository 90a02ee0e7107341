import { randomUUID } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import { basename } from 'node:path'
import { BUCKET_COUNT, messageOf } from '../../base/index.js'
import { GoKeyDbError } from '../database/index.js'
import { beginsKey, decodeSavedKeys, encodeSavedKeys } from '../../../protocols/kv/index.js'
import type { SavedKey, SavedKeyCursor } from '../../../protocols/kv/index.js'
import { checkFile, openChain, readChainPages, resumedWarning } from './chain.js'
import type { Backup, Chain } from './chain.js'
import { hasBeenOnePartition, isMark, readRestoreMark, RESTORE_MARK, survey } from './cluster.js'
import type { Cluster, HeldExport, Survey } from './cluster.js'
import { BackupError } from './errors.js'
import { discard, isAt, publish, syncName, resolveTarget, withSpaceAdvice } from './backup-file-manager.js'
import type { BackupFileManager } from './backup-file-manager.js'
import type { Header, SectionClose } from './format.js'
import { changesBetween, KeyDigest } from './key-streams.js'
import { isLost, isSameKey, keyName, LostKeyList } from './lost-keys.js'
import type { KeyName } from './lost-keys.js'
import { countKeys, decodePages } from './pages.js'
import type { Pages } from './pages.js'
import { timeText } from './progress.js'
import type { ProgressObserver } from './progress.js'
import { BackupReader } from './reader.js'
import type { Mark } from './reader.js'
import { walk } from './walk.js'
import { BackupWriter } from './writer.js'
import type { Sink } from './writer.js'

export interface BackupRequest {
  /** The destination: a path or a sink. */
  readonly to: string | Sink
  /** The paths of the earlier backups that an incremental one builds on, oldest first. Empty for a full one. */
  readonly bases: readonly string[]
  /** Whether the completed partitions of an interrupted backup to the same path are kept. */
  readonly resume: boolean
  /** Whether the backup skips the keys whose values the cluster has lost. By default it fails. */
  readonly skipLost?: boolean
  /** Whether the backup may replace a much larger file. By default it fails. */
  readonly force?: boolean
  /** Whether a failed backup leaves its partial file for `resume`. Default: true. */
  readonly keepsPartial?: boolean
  /** Once it has aborted, the backup no longer replaces the file at its path. */
  readonly signal?: AbortSignal
}

export interface BackupResult {
  readonly keyCount: number
  /** The number of keys and collection parts in the file. An incremental backup has only changed and deleted ones. */
  readonly recordCount: number
  readonly partitionCount: number
  readonly sizeBytes: number
  readonly lost: LostKeyList
}

interface Job {
  readonly cluster: Cluster
  readonly observer: ProgressObserver
  readonly chain: Chain
  readonly header: Header
  readonly surveyed: Survey
  readonly skipLost: boolean
}

/** Ends a backup without locks whose sections may have half a transaction. */
class InconsistentBackupError extends BackupError {
  constructor(reason: string) {
    super(`${reason}, so the backup has to begin again`)
  }
}

class MuchSmallerError extends BackupError {}

/** A backup's progress: the sections written so far, and the first bucket still to write. */
interface Written {
  readonly sections: readonly SectionClose[]
  readonly first: number
  readonly lost?: LostKeyList
}

const NOTHING: Written = { sections: [], first: 0 }

export const valueLostError = (saved: SavedKey): BackupError =>
  new BackupError(
    `no replica has a good copy of the key ${keyName(saved)}; set or delete it, or add --skip-lost to save all other keys and list all such ones`
  )

const mayBeLostOrMark = ({ isDeleted, database }: SavedKeyCursor): boolean =>
  isDeleted || database === RESTORE_MARK.database

export const incompleteRestoreError = (): BackupError =>
  new BackupError(
    `the cluster has only a part of its keys, because a restore is running or was interrupted; finish it, or accept the keys as they are: gokeydb del ${RESTORE_MARK.key} --db ${RESTORE_MARK.database}`
  )

/**
 * Takes a backup. If it fails, the output lacks its end block and fails verification, and an older file at the path is
 * untouched.
 */
export async function backUp(
  cluster: Cluster,
  files: BackupFileManager,
  { to, bases, resume, skipLost = false, force = false, keepsPartial = true, signal }: BackupRequest,
  observer: ProgressObserver
): Promise<BackupResult> {
  const chain = await openChain(files, bases, observer)
  const surveyed = await survey(cluster)
  const { clusterId, timeMs, unfinishedRestore } = surveyed
  if (unfinishedRestore !== undefined) throw incompleteRestoreError()
  const base = chain.at(-1)
  if (base !== undefined && base.header.clusterId !== clusterId) {
    throw new BackupError(
      `${base.name} is a backup of the cluster ${base.header.clusterId}, and this is ${clusterId}; take a full backup, without --base`
    )
  }
  const header: Header = {
    id: randomUUID(),
    clusterId,
    timeMs,
    ...(base && { base: { checksum: base.checksum, file: basename(base.path ?? base.name) } })
  }
  const job = { cluster, observer, chain, header, surveyed, skipLost }
  if (typeof to === 'string') return await toFile(job, files, to, { resume, force, keepsPartial, signal })
  try {
    return await write(job, new BackupWriter(await files.temporary(), to), NOTHING)
  } catch (cause) {
    throw new BackupError(`${withSpaceAdvice(cause)}\nWhat was written to stdout is not a complete backup.`, { cause })
  }
}

async function toFile(
  job: Job,
  files: BackupFileManager,
  path: string,
  {
    resume,
    force,
    keepsPartial,
    signal
  }: Required<Pick<BackupRequest, 'resume' | 'force' | 'keepsPartial'>> & { readonly signal: AbortSignal | undefined }
): Promise<BackupResult> {
  const target = await resolveTarget(path)
  for (const { file, name } of job.chain) {
    if ((await isAt(file, target.path)) || (await isAt(file, target.partialPath)))
      throw new BackupError(`the backup would replace its own base ${name}; give it another name`)
  }
  const old = resume ? await files.existing(target.partialPath) : undefined
  const kept = old && (await findKept(job, old, target.partialPath))
  await rejectForeign(job, files, target.path)
  const file = await files.partial(target)
  let result: BackupResult
  try {
    const writer = new BackupWriter(file)
    if (old !== undefined && kept !== undefined) await writer.copy(old, kept.mark)
    await old?.close() // frees the old file's disk space
    result = await write(job, writer, kept ?? NOTHING).catch(async (error: unknown) => {
      if (!(error instanceof InconsistentBackupError)) throw error
      job.observer.note(error.message)
      await file.truncate()
      return await write({ ...job, surveyed: await survey(job.cluster) }, new BackupWriter(file), NOTHING)
    })
    const backup = await checkFile({ name: target.partialPath, file, path: undefined }, job.observer)
    if (!force) await rejectMuchSmaller(job, files, backup, target.path)
    signal?.throwIfAborted()
    await publish(file, target)
    if (backup.isResumed) job.observer.note(resumedWarning(path))
  } catch (cause) {
    if (cause instanceof MuchSmallerError || !keepsPartial) {
      await discard(file, target) // or `--resume` would keep its sections, even after the keys are restored
      throw cause
    }
    throw new BackupError(
      `${messageOf(cause)}\nThe backup is not complete. To keep the partitions that are in ${target.partialPath}, repeat the command with --resume.`,
      { cause }
    )
  }
  await syncName(target)
  return result
}

/**
 * Throws if `path` holds another cluster's backup. Otherwise, after the loss of a cluster, a nightly job could
 * overwrite its last backup with a backup of the new, empty cluster.
 */
async function rejectForeign({ header }: Job, files: BackupFileManager, path: string): Promise<void> {
  const file = await files.existing(path)
  if (file === undefined) return
  const old = await new BackupReader({ name: path, file }).readHeader().catch((error: unknown) => {
    if (!(error instanceof BackupError)) throw error // a `BackupError` means it is not a backup
  })
  await file.close()
  if (old === undefined || old.clusterId === header.clusterId) return
  throw new BackupError(
    `${path} is a backup of another cluster (${old.clusterId}, ${timeText(old.timeMs)}), and may be its last one; move or delete it, or choose another name`
  )
}

/**
 * Throws if `backup` has less than half of the keys or bytes of the file at `path`, as after `FLUSHALL`. The sizes of two
 * incremental backups are not compared: they depend only on how much has changed.
 * @throws {MuchSmallerError}
 */
async function rejectMuchSmaller(
  { observer }: Job,
  files: BackupFileManager,
  backup: Backup,
  path: string
): Promise<void> {
  const file = await files.existing(path)
  if (file === undefined) return
  const { size } = await file.stat()
  const old = new BackupReader({ name: path, file }, { wasChecked: true })
  await readIntactPart(old, path, size, observer)
  await file.close()
  const keyCount = old.sections.reduce((total, { keys }) => total + keys, 0)
  const areIncremental = old.header?.base !== undefined && backup.header.base !== undefined
  const difference =
    2 * backup.keyCount < keyCount
      ? `${keyCount} keys, and the new backup only ${backup.keyCount}`
      : 2 * backup.sizeBytes < size && !areIncremental
        ? `${size} bytes, and the new backup only ${backup.sizeBytes}`
        : undefined
  if (difference === undefined) return
  throw new MuchSmallerError(
    `${path} has ${difference}, so the file was not replaced. If keys were deleted by mistake, restore them from it; otherwise choose another name, or add --force`
  )
}

/** Reads a file up to its end, or up to where it is damaged or was interrupted. */
async function readIntactPart(
  reader: BackupReader,
  name: string,
  sizeBytes: number,
  observer: ProgressObserver
): Promise<void> {
  try {
    for await (const _ of reader.pages())
      observer.progress(`checking ${name}`, reader.mark.sizeBytes, sizeBytes, 'bytes')
  } catch (error) {
    if (!(error instanceof BackupError)) throw error
  }
}

/**
 * Finds the sections (one per partition) that an interrupted backup has written completely, so that a resumed backup
 * can keep them. Undefined if there are none.
 */
async function findKept(
  { header, observer }: Job,
  file: FileHandle,
  name: string
): Promise<(Written & { readonly mark: Mark }) | undefined> {
  const reader = new BackupReader({ name, file })
  await readIntactPart(reader, name, (await file.stat()).size, observer)
  const { header: old, sections, lastSectionEnd, lost } = reader
  lost.truncate(reader.sectionsLostCount)
  const last = sections.at(-1)
  if (old === undefined || last === undefined) return undefined
  if (old.clusterId !== header.clusterId || old.base?.checksum !== header.base?.checksum) {
    throw new BackupError(
      `${name} was begun ${old.clusterId === header.clusterId ? 'with another --base' : 'with another cluster'}; leave --resume out to begin again`
    )
  }
  observer.note(
    `${name} has ${last.last + 1} of the ${BUCKET_COUNT} buckets, from ${timeText(old.timeMs)} on; the backup continues there`
  )
  return { sections, first: last.last + 1, mark: lastSectionEnd, lost }
}

/** Checks that no transaction spans this export and another one. @throws {InconsistentBackupError} */
async function checkIndependent(
  cluster: Cluster,
  { first, last, coordinatedWrites }: HeldExport,
  surveyed: Survey
): Promise<void> {
  if (coordinatedWrites)
    throw new InconsistentBackupError('the cluster has begun to use transactions across partitions')
  // A single partition runs transactions on any keys by itself, which leaves no mark.
  if (first > 0 && last === BUCKET_COUNT - 1 && (await hasBeenOnePartition(cluster, surveyed)))
    throw new InconsistentBackupError('the cluster was scaled to or from one partition')
}

async function write(
  { cluster, observer, chain, header, surveyed, skipLost }: Job,
  writer: BackupWriter,
  before: Written
): Promise<BackupResult> {
  const sections = [...before.sections]
  const isResumed = sections.length > 0
  const isPointInTime = surveyed.hasCoordinatedWrites && !isResumed
  const sum = (field: 'keys' | 'records'): number => sections.reduce((total, section) => total + section[field], 0)
  const { lost = new LostKeyList() } = before
  let committedLostCount = lost.count
  /**
   * Collections that turned out to be lost to data damage after their first parts had been written to the backup file.
   */
  const broken: KeyName[] = []
  const withoutBroken = (saved: SavedKey): SavedKey[] =>
    !broken.some((name) => isSameKey(name, saved))
      ? [saved]
      : beginsKey(saved)
        ? [{ ...saved, value: undefined, expiresAtMs: undefined }]
        : []
  /**
   * Yields the pages of exported keys, and records in the backup file each key whose value was lost to data damage. A
   * full backup omits such keys from the pages. An incremental one keeps them, so that their values in earlier backups
   * stay valid.
   */
  async function* withLostNoted(live: Pages): Pages {
    const brokenCount = broken.length
    for await (const page of live) {
      if (broken.length === 0 && countKeys(page, mayBeLostOrMark) === 0) {
        yield page
        continue
      }
      const batch = decodeSavedKeys(page).flatMap(withoutBroken)
      if (batch.some(isMark)) throw incompleteRestoreError()
      const found = batch.filter(isLost)
      if (found[0] !== undefined && !skipLost) throw valueLostError(found[0])
      for (const saved of found)
        if (!beginsKey(saved)) broken.push({ database: saved.database, key: Buffer.from(saved.key) })
      lost.add(found)
      await writer.keys(found, 'lost')
      yield encodeSavedKeys(chain.length === 0 ? batch.filter((saved) => !isLost(saved)) : batch)
    }
    if (broken.length > brokenCount)
      throw new GoKeyDbError('a part of a collection is lost, so its other parts have to be left out', {
        code: 'export_gone',
        outcome: 'unchanged'
      })
  }
  if (!isResumed) await writer.header(header)
  await walk(
    cluster,
    {
      clusterId: header.clusterId,
      first: before.first,
      isPointInTime,
      extraAttempts: () => broken.length,
      saved: () => readChainPages(chain),
      held: async () => {
        // Abort the backup if a restore has begun since the backup started, because the restore may have changed this
        // partition. Check this before the partition is written to the backup file. Otherwise `--resume` would keep the
        // partly restored data.
        if ((await readRestoreMark(cluster)) !== undefined) throw incompleteRestoreError()
      },
      visit: async (exported, { live, saved }) => {
        const { partition, first, last, index, revision, timeMs } = exported
        if (!isPointInTime && !isResumed) await checkIndependent(cluster, exported, surveyed)
        const [tally, doneCount] = [new KeyDigest(), sum('keys')]
        const count = (page: Buffer): void => {
          tally.add(page, countKeys(page))
          observer.progress('saving', doneCount + tally.count, surveyed.keyCount, 'keys')
        }
        await writer.begin({ partition, first, last, index, revision, timeMs, ...(isResumed && { resumed: true }) })
        let records = 0
        const found = withLostNoted(live)
        if (chain.length === 0) {
          for await (const page of found) {
            count(page)
            await writer.page(page)
            records += countKeys(page, () => true)
          }
        } else {
          const changes = changesBetween(decodePages(saved), decodePages(found), (batch) =>
            count(encodeSavedKeys(batch))
          )
          for await (const batch of changes) {
            await writer.keys(batch)
            records += batch.length
          }
        }
        const close = { records, keys: tally.count, sha256: tally.sha256() }
        await writer.close(close)
        sections.push(close)
      },
      leave: async (outcome) => {
        // A point-in-time backup commits only at its end, because a lost export rolls back all of its sections.
        if (isPointInTime && outcome === 'read') return
        if (isPointInTime) sections.length = 0
        if (outcome === 'read') committedLostCount = lost.count
        else lost.truncate(committedLostCount)
        await (outcome === 'read' ? writer.commit() : writer.rollBack())
      }
    },
    observer
  )
  await writer.end()
  return {
    keyCount: sum('keys'),
    recordCount: sum('records'),
    partitionCount: sections.length,
    sizeBytes: writer.sizeBytes,
    lost
  }
}
