/**
 * The state machine of one partition. It applies each write at most once, and tracks revisions and key counts. Values
 * that are applied but not in the database yet are kept in memory, in the `WriteBuffer`.
 */
export type { AppliedBlock } from './applied-block.js'
export { PartitionCounters } from './partition-counters.js'
export { TransactionEvaluation } from './transaction-evaluation.js'
export type { ExpiryIndexCounter, ExpiryIndexPage } from './expiry-index-counter.js'
export * from './idempotency.js'
export { decodeRetryReply, IdempotentStep, stepRecordKey } from './idempotent-step.js'
export { WriteBuffer, type WriteBufferObserver } from './write-buffer.js'
export type { UnflushedWrite } from './unflushed-write.js'
export * from './record-keys.js'
export { hasExpired, locateKey, RECORD_OVERHEAD_BYTES, UnloadedValue, valueBytesOf } from './entry-write-set.js'
export { decodeSession, encodeSession } from './session-codec.js'
export { SEQUENCE_MAX, type Session } from './session.js'
export { IDEMPOTENCY_BYTES_MAX, KvState, limitFactorOf, type AppliedCommands } from './state.js'
export * from './types.js'
export { COORDINATOR_BUCKET, spansBuckets, transactionBucket, writeBucket } from './write-bucket.js'
export { KeyBloomFilter } from './key-bloom-filter.js'
export { isReadLocked, isRemovalLocked, isWriteLocked, type LockScope } from './locks.js'
export { applyPatch } from './patches.js'
export { loadCommit, MissingCommitError } from './pending-commits.js'
