/**
 * The time between two changes of a quota, in which moved replicas free their space. With a lower value, more replicas
 * move than necessary; with a higher one, the disk stays full for longer, and its replicas fall behind.
 */
const ROUND_MS = 60_000

/** Finds out by trial how many replicas fit on a disk that has been full. */
export class DiskQuota {
  /** How many replicas probably fit, or Infinity if none has had to move yet. */
  keptCount = Infinity
  #count = 0
  /** How many replicas move in the next round. It doubles, so that all soon leave a disk that other programs fill. */
  #roundCount = 1
  #nextRoundMs = 0

  /** How many more replicas the disk may get: up to twice as many as are thought to fit, to learn whether more do now. */
  get freeCount(): number {
    return Math.max(1, 2 * this.keptCount) - this.#count
  }

  restartRounds(): void {
    this.#roundCount = 1
  }

  /**
   * @param count the replicas that the member holds or is assigned
   * @param mayEvict whether the disk has been full for so long that replicas should leave it
   */
  update(count: number, isFull: boolean, mayEvict: boolean, nowMs: number): void {
    this.#count = count
    // A full disk above its quota, or a free one within it, does not show that the quota is wrong.
    if (isFull ? count > this.keptCount : count <= this.keptCount) this.#nextRoundMs = nowMs + ROUND_MS
    else if (nowMs < this.#nextRoundMs) return
    else if (!isFull) this.keptCount = count // the new replicas have fitted for a whole round
    else if (count > 0 && mayEvict) {
      this.keptCount = Math.max(0, count - this.#roundCount)
      this.#roundCount *= 2
      this.#nextRoundMs = nowMs + ROUND_MS
    }
  }
}
