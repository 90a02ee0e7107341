import {
  checkAmount,
  checkKey,
  checkOptions,
  checkInteger,
  parseExpiry,
  invalidArgument,
  parseRequestOptions,
  parseTtl
} from './arguments.js'
import { isWrite } from './backend.js'
import type { Check, Operation, OperationResult } from './backend.js'
import type { Bytes } from './bytes.js'
import { messageOf } from './errors.js'
import { andThen, resolveAll } from './maybe-promise.js'
import type { MaybePromise } from './maybe-promise.js'
import type {
  CommitResult,
  Condition,
  Entry,
  ExpiryOptions,
  FenceOptions,
  KeyInput,
  ReadOptions,
  SetExpiryOptions
} from './types.js'
import { resultLost, decodeEntry, fenceChecks, fenceError, decodeSum } from './view.js'
import type { View } from './view.js'

/**
 * A transaction builder, created by `db.atomic()`. If all checks hold, the operations are applied atomically and in
 * order; otherwise none is. The limits are 128 checks, 128 operations, and 4 MiB of keys and values. Any keys of the
 * database may be used together. In database 0 of a cluster with several partitions, it is faster with a common hash
 * tag, `{tag}`. An invalid argument makes `commit` reject with `invalid_argument`.
 */
export class Atomic<Value = string, Input = Value, Key = string, Results extends unknown[] = []> {
  readonly #view: View<Value, Key>
  readonly #checks: Array<MaybePromise<Check>> = []
  readonly #operations: Array<MaybePromise<Operation>> = []
  readonly #decoders: Array<(result: OperationResult) => unknown> = []
  #buildError: { readonly error: unknown } | undefined

  /** @internal */
  constructor(view: View<Value, Key>) {
    this.#view = view
  }

  /**
   * Adds conditions, which are evaluated before any operation is applied. For an entry that may be missing, write
   * `check(entry ?? { key, absent: true })`.
   */
  check(...conditions: ReadonlyArray<Condition<Input>>): this {
    return this.#build(() => {
      for (const condition of conditions) this.#checks.push(this.#encodeCheck(condition))
    })
  }

  /** Reads a key, as `db.getEntry` does. The result is its entry, or undefined. */
  get(key: KeyInput): Atomic<Value, Input, Key, [...Results, Entry<Value, Key> | undefined]> {
    return this.#add(
      key,
      (checked) => ({ op: 'get', key: checked }),
      ({ revision, ...found }, checked) => revision && decodeEntry(this.#view, { ...found, key: checked, revision })
    )
  }

  /** Sets a key. The result is undefined. */
  set(key: KeyInput, value: Input, options?: SetExpiryOptions): Atomic<Value, Input, Key, [...Results, undefined]> {
    return this.#add(key, (checked) => {
      const expiry = parseSetExpiry(checkOptions(options, ['ttl', 'expiresAt']))
      return andThen(this.#view.encoding.encode('value', value), (encoded): Operation => ({
        op: 'set',
        key: checked,
        value: encoded,
        expiry
      }))
    })
  }

  /** Deletes a key. The result is whether it existed. */
  delete(key: KeyInput): Atomic<Value, Input, Key, [...Results, boolean]> {
    return this.#add(
      key,
      (checked) => ({ op: 'delete', key: checked }),
      ({ deleted }) => deleted
    )
  }

  /** Adds to a counter, as `db.incr` does. The result is the sum. */
  incr<Amount extends number | bigint = number>(
    key: KeyInput,
    by: Amount = 1 as Amount,
    options?: ExpiryOptions
  ): Atomic<Value, Input, Key, [...Results, Amount extends bigint ? bigint : number]> {
    return this.#add(
      key,
      (checked) => ({
        op: 'add',
        key: checked,
        by: checkAmount(by),
        expiry: parseExpiry(checkOptions(options, ['ttl', 'expiresAt']))
      }),
      (result) => decodeSum(result, by)
    )
  }

  /** Lets a key expire after `ttl` ms. The result is whether it exists. */
  expire(key: KeyInput, ttl: number): Atomic<Value, Input, Key, [...Results, boolean]> {
    return this.#add(key, (checked) => ({ op: 'expire', key: checked, expiry: parseTtl('ttl', ttl) }), wasFound)
  }

  /** Adds an operation that removes a key's expiry. The operation's result is whether the key exists. */
  persist(key: KeyInput): Atomic<Value, Input, Key, [...Results, boolean]> {
    return this.#add(key, (checked) => ({ op: 'persist', key: checked }), wasFound)
  }

  /**
   * Executes the transaction. A failed check is a result, not an error.
   * @returns `{ ok: true, revision, results }`, or `{ ok: false, check, revision }` with the index of the failed check
   * @throws {GoKeyDbError} `keys_apart` across partitions below cluster version 5; `operation_invalid` if `incr`
   * finds a value that is not an integer; `lock_lost` if `fence` is no longer held
   */
  commit(options?: FenceOptions & ReadOptions): Promise<CommitResult<Results>> {
    const { handle, database } = this.#view
    return handle.call(async () => {
      if (this.#buildError !== undefined) throw this.#buildError.error
      const given = checkOptions(options, ['signal', 'timeout', 'consistency', 'fence'])
      const fences = fenceChecks(database, given)
      const added = [...this.#operations]
      const encoded = andThen(resolveAll([...fences, ...this.#checks]), (checks) =>
        andThen(resolveAll(added), (operations) => ({ database, checks, operations }))
      )
      const transaction = encoded instanceof Promise ? await encoded : encoded
      if (transaction.checks.length + transaction.operations.length === 0)
        return { ok: true, revision: 0, results: [] as unknown[] as Results }
      const response = await handle.transact(transaction, parseRequestOptions(given))
      const { revision } = response
      if (response.kind === 'conflict') {
        const fence = fences[response.check]
        if (fence !== undefined) throw fenceError(fence.key)
        return { ok: false, check: response.check - fences.length, revision }
      }
      // The response to a retried transaction may lack the operations' results. That is an error, except for `set`,
      // which has no result.
      const stored = response.results ?? transaction.operations.map(({ op }) => (op === 'set' ? {} : undefined))
      const results: unknown[] = []
      for (const [index, result] of stored.entries()) {
        if (result === undefined) throw resultLost()
        try {
          results.push(await this.#decoders[index]?.(result))
        } catch (error) {
          throw isWrite(transaction) && transaction.operations[index]?.op === 'get'
            ? resultLost(messageOf(error), error)
            : error
        }
      }
      return { ok: true, revision, results: results as Results }
    })
  }

  #encodeCheck(condition: Condition<Input> | undefined): MaybePromise<Check> {
    const name = `conditions[${this.#checks.length}]`
    if (condition === undefined)
      throw invalidArgument(name, 'is undefined; for a key that may be missing, check(entry ?? { key, absent: true })')
    const given: Partial<Record<string, unknown>> = checkOptions<Record<string, unknown>>(
      condition,
      ['key', 'revision', 'absent', 'present', 'value', 'type', 'expiresAt'],
      name
    )
    const key = checkKey(`${name}.key`, given['key'])
    // `revision` and `value` count as one condition, because an `Entry` has both, and the revision implies the value.
    const kinds = ['revision' in given || 'value' in given, given['absent'] === true, given['present'] === true]
    if (kinds.filter(Boolean).length > 1)
      throw invalidArgument(name, 'has several conditions; give each as an object of its own')
    if ('revision' in given) return { key, revision: checkInteger(`${name}.revision`, given['revision'], 0) }
    if (given['absent'] === true) return { key, absent: true }
    if (given['present'] === true) return { key, present: true }
    if (given['value'] !== undefined)
      return andThen(this.#view.encoding.encode(`${name}.value`, given['value']), (value) => ({ key, value }))
    throw invalidArgument(name, 'needs a revision, a value, absent: true or present: true')
  }

  #add<Next>(
    key: KeyInput,
    operationOf: (key: Bytes) => MaybePromise<Operation>,
    decode: (result: OperationResult, key: Bytes) => unknown = () => undefined
  ): Next {
    return this.#build(() => {
      const checked = checkKey('key', key)
      this.#operations.push(operationOf(checked))
      this.#decoders.push((result) => decode(result, checked))
    }) as unknown as Next
  }

  #build(step: () => void): this {
    try {
      step()
    } catch (error) {
      this.#buildError ??= { error }
    }
    return this
  }
}

export const wasFound = ({ revision }: OperationResult): boolean => revision !== undefined

export const parseSetExpiry = (given: SetExpiryOptions): ReturnType<typeof parseExpiry> | 'keep' =>
  given.ttl === 'keep' && given.expiresAt === undefined ? 'keep' : parseExpiry(given)
