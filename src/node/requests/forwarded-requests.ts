import type { PeerId } from '../../base/index.js'
import { channelLimits } from '../../ports/index.js'
import type { TransportReader } from '../../ports/index.js'
import { SMALL_VALUE_BYTES_MAX } from '../connections/outbox.js'
import type { ClientRequest } from './client-request.js'

/** If a forwarded request gets no answer for this many ms, it is sent again: its frame may have been dropped on the way. */
const RESEND_AFTER_MS = 1000
/** A read without an answer is checked at intervals of this many ms. So the second check is the first one that can send it again. */
const READ_CHECK_MS = RESEND_AFTER_MS / 2
/** A scan may wait for other scans and for the disk. So each attempt waits this many ms longer than the one before, and is not repeated in vain. */
const SCAN_PATIENCE_MS = 1000
/** The most bytes that can arrive before an answer with a large value is complete: its sender's queue, and the frame that was being sent. */
const AHEAD_BYTES_MAX = channelLimits.values.queueBytesMax + channelLimits.values.frameBytesMax
/**
 * The assumed speed of a slow link (512 kbit/s). Before a request is sent again, it waits `RESEND_AFTER_MS` plus the time that such a link needs for
 * the values of all unanswered requests to its receiver. On a slow link, a request that is sent again too early only makes the queue longer, until
 * every answer is late.
 */
const RESEND_BYTES_PER_MS = 64
/**
 * Back-pressure: a large write waits at this node while this many bytes of values are already in flight to its master (Raft leader). Of those bytes,
 * up to 256 KiB are on the wire, and the rest is in the transport's queue. A higher limit gives more throughput if masters are slow to commit. With a
 * lower limit, a write that times out is more likely to be still unsent, and thus known to have had no effect.
 */
const BYTES_MAX = 2 * 1024 * 1024
/**
 * The map of requests is replaced by a copy after this many requests, or later if it is large. Once V8 has moved a Map to the old generation, each
 * hash table that the Map discards keeps its entries alive until the next full garbage collection. A new Map is in the young generation again.
 */
const COPY_AFTER_REQUESTS = 64

/** A transaction with a `get` counts as a read here. If it is sent again, its results come from the session, which keeps no large values. */
const fetchesValues = ({ write }: ClientRequest): boolean => write === undefined || (write.op === 'transaction' && write.transaction.operations.some(({ op }) => op === 'get'))

/** The requests that this node has sent to other nodes and that have no answer yet, by the id of the message. */
export class ForwardedRequests {
  /** In the order in which they were sent. */
  #requests = new Map<number, ClientRequest>()
  #addedSinceCopy = 0
  /** The total size of the values in these requests, for each receiver that has any. */
  readonly #bytes = new Map<PeerId, number>()
  readonly #transport: Pick<TransportReader, 'arrivedValueBytes'>

  constructor (transport: Pick<TransportReader, 'arrivedValueBytes'>) {
    this.#transport = transport
  }

  get size (): number {
    return this.#requests.size
  }

  get (id: number): ClientRequest | undefined {
    return this.#requests.get(id)
  }

  /** A copy of the list, so that requests may be removed while the caller goes through it. */
  all (): ClientRequest[] {
    return [...this.#requests.values()]
  }

  /** Whether a request may be sent to the peer now. If not, it has to wait until other large writes have been answered. */
  admits ({ bytes }: ClientRequest, peer: PeerId): boolean {
    return bytes <= SMALL_VALUE_BYTES_MAX || (this.#bytes.get(peer) ?? 0) < BYTES_MAX
  }

  /** Adds a request that is sent to `peer` now, under the message id `id`. */
  add (request: ClientRequest, id: number, peer: PeerId, nowMs: number): void {
    const bytes = (this.#bytes.get(peer) ?? 0) + request.bytes
    if (request.bytes > 0) this.#bytes.set(peer, bytes)
    request.id = id
    request.target = peer
    request.sentAtMs = nowMs
    request.resendAtMs = nowMs + (fetchesValues(request) ? READ_CHECK_MS : RESEND_AFTER_MS) + Math.floor(bytes / RESEND_BYTES_PER_MS)
    if (request.query?.kind === 'scan') request.resendAtMs += request.attempts * SCAN_PATIENCE_MS
    request.arrived = undefined
    this.#requests.set(id, request)
    if (++this.#addedSinceCopy < COPY_AFTER_REQUESTS + 4 * this.#requests.size) return
    this.#requests = new Map(this.#requests)
    this.#addedSinceCopy = 0
  }

  /** Removes a request, if it is among the forwarded ones. */
  delete ({ id, target, bytes }: ClientRequest): void {
    if (!this.#requests.delete(id) || target === undefined || bytes === 0) return
    const leftBytes = (this.#bytes.get(target) ?? 0) - bytes
    if (leftBytes > 0) this.#bytes.set(target, leftBytes)
    else this.#bytes.delete(target)
  }

  /** Calls `resend` for each request whose answer is overdue. `resend` has to remove the request, and must not add one. */
  forEachOverdue (nowMs: number, resend: (request: ClientRequest) => void): void {
    for (const request of this.#requests.values()) {
      if (request.sentAtMs > nowMs - READ_CHECK_MS) break
      if (request.resendAtMs > nowMs) continue
      if (fetchesValues(request) && this.#checkArrivals(request)) request.resendAtMs = nowMs + READ_CHECK_MS
      else resend(request)
    }
  }

  /**
   * The size of a read's answer is not known in advance. If the read were sent again while its value is arriving, that value would be ignored, and
   * the next one would have to wait behind it. So a read waits as long as large values keep arriving from its receiver, and its own may be among them.
   * @returns whether the read should go on waiting
   */
  #checkArrivals (request: ClientRequest): boolean {
    const { target, arrived } = request
    const bytes = target === undefined ? 0 : this.#transport.arrivedValueBytes(target)
    request.arrived = { firstBytes: arrived?.firstBytes ?? bytes, lastBytes: bytes }
    return arrived === undefined || (bytes > arrived.lastBytes && bytes - arrived.firstBytes <= AHEAD_BYTES_MAX)
  }
}
