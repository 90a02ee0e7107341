/**
 * The requests that backups and restores make. All of them can be repeated, so they are tried at one node after the
 * other.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { BUCKET_COUNT } from '../../base/index.js'
import { GoKeyDbError, isTemporary, pauseMs } from '../database/index.js'
import { parseObject } from '../http/index.js'
import type { Nodes } from '../http/index.js'
import { decodeSavedKeys } from '../../../protocols/kv/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import { BackupError } from './errors.js'
import { sectionName, shaped } from './format.js'
import type { SectionBegin } from './format.js'
import { KeyCursor } from './key-streams.js'
import type { Keys } from './key-streams.js'
import type { Observer } from './progress.js'

/** The key that a cluster has from the first change of a restore until its end. */
export const RESTORE_MARK = { database: 65_535, key: 'gokeydb:restore' } as const
const MARK_KEY = Buffer.from(RESTORE_MARK.key)
export const isMark = ({ database, key }: SavedKey): boolean =>
  database === RESTORE_MARK.database && MARK_KEY.equals(key)

/** A page that does not come within this many ms is not waited for: a new export at another replica is quicker. */
const PAGE_TIMEOUT_MS = 15_000
/** An export that is not released ends by itself, so this is not worth a long wait. */
const RELEASE_TIMEOUT_MS = 3000
/** A node releases an export that is not read within its first 15 s, or for 60 s later on. */
const RENEW_EVERY_MS = 5000
/** A partition that is ahead of the asked node by fewer ms than this shows only that no two clocks agree. */
const AHEAD_MS_MIN = 5000
/** How often one partition is begun. More losses than these in a row are not bad luck. */
const ATTEMPTS_MAX = 8

export type Cluster = Pick<Nodes, 'ask'>

/**
 * An export that a replica holds: the answer to `POST /v1/exports`, but with the time of the members' clocks as
 * `timeMs`.
 */
export interface HeldExport extends SectionBegin {
  readonly id: string
  readonly clusterId: string
  readonly keys: number
  /** By how much the partition's own time is ahead of `timeMs`. 0 unless the clocks were set back. */
  readonly aheadMs: number
}

async function hold(cluster: Cluster, first: number, clusterId: string | undefined): Promise<HeldExport> {
  const { body } = await cluster
    .ask({ method: 'POST', path: `/v1/exports?bucket=${first}`, effect: 'read' })
    .catch((cause: unknown) => {
      if (!(cause instanceof GoKeyDbError) || (cause.code !== 'route_unknown' && cause.code !== 'read_timeout'))
        throw cause
      throw new BackupError(`${cause.message}; "gokeydb check" tells what is wrong with the cluster`, { cause })
    })
  const answer = parseObject(body)
  const numbers = ['partition', 'first', 'last', 'index', 'revision', 'timeMs', 'aheadMs', 'keys']
  const exported = shaped<HeldExport>({ ...answer, ...shaped<object>(answer?.['buckets'], []) }, numbers, [
    'id',
    'clusterId'
  ])
  if (exported?.first !== first || exported.last < first)
    throw new BackupError('the answer is not that of a GoKeyDB node; check the address')
  if (clusterId !== undefined && exported.clusterId !== clusterId)
    throw new BackupError(
      `the addresses lead to two clusters, ${clusterId} and ${exported.clusterId}; name the nodes of one`
    )
  const aheadMs = exported.aheadMs < AHEAD_MS_MIN ? 0 : exported.aheadMs
  return { ...exported, timeMs: exported.timeMs - aheadMs, aheadMs }
}

/**
 * The keys with the times at which they end by the clocks. A partition that is ahead goes on at half speed until the
 * clocks have caught up.
 */
function byTheClocks(keys: readonly SavedKey[], { timeMs, aheadMs }: HeldExport): readonly SavedKey[] {
  if (aheadMs === 0) return keys
  return keys.map((saved) => {
    const leftMs = (saved.expiresAtMs ?? Infinity) - (timeMs + aheadMs)
    return leftMs < aheadMs ? { ...saved, expiresAtMs: timeMs + 2 * Math.max(0, leftMs) } : saved
  })
}

async function release(cluster: Cluster, { id }: HeldExport): Promise<void> {
  await cluster
    .ask(
      { method: 'DELETE', path: `/v1/exports?id=${encodeURIComponent(id)}`, effect: 'read' },
      { timeoutMs: RELEASE_TIMEOUT_MS }
    )
    .catch((error: unknown) => {
      if (!(error instanceof GoKeyDbError)) throw error
    })
}

async function readPage(
  cluster: Cluster,
  exported: HeldExport,
  cursor?: string,
  signal?: AbortSignal
): Promise<{ readonly keys: readonly SavedKey[]; readonly cursor: string }> {
  const path = `/v1/exports?id=${encodeURIComponent(exported.id)}${cursor === undefined ? '' : `&cursor=${cursor}`}`
  const { body, header } = await cluster.ask(
    { method: 'GET', path, effect: 'read' },
    { timeoutMs: PAGE_TIMEOUT_MS, signal }
  )
  const next = header('x-cursor')
  if (next === undefined || header('x-checksum') !== String(crc32(body))) {
    throw new GoKeyDbError('a page was changed on its way, or has lost its headers', {
      code: 'export_gone',
      outcome: 'unchanged'
    })
  }
  return { keys: byTheClocks(decodeSavedKeys(body), exported), cursor: next }
}

/**
 * Keeps an export while its reader is busy with files or writes, by reading its first page now and then.
 * @returns a function that ends this
 */
function keepRenewing(cluster: Cluster, exported: HeldExport, everyMs: number): () => void {
  const ended = new AbortController()
  const { signal } = ended
  // If the export is lost, the reader finds that out with its next page.
  const timer = setInterval(() => {
    readPage(cluster, exported, undefined, signal).catch(() => {})
  }, everyMs)
  return () => {
    clearInterval(timer)
    ended.abort()
  }
}

async function* keysIn(cluster: Cluster, exported: HeldExport): Keys {
  let page = await readPage(cluster, exported)
  while (page.cursor !== 'end') {
    const next = readPage(cluster, exported, page.cursor) // the node reads while the caller works
    // The error is thrown where `next` is awaited; if the caller stops before that, it does not matter.
    next.catch(() => {})
    yield page.keys
    page = await next
  }
  yield page.keys
}

/** What a cluster has. Each partition answers for a moment of its own. */
export interface Survey {
  readonly clusterId: string
  /** The cluster's time, in ms since 1970. */
  readonly timeMs: number
  /** Keys that have just ended may still be counted. */
  readonly keyCount: number
  /** The text of `RESTORE_MARK`, if a restore is running or was interrupted. */
  readonly unfinishedRestore: string | undefined
}

export async function survey(cluster: Cluster): Promise<Survey> {
  let [clusterId, timeMs, keyCount]: [string | undefined, number, number] = [undefined, Infinity, 0]
  for (let first = 0; first < BUCKET_COUNT;) {
    const exported: HeldExport = await hold(cluster, first, clusterId)
    await release(cluster, exported)
    clusterId = exported.clusterId
    timeMs = Math.min(timeMs, exported.timeMs)
    keyCount += exported.keys
    first = exported.last + 1
  }
  return { clusterId: clusterId as string, timeMs, keyCount, unfinishedRestore: await unfinishedRestoreOf(cluster) }
}

/** The text of `RESTORE_MARK`. Undefined unless a restore is running or was interrupted. */
export async function unfinishedRestoreOf(cluster: Cluster): Promise<string | undefined> {
  const { database, key } = RESTORE_MARK
  const mark = await cluster.ask({
    method: 'GET',
    path: `/v1/kv?db=${database}&key=${key}`,
    effect: 'read',
    answerCodes: ['key_missing']
  })
  return mark.status === 404 ? undefined : Buffer.from(mark.body).toString()
}

/** Reads a cluster, partition by partition, beside the keys of a backup. */
export interface Walk {
  readonly clusterId: string
  readonly first: number
  /** Begins to read the backup's keys. It is called again if a partition is begun again. */
  saved(): Keys
  /** Has to read both streams to their ends. They have the keys of the export's buckets. */
  visit(exported: HeldExport, keys: { readonly live: Keys; readonly saved: Keys }): Promise<void>
  /**
   * Called after `visit`, when the export is released. If it was lost, the same buckets are visited again, perhaps
   * divided otherwise.
   */
  leave(outcome: 'read' | 'lost'): Promise<void>
}

/** Asks for buckets, never for partitions, so splits and merges cannot make it leave a key out or read one twice. */
export async function walk(
  cluster: Cluster,
  plan: Walk,
  observer: Observer,
  renewEveryMs = RENEW_EVERY_MS
): Promise<void> {
  let cursor: KeyCursor | undefined
  for (let first = plan.first, attempt = 1; first < BUCKET_COUNT;) {
    cursor ??= await new KeyCursor(plan.saved()).skipTo(first)
    const exported = await hold(cluster, first, plan.clusterId)
    const endRenewing = keepRenewing(cluster, exported, renewEveryMs)
    let loss: GoKeyDbError | undefined
    try {
      await plan.visit(exported, { live: keysIn(cluster, exported), saved: cursor.upTo(exported.last) })
    } catch (error) {
      if (!(error instanceof GoKeyDbError && error.code === 'export_gone') && !isTemporary(error)) throw error
      loss = error
    } finally {
      endRenewing()
      await release(cluster, exported)
    }
    await plan.leave(loss === undefined ? 'read' : 'lost')
    if (loss === undefined) {
      ;[first, attempt] = [exported.last + 1, 1]
      continue
    }
    if (attempt === ATTEMPTS_MAX)
      throw new BackupError(`${sectionName(exported)} was begun ${attempt} times in vain: ${loss.message}`, {
        cause: loss
      })
    observer.note(`${sectionName(exported)} is read again: ${loss.message}`)
    cursor = undefined
    await sleep(pauseMs(++attempt))
  }
}
