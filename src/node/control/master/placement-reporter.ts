import { memoize } from '../../../base/index.ts'
import type { MemberId, PartitionId } from '../../../base/index.ts'
import type { ClusterMap, ClusterMessage, GroupPlacement, ReplicaFaults } from '../../../../protocols/cluster/index.ts'
import type { ClusterView, RpcDispatcher } from '../../cluster/index.ts'
import type { Coordinator } from '../coordinator/coordinator.ts'
import type { ReportedPlacement } from '../coordinator/master-report-store.ts'

/**
 * In clusters of up to this many members, each partition's master sends its placement reports to every
 * member.
 */
const REPORT_TO_ALL_MAX = 32

/**
 * The listeners: the members that masters report to. The voters of the system partition always listen, because any of
 * them can become its leader. That leader is the coordinator. In small clusters, all other members listen too, and use
 * the reports for their `/status`.
 */
export const listenersOf = ({ members, systemVoters }: ClusterMap): readonly MemberId[] =>
  members
    .filter(({ id, peer }) => peer !== undefined && (members.length <= REPORT_TO_ALL_MAX || systemVoters.includes(id)))
    .map(({ id }) => id)

/**
 * Sends this node's reports about the partitions whose master it is, and gives access to the reports that other masters
 * have sent here.
 */
export class PlacementReporter {
  readonly #cluster: ClusterView
  readonly #calls: RpcDispatcher
  readonly #coordinator: Coordinator
  /** Cached for each map, because `isListener` is needed for every partition. */
  readonly #listensIn = memoize((map: ClusterMap) => listenersOf(map).some((id) => id === this.#cluster.selfMember))

  constructor(cluster: ClusterView, calls: RpcDispatcher, coordinator: Coordinator) {
    this.#cluster = cluster
    this.#calls = calls
    this.#coordinator = coordinator
  }

  /**
   * Sends this master's reports on its partitions' replicas to all members that collect them (`listenersOf`), not only
   * to the coordinator. A future coordinator needs them, and each node's `/status` shows how many more nodes the
   * cluster can lose.
   * @param diskHangsMs how long this node's current disk write has been overdue, or undefined if its disk does not hang
   */
  send(placements: readonly GroupPlacement[], diskHangsMs?: number): void {
    const { map, selfMember: self } = this.#cluster
    if (map === undefined || self === undefined) return
    if (this.isListener) this.#coordinator.report(placements, self)
    this.#send({ placements, ...(diskHangsMs !== undefined && { diskHangsMs: Math.ceil(diskHangsMs) }) })
  }

  /** Tells the members that receive placement reports which of this node's own replicas are not intact. */
  sendFaults(faults: ReplicaFaults): void {
    this.#send({ placements: [], faults })
  }

  #send(report: Omit<ClusterMessage & { readonly kind: 'placement-report' }, 'kind'>): void {
    const { map } = this.#cluster
    const peers = (map === undefined ? [] : listenersOf(map)).flatMap((member) => this.#cluster.peerOf(member) ?? [])
    this.#calls.send(peers, { kind: 'placement-report', ...report })
  }

  /**
   * The last report of a partition's master. Undefined if none has arrived yet, or if masters do not report to this
   * node.
   */
  of(partition: PartitionId): ReportedPlacement | undefined {
    return this.isListener ? this.#coordinator.reports.of(partition) : undefined
  }

  get isListener(): boolean {
    const { map } = this.#cluster
    return map !== undefined && this.#listensIn(map)
  }
}
