import type { PartitionId, PeerId } from '../../../base/index.ts'
import { channelLimits } from '../../../ports/index.ts'
import { INQUIRY_ID_COUNT_MAX, returnsValue } from '../../../../protocols/kv/index.ts'
import { SMALL_VALUE_BYTES_MAX } from '../../cluster/index.ts'
import type { RequestChannel } from '../../cluster/index.ts'
import type { StoreContext } from '../context.ts'
import type { BusyPartitionTracker } from './busy-partition-tracker.ts'
import type { ClientRequest } from './client-request.ts'

/**
 * After this many ms without a response, this node inquires whether a forwarded request is still pending at its
 * receiver. With a lower value, losses are found sooner, and busy nodes get more inquiries.
 */
const INQUIRE_AFTER_MS = 400
/**
 * The interval in ms at which this node queries peers whether its long-pending requests are still there. These
 * inquiries are repeated, because they and their replies can be dropped like any frame.
 */
const INQUIRE_EVERY_MS = 200
/**
 * A peer counts as silent if it has replied to no inquiry about pending requests for this many ms. That is more than
 * twice `INQUIRE_EVERY_MS`.
 */
const SILENT_AFTER_MS = 500
/** A request that was forwarded to another node may be resent if it has had no response for this many ms. */
export const RESEND_AFTER_MS = 1000
/**
 * If a forwarded request's response is overdue but the request is not resent yet, it is checked again after this many
 * ms.
 */
const STAY_MS = 100
/**
 * The interval in ms at which a forwarded read without a response is checked. The first check only notes how many bytes
 * have arrived from the peer, so the second is the first that can resend the read.
 */
const READ_CHECK_MS = RESEND_AFTER_MS / 2
/**
 * The most bytes of large values that can arrive from a peer before a given response is complete: the peer's whole send
 * queue, plus the frame that it was sending.
 */
const AHEAD_BYTES_MAX = channelLimits.values.queueBytesMax + channelLimits.values.frameBytesMax
/**
 * The assumed speed of a slow link (512 kbit/s). Before a request is sent again, it waits `RESEND_AFTER_MS` plus the
 * time that such a link needs for the values of all pending requests to its receiver. On a slow link, a request that is
 * sent again too early only makes the queue longer, until every response is late.
 */
const RESEND_BYTES_PER_MS = 64
/**
 * Back-pressure: a large write waits at this node while this many bytes of values are already in flight to its master.
 * In-flight bytes beyond the transport's flow control window wait in the transport's send queue. A higher limit gives
 * more throughput if masters are slow to commit. With a lower limit, a write that times out is more likely to be still
 * unsent, and thus known to have had no effect.
 */
export const BYTES_MAX = 2 * 1024 * 1024
/**
 * The map of requests is replaced by a copy after this many requests, or later if it is large. Once V8 has moved a Map
 * to the old generation, each hash table that the Map discards keeps its entries alive until the next full garbage
 * collection. A new Map is in the young generation again.
 */
const COPY_AFTER_REQUESTS = 64

/**
 * Whether a request's response may carry large values, so that the request follows the retry rules for reads. Besides
 * reads, this is true for Redis commands (`program`) and for transactions with a `get`. Resending such a transaction
 * too early is harmful: the retry gets the result that was stored for deduplication, which omits large values.
 */
const fetchesValues = ({ write, isWait }: ClientRequest): boolean =>
  write === undefined
    ? !isWait
    : write.op === 'program' ||
      write.op === 'coordinate' ||
      write.op === 'two_phase' ||
      (write.op === 'transaction' && write.transaction.operations.some(returnsValue))

/** Tells which nodes have a partition's replicas. `ReplicaDirectory` implements this interface. */
export interface ReplicaLocations {
  /** The peers that may have a replica, preferred master first, without this node. */
  peersOf(partition: PartitionId): readonly PeerId[]
  /** Names of the members that have a replica of the partition, and that cannot be reached. */
  absentNamesOf(partition: PartitionId): readonly string[]
  /** Whether most of the partition's replicas are on running nodes, so that they can elect a master. */
  hasRunningMajority(partition: PartitionId): boolean
  /** The number by which users know a partition. After a split or a merge, it differs from the id. */
  positionOf(partition: PartitionId): number
}

/**
 * The requests that this node has sent to other nodes and that have no response yet, by message id (`DESIGN.md`,
 * "Retries").
 */
export class ForwardedRequestTracker {
  /** The forwarded requests by message id, in the order in which they were sent. */
  #requests = new Map<number, ClientRequest>()
  #addedSinceCopy = 0
  /**
   * For each peer with forwarded requests in flight: the total size of the values in those requests. Peers with a total
   * of 0 have no entry.
   */
  readonly #bytes = new Map<PeerId, number>()
  /**
   * When each peer last replied to a query whether forwarded requests are still pending there. Silent peers are
   * removed.
   */
  readonly #repliedMs = new Map<PeerId, number>()
  #inquireAtMs = 0
  readonly #node: StoreContext
  readonly #locations: ReplicaLocations
  readonly #busy: BusyPartitionTracker

  constructor(node: StoreContext, locations: ReplicaLocations, busy: BusyPartitionTracker) {
    this.#busy = busy
    this.#node = node
    this.#locations = locations
  }

  get size(): number {
    return this.#requests.size
  }

  get(id: number): ClientRequest | undefined {
    return this.#requests.get(id)
  }

  /** A copy of the list of forwarded requests, so that the caller may remove requests while it iterates. */
  all(): ClientRequest[] {
    return [...this.#requests.values()]
  }

  /**
   * Whether a request may be sent to the peer now. If not, it has to wait until other large writes have completed.
   * Blocks may wait long at their master, so they may use only half of `BYTES_MAX`.
   */
  admits({ bytes, write }: ClientRequest, peer: PeerId): boolean {
    if (write?.op === 'two_phase') return true // the values in flight may be waiting for its lock
    if (write?.op === 'block') return (this.#bytes.get(peer) ?? 0) < BYTES_MAX / 2
    return bytes <= SMALL_VALUE_BYTES_MAX || (this.#bytes.get(peer) ?? 0) < BYTES_MAX
  }

  /** Adds a request that is sent to `peer` now, under the message id `id`. */
  add(request: ClientRequest, id: number, peer: PeerId, nowMs: number): void {
    const bytes = (this.#bytes.get(peer) ?? 0) + request.bytes
    if (request.bytes > 0) this.#bytes.set(peer, bytes)
    request.id = id
    request.target = peer
    request.sentAtMs = nowMs
    request.resendAtMs =
      nowMs + (fetchesValues(request) ? READ_CHECK_MS : RESEND_AFTER_MS) + Math.floor(bytes / RESEND_BYTES_PER_MS)
    request.arrived = undefined
    request.absentOn = undefined
    this.#requests.set(id, request)
    if (++this.#addedSinceCopy < COPY_AFTER_REQUESTS + 4 * this.#requests.size) return
    this.#requests = new Map(this.#requests)
    this.#addedSinceCopy = 0
  }

  /** Removes a request, if it is among the forwarded ones. */
  delete({ id, target, bytes }: ClientRequest): void {
    if (!this.#requests.delete(id) || target === undefined || bytes === 0) return
    const leftBytes = (this.#bytes.get(target) ?? 0) - bytes
    if (leftBytes > 0) this.#bytes.set(target, leftBytes)
    else this.#bytes.delete(target)
  }

  /** Tells the receiver of a program that this node no longer waits for its response. */
  cancel({ id, target, channel, isProgram }: ClientRequest): void {
    if (isProgram && target !== undefined && this.#node.cluster.isAccepted(target))
      this.#node.outbox.kv(target, { kind: 'inquiry', ids: [], cancelledIds: [id] }, channel)
  }

  /**
   * For forwarded requests that have been pending for a long time, queries the receiving nodes whether they still have
   * them. To be called at least every `INQUIRE_EVERY_MS`.
   */
  inquire(nowMs: number): void {
    for (const [peer, repliedMs] of this.#repliedMs)
      if (nowMs - repliedMs >= SILENT_AFTER_MS) this.#repliedMs.delete(peer)
    if (nowMs < this.#inquireAtMs) return
    const idsByPeer = new Map<PeerId, Record<RequestChannel, number[]>>()
    for (const { id, target, channel, sentAtMs } of this.#requests.values()) {
      if (nowMs - sentAtMs < INQUIRE_AFTER_MS) break
      if (target === undefined || !this.#node.cluster.isAccepted(target)) continue
      const ids = idsByPeer.get(target) ?? { kv: [], values: [] }
      ids[channel].push(id)
      idsByPeer.set(target, ids)
    }
    if (idsByPeer.size > 0) this.#inquireAtMs = nowMs + INQUIRE_EVERY_MS
    for (const [peer, ids] of idsByPeer) {
      for (const channel of ['kv', 'values'] as const) {
        while (ids[channel].length > 0) {
          const some = ids[channel].splice(0, INQUIRY_ID_COUNT_MAX)
          const cancelledIds = some.filter((id) => this.#requests.get(id)!.isCancelled)
          this.#node.outbox.kv(peer, { kind: 'inquiry', ids: some, cancelledIds }, channel)
        }
      }
    }
  }

  /**
   * Handles a peer's reply that the requests `ids` are not pending there. Their responses may still be in flight, so a
   * request counts as lost only once this reply has arrived on every stream that could carry its response.
   * @returns the lost requests, which the caller has to remove
   */
  takeReply(from: PeerId, channel: RequestChannel, ids: readonly number[], nowMs: number): ReadonlySet<ClientRequest> {
    this.#repliedMs.set(from, nowMs)
    const lost = new Set<ClientRequest>()
    for (const id of ids) {
      const request = this.#requests.get(id)
      if (request?.target !== from) continue
      request.absentOn ??= channel
      if (fetchesValues(request) ? request.absentOn !== channel : channel === 'kv') lost.add(request)
    }
    return lost
  }

  /**
   * Whether the node to which the request was forwarded is no longer the master, as far as this node's own replica
   * knows. The former master may have stopped, and would then never respond.
   */
  waitsAtFormerMaster(request: ClientRequest): boolean {
    const master = this.#masterOf(request)
    return master !== undefined && master !== request.target
  }

  #masterOf({ bucket }: ClientRequest): PeerId | undefined {
    const master = this.#node.replicas.queueAt(bucket)?.replica.master
    return master === undefined ? undefined : this.#node.cluster.peerOf(master)
  }

  /**
   * Calls `resend` for each overdue request that another attempt could help. `resend` has to remove the request, and
   * must not add one.
   */
  forEachOverdue(nowMs: number, resend: (request: ClientRequest) => void): void {
    for (const request of this.#requests.values()) {
      if (request.sentAtMs > nowMs - READ_CHECK_MS) break
      if (request.resendAtMs > nowMs) continue
      if (fetchesValues(request) && this.#checkArrivals(request)) request.resendAtMs = nowMs + READ_CHECK_MS
      else if (this.#stays(request)) request.resendAtMs = nowMs + STAY_MS
      else resend(request)
    }
  }

  /**
   * Whether an overdue request should keep waiting instead of being resent. That is so if a retry would go to the same
   * node: this node periodically checks which of its requests that node still has, and so would notice a lost request
   * anyway.
   */
  #stays(request: ClientRequest): boolean {
    const { target, write, bucket, partition, consistency } = request
    const { cluster, replicas, health } = this.#node
    if (target === undefined || !cluster.isAccepted(target)) return false
    // A responsive peer that keeps a write or blocking command pending must be the master, so resending would not help.
    if ((write !== undefined || request.isWait) && this.#repliedMs.has(target)) return true
    // A scan or a program may just be slow. Its receiver rejects it if its replica falls behind.
    const member = request.query?.kind === 'scan' || request.isProgram ? cluster.memberOf(target) : undefined
    if (member !== undefined && this.#repliedMs.has(target) && !health.isHanging(member)) return true
    // A read-only program may be running in the master's worker thread, where a retry would run a second time.
    if (request.query?.kind === 'program' && this.#busy.isBusy(partition, this.#node.turn.nowMs)) return true
    const replica = replicas.queueAt(bucket)?.replica
    if (replica !== undefined)
      return replica.serves && replica.group.isMember && consistency !== 'local' && this.#masterOf(request) === target
    return this.#locations.peersOf(partition).every((peer) => peer === target)
  }

  /**
   * Checks whether the response to a forwarded read may still be arriving. A response's size is not known in advance.
   * If the read were resent while its value is arriving, that value would be ignored, and the second response would
   * have to wait behind it. So a read waits as long as large values keep arriving from the peer and its own value may
   * be among them.
   * @returns whether the read should keep waiting
   */
  #checkArrivals(request: ClientRequest): boolean {
    const { target, arrived } = request
    const bytes = target === undefined ? 0 : this.#node.transport.arrivedValueBytes(target)
    request.arrived = { firstBytes: arrived?.firstBytes ?? bytes, lastBytes: bytes }
    return arrived === undefined || (bytes > arrived.lastBytes && bytes - arrived.firstBytes <= AHEAD_BYTES_MAX)
  }
}
