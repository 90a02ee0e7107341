import { assert } from '../../base/index.js'
import type { Bucket, PeerId } from '../../base/index.js'
import { transactionBucket, writeBucket } from '../../core/kv/index.js'
import { bucketOf } from '../../core/placement/index.js'
import { isReadOnly } from '../../../protocols/kv/index.js'
import type { HeldQuery, KvRequestMessage, KvResponseMessage, PlaceQuery } from '../../../protocols/kv/index.js'
import type { Turn } from '../../ports/index.js'
import type { Cluster } from '../cluster/cluster.js'
import type { Outbox } from '../connections/outbox.js'
import type { RequestLimits } from '../connections/request-limits.js'
import type { Gateway } from './gateway.js'
import { RelayedWrites } from './relayed-writes.js'
import { traceOf } from './request-tracer.js'
import { WaitingIds } from './waiting-ids.js'
import type { ReplicaSet } from '../replicas/replica-set.js'
import { failed, NO_KEY } from '../replicas/pending-request.js'
import type { PendingRead, RequestResult, PendingWrite } from '../replicas/pending-request.js'

/** The parts of the node that `ReceivedRequests` needs. */
export interface ReceivedRequestsParts {
  readonly cluster: Cluster
  readonly replicas: ReplicaSet
  readonly gateway: Gateway
  /** The keys of the numeric cursors that this node has made. `NumberedPlaces` implements it. */
  readonly places: { keyOf(query: PlaceQuery): Uint8Array | undefined }
  /** The snapshots that this node holds for backups. `HeldSnapshots` implements it. */
  readonly held: { answer(query: HeldQuery, settle: (result: RequestResult) => void): void }
  readonly outbox: Outbox
  readonly turn: Turn
  /**
   * Limits how often misrouted requests make this node send its cluster map. This rate limiter is separate, so that
   * misrouted requests do not use up a peer's allowance for other requests.
   */
  readonly mapComparisons: RequestLimits
}

/** Answers the requests that other nodes forward to the replicas on this node. */
export class ReceivedRequests {
  readonly #parts: ReceivedRequestsParts
  readonly requestsMax: number
  readonly #relayed: RelayedWrites
  readonly #waiting = new WaitingIds()

  /** @param requestsMax how many forwarded requests may wait at once; further ones are refused */
  constructor(parts: ReceivedRequestsParts, requestsMax: number) {
    this.#parts = parts
    this.requestsMax = requestsMax
    this.#relayed = new RelayedWrites(parts.outbox, parts.gateway)
  }

  /**
   * Handles the response to a write that this node relayed to a partition's master (Raft leader).
   * @returns false for any other response
   */
  answered(from: PeerId, response: KvResponseMessage): boolean {
    return this.#relayed.answered(from, response)
  }

  /**
   * Gives up on relayed writes that the master has not answered in time. If `master` is given, that peer can no longer
   * be reached, and all writes that were relayed to it are given up too.
   */
  giveUp(nowMs: number, master?: PeerId): void {
    this.#relayed.giveUp(nowMs, master)
  }

  /** Number of forwarded requests that have no answer yet. */
  get waiting(): number {
    return this.#waiting.count
  }

  /**
   * Tells a peer which of these requests do not wait here. Their answers may be on either stream, so such a reply
   * follows them on both.
   */
  inquiry(from: PeerId, ids: readonly number[]): void {
    const reply = { kind: 'inquiry-reply', ids: this.#waiting.absent(from, ids) } as const
    this.#parts.outbox.kv(from, reply, 'kv')
    if (reply.ids.length > 0) this.#parts.outbox.kv(from, reply, 'values')
  }

  request(from: PeerId, request: KvRequestMessage, nowMs: number): void {
    const { id } = request
    const slot = this.#waiting.add(from, id)
    let isSettled = false
    const settle = (result: RequestResult): void => {
      assert(!isSettled, 'a forwarded request is answered once')
      isSettled = true
      this.#waiting.remove(slot)
      this.#parts.outbox.kv(from, {
        kind: 'response',
        response: request.isTraced === true ? this.#traced(request, result, nowMs) : toResponse(id, result)
      })
    }
    if (this.waiting > this.requestsMax) {
      settle(failed('overloaded', `${this.waiting} forwarded requests are waiting`))
      return
    }
    if (request.op === 'query' && request.query.kind === 'place') {
      settle({ kind: 'query', result: { kind: 'place', after: this.#parts.places.keyOf(request.query) }, ageMsMax: 0 })
      return
    }
    if (request.op === 'query' && request.query.kind === 'held') return this.#parts.held.answer(request.query, settle)
    const bucket = requestBucket(request)
    if (bucket === undefined) {
      settle(failed('misrouted', 'no partition takes this transaction'))
      return
    }
    const queue = this.#parts.replicas.queueAt(bucket)
    if (queue === undefined) {
      // One of the two nodes has an old map.
      if (this.#parts.mapComparisons.allows(from, nowMs)) this.#parts.cluster.compare(from, request.epoch)
      settle(failed('misrouted', 'this node holds no replica of the partition'))
      return
    }
    const deadlineMs = nowMs + request.timeoutMs
    if (request.op === 'write') {
      if (this.#parts.turn.isStopping && !queue.replica.isMaster) {
        settle(failed('stopping', 'this node is stopping', queue.replica.master))
        return
      }
      const { generation, floor, command, epoch, client, origin = from } = request
      // A non-member could forge a write in another node's name and give it a high generation (the count of that node's
      // process starts). The partition would then reject that node's real writes, because their generation is lower.
      if (origin !== from && !this.#parts.cluster.isMember(from)) {
        settle(failed('misrouted', 'only members may pass on the writes of other nodes'))
        return
      }
      // A sender that cannot reach the master asks this node to relay the write there. It asks by putting its own id in
      // `request.origin`, instead of leaving that field unset.
      if (request.origin === from && !queue.replica.isMaster && queue.replica.master !== undefined) {
        const master = this.#parts.cluster.peerOf(queue.replica.master)
        if (master !== undefined) {
          this.#relayed.relay(request, master, deadlineMs, settle)
          return
        }
      }
      const work: PendingWrite = {
        bucket,
        peer: origin,
        generation,
        sequence: command.sequence,
        floor,
        operation: command.write,
        epoch,
        client,
        deadlineMs,
        settle
      }
      queue.write(work)
      return
    }
    const work: PendingRead =
      request.op === 'get'
        ? { bucket, key: request.key, query: undefined, deadlineMs, settle }
        : { bucket, key: NO_KEY, query: request.query, deadlineMs, settle }
    if (request.consistency === 'local') queue.readLocal(work, nowMs)
    else if (queue.sendsReadsToMaster(nowMs))
      settle(failed('not_master', 'this replica does not keep up', queue.replica.master))
    else queue.read(work)
  }

  /** The response with its trace. The result of a relayed write already has that of the master. */
  #traced(request: KvRequestMessage, result: RequestResult, arrivedMs: number): KvResponseMessage {
    const response = toResponse(request.id, result)
    const bucket = requestBucket(request)
    const replica = bucket === undefined ? undefined : this.#parts.replicas.queueAt(bucket)?.replica
    if (replica === undefined || response.trace !== undefined) return response
    return { ...response, trace: traceOf(replica, request.op === 'write', this.#parts.turn.nowMs - arrivedMs) }
  }
}

/**
 * The bucket that a request is about. Undefined for a transaction that no correct node sends: its keys lie apart, or it
 * is a query but writes.
 */
function requestBucket(request: KvRequestMessage): Bucket | undefined {
  if (request.op === 'get') return bucketOf(request.key)
  if (request.op === 'write') return writeBucket(request.command.write, bucketOf)
  const { query } = request
  if (query.kind === 'scan' || query.kind === 'count') return query.buckets.first
  if (query.kind !== 'transaction') return request.bucket
  return isReadOnly(query.transaction) ? transactionBucket(query.transaction, bucketOf) : undefined
}

function toResponse(id: number, result: RequestResult): KvResponseMessage {
  return { id, ...result }
}
