import { toRevision } from '../../base/index.js'
import type { Bucket, Revision } from '../../base/index.js'
import {
  INTEGER_MAX,
  INTEGER_MIN,
  integerOf,
  TIME_MS_MAX,
  TRANSACTION_SIZE_BYTES_MAX,
  withExpiry
} from '../../../protocols/kv/index.js'
import type {
  Check,
  Expiry,
  InvalidReason,
  Operation,
  OperationResult,
  Transaction,
  TransactionResult
} from '../../../protocols/kv/index.js'
import type { Counts } from './counts.js'
import { hasEnded, placeOf, UnloadedValue, valueBytesOf } from './records.js'
import type { Place } from './records.js'
import type { StoredValue, ValueReader } from './types.js'

/** The state against which a transaction is evaluated. */
export interface Situation {
  readonly counts: Counts
  readonly bucket: Bucket
  readonly read: ValueReader
  /** The partition's newest revision. If the transaction changes a key, it uses the next one. */
  readonly revision: Revision
  /** Keys that end at this time or earlier are absent. Times to live count from it. */
  readonly timeMs: number
  /** What is added to a client's point in time (`CommandEntry.aheadMs`). */
  readonly aheadMs: number
}

/** A key that a transaction has read or written. */
export interface TouchedKey {
  readonly place: Place
  /** Its record before the transaction, even if the key has ended. */
  readonly stored: StoredValue | undefined
  /** What the key is after the operations so far. It has ended if one of them gave it a time that is past. */
  now: StoredValue | undefined
  /** `value`: the key was set, added to or deleted. `expiry`: nothing but its expiry was changed. */
  written: 'value' | 'expiry' | undefined
}

const MISSING: OperationResult = { kind: 'missing' }

/** Evaluates one transaction without changing anything. The caller writes `keys` if the transaction is committed. */
export class Evaluation {
  readonly result: TransactionResult
  readonly #situation: Situation
  readonly #database: number
  readonly #keys = new Map<string, TouchedKey>()
  #readBytes = 0
  /** The bytes of the stored values of all keys that were touched. */
  #touchedBytes = 0
  /** The bytes of the values that have to be written again only because their expiry changes. */
  #rewrittenBytes = 0

  /** @throws what `situation.read` throws */
  constructor(transaction: Transaction, situation: Situation) {
    this.#situation = situation
    this.#database = transaction.database
    this.result = this.#evaluate(transaction)
  }

  /** In the order in which they were first named. */
  get keys(): Iterable<TouchedKey> {
    return this.#keys.values()
  }

  #evaluate({ checks, operations, onFailure }: Transaction): TransactionResult {
    for (const [at, check] of checks.entries()) {
      const found = this.#visible(this.#touch(check.key))
      if (!holds(check, found)) return { kind: 'conflict', check: at, revision: found?.revision ?? toRevision(0) }
    }
    const results: OperationResult[] = []
    for (const operation of operations) {
      const result = this.#run(operation, this.#touch(operation.key))
      if (result.kind === 'invalid' && onFailure === 'abort')
        return { kind: 'invalid', operation: results.length, reason: result.reason }
      results.push(result)
    }
    let { revision } = this.#situation
    for (const touched of this.#keys.values()) if (isChanged(touched)) revision = this.#nextRevision
    return { kind: 'committed', revision, results }
  }

  get #nextRevision(): Revision {
    return (this.#situation.revision + 1) as Revision
  }

  #touch(key: Uint8Array): TouchedKey {
    const { counts, bucket, read } = this.#situation
    const place = placeOf(counts, bucket, this.#database, key)
    let touched = this.#keys.get(place.text)
    if (touched === undefined) {
      let stored = read(bucket, place.record, place.text)
      // A few bytes of checks and deletes can name 256 values of 1 MiB. Keeping them all could exhaust the memory of
      // every replica at once.
      this.#touchedBytes += valueBytesOf(stored)
      if (stored !== undefined && this.#touchedBytes > TRANSACTION_SIZE_BYTES_MAX)
        stored = new UnloadedValue(stored, valueBytesOf(stored), () => read(bucket, place.record, place.text))
      touched = { place, stored, now: stored, written: undefined }
      this.#keys.set(place.text, touched)
    }
    return touched
  }

  #visible({ now }: TouchedKey): StoredValue | undefined {
    return now === undefined || hasEnded(now, this.#situation.timeMs) ? undefined : now
  }

  #run(operation: Operation, touched: TouchedKey): OperationResult {
    const found = this.#visible(touched)
    switch (operation.op) {
      case 'get':
        if (found === undefined) return MISSING
        if (this.#readBytes + valueBytesOf(found) > TRANSACTION_SIZE_BYTES_MAX) return invalid('answer_too_large')
        this.#readBytes += valueBytesOf(found)
        return withExpiry({ kind: 'value', value: found.value, revision: found.revision }, found.expiresAtMs)
      case 'set': {
        const expiresAtMs = operation.expiry === 'keep' ? found?.expiresAtMs : this.#endOf(operation.expiry)
        this.#put(touched, operation.value, expiresAtMs)
        return withExpiry({ kind: 'set', created: found === undefined }, expiresAtMs)
      }
      case 'delete':
        touched.now = undefined
        touched.written = 'value'
        return { kind: 'delete', deleted: found !== undefined }
      case 'add':
        return this.#add(operation, touched, found)
      case 'expire':
      case 'persist':
        return found === undefined
          ? MISSING
          : this.#setExpiry(touched, found, operation.op === 'expire' ? this.#endOf(operation.expiry) : undefined)
    }
  }

  #setExpiry(touched: TouchedKey, found: StoredValue, expiresAtMs: number | undefined): OperationResult {
    if (touched.written === undefined && expiresAtMs !== found.expiresAtMs) {
      if (this.#rewrittenBytes + valueBytesOf(found) > TRANSACTION_SIZE_BYTES_MAX) return invalid('answer_too_large')
      this.#rewrittenBytes += valueBytesOf(found)
      touched.written = 'expiry'
    }
    if (expiresAtMs !== found.expiresAtMs)
      touched.now = withExpiry({ value: found.value, revision: found.revision }, expiresAtMs)
    return withExpiry(
      { kind: 'expiry', revision: found.revision, hadExpiry: found.expiresAtMs !== undefined },
      expiresAtMs
    )
  }

  #add(
    { by, expiry }: Operation & { op: 'add' },
    touched: TouchedKey,
    found: StoredValue | undefined
  ): OperationResult {
    const before = found === undefined ? 0n : integerOf(found.value)
    if (before === undefined) return invalid('not_an_integer')
    const sum = before + by
    if (sum < INTEGER_MIN || sum > INTEGER_MAX) return invalid('overflow')
    const expiresAtMs = found === undefined ? this.#endOf(expiry) : found.expiresAtMs
    this.#put(touched, Buffer.from(String(sum), 'latin1'), expiresAtMs)
    return withExpiry({ kind: 'add', sum }, expiresAtMs)
  }

  #put(touched: TouchedKey, value: Uint8Array, expiresAtMs: number | undefined): void {
    touched.now = withExpiry({ value, revision: this.#nextRevision }, expiresAtMs)
    touched.written = 'value'
  }

  /**
   * A time that is past becomes the present one, so that nothing new is ever entered before the logged time in the
   * order by expiry.
   */
  #endOf(expiry: Expiry | undefined): number | undefined {
    if (expiry === undefined) return undefined
    const { timeMs, aheadMs } = this.#situation
    return Math.min(TIME_MS_MAX, Math.max(timeMs, expiry.ms + (expiry.kind === 'after' ? timeMs : aheadMs)))
  }
}

/**
 * Whether the key needs a new revision. It does not if it had no record before the transaction, and has none
 * afterwards.
 */
export const isChanged = ({ written, stored, now }: TouchedKey): boolean =>
  written === 'value' && (stored !== undefined || now !== undefined)

const invalid = (reason: InvalidReason): OperationResult => ({ kind: 'invalid', reason })

function holds(check: Check, found: StoredValue | undefined): boolean {
  if (found === undefined) return check.kind === 'absent'
  switch (check.kind) {
    case 'absent':
      return false
    case 'present':
      return true
    case 'revision':
      return (
        found.revision === check.revision &&
        (check.expiresAtMs === undefined || check.expiresAtMs === (found.expiresAtMs ?? 'never'))
      )
    case 'value':
      return Buffer.compare(found.value, check.value) === 0
  }
}
