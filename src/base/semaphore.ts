/** Whether `weight` may be acquired while `held` is already held. */
export type SemaphoreRule = (held: number, weight: number) => boolean

export interface Waiter {
  /** Called once the waiter's weight has been acquired. It may re-enter the semaphore. */
  resume(): void
}

/**
 * A weighted semaphore with a FIFO queue of waiters, for resources such as bytes. The limit is a predicate, because
 * some limits change, and some may be exceeded in special cases.
 */
export class Semaphore {
  readonly #fits: SemaphoreRule
  readonly #waiting: Array<{ readonly waiter: Waiter; readonly weight: number }> = []
  #held = 0
  #isWaking = false

  constructor(fits: SemaphoreRule) {
    this.#fits = fits
  }

  get held(): number {
    return this.#held
  }

  get waitingCount(): number {
    return this.#waiting.length
  }

  /** Whether the semaphore's limit (`SemaphoreRule`) allows acquiring `weight` now. Ignores the queue of waiters. */
  fits(weight: number): boolean {
    return this.#fits(this.#held, weight)
  }

  /** Acquires `weight` immediately, even beyond the limit. It is held until `release`. */
  take(weight: number): void {
    this.#held += weight
  }

  /**
   * Acquires `weight` in FIFO order once the limit allows it, then resumes `waiter`, possibly synchronously.
   * @param weight may be 0: the waiter then acquires nothing, and is only told when to retry its own operation
   */
  acquire(weight: number, waiter: Waiter): void {
    this.#waiting.push({ waiter, weight })
    this.wake()
  }

  /** Ends a wait, without resuming. @returns false if `waiter` was not waiting */
  cancel(waiter: Waiter): boolean {
    const at = this.#waiting.findIndex((each) => each.waiter === waiter)
    if (at === -1) return false
    this.#waiting.splice(at, 1)
    this.wake()
    return true
  }

  release(weight: number): void {
    this.#held -= weight
    this.wake()
  }

  /**
   * Resumes waiters, in FIFO order, while their weights fit. Call this when the limit has risen. It loops instead of
   * recursing, because thousands of waiters may each call `release` as soon as they are resumed.
   */
  wake(): void {
    if (this.#isWaking) return
    this.#isWaking = true
    try {
      for (let next = this.#waiting[0]; next !== undefined && this.fits(next.weight); next = this.#waiting[0]) {
        this.#waiting.shift()
        this.take(next.weight)
        next.waiter.resume()
      }
    } finally {
      this.#isWaking = false
    }
  }
}
