import type { Generation, MemberId } from '../../../base/index.ts'
import { autoSplitTarget, stayingMembers } from '../../../core/cluster-map/index.ts'
import type { ClusterMap } from '../../../../protocols/cluster/index.ts'
import type { AvailabilityTracker, MemberHealth, RpcReply } from '../../cluster/index.ts'
import type { Facts } from './facts.ts'
import type { MasterReportStore } from './master-report-store.ts'
import { UntaggedShareTracker } from '../member/untagged-writes.ts'

/**
 * Decides when a cluster with `partitions: auto` splits (`../SCALING.md`, "Automatic partitions"). It runs on the
 * coordinator, and counts only members that this node has seen running for `splitAfterMs` while it was the coordinator.
 */
export class AutoSplitPlanner {
  readonly untagged = new UntaggedShareTracker()
  readonly #health: MemberHealth
  readonly #availability: AvailabilityTracker
  readonly #reports: MasterReportStore
  readonly #splitAfterMs: number
  /** For each member that is present and not leaving, the time since which its current process has been present. */
  #present = new Map<MemberId, { readonly generation: Generation | undefined; readonly sinceMs: number }>()

  constructor({ health, availability, reports }: Facts, splitAfterMs: number) {
    this.#health = health
    this.#availability = availability
    this.#reports = reports
    this.#splitAfterMs = splitAfterMs
  }

  /** Updates the members' timers. Called at each of the coordinator's checks. */
  update(map: ClusterMap, nowMs: number): void {
    const before = this.#present
    this.#present = new Map()
    for (const { id } of stayingMembers(map)) {
      if (!this.#health.isPresent(id)) continue
      const generation = this.#health.generationOf(id)
      const known = before.get(id)
      const isSame = known !== undefined && known.generation === generation
      this.#present.set(id, isSame ? known : { generation, sinceMs: nowMs })
    }
  }

  /** Stops the timers while another node coordinates: this node may be isolated then, and miss absences. */
  reset(): void {
    if (this.#present.size > 0) this.#present.clear()
  }

  /** The number of partitions that the cluster should split into now, or undefined if it should not. */
  dueCount(map: ClusterMap, nowMs: number): number | undefined {
    const steady = [...this.#present.values()].filter(({ sinceMs }) => nowMs - sinceMs >= this.#splitAfterMs)
    const count = autoSplitTarget(map, steady.length)
    const isDue = count !== undefined && !this.untagged.postponesSplit(map, nowMs) && this.#isAtRest(map, nowMs)
    return isDue ? count : undefined
  }

  /** The ms until the next split, or that untagged writes postpone it. Empty with too few members. */
  forecast(map: ClusterMap, nowMs: number): Pick<RpcReply<'plan'>, 'splitInMs' | 'isSplitPostponed'> {
    const sinceMs = [...this.#present.values()]
      .map((member) => member.sinceMs)
      .sort((a, b) => a - b)
      .find((_, index) => autoSplitTarget(map, index + 1) !== undefined)
    if (sinceMs === undefined) return {}
    if (this.untagged.postponesSplit(map, nowMs)) return { isSplitPostponed: true }
    return { splitInMs: Math.max(0, Math.ceil(sinceMs + this.#splitAfterMs - nowMs)) }
  }

  /** Whether no replica is moving, and all members that are expected back are up. If not, a deploy may be running. */
  #isAtRest(map: ClusterMap, nowMs: number): boolean {
    return (
      map.members.every(({ id }) => this.#health.isRunning(id) || !this.#availability.isAwaited(map, id, nowMs)) &&
      map.partitions.every((partition) => this.#reports.isSettled(partition))
    )
  }
}
