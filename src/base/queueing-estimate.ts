const SAMPLE_WEIGHT = 1 / 128
/** Each destination's lowest latency is measured anew after this many ms, because a master may have moved. */
const BASE_LIFETIME_MS = 10_000

/**
 * Estimates how much of a request's latency is spent queueing for CPU or disk: the part above the lowest latency seen
 * for its destination. So the network's round-trip time does not count (Brakmo and Peterson, "TCP Vegas", 1995).
 */
export class QueueingEstimate {
  readonly #baseMs = new Map<unknown, number>()
  readonly #sampleMsMax: number
  #resetAtMs = -Infinity
  #meanMs = 0

  /** @param sampleMsMax caps each latency sample, in ms, so that a failover does not dominate the average */
  constructor(sampleMsMax: number) {
    this.#sampleMsMax = sampleMsMax
  }

  get meanMs(): number {
    return this.#meanMs
  }

  add(destination: unknown, latencyMs: number, nowMs: number): void {
    if (nowMs >= this.#resetAtMs) {
      this.#baseMs.clear()
      this.#resetAtMs = nowMs + BASE_LIFETIME_MS
    }
    const baseMs = this.#baseMs.get(destination) ?? Infinity
    if (latencyMs < baseMs) this.#baseMs.set(destination, latencyMs)
    else this.#meanMs += SAMPLE_WEIGHT * (Math.min(latencyMs - baseMs, this.#sampleMsMax) - this.#meanMs)
  }
}
