import { isUtf8 } from 'node:buffer'
import { ClientError } from '../client/index.js'
import { TRANSACTION_OPERATION_COUNT_MAX } from '../../protocols/kv/index.js'
import type { SavedKey } from '../../protocols/kv/index.js'
import { keysOf, openChain } from './chain.js'
import type { Backup, Chain } from './chain.js'
import { isMark, RESTORE_MARK, survey, walk } from './cluster.js'
import type { Cluster, Survey } from './cluster.js'
import { BackupError, messageOf } from './errors.js'
import type { Files } from './files.js'
import { hasSameValue, inGroups, join, tapped } from './key-streams.js'
import type { GroupLimits } from './key-streams.js'
import { timeText } from './progress.js'
import type { Observer } from './progress.js'

/** The keys of one transaction must share a bucket and a database. With its last value, one has at most 1.25 MiB. */
const TRANSACTION: GroupLimits = {
  sizeBytesTarget: 256 * 1024, countMax: TRANSACTION_OPERATION_COUNT_MAX, belongTogether: (one, next) => one.bucket === next.bucket && one.database === next.database
}
/** Transactions that arrive together share a log entry and an fsync. More than this would only wait at the master, and be refused as overload. */
const RUNNING_COUNT_MAX = 32
const RUNNING_BYTES_MAX = 2 * 1024 * 1024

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

/** Restores a backup. Nothing is changed before all files are known to be intact. @throws {BackupError} with `hasChangedCluster` after that */
export async function restore (cluster: Cluster, files: Files, { paths, replace }: RestoreRequest, observer: Observer): Promise<RestoreResult> {
  const chain = await openChain(files, paths, observer)
  const found = await survey(cluster)
  if (found.keyCount > 0 && !replace) {
    const what = found.unfinishedRestore === undefined ? `the cluster has ${found.keyCount} key${found.keyCount === 1 ? '' : 's'} already` : `${found.unfinishedRestore} has not ended`
    throw new BackupError(`${what}; nothing was changed. With --replace, all keys of all databases are overwritten or deleted`)
  }
  const text = `the restore of ${(chain.at(-1) as Backup).name} that began at ${timeText(found.timeMs)}`
  let isMarked = false
  try {
    await transact(cluster, RESTORE_MARK.database, [{ op: 'set', key: RESTORE_MARK.key, value: text }])
    isMarked = true
    if (found.keyCount > 0) await deleteOthers(cluster, chain, found, observer)
    const counts = await load(cluster, chain, found.timeMs, observer)
    await compare(cluster, chain, found.clusterId, observer)
    await transact(cluster, RESTORE_MARK.database, [{ op: 'delete', key: RESTORE_MARK.key }])
    return { chain, ...counts }
  } catch (cause) {
    if (!isMarked && cause instanceof ClientError && cause.outcome === 'unchanged') throw new BackupError(`${cause.message}\nNothing was changed.`, { cause })
    throw new BackupError(`${messageOf(cause)}\nThe restore is not complete, and the cluster may have only a part of the backup's keys, beside older ones. Repeat it with --replace.`, { cause, hasChangedCluster: true })
  }
}

async function transact (cluster: Cluster, db: number, operations: readonly object[]): Promise<void> {
  await post(cluster, JSON.stringify({ db, operations }))
}

const post = (cluster: Cluster, body: string): Promise<unknown> =>
  cluster.ask({ method: 'POST', path: '/v1/batch', headers: { 'content-type': 'application/json' }, body, effect: 'repeatable' })

const hasEnded = ({ expiresAtMs = Infinity }: SavedKey, timeMs: number): boolean => expiresAtMs <= timeMs

/** Base64 even for text: its size is known, whereas JSON's escapes make a value of control characters six times as long. */
const base64 = (bytes: Uint8Array = Buffer.alloc(0)): string => (bytes as Buffer).toString('base64')

const keyJson = ({ key }: SavedKey): string => `"keyEncoding":"base64","key":"${base64(key)}"`

const setJson = (saved: SavedKey): string =>
  `{"op":"set",${keyJson(saved)},"encoding":"base64","value":"${base64(saved.value)}"${saved.expiresAtMs === undefined ? '' : `,"expiresAt":${saved.expiresAtMs}`}}`

const deleteJson = (saved: SavedKey): string => `{"op":"delete",${keyJson(saved)}}`

const transactionJson = (group: readonly SavedKey[], operationJson: (saved: SavedKey) => string): string =>
  `{"db":${(group[0] as SavedKey).database},"operations":[${group.map(operationJson).join(',')}]}`

/**
 * Deletes the keys that `load` will not write, except the mark. Clearing the databases would be quicker. But a frozen node carries a request out when
 * it runs again, perhaps long after the restore has ended, and a clear would then delete the restored keys.
 */
async function deleteOthers (cluster: Cluster, chain: Chain, { clusterId, timeMs, keyCount }: Survey, observer: Observer): Promise<void> {
  let seenCount = 0
  // The walk would take a `ClientError` for a lost snapshot, and begin again although the time is over.
  const send = (body: string): Promise<unknown> => post(cluster, body).catch((cause: unknown) => { throw new BackupError(messageOf(cause), { cause }) })
  await walk(cluster, {
    clusterId,
    first: 0,
    saved: () => keysOf(chain),
    visit: async (_snapshot, { live, saved }) => {
      const counted = tapped(live, ({ length }) => { observer.progress('deleting other keys', seenCount += length, keyCount, 'keys') })
      const others = join(saved, counted, (wanted, found) =>
        found === undefined || isMark(found) || (wanted !== undefined && !hasEnded(wanted, timeMs)) ? undefined : { ...found, value: undefined })
      const running = new Running()
      try {
        for await (const batch of others) {
          for (const group of inGroups(batch, TRANSACTION)) {
            const body = transactionJson(group, deleteJson)
            await running.add(body.length, () => send(body))
          }
        }
      } finally {
        await running.end()
      }
    },
    leave: async () => {}
  }, observer)
}

/** @param timeMs the cluster's time. This machine's clock decides nothing, and a key that ends during the restore is removed by the cluster */
async function load (cluster: Cluster, chain: Chain, timeMs: number, observer: Observer): Promise<Omit<RestoreResult, 'chain'>> {
  const running = new Running()
  let [keyCount, endedCount] = [0, 0]
  try {
    for await (const batch of keysOf(chain)) {
      const living = batch.filter((saved) => !hasEnded(saved, timeMs))
      endedCount += batch.length - living.length
      for (const group of inGroups(living, TRANSACTION)) {
        const body = transactionJson(group, setJson)
        await running.add(body.length, () => post(cluster, body))
        observer.progress('restoring', (keyCount += group.length) + endedCount, (chain.at(-1) as Backup).keyCount, 'keys')
      }
    }
  } finally {
    await running.end()
  }
  return { keyCount, endedCount }
}

const keyName = ({ key, database }: SavedKey): string =>
  `${isUtf8(key) ? JSON.stringify(Buffer.from(key).toString()) : `0x${Buffer.from(key).toString('hex')}`} of database ${database}`

/** Reads everything back. That finds what no answer shows: a second restore, or clients that still write. */
async function compare (cluster: Cluster, chain: Chain, clusterId: string, observer: Observer): Promise<void> {
  let [doneCount, count] = [0, 0]
  let foreign: string | undefined
  await walk(cluster, {
    clusterId,
    first: 0,
    saved: () => keysOf(chain),
    visit: async ({ timeMs }, { live, saved }) => {
      count = doneCount
      const counted = tapped(saved, ({ length }) => { observer.progress('reading back', count += length, (chain.at(-1) as Backup).keyCount, 'keys') })
      // A partition whose logged time is ahead of the clocks shifts expiries, so only their presence is compared.
      const isRestored = (wanted: SavedKey, found: SavedKey | undefined): boolean =>
        hasEnded(wanted, timeMs) || (found !== undefined && hasSameValue(wanted, found) && (wanted.expiresAtMs === undefined) === (found.expiresAtMs === undefined))
      const wrongs = join(counted, live, (wanted, found) => {
        if (wanted === undefined && found !== undefined && !isMark(found)) foreign ??= keyName(found)
        return wanted === undefined || isRestored(wanted, found) ? undefined : wanted
      })
      for await (const [wrong] of wrongs) throw new BackupError(`the key ${keyName(wrong as SavedKey)} was restored, but is missing or different now; stop the clients that write`)
    },
    leave: async (outcome) => { if (outcome === 'read') doneCount = count }
  }, observer)
  if (foreign !== undefined) observer.note(`the cluster also has keys that are not in the backup, such as ${foreign}: a client or another restore has written meanwhile`)
}

/** Requests that run together. After the first failure no further one begins. */
class Running {
  #count = 0
  #sizeBytes = 0
  #failure: { readonly error: unknown } | undefined
  #wake = (): void => {}

  /** Waits until there is room, and begins the request. @throws the failure of an earlier one */
  async add (sizeBytes: number, request: () => Promise<unknown>): Promise<void> {
    await this.#until(() => this.#count === 0 || (this.#count < RUNNING_COUNT_MAX && this.#sizeBytes + sizeBytes <= RUNNING_BYTES_MAX))
    this.#count++
    this.#sizeBytes += sizeBytes
    void request().catch((error: unknown) => { this.#failure ??= { error } }).finally(() => {
      this.#count--
      this.#sizeBytes -= sizeBytes
      this.#wake()
    })
  }

  /** Waits for all requests. @throws the first failure */
  end (): Promise<void> {
    return this.#until(() => this.#count === 0)
  }

  async #until (condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => { this.#wake = resolve })
    if (this.#failure !== undefined) throw this.#failure.error
  }
}
