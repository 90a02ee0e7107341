/**
 * How long a reported problem counts (is assumed to still exist), in ms. After that, the failed operation is tried
 * again, because only a trial can show whether the problem has ended.
 */
const COUNTS_MS = 60_000
/**
 * Each time a problem is found again, it counts for twice as long, up to this maximum. Retries are costly: while the
 * problem lasts, each one starts copying a replica and cannot finish.
 */
const COUNTS_MS_MAX = 3_600_000

interface Setback<Subject> {
  readonly subject: Subject
  readonly reportedMs: number
  /** The problem counts for this many ms after the report. */
  readonly forMs: number
}

/**
 * Tracks problems that masters (Raft leaders) report, such as a broken link between two nodes. Such a problem can end
 * without anyone noticing.
 */
export class Setbacks<Subject> {
  readonly #isSame: (one: Subject, other: Subject) => boolean
  readonly #noticedAfterMs: number
  #known: ReadonlyArray<Setback<Subject>> = []
  #nowMs = -Infinity

  /** @param noticedAfterMs how long a problem has to last before a master reports it, in ms */
  constructor(isSame: (one: Subject, other: Subject) => boolean, noticedAfterMs: number) {
    this.#isSame = isSame
    this.#noticedAfterMs = noticedAfterMs
  }

  report(subject: Subject, nowMs: number): void {
    const known = this.#known.find((each) => this.#isSame(each.subject, subject))
    const isFoundAgain = known !== undefined && nowMs - known.reportedMs >= known.forMs
    const forMs = isFoundAgain ? Math.min(COUNTS_MS_MAX, 2 * known.forMs) : (known?.forMs ?? COUNTS_MS)
    this.#known = [...this.#known.filter((each) => each !== known), { subject, reportedMs: nowMs, forMs }]
  }

  /**
   * Drops old problems. A problem that no longer counts is kept for some time: if a master reports it again in that
   * time, it probably never ended.
   */
  tick(nowMs: number): void {
    this.#nowMs = nowMs
    if (this.#known.length > 0)
      this.#known = this.#known.filter(({ reportedMs, forMs }) => nowMs - reportedMs < 2 * forMs + this.#noticedAfterMs)
  }

  /** A problem has probably ended. It does not count until it is reported again. */
  ended(subject: Subject): void {
    this.#known = this.#known.map((each) =>
      this.#isSame(each.subject, subject)
        ? { ...each, reportedMs: Math.min(each.reportedMs, this.#nowMs - each.forMs) }
        : each
    )
  }

  /** The problems that count now. */
  get current(): readonly Subject[] {
    return this.#known.length === 0
      ? []
      : this.#known.filter(({ reportedMs, forMs }) => this.#nowMs - reportedMs < forMs).map(({ subject }) => subject)
  }
}
