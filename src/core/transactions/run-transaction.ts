/** Runs a `Transaction` in a batch, with the result that one partition would give. */
import { keyText, toRevision, type Bucket } from '../../base/index.ts'
import { definitionOf, isReadOnly, storedValue } from '../../../protocols/kv/index.ts'
import type { IdempotencyEffect, StoreResult, Transaction } from '../../../protocols/kv/index.ts'
import {
  checkDeadline,
  encodeFirstResult,
  parseRecordKey,
  recordExpiryMs,
  recordKeyOf,
  resultForRetry,
  TransactionEvaluation,
  UnloadedValue,
  type StoredValue
} from '../kv/index.ts'
import type { FreeSpace } from '../../../protocols/replication/index.ts'
import { bucketOf } from '../placement/index.ts'
import { ANY_TAG, bytesOf, COST, UnknownTimeError, type Keyspace, type WorkMeter } from '../redis/index.ts'
import type { BatchState } from './batch-state.ts'
import type { ParticipantSet } from './participant-set.ts'

interface Context {
  readonly state: BatchState
  readonly participants: ParticipantSet
  /** Gets the changes, because it frees the trees of the collections that they replace. */
  readonly keys: Keyspace
  readonly bucket: Bucket
  readonly freeSpace: FreeSpace
}

export interface RunResult {
  readonly result: StoreResult
  readonly idempotency?: IdempotencyEffect | undefined
}

/** Records are fetched by their clients' keys, so only the participants deal with generations. */
const WHOLE_DATABASE = { hasAllBuckets: true, generation: () => 0 }

const NO_BYTES = new Uint8Array(0)

/** @throws what `BatchState` throws, and {UnknownTimeError} */
export function runTransaction(transaction: Transaction, context: Context): RunResult | 'disk-full' {
  const { state, participants, bucket, freeSpace } = context
  const isFull = freeSpace !== 'ample' && transaction.operations.some(({ op }) => definitionOf(op).needsFreeSpace)
  const record = isReadOnly(transaction) ? undefined : recordKeyOf(transaction)
  if (record === undefined) return isFull ? 'disk-full' : { result: evaluate(transaction, context) }
  const { clock, idempotencyBytesLeft } = participants.at(bucket)
  const stored = state.read('idempotency', bucket, keyText(record))
  const isLive = stored !== undefined && !clock.hasPassed(stored.expiresAtMs ?? Infinity)
  const first = isLive ? resultForRetry(transaction, bytesOf(stored.read())) : undefined
  if (first !== undefined) return { result: first }
  if (isFull) return 'disk-full'
  const untimely = checkDeadline(transaction, clock.timeMs(), clock.aheadMs)
  if (untimely !== undefined) return { result: untimely }
  const isSlot = transaction.idempotencySequence !== undefined
  const reused = isSlot ? stored : undefined
  const sizeBytesMax = idempotencyBytesLeft > 0 ? Infinity : reused?.sizeBytes
  if (sizeBytesMax === undefined) return { result: { kind: 'rejected', reason: 'idempotency_full' } }
  const result = evaluate(transaction, context)
  const value = encodeFirstResult(transaction, result, sizeBytesMax)
  const expiresAtMs = recordExpiryMs(clock.timeMs(), isSlot, reused?.expiresAtMs)
  return { result, idempotency: { bucket, record, value, expiresAtMs } }
}

function evaluate(transaction: Transaction, { state, participants, keys, bucket }: Context): StoreResult {
  const evaluation = new TransactionEvaluation(transaction, {
    counts: WHOLE_DATABASE,
    bucket,
    bucketOf,
    read: (keyBucket, record) => readValue(state, keys.work, keyBucket, record),
    revision: toRevision(state.revision),
    timeMs: 0,
    aheadMs: 0,
    slewEndMs: 0,
    timeAt: (keyBucket) => {
      const { passedMs, aheadMs, slewEndMs } = participants.at(keyBucket).time
      return { timeMs: passedMs, aheadMs, slewEndMs }
    }
  })
  // A check that fails on an assumption hides the later keys, which would then take a pass each.
  if (state.isSpeculative)
    state.prefetch([...transaction.checks, ...transaction.operations].map(({ key }) => keyText(key)))
  keys.beginStep(ANY_TAG)
  for (const { place, stored, now, written, isChanged } of evaluation.keys) {
    const hasExpiry = (stored?.expiresAtMs ?? now?.expiresAtMs) !== undefined
    if (hasExpiry && participants.at(place.bucket).time.timeMs === undefined) throw new UnknownTimeError()
    if (evaluation.result.kind !== 'committed') continue
    if (isChanged) keys.writeRecord(keyText(place.key), now && keyText(now.value), now?.expiresAtMs)
    else if (written === 'expiry') keys.writeExpiry(keyText(place.key), now?.expiresAtMs)
  }
  keys.keepStep()
  return evaluation.result
}

function readValue(state: BatchState, work: WorkMeter, bucket: Bucket, record: Uint8Array): StoredValue | undefined {
  work.spend(COST.read)
  const parsed = parseRecordKey(record)
  const found = parsed.kind === 'value' ? state.read('key', bucket, keyText(parsed.key)) : undefined
  if (found === undefined) return undefined
  const withValue = (value: Uint8Array): StoredValue =>
    storedValue(value, toRevision(found.revision), found.expiresAtMs, found.typeTag)
  return new UnloadedValue(withValue(NO_BYTES), found.sizeBytes, () => {
    const text = found.read()
    work.spend(COST.byte * text.length)
    return withValue(bytesOf(text))
  })
}
