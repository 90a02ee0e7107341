import type { Epoch } from '../../base/index.ts'
import { applyMapCommand } from '../../core/cluster-map/index.ts'
import { mapKey, withChecksum } from '../../core/disk-format/index.ts'
import { encodeClusterMap } from '../../../protocols/cluster/index.ts'
import type { ClusterMap, MapCommand } from '../../../protocols/cluster/index.ts'
import type { GroupCommit } from '../partitions/index.ts'
import { MapHistory } from './map-history.ts'

/** One version (epoch) of the map, and the change that led to it from the version before. */
export interface MapEpoch {
  readonly map: ClusterMap
  readonly command: MapCommand
}

/** The newest cluster map that this node knows, in memory and on disk, and the last changes that led to it. */
export class LocalMapStore {
  /** Only this class sets it. */
  map: ClusterMap | undefined
  readonly history = new MapHistory()
  readonly #commit: GroupCommit
  readonly #stored: (map: ClusterMap) => void
  /** Whether a write of the newest map is already scheduled for the next storage batch. */
  #isStoreDue = false

  /** @param stored called when a map given to `take` has become durable here. By then, a newer map may be in memory. */
  constructor(commit: GroupCommit, stored: (map: ClusterMap) => void) {
    this.#commit = commit
    this.#stored = stored
  }

  /** Initializes this store with a cluster map that is already on disk, so nothing is written. */
  begin(map: ClusterMap): void {
    this.map = map
    this.history.begin(map.epoch)
  }

  /**
   * Makes a newer map the current one, and stores it with the next storage batch. If more maps arrive before that batch
   * is written, only the last one is stored.
   * @param command the change that leads from the current map to this one, or undefined if the change is unknown or
   * took several commands
   */
  take(map: ClusterMap, command: MapCommand | undefined): void {
    const before = this.map
    if (command !== undefined && before !== undefined && map.epoch === before.epoch + 1)
      this.history.add(command, before)
    else this.history.begin(map.epoch)
    this.map = map
    if (this.#isStoreDue) return
    this.#isStoreDue = true
    let newest = map
    this.#commit.atClose(() => {
      this.#isStoreDue = false
      newest = this.map ?? map
      this.write(newest)
    })
    this.#commit.afterUrgentFlush(() => {
      this.#stored(newest)
    })
  }

  /** Puts a map into the next disk batch. */
  write(map: ClusterMap): void {
    this.#commit.put(mapKey(), withChecksum(mapKey(), encodeClusterMap(map)))
  }

  /**
   * Computes the map after each of the changes that a peer sent, without modifying the current map. Skips changes that
   * the current map already has.
   * @param after the epoch before the first of these changes
   * @returns the new maps, or undefined if earlier changes are missing, `commands` is empty, or a change cannot be
   * applied. Applying changes is deterministic, so the last case means that the peer has a different map or runs
   * another version of the program.
   */
  follow(after: Epoch, commands: readonly MapCommand[]): readonly MapEpoch[] | undefined {
    let map = this.map
    if (map === undefined || after > map.epoch || (after === map.epoch && commands.length === 0)) return undefined
    const epochs: MapEpoch[] = []
    for (const command of commands.slice(map.epoch - after)) {
      const step = applyMapCommand(map, command)
      if (step.outcome !== 'changed') return undefined
      map = step.map
      epochs.push({ map, command })
    }
    return epochs
  }
}
