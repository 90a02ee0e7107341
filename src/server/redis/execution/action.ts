/** What a command does with keys, said in the store's terms. Commands only describe this; `batch.ts` carries it out. */
import { tagOf } from '../../../core/placement/index.js'
import { returnsValue } from '../../../../protocols/kv/index.js'
import type { Check, Operation, OperationResult } from '../../../../protocols/kv/index.js'
import type { Reply } from '../resp/reply.js'

/** A key that exists. */
export interface Entry {
  readonly value: Uint8Array
  readonly expiresAtMs?: number | undefined
}

/** Shows a composed command its keys as they are just before it. */
export interface KeyReader {
  /** The command takes effect only if the key is still the same by then. Otherwise it is composed again. */
  get(key: Uint8Array): Entry | undefined
  /** Like `get`, but the key may change in the meantime. */
  peek(key: Uint8Array): Entry | undefined
  /** The cluster's time, in ms since 1970. */
  readonly timeMs: number
}

/** Makes a reply of one result for each operation. None of them is `invalid`. */
export type ReplyMaker = (results: readonly OperationResult[], clock: { timeMs(): number }) => Reply

export interface Step {
  readonly operations: readonly Operation[]
  readonly reply: Reply | ReplyMaker
  /** Whether the reply shows the very time at which the key ends, so that an estimate will not do. */
  readonly showsEnd?: boolean
  /** If one of the checks fails, nothing is done, and the reply is `otherwise`. */
  readonly condition?: {
    readonly checks: ReadonlyArray<Check & { readonly kind: 'absent' | 'present' | 'value' }>
    readonly otherwise: Reply
  }
}

export interface Action {
  /** All keys that the action may touch. At least one. */
  readonly keys: readonly Uint8Array[]
  readonly isWrite: boolean
  /**
   * A function if the store has no operation for the command, so that it has to be composed from the keys' values. The
   * step then has no condition.
   */
  readonly plan: Step | ((keys: KeyReader) => Step)
  /** How many bytes a composed value may have that come neither from the arguments nor from the keys. */
  readonly paddingBytes?: number
  /** How the command is done key by key, if it cannot be one transaction. Without this, such a command is refused. */
  readonly spread?: Spread
  /** If it is not the connection's. */
  readonly database?: number
}

export interface Spread {
  /** The action for the key at this place in `keys`. */
  part(at: number): Action
  /** @param replies one for each part, and none is an error */
  merge(replies: readonly Reply[]): Reply
  /** Whether the command is refused in a database above 0, rather than lose its atomicity there. */
  readonly isOnlyForDatabase0?: boolean
}

/** A step that changes nothing. */
export const only = (reply: Reply): Step => ({ operations: [], reply })

/** Whether an action cannot share a transaction with others unless its keys are read first. */
export const dependsOnKeys = ({ plan }: Action): boolean => typeof plan === 'function' || plan.condition !== undefined

/** Whether the store's results for an action have values in them, whose size is not known beforehand. */
export const fetchesValues = ({ plan }: Action): boolean =>
  typeof plan !== 'function' && plan.operations.some(returnsValue)

/**
 * A key of database 0 that has another tag than the first key, or undefined if all have the same. Buckets are not
 * compared, because keys that share one by chance would make a transaction work in a test, and fail with the next keys.
 */
export function strayKey(keys: readonly Uint8Array[]): Uint8Array | undefined {
  const [first] = keys
  if (first === undefined || keys.length === 1) return undefined
  const tag = tagOf(first) ?? first
  return keys.find((key) => Buffer.compare(tagOf(key) ?? key, tag) !== 0)
}
