import { autoSplitTarget, runningPlan, stayingMembers } from '../../core/cluster-map/index.js'
import type { ClusterMap, MapMember } from '../../../protocols/cluster/index.js'
import type { CoordinatorRpc } from '../calls/coordinator-rpc.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import type { MemberHealth } from '../peers/member-health.js'

/** The shortest interval between two polls, in ms. */
const POLL_EVERY_MS_MIN = 2000
/** The interval grows by this many ms for each member, so that the coordinator gets at most ten polls a second. */
const POLL_MS_PER_MEMBER = 100

/** The members that count towards an automatic split once they have been running for long enough. */
export const countedMembers = (map: ClusterMap, health: MemberHealth): MapMember[] =>
  stayingMembers(map).filter(({ id }) => health.isPresent(id))

/** The number of partitions that the cluster will split into if its present members stay, or undefined. */
export const pendingSplitCount = (map: ClusterMap, health: MemberHealth): number | undefined =>
  runningPlan(map) === undefined ? autoSplitTarget(map, countedMembers(map, health).length) : undefined

/**
 * Polls the coordinator for the time of a pending automatic split, for this node's status. Only the coordinator has the
 * timers. Nothing is sent while no split is pending.
 */
export class PendingSplitPoller {
  readonly #node: ClusterContext
  readonly #rpc: CoordinatorRpc<'plan'>
  #map: ClusterMap | undefined
  #pollAtMs = Infinity
  #splitAtMs: number | undefined

  constructor(node: ClusterContext, rpc: CoordinatorRpc<'plan'>) {
    this.#node = node
    this.#rpc = rpc
  }

  /** The time until the pending split is due, in ms, or undefined if the coordinator has not reported one. */
  splitInMs(nowMs: number): number | undefined {
    return this.#splitAtMs === undefined ? undefined : Math.max(0, Math.round(this.#splitAtMs - nowMs))
  }

  get nextDeadlineMs(): number {
    return this.#pollAtMs
  }

  tick(nowMs: number): void {
    const { cluster, health, turn } = this.#node
    const { map } = cluster
    if (map !== this.#map) {
      this.#map = map
      const maySplit =
        map !== undefined && cluster.selfMember !== undefined && autoSplitTarget(map, map.members.length) !== undefined
      if (!maySplit) this.#splitAtMs = undefined
      this.#pollAtMs = !maySplit ? Infinity : this.#pollAtMs === Infinity ? nowMs : this.#pollAtMs
    }
    if (map === undefined || nowMs < this.#pollAtMs) return
    const everyMs = Math.max(POLL_EVERY_MS_MIN, POLL_MS_PER_MEMBER * map.members.length)
    this.#pollAtMs = nowMs + everyMs
    if (pendingSplitCount(map, health) === undefined) this.#splitAtMs = undefined
    else
      this.#rpc.request({ partitionCount: undefined }, everyMs, nowMs, (found) => {
        this.#splitAtMs = found?.splitInMs === undefined ? undefined : turn.nowMs + found.splitInMs
      })
  }
}
