/** Writes a cluster's keys at one point in time into a file: all of them, or the changes since a base. */
import { randomUUID } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import { basename } from 'node:path'
import { BUCKET_COUNT, messageOf } from '../../base/index.ts'
import { GoKeyDbError } from '../../client/database/index.ts'
import {
  beginsKey,
  decodeSavedKeys,
  encodeSavedKeys,
  SYSTEM_DATABASE,
  SYSTEM_KEYS
} from '../../../protocols/kv/index.ts'
import type { SavedKey, SavedKeyCursor } from '../../../protocols/kv/index.ts'
import type { Backup } from './chain.ts'
import { isSystemKey, readSystemState } from './cluster.ts'
import type { Cluster, HeldExport, HeldPoint } from './cluster.ts'
import { BackupError } from './errors.ts'
import type { Header, SectionClose } from './format.ts'
import { changesBetween } from './increments.ts'
import { KeyDigest } from './key-streams.ts'
import { isLost, isSameKey, keyName, LostKeyList } from './lost-keys.ts'
import type { KeyName } from './lost-keys.ts'
import { countKeys, decodePages, PageCursor } from './pages.ts'
import type { Pages } from './pages.ts'
import type { ProgressObserver } from './progress.ts'
import { walk } from './walk.ts'
import { BackupWriter } from './writer.ts'

export interface BackupPlan {
  /** The backup that an increment builds on. `open` is called only if its keys have to be compared. */
  readonly base: { readonly last: Backup; readonly open: () => Promise<() => Pages> } | undefined
  /** Whether the backup skips the keys whose values the cluster has lost, instead of failing. */
  readonly skipLost: boolean
  /** Called before any key is read. It may throw. */
  readonly accept?: ((header: Header, restoredFrom: readonly string[]) => Promise<void>) | undefined
}

export interface BackupResult {
  readonly timeMs: number
  readonly keyCount: number
  /** The number of keys and collection parts in the file. An incremental backup has only changed and deleted ones. */
  readonly recordCount: number
  readonly partitionCount: number
  readonly sizeBytes: number
  readonly lost: LostKeyList
}

/** The base is unreadable, or of another cluster. A full backup may succeed. */
export class BaseError extends BackupError {}

export const valueLostError = (saved: SavedKey): BackupError =>
  new BackupError(
    `no replica has a good copy of the key ${keyName(saved)}; set or delete it, or add --skip-lost to save all other keys and list all such ones`
  )

export const incompleteRestoreError = (): BackupError =>
  new BackupError(
    `the cluster has only a part of its keys, because a restore is running or was interrupted; finish it, or accept the keys as they are: gokeydb del ${SYSTEM_KEYS.restoring} --db ${SYSTEM_DATABASE}`
  )

/** The mark since which an export's changes can be read. If the base lacks a lost value, they may not fit it. */
const sinceOf = ({ base }: BackupPlan, { bases = [] }: HeldExport): string | undefined =>
  base?.last.lost.count === 0 ? bases.find((mark) => base.last.sections.some((each) => each.mark === mark)) : undefined

/** Writes a backup. A lost export starts it over, at a new point in time. */
export async function writeBackup(
  cluster: Cluster,
  file: FileHandle,
  plan: BackupPlan,
  observer: ProgressObserver
): Promise<BackupResult> {
  let opened: Promise<() => Pages> | undefined
  const base = plan.base && { ...plan.base, open: () => (opened ??= plan.base!.open()) }
  const broken: KeyName[] = []
  let attempt: BackupAttempt | undefined
  await walk(
    cluster,
    {
      isPointInTime: true,
      extraAttempts: () => broken.length,
      since: (exported) => sinceOf(plan, exported),
      visit: async (exported, { live }, point) => {
        if (exported.first === 0) {
          await file.truncate()
          attempt = new BackupAttempt({ ...plan, base }, new BackupWriter(file), broken, observer)
          await attempt.begin(cluster, point!)
        }
        await attempt!.writeSection(exported, live)
      }
    },
    observer
  )
  return await attempt!.end()
}

class BackupAttempt {
  readonly #plan: BackupPlan
  readonly #writer: BackupWriter
  /** The collections that an attempt has found to be lost after it had written their first parts. */
  readonly #broken: KeyName[]
  readonly #observer: ProgressObserver
  readonly #lost = new LostKeyList()
  readonly #totals = { timeMs: 0, keyCount: 0, recordCount: 0, partitionCount: 0 }
  #expectedCount = 0
  #systemKeyCount = 0
  #saved: PageCursor | undefined

  constructor(plan: BackupPlan, writer: BackupWriter, broken: KeyName[], observer: ProgressObserver) {
    this.#plan = plan
    this.#writer = writer
    this.#broken = broken
    this.#observer = observer
  }

  async begin(cluster: Cluster, { exports, tokens }: HeldPoint): Promise<void> {
    const { clusterId } = exports[0]!
    const base = this.#plan.base?.last
    if (base !== undefined && base.header.clusterId !== clusterId)
      throw new BaseError(
        `${base.name} is a backup of the cluster ${base.header.clusterId}, and this is ${clusterId}; take a full backup, without --base`
      )
    const { unfinishedRestore, restoredFrom, systemKeyCount } = await readSystemState(cluster, exports.at(-1)!)
    if (unfinishedRestore !== undefined) throw incompleteRestoreError()
    this.#systemKeyCount = systemKeyCount
    this.#expectedCount = exports.reduce((sum, { keys }) => sum + keys, 0)
    this.#totals.timeMs = Math.max(...exports.map(({ timeMs }) => timeMs))
    const header: Header = {
      id: randomUUID(),
      clusterId,
      timeMs: this.#totals.timeMs,
      ...(base && { base: { checksum: base.checksum, file: basename(base.path ?? base.name) } }),
      tokens
    }
    await this.#plan.accept?.(header, restoredFrom)
    await this.#writer.header(header)
  }

  async writeSection(exported: HeldExport, live: Pages): Promise<void> {
    const { partition, first, last, index, revision, timeMs, mark } = exported
    await this.#writer.begin({ partition, first, last, index, revision, timeMs, mark })
    const close = await (sinceOf(this.#plan, exported) === undefined
      ? this.#writeCompared(exported, this.#withLostNoted(withoutSystemKeys(live)))
      : this.#writeChanges(exported, withoutSystemKeys(live)))
    await this.#writer.close(close)
    this.#totals.keyCount += close.keys
    this.#totals.recordCount += close.records
    this.#totals.partitionCount++
  }

  async end(): Promise<BackupResult> {
    await this.#writer.end()
    return { ...this.#totals, sizeBytes: this.#writer.sizeBytes, lost: this.#lost }
  }

  /** Writes pages as they are. @returns the number of their records */
  async #writePages(pages: Pages, tap: (page: Buffer) => void): Promise<number> {
    let records = 0
    for await (const page of pages) {
      tap(page)
      await this.#writer.page(page)
      records += countKeys(page, () => true)
    }
    return records
  }

  async #writeChanges({ keys, last }: HeldExport, changes: Pages): Promise<SectionClose> {
    const report = (): void => this.#observer.progress('saving', this.#totals.keyCount, this.#expectedCount, 'keys')
    const records = await this.#writePages(changes, report)
    return { records, keys: last < BUCKET_COUNT - 1 ? keys : keys - this.#systemKeyCount }
  }

  /** Writes all keys of an export, or those that differ from the base. */
  async #writeCompared(exported: HeldExport, live: Pages): Promise<SectionClose> {
    const tally = new KeyDigest()
    const count = (page: Buffer): void => {
      tally.add(page, countKeys(page))
      this.#observer.progress('saving', this.#totals.keyCount + tally.count, this.#expectedCount, 'keys')
    }
    let records = 0
    if (this.#plan.base === undefined) records = await this.#writePages(live, count)
    else {
      const saved = decodePages(this.#readBase(exported))
      for await (const batch of changesBetween(saved, decodePages(live), (keys) => count(encodeSavedKeys(keys)))) {
        await this.#writer.keys(batch)
        records += batch.length
      }
    }
    return { records, keys: tally.count, sha256: tally.sha256() }
  }

  async *#readBase({ first, last }: HeldExport): Pages {
    try {
      this.#saved ??= new PageCursor((await this.#plan.base!.open())())
      yield* (await this.#saved.skipTo(first)).upTo(last)
    } catch (cause) {
      throw cause instanceof BackupError ? new BaseError(messageOf(cause), { cause }) : cause
    }
  }

  /** Lists lost keys in the file. A full backup omits them; an increment keeps them, so their older values stay. */
  async *#withLostNoted(live: Pages): Pages {
    const broken = this.#broken
    const brokenCount = broken.length
    const withoutBroken = (saved: SavedKey): SavedKey[] =>
      !broken.some((name) => isSameKey(name, saved))
        ? [saved]
        : beginsKey(saved)
          ? [{ ...saved, value: undefined, expiresAtMs: undefined }]
          : []
    for await (const page of live) {
      if (broken.length === 0 && countKeys(page, ({ isDeleted }) => isDeleted) === 0) {
        yield page
        continue
      }
      const batch = decodeSavedKeys(page).flatMap(withoutBroken)
      const found = batch.filter(isLost)
      if (found[0] !== undefined && !this.#plan.skipLost) throw valueLostError(found[0])
      for (const saved of found)
        if (!beginsKey(saved)) broken.push({ database: saved.database, key: Buffer.from(saved.key) })
      this.#lost.add(found)
      await this.#writer.keys(found, 'lost')
      yield encodeSavedKeys(this.#plan.base === undefined ? batch.filter((saved) => !isLost(saved)) : batch)
    }
    if (broken.length > brokenCount)
      throw new GoKeyDbError('a part of a collection is lost, so its other parts have to be left out', {
        code: 'export_gone',
        outcome: 'unchanged'
      })
  }
}

async function* withoutSystemKeys(pages: Pages): Pages {
  const mayBeSystemKey = ({ database }: SavedKeyCursor): boolean => database === SYSTEM_DATABASE
  for await (const page of pages)
    yield countKeys(page, mayBeSystemKey) === 0
      ? page
      : encodeSavedKeys(decodeSavedKeys(page).filter((saved) => !isSystemKey(saved)))
}
