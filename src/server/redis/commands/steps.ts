/** Parts that many commands are made of. */
import { isWriting } from '../../../../protocols/kv/index.js'
import type { Operation, OperationResult } from '../../../../protocols/kv/index.js'
import type { Action, Entry, Step } from '../execution/action.js'
import type { Reply } from '../resp/reply.js'

export const entryOf = (result: OperationResult | undefined): Entry | undefined =>
  result?.kind === 'value' ? result : undefined

/** The value that the first operation found, or null. */
export const firstValue = (results: readonly OperationResult[]): Reply => entryOf(results[0])?.value ?? null

/** Reads a key, and makes the reply of what was found. */
export const inspect = (
  key: Uint8Array,
  reply: (entry: Entry | undefined, clock: { timeMs(): number }) => Reply
): Step => ({ operations: [{ op: 'get', key }], reply: ([result], clock) => reply(entryOf(result), clock) })

/** Gives a key a new value, and leaves its expiry as it is. */
export const replace = (key: Uint8Array, value: Uint8Array, reply: Reply): Step => ({
  operations: [{ op: 'set', key, value, expiry: 'keep' }],
  reply
})

/** The ms until a key ends. It is at least 1, because the key is still there, whatever this node's clock says. */
export const msLeft = (expiresAtMs: number, timeMs: number): number => Math.max(1, expiresAtMs - timeMs)

/** What `PTTL` says: -2 without a key, and -1 without an expiry. */
export const pttl = (entry: Entry | undefined, timeMs: number): number =>
  entry === undefined ? -2 : entry.expiresAtMs === undefined ? -1 : msLeft(entry.expiresAtMs, timeMs)

export const sum = (replies: readonly Reply[]): number =>
  replies.reduce<number>((total, each) => total + Number(each), 0)

/**
 * An action with one operation for each key. It is atomic if the keys fit into one transaction, and is otherwise done
 * key by key.
 */
export function forEachKey(
  operations: readonly Operation[],
  part: (result: OperationResult | undefined) => Reply,
  merge: (replies: readonly Reply[]) => Reply
): Action {
  const isWrite = operations.some(isWriting)
  const partReply = (results: readonly OperationResult[]): Reply => part(results[0])
  const single = (operation: Operation): Action => ({
    keys: [operation.key],
    isWrite,
    plan: { operations: [operation], reply: partReply }
  })
  return {
    keys: operations.map(({ key }) => key),
    isWrite,
    plan: { operations, reply: (results) => merge(results.map(part)) },
    spread: { part: (at) => single(operations[at] as Operation), merge }
  }
}
