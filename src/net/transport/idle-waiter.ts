/** What `EventLoopIdleWaiter` needs from the event loop. */
export interface Loop {
  nowMs(): number
  /** Calls back in the next turn, after that turn's input was handled. */
  nextTurn(call: () => void): void
}

/**
 * A turn of the event loop that takes at most this many ms counts as empty (measured here: an empty turn takes 0.02
 * ms).
 */
const EMPTY_TURN_MS = 0.2
/**
 * The longest wait for an empty turn, in ms. This is a trade-off for a node that is always busy: a higher value
 * protects its clients better from background work, and a lower value lets it send snapshots faster.
 */
const WAIT_MS_MAX = 10

/**
 * Delays background work until the node is idle: after each empty turn of the event loop, one waiting caller continues.
 * So under load, clients are served first. On an idle node, the delay is only two empty turns.
 */
export class EventLoopIdleWaiter {
  readonly #loop: Loop
  readonly #waiting: Array<() => void> = []
  /** The time at which the first waiting caller continues, even if no turn was empty. */
  #untilMs = Infinity
  /** Start of the turn that is being measured. */
  #turnMs = NaN

  constructor(
    loop: Loop = {
      nowMs: () => performance.now(),
      nextTurn: (call) => {
        setImmediate(call)
      }
    }
  ) {
    this.#loop = loop
  }

  /** Resolves after an empty turn, or after `WAIT_MS_MAX`. This wait begins once all earlier callers have continued. */
  async wait(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve)
      if (this.#waiting.length > 1) return
      this.#untilMs = this.#loop.nowMs() + WAIT_MS_MAX
      // The current turn may have begun long ago, and may already have read its input: it does not count as empty.
      this.#turnMs = NaN
      this.#loop.nextTurn(() => {
        this.#check()
      })
    })
  }

  #check(): void {
    const nowMs = this.#loop.nowMs()
    if (nowMs - this.#turnMs <= EMPTY_TURN_MS || nowMs >= this.#untilMs) {
      this.#untilMs = nowMs + WAIT_MS_MAX
      this.#waiting.shift()?.()
    }
    this.#turnMs = nowMs
    if (this.#waiting.length > 0)
      this.#loop.nextTurn(() => {
        this.#check()
      })
  }
}
