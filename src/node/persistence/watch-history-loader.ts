import { DecodeError } from '../../base/index.js'
import { decodeHistoryLabel, decodeWatched } from '../../core/disk-format/index.js'
import type { HistoryLabel, MetaKey } from '../../core/disk-format/index.js'
import type { WatchedRange } from '../../../protocols/kv/index.js'

/**
 * Loads the metadata of the watch history at startup. Damage does no harm: other nodes have the same history, or
 * watches are reset.
 */
export class WatchHistoryLoader {
  watched: readonly WatchedRange[] = []
  /**
   * The labels of the chunks, oldest first. `ChangeHistory` takes them out, so that they do not stay in memory as long as the
   * process runs.
   */
  readonly labels: HistoryLabel[] = []
  /** The numbers of the chunks whose labels are damaged, in ascending order. */
  readonly damaged: number[] = []

  load(key: MetaKey, record: Uint8Array): void {
    try {
      if (key.kind === 'history-label') this.labels.push(decodeHistoryLabel(key.sequence, record))
      else this.watched = decodeWatched(record)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      if (key.kind === 'history-label') this.damaged.push(key.sequence)
    }
  }
}
