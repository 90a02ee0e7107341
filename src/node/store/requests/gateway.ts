import { assert, PARTITION_COUNT_MAX, firstIdOf } from '../../../base/index.ts'
import type { Bucket, Generation, KvErrorDetail, PartitionId, PeerId } from '../../../base/index.ts'
import { partitionAt } from '../../../core/cluster-map/index.ts'
import type { AppliedCommand } from '../../../core/kv/index.ts'
import { bucketOf } from '../../../core/placement/index.ts'
import { createCommand, TIME_MS_MAX } from '../../../../protocols/kv/index.ts'
import type {
  KvRequestMessage,
  KvResponseMessage,
  LoggedWrite,
  Program,
  Query,
  WriteOperation
} from '../../../../protocols/kv/index.ts'
import { sessionKeptMsOf } from '../../../ports/index.ts'
import type { ResponseCallback, ProgramResponse } from '../../../ports/index.ts'
import type { RequestChannel } from '../../cluster/index.ts'
import type { StoreContext } from '../context.ts'
import { matchesRequest, ClientRequest, toResponse } from './client-request.ts'
import type {
  CommandResponse,
  GatewayResponse,
  QueryResponse,
  BatchedPrograms,
  RequestContent,
  RequestOptions,
  RequestOwner
} from './client-request.ts'
import { BusyPartitionTracker } from './busy-partition-tracker.ts'
import { chooseTarget, mayBeStale } from './choose-target.ts'
import type { RoutingView } from './choose-target.ts'
import { DeadlineQueue } from './deadline-queue.ts'
import { ForwardedRequestTracker } from './forwarded-request-tracker.ts'
import type { ReplicaLocations } from './forwarded-request-tracker.ts'
import { RequestAdmission } from './request-admission.ts'
import { RequestBatchPolicy } from './request-batch-policy.ts'
import { RETRY_DELAY_MS, RETRY_RULES } from './retry-rules.ts'
import { OpenRequestRingBuffer } from './open-request-ring-buffer.ts'
import { UnroutedRequestQueue } from './unrouted-request-queue.ts'
import { NO_KEY } from '../../partitions/index.ts'
import type { RequestResult } from '../../partitions/index.ts'

/**
 * A request pauses for `RETRY_DELAY_MS` each time it has been redirected this many times, because two replicas may keep
 * naming each other as the master. Other redirects are followed immediately.
 */
const REDIRECTS_AT_ONCE_MAX = 4
/** Milliseconds between two checks for requests that were forwarded to a node that is no longer the master. */
const CHECK_EVERY_MS = 100
/** With fewer requests in flight, forwarded reads go to the masters, which saves a round trip. */
const SPREAD_REQUEST_COUNT_MIN = 64
/** Reads that have moved to another replica after a failure return to the first choice within this many ms. */
const SPREAD_AGAIN_MS = 10_000
/**
 * How long a blocking command waits for an election beyond its own timeout, in ms. That outlasts a failover, and is
 * half of what RQ and go-redis allow.
 */
const ELECTION_GRACE_MS = 5000

/**
 * Takes clients' requests and routes each to a replica of its key's partition, here or one hop away. A request is
 * routed again when masterships or connections change, and is always completed by its deadline. A write keeps its
 * sequence number through all attempts, so that it is applied at most once (`src/core/kv/DESIGN.md`, "At most once").
 */
export class Gateway implements RequestOwner {
  readonly self: PeerId
  readonly generation: Generation
  readonly admission: RequestAdmission
  readonly batches: RequestBatchPolicy
  readonly busy: BusyPartitionTracker
  readonly #node: StoreContext
  readonly #view: RoutingView
  readonly #deadlines = new DeadlineQueue<ClientRequest>()
  readonly #writes = new OpenRequestRingBuffer<ClientRequest>()
  readonly #forwarded: ForwardedRequestTracker
  readonly #hints = new Map<PartitionId, PeerId>()
  readonly #readHints = new Map<PartitionId, PeerId>()
  #spreadAtMs = 0
  /** Requests that have to be routed in the next turn. */
  #idle: ClientRequest[] = []
  readonly #unrouted: UnroutedRequestQueue<ClientRequest>
  #nextId: number
  /**
   * The offset from the monotonic clock to the cluster's time, used to timestamp the start of each write. It never
   * decreases, so that these timestamps never go backwards.
   */
  #beganOffsetMs = -Infinity
  #nowMs: number
  /** False while no request is open or queued, so that a turn can skip this class. */
  hasWork = false
  #checkAtMs: number
  #rerouted = false

  constructor(node: StoreContext, locations: ReplicaLocations) {
    const { peer, tuning } = node.options
    const { nowMs } = node.turn
    this.self = peer
    this.generation = node.boot.generation
    this.#node = node
    this.#view = { node, locations, hints: this.#hints, readHints: this.#readHints }
    this.busy = new BusyPartitionTracker(tuning.renewedTimeoutMsMin)
    this.#forwarded = new ForwardedRequestTracker(node, locations, this.busy)
    this.#unrouted = new UnroutedRequestQueue(tuning.unroutedBytesMax)
    this.admission = new RequestAdmission(node, this.#unrouted)
    this.batches = new RequestBatchPolicy(tuning.commitDelayMsMax)
    this.#nowMs = nowMs
    this.#checkAtMs = nowMs
    this.#nextId = firstIdOf(this.generation) + 1
  }

  get nowMs(): number {
    return this.#nowMs
  }

  /** The lowest sequence number among this node's client writes that are still in flight. */
  get floor(): number {
    return this.#writes.floor
  }

  /** The sequence number that the next write gets. */
  get nextSequence(): number {
    return this.#writes.next
  }

  get unroutedBytes(): number {
    return this.#unrouted.bytes
  }

  /** How many requests are in progress, by stage. */
  get inFlight(): Readonly<Record<string, number>> {
    return {
      requests: this.admission.counts.waiting,
      twoPhaseRequests: this.admission.twoPhaseCount,
      requestsToRoute: this.#idle.length + this.batches.waitingCount + this.#unrouted.count,
      requestsForwarded: this.#forwarded.size,
      writesNumbered: this.#writes.next - this.#writes.floor
    }
  }

  get nextDeadlineMs(): number {
    return Math.min(
      this.#deadlines.nextMs,
      this.#unrouted.nextDeadlineMs,
      this.#forwarded.size > 0 ? this.#checkAtMs : Infinity
    )
  }

  /**
   * Whether another turn must run at once, because a request arrived, or needs another replica, after this turn
   * had routed its requests.
   */
  get wantsTurn(): boolean {
    return this.#rerouted
  }

  /**
   * For a partition without a replica on this node: the peer that probably is its master. That is the peer that last
   * responded to a request for it, or was last named as its master.
   */
  masterHint(partition: PartitionId): PeerId | undefined {
    return this.#hints.get(partition)
  }

  /** Returns an id for a request that this node sends to another node. */
  nextId(): number {
    return this.#nextId++
  }

  get(key: Uint8Array, options: RequestOptions, callback: ResponseCallback, nowMs: number): void {
    this.#admit(
      {
        key,
        bucket: bucketOf(key),
        write: undefined,
        query: undefined,
        consistency: options.consistency ?? 'linearizable'
      },
      options,
      callback,
      nowMs
    )
  }

  write(operation: WriteOperation, options: RequestOptions, callback: ResponseCallback, nowMs: number): void {
    this.#admit(
      { key: NO_KEY, bucket: bucketOf(operation.key), write: operation, query: undefined, consistency: 'linearizable' },
      options,
      callback,
      nowMs
    )
  }

  /**
   * Submits a write other than a plain set or delete to the Raft log of the partition that has `bucket`. May be called
   * at any point in a turn.
   */
  command<Write extends Exclude<LoggedWrite, WriteOperation>>(
    bucket: Bucket,
    write: Write,
    options: RequestOptions,
    callback: (response: Write['op'] extends 'two_phase' ? QueryResponse<'two-phase'> : CommandResponse) => void,
    nowMs: number
  ): void {
    this.#admit({ key: NO_KEY, bucket, write, query: undefined, consistency: 'linearizable' }, options, callback, nowMs)
    this.#rerouted = true
  }

  /**
   * Sends a query to a replica of the partition that owns `bucket`. May be called at any point of a turn.
   * @returns the request, which `withdraw` can cancel, unless it was rejected at once
   */
  query<Request extends Query>(
    bucket: Bucket,
    query: Request,
    options: RequestOptions,
    callback: (response: QueryResponse<Request['kind']>) => void,
    nowMs: number
  ): ClientRequest | undefined {
    this.#rerouted = true
    return this.#admit(
      { key: NO_KEY, bucket, write: undefined, query, consistency: options.consistency ?? 'linearizable' },
      options,
      callback,
      nowMs
    )
  }

  /**
   * Cancels a request that `query` returned, by failing it with `detail`. Does nothing if the request is already done.
   */
  withdraw(request: ClientRequest, detail: KvErrorDetail): void {
    if (request.stage !== 'done') this.#finish(request, { kind: 'failed', detail })
  }

  /** Like `command`, for a program that may become a member of a batch (`sendBatch`). */
  call(
    program: Program,
    options: RequestOptions,
    callback: (result: CommandResponse | ProgramResponse) => void,
    nowMs: number
  ): void {
    const [{ bucket }, write] = [program, { op: 'program', program } as const]
    const consistency = 'linearizable'
    this.#admit(
      { key: NO_KEY, bucket, write, query: undefined, consistency, isCombinable: true },
      options,
      callback,
      nowMs
    )
    this.#rerouted = true
  }

  /**
   * Takes a request out of batching and routes it on its own, unless it is done. The caller must be sure that no batch
   * has executed it or still can.
   */
  release(request: ClientRequest): void {
    request.lastReason = (request.batchedIn ?? request).lastReason
    request.batchedIn = undefined
    this.#dropIfLeft(request, false)
    this.#idle.push(request)
    this.#rerouted = true
  }

  /**
   * Completes one request of a batch. `result` is its own part of the batch's result. Does nothing if the request is
   * already done.
   */
  complete(request: ClientRequest, result: ProgramResponse): void {
    if (request.stage !== 'done') this.#finish(request, result)
  }

  /** Sends several programs as one write. `callback` has to call `complete` or `release` for each of these requests. */
  sendBatch(batch: BatchedPrograms, callback: (result: CommandResponse) => void, nowMs: number): void {
    const { key, bucket, query, consistency, timeoutMs } = batch.members[0]!
    const request = this.#admit(
      { key, bucket, write: batch.build(), query, consistency },
      { timeoutMs },
      callback,
      nowMs
    )
    if (request === undefined) return
    request.programBatch = batch
    request.isBatched = true
    for (const member of batch.members) member.batchedIn = request
  }

  /**
   * Called before each attempt to send a batch of client requests. Rechecks their permissions, and removes from the
   * batch those that are rejected or already done.
   * @returns false if no request is left
   */
  #pruneBatch(request: ClientRequest, batch: BatchedPrograms): boolean {
    const liveCount = batch.members.filter(
      (member) => member.stage !== 'done' && !this.#dropIfInvalidated(member)
    ).length
    if (liveCount === 0) this.#abort(request, 'all requests of the batch ended')
    else if (liveCount < batch.members.length) request.write = batch.build()
    return liveCount > 0
  }

  /**
   * Creates a request and queues it for routing, or rejects it and returns undefined.
   * @param callback is only called with a failure, or with the kind of response that fits the request
   * (`matchesRequest`)
   */
  #admit(
    content: RequestContent,
    { timeoutMs, tracer, requester, waitEndMs }: RequestOptions,
    callback: (response: never) => void,
    nowMs: number
  ): ClientRequest | undefined {
    const respond = callback as (response: GatewayResponse) => void
    const { bucket, write } = content
    const partition = this.#partitionAt(bucket)
    const rejection = this.admission.admit(partition, write, requester)
    if (rejection !== undefined) {
      respond({ kind: 'failed', detail: rejection })
      return undefined
    }
    assert(partition !== undefined, 'no request is admitted without a map')
    const deadlineMs = nowMs + timeoutMs
    const sequence = write === undefined ? 0 : this.#writes.next
    const request = new ClientRequest(this, content, { partition, deadlineMs, timeoutMs, sequence, callback: respond })
    request.tracer = tracer
    request.requester = requester
    request.waitEndMs = waitEndMs
    if (write !== undefined) this.#writes.open(request)
    if (write !== undefined && this.#node.options.hasNoReplicas === true) request.beganMs = this.#beganMs(nowMs)
    this.hasWork = true
    this.#deadlines.add(request)
    if (!this.batches.add(request, nowMs)) this.#idle.push(request)
    else request.isSpread = write === undefined && this.admission.counts.waiting >= SPREAD_REQUEST_COUNT_MIN
    return request
  }

  /**
   * The start time (`Command.beganMs`) for a new write: the cluster time, or later if a master has rejected a write as
   * too old to deduplicate. Any value is safe, but one that is too high causes retries: once a partition drops this
   * node's session, it rejects other nodes' writes that began earlier. So an unreliable cluster time is ignored.
   */
  #beganMs(nowMs: number): number {
    const { time } = this.#node
    if (time.isKnown) this.#beganOffsetMs = Math.max(this.#beganOffsetMs, time.timeMs(nowMs) - nowMs)
    return Math.min(TIME_MS_MAX, Math.max(1, Math.floor(nowMs + this.#beganOffsetMs)))
  }

  /** The partition to which this node's map assigns a hash bucket, or undefined if this node has no cluster map yet. */
  #partitionAt(bucket: Bucket): PartitionId | undefined {
    const { map } = this.#node.cluster
    return map === undefined ? undefined : partitionAt(map, bucket).id
  }

  /**
   * Routes waiting requests, and fails those whose deadline has passed. Called once per turn, before waiting writes go
   * into the logs.
   * @param due the requests from `batches.take` that are to be sent by themselves
   */
  route(due: readonly ClientRequest[], nowMs: number): void {
    this.#nowMs = nowMs
    this.#rerouted = false
    if (!this.hasWork && this.#idle.length === 0) return
    this.hasWork = true
    this.#deadlines.expire(nowMs, (request) => {
      if (this.busy.renew(request, nowMs)) this.#deadlines.add(request)
      else this.#abort(request, 'the deadline passed')
    })
    this.#resend(nowMs)
    for (const request of due) this.#idle.push(request)
    const waiting = this.#unrouted.take(nowMs)
    if (this.#idle.length === 0 && waiting.length === 0) {
      this.hasWork = !this.#deadlines.isEmpty || this.#unrouted.count + this.batches.waitingCount > 0
      return
    }
    for (const request of waiting) this.#dropIfLeft(request, !request.isHeldBack)
    const idle = waiting.length === 0 ? this.#idle : [...waiting, ...this.#idle]
    this.#idle = []
    for (const request of idle) {
      if (request.stage !== 'idle' || this.#dropIfInvalidated(request)) continue
      if (request.programBatch !== undefined && !this.#pruneBatch(request, request.programBatch)) continue
      if (request.retryAtMs <= nowMs && this.#tryRoute(request, nowMs)) continue
      if (this.#hasWaitEnded(request, nowMs)) this.#abort(request, 'the wait ended')
      else this.#unrouted.add(request, nowMs)
    }
  }

  /**
   * Whether a blocking command's request gives up looking for a master. A pop that may be in a log does not, because
   * its element would be lost.
   */
  #hasWaitEnded(request: ClientRequest, nowMs: number): boolean {
    const { waitEndMs = Infinity } = request
    if (nowMs < waitEndMs || (request.isWrite && request.uncertain)) return false
    return nowMs >= waitEndMs + ELECTION_GRACE_MS || !this.#view.locations.hasRunningMajority(request.partition)
  }

  /**
   * Aborts a request that is still waiting to be routed, if its client has disconnected (`Requester.hasLeft`). A
   * request that is recent and has not failed yet is kept.
   * @param hasFailed whether no master was found for the request, or an attempt to send it got no response
   */
  #dropIfLeft(request: ClientRequest, hasFailed: boolean): void {
    if (request.programBatch !== undefined && request.stage === 'idle')
      for (const member of request.programBatch.members) this.#dropIfLeft(member, hasFailed)
    if (request.stage !== 'idle' || request.requester?.hasLeft?.() !== true) return
    if (hasFailed || request.isOld) this.#abort(request, 'the client closed its connection')
  }

  /** Checks a request's client against the current map, and fails the request if its credential is no longer valid. */
  #dropIfInvalidated(request: ClientRequest): boolean {
    const detail = request.requester?.invalidation?.()
    request.epoch = this.#node.cluster.epoch
    if (detail === undefined) return false
    const mayHaveWritten = request.isWrite && (request.batchedIn ?? request).uncertain
    this.#finish(request, {
      kind: 'failed',
      detail: mayHaveWritten
        ? { code: 'write_unknown', reason: "the client's permissions were invalidated while the write was in flight" }
        : detail
    })
    return true
  }

  /**
   * Passes a request to a replica on this node or to another node.
   * @returns false if no replica can be tried now and the request has to wait
   */
  #tryRoute(request: ClientRequest, nowMs: number): boolean {
    request.partition = this.#partitionAt(request.bucket) ?? request.partition
    request.isHeldBack = false
    request.tracer?.onAttempt()
    const target = chooseTarget(request, this.#view, nowMs)
    if (target === undefined) return false
    if (typeof target === 'string') return this.#forward(request, target, nowMs)
    request.stage = 'local'
    if (request.write !== undefined) target.write(request)
    else if (mayBeStale(request)) target.reads.serveLocal(request, nowMs)
    else {
      request.readMaster = target.replica.master
      target.reads.add(request)
    }
    return true
  }

  /**
   * Forwards a client's request to another node.
   * @returns false if the request has to wait because too many bytes are in flight to the peer
   */
  #forward(request: ClientRequest, peer: PeerId, nowMs: number): boolean {
    if (!this.#forwarded.admits(request, peer)) {
      request.isHeldBack = true
      request.lastReason = 'other large values were still being sent to the master'
      return false
    }
    request.stage = 'forwarded'
    request.attempts++
    request.wasSent = this.#node.transport.isConnected(peer)
    this.#forwarded.add(request, this.nextId(), peer, nowMs)
    const message = this.#messageFor(request, nowMs)
    request.channel = this.#node.outbox.kv(peer, {
      kind: 'request',
      request: request.tracer === undefined ? message : { ...message, isTraced: true }
    })
    return true
  }

  /**
   * Builds the message that forwards a request to another node. The object literals repeat the common fields, because
   * V8 takes 4 µs to copy a shared object with `...` and add fields to the copy.
   */
  #messageFor(request: ClientRequest, nowMs: number): KvRequestMessage {
    const { id, partition, deadlineMs, key, bucket, query, write, consistency, sequence, client } = request
    const { epoch } = this.#node.cluster
    const timeoutMs = Math.max(1, Math.ceil(deadlineMs - nowMs))
    if (query !== undefined) return { id, partition, epoch, timeoutMs, op: 'query', bucket, query, consistency }
    if (write === undefined) return { id, partition, epoch, timeoutMs, op: 'get', key, consistency }
    const message = {
      id,
      partition,
      epoch,
      timeoutMs,
      op: 'write',
      generation: this.generation,
      floor: this.floor,
      command: createCommand(sequence, write, request.beganMs),
      isBatched: request.isBatched
    } as const
    return client === undefined ? message : { ...message, client }
  }

  #resend(nowMs: number): void {
    this.#forwarded.forEachOverdue(nowMs, (request) => {
      this.#abandon(request, 'no response arrived in time')
    })
    if (nowMs < this.#checkAtMs) return
    this.#checkAtMs = nowMs + CHECK_EVERY_MS
    for (const request of this.#forwarded.all()) {
      if (this.#forwarded.waitsAtFormerMaster(request)) this.#abandon(request, 'the partition has another master now')
    }
    this.#forwarded.inquire(nowMs)
    if (nowMs < this.#spreadAtMs) return
    this.#spreadAtMs = nowMs + SPREAD_AGAIN_MS
    this.#readHints.clear()
  }

  #hintsOf({ isSpread }: ClientRequest): Map<PartitionId, PeerId> {
    return isSpread ? this.#readHints : this.#hints
  }

  /**
   * Handles a peer's reply to an inquiry about forwarded requests that have had no response. `ids` are those that are
   * not pending at the peer, so the request or its response was lost. They are routed again.
   */
  inquiryReply(from: PeerId, channel: RequestChannel, ids: readonly number[], nowMs: number): void {
    for (const request of this.#forwarded.takeReply(from, channel, ids, nowMs))
      this.#abandon(request, 'the request or its response was lost')
  }

  /**
   * Stops waiting for the response to a forwarded request, and routes the request again. Whether the abandoned attempt
   * took effect is unknown.
   */
  #abandon(request: ClientRequest, reason: string): void {
    this.#forwarded.delete(request)
    if (!request.isWrite) this.#forwarded.cancel(request) // a write's retry finds the result in its session
    request.uncertain = true
    this.#retry(request, reason)
  }

  #retry(request: ClientRequest, reason: string, retryAtMs = 0): void {
    request.tracer?.onHopEnded(request, reason)
    request.stage = 'idle'
    request.lastReason = reason
    request.retryAtMs = retryAtMs
    this.#dropIfLeft(request, request.uncertain)
    if (retryAtMs > this.#nowMs) {
      this.#unrouted.add(request, this.#nowMs)
      return
    }
    this.#rerouted = true
    this.#idle.push(request)
  }

  /** Handles a peer's response to a forwarded request. */
  response(from: PeerId, response: KvResponseMessage): void {
    const request = this.#forwarded.get(response.id)
    // The request was completed in the meantime, or was never sent to this peer.
    if (request === undefined || request.target !== from || !matchesRequest(response, request)) return
    this.#forwarded.delete(request)
    if (response.kind !== 'failed') remember(this.#hintsOf(request), request.partition, from)
    if (request.tracer !== undefined) request.tracer.remote = response.trace
    this.onSettled(request, response)
  }

  /** Handles the result that a replica, on this or another node, has returned for a client's request. */
  onSettled(request: ClientRequest, result: RequestResult): void {
    if (request.stage === 'done') return
    if (result.kind === 'failed') this.#onRejected(request, result)
    else if (request.isWrite || !this.#dropIfInvalidated(request)) this.#finish(request, toResponse(result, request))
  }

  #onRejected(request: ClientRequest, result: RequestResult & { kind: 'failed' }): void {
    const { code, reason, master } = result
    if (code === 'not_master' && master !== undefined) request.needsMaster = true
    if (result.forgottenMs !== undefined && request.beganMs !== undefined)
      return this.#onSessionForgotten(request, result.forgottenMs, reason)
    const { delayMs, hint, mayHaveWritten, failure, describe } = RETRY_RULES[code]
    const named = hint === 'follow' && master !== undefined ? this.#node.cluster.peerOf(master) : undefined
    if (named !== undefined && named !== request.target && named !== this.self) {
      remember(this.#hintsOf(request), request.partition, named)
      request.attempts = 0
      const shouldPause = ++request.redirects % REDIRECTS_AT_ONCE_MAX === 0
      return this.#retry(request, reason, shouldPause ? this.#nowMs + delayMs : 0)
    }
    if (hint !== undefined) this.#hintsOf(request).delete(request.partition)
    if (mayHaveWritten && request.write !== undefined) request.uncertain = true
    const detail = failure?.(request, reason, this.#view)
    if (detail !== undefined) this.#finish(request, { kind: 'failed', detail })
    else this.#retry(request, describe?.(reason) ?? reason, this.#nowMs + delayMs)
  }

  /**
   * Handles a write so old that the master may have dropped the session that tells whether it was applied. Fails the
   * write with `write_unknown` if an attempt may have reached a Raft log; otherwise retries it with a new start time.
   */
  #onSessionForgotten(request: ClientRequest, forgottenMs: number, reason: string): void {
    const masterMs = forgottenMs + sessionKeptMsOf(this.#node.options.tuning)
    this.#beganOffsetMs = Math.max(this.#beganOffsetMs, masterMs - this.#nowMs)
    if (request.uncertain) return this.#finish(request, { kind: 'failed', detail: { code: 'write_unknown', reason } })
    request.beganMs = this.#beganMs(this.#nowMs)
    this.#retry(request, reason)
  }

  /**
   * This node's own replica has applied a write of one of this node's clients. The result is the same as the one that
   * the master would send.
   */
  applied(result: AppliedCommand): void {
    const request = this.#writes.find(result.sequence)
    if (
      request === undefined ||
      request.stage === 'done' ||
      result.result.kind === 'misrouted' ||
      !matchesRequest({ kind: 'result', result: result.result }, request)
    )
      return
    // A traced request waits for the master's response, because only that contains the trace.
    if (request.tracer !== undefined && request.stage === 'forwarded') return
    this.#finish(request, toResponse({ kind: 'result', result: result.result }, request))
  }

  /** A connection was lost: requests that were sent over it are routed again. */
  onDisconnected(peer: PeerId): void {
    for (const [partition, each] of this.#hints) if (each === peer) this.#hints.delete(partition)
    for (const request of this.#forwarded.all()) {
      if (request.target === peer) this.#abandon(request, 'the connection to the replica was lost')
    }
  }

  /** A peer has connected. The requests that the transport had queued for it now count as sent. */
  onConnected(peer: PeerId): void {
    for (const request of this.#forwarded.all()) if (request.target === peer) request.wasSent = true
  }

  /** A dial failed, so the requests that waited for this connection were never sent. */
  onDialFailed(peer: PeerId): void {
    for (const request of this.#forwarded.all()) {
      if (request.target !== peer || request.wasSent) continue
      this.#forwarded.delete(request)
      this.#retry(request, 'the replica cannot be reached', this.#nowMs + RETRY_DELAY_MS)
    }
  }

  #abort(request: ClientRequest, cause: string): void {
    const { partition, lastReason: reason, stage, uncertain } = request.batchedIn ?? request
    if (request.stage === 'forwarded') this.#forwarded.cancel(request)
    if (!request.isWrite) {
      const detail: KvErrorDetail =
        request.stage === 'idle' ? this.#withoutQuorum(partition, reason) : { code: 'read_timeout', reason: cause }
      this.#finish(request, { kind: 'failed', detail })
    } else if (uncertain || stage !== 'idle') {
      // The outcome is unknown even if the peer is still being dialled: the transport has queued the request, and may
      // send it later.
      this.#finish(request, {
        kind: 'failed',
        detail: { code: 'write_unknown', reason: `${cause} while the write was being replicated` }
      })
    } else {
      this.#finish(request, { kind: 'failed', detail: this.#withoutQuorum(partition, reason) })
    }
  }

  #withoutQuorum(partition: PartitionId, reason: string): KvErrorDetail {
    const absent = this.#view.locations.absentNamesOf(partition)
    return {
      code: 'no_quorum',
      partition: this.#view.locations.positionOf(partition),
      reason: absent.length === 0 ? reason : `${reason}, and ${absent.join(', ')} cannot be reached`
    }
  }

  #finish(request: ClientRequest, response: GatewayResponse): void {
    if (request.stage === 'forwarded') this.#forwarded.delete(request)
    request.tracer?.onFinished(request, response.kind === 'failed' ? response.detail.code : undefined)
    request.stage = 'done'
    this.batches.finish(request, this.#node.turn.nowMs)
    this.#deadlines.remove(request)
    if (request.write !== undefined) this.#writes.close(request.sequence)
    this.admission.release(request, response.kind === 'failed')
    request.callback(response)
  }
}

/**
 * Sets the peer to which a partition's requests are routed. Entries of partitions that were merged away are never
 * deleted one by one, so the whole map is cleared when it grows too large.
 */
function remember(peers: Map<PartitionId, PeerId>, partition: PartitionId, peer: PeerId): void {
  if (peers.size >= 2 * PARTITION_COUNT_MAX && !peers.has(partition)) peers.clear()
  peers.set(partition, peer)
}
