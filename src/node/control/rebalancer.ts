import { Prng } from '../../base/index.ts'
import type { MemberId } from '../../base/index.ts'
import type { RpcDispatcher } from '../cluster/index.ts'
import { CoordinatorRpc, FROM_MEMBERS } from '../cluster/index.ts'
import type { ControlContext } from './context.ts'
import type { ReplicaVerifier } from '../integrity/index.ts'
import { MapChangeProposer } from './member/map-change-proposer.ts'
import { CoordinatorClient } from './member/coordinator-client.ts'
import { ConfigEditProposer } from './member/config-edit-proposer.ts'
import { HandoverPoller } from './member/handover-poller.ts'
import { CoordinatorPoller } from './member/coordinator-poller.ts'
import { LivenessChecker } from './member/liveness-checker.ts'
import type { PollMembers } from './member/liveness-checker.ts'
import { CoordinatorService } from './coordinator/coordinator-service.ts'
import { Coordinator } from './coordinator/coordinator.ts'
import { cancelLeaves } from './member/leave-canceller.ts'
import { raiseClusterVersion } from './coordinator/cluster-version-raiser.ts'
import { updateZones } from './member/zone-updater.ts'
import { PlacementReporter } from './master/placement-reporter.ts'
import { PlacementReconciler } from './master/reconciler.ts'
import { QuorumRecovery } from './coordinator/recovery.ts'
import { ReplicaRemovalGuard } from './master/replica-removal-guard.ts'
import { SettingsService } from './coordinator/settings-service.ts'
import { proposeStartCount } from './member/start-count-proposer.ts'
import type { RecentWriteCounter } from './member/untagged-writes.ts'

/**
 * Moves replicas to where they should be, and lets members leave. `Coordinator` decides on the desired placement,
 * `PlacementReconciler` moves the replicas of the partitions that this node leads towards that placement, and
 * `CoordinatorClient` passes on operators' requests. Every node has a `Rebalancer`, whatever its role.
 */
export class Rebalancer {
  /** Passes requests of this node's clients on to the coordinator. */
  readonly client: CoordinatorClient
  /** Handles requests if this node is the coordinator. */
  readonly service: CoordinatorService
  readonly reports: PlacementReporter
  /** Queries the coordinator about the cluster's settings. */
  readonly settings: CoordinatorRpc<'settings'>
  readonly poller: CoordinatorPoller
  readonly file: ConfigEditProposer
  readonly handover: HandoverPoller
  readonly #node: ControlContext
  readonly #coordinator: Coordinator
  readonly #reconciler: PlacementReconciler
  readonly #changes: MapChangeProposer
  readonly #plans: CoordinatorRpc<'plan'>

  constructor(
    node: ControlContext,
    calls: RpcDispatcher,
    verified: ReplicaVerifier,
    recentWrites: RecentWriteCounter,
    random: Prng,
    pollMembers: PollMembers
  ) {
    const { cluster, health, commit, timers } = node
    const coordinator = new Coordinator(node)
    this.#node = node
    this.#coordinator = coordinator
    this.reports = new PlacementReporter(cluster, calls, coordinator)
    calls.on('placement-report', FROM_MEMBERS, ({ placements, diskHangsMs, faults }, from, nowMs) => {
      const member = cluster.memberOf(from)
      if (member === undefined) return
      if (diskHangsMs !== undefined) health.faults.recordHang(member, diskHangsMs, nowMs)
      if (faults !== undefined) health.faults.recordReport(member, faults, nowMs)
      coordinator.report(placements, member)
    })
    this.service = new CoordinatorService(node, coordinator, new QuorumRecovery(node, calls, random), this.reports)
    this.#reconciler = new PlacementReconciler(node, this.reports, new ReplicaRemovalGuard(node, verified))
    const settingsService = new SettingsService(node, coordinator)
    this.settings = new CoordinatorRpc(calls, 'settings', new Prng(`${node.options.seed}/settings`), {
      from: 'trusted',
      cost: 'own',
      isReadOnly: false,
      respond: (request, from, reply, nowMs) => settingsService.consider(request, from, reply, nowMs)
    })
    this.#changes = new MapChangeProposer(node, calls, this.service, random)
    const livenessChecker = new LivenessChecker(node, coordinator, pollMembers)
    this.#plans = new CoordinatorRpc(calls, 'plan', random, {
      from: 'trusted',
      cost: 'own',
      isReadOnly: true,
      respond: ({ partitionCount, isJoining, writes }, from, reply, nowMs) => {
        if (writes !== undefined) coordinator.autoSplits.untagged.record(from ?? node.options.peer, writes, nowMs)
        const found = this.service.getPlanResponse(partitionCount, nowMs)
        if (found === undefined) return
        if (isJoining !== true) return reply(found)
        const member = from === undefined ? cluster.selfMember : cluster.memberOf(from)
        if (member !== undefined)
          livenessChecker.handleJoin(
            member,
            (count) => reply(count === 0 ? found : { ...found, underReplicatedCount: count }),
            nowMs
          )
      }
    })
    const stops = new CoordinatorRpc(calls, 'stop', new Prng(`${node.options.seed}/stops`), {
      from: 'members',
      cost: 'own',
      isReadOnly: false,
      respond: ({ generation }, from, reply, nowMs) => {
        const member = from === undefined ? cluster.selfMember : cluster.memberOf(from)
        if (member === undefined || cluster.map === undefined) return
        coordinator.handovers.recordStop(cluster.map, member, generation, nowMs)
        coordinator.checkSoon()
        livenessChecker.handleStop(member, reply)
      }
    })
    this.handover = new HandoverPoller(node, stops)
    this.file = new ConfigEditProposer(node, this.settings)
    this.poller = new CoordinatorPoller(node, this.#plans, recentWrites)
    this.client = new CoordinatorClient(node, this.#changes, this.#plans)
    raiseClusterVersion(node, calls)
    cancelLeaves(node, coordinator.validator)
    proposeStartCount(node, this.settings)
    updateZones(node, this.#changes)
    timers.poll((nowMs) => {
      const lateMs = Math.max(0, nowMs - commit.flushDueMs)
      if (health.faults.tick(lateMs, nowMs)) this.reports.send([], lateMs)
    })
  }

  /** Brings the next checks forward, because the map or the content of a partition has changed. */
  checkSoon(): void {
    this.#reconciler.checkSoon()
    this.#coordinator.checkSoon()
  }

  /** A member of the cluster has connected. */
  onMemberConnected(member: MemberId): void {
    this.#reconciler.onMemberConnected(member)
    const { selfMember: self } = this.#node.cluster
    if (self !== undefined) this.#coordinator.avoided.onConnected(self, member)
  }

  /** How many client requests of each kind are waiting for the coordinator. */
  get inFlight(): Readonly<Record<string, number>> {
    return {
      clusterChanges: this.#changes.count,
      planRequests: this.#plans.count,
      settingsRequests: this.settings.count
    }
  }
}
