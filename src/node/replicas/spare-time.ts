/** The clients' rate of requests is averaged over about this many ms. */
const AVERAGE_MS = 500
/** At this many requests a second, clients count as using all the time. A write that comes alone takes about 4 ms. */
const FULL_PER_SECOND = 250
/** Bulk work always gets this share of the time, so that it ends. */
const SHARE_MIN = 1 / 3
/**
 * A request may have to wait for all steps under way. So these have this many keys together at `FULL_PER_SECOND`, which
 * a replica applies in some 4 ms, and more in proportion as requests get rarer.
 */
const BUSY_KEY_COUNT = 256
const QUIET_KEY_COUNT = 65_536
/** The longest rest after a step, in ms. */
const REST_MS_MAX = 400
/** A step counts as over after this many ms, so that a partition without a quorum does not hold up the others. */
const STEP_MS_MAX = 1000

interface Step {
  readonly keyCount: number
  readonly beganMs: number
  readonly isOver: () => boolean
}

/**
 * Shares the time that clients leave among the bulk work of this node's masters. That work is done in steps, usually of
 * one log entry. The more requests clients make, the fewer keys the steps under way may have, and the longer all bulk
 * work rests after each. A rest is a multiple of the time that the step took, so the share holds on any hardware.
 * Times are monotonic, in ms. Work that has to wait asks again in a later turn.
 */
export class SpareTime {
  /** Raised for each client's write that a replica applies here, and each read of keys that one answers. */
  requestCount = 0
  #perSecond = 0
  #atMs = -Infinity
  #steps: Step[] = []
  #restsUntilMs = -Infinity

  /** How many keys all steps under way may have together. */
  get keyCountMax(): number {
    const count = Math.floor((BUSY_KEY_COUNT * FULL_PER_SECOND) / this.#perSecond)
    return Math.min(QUIET_KEY_COUNT, Math.max(BUSY_KEY_COUNT, count))
  }

  /**
   * How many keys a step may have that begins now, or 0 if it has to wait. Work that cannot be divided may take more,
   * and is followed by a longer rest.
   */
  freeKeyCount(nowMs: number): number {
    this.tick(nowMs)
    if (nowMs < this.#restsUntilMs) return 0
    return Math.max(0, this.keyCountMax - this.#steps.reduce((sum, { keyCount }) => sum + keyCount, 0))
  }

  /** Counts a step until `isOver`, which usually means that its entry is applied. */
  begin(keyCount: number, nowMs: number, isOver: () => boolean): void {
    this.#steps.push({ keyCount, beganMs: nowMs, isOver })
  }

  /** To be called several times a second. */
  tick(nowMs: number): void {
    const passedMs = Math.max(0, nowMs - this.#atMs)
    this.#perSecond =
      this.#perSecond * Math.max(0, 1 - passedMs / AVERAGE_MS) +
      (1000 * this.requestCount) / Math.max(AVERAGE_MS, passedMs)
    this.requestCount = 0
    this.#atMs = nowMs
    if (this.#steps.length === 0) return
    const share = Math.max(SHARE_MIN, 1 - this.#perSecond / FULL_PER_SECOND)
    this.#steps = this.#steps.filter(({ beganMs, isOver }) => {
      if (nowMs < beganMs + STEP_MS_MAX && !isOver()) return true
      // Whole ms, so that nothing rests on a node that is nearly quiet.
      const restMs = Math.floor(Math.min(REST_MS_MAX, (nowMs - beganMs) * (1 / share - 1)))
      this.#restsUntilMs = Math.max(this.#restsUntilMs, nowMs + restMs)
      return false
    })
  }
}
