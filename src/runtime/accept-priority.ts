/** A turn is postponed for at most this many ms, plus one pass of the event loop: far less than a heartbeat. */
const WAIT_MS_MAX = 10
/** Turns wait for at most `BUDGET_MS` in each `PERIOD_MS`, so a flood of connections barely slows connected clients. */
const [BUDGET_MS, PERIOD_MS] = [100, 1000]

/**
 * Decides whether to postpone a node's turn while connections are being accepted. Node.js accepts
 * only one connection per port in each iteration of its event loop. If each of those also ran a turn, the last of 64
 * clients that connect to a busy node would wait for 64 turns. Without a turn, an event loop iteration is short.
 */
export class ConnectionAcceptPrioritizer {
  readonly #acceptedCount: () => number
  readonly #nowMs: () => number
  #seenCount = 0
  /** Since when the pending turn is postponed, if it is. */
  #sinceMs: number | undefined
  #periodEndMs = -Infinity
  #leftMs = 0

  /** @param acceptedCount how many connections have been accepted so far */
  constructor(acceptedCount: () => number, nowMs: () => number) {
    this.#acceptedCount = acceptedCount
    this.#nowMs = nowMs
  }

  /** Whether the turn should wait for the event loop's next iteration. To be called once in each in which it is due. */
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
