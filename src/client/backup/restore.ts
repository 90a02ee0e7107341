import { messageOf } from '../../base/index.js'
import { GoKeyDbError } from '../database/index.js'
import { beginsKey, decodeSavedKeys, encodeSavedKeys } from '../../../protocols/kv/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import { BlockWriter } from './block-writer.js'
import type { BlockTotals, BlockWriterOptions } from './block-writer.js'
import { openChain, readChainPages, resumedWarning } from './chain.js'
import type { Chain } from './chain.js'
import { isMark, RESTORE_MARK, survey } from './cluster.js'
import type { Cluster, KeySelection, Survey } from './cluster.js'
import { BackupError } from './errors.js'
import type { BackupFileManager } from './backup-file-manager.js'
import { hasSameValue } from './key-streams.js'
import { keyName, LostKeyList } from './lost-keys.js'
import type { KeyName } from './lost-keys.js'
import { countKeys, mergeDiffering, tapPages } from './pages.js'
import type { Pages } from './pages.js'
import { timeText } from './progress.js'
import type { ProgressObserver } from './progress.js'
import { walk } from './walk.js'

/** Maximum number of rejected keys to remember, so that the verification after a restore can skip them. */
const REJECTED_COUNT_MAX = 10_000

export interface RestoreRequest {
  /** A full backup, then incremental ones. `-` is stdin. */
  readonly paths: readonly string[]
  /**
   * If true, the existing keys (of `selection`, if given) are overwritten or deleted. If false, they are kept; without
   * `selection`, there must be none.
   */
  readonly replace: boolean
  /** Restores only these keys, and changes no others. Clients may use the cluster meanwhile. */
  readonly selection?: KeySelection | undefined
}

export interface RestoreResult {
  readonly chain: Chain
  readonly keyCount: number
  /** The number of keys that were skipped because they have expired. */
  readonly endedCount: number
  /** The number of keys that were skipped because the cluster has them. */
  readonly keptCount: number
  /** The number of keys that were deleted because the backup lacks them. */
  readonly deletedCount: number
  /** The selected keys whose values the cluster had lost when the backup was taken. */
  readonly lost: LostKeyList
  /**
   * The keys whose writes the cluster has rejected, as `keyName` formats them. They keep their previous values. Each
   * one was also reported to the `ProgressObserver`.
   */
  readonly rejected: ReadonlySet<string>
}

/** The keys to restore. */
interface Source {
  readonly selection: KeySelection
  readonly keyCount: number
  /** Their size, if some are collections of several parts. */
  readonly sizeBytes: number | undefined
  readonly pages: () => Pages
}

/**
 * Restores a backup. Nothing is changed before all files are known to be intact.
 * @throws {BackupError} with `hasChangedCluster` set if the restore had begun to write
 */
export async function restore(
  cluster: Cluster,
  files: BackupFileManager,
  { paths, replace, selection }: RestoreRequest,
  observer: ProgressObserver
): Promise<RestoreResult> {
  const chain = await openChain(files, paths, observer)
  if (chain.at(-1)!.isResumed) observer.note(resumedWarning(chain.at(-1)!.name))
  if (selection !== undefined) return await restoreSelection(cluster, chain, selection, replace, observer)
  const found = await survey(cluster)
  if (found.keyCount > 0 && !replace) {
    const what =
      found.unfinishedRestore === undefined
        ? `the cluster has ${found.keyCount} key${found.keyCount === 1 ? '' : 's'} already`
        : `${found.unfinishedRestore} has not ended`
    throw new BackupError(
      `${what}; nothing was changed. With --replace, all keys of all databases are overwritten or deleted. With --missing, --prefix or --database, only missing keys are restored`
    )
  }
  const text = `the restore of ${chain.at(-1)!.name} that began at ${timeText(found.timeMs)}`
  const { sizeBytes, keyCount: fullCount, recordCount } = chain[0]!
  const { keyCount, lost } = chain.at(-1)!
  const source: Source = {
    selection: {},
    keyCount,
    sizeBytes: recordCount > fullCount ? sizeBytes : undefined,
    pages: () => readChainPages(chain)
  }
  let isMarked = false
  try {
    await changeMark(cluster, text)
    isMarked = true
    const deletedCount = found.keyCount > 0 ? await deleteOthers(cluster, source, found, observer) : 0
    const loaded = await load(cluster, source, found, true, observer)
    await compare(cluster, chain, found.clusterId, loaded.rejected, observer)
    await changeMark(cluster, undefined)
    return { chain, lost, deletedCount, ...loaded }
  } catch (cause) {
    const rejection = cause instanceof BackupError ? cause.cause : undefined
    if (!isMarked && rejection instanceof GoKeyDbError && rejection.outcome === 'unchanged')
      throw new BackupError(`${rejection.message}\nNothing was changed.`, { cause })
    throw new BackupError(
      `${messageOf(cause)}\nThe restore is not complete, and the cluster may have only a part of the backup's keys, beside older ones. Retry it with --replace.`,
      { cause, hasChangedCluster: true }
    )
  }
}

const isSelected = ({ database, prefix }: KeySelection, name: KeyName): boolean =>
  (database === undefined || name.database === database) &&
  (prefix === undefined || Buffer.compare(name.key.subarray(0, prefix.length), prefix) === 0)

/**
 * Restores the selected keys while clients use the cluster. So it does not read them back, and leaves `RESTORE_MARK`
 * alone, which concerns the whole cluster.
 */
async function restoreSelection(
  cluster: Cluster,
  chain: Chain,
  selection: KeySelection,
  replace: boolean,
  observer: ProgressObserver
): Promise<RestoreResult> {
  async function* pages(): Pages {
    for await (const page of readChainPages(chain))
      yield encodeSavedKeys(decodeSavedKeys(page).filter((saved) => isSelected(selection, saved)))
  }
  const { name, lost: allLost } = chain.at(-1)!
  let keyCount = 0
  for await (const page of pages()) observer.progress('selecting', (keyCount += countKeys(page)), Infinity, 'keys')
  // With `replace`, a wrong file or selection would only delete keys.
  if (keyCount === 0)
    throw new BackupError(
      `${name} has none of the selected keys, so nothing was changed; check the file, --prefix and --database`
    )
  const source: Source = { selection, keyCount, sizeBytes: undefined, pages }
  const lost = new LostKeyList()
  lost.add(allLost.named.filter((each) => isSelected(selection, each)))
  const found = await survey(cluster)
  try {
    const deletedCount = replace ? await deleteOthers(cluster, source, found, observer) : 0
    return { chain, lost, deletedCount, ...(await load(cluster, source, found, replace, observer)) }
  } catch (cause) {
    throw new BackupError(
      `${messageOf(cause)}\nThe restore is not complete, and the cluster may have only a part of the selected keys. Repeat the command.`,
      { cause, hasChangedCluster: true }
    )
  }
}

/** Calls `write` with a new `BlockWriter`, and resolves once the cluster has applied all keys added to it. */
async function writeBlocks(
  cluster: Cluster,
  write: (writer: BlockWriter) => Promise<void>,
  options: BlockWriterOptions = { replace: true }
): Promise<BlockTotals> {
  const writer = new BlockWriter(cluster, options)
  try {
    await write(writer)
    return await writer.end()
  } finally {
    await writer.abort()
  }
}

/**
 * Sets the key that marks a restore as in progress to `text`, or deletes it if `text` is undefined. Uses the bulk write
 * API, which deduplicates requests, so that a delayed duplicate cannot recreate the key.
 */
async function changeMark(cluster: Cluster, text: string | undefined): Promise<void> {
  const [key, value] = [Buffer.from(RESTORE_MARK.key), text === undefined ? undefined : Buffer.from(text)]
  await writeBlocks(cluster, (writer) => writer.add([{ ...RESTORE_MARK, key, value, expiresAtMs: undefined }]))
}

const hasExpired = ({ expiresAtMs = Infinity }: Pick<SavedKey, 'expiresAtMs'>, timeMs: number): boolean =>
  expiresAtMs <= timeMs

/**
 * Deletes, one by one, the selected keys that the restore (`load`) will not write, except the marker key
 * `RESTORE_MARK`. Clearing the databases would be quicker, but a frozen node could execute the clear when it resumes,
 * long after the restore, and delete the restored keys.
 * @returns the number of deleted keys
 */
async function deleteOthers(
  cluster: Cluster,
  { selection, pages }: Source,
  { clusterId, timeMs, keyCount }: Survey,
  observer: ProgressObserver
): Promise<number> {
  let seenCount = 0
  const { deletedCount } = await writeBlocks(cluster, (writer) =>
    walk(
      cluster,
      {
        clusterId,
        selection,
        saved: pages,
        visit: async (_export, { live, saved }) => {
          const counted = tapPages(live, (page) => {
            observer.progress('deleting other keys', (seenCount += countKeys(page)), keyCount, 'keys')
          })
          const others = mergeDiffering(saved, counted, (wanted, found) =>
            found === undefined ||
            !beginsKey(found) ||
            isMark(found) ||
            (wanted !== undefined && !hasExpired(wanted, timeMs))
              ? undefined
              : {
                  bucket: found.bucket,
                  database: found.database,
                  key: found.key,
                  value: undefined,
                  expiresAtMs: undefined
                }
          )
          for await (const batch of others) await writer.add(batch)
        }
      },
      observer
    )
  )
  return deletedCount
}

/**
 * Writes the backup's keys to the cluster, except those that have already expired. Expiry is judged by the cluster's
 * time, never by this machine's clock. A key that expires during the restore is removed by the cluster.
 */
async function load(
  cluster: Cluster,
  { keyCount, sizeBytes, pages }: Source,
  found: Survey,
  replace: boolean,
  observer: ProgressObserver
): Promise<Omit<RestoreResult, 'chain' | 'lost' | 'deletedCount'>> {
  let [endedCount, doneBytes] = [0, 0]
  const addPages = async (writer: BlockWriter): Promise<void> => {
    for await (const page of pages()) {
      const count = countKeys(page, (at) => hasExpired(at, found.timeMs))
      if (count > 0) endedCount += countKeys(page, (at) => beginsKey(at) && hasExpired(at, found.timeMs))
      await writer.addSorted(
        count === 0 ? page : encodeSavedKeys(decodeSavedKeys(page).filter((saved) => !hasExpired(saved, found.timeMs)))
      )
      const { writtenCount, keptCount, expiredCount } = writer.totals
      doneBytes += page.length
      // If the backup has multi-part collections, progress is shown in bytes, because one key may be most of the
      // backup.
      if (sizeBytes !== undefined) observer.progress('restoring', doneBytes, sizeBytes, 'bytes')
      else observer.progress('restoring', writtenCount + keptCount + expiredCount + endedCount, keyCount, 'keys')
    }
  }
  const rejected = new Set<string>()
  const onRejected = (name: KeyName, reason: string): void => {
    if (rejected.size <= REJECTED_COUNT_MAX) rejected.add(keyName(name))
    observer.note(`not restored: ${keyName(name)}: ${reason}`)
  }
  const { writtenCount, keptCount, expiredCount } = await writeBlocks(cluster, addPages, { replace, onRejected })
  if (rejected.size > REJECTED_COUNT_MAX)
    throw new BackupError(
      `more than ${REJECTED_COUNT_MAX} keys were rejected; the others were written, but not read back`
    )
  return { keyCount: writtenCount, endedCount: endedCount + expiredCount, keptCount, rejected }
}

/**
 * Reads all keys back, and compares them with the backup. This detects a concurrent restore or clients that still
 * write, which the write responses would not reveal.
 */
async function compare(
  cluster: Cluster,
  chain: Chain,
  clusterId: string,
  rejected: ReadonlySet<string>,
  observer: ProgressObserver
): Promise<void> {
  let [doneCount, count] = [0, 0]
  let foreign: string | undefined
  await walk(
    cluster,
    {
      clusterId,
      saved: () => readChainPages(chain),
      visit: async ({ timeMs }, { live, saved }) => {
        count = doneCount
        const counted = tapPages(saved, (page) => {
          observer.progress('reading back', (count += countKeys(page)), chain.at(-1)!.keyCount, 'keys')
        })
        // Whether a key was restored correctly. Only the presence of an expiry is compared, because expiry times shift
        // in a partition whose clock is ahead of the wall clocks.
        const isRestored = (wanted: SavedKey, found: SavedKey | undefined): boolean =>
          hasExpired(wanted, timeMs) ||
          (found !== undefined &&
            hasSameValue(wanted, found) &&
            (wanted.expiresAtMs === undefined) === (found.expiresAtMs === undefined))
        const wrongs = mergeDiffering(counted, live, (wanted, found) => {
          if (rejected.size > 0 && rejected.has(keyName((wanted ?? found)!))) return undefined
          if (wanted === undefined && found !== undefined && !isMark(found)) foreign ??= keyName(found)
          return wanted === undefined || isRestored(wanted, found) ? undefined : wanted
        })
        for await (const [wrong] of wrongs)
          throw new BackupError(
            `the key ${keyName(wrong!)} was restored, but is missing or different now; stop the clients that write`
          )
      },
      leave: async (outcome) => {
        if (outcome === 'read') doneCount = count
      }
    },
    observer
  )
  if (foreign !== undefined)
    observer.note(
      `the cluster also has keys that are not in the backup, such as ${foreign}: a client or another restore has written meanwhile`
    )
}
