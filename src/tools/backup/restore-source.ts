/** Finds, checks and selects what a restore writes. Nothing here changes a cluster. */
import { messageOf } from '../../base/index.ts'
import { decodeSavedKeys, encodeSavedKeys } from '../../../protocols/kv/index.ts'
import type { SavedKey } from '../../../protocols/kv/index.ts'
import type { QueueChoice } from '../../client/database/index.ts'
import type { BackupFileManager } from './backup-file-manager.ts'
import { rehash } from './chain-keys.ts'
import { openChain, openCheckedKeys, resumedWarning } from './chain.ts'
import type { Chain } from './chain.ts'
import { isSelected } from './cluster.ts'
import type { KeySelection } from './cluster.ts'
import { choosePoint, isDirectory, listPoints } from './directory.ts'
import { BackupError } from './errors.ts'
import type { Header } from './format.ts'
import { keyName } from './lost-keys.ts'
import type { KeyName } from './lost-keys.ts'
import { countKeys } from './pages.ts'
import type { Pages } from './pages.ts'
import type { ProgressObserver } from './progress.ts'
import { SavedQueues } from './queues.ts'
import { BackupReader } from './reader.ts'

export interface RestoreRequest {
  /** A full backup, then incremental ones; or the directory of a continuous backup. `-` is stdin. */
  readonly paths: readonly string[]
  /** In a directory, the last point up to this Unix time in ms is restored. Default: the newest. */
  readonly atMs?: number | undefined
  /** Whether existing keys are overwritten or deleted. Otherwise they are kept, or without `selection` an error. */
  readonly replace: boolean
  /** Restores only these keys, and changes no others. Clients may use the cluster meanwhile. */
  readonly selection?: KeySelection | undefined
  /** What happens to the job queues in `selection`. Default: `replace` with `replace`; otherwise the restore fails. */
  readonly queues?: QueueChoice | undefined
  /** For `open`, which sets and deletes the mark itself: all keys are restored, and none is overwritten. */
  readonly isAtOpen?: boolean
}

export interface Source {
  readonly chain: Chain
  readonly selection: KeySelection
  readonly keyCount: number
  /** The size of the keys, if some are collections of several parts. */
  readonly sizeBytes: number | undefined
  /** The selected keys, without the queues that are kept. */
  readonly pages: () => Pages
  readonly queues: SavedQueues
  readonly queueChoice: QueueChoice
  readonly tokens: readonly unknown[]
  /** The clusters that a new one takes the place of. */
  readonly clusterIds: readonly string[]
}

/** @throws {BackupError} */
export async function openSource(
  files: BackupFileManager,
  request: RestoreRequest,
  observer: ProgressObserver
): Promise<Source> {
  const { replace, selection = {} } = request
  const { paths, newest } = await choosePaths(files, request)
  let [queues, keyCount, sizeBytes, hasParts] = [new SavedQueues(), 0, 0, false]
  const survey = (page: Buffer): void => {
    queues.scan(page)
    sizeBytes += page.length
    keyCount += countKeys(page, (at) => {
      hasParts ||= at.part?.isLast === false
      return (at.part?.number ?? 0) === 0 && isSelected(selection, at)
    })
  }
  const chain = await openChain(files, paths, observer, survey).catch((cause: unknown) => {
    if (paths === request.paths) throw cause
    throw new BackupError(`${messageOf(cause)}\n"gokeydb verify" lists the intact points, and --at chooses one`, {
      cause
    })
  })
  const { name, header, isResumed } = chain.at(-1)!
  if (isResumed) observer.note(resumedWarning(name))
  const stored = await openCheckedKeys(files, chain, observer)
  const all = chain.some(({ hasOtherHash }) => hasOtherHash) ? await rehash(files, stored()) : stored
  // Unless the keys are exactly those of one file, they are surveyed again.
  if (chain.length > 1 || all !== stored) {
    ;[queues, keyCount, sizeBytes, hasParts] = [new SavedQueues(), 0, 0, false]
    for await (const page of all()) {
      survey(page)
      observer.progress('selecting', keyCount, Infinity, 'keys')
    }
  }
  const queueChoice = request.queues ?? (replace ? 'replace' : 'add')
  // A backup may have the staged keys of an unfinished restore. They would mix with those that this one stages.
  const isWanted = (saved: SavedKey): boolean =>
    isSelected(selection, saved) &&
    queues.stagedOf(saved) === undefined &&
    (queueChoice !== 'keep' || !(queues.ownOf(saved) || queues.isInBullmq(saved)))
  const isPartial = request.selection !== undefined
  const mayHaveQueue = (page: Buffer): boolean => queues.own.size + queues.bullmq.size > 0 && page.includes('queue:')
  async function* pages(): Pages {
    for await (const page of all())
      yield isPartial || mayHaveQueue(page) ? encodeSavedKeys(decodeSavedKeys(page).filter(isWanted)) : page
  }
  // With `replace`, a wrong file or selection would only delete keys.
  if (isPartial && keyCount === 0)
    throw new BackupError(
      `${name} has none of the selected keys, so nothing was changed; check the file, --prefix and --database`
    )
  if (isPartial) checkQueues(queues, selection, request)
  return {
    chain,
    selection,
    keyCount,
    sizeBytes: hasParts && !isPartial ? sizeBytes : undefined,
    pages,
    queues,
    queueChoice,
    // Going back in time must not bring back a token that was revoked since.
    tokens: (newest ?? header).tokens ?? [],
    clusterIds: [...new Set([header.clusterId, (newest ?? header).clusterId])]
  }
}

/** @returns the files, and for a directory the header of its newest point, unless that is unreadable */
async function choosePaths(
  files: BackupFileManager,
  { paths, atMs }: RestoreRequest
): Promise<{ readonly paths: readonly string[]; readonly newest?: Header | undefined }> {
  const [directory = ''] = paths
  if (paths.length > 1 || !(await isDirectory(directory))) {
    if (atMs === undefined) return { paths }
    throw new BackupError(`a time needs the directory of a continuous backup, and ${directory} is none`)
  }
  const points = await listPoints(directory)
  const { path } = choosePoint(directory, points, atMs)
  const reader = new BackupReader(await files.input(points.at(-1)!.path))
  return { paths: [path], newest: await reader.readHeader().catch(() => undefined) }
}

/** Nothing tells a job that was deleted by mistake from one that was completed, so the user has to choose. */
function checkQueues({ own, bullmq }: SavedQueues, selection: KeySelection, { replace, queues }: RestoreRequest): void {
  const reject = (names: readonly KeyName[], problem: string): void => {
    if (names.length === 0) return
    const more = names.length > 3 ? ` and ${names.length - 3} more` : ''
    const listed = `${names.length === 1 ? 'queue' : 'queues'} ${names.slice(0, 3).map(keyName).join(', ')}${more}`
    throw new BackupError(`nothing was changed: the selection has ${problem.replace('%s', () => listed)}`)
  }
  if (queues === 'keep') return
  const { database, prefix = Buffer.alloc(0) } = selection
  const isCut = (queue: KeyName): boolean =>
    prefix.length > queue.key.length &&
    isSelected({ ...queue, prefix: queue.key }, { database: database ?? queue.database, key: prefix })
  reject([...own.all, ...bullmq.all].filter(isCut), 'only a part of the job %s. Select all its keys')
  const isChosen = (queue: KeyName): boolean => isSelected(selection, queue)
  if (!replace || queues === 'add')
    reject(
      bullmq.all.filter(isChosen),
      'the BullMQ %s. Leave queues out with --queues keep; or stop its clients, and restore it with --prefix and --replace'
    )
  if (!replace && queues === undefined)
    reject(
      own.all.filter(isChosen),
      "the job %s. Choose --queues add (the backup's jobs return beside the present ones, even if they have run since), --queues replace (the same, but the present jobs are dropped) or --queues keep (no queue changes)"
    )
}
