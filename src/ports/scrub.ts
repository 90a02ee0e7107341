import type { ScrubFinding, ScrubProgress } from '../../protocols/cluster/messages.ts'
import type { IntegrityReport } from './reports/index.ts'
import type { Failed } from './store-api.ts'

/** The integrity of the replicas on one node, as far as its scrubber knows (`src/node/integrity/scrub/DESIGN.md`). */
export interface ScrubHealth {
  /** The period of the background scrub in ms, or 0 if it is turned off. */
  readonly intervalMs: number
  /**
   * The time since the least recently scrubbed bucket was read, in ms. A new replica counts as read on its arrival, so
   * a young cluster has a small age. The age is normally a little above `intervalMs` just before the buckets are
   * scrubbed again.
   */
  readonly ageMs: number
  /** How many of the buckets with a replica on this node are due to be scrubbed. */
  readonly dueCount: number
  /** Buckets with damage that is not known to be repaired, also from before a restart. */
  readonly damagedBuckets: readonly number[]
  /**
   * Buckets whose data is readable but suspect: it differs from the majority's, or from another replica's while there
   * is no majority, or its records contradict the bucket's key count.
   */
  readonly differingBuckets: readonly number[]
  /**
   * A description of damaged metadata (a record outside the buckets) that could not be rewritten. Absent if there is
   * none.
   */
  readonly ownDamage?: string
  /** The scrubber's totals since the process started. */
  readonly counts: Pick<IntegrityReport, 'readBytes' | 'differences' | 'resyncs' | 'rewritten'>
}

/** Something that a run of `gokeydb scrub` has found on one member. */
export interface ScrubFindingReport extends Pick<ScrubFinding, 'kind' | 'state' | 'reason'> {
  /**
   * The bucket in which the scrub found the problem. The next field, `partition`, is the position of the bucket's
   * partition in key space order. Both are absent for a metadata record, which is in no bucket.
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
  /**
   * Whether the member responded to the scrub query. `given`: it did. `silent`: not in time. `absent`: it is known to
   * be dead, or its disk hangs.
   */
  readonly response: 'given' | 'silent' | 'absent'
  /** The member's scrub progress. Present if `response` is `given`. */
  readonly progress?: Omit<ScrubProgress, 'findings'> & { readonly findings: readonly ScrubFindingReport[] }
}

export type ScrubResponse =
  | { readonly kind: 'scrub'; readonly run: number; readonly members: readonly ScrubbedMember[] }
  | Failed
