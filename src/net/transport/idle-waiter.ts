/** What `EventLoopIdleWaiter` needs from the event loop. */
export interface Loop {
  nowMs(): number
  /** Calls `call` in the next turn of the event loop, after that turn's I/O was handled. */
  nextTurn(call: () => void): void
}

/**
 * A turn of the event loop that takes at most this many ms counts as empty (measured here: an empty turn takes 0.02
 * ms).
 */
const EMPTY_TURN_MS = 0.2
/**
 * The longest time that background work waits for an idle turn of the event loop, in ms. This is a trade-off for a node
 * that is always busy: a higher value protects its clients better from background work, and a lower value lets it send
 * snapshots faster.
 */
const WAIT_MS_MAX = 10

/**
 * Delays background work until the node is idle. After each turn of the event loop that had almost no work, one waiting
 * caller continues. So under load, clients are served first. On an idle node, the delay is only two such turns.
 */
export class EventLoopIdleWaiter {
  readonly #loop: Loop
  readonly #waiting: Array<() => void> = []
  /** The time at which the first waiting caller continues, even if the event loop has not been idle by then. */
  #untilMs = Infinity
  /** The start time of the event loop turn whose duration is being measured, to see whether the node is idle. */
  #turnMs = NaN

  constructor(loop: Loop = { nowMs: () => performance.now(), nextTurn: setImmediate }) {
    this.#loop = loop
  }

  /**
   * Resolves after a turn of the event loop that had almost no work, or after `WAIT_MS_MAX` at the latest. Callers are
   * served one at a time: each one's wait begins once all earlier callers have continued.
   */
  async wait(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve)
      if (this.#waiting.length > 1) return
      this.#untilMs = this.#loop.nowMs() + WAIT_MS_MAX
      // Do not measure the current turn of the event loop. It may have begun long ago and may already have handled its
      // I/O, so it could look idle although it was not.
      this.#turnMs = NaN
      this.#loop.nextTurn(this.#check)
    })
  }

  readonly #check = (): void => {
    const nowMs = this.#loop.nowMs()
    if (nowMs - this.#turnMs <= EMPTY_TURN_MS || nowMs >= this.#untilMs) {
      this.#untilMs = nowMs + WAIT_MS_MAX
      this.#waiting.shift()?.()
    }
    this.#turnMs = nowMs
    if (this.#waiting.length > 0) this.#loop.nextTurn(this.#check)
  }
}
