/**
 * The state machine of one partition. It applies each write at most once, and tracks revisions and key counts. Values
 * that are applied but not in the database yet are kept in memory, in the `ValueOverlay`.
 */
export type { AppliedBlock } from './applied-block.js'
export { Counts } from './counts.js'
export type { Evaluation } from './evaluation.js'
export type { OrderPart } from './expired-keys.js'
export {
  blockObstacle,
  encodeFirstResult,
  IDEMPOTENCY_MS,
  KEPT_VALUE_BYTES_MAX,
  recordKeyOf,
  repeatedResult,
  type Repeatable
} from './idempotency.js'
export { ValueOverlay, type OverlayObserver } from './overlay.js'
export type { UnflushedWrite } from './unflushed-write.js'
export {
  EXPIRY_ORDER_END,
  expiryRecordKey,
  databaseOfText,
  generationRange,
  idempotencyRecordKey,
  isExpiryRecord,
  isValueRecord,
  orderedValueBytes,
  parseRecordKey,
  recordText,
  treeRecordKey,
  treeRecordText,
  valueRecordKey,
  valueRecordRange,
  VALUE_RECORDS_END,
  type ParsedRecordKey,
  type RecordRange
} from './record-keys.js'
export { hasEnded, placeOf, RECORD_OVERHEAD_BYTES, UnloadedValue, valueBytesOf } from './records.js'
export { decodeSession, encodeSession } from './session-codec.js'
export { SEQUENCE_MAX, type Session } from './session.js'
export { IDEMPOTENCY_BYTES_MAX, KvState, type AppliedCommands, type KvBoot } from './state.js'
export {
  SESSION_LIMITS,
  type Amount,
  type AppliedCommand,
  type AppliedResult,
  type KvChange,
  type KvWrite,
  type SessionLimits,
  type StoredValue,
  type ValueReader
} from './types.js'
export { transactionBucket, writeBucket } from './write-bucket.js'
export { KeyFilter } from './key-filter.js'
