/**
 * The terms of a log's entries after a known position, as runs of entries with the same term. Terms never fall along a
 * log, so a few runs describe a log of any length. An entry's index and term identify the entry and all entries before
 * it (log matching).
 */
export class RunLengthTermLog {
  #base: number
  #baseTerm: number
  #last: number
  /**
   * For each run of consecutive entries with the same term, the index of its first entry, in ascending order. `#terms`
   * has the runs' terms.
   */
  #firsts: number[] = []
  #terms: number[] = []

  constructor(base = 0, baseTerm = 0) {
    this.#base = base
    this.#baseTerm = baseTerm
    this.#last = base
  }

  /** The index just before the first known entry. Entries up to this index are not tracked. */
  get base(): number {
    return this.#base
  }

  get baseTerm(): number {
    return this.#baseTerm
  }

  /** The index of the last entry, or `base` if there are no entries. */
  get last(): number {
    return this.#last
  }

  get lastTerm(): number {
    return this.#terms[this.#terms.length - 1] ?? this.#baseTerm
  }

  /** The term at an index; -1 if it is not known or there is no such entry. */
  termAt(index: number): number {
    if (index > this.#last || index < this.#base) return -1
    const run = this.#runOf(index)
    return run < 0 ? this.#baseTerm : this.#terms[run]!
  }

  /**
   * The index of the last entry that has the same term as the entry `index`. If `index` equals `base`, returns `base`.
   */
  runEnd(index: number): number {
    const run = this.#runOf(index)
    return run < 0 ? this.#base : (this.#firsts[run + 1] ?? this.#last + 1) - 1
  }

  /**
   * The position in `#firsts` of the run of equal terms that contains the entry `index`. Searches from the end, because
   * most lookups are for recent entries.
   */
  #runOf(index: number): number {
    let run = this.#firsts.length - 1
    while (run >= 0 && this.#firsts[run]! > index) run--
    return run
  }

  /** Adds entries after the last one, up to `last`, all of `term`. */
  extend(last: number, term: number): void {
    if (last <= this.#last) return
    if (this.#terms.length === 0 || this.#terms[this.#terms.length - 1] !== term) {
      this.#firsts.push(this.#last + 1)
      this.#terms.push(term)
    }
    this.#last = last
  }

  /**
   * Appends the entries of `other` whose index is above `this.last`. If that would leave a gap
   * (`other.base > this.last`), this log is first emptied and restarts at `other.base`.
   */
  extendBy(other: RunLengthTermLog, upTo = other.last): void {
    const end = Math.min(upTo, other.last)
    if (other.base > this.#last) this.reset(other.base, other.baseTerm)
    while (this.#last < end) {
      const next = this.#last + 1
      this.extend(Math.min(other.runEnd(next), end), other.termAt(next))
    }
  }

  /** Drops `from` and everything after it. */
  truncate(from: number): void {
    if (from > this.#last) return
    while (this.#firsts.length > 0 && this.#firsts[this.#firsts.length - 1]! >= from) {
      this.#firsts.pop()
      this.#terms.pop()
    }
    this.#last = Math.max(this.#base, from - 1)
  }

  /** Drops the entries up to and including the index `to`, which becomes the new `base`. */
  compact(to: number): void {
    if (to <= this.#base) return
    const term = this.termAt(Math.min(to, this.#last))
    let drop = 0
    while (drop < this.#firsts.length && (this.#firsts[drop + 1] ?? this.#last + 1) - 1 <= to) drop++
    this.#firsts.splice(0, drop)
    this.#terms.splice(0, drop)
    if (this.#firsts.length > 0 && this.#firsts[0]! <= to) this.#firsts[0] = to + 1
    this.#base = to
    this.#baseTerm = term
    if (this.#last < to) this.#last = to
  }

  reset(base: number, baseTerm: number): void {
    this.#base = base
    this.#baseTerm = baseTerm
    this.#last = base
    this.#firsts = []
    this.#terms = []
  }

  clone(): RunLengthTermLog {
    const copy = new RunLengthTermLog(this.#base, this.#baseTerm)
    copy.#last = this.#last
    copy.#firsts = [...this.#firsts]
    copy.#terms = [...this.#terms]
    return copy
  }
}

/** The first index between `from` and `to` at which the two logs have different entries; -1 if there is none. */
export function firstDifference(left: RunLengthTermLog, right: RunLengthTermLog, from: number, to: number): number {
  let index = Math.max(from, left.base, right.base)
  const end = Math.min(to, left.last, right.last)
  while (index <= end) {
    if (left.termAt(index) !== right.termAt(index)) return index
    index = Math.max(index, Math.min(left.runEnd(index), right.runEnd(index))) + 1
  }
  return -1
}
