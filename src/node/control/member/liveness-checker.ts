import type { MemberId } from '../../../base/index.ts'
import { PLACED_BY_FILE } from '../../../../protocols/cluster/index.ts'
import type { ClusterMap, MapMember, NodeCondition } from '../../../../protocols/cluster/index.ts'
import type { RpcReply } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { Coordinator } from '../coordinator/coordinator.ts'
import { replaceAbsent } from '../coordinator/replacements.ts'

/**
 * A member that does not respond to the coordinator for this many SWIM probe intervals, but that SWIM does not suspect,
 * counts as running. Only the route to it is broken, and that must not keep new nodes from becoming ready in a rolling
 * deploy.
 */
const UNREACHED_PROBES = 15
/**
 * If the coordinator has not polled the members for this many ms, it forgets which were unresponsive: they may have
 * been reachable meanwhile.
 */
const POLL_GAP_MS_MAX = 5000

/** The condition that each member has reported for itself. */
type Conditions = ReadonlyMap<MemberId, NodeCondition>
type PollCallback = (map: ClusterMap, unconfirmed: ReadonlySet<MemberId>) => void
/** Sends a request to the selected members, and calls back when all have responded, or after a timeout. */
export type PollMembers = (isWanted: (member: MemberId) => boolean, callback: (conditions: Conditions) => void) => void

/**
 * Runs on the coordinator, and tells a joining node whether it may be ready, and a stopping node whether it may exit
 * (`../LOSSES.md`). The failure detector does not notice a member that is draining or was killed a moment ago. So both
 * responses count only on members that have confirmed, after the request arrived, that they keep running.
 */
export class LivenessChecker {
  readonly #node: ControlContext
  readonly #coordinator: Coordinator
  readonly #pollMembers: PollMembers
  /** The latest request of each kind from each member. They get their responses after the next poll. */
  readonly #queued = new Map<string, PollCallback>()
  #isPolling = false
  #polledMs = -Infinity
  /** For each member that did not respond to the last poll, the time since which it has been unresponsive. */
  #silentSinceMs = new Map<MemberId, number>()

  constructor(node: ControlContext, coordinator: Coordinator, pollMembers: PollMembers) {
    this.#node = node
    this.#coordinator = coordinator
    this.#pollMembers = pollMembers
  }

  /**
   * Handles a newly joined member's readiness query. Responds with the number of partitions that still lack replicas;
   * the member is ready when that is 0.
   * @param respond is not called if this node is not the coordinator, or if the member sends a newer query first
   */
  handleJoin(newMember: MemberId, respond: (missingCount: number) => void, nowMs: number): void {
    const { replicas } = this.#node
    const map = replicas.system.coordinatorMap
    if (map === undefined) return
    const missingCount = this.#coordinator.countUnderReplicated(map, nowMs)
    if (map.replicaCount === PLACED_BY_FILE) return respond(missingCount)
    if (!replicas.system.isMapChanging)
      for (const command of replaceAbsent(this.#coordinator, map, newMember, nowMs)) replicas.system.proposeMap(command)
    if (missingCount > 0) return respond(missingCount)
    this.#afterPoll(map, `join ${newMember}`, (current, unconfirmed) =>
      respond(this.#coordinator.countMissing(current, this.#node.turn.nowMs, unconfirmed))
    )
  }

  /**
   * Handles a stopping member's request.
   * @param respond is not called if this node is not the coordinator, or cannot tell yet where the replicas are
   */
  handleStop(member: MemberId, respond: (response: RpcReply<'stop'>) => void): void {
    const { replicas, turn } = this.#node
    const { handovers, validator } = this.#coordinator
    const map = replicas.system.coordinatorMap
    if (map === undefined) return
    this.#afterPoll(map, `stop ${member}`, (current, unconfirmed) => {
      if (!replicas.system.isMapChanging && !validator.awaitsReport(current))
        respond(handovers.assess(current, member, unconfirmed, turn.nowMs))
    })
  }

  #afterPoll(map: ClusterMap, key: string, callback: PollCallback): void {
    this.#queued.set(key, callback)
    if (!this.#isPolling) this.#poll(map)
  }

  #poll(map: ClusterMap): void {
    const { replicas } = this.#node
    const waiting = [...this.#queued.values()]
    this.#queued.clear()
    this.#isPolling = true
    const holders = this.#coordinator.holders(map)
    this.#pollMembers(
      (member) => holders.has(member),
      (conditions) => {
        this.#isPolling = false
        const current = replicas.system.coordinatorMap
        if (current === undefined) return this.#queued.clear()
        this.#trackSilence([...holders].filter((member) => !conditions.has(member)))
        const unconfirmed = current.members.filter((member) => this.#isUnconfirmed(member, conditions))
        for (const callback of waiting) callback(current, new Set(unconfirmed.map(({ id }) => id)))
        if (this.#queued.size > 0) this.#poll(current)
      }
    )
  }

  #trackSilence(silent: readonly MemberId[]): void {
    const { nowMs } = this.#node.turn
    const known = nowMs - this.#polledMs < POLL_GAP_MS_MAX ? this.#silentSinceMs : undefined
    this.#silentSinceMs = new Map(silent.map((member) => [member, known?.get(member) ?? nowMs]))
    this.#polledMs = nowMs
  }

  /** Whether a member may be stopping or stopped, although the cluster map still relies on it to hold replicas. */
  #isUnconfirmed({ id, peer, leaving, leavingProcess, replacedBy }: MapMember, conditions: Conditions): boolean {
    const { health, options, turn } = this.#node
    if (peer === undefined) return false
    // A member that leaves the cluster as part of its shutdown may stop at any time: the platform kills the process if
    // leaving takes too long.
    if (leavingProcess !== undefined) return true
    if (!health.isPresent(id)) return !leaving && replacedBy === undefined
    const condition = conditions.get(id)
    if (condition !== undefined) return condition.isStopping === true
    const silentMs = turn.nowMs - (this.#silentSinceMs.get(id) ?? turn.nowMs)
    return health.isSuspect(id) || silentMs < UNREACHED_PROBES * options.tuning.probeIntervalMs
  }
}
