import { GoKeyDbError } from '../database/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import { keysOf, openChain } from './chain.js'
import type { Backup, Chain } from './chain.js'
import { isMark, RESTORE_MARK, survey, walk } from './cluster.js'
import type { Cluster, Survey } from './cluster.js'
import { BackupError, messageOf } from './errors.js'
import type { Files } from './files.js'
import { hasSameValue, join, tapped } from './key-streams.js'
import { timeText } from './progress.js'
import type { Observer } from './progress.js'
import { keyName, post, Writes } from './writes.js'

export interface RestoreRequest {
  /** A full backup, then incremental ones. `-` is stdin. */
  readonly paths: readonly string[]
  /** Whether all keys that the cluster has are overwritten or deleted. Otherwise it must have none. */
  readonly replace: boolean
}

export interface RestoreResult {
  readonly chain: Chain
  readonly keyCount: number
  /** The keys that were left out because their time is over. */
  readonly endedCount: number
}

/**
 * Restores a backup. Nothing is changed before all files are known to be intact.
 * @throws {BackupError} with `hasChangedCluster` after that
 */
export async function restore(
  cluster: Cluster,
  files: Files,
  { paths, replace }: RestoreRequest,
  observer: Observer
): Promise<RestoreResult> {
  const chain = await openChain(files, paths, observer)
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
  const text = `the restore of ${(chain.at(-1) as Backup).name} that began at ${timeText(found.timeMs)}`
  let isMarked = false
  try {
    await changeMark(cluster, { op: 'set', value: text })
    isMarked = true
    if (found.keyCount > 0) await deleteOthers(cluster, chain, found, observer)
    const counts = await load(cluster, chain, found, observer)
    await compare(cluster, chain, found.clusterId, observer)
    await changeMark(cluster, { op: 'delete' })
    return { chain, ...counts }
  } catch (cause) {
    if (!isMarked && cause instanceof GoKeyDbError && cause.outcome === 'unchanged')
      throw new BackupError(`${cause.message}\nNothing was changed.`, { cause })
    throw new BackupError(
      `${messageOf(cause)}\nThe restore is not complete, and the cluster may have only a part of the backup's keys, beside older ones. Repeat it with --replace.`,
      { cause, hasChangedCluster: true }
    )
  }
}

async function changeMark(cluster: Cluster, operation: object): Promise<void> {
  await post(
    cluster,
    JSON.stringify({ db: RESTORE_MARK.database, operations: [{ ...operation, key: RESTORE_MARK.key }] })
  )
}

const hasEnded = ({ expiresAtMs = Infinity }: SavedKey, timeMs: number): boolean => expiresAtMs <= timeMs

/**
 * Deletes the keys that `load` will not write, except the mark. Clearing the databases would be quicker. But a frozen
 * node carries a request out when it runs again, perhaps long after the restore has ended, and a clear would then
 * delete the restored keys.
 */
async function deleteOthers(
  cluster: Cluster,
  chain: Chain,
  { clusterId, timeMs, keyCount }: Survey,
  observer: Observer
): Promise<void> {
  let seenCount = 0
  await walk(
    cluster,
    {
      clusterId,
      first: 0,
      saved: () => keysOf(chain),
      visit: async (_export, { live, saved }) => {
        const counted = tapped(live, ({ length }) => {
          observer.progress('deleting other keys', (seenCount += length), keyCount, 'keys')
        })
        const others = join(saved, counted, (wanted, found) =>
          found === undefined || isMark(found) || (wanted !== undefined && !hasEnded(wanted, timeMs))
            ? undefined
            : { ...found, value: undefined }
        )
        const writes = new Writes(cluster, { mayExist: true })
        try {
          for await (const batch of others) await writes.add(batch)
        } finally {
          await writes.end()
        }
      },
      leave: async () => {}
    },
    observer
  )
}

/**
 * Writes the keys that have not ended by the cluster's time. This machine's clock decides nothing, and a key that ends
 * during the restore is removed by the cluster.
 */
async function load(
  cluster: Cluster,
  chain: Chain,
  found: Survey,
  observer: Observer
): Promise<Omit<RestoreResult, 'chain'>> {
  const writes = new Writes(cluster, { mayExist: found.keyCount > 0 })
  let [keyCount, endedCount] = [0, 0]
  try {
    for await (const batch of keysOf(chain)) {
      const living = batch.filter((saved) => !hasEnded(saved, found.timeMs))
      endedCount += batch.length - living.length
      await writes.add(living)
      observer.progress(
        'restoring',
        (keyCount += living.length) + endedCount,
        (chain.at(-1) as Backup).keyCount,
        'keys'
      )
    }
  } finally {
    await writes.end()
  }
  return { keyCount, endedCount }
}

/** Reads everything back. That finds what no answer shows: a second restore, or clients that still write. */
async function compare(cluster: Cluster, chain: Chain, clusterId: string, observer: Observer): Promise<void> {
  let [doneCount, count] = [0, 0]
  let foreign: string | undefined
  await walk(
    cluster,
    {
      clusterId,
      first: 0,
      saved: () => keysOf(chain),
      visit: async ({ timeMs }, { live, saved }) => {
        count = doneCount
        const counted = tapped(saved, ({ length }) => {
          observer.progress('reading back', (count += length), (chain.at(-1) as Backup).keyCount, 'keys')
        })
        // A partition whose logged time is ahead of the clocks shifts expiries, so only their presence is compared.
        const isRestored = (wanted: SavedKey, found: SavedKey | undefined): boolean =>
          hasEnded(wanted, timeMs) ||
          (found !== undefined &&
            hasSameValue(wanted, found) &&
            (wanted.expiresAtMs === undefined) === (found.expiresAtMs === undefined))
        const wrongs = join(counted, live, (wanted, found) => {
          if (wanted === undefined && found !== undefined && !isMark(found)) foreign ??= keyName(found)
          return wanted === undefined || isRestored(wanted, found) ? undefined : wanted
        })
        for await (const [wrong] of wrongs)
          throw new BackupError(
            `the key ${keyName(wrong as SavedKey)} was restored, but is missing or different now; stop the clients that write`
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
