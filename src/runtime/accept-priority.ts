/**
 * One turn waits for new connections for at most this many ms, plus one pass of the event loop. Far below a heartbeat's
 * interval.
 */
const WAIT_MS_MAX = 10
/**
 * Turns are postponed for new connections by at most `BUDGET_MS` in each `PERIOD_MS`, so that a flood of connections
 * barely slows down connected clients.
 */
const [BUDGET_MS, PERIOD_MS] = [100, 1000]

/**
 * Decides whether to postpone a turn of the main loop while connections are being accepted. Node.js 20 accepts only one
 * connection per port in each iteration of its event loop. With a turn in every iteration, the last of 64 clients that
 * connect to a busy node would wait for 64 turns. Iterations without a turn are short.
 */
export class ConnectionAcceptPrioritizer {
  readonly #acceptedCount: () => number
  readonly #nowMs: () => number
  #seenCount = 0
  /** When the pending turn was first postponed. Undefined if it has not been. */
  #sinceMs: number | undefined
  #periodEndMs = -Infinity
  #leftMs = 0

  /** @param acceptedCount how many connections have been accepted so far */
  constructor(acceptedCount: () => number, nowMs: () => number) {
    this.#acceptedCount = acceptedCount
    this.#nowMs = nowMs
  }

  /**
   * To be called once in each event loop iteration in which a turn is due.
   * @returns whether to postpone the turn to the next iteration
   */
  postponesTurn(): boolean {
    const count = this.#acceptedCount()
    const hasAccepted = count !== this.#seenCount
    if (!hasAccepted && this.#sinceMs === undefined) return false
    this.#seenCount = count
    const nowMs = this.#nowMs()
    if (nowMs >= this.#periodEndMs) [this.#periodEndMs, this.#leftMs] = [nowMs + PERIOD_MS, BUDGET_MS]
    const waitedMs = nowMs - (this.#sinceMs ??= nowMs)
    if (hasAccepted && waitedMs < Math.min(WAIT_MS_MAX, this.#leftMs)) return true
    this.#leftMs -= waitedMs
    this.#sinceMs = undefined
    return false
  }
}
