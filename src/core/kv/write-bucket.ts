import type { Bucket } from '../../base/index.js'
import { blockBucket } from '../../../protocols/kv/index.js'
import type { LoggedWrite, Transaction } from '../../../protocols/kv/index.js'

/** Returns a key's bucket, one of 1,024 parts of the key space (`bucketOf` of src/core/placement). */
export type BucketOf = (key: Uint8Array, database?: number) => Bucket

/**
 * The bucket that holds all of a transaction's keys. Undefined if the keys lie in several buckets, or if there are no
 * keys.
 */
export function transactionBucket(
  { database, checks, operations }: Transaction,
  bucketOf: BucketOf
): Bucket | undefined {
  const first = checks[0] ?? operations[0]
  if (first === undefined) return undefined
  const bucket = bucketOf(first.key, database)
  if (database !== 0) return bucket
  for (const check of checks) if (check !== first && bucketOf(check.key) !== bucket) return undefined
  for (const operation of operations) if (operation !== first && bucketOf(operation.key) !== bucket) return undefined
  return bucket
}

/** The bucket by which a write is routed to its partition. Undefined if a transaction's keys span several buckets. */
export function writeBucket(write: LoggedWrite, bucketOf: BucketOf): Bucket | undefined {
  switch (write.op) {
    case 'set':
    case 'delete':
      return bucketOf(write.key)
    case 'transaction':
      return transactionBucket(write.transaction, bucketOf)
    case 'block':
      return blockBucket(write.block)
    case 'program':
      return write.program.bucket
    case 'effects':
      return write.effects.bucket
    case 'clear':
      return write.buckets.first
    case 'time':
      return write.bucket
  }
}
