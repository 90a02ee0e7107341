/** Maximum number of applied indexes that are remembered for one partition. */
const STATES_MAX = 16_384
/** Each time this many new applied indexes have been recorded, the states of old indexes are dropped. */
const PRUNE_EVERY = 1024

/** A replica's state at one applied index. */
export interface ReplicaStateDigest {
  readonly node: string
  readonly appliedTerm: number
  /** Hash of all keys and values, independent of their order. */
  readonly dataHash: number
  /**
   * Hash of all sessions (the records that deduplicate writes), or of the cluster map if this partition replicates the
   * map.
   */
  readonly recordHash: number
  /** Hash of the replica's buckets (hash slots) and the number of keys in each. */
  readonly sliceHash: number
  readonly revision: number
  readonly keyCount: number
}

/**
 * For each applied index, the first state that any replica has stored. The states of all other replicas at this index
 * must be equal to it.
 */
export class AppliedStateRegistry {
  readonly #byApplied = new Map<number, ReplicaStateDigest>()
  #sincePrune = 0

  get size(): number {
    return this.#byApplied.size
  }

  /**
   * Records the digest of a replica's state at the log index `applied`. All replicas must have the same state there.
   * @returns how the state differs from the first one recorded at this index, or undefined if it does not
   */
  record(applied: number, state: ReplicaStateDigest): string | undefined {
    const first = this.#byApplied.get(applied)
    if (first === undefined) {
      this.#byApplied.set(applied, state)
      this.#sincePrune++
      return undefined
    }
    if (
      first.dataHash === state.dataHash &&
      first.recordHash === state.recordHash &&
      first.sliceHash === state.sliceHash &&
      first.revision === state.revision &&
      first.keyCount === state.keyCount &&
      first.appliedTerm === state.appliedTerm
    )
      return undefined
    const what = [
      first.dataHash === state.dataHash ? '' : 'other data',
      first.recordHash === state.recordHash ? '' : 'other sessions',
      first.sliceHash === state.sliceHash ? '' : 'other buckets or key counts of buckets',
      first.revision === state.revision ? '' : `revision ${state.revision} instead of ${first.revision}`,
      first.keyCount === state.keyCount ? '' : `${state.keyCount} keys instead of ${first.keyCount}`,
      first.appliedTerm === state.appliedTerm ? '' : `applied term ${state.appliedTerm} instead of ${first.appliedTerm}`
    ]
    return `at applied index ${applied} it differs from ${first.node}: ${what.filter((each) => each !== '').join(', ')}`
  }

  get isPruneDue(): boolean {
    return this.#sincePrune >= PRUNE_EVERY
  }

  /** Drops the states below the index `applied`, which all replicas have reached. */
  prune(applied: number): void {
    this.#sincePrune = 0
    let surplus = this.#byApplied.size - STATES_MAX
    for (const each of this.#byApplied.keys()) {
      if (each < applied || surplus > 0) this.#byApplied.delete(each)
      surplus--
    }
  }
}
