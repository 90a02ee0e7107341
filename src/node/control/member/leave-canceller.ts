import type { ControlContext } from '../context.ts'
import type { MapChangeValidator } from '../coordinator/map-change-validator.ts'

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
export function cancelLeaves(node: ControlContext, validator: MapChangeValidator): void {
  const { health, log, timers } = node
  const { system } = node.replicas
  /** When this node became the coordinator. Infinity while it is not the coordinator. */
  let sinceMs = Infinity
  timers.every('cancel leaves', CHECK_EVERY_MS, (nowMs) => {
    const map = system.coordinatorMap
    sinceMs = map === undefined ? Infinity : Math.min(sinceMs, nowMs)
    if (map === undefined || system.isMapChanging) return
    const leaving = map.members.filter((member) => member.leaving)
    // An operator's request has no `leavingProcess`.
    const ended = leaving.filter(
      ({ id, leavingProcess }) =>
        leavingProcess !== undefined &&
        (health.hasEnded(id, leavingProcess) || (!health.isPresent(id) && nowMs >= sinceMs + SETTLE_MS))
    )
    for (const { id } of ended) system.proposeMap({ kind: 'stay', member: id })
    if (ended.length > 0) return
    // One at a time: if this member stays, the others may be able to leave.
    const needed = leaving.find(({ id }) => validator.isNeeded(map, id, nowMs))
    if (needed !== undefined && system.proposeMap({ kind: 'stay', member: needed.id }))
      log.warn(
        'a member that was leaving stays, because its replicas cannot be moved: too few other members are left, or the configuration places them there',
        { member: needed.name }
      )
  })
}
