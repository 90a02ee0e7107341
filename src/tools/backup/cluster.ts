/** The requests that backups and restores make. All of them are safe to retry, so they fail over between nodes. */
import { crc32 } from 'node:zlib'
import { BUCKET_COUNT, keyText } from '../../base/index.ts'
import { bucketOf } from '../../core/placement/index.ts'
import { GoKeyDbError, isTemporary } from '../../client/database/index.ts'
import { parseObject } from '../../client/http/index.ts'
import type { NodePool } from '../../client/http/index.ts'
import {
  decodeSavedKeys,
  encodeSavedKeys,
  SYSTEM_DATABASE,
  SYSTEM_KEYS,
  SYSTEM_PREFIX,
  withClusterExpiry
} from '../../../protocols/kv/index.ts'
import { BackupError } from './errors.ts'
import { SECTION_NUMBERS, matchShape } from './format.ts'
import type { SectionBegin } from './format.ts'
import type { KeyName } from './lost-keys.ts'

const SYSTEM_SELECTION = { database: SYSTEM_DATABASE, prefix: Buffer.from(SYSTEM_PREFIX) } as const
const SYSTEM_BUCKET = bucketOf(SYSTEM_SELECTION.prefix, SYSTEM_DATABASE)
const RESTORING_KEY = Buffer.from(SYSTEM_KEYS.restoring)

export const isSelected = ({ database, prefix }: KeySelection, name: KeyName): boolean =>
  (database === undefined || name.database === database) &&
  (prefix === undefined || Buffer.compare(name.key.subarray(0, prefix.length), prefix) === 0)

export const isSystemKey = (name: KeyName): boolean => isSelected(SYSTEM_SELECTION, name)

/** Whether this is the key that exists from a restore's first change until its end. */
export const isMark = ({ database, key }: KeyName): boolean => database === SYSTEM_DATABASE && RESTORING_KEY.equals(key)

/** If a page takes longer, a new export at another replica is quicker. */
const PAGE_TIMEOUT_MS = 15_000
/** The timeout in ms for releasing an export. It is short, because an unreleased export expires anyway. */
const RELEASE_TIMEOUT_MS = 3000
/** A smaller lead of a partition's time over the queried node's clock is ordinary skew. */
const AHEAD_MS_MIN = 5000
/** The deadline of one attempt to open all exports, in ms. Locking 1,024 partitions takes seconds on a busy machine. */
const OPEN_ALL_DEADLINE_MS = 15_000

/** The maximum number of attempts for one export. More consecutive failures indicate a persistent fault. */
export const ATTEMPTS_MAX = 8

export type Cluster = Pick<NodePool, 'request'>

/** The response to `POST /v1/exports`, but `timeMs` is by the members' clocks, not the partition's. */
export interface HeldExport extends SectionBegin {
  readonly id: string
  readonly clusterId: string
  readonly keys: number
  /** The member that holds it. */
  readonly member: number
  /** The marks of the earlier backups since which it knows the changes. */
  readonly bases?: readonly string[]
  /** How far the partition's logged time is ahead of `timeMs`. 0 unless the members' wall clocks were set back. */
  readonly aheadMs: number
  /** Keeps this export's requests at one node (`Request.lane`), which uses its own replica if it has one. */
  readonly lane: number
}

/** A filter for the keys of an export. The replica reads only matching keys from its disk. */
export interface KeySelection {
  /** The only database to export. Default: all databases. */
  readonly database?: number | undefined
  readonly prefix?: Uint8Array | undefined
}

/** The selected keys in the buckets `first` to `last`, after the page that has returned `cursor`. */
export interface ExportRange extends KeySelection {
  readonly first: number
  readonly last: number
  readonly cursor?: string | undefined
  /** One of `HeldExport.bases`: only the changes since then. */
  readonly since?: string | undefined
}

export async function openExport(
  cluster: Cluster,
  first: number,
  clusterId: string | undefined,
  signal?: AbortSignal,
  lane = 0
): Promise<HeldExport> {
  const { body } = await cluster
    .request({ method: 'POST', path: `/v1/exports?bucket=${first}`, effect: 'read', lane }, { signal })
    .catch(throwWithAdvice)
  return parseExport(parseObject(body), first, clusterId, lane)
}

/** The exports of all partitions at one point in time. Those on one member are renewed and released together. */
export interface HeldPoint {
  readonly exports: readonly HeldExport[]
  readonly tokens: readonly unknown[]
}

export async function openAllExports(cluster: Cluster, signal: AbortSignal): Promise<HeldPoint> {
  const { body } = await cluster
    .request({ method: 'POST', path: '/v1/exports/all', effect: 'read', deadlineMs: OPEN_ALL_DEADLINE_MS }, { signal })
    .catch(throwWithAdvice)
  const { exports: listed, tokens } = parseObject(body) ?? {}
  const exports: HeldExport[] = []
  for (let first = 0; first < BUCKET_COUNT; first = exports.at(-1)!.last + 1)
    exports.push(parseExport(Array.isArray(listed) && listed[exports.length], first, undefined, exports.length))
  return { exports, tokens: Array.isArray(tokens) ? tokens : [] }
}

function throwWithAdvice(cause: unknown): never {
  if (!(cause instanceof GoKeyDbError) || cause.code !== 'read_timeout') throw cause
  throw new BackupError(`${cause.message}; "gokeydb check" tells what is wrong with the cluster`, { cause })
}

function parseExport(json: unknown, first: number, clusterId: string | undefined, lane: number): HeldExport {
  const response = matchShape<Record<string, unknown>>(json, [])
  const numbers = [...SECTION_NUMBERS, 'aheadMs', 'keys']
  const exported = matchShape<HeldExport>({ ...response, ...matchShape<object>(response?.['buckets'], []) }, numbers, [
    'id',
    'clusterId'
  ])
  if (exported?.first !== first || exported.last < first)
    throw new BackupError('the response is not from a GoKeyDB node; check the address')
  if (clusterId !== undefined && exported.clusterId !== clusterId)
    throw new BackupError(
      `the addresses lead to two clusters, ${clusterId} and ${exported.clusterId}; name the nodes of one`
    )
  const aheadMs = exported.aheadMs < AHEAD_MS_MIN ? 0 : exported.aheadMs
  return { ...exported, timeMs: exported.timeMs - aheadMs, aheadMs, lane }
}

/** Converts the keys' expiry times from a logged time that is ahead of the wall clock (`src/core/kv/TIME.md`). */
function toWallClockExpiries(page: Buffer, { timeMs, aheadMs }: HeldExport): Buffer {
  if (aheadMs === 0) return page
  const keys = decodeSavedKeys(page).map((saved) => withClusterExpiry(saved, timeMs + 2 * aheadMs))
  return encodeSavedKeys(keys)
}

export async function release(cluster: Cluster, { id }: HeldExport): Promise<void> {
  await cluster
    .request(
      { method: 'DELETE', path: `/v1/exports?id=${encodeURIComponent(id)}`, effect: 'read' },
      { timeoutMs: RELEASE_TIMEOUT_MS }
    )
    .catch((error: unknown) => {
      if (!(error instanceof GoKeyDbError)) throw error
    })
}

/** @returns the encoded keys, and the cursor of the next page, or `end` */
export async function readPage(
  cluster: Cluster,
  exported: HeldExport,
  { first, last, database, prefix, cursor, since }: ExportRange,
  signal?: AbortSignal
): Promise<{ readonly keys: Buffer; readonly cursor: string }> {
  const escaped = prefix && Buffer.from(prefix).toString('hex').replaceAll(/../g, '%$&')
  const fields = { id: encodeURIComponent(exported.id), first, last, db: database, prefix: escaped, cursor, since }
  const query = Object.entries(fields).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`))
  const path = `/v1/exports?${query.join('&')}`
  const { body, header } = await cluster.request(
    { method: 'GET', path, effect: 'read', lane: exported.lane },
    { timeoutMs: PAGE_TIMEOUT_MS, signal }
  )
  const next = header('x-cursor')
  if (next === undefined || header('x-checksum') !== String(crc32(body))) {
    throw new GoKeyDbError('a page was changed on its way, or has lost its headers', {
      code: 'export_gone',
      outcome: 'unchanged'
    })
  }
  return { keys: toWallClockExpiries(Buffer.from(body.buffer, body.byteOffset, body.length), exported), cursor: next }
}

export interface SystemState {
  readonly systemKeyCount: number
  /** Describes the restore that is running or was interrupted, if there is one. */
  readonly unfinishedRestore: string | undefined
  /** See `RestoreRecord.from`. */
  readonly restoredFrom: readonly string[]
  readonly restoredBackupId: unknown
}

/** @param exported the export of the last buckets, which have the system keys */
export async function readSystemState(cluster: Cluster, exported: HeldExport): Promise<SystemState> {
  const page = await readPage(cluster, exported, { first: SYSTEM_BUCKET, last: SYSTEM_BUCKET, ...SYSTEM_SELECTION })
  const values = new Map(
    decodeSavedKeys(page.keys).map(({ key, value }) => [keyText(key), value && Buffer.from(value)])
  )
  const { from, backupId } = parseObject(values.get(SYSTEM_KEYS.restored) ?? '') ?? {}
  return {
    systemKeyCount: values.size,
    unfinishedRestore: values.get(SYSTEM_KEYS.restoring)?.toString(),
    restoredFrom: Array.isArray(from) ? from.map(String) : [],
    restoredBackupId: backupId
  }
}

/** A summary of a cluster's contents. Each partition is read at a different moment. */
export interface Survey extends SystemState {
  readonly clusterId: string
  /** The cluster's time, as Unix time in ms. */
  readonly timeMs: number
  /** The number of keys, without the system keys. Those that have just expired may still be counted. */
  readonly keyCount: number
}

export async function survey(cluster: Cluster): Promise<Survey> {
  let [clusterId, timeMs, keyCount]: [string | undefined, number, number] = [undefined, Infinity, 0]
  for (let [first, attempt] = [0, 1]; ;) {
    const exported: HeldExport = await openExport(cluster, first, clusterId)
    clusterId = exported.clusterId
    timeMs = Math.min(timeMs, exported.timeMs)
    try {
      const system = exported.last < SYSTEM_BUCKET ? undefined : await readSystemState(cluster, exported)
      keyCount += exported.keys - (system?.systemKeyCount ?? 0)
      if (system !== undefined) return { ...system, clusterId, timeMs, keyCount }
      first = exported.last + 1
    } catch (error) {
      if (attempt++ >= ATTEMPTS_MAX) throw error
      asLoss(error)
    } finally {
      await release(cluster, exported)
    }
  }
}

/** Whether no key of the cluster has ever been written. */
export async function isUnwritten(cluster: Cluster): Promise<boolean> {
  for (let first = 0; first < BUCKET_COUNT;) {
    const exported = await openExport(cluster, first, undefined)
    await release(cluster, exported)
    if (exported.revision > 0) return false
    first = exported.last + 1
  }
  return true
}

/** Returns the error if a new export may help, and throws any other. */
export function asLoss(error: unknown): GoKeyDbError {
  if ((error instanceof GoKeyDbError && error.code === 'export_gone') || isTemporary(error)) return error
  throw error
}
