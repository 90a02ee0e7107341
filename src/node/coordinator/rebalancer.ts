import { Prng } from '../../base/index.js'
import type { MemberId } from '../../base/index.js'
import type { ClusterMap } from '../../../protocols/cluster/index.js'
import type { Calls } from '../calls/calls.js'
import { FROM_MEMBERS } from '../calls/calls.js'
import { CoordinatorQuestion } from '../calls/coordinator-question.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import type { VerifiedCopies } from '../snapshots/verified-copies.js'
import { Changes } from './changes.js'
import { CoordinatorClient } from './coordinator-client.js'
import { FileProposal } from './file-proposal.js'
import { Newcomer } from './newcomer.js'
import { JoinReadinessChecker } from './join-readiness-checker.js'
import type { PollMembers } from './join-readiness-checker.js'
import { ReportedTolerance } from './reported-tolerance.js'
import { CoordinatorService } from './coordinator-service.js'
import { Coordinator } from './coordinator.js'
import { Departures } from './departures.js'
import { ClusterVersionRaiser } from './cluster-version-raiser.js'
import { OwnZones } from './own-zones.js'
import { PlacementReports } from './placement-reports.js'
import { Reconciler } from './reconciler.js'
import { Recovery } from './recovery.js'
import { Removals } from './removals.js'
import { SettingsService } from './settings-service.js'
import type { NeededZones } from './tolerance.js'

/**
 * Moves replicas to where they should be, and lets members leave. `Coordinator` decides on the desired placement,
 * `Reconciler` moves the replicas of the partitions that this node leads towards that placement, and
 * `CoordinatorClient` passes on operators' requests. Every node has a `Rebalancer`, whatever its role.
 */
export class Rebalancer {
  /**
   * Passes requests of this node's clients on to the coordinator: the master of the system partition,
   * which holds the cluster map.
   */
  readonly client: CoordinatorClient
  /** Handles requests if this node is the coordinator. */
  readonly service: CoordinatorService
  readonly reports: PlacementReports
  /** Queries the coordinator about the cluster's settings. */
  readonly settings: CoordinatorQuestion<'settings'>
  readonly #settingsService: SettingsService
  readonly #node: ClusterContext
  readonly #coordinator: Coordinator
  readonly #departures: Departures
  readonly #clusterVersionRaiser: ClusterVersionRaiser
  readonly #reconciler: Reconciler
  readonly #changes: Changes
  readonly #plans: CoordinatorQuestion<'plan'>
  readonly #newcomer: Newcomer
  readonly #tolerance: ReportedTolerance
  readonly #file: FileProposal
  readonly #ownZones: OwnZones
  /**
   * True if this node was in the cluster map at the last tick, or if `checkSoon` was called since then (a new map may
   * include this node). While it is false, the reconciler does not run and its deadline goes stale, so `nextDeadlineMs`
   * ignores that deadline.
   */
  #isPlaced = false
  #map: ClusterMap | undefined

  constructor(node: ClusterContext, calls: Calls, verified: VerifiedCopies, random: Prng, pollMembers: PollMembers) {
    const { cluster, replicas, health, log } = node
    const coordinator = new Coordinator(node)
    this.#node = node
    this.#coordinator = coordinator
    this.reports = new PlacementReports(cluster, calls.relay, coordinator)
    calls.on('placement-report', FROM_MEMBERS, ({ placements, diskHangsMs, faults }, from, nowMs) => {
      const member = cluster.memberOf(from)
      if (member === undefined) return
      if (diskHangsMs !== undefined) health.disks.heard(member, diskHangsMs, nowMs)
      if (faults !== undefined) health.faults.heard(member, faults, nowMs)
      coordinator.report(placements, member)
    })
    this.service = new CoordinatorService(node, coordinator, new Recovery(node, calls, random), this.reports)
    this.#departures = new Departures(replicas, health, coordinator, log)
    this.#clusterVersionRaiser = new ClusterVersionRaiser(node, calls)
    this.#reconciler = new Reconciler(node, this.reports, new Removals(node, verified))
    this.#settingsService = new SettingsService(node, coordinator)
    this.settings = new CoordinatorQuestion(calls, 'settings', new Prng(`${node.options.seed}/settings`), {
      from: 'trusted',
      cost: 'own',
      isReadOnly: false,
      answer: (request, from, reply, nowMs) => this.#settingsService.consider(request, from, reply, nowMs)
    })
    this.#changes = new Changes(node, calls, this.service, random)
    const newcomers = new JoinReadinessChecker(node, coordinator, pollMembers)
    this.#plans = new CoordinatorQuestion(calls, 'plan', random, {
      from: 'trusted',
      cost: 'own',
      isReadOnly: true,
      answer: ({ partitionCount, isJoining }, from, reply, nowMs) => {
        const found = this.service.planAnswer(partitionCount, nowMs)
        if (found === undefined) return
        if (isJoining !== true) return reply(found)
        const member = from === undefined ? cluster.selfMember : cluster.memberOf(from)
        if (member !== undefined)
          newcomers.handle(
            member,
            (count) => reply(count === 0 ? found : { ...found, underReplicatedCount: count }),
            nowMs
          )
      }
    })
    this.#newcomer = new Newcomer(cluster, replicas, this.#plans)
    this.#tolerance = new ReportedTolerance(this.#plans)
    this.#file = new FileProposal(node, this.settings)
    this.#ownZones = new OwnZones(node, this.#changes)
    this.client = new CoordinatorClient(node, this.#changes, this.#plans)
  }

  /**
   * The failure tolerance (how many nodes can fail while the data stays available) to assume for a partition if its
   * master has not reported the state of its replicas to this node. Implements `ToleranceView.reported`.
   */
  reportedTolerance(nowMs: number): number | undefined {
    return this.reports.isListener ? 0 : this.#tolerance.at(nowMs)?.tolerance
  }

  /** Like `reportedTolerance`, for the zones that must not fail. */
  reportedZones(nowMs: number): NeededZones | undefined {
    return this.reports.isListener ? 'all' : this.#tolerance.at(nowMs)?.neededZones
  }

  /**
   * The number of partitions that lack replicas, as the coordinator last reported it to this joining node. Undefined
   * before the first response.
   */
  get missingCopies(): number | undefined {
    return this.#newcomer.missing
  }

  /**
   * Why the cluster does not apply an edit of the configuration file that this node started with. Undefined if the
   * cluster applies the edits, or if the coordinator has not responded yet.
   */
  get fileRefusal(): string | undefined {
    return this.#file.refusal
  }

  /** Brings the next checks forward, because the map or the content of a partition has changed. */
  checkSoon(): void {
    this.#isPlaced = true
    this.#reconciler.checkSoon()
    this.#coordinator.checkSoon()
  }

  /** A member of the cluster has connected. */
  memberConnected(member: MemberId): void {
    this.#reconciler.memberConnected(member)
    const { selfMember: self } = this.#node.cluster
    if (self !== undefined) this.#coordinator.memberConnected(member, self)
  }

  /** How many client requests of each kind are waiting for the coordinator. */
  get underWay(): Readonly<Record<string, number>> {
    return {
      clusterChanges: this.#changes.count,
      planRequests: this.#plans.count,
      settingsRequests: this.settings.count
    }
  }

  get nextDeadlineMs(): number {
    return Math.min(
      this.#coordinator.nextDeadlineMs,
      this.#isPlaced ? this.#reconciler.nextDeadlineMs : Infinity,
      this.#newcomer.nextDeadlineMs,
      this.#tolerance.nextDeadlineMs,
      this.#file.nextDeadlineMs,
      this.#ownZones.nextDeadlineMs,
      this.#settingsService.nextDeadlineMs,
      this.#clusterVersionRaiser.nextDeadlineMs
    )
  }

  tick(nowMs: number): void {
    const {
      cluster: { map, selfMember: self },
      replicas,
      commit
    } = this.#node
    this.#isPlaced = map !== undefined && self !== undefined
    if (map !== undefined && map !== this.#map) this.#coordinator.forgetMerged(map)
    this.#map = map
    const lateMs = Math.max(0, nowMs - commit.flushDueMs)
    if (this.#node.health.disks.tick(lateMs, nowMs)) this.reports.send([], lateMs)
    if (map !== undefined && self !== undefined)
      this.#reconciler.tick(replicas.all, replicas.activity, map, self, nowMs)
    this.#settingsService.tick(nowMs)
    this.#clusterVersionRaiser.tick(nowMs)
    this.#departures.tick(nowMs)
    this.#coordinator.tick(nowMs)
    this.#file.tick(nowMs)
    this.#ownZones.tick(map, nowMs)
    this.#newcomer.tick(nowMs)
    this.#tolerance.tick(nowMs)
  }
}
