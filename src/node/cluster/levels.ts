import type { MemberId } from '../../base/index.js'
import { levelOf } from '../../core/cluster-map/index.js'
import { encodeLevel, levelKey } from '../../core/disk-format/index.js'
import type { LevelHolder, LevelReport } from '../../ports/index.js'
import { levelKnownBy } from '../connections/handshakes.js'
import type { Handshakes } from '../connections/handshakes.js'
import type { NodeContext } from '../context/node-context.js'

/** At most this many members are named in one sentence. */
const NAMES_MAX = 8

/**
 * Which level of commands this node knows, which one its disk requires, and which members keep the cluster from a
 * higher one (`src/core/cluster-map/DESIGN.md`, "Levels").
 */
export class Levels {
  /** The highest level that this version knows. */
  readonly known: number
  readonly #node: NodeContext
  readonly #handshakes: Handshakes
  #required: number
  #promised: number

  /** @param levels `stored` is the level that the disk required when the process started */
  constructor(node: NodeContext, handshakes: Handshakes, levels: { readonly known: number; readonly stored: number }) {
    this.#node = node
    this.#handshakes = handshakes
    this.known = levels.known
    this.#required = levels.stored
    this.#promised = levels.stored
  }

  /**
   * The highest level that was passed to `promise`, whether or not it is durable yet. This node helps to admit no peer
   * that knows less.
   */
  get required(): number {
    return this.#required
  }

  /** No version that knows less than this level can start on this disk. */
  get promised(): number {
    return this.#promised
  }

  /**
   * Records in the next disk batch that no version below `level` may start here. Does nothing if that is recorded
   * already, or if this version does not know the level.
   * @returns whether a record is written
   */
  promise(level: number): boolean {
    if (level <= this.#required || level > this.known) return false
    const { commit } = this.#node
    this.#required = level
    commit.put(levelKey(), encodeLevel(level))
    commit.afterUrgentFlush(() => {
      this.#promised = level
    })
    return true
  }

  /**
   * The highest level that a member's process knows according to its handshake, or undefined if the member is not
   * connected.
   */
  knownBy(member: MemberId): number | undefined {
    const { cluster } = this.#node
    if (member === cluster.selfMember) return this.known
    const peer = cluster.peerOf(member)
    const hello = peer === undefined ? undefined : this.#handshakes.helloOf(peer)
    return hello === undefined ? undefined : levelKnownBy(hello)
  }

  get report(): LevelReport {
    const cluster = levelOf(this.#node.cluster.map)
    const isLow = cluster < this.known && this.#node.cluster.map !== undefined
    return {
      cluster,
      known: this.known,
      heldBackBy: isLow ? this.#holders(cluster + 1) : [],
      advice: isLow ? this.#whyLow() : undefined
    }
  }

  /** Which members keep the cluster from its next level, and what to do about them. For operators and clients. */
  #whyLow(): string {
    const { map } = this.#node.cluster
    if (map === undefined) return 'this node does not belong to a cluster yet'
    const holders = this.#holders(levelOf(map) + 1)
    const say = (reason: LevelHolder['reason'], one: string, many: string): string[] => {
      const names = holders.flatMap((holder) => (holder.reason === reason ? holder.name : []))
      const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
      return names.length === 0
        ? []
        : [`${names.slice(0, NAMES_MAX).join(', ')}${more} ${names.length === 1 ? one : many}`]
    }
    const reasons = [
      ...say(
        'older',
        'runs an older version: upgrade it (docs/how-to/upgrade.md)',
        'run an older version: upgrade them (docs/how-to/upgrade.md)'
      ),
      ...say(
        'absent',
        'cannot be reached: start it with the new version, or remove it with "gokeydb leave"',
        'cannot be reached: start them with the new version, or remove them with "gokeydb leave"'
      ),
      ...say(
        'unconnected',
        'is not connected to this node, and may run an older version',
        'are not connected to this node, and may run an older version'
      )
    ]
    return reasons.length === 0
      ? 'all members run the new version, and the coordinator is about to raise the level: try again in a moment'
      : reasons.join('; ')
  }

  /** In a large cluster most members are not connected, so those are only listed if no other member is to blame. */
  #holders(level: number): LevelHolder[] {
    const {
      cluster: { map },
      events
    } = this.#node
    const holders = (map?.members ?? []).flatMap(({ id, name, peer }): LevelHolder[] => {
      // A name without a node holds no data, and its node will be checked when it comes.
      const known = peer === undefined ? level : this.knownBy(id)
      if (known !== undefined) return known < level ? [{ name, reason: 'older' }] : []
      return [{ name, reason: events.isPresent(id) ? 'unconnected' : 'absent' }]
    })
    const certain = holders.filter(({ reason }) => reason !== 'unconnected')
    return certain.length > 0 ? certain : holders
  }
}
