import type { Consistency, WriteOperation } from '../../protocols/kv/index.ts'
import { recoveryCountOf } from '../core/cluster-map/index.ts'
import { callMethods, createStoreApi } from '../ports/index.ts'
import type {
  ResponseCallback,
  ResponseOf,
  ApiCall,
  CallInput,
  CallMethods,
  CallName,
  CallOptions,
  ClusterState,
  AccessList,
  LoadedScripts,
  MapReport,
  Measurements,
  MemberReport,
  MultiGetRequest,
  MultiGetValue,
  NodeApi,
  NodeCounts,
  NodeInput,
  PartitionReport,
  PubSubApi,
  ReadinessReport,
  RequestOf,
  ResultOf,
  StatusReport
} from '../ports/index.ts'
import type { NodeParts } from './assembly.ts'
import { changeAdmission, changeTokens } from './control/index.ts'
import type { Rebalancer } from './control/index.ts'
import { summarizeKeyspace } from './store/index.ts'
import {
  ClusterStateCache,
  collectMeasurements,
  countRemembered,
  partitionReports,
  readinessReport,
  settingsReport,
  statusReport
} from './status/index.ts'

type Handlers = {
  readonly [Name in CallName]: (
    request: RequestOf<Name>,
    callback: (response: ResponseOf<Name>) => void,
    nowMs: number
  ) => ResultOf<Name>
}

/* oxlint-disable typescript/no-unsafe-declaration-merging -- the class's static block adds these methods */
export interface LocalApi extends CallMethods {}

/**
 * A node's API for clients. Requests for keys and `CALLS` are queued for the next turn. `REPORTS` are returned at once.
 */
export abstract class LocalApi implements NodeApi {
  static {
    Object.assign(
      this.prototype,
      callMethods<LocalApi>((call, api) => api.#queue(call))
    )
  }

  protected abstract readonly parts: NodeParts
  readonly #clusterStates = new ClusterStateCache()
  readonly store = createStoreApi((call) => {
    this.input({ kind: 'store', call })
  })

  readonly #handlers: Handlers = {
    changeMember: (request, callback, nowMs) => this.#client.changeMember(...request, nowMs, callback),
    recover: (request, callback, nowMs) => this.#client.recover(...request, nowMs, callback),
    plan: ([options], callback, nowMs) => this.#client.plan(options.partitions, options, nowMs, callback),
    scale: (request, callback, nowMs) => this.#client.scale(...request, nowMs, callback),
    cancelPlan: (request, callback, nowMs) => this.#client.cancelPlan(...request, nowMs, callback),
    changeTokens: (request, callback) => changeTokens(this.parts.control.changeParts, ...request, callback),
    changeAdmission: ([change, options], callback) => {
      const peers = { self: this.parts.status.view().options.peer, known: this }
      changeAdmission(this.parts.control.changeParts, peers, change, options, callback)
    },
    keyspace: ([options], callback) => summarizeKeyspace(this.parts.store.context, options, callback),
    changeScripts: ([change, options], callback) =>
      this.parts.control.scriptReplicator.change(change, options, callback),
    refreshScripts: (_request, callback) => this.parts.control.scriptReplicator.refresh(() => callback(undefined)),
    settings: ([{ timeoutMs }], callback, nowMs) => {
      const { cluster } = this.parts.cluster
      if (cluster.map === undefined) callback(undefined)
      else
        this.parts.control.rebalancer.settings.request({ file: undefined }, timeoutMs, nowMs, (found) => {
          callback(cluster.map && settingsReport(cluster.map, this.parts.status.view().options, found))
        })
    },
    watchMap: ([{ after, timeoutMs }], callback, nowMs) =>
      this.parts.cluster.mapWatches.watch(after, timeoutMs, nowMs, callback),
    forwardWatchUpdate: ([to, body], callback) => callback(this.parts.store.watchUpdates.forward(to, body)),
    scrub: ([run], callback, nowMs) => this.parts.integrity.scrubRuns.request(run, nowMs, callback),
    survey: ([request], callback) => this.parts.status.surveys.request(request, callback),
    namedClients: (_request, callback) => this.parts.status.clientSurvey.request(callback),
    kill: ([target], callback, nowMs) => this.parts.status.kills.request(target, nowMs, callback)
  }

  get #client(): Rebalancer['client'] {
    return this.parts.control.rebalancer.client
  }

  /** Queues an input and schedules a turn. */
  abstract input(input: NodeInput): void

  get pubsub(): PubSubApi {
    return this.parts.store.pubsub
  }

  get(key: Uint8Array, options: CallOptions & { readonly consistency: Consistency }, respond: ResponseCallback): void {
    this.input({
      kind: 'get',
      key,
      consistency: options.consistency,
      timeoutMs: options.timeoutMs,
      requester: options.requester,
      respond
    })
  }

  tryMultiGet(request: MultiGetRequest, respond: (values: readonly MultiGetValue[]) => void): void {
    this.input({ kind: 'multi-get', request, respond })
  }

  write(operation: WriteOperation, options: CallOptions, respond: ResponseCallback): void {
    this.input({ kind: 'write', operation, timeoutMs: options.timeoutMs, requester: options.requester, respond })
  }

  #queue(call: ApiCall): () => void {
    const progress: CallInput['progress'] = { isCancelled: false }
    this.input({ kind: 'call', ...call, progress })
    return () => {
      progress.isCancelled = true
      progress.cancel?.()
    }
  }

  /** Runs the handler of an API call that was queued for this turn, unless the call has been cancelled. */
  protected handle<Name extends CallName>(
    { name, request, respond }: ApiCall<Name>,
    progress: CallInput['progress'],
    nowMs: number
  ): void {
    if (!progress.isCancelled) progress.cancel = this.#handlers[name](request, respond, nowMs)
  }

  counts(): NodeCounts {
    return countRemembered(this.parts.status.view())
  }

  /** This node's estimate of the cluster's time at the monotonic time `nowMs`, as Unix time in ms. */
  timeMs(nowMs: number): number {
    return this.parts.cluster.time.timeMs(nowMs)
  }

  accessList(): AccessList | undefined {
    return this.parts.cluster.cluster.map
  }

  loadedScripts(): LoadedScripts | undefined {
    return this.parts.cluster.cluster.map
  }

  isSinglePartition(): boolean {
    return this.parts.cluster.cluster.isSinglePartition || this.parts.cluster.cluster.map === undefined
  }

  recoveryCount(): number {
    const { map } = this.parts.cluster.cluster
    return map === undefined ? 0 : recoveryCountOf(map)
  }

  status(): StatusReport {
    return statusReport(this.parts.status.view())
  }

  measurements(): Measurements {
    return collectMeasurements(this.parts.status.view())
  }

  map(): MapReport | undefined {
    return this.parts.cluster.mapWatches.report()
  }

  members(): readonly MemberReport[] {
    return this.parts.cluster.clusterFigures().members()
  }

  partitions(): readonly PartitionReport[] {
    return partitionReports(this.parts.status.view())
  }

  clusterState(): ClusterState | undefined {
    return this.#clusterStates.of(this.parts.status.view())
  }

  readiness(): ReadinessReport {
    return readinessReport(this.parts.status.view())
  }
}
