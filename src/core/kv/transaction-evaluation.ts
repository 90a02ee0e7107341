import { toRevision } from '../../base/index.ts'
import type { Bucket, Revision } from '../../base/index.ts'
import {
  definitionOf,
  isSameExpiry,
  resolveExpiry,
  storedValue,
  TRANSACTION_SIZE_BYTES_MAX,
  withClusterExpiry
} from '../../../protocols/kv/index.ts'
import type {
  Check,
  Expiry,
  KeyEditor,
  Lead,
  Operation,
  OperationResult,
  Transaction,
  TransactionResult
} from '../../../protocols/kv/index.ts'
import type { PartitionCounters } from './partition-counters.ts'
import { hasExpired, locateKey, patchValue, valueBytesOf } from './entry-write-set.ts'
import type { KeyLocation } from './entry-write-set.ts'
import type { StoredValue, ValueReader } from './types.ts'
import { UnloadedValue } from './unloaded-value.ts'
import { spansBuckets } from './write-bucket.ts'
import type { BucketOf } from './write-bucket.ts'

/** The state against which a transaction is evaluated. */
export interface EvaluationContext extends Lead {
  readonly counts: Pick<PartitionCounters, 'generation' | 'hasAllBuckets'>
  /** The transaction's routing bucket. */
  readonly bucket: Bucket
  readonly bucketOf: BucketOf
  readonly read: ValueReader
  /** The partition's newest revision. If the transaction changes a key, it uses the next one. */
  readonly revision: Revision
  /** The time of the evaluation. Keys that expire at this time or earlier count as absent, and TTLs count from it. */
  readonly timeMs: number
  /** Given if the keys lie in several partitions: the values that replace `timeMs` and the lead in a bucket. */
  readonly timeAt?: (bucket: Bucket) => KeyTime
}

type KeyTime = Pick<EvaluationContext, 'timeMs' | keyof Lead>

/**
 * Running totals of one transaction, in bytes of stored values: the values that it has accessed, those that it returns
 * to the client, and those that it has to write back although they are unchanged, as when only an expiry changes.
 */
interface Totals {
  touchedBytes: number
  returnedBytes: number
  rewrittenBytes: number
}

/** A key that a transaction has read or written. */
class TouchedKey implements KeyEditor {
  readonly place: KeyLocation
  /** The key's record before the transaction, even if it has expired. */
  readonly stored: StoredValue | undefined
  /**
   * The key's value after the transaction's operations so far. It may already have expired, if an operation set an
   * expiry in the past.
   */
  now: StoredValue | undefined
  /** `value`: the key got a value, or was deleted. `expiry`: nothing but its expiry was changed. */
  written: 'value' | 'expiry' | undefined
  readonly time: KeyTime
  readonly #situation: EvaluationContext
  readonly #totals: Totals

  constructor(place: KeyLocation, stored: StoredValue | undefined, situation: EvaluationContext, totals: Totals) {
    this.place = place
    this.stored = this.now = stored
    this.#situation = situation
    this.time = situation.timeAt?.(place.bucket) ?? situation
    this.#totals = totals
  }

  /** The key's current value within the transaction. Undefined if the key is absent or has expired. */
  get visible(): StoredValue | undefined {
    return this.now === undefined || hasExpired(this.now, this.time.timeMs) ? undefined : this.now
  }

  /** Whether the key needs a new revision. One that was absent and stays so does not. */
  get isChanged(): boolean {
    return this.written === 'value' && (this.stored !== undefined || this.now !== undefined)
  }

  /**
   * Converts a TTL or deadline to an absolute expiry time. A time in the past is raised to the transaction's time, so
   * that no new entry of the expiry index is earlier than the partition's replicated clock.
   */
  resolveExpiry(expiry: Expiry | undefined): number | undefined {
    if (expiry === undefined) return undefined
    return Math.max(this.time.timeMs, resolveExpiry(expiry, this.time.timeMs, this.time))
  }

  put(value: Uint8Array, expiresAtMs: number | undefined, typeTag?: number): void {
    this.now = storedValue(value, nextRevision(this.#situation), expiresAtMs, typeTag)
    this.written = 'value'
  }

  delete(): void {
    this.now = undefined
    this.written = 'value'
  }

  setExpiry(found: StoredValue, expiresAtMs: number | undefined): void {
    // A patch that keeps nothing does not read the value, so read an empty one here: it may be lost.
    const keptStart = valueBytesOf(found)
    const patch = { keptStart, keptEnd: 0, bytes: keptStart > 0 ? NO_BYTES : found.value }
    this.now = patchValue(found, patch, found.revision, expiresAtMs, found.typeTag)
    this.written ??= 'expiry'
  }

  mayRewrite(found: StoredValue): boolean {
    if (this.written !== undefined) return true // the key is going to be written anyway
    if (this.#totals.rewrittenBytes + valueBytesOf(found) > TRANSACTION_SIZE_BYTES_MAX) return false
    this.#totals.rewrittenBytes += valueBytesOf(found)
    return true
  }
}

const NO_BYTES = new Uint8Array(0)
const KEYS_APART: TransactionResult = { kind: 'rejected', reason: 'keys_apart' }

const nextRevision = ({ revision }: EvaluationContext): Revision => (revision + 1) as Revision

/** Evaluates one transaction without changing anything. The caller writes `keys` if the transaction is committed. */
export class TransactionEvaluation {
  readonly result: TransactionResult
  readonly #situation: EvaluationContext
  readonly #database: number
  readonly #spansBuckets: boolean
  readonly #keys = new Map<string, TouchedKey>()
  readonly #totals: Totals = { touchedBytes: 0, returnedBytes: 0, rewrittenBytes: 0 }

  /** @throws what `situation.read` throws */
  constructor(transaction: Transaction, situation: EvaluationContext) {
    this.#situation = situation
    this.#database = transaction.database
    this.#spansBuckets = spansBuckets(transaction, situation.bucket, situation.bucketOf)
    this.result = this.#spansBuckets && !situation.counts.hasAllBuckets ? KEYS_APART : this.#evaluate(transaction)
  }

  /** The keys that the transaction has checked, read or written, in order of first access. */
  get keys(): Iterable<TouchedKey> {
    return this.#keys.values()
  }

  #evaluate({ checks, operations, onFailure }: Transaction): TransactionResult {
    for (const [at, check] of checks.entries()) {
      const { visible, time } = this.#touch(check.key)
      const found = withRevision(visible)
      if (!holds(check, found, time)) return { kind: 'conflict', check: at, revision: found?.revision ?? toRevision(0) }
    }
    const results: OperationResult[] = []
    for (const operation of operations) {
      const result = this.#run(operation, this.#touch(operation.key))
      if (result.kind === 'invalid' && onFailure === 'abort')
        return { kind: 'invalid', operation: results.length, reason: result.reason }
      results.push(result)
    }
    let { revision } = this.#situation
    for (const touched of this.#keys.values()) if (touched.isChanged) revision = nextRevision(this.#situation)
    return { kind: 'committed', revision, results }
  }

  #touch(key: Uint8Array): TouchedKey {
    const { counts, bucketOf, read } = this.#situation
    const bucket = this.#spansBuckets ? bucketOf(key) : this.#situation.bucket
    const place = locateKey(counts, bucket, this.#database, key)
    let touched = this.#keys.get(place.text)
    if (touched === undefined) {
      let stored = read(bucket, place.record, place.text)
      // Once the transaction has touched too many bytes, further values are not kept in memory, but read again when
      // used. A small transaction can name 256 values of 8 MiB, which could exhaust the memory of every replica at
      // once.
      this.#totals.touchedBytes += valueBytesOf(stored)
      if (
        stored !== undefined &&
        stored.typeTag === undefined &&
        !(stored instanceof UnloadedValue) &&
        this.#totals.touchedBytes > TRANSACTION_SIZE_BYTES_MAX
      )
        stored = new UnloadedValue(stored, valueBytesOf(stored), () => read(bucket, place.record, place.text))
      touched = new TouchedKey(place, stored, this.#situation, this.#totals)
      this.#keys.set(place.text, touched)
    }
    return touched
  }

  #run(operation: Operation, touched: TouchedKey): OperationResult {
    const definition = definitionOf(operation.op)
    const found = definition.foundBytes === 'ignored' ? touched.visible : withRevision(touched.visible)
    if (definition.foundBytes === 'returned') {
      if (this.#totals.returnedBytes + valueBytesOf(found) > TRANSACTION_SIZE_BYTES_MAX)
        return { kind: 'invalid', reason: 'result_too_large' }
      this.#totals.returnedBytes += valueBytesOf(found)
    }
    return withClusterExpiry(definition.evaluate(operation, found, touched), touched.time.slewEndMs)
  }
}

/**
 * Returns `found`, but throws if its revision is unknown. Revision 0 marks the placeholder of a lost value whose
 * revision is lost too, although other replicas may know it.
 * @throws the same error as reading the lost value
 */
function withRevision(found: StoredValue | undefined): StoredValue | undefined {
  if (found?.revision === 0) void found.value
  return found
}

function holds(check: Check, found: StoredValue | undefined, { slewEndMs }: Lead): boolean {
  if (found === undefined) return check.kind === 'absent'
  switch (check.kind) {
    case 'absent':
      return false
    case 'present':
      return true
    case 'revision':
      return found.revision === check.revision && isSameExpiry(found.expiresAtMs, check.expiresAtMs, slewEndMs)
    case 'value':
      return found.typeTag === undefined && Buffer.compare(found.value, check.value) === 0
  }
}
