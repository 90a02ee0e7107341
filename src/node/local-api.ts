import { memoized } from '../base/index.js'
import type { Consistency, WriteOperation } from '../../protocols/kv/index.js'
import { callMethods, storeApiOf } from '../ports/index.js'
import type {
  AnswerCallback,
  AnswerOf,
  ApiCall,
  CallInput,
  CallMethods,
  CallName,
  CallOptions,
  ClusterState,
  AccessList,
  MapReport,
  Measurements,
  MemberReport,
  NearbyRequest,
  NearbyValue,
  NodeApi,
  NodeCounts,
  NodeInput,
  PartitionReport,
  PubSubApi,
  ReadinessReport,
  RequestOf,
  ResultOf,
  StatusReport
} from '../ports/index.js'
import type { NodeParts } from './assembly.js'
import { changeAdmission } from './coordinator/admission-changes.js'
import type { SeenChangeParts } from './coordinator/seen-changes.js'
import type { Findings, SurveyAnswer, SurveySource } from './status/survey.js'
import { changeTokens } from './coordinator/token-changes.js'
import { ClusterStates, masterNews } from './status/cluster-state.js'
import { measurementsOf } from './status/measurements.js'
import { readinessReport } from './status/readiness.js'
import { memberReports, partitionReports } from './status/reports.js'
import type { NodeView } from './status/reports.js'
import { settingsReport } from './status/settings-report.js'
import { statusReport } from './status/status.js'
import { surveyAnswer, surveyedMembers, surveyedPartitions } from './status/surveyed-reports.js'

type Handlers = {
  readonly [Name in CallName]: (
    request: RequestOf<Name>,
    answer: (answer: AnswerOf<Name>) => void,
    nowMs: number
  ) => ResultOf<Name>
}

// oxlint-disable-next-line typescript/no-unsafe-declaration-merging -- the class's static block adds these methods
export interface LocalApi extends CallMethods {}

/**
 * A node's API for clients. Requests for keys and `CALLS` are queued for the next turn. `REPORTS` are returned at once.
 */
export abstract class LocalApi implements NodeApi, SurveySource {
  static {
    Object.assign(
      this.prototype,
      callMethods<LocalApi>((call, api) => api.#queue(call))
    )
  }

  protected abstract readonly parts: NodeParts
  readonly #clusterStates = new ClusterStates()
  readonly #surveyedMembers = memoized((findings: Findings) => surveyedMembers(this.view(), findings))
  readonly #surveyedPartitions = memoized((findings: Findings) => surveyedPartitions(this.view(), findings))
  readonly store = storeApiOf((call) => {
    this.input({ kind: 'store', call })
  })

  readonly #handlers: Handlers = {
    changeMember: ([name, change, options], answer, nowMs) => {
      this.parts.rebalancer.client.changeMember(name, change, options, nowMs, answer)
    },
    recover: ([lost, options], answer, nowMs) => {
      this.parts.rebalancer.client.recover(lost, options, nowMs, answer)
    },
    plan: ([options], answer, nowMs) => {
      this.parts.rebalancer.client.plan(options.partitions, options, nowMs, answer)
    },
    scale: ([partitions, options], answer, nowMs) => {
      this.parts.rebalancer.client.scale(partitions, options, nowMs, answer)
    },
    cancelPlan: ([options], answer, nowMs) => {
      this.parts.rebalancer.client.cancelPlan(options, nowMs, answer)
    },
    changeTokens: ([change, options], answer) => {
      changeTokens(this.#changing, change, options, answer)
    },
    changeAdmission: ([change, options], answer) => {
      const peers = { self: this.view().options.peer, known: this }
      changeAdmission(this.#changing, peers, change, options, answer)
    },
    settings: ([{ timeoutMs }], answer, nowMs) => {
      const { cluster, rebalancer } = this.parts
      if (cluster.map === undefined) answer(undefined)
      else
        rebalancer.settings.ask({ file: undefined }, timeoutMs, nowMs, (found) => {
          answer(cluster.map && settingsReport(cluster.map, this.view().options, found))
        })
    },
    watchMap: ([{ after, timeoutMs }], answer, nowMs) => this.parts.mapWatches.watch(after, timeoutMs, nowMs, answer),
    scrub: ([run], answer, nowMs) => {
      this.parts.scrubRuns.ask(run, nowMs, answer)
    },
    surveyMembers: (_request, answer, nowMs) => {
      this.parts.surveys.ask('members', nowMs, (findings) => {
        answer(this.#surveyedMembers(findings))
      })
    },
    surveyPartitions: (_request, answer, nowMs) => {
      this.parts.surveys.ask('partitions', nowMs, (findings) => {
        answer(this.#surveyedPartitions(findings))
      })
    },
    surveyMasters: ([names], answer, nowMs) => {
      const wanted = new Set(
        this.parts.cluster.map?.members.flatMap(({ id, name }) => (names.includes(name) ? id : []))
      )
      this.parts.surveys.ask(
        'masters',
        nowMs,
        (findings) => {
          answer(masterNews(this.view(), findings))
        },
        (member) => wanted.has(member)
      )
    },
    activity: (_request, answer, nowMs) => {
      this.parts.activity.ask(nowMs, answer)
    },
    namedClients: (_request, answer, nowMs) => {
      this.parts.clientSurvey.ask(nowMs, answer)
    }
  }

  /** Queues an input and schedules a turn of the main loop. */
  abstract input(input: NodeInput): void

  /** The current state of the node, from which reports are made. */
  protected abstract view(): NodeView

  get pubsub(): PubSubApi {
    return this.parts.pubsub
  }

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

  #queue(call: ApiCall): () => void {
    const progress: CallInput['progress'] = { isCancelled: false }
    this.input({ kind: 'call', ...call, progress })
    return () => {
      progress.isCancelled = true
      progress.cancel?.()
    }
  }

  /** Begins a queued call. */
  protected handle<Name extends CallName>(
    { name, request, answer }: ApiCall<Name>,
    progress: CallInput['progress'],
    nowMs: number
  ): void {
    if (!progress.isCancelled) progress.cancel = this.#handlers[name](request, answer, nowMs)
  }

  get #changing(): SeenChangeParts {
    const { rebalancer, cluster, mapWatches: watches, gateway } = this.parts
    return { cluster, client: rebalancer.client, watches, gateway, turn: this.parts.turn }
  }

  surveyAnswer(wantsReported: boolean): SurveyAnswer {
    return surveyAnswer(this.view(), wantsReported)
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
      inFlight: {
        ...this.parts.gateway.underWay,
        requestsOfOthers: this.parts.receivedRequests.waiting,
        ...this.parts.replicas.underWay,
        ...this.parts.rebalancer.underWay,
        surveyClients: this.parts.surveys.count + this.parts.activity.count,
        ...this.parts.watches.underWay,
        ...this.parts.pubsub.underWay,
        mapWatchers: this.parts.mapWatches.watcherCount,
        snapshotsInstalling: this.parts.snapshots.count,
        disksOfForgottenPeers: [...cluster.knownDisks].filter((peer) => !peers.has(peer)).length
      },
      perPeer: {
        ...cluster.perPeer,
        ...peerManager.perPeer,
        ...this.parts.pubsub.links.perPeer,
        framesBeforeHandshake: this.parts.early.peerCount,
        framesBeforeMap: this.parts.ahead.peerCount
      },
      peers: peers.size
    }
  }

  /** This node's estimate of the cluster's time at the monotonic time `nowMs`, as Unix time in ms. */
  timeMs(nowMs: number): number {
    return this.parts.time.timeMs(nowMs)
  }

  accessList(): AccessList | undefined {
    return this.parts.cluster.map
  }

  status(): StatusReport {
    return statusReport(this.view())
  }

  measurements(): Measurements {
    return measurementsOf(this.view(), this.parts)
  }

  map(): MapReport | undefined {
    return this.parts.mapWatches.report()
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
