/** Reads a cluster's keys from all partitions side by side, for `gokeydb export`. */
import type { SavedKey } from '../../../protocols/kv/index.js'
import { survey, walk } from './cluster.js'
import type { Cluster } from './cluster.js'
import { noKeys } from './key-streams.js'
import type { Observer } from './progress.js'

export interface KeySelection {
  /** Default: all databases. */
  readonly database?: number | undefined
  readonly prefix?: Uint8Array | undefined
}

/**
 * Gives `take` the selected keys in batches, in no particular order, and waits for each call before the next. A key
 * that exists throughout comes exactly once, also if nodes fail. A lost key has no value. Keys and values are views of
 * pages of about 512 KiB. Reports its progress as the step `exporting`.
 * @throws {BackupError | GoKeyDbError} and what `take` throws
 */
export async function readKeys(
  cluster: Cluster,
  { database, prefix = new Uint8Array(0) }: KeySelection,
  take: (keys: readonly SavedKey[]) => Promise<void>,
  observer: Observer
): Promise<void> {
  const { clusterId, keyCount } = await survey(cluster)
  const isSelected = (saved: SavedKey): boolean =>
    (database ?? saved.database) === saved.database &&
    Buffer.compare(saved.key.subarray(0, prefix.length), prefix) === 0
  let doneCount = 0
  await walk(
    cluster,
    {
      clusterId,
      first: 0,
      saved: noKeys,
      visit: async (_export, { live }) => {
        for await (const batch of live) {
          await take(batch.filter(isSelected))
          observer.progress('exporting', (doneCount += batch.length), keyCount, 'keys')
        }
      },
      leave: async () => {}
    },
    observer
  )
}
