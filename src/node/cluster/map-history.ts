import { toEpoch } from '../../base/index.ts'
import type { Epoch, MemberId, NodeName } from '../../base/index.ts'
import { memberById } from '../../core/cluster-map/index.ts'
import { encodeMapCommand, MAP_CHANGE_COUNT_MAX, MAP_CHANGES_SIZE_BYTES_MAX } from '../../../protocols/cluster/index.ts'
import type { ClusterMap, MapCommand } from '../../../protocols/cluster/index.ts'

interface KeptChange {
  readonly command: MapCommand
  readonly sizeBytes: number
}

/**
 * The most recent changes of the cluster map. They are consecutive, and end at this node's newest epoch. They are sent
 * to nodes with an older map, and to clients that watch the map. They are only in memory, so a new process starts
 * without them.
 */
export class MapHistory {
  /** The epoch just before the oldest change here, so every later change is known. Only this class sets it. */
  since = toEpoch(0)
  #changes: KeptChange[] = []
  #sizeBytes = 0
  /** The names of removed members whose removals are still in the history. */
  readonly #removed = new Map<MemberId, NodeName>()

  /** Drops all changes and restarts the history at `epoch`, because the changes that led to it are not known. */
  begin(epoch: Epoch): void {
    this.since = epoch
    this.#changes = []
    this.#sizeBytes = 0
    this.#removed.clear()
  }

  /** Appends the change that led from the map `before` to the next, and drops the oldest changes beyond the limits. */
  add(command: MapCommand, before: ClusterMap): void {
    const name = command.kind === 'remove' ? memberById(before, command.member)?.name : undefined
    if (command.kind === 'remove' && name !== undefined) this.#removed.set(command.member, name)
    const change = kept(command)
    this.#changes.push(change)
    this.#sizeBytes += change.sizeBytes
    while (this.#changes.length > MAP_CHANGE_COUNT_MAX || this.#sizeBytes > MAP_CHANGES_SIZE_BYTES_MAX)
      this.#dropFirst()
  }

  #dropFirst(): void {
    const first = this.#changes.shift()
    if (first?.command.kind === 'remove') this.#removed.delete(first.command.member)
    this.#sizeBytes -= first?.sizeBytes ?? 0
    this.since = toEpoch(this.since + 1)
  }

  /** Adds older changes that another node has sent: the newest of them, if not all fit. */
  prepend(after: Epoch, commands: readonly MapCommand[]): void {
    const missing = this.since - after
    if (missing <= 0 || missing > commands.length) return
    for (const command of commands.slice(0, missing).reverse()) {
      const change = kept(command)
      if (
        this.#changes.length === MAP_CHANGE_COUNT_MAX ||
        this.#sizeBytes + change.sizeBytes > MAP_CHANGES_SIZE_BYTES_MAX
      )
        return
      this.#changes.unshift(change)
      this.#sizeBytes += change.sizeBytes
      this.since = toEpoch(this.since - 1)
    }
  }

  /**
   * The changes after the epoch `after`, up to the epoch `upTo` or the newest. Undefined if `after` is too old, or
   * newer than this node's map.
   */
  between(after: Epoch, upTo?: Epoch): readonly MapCommand[] | undefined {
    const first = after - this.since
    if (first < 0 || first > this.#changes.length) return undefined
    return this.#changes.slice(first, upTo === undefined ? undefined : upTo - this.since).map(({ command }) => command)
  }

  /** The name of a removed member, if its removal is still in the history. */
  removedName(member: MemberId): NodeName | undefined {
    return this.#removed.get(member)
  }
}

const kept = (command: MapCommand): KeptChange => ({ command, sizeBytes: encodeMapCommand(command).length })
