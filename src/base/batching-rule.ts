/**
 * The share of the clients that a batch waits for, and of a batch's responses after which it counts as finished. It is
 * below 1 because some requests are slow, and some clients send no further one.
 */
const MOST = 0.9

export interface BatchingOptions {
  /** Requests wait only if there are at least this many clients. With fewer, waiting costs more than a batch saves. */
  readonly clientCountMin: number
  /** This many waiting requests are sent at once. */
  readonly batchSizeMax: number
  /** How long the clients of a finished batch get to send their next requests, in ms. */
  readonly returnMsMax: number
}

/**
 * Decides when waiting requests are sent as one batch. The caller keeps the requests.
 *
 * Clients that get their responses together tend to send their next requests together. So the rule estimates the number
 * of clients: those that wait, and those of the newest batch that have not returned yet. The next batch is due once 90 %
 * of them wait, or once the others have had `returnMsMax` to return and no request is arriving any more.
 */
export class BatchingRule {
  readonly #options: BatchingOptions
  #waitingCount = 0
  /** When the first of the waiting requests arrived, unless that was long after the newest batch had finished. */
  #sinceMs = -Infinity
  #deadlineMs = Infinity
  #batch = 0
  #batchSize = 0
  #inFlightCount = 0
  /** The clients of the newest batch that have their response, and have not sent another request. */
  #returningCount = 0
  /** When the newest batch got its latest response, once most have arrived. Infinity until then. */
  #finishedAtMs = Infinity
  /** Whether a request has arrived or finished since the last call of `isDue`. */
  #hasProgress = false

  constructor(options: BatchingOptions) {
    this.#options = options
  }

  /** The number of the newest batch, from 1. */
  get batch(): number {
    return this.#batch
  }

  /** How many requests of the newest batch have no response yet. */
  get inFlightCount(): number {
    return this.#inFlightCount
  }

  /** When `isDue` must be called again, or Infinity if no request waits. A time in the past means in the next turn. */
  get nextDeadlineMs(): number {
    if (this.#waitingCount === 0) return Infinity
    return Math.min(this.#deadlineMs, this.#returnEndsMs)
  }

  /** The time counts from the first client that returns, because a busy client process delays all its requests alike. */
  get #returnEndsMs(): number {
    return Math.max(this.#finishedAtMs, this.#sinceMs) + this.#options.returnMsMax
  }

  /** Sets the number of waiting requests. The first of them waits for at most `waitMsMax`. */
  setWaiting(count: number, waitMsMax: number, nowMs: number): void {
    if (this.#waitingCount === 0) {
      this.#sinceMs = nowMs < this.#finishedAtMs + waitMsMax ? nowMs : -Infinity
      this.#deadlineMs = nowMs + waitMsMax
    }
    if (count > this.#waitingCount) {
      this.#returningCount = Math.max(0, this.#returningCount - (count - this.#waitingCount))
      this.#hasProgress = true
    }
    this.#waitingCount = count
  }

  /** Whether requests wait, and should be sent now. To be called once in every turn. */
  isDue(nowMs: number): boolean {
    const hasProgress = this.#hasProgress
    this.#hasProgress = false
    const count = this.#waitingCount
    if (count === 0) return false
    const { clientCountMin, batchSizeMax } = this.#options
    const clientCount = count + this.#inFlightCount + this.#returningCount
    if (clientCount < clientCountMin || count >= Math.min(MOST * clientCount, batchSizeMax)) return true
    return nowMs >= this.#deadlineMs || (!hasProgress && nowMs >= this.#returnEndsMs)
  }

  /** Starts a batch of all waiting requests. The clients of earlier batches no longer count. */
  begin(): void {
    this.#batch++
    this.#batchSize = this.#inFlightCount = this.#waitingCount
    this.#waitingCount = this.#returningCount = 0
    this.#finishedAtMs = Infinity
  }

  /** Stops waiting for one client of the newest batch, because its next request has gone another way. */
  leave(): void {
    this.#returningCount = Math.max(0, this.#returningCount - 1)
  }

  /** Counts the responses to `count` requests of the newest batch. */
  finish(count: number, nowMs: number): void {
    this.#inFlightCount -= count
    this.#returningCount += count
    this.#hasProgress = true
    if (this.#batchSize - this.#inFlightCount >= MOST * this.#batchSize) this.#finishedAtMs = nowMs
  }
}
