/** All amounts are in tokens. */
export interface TokenBucketOptions {
  readonly perSecond: number
  /** The bucket's capacity. A new bucket is full. */
  readonly burst: number
  /** How far the balance may go below zero. Spending beyond that is not counted. Default: no limit. */
  readonly debtMax?: number
}

/**
 * Limits a rate. The balance may go negative, so an amount that exceeds the burst, or is known only afterwards, is
 * allowed and delays later ones. Times are in ms, by any one monotonic clock.
 */
export class TokenBucket {
  readonly perSecond: number
  readonly #burst: number
  readonly #debtMax: number
  #tokens: number
  #atMs = -Infinity

  constructor({ perSecond, burst, debtMax = Infinity }: TokenBucketOptions) {
    this.perSecond = perSecond
    this.#burst = burst
    this.#debtMax = debtMax
    this.#tokens = burst
  }

  /** Seconds until the bucket holds this many tokens. 0 or less if it does. */
  waitSeconds(tokens: number, nowMs: number): number {
    return (tokens - this.#refill(nowMs)) / this.perSecond
  }

  isFull(nowMs: number): boolean {
    return this.#refill(nowMs) === this.#burst
  }

  spend(tokens: number, nowMs: number): void {
    this.#tokens = Math.max(this.#refill(nowMs) - tokens, -this.#debtMax)
  }

  #refill(nowMs: number): number {
    if (nowMs > this.#atMs) {
      this.#tokens = Math.min(this.#tokens + ((nowMs - this.#atMs) / 1000) * this.perSecond, this.#burst)
      this.#atMs = nowMs
    }
    return this.#tokens
  }
}
