import { assert, toRevision } from '../../../base/index.js'
import { definitionOf, withExpiry } from '../../../../protocols/kv/index.js'
import type {
  Check,
  Expiry,
  KeyEditor,
  Operation,
  OperationResult,
  StoredValue
} from '../../../../protocols/kv/index.js'
import { latin1 } from '../resp/reply-writer.js'
import { only } from './action.js'
import type { Action, Entry, KeyReader, Step } from './action.js'

/** A value of up to this many bytes, such as a counter, takes about as much of a session as any other result. */
const LOGGED_VALUE_BYTES_MAX = 32
/** No reply shows a revision. */
const NO_REVISION = toRevision(0)

type Read = OperationResult & { readonly kind: 'value' }

/** Takes the changes that a replica is going to make to a key. */
class DraftKey implements KeyEditor {
  readonly key: Uint8Array
  /** The key as it was read. */
  readonly read: Read | undefined
  /** The key after the steps so far. */
  now: StoredValue | undefined
  /** Whether the steps so far have given the key a point in time at which it ends. */
  hasFixedEnd = false
  /** How much of `read` the steps rely on. */
  dependence: 'nothing' | 'presence' | 'all' = 'nothing'
  readonly #timeMs: number

  constructor(key: Uint8Array, read: Read | undefined, timeMs: number) {
    this.key = key
    this.read = this.now = read
    this.#timeMs = timeMs
  }

  endOf(expiry: Expiry | undefined): number | undefined {
    if (expiry === undefined) return undefined
    this.hasFixedEnd = expiry.kind === 'at'
    return endOf(expiry, this.#timeMs)
  }

  /** An expiry that the key had when it was read does not end it here, whatever this node's clock says. */
  put(value: Uint8Array, expiresAtMs: number | undefined): void {
    const hasEnded = expiresAtMs !== undefined && expiresAtMs !== this.now?.expiresAtMs && expiresAtMs <= this.#timeMs
    this.now = hasEnded ? undefined : withExpiry({ value, revision: NO_REVISION }, expiresAtMs)
  }

  delete(): void {
    this.now = undefined
  }

  setExpiry({ value }: StoredValue, expiresAtMs: number | undefined): void {
    this.put(value, expiresAtMs)
  }

  mayRewrite(): boolean {
    return true
  }
}

/**
 * A transaction that is being put together from actions that depend on their keys. It begins with the keys as they were
 * read, and follows each step's operations, so that a later action sees the earlier ones. `checks` then makes sure that
 * nothing on which the steps rely has changed since the read.
 */
export class Draft implements KeyReader {
  readonly timeMs: number
  /** The bytes of the values that were kept out of the transaction's results. Infinity if one could not be. */
  withheldBytes = 0
  readonly #withholds: boolean
  readonly #keys = new Map<string, DraftKey>()

  /**
   * @param results what a `get` of each key returned
   * @param withholds whether a `get` of more than a few bytes is answered from here, and not by the store
   */
  constructor(keys: readonly Uint8Array[], results: readonly OperationResult[], timeMs: number, withholds: boolean) {
    this.#withholds = withholds
    this.timeMs = timeMs
    for (const [at, key] of keys.entries()) {
      const result = results[at]
      const read = result?.kind === 'value' ? result : undefined
      this.#keys.set(latin1(key), new DraftKey(key, read, timeMs))
    }
  }

  get(key: Uint8Array): Entry | undefined {
    const known = this.#known(key)
    known.dependence = 'all'
    return known.now
  }

  peek(key: Uint8Array): Entry | undefined {
    return this.#known(key).now
  }

  /** Adds an action. @returns its step, which no longer has a condition */
  add({ plan }: Action): Step {
    const step = typeof plan === 'function' ? plan(this) : plan
    if (step.condition !== undefined && !step.condition.checks.every((check) => this.#holds(check)))
      return only(step.condition.otherwise)
    const operations =
      typeof plan === 'function' ? step.operations.map((operation) => this.#withFixedEnd(operation)) : step.operations
    const withheld = operations.map((operation) => {
      this.#follow(operation)
      return this.#withholds && operation.op === 'get' ? this.#withhold(operation.key, step) : undefined
    })
    const { reply } = step
    if (typeof reply !== 'function' || withheld.every((result) => result === undefined)) return { operations, reply }
    return {
      operations: operations.filter((_operation, at) => withheld[at] === undefined),
      reply: (results, clock) => {
        let next = 0
        return reply(
          withheld.map((result) => result ?? (results[next++] as OperationResult)),
          clock
        )
      }
    }
  }

  /** The result of a `get` at this point, or undefined if it is left to the store. */
  #withhold(key: Uint8Array, { showsEnd }: Step): OperationResult | undefined {
    if ((this.peek(key)?.value.length ?? 0) <= LOGGED_VALUE_BYTES_MAX) return undefined
    const { value, expiresAtMs } = this.get(key) as Entry
    this.withheldBytes +=
      showsEnd === true && expiresAtMs !== this.#known(key).read?.expiresAtMs ? Infinity : value.length
    return withExpiry({ kind: 'value', value, revision: NO_REVISION }, expiresAtMs)
  }

  get checks(): Check[] {
    return [...this.#keys.values()].flatMap(({ key, read, dependence }): Check[] => {
      if (dependence === 'nothing') return []
      if (read === undefined) return [{ kind: 'absent', key }]
      return [dependence === 'presence' ? { kind: 'present', key } : unchanged(key, read)]
    })
  }

  /**
   * Such a point in time may pass before the transaction is applied. `keep` would then find no expiry, and bring the
   * old value back for good.
   */
  #withFixedEnd(operation: Operation): Operation {
    if (operation.op !== 'set' || operation.expiry !== 'keep') return operation
    const { hasFixedEnd, now } = this.#known(operation.key)
    return hasFixedEnd && now?.expiresAtMs !== undefined
      ? { ...operation, expiry: { kind: 'at', ms: now.expiresAtMs } }
      : operation
  }

  #known(key: Uint8Array): DraftKey {
    const known = this.#keys.get(latin1(key))
    assert(known !== undefined, 'an action reads only the keys that it has named')
    return known
  }

  #holds(check: Check): boolean {
    if (check.kind === 'value') {
      const entry = this.get(check.key)
      return entry !== undefined && Buffer.compare(entry.value, check.value) === 0
    }
    const known = this.#known(check.key)
    if (known.dependence === 'nothing') known.dependence = 'presence'
    return (known.now === undefined) === (check.kind === 'absent')
  }

  /** Does here what a replica will do with the operation. */
  #follow(operation: Operation): void {
    const known = this.#keys.get(latin1(operation.key))
    if (known !== undefined) definitionOf(operation.op).evaluate(operation, known.now, known)
  }
}

/** When a key ends that gets this expiry at `timeMs`. */
export const endOf = ({ kind, ms }: Expiry, timeMs: number): number => (kind === 'at' ? ms : timeMs + ms)

/** The check that a key is still as a `get` found it. */
export const unchanged = (key: Uint8Array, read: OperationResult | undefined): Check =>
  read?.kind === 'value'
    ? { kind: 'revision', key, revision: read.revision, expiresAtMs: read.expiresAtMs ?? 'never' }
    : { kind: 'absent', key }
