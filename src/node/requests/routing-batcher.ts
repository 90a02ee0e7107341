import type { PartitionId } from '../../base/index.js'
import { QueueingEstimate } from './queueing-estimate.js'

/**
 * Requests are batched only if at least this many are in progress. With fewer, the wait costs more than a batch saves.
 */
const CONCURRENCY_MIN = 4
/** A batch of this size is routed at once: its fixed cost is negligible, and large batches should overlap. */
const BATCH_SIZE_MAX = 256
/**
 * The fraction of a batch's responses, or of the expected new requests, that the next batch waits for. It is below 1
 * because some partitions are slow, and some clients send no further request.
 */
const MOST = 0.9
/** A request waits for the previous batch for at most this multiple of the mean queueing time. */
const QUEUEING_FACTOR = 3
/** The longest that a request waits for its batch to be routed, in ms, however loaded the cluster is. */
export const BATCH_WAIT_MS_MAX = 150

export interface BatchedRequest {
  readonly partition: PartitionId
  /**
   * Set by `RoutingBatcher`: `batch` is the number of the request's batch, from 1, and `batchedAtMs` is when the batch
   * was routed.
   */
  batch: number
  batchedAtMs: number
}

/**
 * Batches the requests of a node's clients across all partitions (`DESIGN.md`, "Batching across partitions"). New
 * requests wait while the previous batch is in flight, and are then routed in one turn, so that they share frames and
 * fsyncs on every node.
 */
export class RoutingBatcher<Request extends BatchedRequest> {
  readonly #returnMsMax: number
  readonly #queueing = new QueueingEstimate(BATCH_WAIT_MS_MAX / QUEUEING_FACTOR)
  #waiting: Request[] = []
  #batch = 0
  #batchSize = 0
  #finishedCount = 0
  /** When the fraction `MOST` of the newest batch's requests had finished, or Infinity until then. */
  #finishedAtMs = -Infinity
  /** The highest number of requests that were waiting or unfinished together since the newest batch was routed. */
  #concurrency = 0
  /** Whether a request has arrived or finished since the last call of `take`. */
  #hasProgress = false
  #deadlineMs = Infinity

  /**
   * @param returnMsMax how long to wait for a finished batch's clients to send their next requests. If the cluster has
   * no queueing delay, it also caps a request's total wait
   */
  constructor(returnMsMax: number) {
    this.#returnMsMax = returnMsMax
  }

  get waitingCount(): number {
    return this.#waiting.length
  }

  /** When `take` has to be called at the latest, or Infinity. A time in the past means the next turn. */
  get nextDeadlineMs(): number {
    if (this.#waiting.length === 0) return Infinity
    return Math.min(this.#deadlineMs, this.#finishedAtMs + this.#returnMsMax)
  }

  add(request: Request, nowMs: number): void {
    if (this.#waiting.push(request) === 1) {
      const loadedMs = QUEUEING_FACTOR * this.#queueing.meanMs
      this.#deadlineMs = nowMs + Math.max(this.#returnMsMax, loadedMs)
    }
    this.#concurrency = Math.max(this.#concurrency, this.#waiting.length + this.#batchSize - this.#finishedCount)
    this.#hasProgress = true
  }

  /** To be called when a request that `take` has returned gets its response. */
  finish(request: Request, nowMs: number): void {
    this.#queueing.add(request.partition, nowMs - request.batchedAtMs, nowMs)
    if (request.batch !== this.#batch) return
    this.#hasProgress = true
    if (++this.#finishedCount >= MOST * this.#batchSize) this.#finishedAtMs = nowMs
  }

  /**
   * Moves the waiting requests to `due` as one batch, unless it is worth waiting for more requests. To be called in
   * every turn.
   */
  take(due: Request[], nowMs: number): void {
    const waiting = this.#waiting
    const isHeld = waiting.length === 0 || this.#isWorthWaiting(nowMs)
    this.#hasProgress = false
    if (isHeld) return
    this.#batch++
    for (const request of waiting) {
      request.batch = this.#batch
      request.batchedAtMs = nowMs
      due.push(request)
    }
    this.#waiting = []
    this.#concurrency = this.#batchSize = waiting.length
    this.#finishedCount = 0
    this.#finishedAtMs = Infinity
  }

  #isWorthWaiting(nowMs: number): boolean {
    const count = this.#waiting.length
    if (nowMs >= this.#deadlineMs || count >= BATCH_SIZE_MAX || this.#concurrency < CONCURRENCY_MIN) return false
    if (count >= MOST * this.#concurrency) return false
    return this.#hasProgress || nowMs < this.#finishedAtMs + this.#returnMsMax
  }
}
