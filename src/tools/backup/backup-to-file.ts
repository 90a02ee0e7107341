/** A single backup, into a file or a sink. */
import { discard, isSameFile, publish, resolveTarget, syncName, withSpaceAdvice } from './backup-file-manager.ts'
import type { BackupFileManager } from './backup-file-manager.ts'
import { writeBackup } from './backup.ts'
import type { BackupResult } from './backup.ts'
import { checkFile, openChain, openCheckedKeys } from './chain.ts'
import type { Backup } from './chain.ts'
import type { Cluster } from './cluster.ts'
import { BackupError } from './errors.ts'
import type { Header } from './format.ts'
import { timeText } from './progress.ts'
import type { ProgressObserver } from './progress.ts'
import { BackupReader } from './reader.ts'

export interface BackupRequest {
  readonly to: string | ((bytes: Buffer) => Promise<void>)
  /** The paths of the earlier backups that an incremental one builds on, oldest first. Empty for a full one. */
  readonly bases: readonly string[]
  /** Whether the backup skips the keys whose values the cluster has lost. By default it fails. */
  readonly skipLost?: boolean
  /** Whether the backup may replace a much larger file. By default it fails. */
  readonly force?: boolean
  /** Once it has aborted, the backup no longer replaces the file at its path. */
  readonly signal?: AbortSignal
}

/** Takes a backup. If it fails, an older file at the path is untouched. */
export async function backUp(
  cluster: Cluster,
  files: BackupFileManager,
  { to, bases, skipLost = false, force = false, signal }: BackupRequest,
  observer: ProgressObserver
): Promise<BackupResult> {
  const chain = await openChain(files, bases, observer)
  const last = chain.at(-1)
  const pages = last && (await openCheckedKeys(files, chain, observer))
  const base = last && { last, open: async () => pages! }
  if (typeof to !== 'string')
    try {
      // A lost export restarts the backup, and a slow sink must not keep the exports open.
      const file = await files.temporary()
      const result = await writeBackup(cluster, file, { base, skipLost }, observer)
      for await (const bytes of file.createReadStream({ start: 0 })) await to(bytes as Buffer)
      return result
    } catch (cause) {
      throw new BackupError(`${withSpaceAdvice(cause)}\nWhat was written to stdout is not a complete backup.`, {
        cause
      })
    }
  const target = await resolveTarget(to)
  for (const { path, name } of chain)
    if (path !== undefined && ((await isSameFile(path, target.path)) || (await isSameFile(path, target.partialPath))))
      throw new BackupError(`the backup would replace its own base ${name}; give it another name`)
  const file = await files.partial(target)
  let result: BackupResult
  try {
    const accept = (header: Header): Promise<void> => rejectForeign(header, files, target.path)
    result = await writeBackup(cluster, file, { base, skipLost, accept }, observer)
    const backup = await checkFile({ name: target.partialPath, file, path: undefined }, observer)
    if (!force) await rejectMuchSmaller(files, backup, target.path, observer)
    signal?.throwIfAborted()
    await publish(file, target)
  } catch (error) {
    await discard(file, target)
    throw error
  }
  await syncName(target)
  return result
}

/** Otherwise a nightly job could replace a lost cluster's last backup by one of its empty successor. */
async function rejectForeign(header: Header, files: BackupFileManager, path: string): Promise<void> {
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

/** Guards against `FLUSHALL`. The sizes of two increments are not compared: they depend on what has changed. */
async function rejectMuchSmaller(
  files: BackupFileManager,
  backup: Backup,
  path: string,
  observer: ProgressObserver
): Promise<void> {
  const file = await files.existing(path)
  if (file === undefined) return
  const { size } = await file.stat()
  const old = new BackupReader({ name: path, file }, { wasChecked: true })
  try {
    for await (const _ of old.pages()) observer.progress(`checking ${path}`, old.mark.sizeBytes, size, 'bytes')
  } catch (error) {
    if (!(error instanceof BackupError)) throw error // what is intact of a damaged file counts
  }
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
  throw new BackupError(
    `${path} has ${difference}, so the file was not replaced. If keys were deleted by mistake, restore them from it; otherwise choose another name, or add --force`
  )
}
