import type { MemberId } from '../../base/index.ts'
import { clusterVersionOf } from '../../core/cluster-map/index.ts'
import { encodeClusterVersion, clusterVersionKey } from '../../core/disk-format/index.ts'
import { CLUSTER_VERSION_KNOWN } from '../../../protocols/kv/index.ts'
import type { ClusterVersionHolder, ClusterVersionReport } from '../../ports/index.ts'
import { clusterVersionAllowedBy, clusterVersionKnownBy } from './connections/handshake-manager.ts'
import type { HandshakeManager } from './connections/handshake-manager.ts'
import type { ClusterContext } from './context.ts'

/** A message that lists the members blocking a cluster upgrade names at most this many of them. */
const NAMES_MAX = 8

/**
 * Tracks the highest cluster version that this release supports, the version that this node's disk requires, and the
 * members that prevent an upgrade of the cluster (`src/core/cluster-map/DESIGN.md`, "Cluster versions").
 */
export class ClusterVersionTracker {
  /** The highest cluster version that this release knows. */
  readonly known: number
  readonly #node: ClusterContext
  readonly #handshakes: HandshakeManager
  #required: number
  #promised: number

  constructor(node: ClusterContext, handshakes: HandshakeManager) {
    this.#node = node
    this.#handshakes = handshakes
    this.known = node.options.knownClusterVersion ?? CLUSTER_VERSION_KNOWN
    this.#required = this.#promised = node.boot.clusterVersion
  }

  /** The highest cluster version to which this node lets its cluster rise. It still follows a cluster that is higher. */
  get allowed(): number {
    return Math.min(this.known, this.#node.options.clusterVersionMax ?? Infinity)
  }

  /**
   * The cluster version (protocol level) that this node has recorded on its disk as the minimum, whether or not that
   * record is durable yet (see `promise`). This node does not help to admit a peer whose release supports only lower
   * versions.
   */
  get required(): number {
    return this.#required
  }

  /**
   * The cluster version that this node's disk durably requires (see `promise`). A release that does not support this
   * version cannot start on this disk.
   */
  get promised(): number {
    return this.#promised
  }

  /**
   * Records in the next disk batch that this node may never again be started with a release that lacks support for
   * `clusterVersion`. Does nothing if that is recorded already, or if this release does not know the cluster version.
   * @returns whether a record is written
   */
  promise(clusterVersion: number): boolean {
    if (clusterVersion <= this.#required || clusterVersion > this.known) return false
    const { commit } = this.#node
    this.#required = clusterVersion
    commit.put(clusterVersionKey(), encodeClusterVersion(clusterVersion))
    commit.afterUrgentFlush(() => {
      this.#promised = clusterVersion
    })
    return true
  }

  storeAgain(): void {
    if (this.#required > 1) this.#node.commit.put(clusterVersionKey(), encodeClusterVersion(this.#required))
  }

  /**
   * The highest cluster version that a member's process knows, and the highest that it allows, according to its
   * handshake. Undefined if the member is not connected.
   */
  versionsOf(member: MemberId): { readonly known: number; readonly allowed: number } | undefined {
    const { cluster } = this.#node
    if (member === cluster.selfMember) return this
    const peer = cluster.peerOf(member)
    const hello = peer === undefined ? undefined : this.#handshakes.helloOf(peer)
    return hello && { known: clusterVersionKnownBy(hello), allowed: clusterVersionAllowedBy(hello) }
  }

  get report(): ClusterVersionReport {
    const current = clusterVersionOf(this.#node.cluster.map)
    const isLow = current < this.known && this.#node.cluster.map !== undefined
    const heldBackBy = isLow ? this.#holders(current + 1) : []
    return { current, known: this.known, heldBackBy, advice: isLow ? this.#explainLowVersion(heldBackBy) : undefined }
  }

  #explainLowVersion(holders: readonly ClusterVersionHolder[]): string {
    const say = (reason: ClusterVersionHolder['reason'], one: string, many: string): string[] => {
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
        'setting',
        'has cluster.version_max: restart it without that once you no longer need a rollback',
        'have cluster.version_max: restart them without that once you no longer need a rollback'
      ),
      ...say(
        'absent',
        'cannot be reached: start it with the new release, or remove it with "gokeydb leave"',
        'cannot be reached: start them with the new release, or remove them with "gokeydb leave"'
      ),
      ...say(
        'unconnected',
        'is not connected to this node, and may run an older version',
        'are not connected to this node, and may run an older version'
      )
    ]
    return reasons.length === 0
      ? 'all members run the new release, and the coordinator is about to raise the cluster version: try again in a moment'
      : reasons.join('; ')
  }

  /**
   * The members that prevent an upgrade of the cluster to `clusterVersion`. Members that are merely not connected, as
   * most are in a large cluster, are listed only if no other member prevents it.
   */
  #holders(clusterVersion: number): ClusterVersionHolder[] {
    const { cluster, events } = this.#node
    const holders = (cluster.map?.members ?? []).flatMap(({ id, name, peer }): ClusterVersionHolder[] => {
      // A member that is configured but has never joined does not block the upgrade: it holds no data, and its node's
      // version is checked when it joins.
      if (peer === undefined) return []
      const versions = this.versionsOf(id)
      if (versions === undefined) return [{ name, reason: events.isPresent(id) ? 'unconnected' : 'absent' }]
      if (versions.allowed >= clusterVersion) return []
      return [{ name, reason: versions.known < clusterVersion ? 'older' : 'setting' }]
    })
    const certain = holders.filter(({ reason }) => reason !== 'unconnected')
    return certain.length > 0 ? certain : holders
  }
}
