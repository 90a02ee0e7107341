import type { ScrubFinding, ScrubProgress } from '../../protocols/cluster/messages.js'
import type { Failed } from './store-api.js'

/** The integrity of the replicas on one node, as far as its scrubber knows (`src/node/scrub/DESIGN.md`). */
export interface ScrubHealth {
  /** The period of the background scrub in ms, or 0 if it is turned off. */
  readonly intervalMs: number
  /**
   * The time since the least recently scrubbed bucket was read, in ms. A replica that has just arrived counts as read
   * then, so a young cluster has a small age. It is normally a little above `intervalMs` just before a round.
   */
  readonly ageMs: number
  /** The buckets with a replica on this node, and how many of them wait to be read now. */
  readonly bucketCount: number
  readonly dueCount: number
  /** Buckets with damage that is not known to be repaired, also from before a restart. */
  readonly damagedBuckets: readonly number[]
  /**
   * Buckets in which this replica is well-formed, but was outvoted or differs from another one without a majority, or
   * whose records contradict their count.
   */
  readonly differingBuckets: readonly number[]
  /** What is wrong with a record outside the buckets that could not be written again. Absent if there is none. */
  readonly ownDamage?: string
  /** Counted since the process started. */
  readonly counts: ScrubCounts
}

export interface ScrubCounts {
  /** Bytes of keys and values that were read. */
  readonly readBytes: number
  /** How often a bucket of this node was found to differ. */
  readonly differences: number
  /** How often a replica of this node was resynced, because it was outvoted. */
  readonly resyncs: number
  /** Damaged records outside the buckets, such as votes and logs, that were written again or dropped. */
  readonly rewritten: number
}

/** The scrubs and repairs of one node, as `/status` shows them. Counts of events are since the process started. */
export interface IntegrityReport extends ScrubCounts, Pick<ScrubHealth, 'intervalMs' | 'ageMs'> {
  /** Buckets that wait to be read now. */
  readonly dueBuckets: number
  /** Damaged records that were found, those that were replaced by a good copy, and the bytes fetched for that. */
  readonly found: number
  readonly repaired: number
  readonly fetchedBytes: number
  /** Buckets with damage that waits for its repair. */
  readonly damagedBuckets: number
  /** Keys here of which no member has a good copy, and that have not been set or deleted since. */
  readonly lostValues: number
  /** Whether a metadata record (one outside the buckets, such as a vote) is damaged and could not be rewritten. */
  readonly hasOwnDamage: boolean
  readonly differingBuckets: number
}

/** Something that a run of `gokeydb scrub` has found on one member. */
export interface ScrubFindingReport extends Pick<ScrubFinding, 'kind' | 'state' | 'reason'> {
  /**
   * The finding's bucket, and the position of its `partition` in the key space. Both are absent for a record outside
   * the buckets.
   */
  readonly bucket?: number
  readonly partition?: number
  /**
   * The affected `database` and `key`. Both are present for a client's key, and `database` alone for a part of a
   * collection.
   */
  readonly database?: number
  readonly key?: Uint8Array
}

export interface ScrubbedMember {
  readonly name: string
  /** An `absent` member is known to be dead, or its disk hangs. A `silent` one did not respond in time. */
  readonly response: 'given' | 'silent' | 'absent'
  /** Present if `response` is `given`. */
  readonly progress?: Omit<ScrubProgress, 'findings'> & { readonly findings: readonly ScrubFindingReport[] }
}

export type ScrubResponse =
  | { readonly kind: 'scrub'; readonly run: number; readonly members: readonly ScrubbedMember[] }
  | Failed
