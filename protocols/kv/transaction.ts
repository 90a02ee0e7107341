/** Transactions and their results. `src/core/kv/DESIGN.md`, "Transactions", says how they are evaluated. */
import type { Bucket, Revision } from '../types/index.ts'
import type { BlockResult } from './blocks.ts'
import { givenValueBytes, isWriting } from './operations.ts'
import type { InvalidReason, OperationResult } from './operations.ts'
import type { Transaction } from './types.generated.ts'

/** A condition of a transaction. An expired key counts as absent. */
export type Check =
  | { readonly kind: 'absent' | 'present'; readonly key: Uint8Array }
  /**
   * Requires that the key has this revision. Renewing a key's expiry keeps its revision. To detect that too, give
   * `expiresAtMs`: the key must still expire at this time, or `never`.
   */
  | {
      readonly kind: 'revision'
      readonly key: Uint8Array
      readonly revision: Revision
      readonly expiresAtMs?: number | 'never'
    }
  | { readonly kind: 'value'; readonly key: Uint8Array; readonly value: Uint8Array }

export type TransactionResult =
  /**
   * The transaction was committed. `revision` is that of all keys that the transaction changed. If it changed none, it
   * is the partition's newest revision. `results` has one result for each operation. It is undefined if the transaction
   * was retried, and its first result was too large or too old to be kept.
   */
  | {
      readonly kind: 'committed'
      readonly revision: Revision
      readonly results: readonly OperationResult[] | undefined
    }
  /**
   * The check with this index failed, and nothing changed. `revision` is that of the check's key, or 0 if the key is
   * absent.
   */
  | { readonly kind: 'conflict'; readonly check: number; readonly revision: Revision }
  /** The operation with this index is impossible, and nothing changed. */
  | { readonly kind: 'invalid'; readonly operation: number; readonly reason: InvalidReason }
  /**
   * The transaction was rejected, and changed nothing. The reason is one of:
   * - `idempotency_key_reused`: the idempotency key belongs to another transaction.
   * - `idempotency_full`: the partition has no capacity for more idempotency keys.
   * - `superseded`: the idempotency key was since used with a higher sequence number. An earlier attempt of this
   * transaction may have been applied.
   * - `keys_apart`: the keys lie in several buckets, and the partition does not have all buckets.
   */
  | {
      readonly kind: 'rejected'
      readonly reason: 'idempotency_key_reused' | 'idempotency_full' | 'superseded' | 'keys_apart'
    }

export interface ProgramResult {
  readonly kind: 'program'
  /**
   * The revision of the keys that the program's Redis commands have changed. If they changed none, it is the
   * partition's current revision.
   */
  readonly revision: Revision
  /**
   * The replies to a program, as an encoded `ProgramOutput`. Undefined if the program was retried, and its output is no
   * longer kept.
   */
  readonly output: Uint8Array | undefined
  /**
   * Whether blocked Redis commands (such as `BLPOP`) in the program's bucket are about to resume. They run before any
   * later program that writes.
   */
  readonly hasOffers: boolean
}

/** The result of applying a command from the Raft log, other than a plain set or delete. */
export type StoreResult =
  | TransactionResult
  | BlockResult
  | ProgramResult
  /** A database was cleared in the requested buckets up to the bucket `last`, which removed `keyCount` keys. */
  | { readonly kind: 'cleared'; readonly revision: Revision; readonly keyCount: number; readonly last: Bucket }
  | { readonly kind: 'time-logged' }

/** Whether none of a transaction's operations writes. Such a transaction is not logged. */
export const isReadOnly = ({ operations }: Transaction): boolean => !operations.some(isWriting)

export function transactionBytes({ checks, operations }: Transaction): number {
  let bytes = 0
  for (const check of checks) bytes += check.key.length + (check.kind === 'value' ? check.value.length : 0)
  for (const operation of operations) bytes += operation.key.length + givenValueBytes(operation)
  return bytes
}
