/**
 * Maximum number of entries that are remembered for one partition. If there are more, the oldest are dropped and no
 * longer compared.
 */
const ENTRIES_MAX = 65_536
/** After this many new indexes, entries that all replicas have compacted are dropped. */
const PRUNE_EVERY = 1024

/** A Raft log entry as it was first seen. Entries with the same index but different terms are linked through `next`. */
interface Entry {
  readonly term: number
  readonly hash: number
  /** Term of the preceding entry; -1 if that entry was not seen. */
  previousTerm: number
  next: Entry | undefined
}

/**
 * All entries of one partition that were ever on a disk or in a message: entries with the same index and term must have
 * the same bytes.
 */
export class LogEntryRegistry {
  readonly #byIndex = new Map<number, Entry>()
  #lowest = 1
  #highest = 0
  #prunedAt = 0

  get size(): number {
    return this.#byIndex.size
  }

  /**
   * Records a log entry, and compares it with the first entry that was seen with this index and term.
   * @param previousTerm the term of the preceding entry, or -1 if it is not known
   * @returns how the two entries differ, or undefined if they do not
   */
  record(index: number, term: number, previousTerm: number, hash: number): string | undefined {
    const first = this.#byIndex.get(index)
    for (let entry = first; entry !== undefined; entry = entry.next) {
      if (entry.term !== term) continue
      if (entry.hash !== hash) return `entry ${index} of term ${term} has other bytes than elsewhere`
      if (previousTerm === -1) return undefined
      if (entry.previousTerm === -1) entry.previousTerm = previousTerm
      if (entry.previousTerm === previousTerm) return undefined
      return `entry ${index} of term ${term} follows an entry of term ${previousTerm}, but elsewhere one of term ${entry.previousTerm}`
    }
    if (index >= this.#lowest) this.#byIndex.set(index, { term, hash, previousTerm, next: first })
    if (index > this.#highest) this.#highest = index
    return undefined
  }

  /** Whether enough log entries have been added since the last `prune` to call it again. */
  get isPruneDue(): boolean {
    return this.#highest - this.#prunedAt >= PRUNE_EVERY
  }

  /** Drops entries up to `index`, which all replicas have compacted. */
  prune(index: number): void {
    this.#prunedAt = this.#highest
    const upTo = Math.max(index, this.#highest - ENTRIES_MAX)
    if (upTo - this.#lowest > this.#byIndex.size) {
      for (const each of this.#byIndex.keys()) if (each <= upTo) this.#byIndex.delete(each)
    } else {
      for (let each = this.#lowest; each <= upTo; each++) this.#byIndex.delete(each)
    }
    this.#lowest = Math.max(this.#lowest, upTo + 1)
  }
}
