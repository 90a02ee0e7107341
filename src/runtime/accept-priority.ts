/**
 * An iteration of the node's main loop is postponed to accept new connections for at most this many ms, plus one pass
 * of the event loop. That is far below the heartbeat interval.
 */
const WAIT_MS_MAX = 10
/**
 * The node postpones its main loop to accept new connections for at most `BUDGET_MS` in each `PERIOD_MS`. So a flood of
 * connections barely slows down connected clients.
 */
const [BUDGET_MS, PERIOD_MS] = [100, 1000]

/**
 * Decides whether to postpone a turn of the node's main loop while connections are being accepted. Node.js accepts
 * only one connection per port in each iteration of its event loop. If each of those also ran a turn, the last of 64
 * clients that connect to a busy node would wait for 64 turns. Without a turn, an event loop iteration is short.
 */
export class ConnectionAcceptPrioritizer {
  readonly #acceptedCount: () => number
  readonly #nowMs: () => number
  #seenCount = 0
  /**
   * When the main loop's pending turn was first postponed in favour of accepting connections. Undefined if it has not
   * been postponed.
   */
  #sinceMs: number | undefined
  #periodEndMs = -Infinity
  #leftMs = 0

  /** @param acceptedCount how many connections have been accepted so far */
  constructor(acceptedCount: () => number, nowMs: () => number) {
    this.#acceptedCount = acceptedCount
    this.#nowMs = nowMs
  }

  /**
   * To be called once in each event loop iteration in which the node's main loop is due to run.
   * @returns whether to postpone that run to the next iteration, so that waiting connections are accepted first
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
