import type { MemberId } from '../../../base/index.ts'
import { memberName } from '../../../core/cluster-map/index.ts'
import type { ClusterMap, GroupPlacement, MapPartition } from '../../../../protocols/cluster/index.ts'
import type { MasterReportStore } from './master-report-store.ts'
import { trackSince } from './track-since.ts'

const behindIn = ({ silent = [], unavailable = [], unusable = [] }: Partial<GroupPlacement> = {}): MemberId[] =>
  silent.concat(unavailable, unusable)

/**
 * The running members that might not store what masters send them. One plan's merges need to know them, because a
 * sealed partition serves no requests until its replicas have stored the seal.
 */
export class LaggingMemberTracker {
  readonly #reports: MasterReportStore
  /** When each lagging member began to lag. */
  readonly #sinceMs = new Map<MemberId, number>()
  /** Full disks according to any master, since one knows nothing of a member that has never responded to it. */
  #full: ReadonlySet<MemberId> = new Set()
  /** Members that did not store the last seal in time. */
  readonly #missed = new Set<MemberId>()

  constructor(reports: MasterReportStore) {
    this.#reports = reports
  }

  /** Updates which members are lagging, from the masters' last reports. Called regularly while a plan runs. */
  update(map: ClusterMap, nowMs: number): void {
    const reports = map.partitions.map(({ id }) => this.#reports.of(id))
    this.#full = new Set(reports.flatMap((report) => report?.full ?? []))
    trackSince(this.#sinceMs, [...this.#missed, ...this.#full, ...reports.flatMap((report) => behindIn(report))], nowMs)
  }

  /** Records that a merge was abandoned because these members had not stored the seal. */
  recordMissedSeal(members: readonly MemberId[]): void {
    for (const member of members) this.#missed.add(member)
  }

  /** Records that all `replicas` except `unconfirmed` have stored the seal. */
  recordStoredSeal(replicas: readonly MemberId[], unconfirmed: readonly MemberId[]): void {
    for (const member of replicas) if (!unconfirmed.includes(member)) this.#missed.delete(member)
  }

  /** How long a member has been lagging, in ms, or 0 if it is not lagging. */
  laggingMs(member: MemberId, nowMs: number): number {
    return nowMs - (this.#sinceMs.get(member) ?? nowMs)
  }

  /**
   * Why a member might fail to store what a partition's master sends it, as text for operators. Returns undefined if
   * the master knows of no problem.
   */
  describeLag(map: ClusterMap, { id }: Pick<MapPartition, 'id'>, member: MemberId): string | undefined {
    const { full = [], unusable = [] } = this.#reports.of(id) ?? {}
    const isBehind = behindIn(this.#reports.of(id)).includes(member)
    const isFull = full.includes(member) || (isBehind && this.#full.has(member))
    if (!isFull && !isBehind) return undefined
    const name = memberName(map, member)
    if (isFull) return `the disk of ${name} is nearly full`
    const position = map.partitions.findIndex((partition) => partition.id === id)
    return unusable.includes(member)
      ? `${name} has no usable replica of partition ${position}`
      : `${name} does not respond to the master of partition ${position}`
  }

  /**
   * Why a member is not expected to store a partition's seal, as text for operators. Returns undefined if the member is
   * likely to store it. A nearly full disk may still have enough free space for the seal, so it only counts as a
   * problem after the member has failed to store a seal in time.
   */
  findSealBlocker(map: ClusterMap, partition: Pick<MapPartition, 'id'>, member: MemberId): string | undefined {
    const isCertain = this.#missed.has(member) || behindIn(this.#reports.of(partition.id)).includes(member)
    return isCertain ? this.describeLag(map, partition, member) : undefined
  }
}
