import type { Generation, MemberId, PeerId } from '../../../base/index.ts'
import { holdersOf, memberName } from '../../../core/cluster-map/index.ts'
import type { ClusterMap } from '../../../../protocols/cluster/index.ts'
import type { ClusterView } from '../cluster-view.ts'
import { MemberFaults } from './member-faults.ts'
import type { PeerManager } from './peer-manager.ts'

/**
 * Tells which members are running and which are gone, based on this node's failure detector and on the members' reports
 * about their disks.
 */
export class MemberHealth {
  readonly #self: PeerId
  readonly #cluster: ClusterView
  readonly #peers: PeerManager
  readonly faults = new MemberFaults()

  constructor(self: PeerId, cluster: ClusterView, peers: PeerManager) {
    this.#self = self
    this.#cluster = cluster
    this.#peers = peers
  }

  /**
   * When a member died or left, or its disk began to hang, in ms. Undefined if the member is present, and -Infinity if
   * it was never present.
   */
  goneSinceMs(member: MemberId): number | undefined {
    const peer = this.#cluster.peerOf(member)
    if (peer === this.#self) return undefined
    return peer === undefined ? -Infinity : (this.#peers.goneSinceMs(peer) ?? this.faults.hangsSinceMs(member))
  }

  isPresent(member: MemberId): boolean {
    return this.goneSinceMs(member) === undefined
  }

  isRunning(member: MemberId): boolean {
    return this.#peers.isRunning(member)
  }

  isConnected(member: MemberId): boolean | undefined {
    return this.#peers.isConnected(member)
  }

  isSilent(member: MemberId, nowMs: number): boolean {
    return this.#peers.isSilent(member, nowMs)
  }

  /** Whether a member's process runs, but its disk hangs. */
  isHanging(member: MemberId): boolean {
    return this.faults.hangsSinceMs(member) !== undefined
  }

  get isOwnDiskHanging(): boolean {
    return this.faults.isOwnDiskHanging
  }

  /** Whether a member that is present has not responded lately, and may soon be declared dead. */
  isSuspect(member: MemberId): boolean {
    const peer = this.#cluster.peerOf(member)
    return peer !== undefined && this.#peers.isSuspect(peer)
  }

  /** The generation of a member's newest process, or undefined if this node has heard of none. */
  generationOf(member: MemberId): Generation | undefined {
    const peer = this.#cluster.peerOf(member)
    return peer === undefined ? undefined : this.#peers.generationOf(peer)
  }

  /**
   * Whether a member's process with this generation has exited. This is known once this node has heard of a newer
   * process.
   */
  hasEnded(member: MemberId, generation: Generation): boolean {
    return (this.generationOf(member) ?? generation) > generation
  }

  /**
   * Whether this node reaches most of the members that hold replicas. Only then can it tell which members are gone.
   * Members without replicas do not count, since they may be gone permanently.
   */
  get reachesMost(): boolean {
    const { map } = this.#cluster
    const holders = map === undefined ? [] : [...holdersOf(map)]
    return 2 * holders.filter((member) => this.isPresent(member)).length > holders.length
  }

  /**
   * The names of the unreachable voters of the group that replicates the cluster map. Empty as long as that group has a
   * quorum.
   */
  get absentMapVoters(): readonly string[] {
    const { map } = this.#cluster
    if (map === undefined) return []
    const voters = map.systemVoters
    const absent = absentNames(map, voters, (voter) => this.isPresent(voter))
    return 2 * absent.length < voters.length ? [] : absent
  }
}

/** The sorted names of all absent members among the given ones, for messages to operators. */
export const absentNames = (
  map: ClusterMap,
  members: readonly MemberId[],
  isPresent: (member: MemberId) => boolean
): readonly string[] =>
  members
    .filter((member) => !isPresent(member))
    .map((member) => memberName(map, member))
    .sort()
