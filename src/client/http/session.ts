import { bucketOf, databaseBucket } from '../../core/placement/key-bucket.ts'
import { bytesOf, randomId } from '../database/index.ts'
import type { Bytes } from '../database/index.ts'

/** Half of the slots that a node accepts for a bucket. The rest is for the calls that are already queued. */
const SLOT_COUNT_MAX = 32_768

/**
 * The idempotency slots of one bucket. A slot is a number under which the cluster remembers a write, so that a retry is
 * not applied twice. Free slots are reused last in, first out, because the cluster stores a record per slot used.
 */
export interface SlotPool {
  readonly free: number[]
  count: number
}

/** The bucket of a transaction. It must be computed as in the server's `transactionBucket` and `scopeSlot`. */
export const firstBucketOf = (database: number, firstKey: Bytes = ''): number =>
  database === 0 ? bucketOf(bytesOf(firstKey)) : databaseBucket(database)

export class IdempotencySession {
  readonly id = randomId()
  /** The sequence number of the last write. */
  sequence = 0
  /** Whether a bucket is running out of slots. That happens only in workerd, where a cancelled request frees none. */
  isExhausted = false
  readonly #slotsByBucket: SlotPool[] = []

  slotsOf(bucket: number): SlotPool {
    return (this.#slotsByBucket[bucket] ??= { free: [], count: 0 })
  }

  /** Adds a slot to a pool that has no free one, and returns its number. */
  addSlot(pool: SlotPool): number {
    if (pool.count >= SLOT_COUNT_MAX) this.isExhausted = true
    return pool.count++
  }
}
