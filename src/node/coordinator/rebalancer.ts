import { Prng } from '../../base/index.js'
import type { MemberId, PeerId } from '../../base/index.js'
import type { ClusterMap, RebalancingMessage } from '../../../protocols/cluster/index.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import { ActivitySurvey } from './activity-survey.js'
import { Changes } from './changes.js'
import { CoordinatorClient } from './coordinator-client.js'
import { FileProposal } from './file-proposal.js'
import { MessageRelay } from '../calls/message-relay.js'
import { Newcomer } from './newcomer.js'
import { PlanQuestions } from './plan-questions.js'
import { ReportedTolerance } from './reported-tolerance.js'
import { SettingsQuestions } from './settings-questions.js'
import { Surveys } from './survey.js'
import type { SurveySource } from './survey.js'
import type { MemberHealth } from '../peers/member-health.js'
import type { RequestMeter } from '../requests/request-meter.js'
import { CoordinatorService } from './coordinator-service.js'
import { Coordinator } from './coordinator.js'
import { Departures } from './departures.js'
import { LevelRaiser } from './level-raiser.js'
import { PlacementReports } from './placement-reports.js'
import { Reconciler } from './reconciler.js'
import { Recovery } from './recovery.js'
import { SettingsService } from './settings-service.js'

/**
 * Moves replicas to where they should be, and lets members leave. `Coordinator` decides on the desired placement,
 * `Reconciler` moves the replicas of the partitions that this node leads towards that placement, and
 * `CoordinatorClient` passes on operators' requests. Every node has a `Rebalancer`, whatever its role.
 */
export class Rebalancer {
  /**
   * Passes requests of this node's clients on to the coordinator: the master (Raft leader) of the system partition,
   * which holds the cluster map.
   */
  readonly client: CoordinatorClient
  /** Answers requests if this node is the coordinator. */
  readonly service: CoordinatorService
  readonly health: MemberHealth
  readonly reports: PlacementReports
  /** Asks the other members about themselves when a client of this node requests a report. */
  readonly surveys: Surveys
  readonly activity: ActivitySurvey
  /** Asks the coordinator about the cluster's settings. */
  readonly settings: SettingsQuestions
  readonly #settingsService: SettingsService
  readonly #node: ClusterContext
  readonly #coordinator: Coordinator
  readonly #departures: Departures
  readonly #levelRaiser: LevelRaiser
  readonly #reconciler: Reconciler
  readonly #changes: Changes
  readonly #recovery: Recovery
  readonly #questions: PlanQuestions
  readonly #newcomer: Newcomer
  readonly #tolerance: ReportedTolerance
  readonly #file: FileProposal
  readonly #relay: MessageRelay
  /**
   * True if this node was in the cluster map at the last tick, or if `checkSoon` was called since then (a new map may
   * include this node). While it is false, the reconciler does not run and its deadline goes stale, so `nextDeadlineMs`
   * ignores that deadline.
   */
  #isPlaced = false
  #map: ClusterMap | undefined

  constructor(node: ClusterContext, source: SurveySource, meter: RequestMeter, random: Prng) {
    const { cluster, replicas, health, log } = node
    const { name, seed } = node.options
    const relay = new MessageRelay(node, random)
    const coordinator = new Coordinator(node)
    const reports = new PlacementReports(cluster, relay, coordinator)
    const recovery = new Recovery(node, relay, random)
    const service = new CoordinatorService(node, coordinator, recovery, reports)
    this.#node = node
    this.service = service
    this.health = health
    this.reports = reports
    this.surveys = new Surveys({ cluster, health, relay, reports, source }, new Prng(`${seed}/surveys`))
    this.activity = new ActivitySurvey({ cluster, health, relay, meter }, name, new Prng(`${seed}/activity`))
    this.#relay = relay
    this.#coordinator = coordinator
    this.#recovery = recovery
    this.#departures = new Departures(replicas, health, coordinator, log)
    this.#levelRaiser = new LevelRaiser(node, relay)
    this.#reconciler = new Reconciler(node, reports)
    this.#changes = new Changes(node, relay, service, random)
    this.#questions = new PlanQuestions(cluster, relay, service, random)
    this.#newcomer = new Newcomer(cluster, replicas, this.#questions)
    this.#tolerance = new ReportedTolerance(this.#questions)
    this.#settingsService = new SettingsService(node, coordinator)
    this.settings = new SettingsQuestions(
      { cluster, relay, source: this.#settingsService },
      name,
      new Prng(`${seed}/settings`)
    )
    this.#file = new FileProposal(node, this.settings)
    this.client = new CoordinatorClient(node, this.#changes, this.#questions)
  }

  /**
   * The failure tolerance (how many nodes can fail while the data stays available) to assume for a partition if its
   * master has not reported the state of its replicas to this node. Implements `ToleranceView.reported`.
   */
  reportedTolerance(nowMs: number): number | undefined {
    return this.reports.isListener ? 0 : this.#tolerance.at(nowMs)
  }

  /**
   * A newly joined node asks the coordinator how many partitions lack copies. This is the last answer, or undefined if
   * there is none yet.
   */
  get missingCopies(): number | undefined {
    return this.#newcomer.missing
  }

  /**
   * Why the cluster does not apply an edit of the configuration file that this node started with. Undefined if the
   * cluster applies the edits, or if the coordinator has not answered yet.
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

  /** How many client requests of each kind are waiting for the coordinator or for other members. */
  get underWay(): Readonly<Record<string, number>> {
    return {
      clusterChanges: this.#changes.count,
      planQuestions: this.#questions.count,
      surveyClients: this.surveys.count + this.activity.count,
      settingsQuestions: this.settings.count
    }
  }

  get nextDeadlineMs(): number {
    return Math.min(
      this.#coordinator.nextDeadlineMs,
      this.#isPlaced ? this.#reconciler.nextDeadlineMs : Infinity,
      this.#changes.nextDeadlineMs,
      this.#questions.nextDeadlineMs,
      this.#newcomer.nextDeadlineMs,
      this.#tolerance.nextDeadlineMs,
      this.#file.nextDeadlineMs,
      this.surveys.nextDeadlineMs,
      this.activity.nextDeadlineMs,
      this.settings.nextDeadlineMs,
      this.#settingsService.nextDeadlineMs,
      this.#levelRaiser.nextDeadlineMs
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
    if (this.health.disks.tick(lateMs, nowMs)) this.reports.send([], lateMs)
    if (map !== undefined && self !== undefined)
      this.#reconciler.tick(replicas.all, replicas.activity, map, self, nowMs)
    this.#settingsService.tick(nowMs)
    this.#levelRaiser.tick(nowMs)
    this.#departures.tick(nowMs)
    this.#coordinator.tick(nowMs)
    this.#file.tick(nowMs)
    this.settings.tick(nowMs)
    this.#changes.tick(nowMs)
    this.#newcomer.tick(nowMs)
    this.#tolerance.tick(nowMs)
    this.#questions.tick(nowMs)
    this.surveys.tick(nowMs)
    this.activity.tick(nowMs)
  }

  /** Handles a message from a connected peer that belongs to this cluster. */
  step(from: PeerId, message: RebalancingMessage, nowMs: number): void {
    const member = this.#node.cluster.memberOf(from)
    switch (message.kind) {
      case 'forward': {
        const own = this.#relay.step(from, message)
        if (own !== undefined) this.step(own.from, own.message, nowMs)
        return
      }
      case 'placement-report': {
        if (member === undefined) return
        if (message.diskHangsMs !== undefined) this.health.disks.heard(member, message.diskHangsMs, nowMs)
        this.#coordinator.report(message.placements, member)
        return
      }
      case 'change-request':
        this.#changes.request(from, message, nowMs)
        return
      case 'change-reply':
        this.#changes.reply(message)
        return
      case 'plan-request':
        this.#questions.request(from, message.id, message.partitionCount, nowMs)
        return
      case 'plan-reply':
        this.#questions.reply(message)
        return
      case 'survey-request':
        this.surveys.request(from, message)
        return
      case 'survey-reply':
        if (member !== undefined) this.surveys.reply(member, message)
        return
      case 'activity-request':
        if (member !== undefined) this.activity.request(from, message, nowMs)
        return
      case 'activity-reply':
        if (member !== undefined) this.activity.reply(member, message, nowMs)
        return
      case 'settings-request':
        this.settings.request(from, message, nowMs)
        return
      case 'settings-reply':
        this.settings.reply(message)
        return
      case 'level-request':
        if (member !== undefined) this.#levelRaiser.request(from, message.promise)
        return
      case 'level-reply':
        if (member !== undefined) this.#levelRaiser.reply(from, member, message)
        return
      case 'copies-request':
        this.#recovery.request(from, message.id)
        return
      case 'copies-reply':
        if (member !== undefined) this.#recovery.reply(member, message, nowMs)
    }
  }
}
