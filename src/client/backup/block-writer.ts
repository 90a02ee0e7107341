/** Writes many keys as blocks (`DESIGN.md`, "Writing blocks"). */
import { bucketOf } from '../../core/placement/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import type { Cluster } from './cluster.js'
import { Writes } from './writes.js'

/** A key to write. `value: undefined` deletes it, which only a writer that replaces may do. */
export type NewKey = Omit<SavedKey, 'bucket'>

/** What has become of the keys whose blocks were acknowledged. After `end`, the four add up to all added keys. */
export interface BlockTotals {
  readonly writtenCount: number
  /** Left out because the key existed, or was added before. */
  readonly keptCount: number
  /** Left out because the key had expired by the cluster's time. */
  readonly expiredCount: number
  readonly deletedCount: number
}

/** One caller at a time: wait for each call before the next. Only `abort` may be called at any time. */
export class BlockWriter {
  readonly #writes: Writes
  #writtenCount = 0

  /** With `replace`, existing keys are overwritten, and of two equal keys the later wins. Otherwise the first wins. */
  constructor(cluster: Cluster, { replace }: { readonly replace: boolean }) {
    this.#writes = new Writes(cluster, { mayExist: replace })
  }

  get totals(): BlockTotals {
    return { writtenCount: this.#writtenCount, keptCount: 0, expiredCount: 0, deletedCount: 0 }
  }

  /**
   * Takes keys in any order, best some hundreds at a time, and copies them. Waits while its memory is full.
   * @param keys within the limits of the store (`protocols/kv/limits.ts`)
   * @throws {BackupError} if a block has failed; call `abort` then
   */
  async add(keys: readonly NewKey[]): Promise<void> {
    for (const { database, key, value, expiresAtMs } of keys) {
      const bucket = bucketOf(key, database)
      await this.#writes.add([
        { bucket, database, key: Buffer.from(key), value: value && Buffer.from(value), expiresAtMs }
      ])
      this.#writtenCount++
    }
  }

  /**
   * Sends what is left. When this resolves, all keys are durable, and no copy of a block can take effect any more.
   * @throws {BackupError}
   */
  async end(): Promise<BlockTotals> {
    await this.#writes.end()
    return this.totals
  }

  /** Drops what was not sent, and gives up the requests in flight, which may still take effect. */
  async abort(): Promise<void> {
    await this.#writes.end().catch(() => {})
  }
}
