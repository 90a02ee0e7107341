import type { Logger } from '../../../base/index.ts'
import type { MapMember } from '../../../../protocols/cluster/index.ts'
import type { MemberHealth } from '../../cluster/index.ts'
import type { SystemPartition } from '../../partitions/index.ts'
import type { ControlContext } from '../context.ts'
import type { Coordinator } from '../coordinator/coordinator.ts'
import type { Timers } from '../../timers.ts'

/** Milliseconds between two checks for requests to leave the cluster that have to be cancelled. */
const CHECK_EVERY_MS = 500
/**
 * If a member that requested to leave is absent, the coordinator assumes that the member's process has exited. A new
 * coordinator waits this many ms before assuming so: if its own process has just started, it might not have heard from
 * the member yet.
 */
const SETTLE_MS = 2000

/**
 * Cancels requests to leave the cluster, so that the member stays. This happens in two cases:
 * - A member's process requested to leave because it was shutting down, but exited before the member had been removed
 *   from the cluster.
 * - The leaving member's replicas cannot be moved: too many other members were lost, or the configuration file assigns
 *   the replicas to this member.
 */
export class LeaveCanceller {
  readonly #system: SystemPartition
  readonly #health: MemberHealth
  readonly #coordinator: Coordinator
  readonly #log: Logger
  /** The time at which this node became the coordinator, or undefined if it is not the coordinator. */
  #sinceMs: number | undefined

  constructor({ replicas, health, log }: ControlContext, coordinator: Coordinator) {
    this.#system = replicas.system
    this.#health = health
    this.#coordinator = coordinator
    this.#log = log
  }

  start(timers: Timers): void {
    timers.every('cancel leaves', CHECK_EVERY_MS, (nowMs) => this.#check(nowMs))
  }

  #check(nowMs: number): void {
    const map = this.#system.coordinatorMap
    if (map === undefined) {
      this.#sinceMs = undefined
      return
    }
    this.#sinceMs ??= nowMs
    if (this.#system.isMapChanging) return
    const leaving = map.members.filter((member) => member.leaving)
    const ended = leaving.filter((member) => this.#hasProcessEnded(member, nowMs))
    for (const { id } of ended) this.#system.proposeMap({ kind: 'stay', member: id })
    const needed =
      ended.length > 0 ? undefined : leaving.find(({ id }) => this.#coordinator.validator.isNeeded(map, id, nowMs)) // one at a time: if this member stays, the others may be able to leave
    if (needed !== undefined && this.#system.proposeMap({ kind: 'stay', member: needed.id })) {
      this.#log.warn(
        'a member that was leaving stays, because its replicas cannot be moved: too few other members are left, or the configuration places them there',
        { member: needed.name }
      )
    }
  }

  /** Whether the process that requested to leave has exited. Always false if the request came from an operator. */
  #hasProcessEnded({ id, leavingProcess }: MapMember, nowMs: number): boolean {
    if (leavingProcess === undefined) return false
    return (
      this.#health.hasEnded(id, leavingProcess) ||
      (!this.#health.isPresent(id) && nowMs >= (this.#sinceMs ?? nowMs) + SETTLE_MS)
    )
  }
}
