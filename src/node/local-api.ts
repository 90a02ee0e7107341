import { memoized } from '../base/index.js'
import type { Consistency, WriteOperation } from '../../protocols/kv/index.js'
import { storeApiOf } from '../ports/index.js'
import type {
  ActivityCallback,
  AdminRequest,
  AdmissionChange,
  AnswerCallback,
  CallOptions,
  ChangeCallback,
  ChangeMemberOptions,
  ClusterState,
  AccessList,
  MapCallback,
  MapReport,
  MasterNews,
  Measurements,
  MemberReport,
  NearbyRequest,
  NearbyValue,
  NodeApi,
  NodeCounts,
  NodeInput,
  PartitionReport,
  PlanCallback,
  ReadinessReport,
  SettingsCallback,
  StatusReport,
  SurveyedMember,
  SurveyedPartition,
  TokenChange
} from '../ports/index.js'
import type { NodeParts } from './assembly.js'
import { changeAdmission } from './coordinator/admission-changes.js'
import type { Findings, SurveyAnswer, SurveySource } from './coordinator/survey.js'
import { changeTokens } from './coordinator/token-changes.js'
import { ClusterStates, masterNews } from './status/cluster-state.js'
import { measurementsOf } from './status/measurements.js'
import { readinessReport } from './status/readiness.js'
import { memberReports, partitionReports } from './status/reports.js'
import type { NodeView } from './status/reports.js'
import { settingsReport } from './status/settings-report.js'
import { statusReport } from './status/status.js'
import { surveyAnswer, surveyedMembers, surveyedPartitions } from './status/surveyed-reports.js'

/**
 * A node's API for clients. Reads, changes and surveys (reports that query the other members) are queued for the next
 * turn, or iteration, of the node's main loop. Other reports are returned at once.
 */
export abstract class LocalApi implements NodeApi, SurveySource {
  protected abstract readonly parts: NodeParts
  readonly #clusterStates = new ClusterStates()
  readonly #surveyedMembers = memoized((findings: Findings) => surveyedMembers(this.view(), findings))
  readonly #surveyedPartitions = memoized((findings: Findings) => surveyedPartitions(this.view(), findings))
  readonly store = storeApiOf((call) => {
    this.input({ kind: 'store', call })
  })

  /** Queues an input and schedules a turn of the main loop. */
  abstract input(input: NodeInput): void

  /** The current state of the node, from which reports are made. */
  protected abstract view(): NodeView

  get(key: Uint8Array, options: CallOptions & { readonly consistency: Consistency }, answer: AnswerCallback): void {
    this.input({
      kind: 'get',
      key,
      consistency: options.consistency,
      timeoutMs: options.timeoutMs,
      requester: options.requester,
      answer
    })
  }

  getNearby(request: NearbyRequest, answer: (values: readonly NearbyValue[]) => void): void {
    this.input({ kind: 'get-nearby', request, answer })
  }

  write(operation: WriteOperation, options: CallOptions, answer: AnswerCallback): void {
    this.input({ kind: 'write', operation, timeoutMs: options.timeoutMs, requester: options.requester, answer })
  }

  changeMember(
    name: string | undefined,
    change: 'leave' | 'stay',
    options: ChangeMemberOptions,
    answer: ChangeCallback
  ): void {
    this.input({ kind: 'change-member', name, change, options, answer })
  }

  recover(lost: readonly string[], options: CallOptions, answer: ChangeCallback): void {
    this.input({ kind: 'recover', lost, options, answer })
  }

  plan(
    { partitions, ...options }: CallOptions & { readonly partitions: number | undefined },
    answer: PlanCallback
  ): void {
    this.input({ kind: 'plan', partitions, options, answer })
  }

  scale(partitions: number, options: CallOptions, answer: ChangeCallback): void {
    this.input({ kind: 'scale', partitions, options, answer })
  }

  cancelPlan(options: CallOptions, answer: ChangeCallback): void {
    this.input({ kind: 'cancel-plan', options, answer })
  }

  changeTokens(change: TokenChange, options: CallOptions, answer: ChangeCallback): void {
    this.input({ kind: 'change-tokens', change, options, answer })
  }

  changeAdmission(change: AdmissionChange, options: CallOptions, answer: ChangeCallback): void {
    this.input({ kind: 'change-admission', change, options, answer })
  }

  accessList(): AccessList | undefined {
    return this.parts.cluster.map
  }

  settings(options: CallOptions, answer: SettingsCallback): void {
    this.input({ kind: 'settings', options, answer })
  }

  watchMap({ after, ...options }: CallOptions & { readonly after: number }, answer: MapCallback): () => void {
    let cancel: (() => void) | undefined
    let isCancelled = false
    this.input({
      kind: 'watch-map',
      after,
      options,
      answer,
      isWanted: () => !isCancelled,
      onStarted: (end) => {
        cancel = end
      }
    })
    return () => {
      isCancelled = true
      cancel?.()
    }
  }

  surveyMembers(answer: (members: readonly SurveyedMember[]) => void): void {
    this.input({ kind: 'survey-members', answer })
  }

  surveyPartitions(answer: (partitions: readonly SurveyedPartition[]) => void): void {
    this.input({ kind: 'survey-partitions', answer })
  }

  activity(answer: ActivityCallback): void {
    this.input({ kind: 'activity', answer })
  }

  surveyMasters(members: readonly string[], answer: (news: readonly MasterNews[]) => void): void {
    this.input({ kind: 'survey-masters', members, answer })
  }

  surveyAnswer(wantsReported: boolean): SurveyAnswer {
    return surveyAnswer(this.view(), wantsReported)
  }

  /** Handles a queued request that does not read or write a key. */
  protected administer(request: AdminRequest, nowMs: number): void {
    const {
      rebalancer: { client, surveys },
      cluster,
      watches,
      gateway
    } = this.parts
    const changing = { cluster, client, watches, gateway, turn: this.parts }
    switch (request.kind) {
      case 'change-member':
        client.changeMember(request.name, request.change, request.options, nowMs, request.answer)
        return
      case 'recover':
        client.recover(request.lost, request.options, nowMs, request.answer)
        return
      case 'plan':
        client.plan(request.partitions, request.options, nowMs, request.answer)
        return
      case 'scale':
        client.scale(request.partitions, request.options, nowMs, request.answer)
        return
      case 'cancel-plan':
        client.cancelPlan(request.options, nowMs, request.answer)
        return
      case 'change-tokens':
        changeTokens(changing, request.change, request.options, request.answer)
        return
      case 'change-admission':
        changeAdmission(
          changing,
          { self: this.view().options.peer, known: this.parts.peerManager },
          request.change,
          request.options,
          request.answer
        )
        return
      case 'settings':
        this.#reportSettings(request.options, nowMs, request.answer)
        return
      case 'activity':
        this.parts.rebalancer.activity.ask(nowMs, request.answer)
        return
      case 'survey-members':
        surveys.ask('members', nowMs, (findings) => {
          request.answer(this.#surveyedMembers(findings))
        })
        return
      case 'survey-masters':
        this.#reportMasters(request.members, nowMs, request.answer)
        return
      case 'survey-partitions':
        surveys.ask('partitions', nowMs, (findings) => {
          request.answer(this.#surveyedPartitions(findings))
        })
        return
      case 'watch-map':
        if (request.isWanted())
          request.onStarted(watches.watch(request.after, request.options.timeoutMs, nowMs, request.answer))
    }
  }

  #reportMasters(names: readonly string[], nowMs: number, answer: (news: readonly MasterNews[]) => void): void {
    const {
      cluster: { map },
      rebalancer: { surveys }
    } = this.parts
    const wanted = new Set(map?.members.flatMap(({ id, name }) => (names.includes(name) ? id : [])))
    surveys.ask(
      'masters',
      nowMs,
      (findings) => {
        answer(masterNews(this.view(), findings))
      },
      (member) => wanted.has(member)
    )
  }

  #reportSettings({ timeoutMs }: CallOptions, nowMs: number, answer: SettingsCallback): void {
    const { cluster, rebalancer } = this.parts
    if (cluster.map === undefined) answer(undefined)
    else
      rebalancer.settings.ask(undefined, timeoutMs, nowMs, (found) => {
        answer(cluster.map && settingsReport(cluster.map, this.view().options, found))
      })
  }

  /** Counts the requests and the peers for which this node keeps state in memory. */
  counts(): NodeCounts {
    const { cluster, peerManager } = this.parts
    const peers = new Set([
      ...peerManager.knownPeers(),
      ...cluster.connectedPeers,
      ...(cluster.map?.members.flatMap(({ peer }) => peer ?? []) ?? [])
    ])
    return {
      underWay: {
        ...this.parts.gateway.underWay,
        requestsOfOthers: this.parts.receivedRequests.waiting,
        ...this.parts.replicas.underWay,
        ...this.parts.rebalancer.underWay,
        ...this.parts.changes.underWay,
        mapWatchers: this.parts.watches.watcherCount,
        snapshotsInstalling: this.parts.snapshots.count,
        disksOfForgottenPeers: [...cluster.knownDisks].filter((peer) => !peers.has(peer)).length
      },
      perPeer: {
        ...cluster.perPeer,
        ...peerManager.perPeer,
        framesBeforeHandshake: this.parts.early.peerCount,
        framesBeforeMap: this.parts.ahead.peerCount
      },
      peers: peers.size
    }
  }

  /** This node's estimate of the cluster's time at the monotonic time `nowMs`, in ms since 1970. */
  timeMs(nowMs: number): number {
    return this.parts.time.timeMs(nowMs)
  }

  status(): StatusReport {
    return statusReport(this.view())
  }

  measurements(): Measurements {
    return measurementsOf(this.view(), this.parts)
  }

  map(): MapReport | undefined {
    return this.parts.watches.report()
  }

  members(): readonly MemberReport[] {
    return memberReports(this.view())
  }

  partitions(): readonly PartitionReport[] {
    return partitionReports(this.view())
  }

  clusterState(): ClusterState | undefined {
    return this.#clusterStates.of(this.view())
  }

  readiness(): ReadinessReport {
    return readinessReport(this.view())
  }
}
