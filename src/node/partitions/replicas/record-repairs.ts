import type { Bucket, BucketRange } from '../../../base/index.ts'
import type { Damage } from '../../../ports/index.ts'

/** The kind of operation that detected a damaged record. */
export type DamageSource = 'read' | 'write' | 'snapshot' | 'backup' | 'scrub' | 'disk'

/** A record of a bucket. `key` is its record key (`src/core/kv/record-keys.ts`), without the bucket's prefix. */
export interface RecordName {
  readonly bucket: Bucket
  readonly key: Uint8Array
}

/** The result of fetching a replacement for a damaged record. `record` and `hole` are in their disk encoding. */
export type FetchResult =
  | { readonly kind: 'record'; readonly record: Uint8Array }
  /**
   * Every member has responded that it has no good copy of the record. `hole` is the placeholder for the lost value.
   */
  | { readonly kind: 'lost'; readonly hole: Uint8Array }
  /**
   * A write has replaced the damaged record since it was read, so no repair is needed. The caller has to repeat its
   * read on a newer state.
   */
  | { readonly kind: 'overwritten' }
  /**
   * The result is not known yet, for example because a member is unresponsive. The repair continues, and the reader may
   * try again later.
   */
  | { readonly kind: 'unknown'; readonly reason: string }

/**
 * The result of a repair. `changed` means that the reader should retry: the record was repaired or replaced, or has
 * become a hole.
 */
export type RepairOutcome =
  | { readonly kind: 'changed' | 'lost' }
  | { readonly kind: 'unknown'; readonly reason: string }

/** Repair counters since the process started. */
export interface RepairCounts {
  /** Damaged records that were found. */
  readonly found: number
  /** Damaged records that were replaced by an intact copy. */
  readonly repaired: number
  /** Bytes of records that other nodes have sent for repairs. */
  readonly fetchedBytes: number
  /** Records that turned out to have no good copy. */
  readonly lost: number
}

/**
 * Receives reports of damaged records in buckets, and repairs them (`../../integrity/repair/DESIGN.md`). `RecordRepairer` implements
 * it.
 */
export interface RecordRepairs {
  readonly counts: RepairCounts
  /**
   * Schedules a check and repair of the current record. Reporting a record twice, or one that is intact, does no harm.
   */
  reportDamage(bucket: Bucket, key: Uint8Array, reason: string, source: DamageSource): void
  /**
   * Reports a damaged record, like `reportDamage`, and also fetches an intact copy for a reader of a point-in-time view
   * of the disk. Calls `done` once, within a few seconds and never before this call returns. May be called from outside
   * a turn. Calls that are made together share their network messages.
   * @param damage what the reader found on the disk. The placeholder record of a lost value is passed as `bytes`, as
   * `RangeReader` does
   */
  readonly fetch: (damage: Damage, source: DamageSource, done: (fetched: FetchResult) => void) => void
  /**
   * Reports a damaged record so that it is repaired, and calls `done` with the outcome. For readers of the current
   * state; a reader of a point-in-time view uses `fetch` instead.
   */
  repair(record: RecordName, reason: string, source: DamageSource, done: (outcome: RepairOutcome) => void): void
  /** Whether a record is being repaired, or is known to be lost. @param text its `recordText` */
  isDamaged(text: string): boolean
  /** Whether any record is being repaired. */
  readonly isBusy: boolean
  /** The buckets in the range with damage that is neither repaired nor known to be lost, in ascending order. */
  openIn(buckets: BucketRange): Bucket[]
  /** The records in the range that this process has found to be lost, and that have not been replaced since. */
  lostIn(buckets: BucketRange): RecordName[]
  /**
   * The buckets with more damage reports than fit in memory. A scrub will find the dropped ones again. Each bucket
   * counts as unrepaired until `markRescanned`.
   */
  readonly overflowed: ReadonlySet<Bucket>
  /**
   * Removes the bucket from `overflowed`, and retries the repair of its lost records. To be called when a scrub begins
   * to read the bucket.
   */
  markRescanned(bucket: Bucket): void
}

/**
 * The maximum number of damaged records for which one caller fetches intact copies from other replicas at once. Each
 * record may take 8 MiB.
 */
export const FETCHED_TOGETHER_MAX = 16

/** Fetches one record or more, and calls `done` once with the results in the same order. */
export function fetchAll(
  repairs: Pick<RecordRepairs, 'fetch'>,
  damages: readonly Damage[],
  source: DamageSource,
  done: (all: FetchResult[]) => void
): void {
  const all: FetchResult[] = []
  let openCount = damages.length
  for (const [at, damage] of damages.entries())
    repairs.fetch(damage, source, (fetched) => {
      all[at] = fetched
      if (--openCount === 0) done(all)
    })
}

/**
 * Returns the error message for a damaged record whose intact copy could not be fetched from another replica. A caller
 * that was reading a point-in-time snapshot then has to start over.
 */
export const describeFetchFailure = (fetched: FetchResult & { readonly kind: 'overwritten' | 'unknown' }): string =>
  fetched.kind === 'overwritten'
    ? 'a damaged record has been overwritten meanwhile'
    : `a damaged record is not repaired yet: ${fetched.reason}`
