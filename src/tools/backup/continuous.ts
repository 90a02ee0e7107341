/** A continuous backup: chains of incremental backups in a directory (`DESIGN.md`, "Continuous backups"). */
import { mkdir, readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { messageOf, MIB, PRIVATE_DIRECTORY_MODE } from '../../base/index.ts'
import { SYSTEM_KEYS } from '../../../protocols/kv/index.ts'
import type { BackupRecord } from '../../../protocols/kv/index.ts'
import { nowMs, sleep } from '../../client/database/index.ts'
import { BackupFileManager, discard, publish, syncName } from './backup-file-manager.ts'
import { BaseError, writeBackup } from './backup.ts'
import type { BackupResult } from './backup.ts'
import { openChainKeys } from './chain-keys.ts'
import { checkFile, openChain } from './chain.ts'
import type { Backup } from './chain.ts'
import type { Cluster } from './cluster.ts'
import { folderName, listPoints, pointName, prune } from './directory.ts'
import { BackupError } from './errors.ts'
import type { Header } from './format.ts'
import type { ProgressObserver } from './progress.ts'
import { BackupReader } from './reader.ts'
import { writeSystemKey } from './system-keys.ts'

/**
 * A chain ends once its increments take as much space as its full backup, so full backups cost in proportion to the
 * changes too. A small database still gets `bytesMin` of increments, and `pointsMax` bounds the time of a restore.
 */
const CHAIN = { bytesMin: 16 * MIB, pointsMax: 10_000 } as const
/** The least space that a file takes on most file systems. */
const FILE_BYTES_MIN = 4096

export interface ContinuousRequest {
  readonly directory: string
  readonly everyMs: number
  /** Every moment of this period can be restored. */
  readonly retentionMs: number
  readonly skipLost?: boolean
  readonly signal: AbortSignal
  readonly onPoint: (point: BackupResult & { readonly path: string; readonly isFull: boolean }) => void
  /** Gets the failure of each point but the first, which is thrown. */
  readonly onError: (error: unknown) => void
}

interface OpenChain {
  readonly folder: string
  readonly full: Backup
  last: Backup
  readonly names: string[]
  incrementBytes: number
}

/** Takes points until `signal` aborts. */
export async function backUpContinuously(
  cluster: Cluster,
  request: ContinuousRequest,
  observer: ProgressObserver
): Promise<void> {
  const { directory, everyMs, signal } = request
  await mkdir(directory, { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
  // A stop ends the requests in flight, but not the releases of exports.
  const stoppable: Cluster = {
    request: (sent, options) =>
      cluster.request(
        sent,
        sent.method === 'DELETE'
          ? options
          : { ...options, signal: AbortSignal.any([signal, options?.signal ?? signal]) }
      )
  }
  const onError = (error: unknown): void => (signal.aborted ? undefined : request.onError(error))
  const taker = new PointTaker(stoppable, { ...request, onError }, observer)
  await taker.resume()
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    const dueMs = nowMs() + everyMs
    await taker.take().catch((error: unknown) => {
      if (isFirst && !signal.aborted) throw error
      onError(error)
    })
    await sleep(dueMs - nowMs(), signal)
  }
}

class PointTaker {
  readonly #cluster: Cluster
  readonly #request: ContinuousRequest
  readonly #observer: ProgressObserver
  #chain: OpenChain | undefined
  /** The time in the newest name. Names rise even if the clocks are set back. */
  #newestMs = 0

  constructor(cluster: Cluster, request: ContinuousRequest, observer: ProgressObserver) {
    this.#cluster = cluster
    this.#request = request
    this.#observer = observer
  }

  /** Continues the directory's newest chain, if that is intact. */
  async resume(): Promise<void> {
    const newest = (await listPoints(this.#request.directory)).at(-1)
    if (newest === undefined) return
    this.#newestMs = newest.timeMs
    await using files = new BackupFileManager()
    try {
      for (const backup of await openChain(files, [newest.path], this.#observer)) this.#extend(backup)
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      this.#observer.note(`${error.message}; a new chain begins`)
    }
  }

  #extend(backup: Backup): void {
    if (this.#chain === undefined || backup.header.base === undefined)
      this.#chain = { folder: dirname(backup.path!), full: backup, last: backup, names: [], incrementBytes: 0 }
    else this.#chain.incrementBytes += Math.max(FILE_BYTES_MIN, backup.sizeBytes)
    this.#chain.last = backup
    this.#chain.names.push(basename(backup.path!))
  }

  async take(): Promise<void> {
    if (this.#chain !== undefined && !(await this.#mayGrow(this.#chain))) this.#chain = undefined
    try {
      await this.#write(this.#chain)
    } catch (error) {
      if (!(error instanceof BaseError)) throw error
      this.#chain = undefined
      await this.#write(undefined)
      this.#observer.note(`a new chain has begun: ${messageOf(error.cause ?? error)}`)
    }
  }

  async #mayGrow({ folder, full, last, names, incrementBytes }: OpenChain): Promise<boolean> {
    const present = new Set(await readdir(folder).catch(() => []))
    return (
      incrementBytes < Math.max(CHAIN.bytesMin, full.sizeBytes) &&
      names.length < CHAIN.pointsMax &&
      // Only whole chains are pruned.
      last.header.timeMs - full.header.timeMs < this.#request.retentionMs / 2 &&
      names.every((name) => present.has(name))
    )
  }

  async #write(chain: OpenChain | undefined): Promise<void> {
    const { directory, everyMs, retentionMs, skipLost = false, signal, onPoint, onError } = this.#request
    const observer = this.#observer
    await using files = new BackupFileManager()
    const partialPath = join(directory, 'point.partial')
    const file = await files.partial({ partialPath })
    const base = chain && {
      last: chain.last,
      open: async () => openChainKeys(files, await openChain(files, [chain.last.path!], observer))
    }
    let target, result, backup
    try {
      const accept = chain === undefined ? this.#rejectForeign : undefined
      result = await writeBackup(this.#cluster, file, { base, skipLost, accept }, observer)
      backup = await checkFile({ name: partialPath, file, path: undefined }, observer)
      signal.throwIfAborted()
      this.#newestMs = Math.max(this.#newestMs + 1, backup.header.timeMs)
      const folder = chain?.folder ?? join(directory, folderName(this.#newestMs))
      await mkdir(folder, { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
      target = { partialPath, path: join(folder, pointName(this.#newestMs)) }
      await publish(file, target)
    } catch (error) {
      await discard(file, { partialPath })
      throw error
    }
    const { path } = target
    await syncName({ path })
    if (chain === undefined) await syncName({ path: dirname(path) })
    this.#extend({ ...backup, name: path, path })
    onPoint({ ...result, path, isFull: chain === undefined })
    const record: BackupRecord = { timeMs: backup.header.timeMs, everyMs }
    await prune(directory, record.timeMs - retentionMs).catch(onError)
    await writeSystemKey(this.#cluster, SYSTEM_KEYS.backup, JSON.stringify(record)).catch(onError)
  }

  /** Otherwise the new, empty cluster after a total loss would hide the old one's points, and then prune them. */
  readonly #rejectForeign = async ({ clusterId }: Header, restoredFrom: readonly string[]): Promise<void> => {
    const { directory } = this.#request
    await using files = new BackupFileManager()
    for (const { path } of (await listPoints(directory)).reverse()) {
      const old = await new BackupReader(await files.input(path)).readHeader().catch(() => undefined)
      if (old === undefined) continue
      if ([clusterId, ...restoredFrom].includes(old.clusterId)) return
      throw new BackupError(
        `${directory} has the backups of another cluster (${old.clusterId}), from which this one was not restored; restore them, or choose another directory`
      )
    }
  }
}
