import { messageOf } from '../../base/index.js'
import { GoKeyDbError } from '../database/index.js'
import { beginsKey, decodeSavedKeys, encodeSavedKeys } from '../../../protocols/kv/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import { BlockWriter } from './block-writer.js'
import type { BlockTotals, BlockWriterOptions } from './block-writer.js'
import { openChain, readChainPages, resumedWarning } from './chain.js'
import type { Chain } from './chain.js'
import { isMark, recordUntagged, RESTORE_MARK, survey } from './cluster.js'
import type { Cluster, Survey } from './cluster.js'
import { BackupError } from './errors.js'
import type { BackupFileManager } from './backup-file-manager.js'
import { hasSameValue } from './key-streams.js'
import { keyName } from './lost-keys.js'
import { countKeys, mergeDiffering, tapPages } from './pages.js'
import { timeText } from './progress.js'
import type { ProgressObserver } from './progress.js'
import { walk } from './walk.js'

/** Maximum number of rejected keys to remember, so that the verification after a restore can skip them. */
const REJECTED_COUNT_MAX = 10_000

const UNTAGGED_NOTE =
  'warning: the clients of this backup used transactions on keys without a common hash tag, which are slower across the partitions of this cluster, and fail there if a member runs an older release; "gokeydb scale 1" avoids both'

export interface RestoreRequest {
  /** A full backup, then incremental ones. `-` is stdin. */
  readonly paths: readonly string[]
  /** If true, all existing keys are overwritten or deleted. If false, the cluster must be empty. */
  readonly replace: boolean
}

export interface RestoreResult {
  readonly chain: Chain
  readonly keyCount: number
  /** The number of keys that were skipped because they have expired. */
  readonly endedCount: number
  /**
   * The keys whose writes the cluster has rejected, as `keyName` formats them. They keep their previous values. Each
   * one was also reported to the `ProgressObserver`.
   */
  readonly rejected: ReadonlySet<string>
}

/**
 * Restores a backup. Nothing is changed before all files are known to be intact.
 * @throws {BackupError} with `hasChangedCluster` set if the restore had begun to write
 */
export async function restore(
  cluster: Cluster,
  files: BackupFileManager,
  { paths, replace }: RestoreRequest,
  observer: ProgressObserver
): Promise<RestoreResult> {
  const chain = await openChain(files, paths, observer)
  if (chain.at(-1)!.isResumed) observer.note(resumedWarning(chain.at(-1)!.name))
  const found = await survey(cluster)
  if (found.keyCount > 0 && !replace) {
    const what =
      found.unfinishedRestore === undefined
        ? `the cluster has ${found.keyCount} key${found.keyCount === 1 ? '' : 's'} already`
        : `${found.unfinishedRestore} has not ended`
    throw new BackupError(
      `${what}; nothing was changed. With --replace, all keys of all databases are overwritten or deleted`
    )
  }
  // If the backed-up cluster used transactions without a common hash tag, which are fastest in one partition, tell this
  // cluster first. Otherwise it could split by itself during a long restore.
  if (chain.at(-1)!.sections[0]?.untaggedTransactions === true && !(await recordUntagged(cluster)))
    observer.note(UNTAGGED_NOTE)
  const text = `the restore of ${chain.at(-1)!.name} that began at ${timeText(found.timeMs)}`
  let isMarked = false
  try {
    await changeMark(cluster, text)
    isMarked = true
    if (found.keyCount > 0) await deleteOthers(cluster, chain, found, observer)
    const loaded = await load(cluster, chain, found, observer)
    await compare(cluster, chain, found.clusterId, loaded.rejected, observer)
    await changeMark(cluster, undefined)
    return { chain, ...loaded }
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

/** Calls `write` with a new `BlockWriter`, and resolves once the cluster has applied all keys added to it. */
async function writeBlocks(
  cluster: Cluster,
  write: (writer: BlockWriter) => Promise<void>,
  onRejected?: BlockWriterOptions['onRejected']
): Promise<BlockTotals> {
  const writer = new BlockWriter(cluster, { replace: true, onRejected })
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
 * Deletes, one by one, the cluster's keys that the restore (`load`) will not write, except the marker key
 * `RESTORE_MARK`. Clearing the databases would be quicker, but a frozen node could execute the clear when it resumes,
 * long after the restore, and delete the restored keys.
 */
async function deleteOthers(
  cluster: Cluster,
  chain: Chain,
  { clusterId, timeMs, keyCount }: Survey,
  observer: ProgressObserver
): Promise<void> {
  let seenCount = 0
  await writeBlocks(cluster, (writer) =>
    walk(
      cluster,
      {
        clusterId,
        saved: () => readChainPages(chain),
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
}

/**
 * Writes the backup's keys to the cluster, except those that have already expired. Expiry is judged by the cluster's
 * time, never by this machine's clock. A key that expires during the restore is removed by the cluster.
 */
async function load(
  cluster: Cluster,
  chain: Chain,
  found: Survey,
  observer: ProgressObserver
): Promise<Omit<RestoreResult, 'chain'>> {
  const { keyCount } = chain.at(-1)!
  const { sizeBytes, keyCount: fullCount, recordCount } = chain[0]!
  const hasParts = recordCount > fullCount
  let [endedCount, doneBytes] = [0, 0]
  const addPages = async (writer: BlockWriter): Promise<void> => {
    for await (const page of readChainPages(chain)) {
      const count = countKeys(page, (at) => hasExpired(at, found.timeMs))
      if (count > 0) endedCount += countKeys(page, (at) => beginsKey(at) && hasExpired(at, found.timeMs))
      await writer.addSorted(
        count === 0 ? page : encodeSavedKeys(decodeSavedKeys(page).filter((saved) => !hasExpired(saved, found.timeMs)))
      )
      const { totals } = writer
      doneBytes += page.length
      // If the backup has multi-part collections, progress is shown in bytes, because one key may be most of the
      // backup.
      if (hasParts) observer.progress('restoring', doneBytes, sizeBytes, 'bytes')
      else observer.progress('restoring', totals.writtenCount + totals.expiredCount + endedCount, keyCount, 'keys')
    }
  }
  const rejected = new Set<string>()
  const { writtenCount, expiredCount } = await writeBlocks(cluster, addPages, (name, reason) => {
    if (rejected.size <= REJECTED_COUNT_MAX) rejected.add(keyName(name))
    observer.note(`not restored: ${keyName(name)}: ${reason}`)
  })
  if (rejected.size > REJECTED_COUNT_MAX)
    throw new BackupError(
      `more than ${REJECTED_COUNT_MAX} keys were rejected; the others were written, but not read back`
    )
  return { keyCount: writtenCount, endedCount: endedCount + expiredCount, rejected }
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
