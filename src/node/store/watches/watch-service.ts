import { NO_CLUSTER_MAP } from '../../../base/index.ts'
import type { Bucket, BucketRange, PartitionId, PeerId } from '../../../base/index.ts'
import { partitionAt, recoveryCountOf } from '../../../core/cluster-map/index.ts'
import type { ClusterMap } from '../../../../protocols/cluster/index.ts'
import type { ChangeSpan, WatchMessage } from '../../../../protocols/kv/index.ts'
import { rejectCall, createStoreApi } from '../../../ports/index.ts'
import type { DiskUse, StoreCall } from '../../../ports/index.ts'
import type { OwnWatches } from '../operations/expiry/watched-keys.ts'
import type { StoreContext } from '../context.ts'
import type { ReplicaLocations } from '../requests/forwarded-request-tracker.ts'
import type { Gateway } from '../requests/gateway.ts'
import type { ChangeListener } from '../../partitions/index.ts'
import type { HeadResponse } from './head-revision-reader.ts'
import { ChangeHistory } from './change-history.ts'
import { ChangeHistoryServer } from './change-history-server.ts'
import { PULL_TIMEOUT_MS, ChangeHistoryClient } from './change-history-client.ts'
import { WatchedBuckets } from './watched-buckets.ts'
import { WatchManager } from './watch-manager.ts'

export type WatchCall = Extract<StoreCall, { readonly reader: unknown }>

/**
 * The node's entry point for watches. It keeps the change history that all nodes can pull from, and runs the watches of
 * this node's clients.
 */
export class WatchService implements ChangeListener, OwnWatches {
  readonly #node: StoreContext
  readonly #locations: ReplicaLocations
  readonly #gateway: Gateway
  readonly #watched: WatchedBuckets
  readonly #history: ChangeHistory
  readonly #server: ChangeHistoryServer
  readonly #pulls: ChangeHistoryClient
  readonly #watches: WatchManager
  /**
   * Queued watch calls and responses. They are handled at the end of the event loop turn, because the watchers'
   * callbacks may be slow, and messages to other nodes should not wait for them.
   */
  #work: Array<() => void> = []
  #map: ClusterMap | undefined
  /** The time by which this service needs another turn, or Infinity. */
  nextDeadlineMs = Infinity

  constructor(node: StoreContext, locations: ReplicaLocations, gateway: Gateway) {
    const { options, turn } = node
    const boot = node.boot.history
    const self = options.peer
    const send = (to: PeerId, message: WatchMessage): void => {
      if (to === self) this.step(self, message)
      else node.outbox.kv(to, message)
    }
    this.#node = node
    this.#locations = locations
    this.#gateway = gateway
    this.#watched = new WatchedBuckets(node, boot.watched, turn.nowMs)
    this.#history = new ChangeHistory(node, boot)
    this.#history.keepOnly(({ range }) => this.#watched.has(range))
    this.#server = new ChangeHistoryServer(node, this.#history, this.#watched, send)
    this.#pulls = new ChangeHistoryClient(node, locations, gateway, send)
    this.#watches = new WatchManager(
      {
        pulls: this.#pulls,
        store: createStoreApi((call) => {
          turn.input({ kind: 'store', call })
        }),
        readHead: (bucket, done) => this.#readHead(bucket, done),
        markWatched: (range) => this.#markWatched(range),
        soon: (work) => this.#soon(work)
      },
      options.tuning
    )
  }

  get inFlight(): Readonly<Record<string, number>> {
    return { watches: this.#watches.count, pulls: this.#pulls.count, pullsOfOthers: this.#server.pullCount }
  }

  /** Deletes a chunk of the change history that cannot be read. See `ChangeHistory.dropChunk`. */
  dropChunk(sequence: number, reason: string): void {
    this.#history.dropChunk(sequence, reason)
  }

  get diskUse(): DiskUse {
    return this.#history.diskUse
  }

  targets(): ReturnType<WatchManager['targets']> {
    return this.#watches.targets()
  }

  wantsChanges(range: BucketRange): boolean {
    return this.#watched.has(range)
  }

  changed(partition: PartitionId, span: ChangeSpan): void {
    this.#followMap()
    this.#server.applied(partition, span)
  }

  storing(partition: PartitionId): void {
    this.#history.close(partition)
  }

  /** To be called when the bucket range of a local replica has changed, for example by a split or merge. */
  onSliceChanged(): void {
    this.#server.wakeAll()
  }

  /**
   * Starts, resumes or cancels a watch that the node itself uses, not a client. Such watches do not read the existing
   * keys after a reset. May be called from outside a turn.
   */
  takeOwn(call: WatchCall): void {
    this.take(call, true)
    this.#node.scheduler.requestTurn()
  }

  take(call: WatchCall, isOwn = false): void {
    this.#work.push(() => {
      if (call.call !== 'watch') {
        if (call.call === 'resume-watch') this.#watches.resume(call.reader)
        else this.#watches.cancel(call.reader)
        return
      }
      const { turn, duplicateClusters } = this.#node
      const conflict = isOwn ? undefined : duplicateClusters.conflict
      if (turn.isStopping) rejectCall(call, { code: 'stopping' })
      else if (this.#map === undefined) rejectCall(call, NO_CLUSTER_MAP)
      else if (conflict !== undefined) rejectCall(call, conflict)
      else this.#watches.start(call.request, call.reader, turn.nowMs, isOwn)
    })
  }

  /** Handles a watch-related message from another node, or from this one. */
  step(from: PeerId, message: WatchMessage): void {
    const { nowMs } = this.#node.turn
    if (message.kind === 'pull') this.#server.pull(from, message, nowMs)
    else if (message.kind === 'keep-history') this.#watched.merge(message.watched, nowMs)
    else this.#work.push(() => this.#pulls.onResponse(from, message))
  }

  onPeerAccepted(peer: PeerId): void {
    this.#watched.send(peer, this.#node.turn.nowMs)
  }

  onDialFailed(peer: PeerId): void {
    this.onDisconnected(peer)
  }

  onDisconnected(peer: PeerId): void {
    if (this.#pulls.count > 0)
      this.#work.push(() => {
        this.#pulls.onPeerLost(peer)
      })
  }

  #soon(work: () => void): void {
    this.#work.push(work)
    this.#node.scheduler.requestTurn()
  }

  #markWatched(range: BucketRange): void {
    const map = this.#map
    if (map !== undefined && this.#watched.renew(range, this.#node.turn.nowMs))
      this.#watched.broadcast(this.#locations.peersOf(partitionAt(map, range.first).id))
  }

  /**
   * Reads the newest revision of a bucket's partition. The partition's replicas are first told to record key changes
   * for watches, so that their change history begins no later than that revision.
   */
  #readHead(bucket: Bucket, done: (response: HeadResponse) => void): void {
    const { turn } = this.#node
    if (this.#map !== undefined) this.#markWatched(partitionAt(this.#map, bucket).range)
    this.#gateway.query(
      bucket,
      { kind: 'head' },
      { consistency: 'linearizable', timeoutMs: PULL_TIMEOUT_MS },
      (response) => {
        this.#soon(() => {
          done(response.kind === 'failed' ? response : response.result)
        })
      },
      turn.nowMs
    )
  }

  #followMap(): void {
    const { map, clusterId } = this.#node.cluster
    if (map === this.#map || map === undefined || clusterId === undefined) return
    const recoveryCount = recoveryCountOf(map)
    const isNew = this.#map === undefined || recoveryCount !== recoveryCountOf(this.#map)
    this.#map = map
    if (!isNew) return
    this.#history.follow(recoveryCount)
    this.#pulls.recoveryCount = recoveryCount
    this.#watches.follow({ clusterId, recoveryCount })
  }

  /** To be called at the end of every turn, after entries have been applied and the turn's frames have been sent. */
  endTurn(nowMs: number): void {
    const isUnused =
      this.#watched.isEmpty &&
      this.#work.length === 0 &&
      this.#watches.count + this.#pulls.count + this.#server.pullCount === 0 &&
      !this.#history.isTrimming
    if (isUnused) this.nextDeadlineMs = Infinity
    else this.#endTurn(nowMs)
  }

  #endTurn(nowMs: number): void {
    const { outbox, scheduler, turn } = this.#node
    this.#followMap()
    this.#server.respond(nowMs)
    outbox.flush()
    this.#pulls.tick(nowMs)
    if (this.#work.length > 0) {
      const work = this.#work
      this.#work = []
      for (const each of work) each()
    }
    if (turn.isStopping) this.#watches.endAll({ code: 'stopping' })
    if (this.#map !== undefined) this.#watches.step(this.#map, nowMs)
    if (this.#map !== undefined && this.#watched.tick(nowMs)) {
      this.#history.closeAll()
      this.#history.keepOnly(({ range }) => this.#watched.has(range))
    }
    this.#history.trim()
    outbox.flush()
    const dueMs = Math.min(
      this.#server.nextDeadlineMs,
      this.#pulls.nextDeadlineMs,
      this.#watches.nextDeadlineMs,
      this.#map !== undefined ? this.#watched.nextDeadlineMs : Infinity
    )
    const isDue = dueMs <= nowMs || this.#work.length > 0 || this.#history.isTrimming
    this.nextDeadlineMs = isDue ? Infinity : dueMs
    if (isDue) scheduler.requestTurn()
  }
}
