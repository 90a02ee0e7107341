import type { MemberId } from '../../../base/index.ts'
import { isRevoked } from '../../../core/cluster-map/index.ts'
import type { ChangeOutcome, ClusterMap, MapCommand } from '../../../../protocols/cluster/index.ts'
import type { Admission, JoinRequest, Presence, RpcReply } from '../../cluster/index.ts'
import { decideAdmission } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { Coordinator } from './coordinator.ts'
import type { PlacementReporter } from '../master/placement-reporter.ts'
import type { QuorumRecovery } from './recovery.ts'
import { domainTolerance, failureTolerance } from './tolerance.ts'
import type { ToleranceView } from './tolerance.ts'

type Rejected = Extract<ChangeOutcome, { readonly kind: 'rejected' }>
type PlanResponse = RpcReply<'plan'> | undefined

export const rejected = (code: Rejected['code'], reason: string): Rejected => ({ kind: 'rejected', code, reason })

/**
 * Handles the requests of clients and other nodes to the coordinator: whether a change to the cluster map is allowed,
 * which nodes are admitted, and what a plan would do.
 */
export class CoordinatorService {
  readonly #node: ControlContext
  readonly #coordinator: Coordinator
  readonly recovery: QuorumRecovery
  readonly #reports: PlacementReporter
  #cached: { atMs: number; map: ClusterMap | undefined; byCount: Map<number | undefined, PlanResponse> } | undefined

  constructor(node: ControlContext, coordinator: Coordinator, recovery: QuorumRecovery, reports: PlacementReporter) {
    this.#node = node
    this.#coordinator = coordinator
    this.recovery = recovery
    this.#reports = reports
  }

  /**
   * Whether the coordinator's decision on a requested change of the cluster map has to wait for facts that will be
   * known in a moment, such as whether a member has just failed. The requesting node then retries.
   */
  isUndecided(map: ClusterMap, command: MapCommand, nowMs: number): boolean {
    const { health } = this.#node
    if (command.kind === 'recover') return this.recovery.isUndecided(map, command, nowMs)
    // Whether a revocation would break a quorum depends on the current voters, so wait until the masters report them. A
    // Raft group that is replacing a voter may have fewer than the map lists. An uncommitted change of the map may
    // assign other voters, or revoke one.
    if (command.kind === 'revoke-node')
      return (
        !command.force && (this.#node.replicas.system.isMapChanging || this.#coordinator.validator.awaitsReport(map))
      )
    if (command.kind !== 'leave') return false
    if (!health.isPresent(command.member))
      return command.generation === undefined && this.#isLossUncertain(map, command.member, nowMs)
    // Postpone the decision on a leave if the member seems present but does not respond: it may have been killed a
    // moment ago, or its machine may have lost power. Within seconds, the failure detector will know whether the member
    // is lost, or is still running and can hand over its replicas.
    return !health.isRunning(command.member) || health.isSilent(command.member, nowMs)
  }

  /**
   * Whether it is too early to declare an absent member lost, which cannot be undone. The member may have just
   * returned. Or another voter in one of its groups may have just failed, so that the group needs this member for a
   * quorum. In both cases, the failure detector will know within seconds.
   */
  #isLossUncertain(map: ClusterMap, member: MemberId, nowMs: number): boolean {
    const { health } = this.#node
    const hasReturned =
      health.isConnected(member) === true && !health.isHanging(member) && !health.isSilent(member, nowMs)
    return hasReturned || this.#coordinator.validator.hasDoubtfulQuorum(map, member, (voter) => health.isRunning(voter))
  }

  /** Why the coordinator rejects a change that the map would allow, or undefined if there is no objection. */
  validate(map: ClusterMap, command: MapCommand): string | undefined {
    if (command.kind === 'scale') return this.#coordinator.validator.validateScale(map)
    if (command.kind === 'recover') return this.recovery.validate(map, command)
    return command.kind === 'leave' || command.kind === 'lose'
      ? this.#coordinator.validator.validateLeave(map, command.member)
      : undefined
  }

  /** Fills in the details of a cluster map command that only the coordinator knows, or rejects the command. */
  complete(map: ClusterMap, command: MapCommand, nowMs: number): MapCommand | Rejected {
    const { health } = this.#node
    switch (command.kind) {
      case 'admit': {
        const admission = this.decideAdmission(map, command, nowMs)
        if (admission.kind === 'reject') return rejected(admission.code, admission.reason)
        return admission.kind === 'propose' ? admission.command : command
      }
      case 'scale':
        return { ...command, ...this.#coordinator.scaling.estimate(map, command.partitionCount, nowMs) }
      case 'recover':
        return this.recovery.complete(map, command)
      case 'revoke-token': {
        const isOther = map.tokens?.some(({ name, hash }) => name === command.name && hash !== command.hash) === true
        const reason = `the token ${command.name} is newer than the map of the node that received the request; try again`
        return isOther ? rejected('outdated', reason) : command
      }
      case 'revoke-node': {
        const error = isRevoked(map, command.peer)
          ? undefined
          : this.#coordinator.validator.validateRevocation(
              map,
              command.peer,
              (voter, partition) =>
                health.isRunning(voter) && !health.isHanging(voter) && !health.faults.awaitsRepair(partition, voter)
            )
        return error === undefined || command.force
          ? { ...command, force: error !== undefined }
          : rejected('placement_impossible', error)
      }
      case 'leave':
        if (health.isPresent(command.member)) return command
        // The member that is to leave is absent, so it would normally be declared lost. Do not do that if the member
        // itself has requested to leave because its process is being stopped (`generation` is set). It may have the
        // newest replicas, and a disk that hangs may work again later.
        if (command.generation !== undefined)
          return rejected(
            'placement_impossible',
            'its disk hangs, or it cannot be reached, so its replicas cannot be moved'
          )
        return { kind: 'lose', member: command.member }
      default:
        return command
    }
  }

  decideAdmission(map: ClusterMap, joining: JoinRequest, nowMs: number): Admission {
    const { replaceAfterMs } = this.#node.options.tuning
    return decideAdmission(map, joining, (member) => this.#presenceOf(map, member, nowMs), replaceAfterMs)
  }

  #presenceOf(map: ClusterMap, member: MemberId, nowMs: number): Presence {
    const { health } = this.#node
    if (health.isRunning(member)) return { kind: 'running' }
    if (this.#coordinator.availability.isAwaited(map, member, nowMs) || this.#isLossUncertain(map, member, nowMs))
      return { kind: 'awaited' }
    return { kind: 'gone', needed: this.#coordinator.validator.validateLeave(map, member) }
  }

  /**
   * Handles a request for the status of a resharding plan. All requests in one turn share the response. Undefined if
   * this node is not the coordinator.
   * @param partitionCount requests a preview of a plan for that many partitions. If undefined, the request is about the
   * current or last plan.
   */
  getPlanResponse(partitionCount: number | undefined, nowMs: number): PlanResponse {
    const map = this.#node.replicas.system.coordinatorMap
    if (nowMs !== this.#cached?.atMs || map !== this.#cached.map)
      this.#cached = { atMs: nowMs, map, byCount: new Map() }
    return this.#cached.byCount.getOrInsertComputed(
      partitionCount,
      () => map && this.#buildPlanResponse(map, partitionCount, nowMs)
    )
  }

  #buildPlanResponse(map: ClusterMap, partitionCount: number | undefined, nowMs: number): PlanResponse {
    const { scaling, autoSplits } = this.#coordinator
    const plan = partitionCount === undefined ? scaling.view(map, nowMs) : scaling.preview(map, partitionCount, nowMs)
    const view = this.#toleranceView(map, nowMs)
    const { zones, machines } = domainTolerance(view, () => 'all')
    const [neededZones = [], neededMachines = []] = [zones, machines].map((reports) =>
      reports.flatMap(({ name, mayFail }) => (mayFail === true ? [] : name))
    )
    const slowsWrites = (partitionCount ?? 1) > 1 && autoSplits.untagged.isHigh(map, nowMs)
    return {
      plan: {
        ...plan,
        ...(map.hasAutoPartitions === true && { hasAutoPartitions: true }),
        ...(slowsWrites && { needsConfirmation: true })
      },
      tolerance: failureTolerance(view) ?? 0,
      ...(neededZones.length === 0 ? {} : { neededZones }),
      ...(neededMachines.length === 0 ? {} : { neededMachines }),
      ...autoSplits.forecast(map, nowMs)
    }
  }

  /** Returns the input of `failureTolerance`, based on the masters' reports to the coordinator. */
  #toleranceView(map: ClusterMap, nowMs: number): ToleranceView {
    const { replicas, health, relayManager } = this.#node
    return {
      nowMs,
      map,
      replicas: replicas.all,
      reportOf: (partition) => this.#reports.of(partition),
      isRunning: (member: MemberId) => health.isRunning(member) && !health.isHanging(member),
      isPresent: (member: MemberId) => health.isPresent(member),
      isFaulty: (partition, member) => health.faults.has(partition, member),
      reported: () => 0,
      relayedPairs: () => relayManager.pairs
    }
  }
}
