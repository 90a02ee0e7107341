import { BatchingRule } from './batching-rule.ts'
import { QueueingEstimate } from './queueing-estimate.ts'

const CLIENT_COUNT_MIN = 4
/**
 * A new request is held back while the previous batch of requests is in flight, but for at most this multiple of the
 * cluster's estimated mean queueing delay.
 */
const QUEUEING_FACTOR = 3
/** The longest that a request waits for its batch to be routed, in ms, however loaded the cluster is. */
export const BATCH_WAIT_MS_MAX = 150

export interface BatchedRequest {
  /**
   * Set by `RoutingBatcher`: `batch` is the number of the request's batch, from 1, and `batchedAtMs` is when the batch
   * was routed.
   */
  batch: number
  batchedAtMs: number
}

/**
 * Batches requests across their destinations (`src/node/store/requests/DESIGN.md`, "Batching across partitions"). New requests
 * wait while the previous batch is in flight, and are then routed at once, so that they share frames and fsyncs.
 */
export class RoutingBatcher<Request extends BatchedRequest> {
  readonly #returnMsMax: number
  readonly #queueing = new QueueingEstimate(BATCH_WAIT_MS_MAX / QUEUEING_FACTOR)
  readonly #rule: BatchingRule
  #waiting: Request[] = []

  /** See `BatchingOptions`. While the cluster has no queueing delay, `returnMsMax` also limits the whole wait. */
  constructor(returnMsMax: number, batchSizeMax: number) {
    this.#returnMsMax = returnMsMax
    this.#rule = new BatchingRule({ clientCountMin: CLIENT_COUNT_MIN, batchSizeMax, returnMsMax })
  }

  get waitingCount(): number {
    return this.#waiting.length
  }

  /** When `take` must be called again (`BatchingRule.nextDeadlineMs`). */
  get nextDeadlineMs(): number {
    return this.#rule.nextDeadlineMs
  }

  /** @param waitFactor the request may wait for this multiple of `returnMsMax`, even if there is no queueing delay */
  add(request: Request, nowMs: number, waitFactor = 1): void {
    const waitMsMax = Math.max(waitFactor * this.#returnMsMax, QUEUEING_FACTOR * this.#queueing.meanMs)
    this.#rule.setWaiting(this.#waiting.push(request), waitMsMax, nowMs)
  }

  /** See `BatchingRule.leave`. */
  leave(): void {
    this.#rule.leave()
  }

  /** To be called when a request that `take` has returned gets its response from a partition or a node. */
  finish(request: Request, destination: unknown, nowMs: number): void {
    this.#queueing.add(destination, nowMs - request.batchedAtMs, nowMs)
    if (request.batch === this.#rule.batch) this.#rule.finish(1, nowMs)
  }

  /** Moves the waiting requests to `due`, the requests to route now, if their batch is due. Called in every turn. */
  take(due: Request[], nowMs: number): void {
    if (!this.#rule.isDue(nowMs)) return
    this.#rule.begin()
    for (const request of this.#waiting) {
      request.batch = this.#rule.batch
      request.batchedAtMs = nowMs
      due.push(request)
    }
    this.#waiting = []
  }
}
