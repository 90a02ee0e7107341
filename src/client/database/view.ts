import { checkInteger, checkKey, checkNotUndefined, invalidArgument, mustBe } from './arguments.ts'
import type { OperationResult, Program, ProgramResponse, StoredEntry, TransactionResponse } from './backend.ts'
import { bytesOf, compareBytes, joinBytes, lossyTextOf, quoteKey } from './bytes.ts'
import type { Bytes } from './bytes.ts'
import type { Encoding } from './encodings.ts'
import { GoKeyDbError, unchangedError } from './errors.ts'
import type { BackendHandle } from './backend-handle.ts'
import type { MaybePromise } from './maybe-promise.ts'
import type { CollectionType, Entry, FenceOptions } from './types.ts'

/** One database of one client. */
export interface Scope {
  readonly handle: BackendHandle
  readonly database: number
  /** What the view puts before every key and channel. Empty for the whole database. */
  readonly prefix: string
}

/** Rejects a view of another client or database than the transaction's. */
export function checkScope({ handle, database }: Scope, transaction: Scope): void {
  if (handle !== transaction.handle)
    throw invalidArgument('view', 'is from another open() or connect(); make it from the database of the transaction')
  if (database !== transaction.database)
    throw invalidArgument('view', `is of database ${database}; this transaction can use only ${transaction.database}`)
}

/** A database number with the encodings of its keys and values. */
export interface View<Value, Key> extends Scope {
  readonly encoding: Encoding<Value>
  readonly decodeKey: (stored: Bytes) => Key
}

/** Validates a key of a view, or a prefix or bound of its keys. @returns it with the view's prefix */
export function addPrefix({ prefix }: Pick<Scope, 'prefix'>, name: string, given: unknown, check = checkKey): Bytes {
  if (prefix === '') return check(name, given)
  return check(name, joinBytes(prefix, check(name, given)))
}

export function removePrefix<Key>({ prefix, decodeKey }: View<unknown, Key>, stored: Bytes): Key {
  if (prefix === '') return decodeKey(stored)
  return decodeKey(typeof stored === 'string' ? stored.slice(prefix.length) : stored.slice(bytesOf(prefix).length))
}

/** Like `removePrefix`. @returns the key with replacement characters, and the error, if it is not the text that the view needs */
export function tryKey<Key>(view: View<unknown, Key>, stored: Bytes): readonly [Key, GoKeyDbError?] {
  try {
    return [removePrefix(view, stored)]
  } catch (error) {
    return [removePrefix(view, lossyTextOf(stored)), error as GoKeyDbError]
  }
}

/** The default of the option `onInvalid`. */
export const reportInvalid = (error: GoKeyDbError): void =>
  // oxlint-disable-next-line no-console -- a skipped value must not be silent
  console.error('gokeydb: a listing has skipped a value:', error)

/** Decodes a value, synchronously unless the schema is asynchronous. @returns the error if the view cannot */
export function tryDecode<Value>(
  { encoding }: View<Value, unknown>,
  stored: Bytes,
  key: Bytes
): MaybePromise<{ readonly value: Value } | GoKeyDbError> {
  try {
    const value = encoding.decode(stored, key)
    return value instanceof Promise ? value.then((done) => ({ value: done }), keepInvalid) : { value }
  } catch (error) {
    return keepInvalid(error)
  }
}

function keepInvalid(error: unknown): GoKeyDbError {
  if (error instanceof GoKeyDbError && error.code === 'invalid_value') return error
  throw error
}

/** @throws {GoKeyDbError} `wrong_type` for a collection; `invalid_value` if the view cannot decode the entry */
export async function decodeEntry<Value, Key>(
  view: View<Value, Key>,
  { key, value = '', type, revision, expiresAtMs: expiresAt }: StoredEntry
): Promise<Entry<Value, Key>> {
  if (type !== undefined) throw wrongType(key, type)
  return { key: removePrefix(view, key), value: await view.encoding.decode(value, key), revision, expiresAt }
}

const READERS: Readonly<Record<CollectionType, string>> = {
  hash: 'db.hash(key)',
  list: 'db.listView(key)',
  set: 'db.setView(key)',
  zset: 'db.sortedSet(key)',
  stream: 'db.command'
}

export const wrongType = (key: Bytes, type: CollectionType): GoKeyDbError =>
  unchangedError(
    'wrong_type',
    `the key ${quoteKey(key)} holds a ${type}, not a plain value; read it with a Redis client, or with ${READERS[type]}`
  )

/** The transaction checks for the `fence` option: that the lock is still held. They go before all other checks. */
export function fenceChecks({ database, prefix }: Scope, given: FenceOptions): Program['checks'] {
  checkNotUndefined(given, 'fence', 'give a lock, or omit the option to write without one')
  const { fence } = given
  if (fence === undefined) return []
  if (typeof fence !== 'object' || (fence as unknown) === null) throw mustBe('options.fence', 'a lock', fence)
  const key = checkKey('options.fence.key', fence.key)
  if (fence.database !== database)
    throw invalidArgument('options.fence', `is a lock of another database; take it in database ${database}`)
  if (compareBytes(bytesOf(key).subarray(0, bytesOf(prefix).length), prefix) !== 0)
    throw invalidArgument(
      'options.fence',
      `is a lock outside this view; take it through the view of ${quoteKey(prefix)}`
    )
  return [{ key, revision: checkInteger('options.fence.token', fence.token, 1) }]
}

/** @throws {GoKeyDbError} `lock_lost` if the response is a conflict at one of `fences` */
export function rejectLostFence(fences: Program['checks'], response: TransactionResponse | ProgramResponse): void {
  const fence = response.kind === 'conflict' ? fences[response.check] : undefined
  if (fence !== undefined)
    throw unchangedError('lock_lost', `the lock ${quoteKey(fence.key)} is no longer held; nothing was changed`)
}

export const resultLost = (
  why = 'it had to be sent again, and the cluster has not kept its result',
  cause?: unknown
): GoKeyDbError =>
  new GoKeyDbError(`the write has taken effect once, but ${why}`, { code: 'result_lost', outcome: 'committed', cause })

/** Decodes the result of an `add`: a bigint if the increment `by` is a bigint, otherwise a number. */
export function decodeSum({ value = '' }: OperationResult, by: unknown): number | bigint {
  const sum = BigInt(typeof value === 'string' ? value : String.fromCharCode(...value))
  if (typeof by === 'bigint') return sum
  if (!Number.isSafeInteger(Number(sum))) throw resultLost(`a number cannot hold the sum ${sum}; add a bigint instead`)
  return Number(sum)
}
