/**
 * The operations of a transaction. Each is one row of `OPERATIONS`. Its type, its encoding, its JSON and OpenAPI forms,
 * the permission that it needs, and what a master checks before logging it all follow from that row.
 */
import type { Revision } from '../types/index.ts'
import { INTEGER_MAX, INTEGER_MIN, TRANSACTION_SIZE_BYTES_MAX } from './limits.ts'
import { collectionTypeOf } from './stored-value.ts'
import type { CollectionType, StoredValue } from './stored-value.ts'

/**
 * When a key expires: `ms` after the time that the master wrote into the transaction's log entry, or at a Unix time in
 * ms. Both are integers.
 */
export type Expiry = { readonly kind: 'after'; readonly ms: number } | { readonly kind: 'at'; readonly ms: number }

/** Why an operation is impossible: the reason's number on the wire, and its text for people. */
export const INVALID_REASONS = {
  not_an_integer: { number: 1, text: 'the value is not a signed 64-bit integer in decimal' },
  overflow: { number: 2, text: 'the sum does not fit into a signed 64-bit integer' },
  result_too_large: {
    number: 3,
    text: `the values that one batch reads may have ${TRANSACTION_SIZE_BYTES_MAX} bytes in all, and so may those whose expiry it changes`
  },
  wrong_type: { number: 4, text: 'the key holds a hash, list, set, sorted set or stream, not a plain value' }
} as const

export type InvalidReason = keyof typeof INVALID_REASONS

/** The result of one operation. `expiresAtMs` is Unix time in ms, and absent if the key does not expire. */
export type OperationResult =
  | { readonly kind: 'value'; readonly value: Uint8Array; readonly revision: Revision; readonly expiresAtMs?: number }
  /** A `get` has found a collection, whose elements only Redis commands can read. */
  | {
      readonly kind: 'collection'
      readonly type: CollectionType
      readonly revision: Revision
      readonly expiresAtMs?: number
    }
  /** A `get`, `expire` or `persist` found no key. */
  | { readonly kind: 'missing' }
  | { readonly kind: 'set'; readonly created: boolean; readonly expiresAtMs?: number }
  | { readonly kind: 'delete'; readonly deleted: boolean }
  | { readonly kind: 'add'; readonly sum: bigint; readonly expiresAtMs?: number }
  /**
   * The result of `expire` and `persist`. `revision` is the key's, unchanged. `hadExpiry`: whether the key had an
   * expiry before.
   */
  | { readonly kind: 'expiry'; readonly revision: Revision; readonly hadExpiry: boolean; readonly expiresAtMs?: number }
  /** The operation was impossible. This result occurs only with `onFailure: 'continue'`. */
  | { readonly kind: 'invalid'; readonly reason: InvalidReason }

export interface OperationFields {
  /** Set if the operation takes a value: 0 to 8 MiB of any bytes. */
  readonly value?: 'required'
  /** Set if the operation has the parameter `by`: an amount to add, as a signed 64-bit integer. */
  readonly by?: 'required'
  /** Set if the operation takes an expiry. With `keep` in place of an `Expiry`, the key retains its current expiry. */
  readonly expiry?: 'required' | 'optional' | 'optional-or-keep'
}

type Arguments<Fields> = (Fields extends { value: 'required' } ? { readonly value: Uint8Array } : unknown) &
  (Fields extends { by: 'required' } ? { readonly by: bigint } : unknown) &
  (Fields extends { expiry: 'required' } ? { readonly expiry: Expiry } : unknown) &
  (Fields extends { expiry: 'optional' } ? { readonly expiry?: Expiry } : unknown) &
  (Fields extends { expiry: 'optional-or-keep' } ? { readonly expiry?: Expiry | 'keep' } : unknown)

/**
 * How an operation changes its key. A replica implements this (`src/core/kv/transaction-evaluation.ts`), and so does
 * the Redis front end, to predict what a replica will do.
 */
export interface KeyEditor {
  /** Resolves an expiry to a Unix time in ms. Returns undefined for no expiry. */
  resolveExpiry(expiry: Expiry | undefined): number | undefined
  /** Gives the key a value, and a new revision. Without `typeTag` it is a string. */
  put(value: Uint8Array, expiresAtMs: number | undefined, typeTag?: number): void
  delete(): void
  /** Changes only the key's expiry. This may rewrite the stored value, so call `mayRewrite` first. */
  setExpiry(found: StoredValue, expiresAtMs: number | undefined): void
  /**
   * A transaction may write only a limited number of bytes of existing values again, for example to change their
   * expiry. Counts `found` against that limit, and returns false if the limit is reached.
   */
  mayRewrite(found: StoredValue): boolean
}

export interface OperationDefinition<Fields extends OperationFields = OperationFields> {
  /** The operation's code on the wire and in logs. It must never change. */
  readonly number: number
  /** The operation's description for the OpenAPI document. It uses the names of the HTTP API. */
  readonly description: string
  /**
   * The operation's parameters other than its key. If a request sets a parameter of the type `Expiry`, its log entry
   * must carry the current time (`hasExpiry`).
   */
  readonly fields: Fields
  /** Whether the operation may change its key. It then goes through the log, and needs write permission. */
  readonly isWrite: boolean
  /** Whether the operation may use more space than it frees. A full disk rejects only such operations. */
  readonly needsFreeSpace: boolean
  /**
   * How the operation uses the existing value. `ignored` bytes are not read from disk. `returned` and `rewritten` bytes
   * count towards the size of the log entry and the transaction's limits.
   */
  readonly foundBytes: 'ignored' | 'read' | 'returned' | 'rewritten'
  /**
   * Executes the operation. Must give the same outcome on every replica, and change nothing if the result is `invalid`.
   * @param found undefined if the key is absent or has expired
   */
  evaluate(operation: Arguments<Fields>, found: StoredValue | undefined, key: KeyEditor): OperationResult
}

const define = <const Fields extends OperationFields>(row: OperationDefinition<Fields>): OperationDefinition<Fields> =>
  row

const MISSING: OperationResult = { kind: 'missing' }
const invalid = (reason: InvalidReason): OperationResult => ({ kind: 'invalid', reason })

const OPERATIONS = {
  get: define({
    number: 1,
    description: 'Returns the value, or the `type` of a collection.',
    fields: {},
    isWrite: false,
    needsFreeSpace: false,
    foundBytes: 'returned',
    evaluate(_operation, found) {
      if (found === undefined) return MISSING
      const { revision, expiresAtMs } = found
      const type = collectionTypeOf(found.typeTag)
      return type === undefined
        ? withExpiry({ kind: 'value', value: found.value, revision }, expiresAtMs)
        : withExpiry({ kind: 'collection', type, revision }, expiresAtMs)
    }
  }),
  set: define({
    number: 2,
    description: 'Without `ttl` and `expiresAt` the key does not end, even if it was going to.',
    fields: { value: 'required', expiry: 'optional-or-keep' },
    isWrite: true,
    needsFreeSpace: true,
    foundBytes: 'ignored',
    evaluate({ value, expiry }, found, key) {
      const expiresAtMs = expiry === 'keep' ? found?.expiresAtMs : key.resolveExpiry(expiry)
      key.put(value, expiresAtMs)
      return withExpiry({ kind: 'set', created: found === undefined }, expiresAtMs)
    }
  }),
  delete: define({
    number: 3,
    description: 'Deletes the key, if it exists.',
    fields: {},
    isWrite: true,
    needsFreeSpace: false,
    foundBytes: 'ignored',
    evaluate(_operation, found, key) {
      key.delete()
      return { kind: 'delete', deleted: found !== undefined }
    }
  }),
  add: define({
    number: 4,
    description:
      'Adds `by` (default 1) to a signed 64-bit integer in decimal. A missing key counts as 0, and only a missing key gets the expiry.',
    fields: { by: 'required', expiry: 'optional' },
    isWrite: true,
    needsFreeSpace: true,
    foundBytes: 'read',
    evaluate({ by, expiry }, found, key) {
      if (found?.typeTag !== undefined) return invalid('wrong_type')
      const before = found === undefined ? 0n : parseInteger(found.value)
      if (before === undefined) return invalid('not_an_integer')
      const sum = before + by
      if (sum < INTEGER_MIN || sum > INTEGER_MAX) return invalid('overflow')
      const expiresAtMs = found === undefined ? key.resolveExpiry(expiry) : found.expiresAtMs
      key.put(Buffer.from(String(sum), 'latin1'), expiresAtMs)
      return withExpiry({ kind: 'add', sum }, expiresAtMs)
    }
  }),
  expire: define({
    number: 5,
    description: 'Needs `ttl` or `expiresAt`. The key keeps its revision.',
    fields: { expiry: 'required' },
    isWrite: true,
    needsFreeSpace: true,
    foundBytes: 'rewritten',
    evaluate: ({ expiry }, found, key) => changeExpiry(found, key, key.resolveExpiry(expiry))
  }),
  persist: define({
    number: 6,
    description: 'Removes the expiry. The key keeps its revision.',
    fields: {},
    isWrite: true,
    needsFreeSpace: true,
    foundBytes: 'rewritten',
    evaluate: (_operation, found, key) => changeExpiry(found, key, undefined)
  })
}

function changeExpiry(
  found: StoredValue | undefined,
  key: KeyEditor,
  expiresAtMs: number | undefined
): OperationResult {
  if (found === undefined) return MISSING
  if (expiresAtMs !== found.expiresAtMs) {
    if (!key.mayRewrite(found)) return invalid('result_too_large')
    key.setExpiry(found, expiresAtMs)
  }
  const hadExpiry = found.expiresAtMs !== undefined
  return withExpiry({ kind: 'expiry', revision: found.revision, hadExpiry }, expiresAtMs)
}

export type OperationName = keyof typeof OPERATIONS

/** One step of a transaction. Keys are 1 to 1024 bytes, of any bytes. */
export type Operation = {
  [Name in OperationName]: { readonly op: Name; readonly key: Uint8Array } & Arguments<
    (typeof OPERATIONS)[Name]['fields']
  >
}[OperationName]

/** The common supertype of all `Operation`s, for code that handles them generically. */
export interface AnyOperation {
  readonly op: OperationName
  readonly key: Uint8Array
  readonly value?: Uint8Array | undefined
  readonly by?: bigint | undefined
  readonly expiry?: Expiry | 'keep' | undefined
}

export const OPERATION_NAMES = Object.keys(OPERATIONS) as readonly OperationName[]

export const definitionOf = (op: OperationName): OperationDefinition => OPERATIONS[op]

export const isWriting = ({ op }: AnyOperation): boolean => OPERATIONS[op].isWrite
/** Whether the operation's result may contain a stored value, whose size is not known in advance. */
export const returnsValue = ({ op }: AnyOperation): boolean => OPERATIONS[op].foundBytes === 'returned'
/** Whether the operation sets an expiry. Its log entry must then carry the time. */
export const hasExpiry = ({ expiry }: AnyOperation): boolean => typeof expiry === 'object'
/** The size in bytes of the operation's value, or 0 if it has none. */
export const givenValueBytes = ({ value }: AnyOperation): number => value?.length ?? 0

/**
 * Whether an operation may be given `expiry`, according to its field definitions. An undefined `expiry` is allowed
 * unless the operation requires one.
 */
export function allowsExpiry({ expiry: allowed }: OperationFields, expiry: AnyOperation['expiry']): boolean {
  if (expiry === undefined) return allowed !== 'required'
  return expiry === 'keep' ? allowed === 'optional-or-keep' : allowed !== undefined
}

/**
 * Builds an operation without validating it. The caller has checked that the given fields are exactly those that the
 * operation `op` takes.
 */
export function createOperation(
  op: OperationName,
  key: Uint8Array,
  value: Uint8Array | undefined,
  by: bigint | undefined,
  expiry: AnyOperation['expiry']
): Operation {
  const operation: { -readonly [Field in keyof AnyOperation]: AnyOperation[Field] } =
    value === undefined ? { op, key } : { op, key, value }
  if (by !== undefined) operation.by = by
  if (expiry !== undefined) operation.expiry = expiry
  return operation as Operation
}

/** An integer as Redis accepts it: no plus sign, no spaces, no leading zeros, no "-0". */
const INTEGER = /^(?:0|-?[1-9]\d{0,18})$/
const INTEGER_BYTES_MAX = 20

/** Parses a value for `add`. Returns undefined unless it is a signed 64-bit decimal integer. */
export function parseInteger(value: Uint8Array): bigint | undefined {
  const text = value.length > INTEGER_BYTES_MAX ? '' : String.fromCharCode(...value)
  const integer = INTEGER.test(text) ? BigInt(text) : undefined
  return integer === undefined || integer < INTEGER_MIN || integer > INTEGER_MAX ? undefined : integer
}

export function withExpiry<const Fields extends object>(
  fields: Fields,
  expiresAtMs: number | undefined
): Fields & { readonly expiresAtMs?: number } {
  if (expiresAtMs !== undefined) (fields as { expiresAtMs?: number }).expiresAtMs = expiresAtMs
  return fields
}
