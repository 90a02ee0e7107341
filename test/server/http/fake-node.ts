import { type KvErrorDetail, type PartitionSetting, toPartitionId, toRevision } from '../../../src/base/index.ts'
import type {
  ActivityReport,
  ResponseCallback,
  ChangeCallback,
  AccessList,
  TokenChange,
  KvResponse,
  MapResponse,
  MapCallback,
  MapReport,
  ClusterState,
  MasterNews,
  MemberReport,
  NodeApi,
  PartitionReport,
  PlanCallback,
  PlanReport,
  ReadinessReport,
  ScrubResponse,
  StatusReport,
  Picture,
  SurveyRequest
} from '../../../src/ports/index.ts'
import type { Consistency, WriteOperation } from '../../../protocols/kv/index.ts'
import { lonePubSub } from '../../node/pubsub/lone-pubsub.ts'
import { ScriptedStore } from './scripted-store.ts'

/**
 * How the fake node responds: at once during the call, in a later event-loop iteration, never, twice, with an error, or
 * by throwing.
 */
export type FakeMode =
  | { readonly kind: 'at-once' | 'later' | 'never' | 'twice' }
  | { readonly kind: 'fails'; readonly detail: KvErrorDetail }
  | { readonly kind: 'throws'; readonly error: Error }

export type FakeCall =
  | { readonly kind: 'get'; readonly key: string; readonly consistency: Consistency; readonly timeoutMs: number }
  | { readonly kind: 'set'; readonly key: string; readonly value: Buffer; readonly timeoutMs: number }
  | { readonly kind: 'delete'; readonly key: string; readonly timeoutMs: number }
  | { readonly kind: 'leave' | 'stay'; readonly key: string; readonly timeoutMs: number }
  | { readonly kind: 'plan'; readonly partitions: number | undefined; readonly timeoutMs: number }
  | { readonly kind: 'scale'; readonly partitions: PartitionSetting; readonly timeoutMs: number }
  | { readonly kind: 'cancel'; readonly timeoutMs: number }
  | { readonly kind: 'recover'; readonly lost: readonly string[]; readonly timeoutMs: number }
  | { readonly kind: 'watch'; readonly after: number; readonly timeoutMs: number }

/**
 * Stands in for the real node behind the HTTP interface. Its cluster map changes only when a test sets `map_`. It
 * records its calls, and keeps callbacks that it has not called.
 */
export class FakeNode implements NodeApi {
  readonly scripted = new ScriptedStore()
  readonly store = this.scripted.api
  readonly pubsub = lonePubSub()
  mode: FakeMode = { kind: 'at-once' }
  readonly calls: FakeCall[] = []
  /** In `never` mode: functions that complete the pending calls. */
  readonly pending: Array<() => void> = []
  /**
   * How many more calls of `status` leave `failureTolerance` undefined, as a real node does until it knows the value.
   */
  looksUntilKnown = 0
  state: ClusterState | undefined
  readiness_: ReadinessReport = {
    ready: true,
    checks: [{ name: 'admitted', ok: true, detail: 'member 1' }],
    behindCount: 0
  }
  readonly #values = new Map<string, { value: Buffer; revision: number }>()
  #revision = 0

  get(
    key: Uint8Array,
    options: { readonly consistency: Consistency; readonly timeoutMs: number },
    callback: ResponseCallback
  ): void {
    const name = Buffer.from(key).toString()
    this.calls.push({ kind: 'get', key: name, consistency: options.consistency, timeoutMs: options.timeoutMs })
    this.#respond(callback, () => {
      const found = this.#values.get(name)
      if (found === undefined) return { kind: 'missing', ageMsMax: 17 }
      return { kind: 'value', value: found.value, revision: toRevision(found.revision), ageMsMax: 17 }
    })
  }

  tryMultiGet(): void {
    throw new Error('HTTP does not use this')
  }

  write(operation: WriteOperation, { timeoutMs }: { readonly timeoutMs: number }, callback: ResponseCallback): void {
    const key = Buffer.from(operation.key).toString()
    if (operation.op === 'set') {
      const value = Buffer.from(operation.value)
      this.calls.push({ kind: 'set', key, value, timeoutMs })
      this.#respond(callback, () => {
        this.#values.set(key, { value, revision: ++this.#revision })
        return { kind: 'set', revision: toRevision(this.#revision) }
      })
    } else {
      this.calls.push({ kind: 'delete', key, timeoutMs })
      this.#respond(callback, () => {
        const deleted = this.#values.delete(key)
        return { kind: 'delete', deleted, revision: toRevision(deleted ? ++this.#revision : this.#revision) }
      })
    }
  }

  changeMember(
    name: string | undefined,
    change: 'leave' | 'stay',
    { timeoutMs }: { readonly timeoutMs: number },
    callback: ChangeCallback
  ): void {
    this.calls.push({ kind: change, key: name ?? '', timeoutMs })
    if (this.mode.kind === 'fails') callback(this.mode.detail)
    else if (name !== undefined && name !== 'node1') callback({ code: 'member_unknown', name })
    else callback(undefined)
  }

  recover(lost: readonly string[], { timeoutMs }: { readonly timeoutMs: number }, callback: ChangeCallback): void {
    this.calls.push({ kind: 'recover', lost, timeoutMs })
    callback(this.mode.kind === 'fails' ? this.mode.detail : undefined)
  }

  plan_: PlanReport = {
    state: 'running',
    partitions: { from: 4, to: 8, now: 8 },
    auto: false,
    warning: '',
    stages: [
      { kind: 'split', state: 'done', deadlineMs: undefined, retries: 0 },
      { kind: 'move', state: 'running', deadlineMs: 600_000, retries: 1 }
    ],
    steps: { done: 5, total: 12 },
    bytes: { done: 1000, total: 4000 },
    waitingFor: '',
    reason: '',
    left: [{ kind: 'move', partition: 7, from: ['node1', 'node2'], to: ['node1', 'node3'], bytes: 3000 }]
  }

  plan(options: { readonly partitions: number | undefined; readonly timeoutMs: number }, callback: PlanCallback): void {
    this.calls.push({ kind: 'plan', partitions: options.partitions, timeoutMs: options.timeoutMs })
    if (this.mode.kind === 'fails') callback({ kind: 'failed', detail: this.mode.detail })
    else callback({ kind: 'plan', plan: this.plan_ })
  }

  scale(partitions: PartitionSetting, { timeoutMs }: { readonly timeoutMs: number }, callback: ChangeCallback): void {
    this.calls.push({ kind: 'scale', partitions, timeoutMs })
    callback(this.mode.kind === 'fails' ? this.mode.detail : undefined)
  }

  scrub(run: number | undefined, callback: (response: ScrubResponse) => void): void {
    if (this.mode.kind === 'fails') callback({ kind: 'failed', detail: this.mode.detail })
    else callback({ kind: 'scrub', run: run ?? 1, members: [{ name: 'a', response: 'silent' }] })
  }

  cancelPlan({ timeoutMs }: { readonly timeoutMs: number }, callback: ChangeCallback): void {
    this.calls.push({ kind: 'cancel', timeoutMs })
    callback(this.mode.kind === 'fails' ? this.mode.detail : undefined)
  }

  changeTokens(_change: TokenChange, _options: { readonly timeoutMs: number }, callback: ChangeCallback): void {
    callback(this.mode.kind === 'fails' ? this.mode.detail : undefined)
  }

  changeAdmission(_change: unknown, _options: { readonly timeoutMs: number }, callback: ChangeCallback): void {
    callback(this.mode.kind === 'fails' ? this.mode.detail : undefined)
  }

  isSinglePartition(): boolean {
    return false
  }

  accessList(): AccessList {
    return { members: [] }
  }

  map_: MapReport | undefined = {
    epoch: 7,
    clusterId: '0'.repeat(32),
    clusterName: 'test',
    members: [{ name: 'node1', memberId: 1, peer: undefined, leaving: false }],
    systemVoters: ['node1'],
    replicas: undefined,
    partitions: [
      {
        partition: 0,
        id: 0,
        buckets: { first: 0, last: 1023 },
        replicas: ['node1'],
        merging: false,
        recovery: undefined
      }
    ],
    plan: undefined
  }

  map(): MapReport | undefined {
    return this.map_
  }

  /** Callbacks that wait for the map to change. */
  readonly watchers = new Set<MapCallback>()

  watchMap(options: { readonly after: number; readonly timeoutMs: number }, callback: MapCallback): () => void {
    this.calls.push({ kind: 'watch', after: options.after, timeoutMs: options.timeoutMs })
    this.watchers.add(callback)
    return () => {
      this.watchers.delete(callback)
    }
  }

  /** Notifies all waiting watchers. */
  mapChanged(response: MapResponse): void {
    for (const watcher of this.watchers) {
      this.watchers.delete(watcher)
      watcher(response)
    }
  }

  #respond(callback: ResponseCallback, result: () => KvResponse): void {
    const { mode } = this
    switch (mode.kind) {
      case 'at-once':
        callback(result())
        break
      case 'later':
        setImmediate(() => {
          callback(result())
        })
        break
      case 'never':
        this.pending.push(() => {
          callback(result())
        })
        break
      case 'twice':
        callback(result())
        callback(result())
        break
      case 'fails':
        callback({ kind: 'failed', detail: mode.detail })
        break
      case 'throws':
        throw mode.error
    }
  }

  /** Completes all pending calls. */
  respondToAll(): void {
    for (const respond of this.pending.splice(0)) respond()
  }

  status(): StatusReport {
    return {
      name: 'node1',
      peer: '12D3KooWFake',
      version: '0.1.0',
      memberId: undefined,
      clusterId: undefined,
      clusterName: 'test',
      epoch: 1,
      time: { estimateMs: 1, source: 'own', clocks: 1, ownClockAheadMs: 0, warning: undefined },
      partitioning: { auto: false, pendingSplit: undefined, advice: undefined },
      clusterVersion: { current: 2, known: 2, heldBackBy: [], advice: undefined },
      coordinator: 'node1',
      generation: 1,
      uptimeMs: 5,
      multiaddrs: [],
      http: '127.0.0.1:1',
      admitted: true,
      needsInvites: false,
      ready: true,
      reasons: [],
      failedChecks: [],
      limits: {
        keyBytesMax: 1024,
        valueBytesMax: 1024 * 1024,
        timeoutMsMax: 60_000,
        requestsMax: 10,
        memoryBytes: undefined
      },
      requests: { waiting: 0, succeeded: 0, failed: 0 },
      remembered: { inFlight: { requests: 0 }, perPeer: { connected: 0 }, peers: 1 },
      storage: {
        healthy: true,
        durableBatch: 1,
        freeBytes: 1,
        freeSpace: 'ample',
        unstoredBytes: 0,
        rangeReadBytes: 0,
        logBytes: 0
      },
      integrity: {
        intervalMs: 0,
        ageMs: 0,
        dueBuckets: 0,
        readBytes: 0,
        differences: 0,
        resyncs: 0,
        rewritten: 0,
        found: 0,
        repaired: 0,
        fetchedBytes: 0,
        damagedBuckets: 0,
        lostValues: 0,
        hasOwnDamage: false,
        differingBuckets: 0
      },
      partitions: { count: 4, replicas: 4, masters: 2, masterless: 0 },
      failureTolerance: this.looksUntilKnown-- > 0 ? undefined : 1
    }
  }

  members(): readonly MemberReport[] {
    return [
      {
        name: 'node1',
        peer: '12D3KooWFake',
        memberId: 1,
        health: 'alive',
        sinceMs: 3,
        generation: 1,
        incarnation: 0,
        multiaddrs: [],
        http: '',
        self: true,
        reached: true,
        relayed: [],
        rttMs: undefined,
        localHealth: 0,
        leaving: false,
        revoked: false,
        replicas: 4
      }
    ]
  }

  partitions(): readonly PartitionReport[] {
    return [
      {
        partition: 0,
        id: toPartitionId(0),
        master: undefined,
        slaves: ['node2'],
        preferred: 'node1',
        role: 'none',
        term: undefined,
        commitIndex: undefined,
        appliedIndex: undefined,
        revision: undefined,
        keyCount: undefined
      }
    ]
  }

  settings(_options: unknown, callback: (report: undefined) => void): void {
    setImmediate(() => {
      callback(undefined)
    })
  }

  clusterState(): ClusterState | undefined {
    return this.state
  }

  measurements(): ReturnType<NodeApi['measurements']> {
    return undefined
  }

  keyspace(...[, callback]: Parameters<NodeApi['keyspace']>): void {
    callback({ kind: 'keyspace', databases: [] })
  }

  recoveryCount(): number {
    return 0
  }

  loadedScripts(): undefined {
    return undefined
  }

  changeScripts(...[, , callback]: Parameters<NodeApi['changeScripts']>): void {
    callback({ kind: 'local', reason: 'there is no cluster' })
  }

  refreshScripts(callback: (response: undefined) => void): void {
    callback(undefined)
  }

  readonly forwardWatchUpdate: NodeApi['forwardWatchUpdate'] = (_to, _body, callback) => callback(undefined)

  readonly kill: NodeApi['kill'] = (_target, callback) => callback({ count: 0, isComplete: true })

  namedClients(callback: Parameters<NodeApi['namedClients']>[0]): void {
    callback({ ownName: 'node1', members: [] })
  }

  #activity(): ActivityReport {
    const rates = {
      readsPerSecond: 2,
      writesPerSecond: 0,
      failuresPerSecond: 0,
      readMs: { p50: 0.1, p99: 1 },
      writeMs: undefined
    }
    const keys = [Buffer.from('app:1'), Buffer.from('secret'), Buffer.of(0xff)].map((key) => ({
      database: 0,
      key,
      partition: 0
    }))
    return {
      total: rates,
      nodes: [
        { name: 'node0', rates },
        { name: 'node1', rates: undefined }
      ],
      windowSeconds: 120,
      hotKeys: keys.map((key) => ({ ...key, perSecond: 1 })),
      slowKeys: keys.map((key) => ({ ...key, kind: 'read', ms: 1, node: 'node0', agoSeconds: 3 })),
      hotPartitions: [{ partition: 0, perSecond: 2 }],
      slowPartitions: [{ partition: 0, meanMs: 0.2, maxMs: 1 }]
    }
  }

  /** The masters that other members report, at the moment of the query. */
  masters = (): readonly MasterNews[] => []

  survey({ sections }: SurveyRequest, callback: (picture: Picture) => void): void {
    const masters = sections.includes('masters') ? this.masters() : []
    setImmediate(() => {
      callback({
        members: this.members().map((member) => ({
          ...member,
          response: 'given',
          version: '0.1.0',
          ready: true,
          freeSpace: 'ample',
          freeBytes: undefined,
          cannotReach: []
        })),
        partitions: this.partitions().map((partition) => ({ ...partition, masterState: 'unknown' })),
        masters,
        activity: this.#activity()
      })
    })
  }

  readiness(): ReadinessReport {
    return this.readiness_
  }
}
