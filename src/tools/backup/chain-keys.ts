/** Reads the keys that a chain of backups adds up to. Memory and open files do not grow with the chain. */
import { MIB } from '../../base/index.ts'
import { bucketOf } from '../../core/placement/index.ts'
import { compareSavedKeys, decodeSavedKeys, encodeSavedKeys } from '../../../protocols/kv/index.ts'
import type { SavedKey } from '../../../protocols/kv/index.ts'
import { BackupFileManager, type OpenFile } from './backup-file-manager.ts'
import { BackupError } from './errors.ts'
import type { Header } from './format.ts'
import { applyChanges } from './increments.ts'
import { groupBySize, mergeStreams } from './key-streams.ts'
import type { Keys } from './key-streams.ts'
import { createQueueConverter } from './old-queues.ts'
import { decodePages, encodePages } from './pages.ts'
import type { Pages } from './pages.ts'
import { BackupReader } from './reader.ts'

/** How many increments are read side by side. More are merged in groups first, into temporary files. */
const FAN_IN = 32
/** How many bytes of keys are sorted in memory. */
const RUN_BYTES = 16 * MIB
const PAGE_BYTES = 128 * 1024

type Chain = ReadonlyArray<OpenFile & { readonly header: Header; readonly format: number }>
/** Opens a new stream of the same keys at each call. */
type Source = () => Keys

const readFile = (backup: OpenFile): Pages => new BackupReader(backup, { wasChecked: true }).pages()

/** Merges streams in pairs, so that a key passes through few merges. */
const mergeAll = (sources: readonly Source[], merge: (older: Keys, newer: Keys) => Keys): Keys =>
  sources.length === 1
    ? sources[0]!()
    : merge(mergeAll(sources.slice(0, sources.length >> 1), merge), mergeAll(sources.slice(sources.length >> 1), merge))

async function spill(files: BackupFileManager, keys: Keys | Iterable<readonly SavedKey[]>): Promise<Source> {
  const file = await files.temporary()
  const sizes: number[] = []
  for await (const batch of keys) {
    const page = encodeSavedKeys(batch)
    await file.appendFile(page)
    sizes.push(page.length)
  }
  return async function* () {
    let position = 0
    for (const size of sizes) {
      yield decodeSavedKeys((await file.read(Buffer.alloc(size), 0, size, position)).buffer)
      position += size
    }
  }
}

/** Merges increments into one. `openChain` has closed their files, unless they came from a pipe. */
async function mergeIncrements(files: BackupFileManager, increments: Chain): Promise<Source> {
  const sources: Source[] = []
  const groupSize = increments.length <= FAN_IN ? 1 : Math.max(FAN_IN, Math.ceil(increments.length / FAN_IN))
  for (let at = 0; at < increments.length; at += groupSize) {
    const group = increments.slice(at, at + groupSize)
    if (groupSize > 1) {
      await using own = new BackupFileManager()
      sources.push(await spill(files, (await mergeIncrements(own, group))()))
      continue
    }
    const { name, path, header } = group[0]!
    const backup = { ...group[0]!, ...(path !== undefined && { file: (await files.input(path)).file }) }
    if ((await new BackupReader(backup).readHeader()).id !== header.id)
      throw new BackupError(`${name} was just replaced`)
    sources.push(() => decodePages(readFile(backup)))
  }
  return () => mergeAll(sources, (older, newer) => applyChanges(older, newer, false))
}

/** In format 2, an increment replaces or deletes each part of a collection by itself. */
function readFormat2(chain: Chain): Keys {
  const sources = chain.map((backup) => () => decodePages(readFile(backup)))
  const changes = mergeAll(sources.slice(1), (older, newer) => mergeStreams(older, newer, (old, next) => next ?? old))
  return mergeStreams(sources[0]!(), changes, (old, change) => (change === undefined ? old : change.value && change))
}

/** Opens the keys that the cluster had at the chain's last backup. Each call of the result reads them anew. */
export async function openChainKeys(files: BackupFileManager, chain: Chain): Promise<() => Pages> {
  const baseCount = Math.max(1, chain.filter(({ format }) => format === 2).length)
  const base = (): Pages =>
    baseCount === 1 ? readFile(chain[0]!) : encodePages(readFormat2(chain.slice(0, baseCount)))
  if (baseCount === chain.length) return base
  const changes = await mergeIncrements(files, chain.slice(baseCount))
  return () => encodePages(applyChanges(decodePages(base()), changes(), true))
}

/** Sorts the keys of a backup that was written with another hash into today's buckets, and converts its queues. */
export async function rehash(files: BackupFileManager, pages: Pages): Promise<() => Pages> {
  const [runs, convert] = [[] as Source[], createQueueConverter()]
  let [keys, sizeBytes] = [[] as SavedKey[], 0]
  const endRun = async (): Promise<void> => {
    runs.push(await spill(files, groupBySize(keys.sort(compareSavedKeys), PAGE_BYTES)))
    ;[keys, sizeBytes] = [[], 0]
  }
  for await (const page of pages) {
    for (const saved of decodeSavedKeys(page).flatMap(convert))
      keys.push({ ...saved, bucket: bucketOf(saved.key, saved.database) })
    if ((sizeBytes += page.length) >= RUN_BYTES) await endRun()
  }
  await endRun()
  return () => encodePages(mergeAll(runs, (left, right) => mergeStreams(left, right, (one, other) => one ?? other)))
}
