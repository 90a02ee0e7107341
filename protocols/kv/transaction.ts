/**
 * What a partition's log says about data: transactions, and their results. `src/core/kv/DESIGN.md`, "Transactions", says how
 * they are evaluated.
 */
import type { Bucket, Revision } from '../types/index.js'
import { INTEGER_MAX, INTEGER_MIN } from './limits.js'

/**
 * When a key ends: `ms` after the logged time of the transaction's entry, or at a time in ms since 1970. Both are whole
 * numbers.
 */
export type Expiry = { readonly kind: 'after'; readonly ms: number } | { readonly kind: 'at'; readonly ms: number }

/** A condition of a transaction. A key that has ended counts as absent. */
export type Check =
  | { readonly kind: 'absent' | 'present'; readonly key: Uint8Array }
  /**
   * Renewing a key keeps its revision. To notice that too, give `expiresAtMs`: the key must still end at this time, or
   * `never`.
   */
  | {
      readonly kind: 'revision'
      readonly key: Uint8Array
      readonly revision: Revision
      readonly expiresAtMs?: number | 'never'
    }
  | { readonly kind: 'value'; readonly key: Uint8Array; readonly value: Uint8Array }

/** One step of a transaction. Keys are 1 to 1024 bytes, values 0 to 1 MiB, both of any bytes. */
export type Operation =
  | { readonly op: 'get' | 'delete' | 'persist'; readonly key: Uint8Array }
  /** Without `expiry` the key does not end, even if it was going to. With `keep` it ends when it was going to. */
  | { readonly op: 'set'; readonly key: Uint8Array; readonly value: Uint8Array; readonly expiry?: Expiry | 'keep' }
  /**
   * Adds a signed 64-bit integer to a value in decimal. A missing key counts as 0, and gets `expiry`. An existing key
   * keeps its own.
   */
  | { readonly op: 'add'; readonly key: Uint8Array; readonly by: bigint; readonly expiry?: Expiry }
  | { readonly op: 'expire'; readonly key: Uint8Array; readonly expiry: Expiry }

/**
 * Checks and operations on keys of one bucket: keys with the same `{tag}` in database 0, or any keys of one other
 * database.
 */
export interface Transaction {
  /** 0 to 65,535. */
  readonly database: number
  readonly checks: readonly Check[]
  readonly operations: readonly Operation[]
  /** What an impossible operation does. `abort`: nothing changes. `continue`: the other operations hold. */
  readonly onFailure: 'abort' | 'continue'
  /**
   * 1 to 128 bytes. For ten minutes, the same transaction with the same key gets the first result, through any node,
   * and changes nothing.
   */
  readonly idempotencyKey?: Uint8Array
}

/**
 * Why an operation is impossible. `answer_too_large`: one transaction may read 4 MiB of values, and change the expiry
 * of another 4 MiB.
 */
export type InvalidReason = 'not_an_integer' | 'overflow' | 'answer_too_large'

/** The result of one operation. `expiresAtMs` is in ms since 1970, and absent if the key does not end. */
export type OperationResult =
  | { readonly kind: 'value'; readonly value: Uint8Array; readonly revision: Revision; readonly expiresAtMs?: number }
  /** A `get`, `expire` or `persist` found no key. */
  | { readonly kind: 'missing' }
  | { readonly kind: 'set'; readonly created: boolean; readonly expiresAtMs?: number }
  | { readonly kind: 'delete'; readonly deleted: boolean }
  | { readonly kind: 'add'; readonly sum: bigint; readonly expiresAtMs?: number }
  /**
   * Of `expire` and `persist`. `revision` is that of the key, which they keep. `hadExpiry`: whether the key was going
   * to end before.
   */
  | { readonly kind: 'expiry'; readonly revision: Revision; readonly hadExpiry: boolean; readonly expiresAtMs?: number }
  /** Only with `onFailure: 'continue'`. */
  | { readonly kind: 'invalid'; readonly reason: InvalidReason }

export type TransactionResult =
  /**
   * `revision` is that of all keys that the transaction changed. If it changed none, it is the partition's newest
   * revision. `results` has one result for each operation. It is undefined if the transaction was repeated, and its
   * first answer was too large or too old to be kept.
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
   * Nothing changed: the idempotency key belongs to another transaction, or the partition has no room for more
   * idempotency keys.
   */
  | { readonly kind: 'refused'; readonly reason: 'idempotency_key_reused' | 'idempotency_full' }

/** The result of a command other than a plain set or delete. */
export type StoreResult =
  | TransactionResult
  /** `keyCount` keys were cleared, in the buckets up to `last`. */
  | { readonly kind: 'cleared'; readonly revision: Revision; readonly keyCount: number; readonly last: Bucket }
  | { readonly kind: 'time-logged' }

/** Whether a transaction can change nothing. Such a transaction is not logged. */
export const isReadOnly = ({ operations }: Transaction): boolean => operations.every(({ op }) => op === 'get')

/** The bytes of a transaction's keys and values. */
export function transactionBytes({ checks, operations }: Transaction): number {
  let bytes = 0
  for (const check of checks) bytes += check.key.length + (check.kind === 'value' ? check.value.length : 0)
  for (const operation of operations)
    bytes += operation.key.length + (operation.op === 'set' ? operation.value.length : 0)
  return bytes
}

/** An integer as Redis accepts it: no plus sign, no spaces, no leading zeros, no "-0". */
const INTEGER = /^(?:0|-?[1-9]\d{0,18})$/
const INTEGER_BYTES_MAX = 20

/** The number to which `add` adds, or undefined if the value is not a signed 64-bit integer in decimal. */
export function integerOf(value: Uint8Array): bigint | undefined {
  const text = value.length > INTEGER_BYTES_MAX ? '' : String.fromCharCode(...value)
  const integer = INTEGER.test(text) ? BigInt(text) : undefined
  return integer === undefined || integer < INTEGER_MIN || integer > INTEGER_MAX ? undefined : integer
}
